package io.leasefs.client.delegation;

import com.google.common.collect.Sets;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What all of a client's delegation sessions share: the way to the cluster, the listeners, and the
 * state that outlives a session. The state is guarded by the monitor.
 */
final class Holder {
  final DelegationClient.Settings settings;
  final ClientEdges edges;
  final MasterRouter router;
  final SmallFileClient smallFiles;
  final OpenFileTable openFiles;
  final Monitor monitor;
  final RequestPolicy policy = new RequestPolicy();
  final JournalLimit journalLimit;
  final LateErrors lateErrors = new LateErrors();
  final List<Consumer<List<FileId>>> dropListeners = new CopyOnWriteArrayList<>();
  final List<ObjIntConsumer<LeaseFsException>> lossListeners = new CopyOnWriteArrayList<>();

  /** The files for which this client's writers are open, or about to be. */
  final Set<FileId> writing = new LinkedHashSet<>();

  /** For each lookup in flight, the files whose writers have closed since it began. */
  final Set<Set<FileId>> closedDuringLookups = Sets.newIdentityHashSet();

  /** Completes when the changes of all dropped trees are at the master, or lost. */
  CompletableFuture<Void> flushing = CompletableFuture.completedFuture(null);

  /** The same for their locks too, which wait for a master beyond the client's timeout. */
  CompletableFuture<Void> returning = CompletableFuture.completedFuture(null);

  /** The latest loss. */
  @Nullable LeaseFsException lastLoss;

  Holder(DelegationClient.Settings settings, FileContext files, OpenFileTable openFiles) {
    this.settings = settings;
    this.edges = files.edges();
    this.journalLimit = new JournalLimit(edges.memory());
    this.router = files.router();
    this.smallFiles = files.smallFiles();
    this.openFiles = openFiles;
    this.monitor = new Monitor(edges.scheduler());
  }

  long now() {
    return edges.clock().nanos();
  }

  long wallMillis() {
    return router.leaderClock().wallMillis();
  }

  /** Reports changes that programs have seen and the cluster may not have. */
  void lost(
      List<Subject> changes, List<FileId> affected, List<FileId> written, LeaseFsException cause) {
    lastLoss = cause;
    if (settings.writeBack()) {
      affected.forEach(inode -> lateErrors.add(inode, cause));
      changes.stream()
          .map(Subject::delegation)
          .distinct()
          .forEach(root -> lateErrors.addAbove(root, cause));
    }
    LeaseFsException described =
        changes.isEmpty()
            ? cause
            : cause.saying(cause.getMessage() + "; the first change was to " + changes.get(0));
    monitor.later(() -> {
      lossListeners.forEach(listener -> listener.accept(described, changes.size()));
      written.stream().distinct().forEach(file -> openFiles.lost(file, cause));
    });
  }

  /** Throws the latest loss, once. */
  void reportLastLoss() {
    LeaseFsException loss = lastLoss;
    lastLoss = null;
    if (loss != null) {
      throw loss;
    }
  }
}
