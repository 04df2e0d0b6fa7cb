package io.leasefs.master.mirror;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.log.Operation;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that a site lease has expired, or that a standby has drained. Control loop only. */
public final class MirrorMonitor {
  private static final Logger logger = LoggerFactory.getLogger(MirrorMonitor.class);

  private static final long POLL_NANOS = 50_000_000;

  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final SiteLeases sites;
  private final CacheLeases caches;
  private final Backlog<ChunkHandle> toSeal;

  /** The directories that wait for the log, or for their next turn. */
  private final Set<FilePath> busy = new HashSet<>();

  /** The ordinal of the latest lease of each directory whose delegations have been recalled. */
  private final Map<FilePath, Long> recalled = new HashMap<>();

  public MirrorMonitor(
      TermContext context, Proposer log, SiteLeases sites, CacheLeases caches, ChunkCloser closer) {
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.sites = sites;
    this.caches = caches;
    this.toSeal = new Backlog<>(context.clock(), tasks::background, chunk -> seal(chunk, closer));
  }

  /**
   * Runs before every task, so that even after a pause no delegation is renewed without its recall.
   */
  public void check() {
    for (MirrorEntry mirror : sites.mirrors()) {
      FilePath directory = mirror.directory();
      boolean overdue = sites.phase(mirror) != SiteLeases.Phase.VALID;
      Long lease = mirror.lease().ordinal();
      if (overdue && !lease.equals(recalled.put(directory, lease))) {
        var _ = caches.recallAll(directory);
      }
      if ((overdue || mirror.isDraining()) && busy.add(directory)) {
        tasks.urgent(() -> advance(mirror));
      }
    }
  }

  private void advance(MirrorEntry mirror) {
    Optional<Operation> next = mirror.isDraining() ? drain(mirror) : expiry(mirror);
    next.ifPresentOrElse(
        operation -> log.propose(operation, (_, _) -> checkLater(mirror.directory())),
        () -> checkLater(mirror.directory()));
  }

  private void checkLater(FilePath directory) {
    tasks.urgentlyAfter(
        POLL_NANOS,
        () -> {
          busy.remove(directory);
          recalled.remove(directory);
          check();
        });
  }

  /** Once the expiry is logged, the changes that holders have delayed are refused and lost. */
  private Optional<Operation> expiry(MirrorEntry mirror) {
    boolean due =
        switch (sites.phase(mirror)) {
          case VALID, UNKNOWN -> false;
          case ENDING -> caches.recallAll(mirror.directory());
          case ENDED -> true;
        };
    if (!due) {
      return Optional.empty();
    }
    logger.warn("the site lease has run out, so writes are refused path={}", mirror.directory());
    return Optional.of(
        new Operation.ExpireSiteLease(term.number(), mirror.directory(), mirror.lease().ordinal()));
  }

  private Optional<Operation> drain(MirrorEntry mirror) {
    List<ChunkEntry> writable = metadata.read(view -> view.mirrors().writableChunks(mirror));
    toSeal.addAll(writable.stream().map(ChunkEntry::handle).toList());
    return writable.isEmpty()
        ? Optional.of(new Operation.DrainMirror(mirror.directory()))
        : Optional.empty();
  }

  private void seal(ChunkHandle handle, ChunkCloser closer) {
    ChunkEntry chunk = metadata.chunk(handle);
    if (chunk != null) {
      closer.sealUnused(chunk, Operation.ReconfigurationReason.CLOSE);
    }
  }
}
