package io.leasefs.master.cache;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.DelegationTable;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.HeapGuard;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Decides whether a directory may be delegated. Control loop only. */
public final class DelegationGrants {
  private final Clock clock;
  private final StateReads metadata;
  private final TermTasks tasks;
  private final HeapGuard heap;
  private final SiteLeases sites;
  private final CacheLeases caches;
  private final DelegationTable table;
  private final List<PendingWrites> pending;

  DelegationGrants(
      TermContext context,
      HeapGuard heap,
      SiteLeases sites,
      CacheLeases caches,
      DelegationTable table,
      List<PendingWrites> pending) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.heap = heap;
    this.sites = sites;
    this.caches = caches;
    this.table = table;
    this.pending = pending;
  }

  /** Grants a delegation once the shared leases in the directory have ended, or refuses it. */
  public void request(
      Caching.Session session,
      FilePath directory,
      Optional<Identity> caller,
      CompletableFuture<Caching.Lookup> reply) {
    Optional<FilePath> path = metadata.read(view -> grantable(session, view, directory, caller));
    if (path.isEmpty() || metadata.read(view -> isPending(view, path.get()))) {
      reply.complete(refusal(path.isPresent()));
      return;
    }
    caches
        .gate()
        .afterRevocation(
            path.get(),
            reply,
            () -> reply.complete(metadata.read(view -> grant(session, view, directory, caller))));
  }

  private Caching.Lookup grant(
      Caching.Session session, StateView view, FilePath directory, Optional<Identity> caller) {
    CacheHolder holder = caches.findActive(session);
    Optional<FilePath> path = grantable(session, view, directory, caller);
    if (holder == null
        || path.isEmpty()
        || isPending(view, path.get())
        || !table.delegate(holder, path.get(), session.cooperative())) {
      return refusal(path.isPresent());
    }
    tasks.background(caches::publish); // outside the state's lock
    FileStatus status = view.access(caller).withXattrs(view.stat(path.get()));
    return new Caching.Lookup(
        Optional.of(new FileLayout(status.id(), status, List.of(), /* complete= */ true)),
        /* leased= */ true,
        holder.revocations(),
        view.conditions(path.get()));
  }

  /**
   * The directory's current path, if only shared leases and requests can prevent its delegation.
   */
  private Optional<FilePath> grantable(
      Caching.Session session, StateView view, FilePath directory, Optional<Identity> caller) {
    CacheHolder holder = caches.findActive(session);
    FilePath path = PendingWrites.leadsTo(view, directory);
    boolean grantable =
        holder != null
            && holder.session().delegates()
            && !heap.isNearlyFull()
            && sites.mayDelegate(path)
            && view.mayDelegate(path, caller)
            && (session.cooperative() || view.conditions(path).isEmpty())
            && session.understands(view.stat(path))
            && table.mayDelegate(holder, path, clock.nanos());
    return grantable ? Optional.of(path) : Optional.empty();
  }

  private boolean isPending(StateView view, FilePath directory) {
    return pending.stream().anyMatch(requests -> requests.mayChangeWithin(view, directory));
  }

  private static Caching.Lookup refusal(boolean temporary) {
    return new Caching.Lookup(
        Optional.empty(),
        /* leased= */ false,
        0,
        temporary ? List.of(Delegating.Condition.REQUEST_PENDING) : List.of());
  }
}
