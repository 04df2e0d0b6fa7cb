package io.leasefs.client.delegation;

import com.google.common.collect.Iterables;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.SendTime;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One session and its delegations. It renews them, and returns one by sending its changes and locks
 * before it acknowledges the recall. Renewals go on meanwhile, also after the session has ended, so
 * that a slow flush is not fenced. Guarded by the monitor.
 */
final class DelegationSession {
  private static final long IDLE_NANOS = 10_000_000_000L;

  private static final long TICK_NANOS = 200_000_000L;
  private static final int MAX_DIRTY_TICKS = 4;

  /** How long a recall waits for the writers of files, which can also go on without delegation. */
  private static final long WRITERS_NANOS = 500_000_000L;

  final Caching.Session id;
  final DelegatedTrees trees;
  final Journal journal;
  final FileContents contents;
  final LocalLocks locks = new LocalLocks();
  final TreeChanges changes;

  /** Completes when the session has ended, and the master has been told if it can be. */
  final CompletableFuture<Void> closed = new CompletableFuture<>();

  private final Holder holder;
  private final Monitor monitor;
  private final Map<FileId, NameLoans> loansByRoot = new HashMap<>();
  private SendTime renewed;

  /** The revocations that have arrived, and those of them that have been carried out. */
  private long revocations;

  private long acknowledged;

  /** The number of the last revocation that was not a flush. */
  private long lastRecall;

  /** Ends the pause between two renewals early. */
  private CompletableFuture<Void> renewalDue = CompletableFuture.completedFuture(null);

  /** Whether it has ended and has nothing left to send. */
  private boolean drained;

  private long usedNanos;
  private boolean ended;
  private boolean commitScheduled;

  /**
   * Completes when flushes are done, and the dropped trees have no kept writers and no lent names
   * any more.
   */
  private CompletableFuture<Void> usersDone = CompletableFuture.completedFuture(null);

  private CompletableFuture<Void> lockRequests = CompletableFuture.completedFuture(null);
  private CompletableFuture<Void> locksChanged = new CompletableFuture<>();

  DelegationSession(
      Holder holder, Delegating.Session session, MasterApi.Greeting defaults, SendTime requested) {
    this.holder = holder;
    this.monitor = holder.monitor;
    this.id = session.leases();
    this.renewed = requested;
    this.usedNanos = requested.nanos();
    holder.router.leaderClock().compare(requested, session.time());
    this.trees = new DelegatedTrees(holder.settings.identity());
    this.journal =
        new Journal(
            monitor,
            holder::now,
            holder.journalLimit,
            drafts -> holder.smallFiles.commitInOrder(id.id(), drafts),
            this::lost);
    this.contents = new FileContents(journal, holder.edges.memory());
    this.changes = new TreeChanges(trees, contents, locks, journal, defaults, session.firstId());
  }

  /** Whether its delegations may be used now. A session that is found late is ended. */
  boolean use() {
    if (remainingNanos() == 0) {
      end();
    }
    usedNanos = holder.now();
    return !ended;
  }

  long remainingNanos() {
    return ended ? 0 : renewed.remainingNanos(holder.edges.clock(), id.ttlNanos());
  }

  /** Takes a grant, unless its recall may have arrived first. */
  boolean accept(Caching.Lookup grant) {
    boolean usable = grant.leased() && !ended && lastRecall <= grant.revocations();
    if (usable) {
      loansByRoot.put(trees.addRoot(grant).id, new NameLoans(holder.now()));
    }
    return usable;
  }

  /** See {@link DelegationClient#lendName}. */
  long lendName(FileStatus entry, boolean current) {
    Node node = trees.known(entry.id());
    Node root = null;
    if (node != null) {
      root = node.path().equals(entry.path()) ? node.root() : null;
    } else if (current) {
      root = Iterables.getFirst(trees.rootsWithin(entry.path()), null);
    }
    return lend(root);
  }

  /** See {@link DelegationClient#lendMissingName}. */
  long lendMissingName(FileId directory, String name) {
    Node node = trees.known(directory);
    return node != null && node.lacks(name) ? lend(node.root()) : 0;
  }

  private long lend(@Nullable Node root) {
    NameLoans loans = root == null ? null : loansByRoot.get(root.id);
    // A cached name would skip the check of its directory's permissions.
    return loans == null || trees.isRestricted() ? 0 : loans.lend(holder.now(), remainingNanos());
  }

