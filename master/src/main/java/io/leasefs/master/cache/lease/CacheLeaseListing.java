package io.leasefs.master.cache.lease;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.ClientLease;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.CacheSessionEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Describes cache sessions and delegations to operators. */
public final class CacheLeaseListing {
  private final CacheHolders holders;
  private final SharedLeases shared;
  private final DelegationIndex delegated;

  CacheLeaseListing(CacheHolders holders, SharedLeases shared, DelegationIndex delegated) {
    this.holders = holders;
    this.shared = shared;
    this.delegated = delegated;
  }

  public HolderSearch holdersOf(FilePath path) {
    return new HolderSearch(holders, shared, delegated, path);
  }

  /** A delegated directory, and the session that holds it. */
  public record Delegated(FilePath directory, CacheSessionEntry session) {}

  /** The delegation of this path or of a directory above it. */
  public Optional<Delegated> delegationOf(FilePath path) {
    return Optional.ofNullable(delegated.containing(path))
        .map(one -> new Delegated(one.directory, one.holder.session()));
  }

  /** A page of delegations. The first also has the inherited sessions. */
  public List<ClientLease> delegations(String after, long now) {
    List<ClientLease> rows = new ArrayList<>();
    for (CacheHolder holder : after.isEmpty() ? holders.inherited() : List.<CacheHolder>of()) {
      if (holder.session().delegates()) {
        rows.add(row(holder, Optional.empty(), 0, /* wanted= */ true, now));
      }
    }
    for (Delegation one : Iterables.limit(delegated.after(after), ClientLease.PAGE)) {
      rows.add(row(one.holder, Optional.of(one.directory), 1, one.isWanted(), now));
    }
    return rows;
  }

  /** One row for each session of shared leases. */
  public List<ClientLease> sharingSessions(long now) {
    return holders.all().stream()
        .filter(one -> !one.session().delegates())
        .map(one -> row(one, Optional.empty(), one.leaseCount(), one.unacknowledged() > 0, now))
        .toList();
  }

  private static ClientLease row(
      CacheHolder holder, Optional<FilePath> path, int count, boolean wanted, long now) {
    ClientLease.State known = wanted ? ClientLease.State.WANTED : ClientLease.State.HELD;
    return new ClientLease(
        holder.session().delegates() ? ClientLease.Kind.DELEGATION : ClientLease.Kind.CACHE,
        path.map(FilePath::text).orElse(""),
        path,
        holder.session().name(),
        holder.session().session(),
        count,
        holder.isInherited() ? ClientLease.State.INHERITED : known,
        holder.remainingNanos(now));
  }
}
