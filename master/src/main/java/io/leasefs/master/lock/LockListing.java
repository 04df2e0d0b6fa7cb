package io.leasefs.master.lock;

import io.leasefs.common.api.ClientLease;
import io.leasefs.common.api.ClientLease.Kind;
import io.leasefs.common.api.ClientLease.State;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.StateView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Lists a page of locks for operators. */
public record LockListing(StateView view, ToLongFunction<SessionId> remainingNanos) {
  public List<ClientLease> locks(String after) {
    return view.locks().holders(after, ClientLease.PAGE).stream()
        .map(claim ->
            row(
                Kind.LOCK,
                claim.name(),
                Optional.empty(),
                claim.id().session(),
                1,
                view.locks().waiters(claim.name()) > 0 ? State.WANTED : State.HELD))
        .toList();
  }

  /** The page ends with all sessions of a name. */
  public List<ClientLease> ranges(String after) {
    List<ClientLease> rows = new ArrayList<>();
    for (String name : view.locks().ranges().namesAfter(after)) {
      if (rows.size() >= ClientLease.PAGE) {
        break;
      }
      Optional<FilePath> file = Delegating.lockedFile(name).flatMap(view::path);
      view.locks()
          .ranges()
          .countsBySession(name)
          .forEach((session, count) ->
              rows.add(row(Kind.RANGE_LOCK, name, file, session, count, State.HELD)));
    }
    return rows;
  }

  private ClientLease row(
      Kind kind, String name, Optional<FilePath> path, SessionId session, int count, State state) {
    String owner = view.locks().session(session).orElseThrow().owner();
    return new ClientLease(
        kind, name, path, owner, session, count, state, remainingNanos.applyAsLong(session));
  }
}
