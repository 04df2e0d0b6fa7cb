package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.OperationLog.Role;
import io.leasefs.master.log.OperationLog.RoleListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the role that Ratis' threads report, and notifies listeners of changes, in order.
 * Thread-safe.
 */
final class Roles {
  private final ServerId self;
  private final List<RoleListener> listeners = new ArrayList<>();
  private @Nullable DivisionInfo ratis;
  private Role role = Role.INITIAL;

  Roles(ServerId self) {
    this.self = self;
  }

  /** Until this is called the term is not known. */
  synchronized void start(DivisionInfo info) {
    ratis = info;
    become(role.leading(), role.ready(), role.leader());
  }

  synchronized Role role() {
    return role;
  }

  synchronized void listen(RoleListener listener) {
    listeners.add(listener);
    listener.changed(role);
  }

  synchronized void leaderChanged(@Nullable RaftPeerId leader) {
    Optional<ServerId> server = RatisOperationLog.server(leader);
    boolean leading = server.equals(Optional.of(self));
    become(leading, leading && role.ready() && role.term() == currentTerm(), server);
  }

  synchronized void ready() {
    // Ratis may report readiness after the leadership has already been lost.
    if (ratis == null || ratis.isLeader()) {
      become(/* leading= */ true, /* ready= */ true, Optional.of(self));
    }
  }

  synchronized void lost() {
    become(
        /* leading= */ false,
        /* ready= */ false,
        role.leader().filter(leader -> !leader.equals(self)));
  }

  private long currentTerm() {
    return ratis == null ? role.term() : ratis.getCurrentTerm();
  }

  private void become(boolean leading, boolean ready, Optional<ServerId> leader) {
    Role next = new Role(currentTerm(), leading, ready, leader);
    if (!next.equals(role)) {
      role = next;
      for (RoleListener listener : listeners) {
        listener.changed(next);
      }
    }
  }
}
