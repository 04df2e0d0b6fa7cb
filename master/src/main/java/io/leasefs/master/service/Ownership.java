package io.leasefs.master.service;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.SessionEntry;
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

  void checkClient(ClientId client) {
    Optional<Identity> caller = Caller.current();
    var _ =
        state.read(view -> {
          view.client(client).ifPresent(_ -> view.identities().checkClient(client, caller));
          return true;
        });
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
    // Ids are ordinals, so this future one could be given to another user before the request runs.
    if (createdAt > state.read(StateView::lastApplied)) {
      throw new LeaseFsException(
          ErrorCode.NOT_LEADER, "this master does not know the " + what + " yet");
    }
    Optional<String> other =
        state.read(view -> session.apply(view).flatMap(id -> otherOwner(view, id, caller)));
    if (other.isPresent()) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          "the " + what + " belongs to " + other.get() + ", not to " + caller.name());
    }
  }

  /** Empty if the session is the caller's or has ended. */
  private static Optional<String> otherOwner(StateView view, SessionId id, Identity caller) {
    Optional<String> owner = view.identities().owner(id);
    if (owner.isPresent()) {
      return owner.filter(name -> !name.equals(caller.name()));
    }
    Optional<SessionEntry> session = view.session(id);
    if (session.filter(SessionEntry::isServer).isPresent()) {
      return Optional.of("a chunkserver");
    }
    // Like a file, a session that was created without TLS belongs to the administrators.
    boolean alive = session.isPresent() || view.locks().session(id).isPresent();
    return alive && !caller.isSuperuser() ? Optional.of("the administrators") : Optional.empty();
  }
}
