package io.leasefs.mirror.tree;

import static io.leasefs.mirror.tree.Steps.done;

import io.leasefs.common.model.FilePath;
import java.util.concurrent.CompletableFuture;

/** Estimates the bytes that a job has to send. */
final class Survey {
  private final Transfer transfer;
  private boolean differs;

  Survey(Transfer transfer) {
    this.transfer = transfer;
  }

  /** Completes with whether any entry of the target may need a change. */
  CompletableFuture<Boolean> run() {
    FilePath root = transfer.job().newRoot();
    if (transfer.job().from().isPresent()) {
      return countBelow(root).thenApply(_ -> differs);
    }
    return transfer
        .source()
        .call(files -> files.router().ask("usage of " + root, master -> master.usage(root)))
        .thenAccept(usage -> transfer.counters().bytesLeft.set(usage.lengthBytes()))
        .thenApply(_ -> true);
  }

  private CompletableFuture<Void> countBelow(FilePath directory) {
    return transfer
        .walk()
        .visit(transfer.changesInNew(directory), Change::isDirectory, this::count);
  }

  private CompletableFuture<Void> count(Change change) {
    differs = true;
    if (change.isDirectory()) {
      return countBelow(change.entry().orElseThrow().status().path());
    }
    transfer.counters().bytesLeft.addAndGet(change.entry().map(Counters::expectedBytes).orElse(0L));
    return done();
  }
}
