package io.leasefs.master.state;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.session.RequestHistory;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;

/** Applies the operations on cache sessions, with their effects on the holders' openings. */
final class CacheSessionApplier {
  private final CacheSessionTable sessions;
  private final RequestHistory history;
  private final IdentityTable identities;
  private final Namespace namespace;

  CacheSessionApplier(
      CacheSessionTable sessions,
      RequestHistory history,
      IdentityTable identities,
      Namespace namespace) {
    this.sessions = sessions;
    this.history = history;
    this.identities = identities;
    this.namespace = namespace;
  }

  Value open(Operation.OpenCacheSession operation, long ordinal, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    CacheSessionEntry entry =
        new CacheSessionEntry(
            new SessionId(ordinal),
            operation.client(),
            operation.name(),
            operation.ttlNanos(),
            operation.delegates()
                ? Optional.of(new FileId(namespace.inodes.reserveIds(Delegating.IDS, ordinal)))
                : Optional.empty());
    sessions.add(entry);
    identities.addSession(entry.session(), IdentityTable.SessionKind.CACHE, operation.creator());
    if (entry.delegates()) {
      markOpenings(entry, /* expired= */ false);
    }
    return Done.DONE;
  }

  Value end(Operation.EndCacheSessions operation) {
    for (SessionId id : operation.sessions()) {
      Optional<CacheSessionEntry> ended = sessions.find(id);
      sessions.remove(id);
      namespace.quotas.allowances().releaseAll(id);
      ended
          .filter(entry -> operation.expiresOpenings() && entry.delegates() && !hasSuccessor(entry))
          .ifPresent(entry -> markOpenings(entry, /* expired= */ true));
      identities.removeSession(id);
    }
    return Done.DONE;
  }

  Value end(Operation.EndExpiredOpenings operation) {
    WriterTable writers = namespace.writers;
    for (FileId file : operation.files()) {
      if (writers.isExpired(file)) {
        FileEntry.Opening held = writers.exclusiveOpening(file).orElseThrow();
        writers.close(file, held.session(), held.openNumber());
        namespace.objectLocks.closed(file, 0);
      }
    }
    return Done.DONE;
  }

  Value setAllowance(Operation.SetAllowance operation) {
    SessionId session = operation.session();
    if (!namespace.has(RuleChange.ALLOWANCES) || sessions.find(session).isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.FENCED, "session " + session + " cannot have allowances");
    }
    Quotas quotas = namespace.quotas;
    operation
        .atLeast()
        .ifPresentOrElse(
            amount -> quotas.raiseAllowance(session, operation.directory(), amount),
            () -> quotas.allowances().release(session, operation.directory()));
    return Done.DONE;
  }

  private boolean hasSuccessor(CacheSessionEntry ended) {
    return sessions.of(ended.client()).stream()
        .anyMatch(other -> other.delegates() && hasSameOwner(other.session(), ended));
  }

  private void markOpenings(CacheSessionEntry holder, boolean expired) {
    for (SessionId writer : history.sessionsOf(holder.client().high())) {
      if (hasSameOwner(writer, holder)) {
        namespace.writers.setExpired(writer, expired);
      }
    }
  }

  private boolean hasSameOwner(SessionId session, CacheSessionEntry holder) {
    return identities.owner(session).equals(identities.owner(holder.session()));
  }
}
