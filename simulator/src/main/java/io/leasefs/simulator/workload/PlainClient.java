package io.leasefs.simulator.workload;

import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The everyday operations of a client, by path. Files have chunks of {@link #CHUNK_BYTES}. */
public final class PlainClient {
  public static final int CHUNK_BYTES = 1 << 20;

  public final ClientStack stack;
  private final SmallFileClient smallFiles;
  private final NamespaceClient namespace;

  public PlainClient(SimulatedWorld world, SimulatedProcess process) {
    this.stack = new ClientStack(world, process, world.swarm());
    this.smallFiles = stack.newSmallFileClient();
    this.namespace = stack.newNamespaceClient();
  }

  public CompletableFuture<FileStatus> mkdirs(FilePath path) {
    return stack.mkdirs(path);
  }

  /** Renames, links, deletes or sets attributes. */
  public CompletableFuture<?> change(FilePath path, PathChange change) {
    return namespace.apply(path, change);
  }

  /** Creates or replaces a small file in a directory that exists. */
  public CompletableFuture<FileStatus> put(FilePath path, ByteBuffer content) {
    return smallFiles.put(stack.smallFile(path), content, /* replace= */ true, Optional.empty());
  }

  /** Creates a file and its parents, and leaves it open for record appends. */
  public CompletableFuture<AsyncAppender> create(FilePath path) {
    return stack.openFiles.create(stack.streamedFile(path, /* parents= */ true, CHUNK_BYTES));
  }

  /** Opens a file as a mount does, applies writes of any size and offset, and closes it. */
  public CompletableFuture<?> edit(
      FilePath path, Function<Descriptor, CompletableFuture<?>> writes) {
    return stat(path)
        .thenApply(file -> stack.newOpenFileTable(smallFiles).open(file, FilePath.ofId(file.id())))
        .thenCompose(open ->
            ClientStack.andFinally(
                writes.apply(open).thenCompose(_ -> open.close()), _ -> open.release()));
  }

  /** Opens a file for overwrites, each of which is sent at once. */
  public CompletableFuture<AsyncEditor> openEditor(FilePath path) {
    return stack.openEditor(path);
  }

  /** Permanently deletes a file, a directory tree or a snapshot. */
  public CompletableFuture<?> deleteTree(FilePath path) {
    return stack.deleteTree(path);
  }

  public CompletableFuture<FileStatus> stat(FilePath path) {
    return stack.stat(path);
  }

  /** Has the file's replicas forced to disk. */
  public CompletableFuture<Void> sync(FilePath path) {
    return stat(path)
        .thenApply(file -> new FileSync(stack.edges, stack.router, ClientStack.TIMEOUT_NANOS, file))
        .thenCompose(sync -> sync.sync(Optional.empty()));
  }

  public CompletableFuture<ByteBuffer> read(FilePath path) {
    return stat(path).thenCompose(file -> stack.readAll(file.id(), path));
  }
}