  private CompletableFuture<Void> endLoans(Node root) {
    NameLoans loans = loansByRoot.remove(root.id);
    long remaining = loans == null ? 0 : loans.remainingNanos(holder.now());
    return remaining == 0 ? Futures.done() : holder.edges.pause(remaining);
  }

  void renew() {
    if (holder.writing.isEmpty() && holder.now() - usedNanos > IDLE_NANOS) {
      end();
    }
    if (drained) {
      return;
    }
    long reported = acknowledged;
    Optional<ActivityReport> activity = holder.router.activity().takeForRenewal();
    monitor.send(
        () ->
            holder.router.askTimed(
                "renewal of delegations",
                id.pollNanos(),
                master -> master.renewCacheSession(id, reported, activity)),
        timed -> renewed(timed.reply(), reported, timed.requested()),
        failure -> {
          end();
          renewAfterPause();
        });
  }

  private void renewed(Caching.Renewal reply, long reported, SendTime requested) {
    if (reply.ended() || ended) {
      end();
      renewAfterPause();
      return;
    }
    holder.router.leaderClock().compare(requested, reply.time());
    if (reply.renewed()) {
      renewed = requested;
    }
    long count = reported + reply.revoked().size();
    if (count > revocations) {
      while (revocations < count) {
        int index = (int) (revocations++ - reported);
        carryOut(reply.demands().get(index), reply.revoked().get(index));
      }
      whenReturned(() -> acknowledge(count));
    }
    if (reply.revoked().isEmpty() || acknowledged > reported) {
      renew();
    } else {
      renewAfterPause();
    }
  }

  private void carryOut(Delegating.Demand demand, FilePath directory) {
    if (demand != Delegating.Demand.FLUSH) {
      lastRecall = revocations;
    }
    for (Node root : trees.rootsWithin(directory)) {
      switch (demand) {
        case YIELD -> backOff(root);
        case RETURN -> giveUp(root);
        case FLUSH -> flushForReader(root);
      }
    }
  }

  /** The files leave the memory, because a rewrite would free a chunk that the reader has open. */
  private void flushForReader(Node root) {
    contents.releaseWithin(root);
    List<FileId> written =
        holder.writing.stream()
            .map(trees::known)
            .filter(Objects::nonNull)
            .filter(node -> node.isWithin(root))
            .map(node -> node.id)
            .toList();
    CompletableFuture<Void> sent = CompletableFuture.allOf(usersDone, flushed());
    CompletableFuture<Void> finished = new CompletableFuture<>();
    usersDone = finished;
    monitor.later(() ->
        Futures.pass(
            sent.thenCompose(done -> finishWriters(written))
                .thenCompose(done -> briefly(holder.smallFiles.marks().flush())),
            finished));
  }

  /** After a loss a batch may still be under way, and only closing the session fences it. */
  private void acknowledge(long count) {
    if (!ended) {
      acknowledged = Math.max(acknowledged, count);
      CompletableFuture<Void> due = renewalDue;
      monitor.later(() -> due.complete(null));
    }
  }

  /** The master answers at once while it waits for this holder, so the holder sets the pace. */
  private void renewAfterPause() {
    CompletableFuture<Void> due = new CompletableFuture<>();
    renewalDue = due;
    holder.edges.scheduler().after(id.pollNanos(), () -> due.complete(null));
    monitor.send(() -> due, over -> renew(), failure -> renew());
  }

  /** Returns a delegation that is contended or unusable. */
  void backOff(Node root) {
    holder.policy.contended(root.path(), holder.now());
    drop(root);
  }

  /** Returns a delegation under which the master must decide something. */
  void giveUp(Node root) {
    holder.policy.postpone(root.path(), trees.below(root).size(), holder.now());
    drop(root);
  }

  /** Stops using a delegation, and starts to send what only this client knows of it. */
  void drop(Node root) {
    List<Node> nodes = trees.below(root);
    contents.commitWithin(root);
    List<LocalLocks.Held> held = new ArrayList<>();
    for (Node node : nodes) {
      contents.discard(node);
      held.addAll(locks.forget(node));
    }
    trees.forget(root);
    List<FileId> ids = nodes.stream().map(node -> node.id).toList();
    List<FileId> written = ids.stream().filter(holder.writing::contains).toList();
    monitor.later(() -> holder.dropListeners.forEach(listener -> listener.accept(ids)));
    lockChanged();

    holder.flushing = CompletableFuture.allOf(holder.flushing, flushed());
    CompletableFuture<Void> before =
        CompletableFuture.allOf(holder.returning, lockRequests, holder.flushing);
    CompletableFuture<Void> others = CompletableFuture.allOf(usersDone, endLoans(root));
    CompletableFuture<Void> returned = new CompletableFuture<>();
    CompletableFuture<Void> finished = new CompletableFuture<>();
    holder.returning = returned;
    usersDone = finished;
    monitor.later(() -> {
      Futures.pass(before.thenCompose(sent -> upload(held, 0)), returned);
      Futures.pass(
          returned.thenCompose(sent -> finishWriters(written)).thenCompose(done -> others),
          finished);
    });
  }

