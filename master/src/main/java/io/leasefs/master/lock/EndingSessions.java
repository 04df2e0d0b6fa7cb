package io.leasefs.master.lock;

import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.LockTable;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Remembers the claims of lock sessions whose end is being logged. The state no longer has them
 * when the waiting requests that they affect must be woken.
 */
final class EndingSessions {
  /** A session's claims, and the names of its locks and range locks. */
  record Claimed(Set<ClaimId> claims, Set<String> names) {
    void add(ClaimId claim, String name) {
      claims.add(claim);
      names.add(name);
    }
  }

  private static final Claimed NOTHING = new Claimed(Set.of(), Set.of());

  private final Map<SessionId, Claimed> sessions = new HashMap<>();

  /** Called before the end is proposed. Returns false if the session has ended already. */
  boolean add(SessionId session, LockTable locks) {
    if (locks.session(session).isEmpty()) {
      return false;
    }
    Claimed claimed =
        sessions.computeIfAbsent(
            session, _ -> new Claimed(new LinkedHashSet<>(), new LinkedHashSet<>()));
    locks.claimsOf(session).forEach(claim -> claimed.add(claim.id(), claim.name()));
    claimed.names.addAll(locks.ranges().namesOf(session));
    return true;
  }

  /** Called for every applied claim, because it may have been in flight during {@link #add}. */
  void claimed(ClaimId claim, String name) {
    Claimed claimed = sessions.get(claim.session());
    if (claimed != null) {
      claimed.add(claim, name);
    }
  }

  Claimed remove(SessionId session) {
    return Objects.requireNonNullElse(sessions.remove(session), NOTHING);
  }
}
