package io.leasefs.master.state;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.open.WriterTable;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Ends the write sessions of a mount that loses its locks on files, in the operation that frees
 * those locks (protocol, section 11). Its methods run before that operation is applied.
 */
final class LostLockFence {
  private final StateView state;
  private final SessionApplier sessions;

  LostLockFence(StateView state, SessionApplier sessions) {
    this.state = state;
    this.sessions = sessions;
  }

  void before(Operation.UpdateLocks operation, long ordinal, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    for (LockUpdate update : operation.updates()) {
      if (update instanceof LockUpdate.EndSession(SessionId lost)) {
        Set<FileId> locked =
            state.locks.ranges().namesOf(lost).stream()
                .flatMap(name -> Delegating.lockedFile(name).stream())
                .collect(Collectors.toSet());
        state
            .locks
            .clientOf(lost)
            .filter(_ -> !locked.isEmpty())
            .ifPresent(
                client -> fence(client, lost, locked::contains, ordinal, operation.wallMillis()));
      }
    }
  }

  /** Only the holder of a delegation knows which files it has locked under it. */
  void before(Operation.EndCacheSessions operation, long ordinal) {
    if (!operation.expiresOpenings()) {
      return;
    }
    for (SessionId lost : operation.sessions()) {
      state
          .cacheSessions
          .find(lost)
          .map(entry -> ClientKey.of(entry.client()))
          .filter(client -> !state.locks.sessionsOf(client).isEmpty())
          .ifPresent(client -> fence(client, lost, _ -> true, ordinal, 0));
    }
  }

  /** The watermark also covers the sessions that have ended earlier, with writes in flight. */
  private void fence(
      ClientKey client, SessionId lost, Predicate<FileId> locked, long ordinal, long wallMillis) {
    if (!state.namespace.has(Feature.LOCK_FENCING)) {
      return;
    }
    state.evicted.requireWatermark(ordinal);
    for (SessionId writer : state.history.sessionsOf(client.value())) {
      List<FileId> files = List.copyOf(state.namespace.writers.openFiles(writer));
      if (files.stream().anyMatch(locked)
          && state.identities.owner(writer).equals(state.identities.owner(lost))
          && canResume(writer, files)) {
        sessions.end(writer, ordinal, wallMillis);
        files.stream()
            .filter(file -> !state.chunks.inUse(file).isEmpty())
            .forEach(state.chunks.effects()::file);
      }
    }
  }

  /** Whether a new session can replace this one. That holds for every session that overwrites. */
  private boolean canResume(SessionId session, List<FileId> files) {
    WriterTable writers = state.namespace.writers;
    return state.namespace.holds.heldBy(session).isEmpty()
        && !writers.hasUnfinishedPuts(session)
        && files.stream()
            .flatMap(file -> writers.exclusiveOpening(file).stream())
            .noneMatch(opening -> opening.session().equals(session));
  }
}
