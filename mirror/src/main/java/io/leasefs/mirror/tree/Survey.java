package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;

import io.leasefs.common.model.FilePath;
import java.util.concurrent.CompletableFuture;

/** Estimates the entries that a job has to visit, and the bytes that it has to send. */
final class Survey {
  private final Transfer transfer;
  private final ChangeListing changes;
  private long entries;

  Survey(Transfer transfer, ChangeListing changes) {
    this.changes = changes;
    this.transfer = transfer;
  }

  /** Completes with the number of entries that may need a change, which is never too low. */
  CompletableFuture<Long> run() {
    FilePath root = transfer.job().newRoot();
    if (transfer.job().from().isPresent()) {
      return countAll(changes.inNewRoot()).thenApply(_ -> entries);
    }
    return transfer
        .source()
        .ask("usage of " + root, master -> master.usage(root))
        .thenAccept(usage -> transfer.counters().bytesLeft.set(usage.lengthBytes()))
        .thenApply(_ -> Long.MAX_VALUE);
  }

  private CompletableFuture<Void> countAll(Cursor<Change> directory) {
    return transfer.walk().visit(directory, Change::isDirectory, this::count);
  }

  private CompletableFuture<Void> count(Change change) {
    entries++;
    if (change.isDirectory()) {
      return countAll(changes.inNewDirectory(change.entry().orElseThrow()));
    }
    transfer.counters().bytesLeft.addAndGet(change.entry().map(Counters::expectedBytes).orElse(0L));
    return done();
  }
}