  /** A request that recalls nothing is safe only while its file is delegated. */
  void returnAfter(CompletableFuture<?> request) {
    lockRequests = CompletableFuture.allOf(lockRequests, request).exceptionally(failure -> null);
  }

  /** Completes when the whole journal has been sent, or lost. */
  CompletableFuture<Void> flushed() {
    return journal.flush(journal.last()).exceptionally(reported -> null);
  }

  /** A lock that cannot be recorded is lost, and with it the others of its session. */
  private CompletableFuture<Void> upload(List<LocalLocks.Held> held, int index) {
    if (index == held.size()) {
      return CompletableFuture.completedFuture(null);
    }
    LocalLocks.Held lock = held.get(index);
    CompletableFuture<Boolean> recorded =
        !lock.session().isLost()
            ? lock.session()
                .setDelegated(id.id(), lock.name(), lock.range())
                .handle((conflict, failure) -> failure == null && conflict.isEmpty())
            : CompletableFuture.completedFuture(false);
    return recorded.thenCompose(kept -> {
      if (!kept) {
        lock.session().abandon();
      }
      return upload(held, index + 1);
    });
  }

  private CompletableFuture<Void> finishWriters(List<FileId> files) {
    return briefly(Futures.forAll(files, holder.openFiles::recalled));
  }

  private CompletableFuture<Void> briefly(CompletableFuture<Void> work) {
    CompletableFuture<Void> finished = work.exceptionally(reported -> null);
    if (!finished.isDone()) {
      holder.edges.scheduler().after(WRITERS_NANOS, () -> finished.complete(null));
    }
    return finished;
  }

  private void whenReturned(Runnable next) {
    CompletableFuture<Void> returned = CompletableFuture.allOf(holder.returning, usersDone);
    monitor.send(() -> returned, done -> next.run(), failure -> next.run());
  }

  /** Returns all delegations, and then closes the session. */
  void end() {
    if (ended) {
      return;
    }
    ended = true;
    trees.rootsWithin(FilePath.ROOT).forEach(this::drop);
    whenReturned(this::closeAtMaster);
  }

  private void closeAtMaster() {
    drained = true;
    monitor.later(() ->
        Futures.onDone(
            holder.router.ask("release of delegations", master -> master.closeCacheSession(id)),
            closed::complete,
            expires -> closed.complete(null)));
  }

  /** The trees show changes that the cluster lacks, so nothing in them can be used or sent. */
  private void lost(List<Journal.Entry> entries, LeaseFsException cause) {
    List<Subject> subjects = new ArrayList<>();
    List<FileId> affected = new ArrayList<>();
    List<FileId> written = new ArrayList<>();
    for (Journal.Entry entry : entries) {
      subjects.add(entry.subject());
      affected.addAll(entry.affected());
      entry.written().ifPresent(written::add);
    }
    List<Node> dirty = contents.dirtyFiles();
    for (Node file : dirty) {
      subjects.add(Subject.of(file));
      affected.addAll(TreeChanges.withAncestors(file));
      written.add(file.id);
      contents.discard(file);
    }
    holder.lost(subjects, affected, written, cause);
    trees.rootsWithin(FilePath.ROOT).forEach(this::backOff);
    end();
  }

  /** Makes sure that the files that are dirty now join the journal within a second. */
  void commitSoon() {
    if (!commitScheduled) {
      commitScheduled = true;
      monitor.after(
          TICK_NANOS,
          () -> {
            commitScheduled = false;
            if (contents.tick(MAX_DIRTY_TICKS)) {
              commitSoon();
            }
          });
    }
  }

  /** Completes at the next change of a local lock, or return of a delegation. */
  CompletableFuture<Void> nextLockChange() {
    return locksChanged;
  }

  void lockChanged() {
    CompletableFuture<Void> changed = locksChanged;
    locksChanged = new CompletableFuture<>();
    monitor.later(() -> changed.complete(null));
  }
}
