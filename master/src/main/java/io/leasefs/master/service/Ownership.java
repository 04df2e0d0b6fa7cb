package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.FileEntry;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.StateReads;
import java.util.Optional;
import java.util.function.Function;

/**
 * Refuses requests that name another identity's session, open file or lock. Call it on the thread
 * that received the request. Owners never change, so a check holds however late the request runs.
 */
final class Ownership {
  private final StateReads state;

  Ownership(StateReads state) {
    this.state = state;
  }

  void checkSession(SessionId session) {
    check("session", session.value(), _ -> Optional.of(session));
  }

  void checkOpening(FileId file, long openNumber) {
    check(
        "open file",
        openNumber,
        view ->
            view.file(file).stream()
                .flatMap(entry -> entry.openings().stream())
                .filter(opening -> opening.openNumber() == openNumber)
                .map(FileEntry.Opening::session)
                .findFirst());
  }

  /** An administrator may revoke any lock. */
  void checkLock(String name, long token) {
    if (Caller.current().filter(Identity::isSuperuser).isEmpty()) {
      check(
          "lock",
          token,
          view ->
              view.locks()
                  .holder(name)
                  .filter(holder -> holder.token() == token)
                  .map(holder -> holder.id().session()));
    }
  }

  private void check(
      String what, long createdAt, Function<StateView, Optional<SessionId>> session) {
    Identity caller = Caller.current().orElse(null);
    if (caller == null) {
      return;
    }
    // Ids are ordinals. This one could be given to somebody else before the request runs.
    if (createdAt > state.read(StateView::lastApplied)) {
      throw new LeaseFsException(
          ErrorCode.NOT_LEADER, "this master does not know the " + what + " yet");
    }
    Optional<String> owner =
        state.read(view -> session.apply(view).flatMap(view.identities()::owner));
    if (owner.isPresent() && !owner.get().equals(caller.name())) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "the " + what + " belongs to " + owner.get() + ", not to " + caller.name());
    }
  }
}
