package io.leasefs.simulator.workload;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One client's requests for snapshots and clones, each reported to the {@link SnapshotRules}. */
final class Copies {
  private final ClientStack client;
  private final SnapshotRules rules;

  Copies(ClientStack client, SnapshotRules rules) {
    this.client = client;
    this.rules = rules;
  }

  CompletableFuture<SnapshotRules.Copy> snapshot(FilePath directory, String name) {
    SnapshotRules.Copy copy = rules.expect(directory, SnapshotApi.path(directory, name));
    return client
        .router
        .change(
            "snapshot " + copy.target, (master, id) -> master.createSnapshot(id, directory, name))
        .thenApply(_ -> copy);
  }

  /** Makes a clone that will not be written. */
  CompletableFuture<SnapshotRules.Copy> clone(FilePath source, FilePath target) {
    SnapshotRules.Copy copy = rules.expect(source, target);
    return writableClone(source, target).thenApply(_ -> copy);
  }

  CompletableFuture<FileStatus> writableClone(FilePath source, FilePath target) {
    return client.router.change(
        "clone " + source,
        (master, id) -> master.cloneTree(id, source, target, SnapshotApi.CloneMode.CREATE));
  }

  CompletableFuture<?> delete(SnapshotRules.Copy copy) {
    copy.mayBeDeleted();
    return client.deleteTree(copy.target);
  }

  /** Reads and checks files of copies, one after another. */
  CompletableFuture<?> read(List<FileStatus> files) {
    CompletableFuture<?> reads = CompletableFuture.completedFuture(true);
    for (FileStatus file : files) {
      reads =
          reads
              .thenCompose(_ -> client.readAll(file.id(), file.path()))
              .thenAccept(content -> rules.read(file, content));
    }
    return reads;
  }

  /** Reads and checks a file of a {@link CloneWorkload}. */
  CompletableFuture<?> readWritable(FileStatus file) {
    long start = client.process.host().loop().now();
    return client
        .readAll(file.id(), file.path())
        .thenAccept(content -> rules.readWritable(file, content, start));
  }
}
