package io.leasefs.master.leader;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.List;
import java.util.function.Consumer;

/**
 * Hands the {@link Effects} of each applied entry to the components, before its proposer gets the
 * result. Only an entry that changes very many chunks is finished in later tasks. Control loop
 * only.
 */
final class EffectsDispatcher {
  /** A list of this size is handled at once, and never waits behind that of a large entry. */
  private static final int AT_ONCE = 256;

  /** One task adds at most this many items to a backlog. */
  private static final int PAGE = 8_192;

  private final TermTasks tasks;
  private final ServerView servers;
  private final OrphanCollector orphans;
  private final ChangeFollowers followers;
  private final Consumer<List<ChunkHandle>> changedChunks;
  private final Consumer<List<ChunkHandle>> routineChunks;
  private final Consumer<List<FileId>> files;

  EffectsDispatcher(
      TermContext context,
      Reconfigurator reconfigurator,
      ChunkCloser closer,
      FileEdits edits,
      OrphanCollector orphans,
      ChangeFollowers followers) {
    this.followers = followers;
    this.tasks = context.tasks();
    this.servers = context.servers();
    this.orphans = orphans;
    this.changedChunks = bounded(context, reconfigurator::sync);
    this.routineChunks = bounded(context, reconfigurator::syncRoutine);
    this.files =
        bounded(
            context,
            file -> {
              closer.closeLastChunk(file);
              edits.settleFixedChunks(file);
            });
  }

  /** For an entry that was proposed in this term. */
  void dispatch(Operation operation, Effects effects) {
    // These two drop chunks that nobody has asked to delete, so the replicas go through quarantine.
    if (!(operation instanceof Operation.RestoreOperation
        || operation instanceof Operation.ReplaceChunk)) {
      effects.freed().forEach(orphans::purged);
    }
    dispatchChanges(effects);
  }

  /** Leaves the replicas of freed chunks to the quarantine, as for any purge of an earlier term. */
  void dispatchChanges(Effects effects) {
    if (effects.has(Effects.Table.SERVER_MODES)) {
      servers.sync();
    }
    changedChunks.accept(effects.changed());
    routineChunks.accept(effects.routine());
    files.accept(effects.files());
    followers.entryApplied();
  }

  private <T> Consumer<List<T>> bounded(TermContext context, Consumer<T> action) {
    Backlog<T> backlog = new Backlog<>(context.clock(), context.tasks()::background, action);
    return items -> {
      if (items.size() <= AT_ONCE) {
        items.forEach(action);
      } else {
        addInPages(backlog, items, 0);
      }
    };
  }

  private <T> void addInPages(Backlog<T> backlog, List<T> items, int start) {
    int end = Math.min(items.size(), start + PAGE);
    if (end < items.size()) {
      tasks.background(() -> addInPages(backlog, items, end));
    }
    backlog.addAll(items.subList(start, end));
  }
}
