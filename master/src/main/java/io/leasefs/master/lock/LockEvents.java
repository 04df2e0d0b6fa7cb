package io.leasefs.master.lock;

import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.state.LockTable;
import io.leasefs.master.term.ClientLeaseEvents;
import io.leasefs.master.term.ClientLeaseEvents.Subject;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Records the grants and ends of named locks. Range locks have no events. Control loop only. */
final class LockEvents {
  private final StateReads metadata;
  private final ClientLeaseEvents leaseEvents;

  /** The holders whose grants were recorded. */
  private final Map<String, LockTable.Claim> followed = new LinkedHashMap<>();

  LockEvents(TermContext context) {
    this.metadata = context.metadata();
    this.leaseEvents = new ClientLeaseEvents(context);
  }

  /**
   * Records the effects of a log entry.
   *
   * @param names the locks that it may have changed
   * @param due those of its changes that the passing of time has caused
   */
  void applied(Set<String> names, List<LockUpdate> due, long ordinal) {
    names.forEach(name -> check(name, due, ordinal));
  }

  /** The state may be ahead of the entry, whose grants have its ordinal as their token. */
  private void check(String name, List<LockUpdate> due, long ordinal) {
    Optional<LockTable.Claim> holder = metadata.read(view -> view.locks().holder(name));
    LockTable.Claim before = followed.get(name);
    if (before != null) {
      if (holder.filter(claim -> claim.token() == before.token()).isPresent()) {
        return;
      }
      followed.remove(name);
      boolean expired = due.contains(new LockUpdate.EndSession(before.id().session()));
      leaseEvents.ended(
          expired ? EventKind.LOCK_EXPIRED : EventKind.LOCK_RELEASED, subject(before));
    }
    holder.filter(claim -> claim.token() == ordinal).ifPresent(this::granted);
  }

  private void granted(LockTable.Claim claim) {
    SessionId session = claim.id().session();
    ClientLeaseEvents.Holder holder =
        metadata.read(view ->
            new ClientLeaseEvents.Holder(
                view.locks().session(session).map(LockTable.Session::owner).orElse(""),
                view.locks().clientOf(session)));
    if (leaseEvents.granted(EventKind.LOCK_GRANTED, subject(claim), holder)) {
      followed.put(claim.name(), claim);
    }
  }

  private static Subject subject(LockTable.Claim claim) {
    return new Subject(claim.id().session(), claim.name());
  }
}
