package io.leasefs.simulator.workload;

import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The everyday operations of a client, by path. Files have chunks of {@link #CHUNK_BYTES}. */
public final class PlainClient extends ClientStack {
  public static final int CHUNK_BYTES = 1 << 20;

  private final SmallFileClient smallFiles;
  private final NamespaceClient namespace;

  public PlainClient(SimulatedWorld world, SimulatedProcess process) {
    super(world, process);
    this.smallFiles = newSmallFileClient();
    this.namespace = newNamespaceClient();
  }

  /** Renames, links, deletes or sets attributes. */
  public CompletableFuture<?> change(FilePath path, PathChange change) {
    return namespace.apply(path, change);
  }

  /** Creates or replaces a small file in a directory that exists. */
  public CompletableFuture<FileStatus> put(FilePath path, ByteBuffer content) {
    return smallFiles.put(smallFile(path), content, /* replace= */ true, Optional.empty());
  }

  /** Like {@link #put}, in one atomic group with the changes that precede it. */
  public CompletableFuture<FileStatus> putAfter(
      List<PathChange.At> before, FilePath path, ByteBuffer content) {
    return smallFiles.put(
        before,
        smallFile(path),
        content,
        /* replace= */ true,
        Optional.empty(),
        PublishOptions.NONE,
        /* synced= */ false);
  }

  /** Creates a file and its parents, and leaves it open for record appends. */
  public CompletableFuture<AsyncAppender> create(FilePath path) {
    return openFiles.create(streamedFile(path, /* parents= */ true, CHUNK_BYTES));
  }

  /** Opens a file as a mount does, applies writes of any size and offset, and closes it. */
  public CompletableFuture<?> editAsMount(
      FilePath path, Function<Descriptor, CompletableFuture<?>> writes) {
    return stat(path)
        .thenApply(file -> newOpenFileTable(smallFiles).open(file, FilePath.ofId(file.id())))
        .thenCompose(open ->
            andFinally(writes.apply(open).thenCompose(_ -> open.close()), _ -> open.release()));
  }

  /** Has the file's replicas forced to disk. */
  public CompletableFuture<Void> sync(FilePath path) {
    return stat(path)
        .thenApply(file -> new FileSync(edges, router, TIMEOUT_NANOS, file))
        .thenCompose(sync -> sync.sync(Optional.empty()));
  }

  public CompletableFuture<ByteBuffer> read(FilePath path) {
    return stat(path).thenCompose(file -> readAll(file.id(), path));
  }
}
