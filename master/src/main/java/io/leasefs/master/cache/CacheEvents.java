package io.leasefs.master.cache;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.DelegationTable;
import io.leasefs.master.term.ClientLeaseEvents;
import io.leasefs.master.term.ClientLeaseEvents.Subject;
import io.leasefs.master.term.TermContext;
import java.util.Optional;

/**
 * Records and counts what happens to delegations and to sessions of shared leases. A single shared
 * lease has no events. Control loop only.
 */
final class CacheEvents implements DelegationTable.Listener {
  private final ClientLeaseEvents delegations;
  private final ClientLeaseEvents sessions;
  private int held;
  private long grants;
  private long recalls;
  private long expiries;

  CacheEvents(TermContext context) {
    this.delegations = new ClientLeaseEvents(context);
    this.sessions = new ClientLeaseEvents(context);
  }

  @Override
  public void granted(CacheHolder holder, FilePath directory) {
    held++;
    grants++;
    delegations.granted(
        EventKind.DELEGATION_GRANTED, subject(holder, directory), described(holder));
  }

  @Override
  public void recalled(CacheHolder holder, FilePath directory) {
    recalls++;
    delegations.changed(EventKind.DELEGATION_RECALLED, subject(holder, directory));
  }

  @Override
  public void ended(CacheHolder holder, FilePath directory) {
    held--;
    delegations.ended(EventKind.DELEGATION_RETURNED, subject(holder, directory));
  }

  void opened(CacheHolder holder) {
    if (!holder.session().delegates()) {
      sessions.granted(EventKind.CACHE_SESSION_OPENED, subject(holder), described(holder));
    }
  }

  void closed(CacheHolder holder) {
    sessions.ended(EventKind.CACHE_SESSION_CLOSED, subject(holder));
  }

  /** Every expiry has at least one event, because others may have waited for it. */
  void expired(CacheHolder holder) {
    if (!holder.session().delegates()) {
      if (!sessions.ended(EventKind.CACHE_SESSION_EXPIRED, subject(holder))) {
        sessions.record(EventKind.CACHE_SESSION_EXPIRED, subject(holder), described(holder));
      }
      return;
    }
    expiries++;
    boolean recorded = false;
    for (FilePath directory : holder.directories()) {
      recorded |= delegations.ended(EventKind.DELEGATION_EXPIRED, subject(holder, directory));
    }
    if (!recorded) {
      delegations.record(EventKind.DELEGATION_EXPIRED, subject(holder), described(holder));
    }
  }

  CacheStats.Delegations stats() {
    return new CacheStats.Delegations(held, grants, recalls, expiries);
  }

  private static ClientLeaseEvents.Holder described(CacheHolder holder) {
    return new ClientLeaseEvents.Holder(
        holder.session().name(), Optional.of(ClientKey.of(holder.session().client())));
  }

  private static Subject subject(CacheHolder holder) {
    return new Subject(holder.session().session(), "");
  }

  private static Subject subject(CacheHolder holder, FilePath directory) {
    return new Subject(holder.session().session(), directory.text());
  }
}
