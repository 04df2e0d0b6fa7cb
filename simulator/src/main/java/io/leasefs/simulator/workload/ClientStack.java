package io.leasefs.simulator.workload;

import io.leasefs.client.buffer.BoundedBufferPool;
import io.leasefs.client.buffer.FramePermits;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.read.ChunkReads;
import io.leasefs.client.read.ReadWindow;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.tree.ClientFiles;
import io.leasefs.mirror.tree.ClusterFiles;
import io.leasefs.simulator.rules.FloorRules;
import io.leasefs.simulator.rules.SmallFileRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The production client's parts, wired together for one simulated process. */
public sealed class ClientStack permits PlainClient {
  static final long TIMEOUT_NANOS = 20_000_000_000L;

  final EventLoop loop;
  final SimulatedProcess process;
  final Swarm swarm;
  final ClientEdges edges;

  /** For a workload that breaks the rules for clients on purpose. */
  final Network uncheckedNetwork;

  public final MasterRouter router;
  final ClientSession session;
  final OpenFiles openFiles;
  final AsyncReader.Source source;
  private final WriteLimits limits;

  /** Whether a file may stay open until the session ends. */
  boolean mayHaveLostAnOpening;

  public ClientStack(SimulatedWorld world, SimulatedProcess process) {
    this(world, process, world.clientNetwork(process), process);
  }

  ClientStack(SimulatedWorld world, SimulatedProcess process, Network network, Clock clock) {
    this(world, process, network, clock, TIMEOUT_NANOS);
  }

  ClientStack(
      SimulatedWorld world,
      SimulatedProcess process,
      Network network,
      Clock clock,
      long timeoutNanos) {
    this.process = process;
    this.swarm = world.swarm();
    this.loop = process.host().loop();
    Random random = loop.random();
    uncheckedNetwork = network;
    edges =
        new ClientEdges(
            clock,
            process,
            process,
            new SmallFileRules(loop, new FloorRules(loop).watch(network)),
            world.locality(process.host()));
    ClientId id = new ClientId(random.nextLong(), random.nextLong());
    router =
        new MasterRouter(world.masters().addresses(), id, edges, RetryPolicy.DEFAULT, timeoutNanos);
    session = new ClientSession(edges, router);
    limits =
        new WriteLimits(
            WriteLimits.DEFAULT.inFlightBytes(),
            WriteLimits.DEFAULT.silentNanos(),
            swarm.writesOn(),
            timeoutNanos);
    openFiles = new OpenFiles(edges, router, session, limits, new SendRate());
    source =
        new AsyncReader.Source(
            edges,
            router,
            new LocationCache(100),
            new ChunkReads(edges, router),
            RetryPolicy.DEFAULT,
            swarm.ttlNanos(),
            timeoutNanos,
            /* metadata= */ null);
  }

  /** A client that reads its clock where it must not be paused, such as under a lock. */
  static ClientStack withHostClock(SimulatedWorld world, SimulatedProcess process) {
    return new ClientStack(world, process, world.clientNetwork(process), new HostClock(process));
  }

  /** A source with its own cache of one layout. */
  AsyncReader.Source newSource(long ttlNanos, long timeoutNanos) {
    LocationCache cache = new LocationCache(1);
    return new AsyncReader.Source(
        edges, router, cache, source.reads(), source.policy(), ttlNanos, timeoutNanos, null);
  }

  SmallFileClient newSmallFileClient() {
    return new SmallFileClient(edges, router, session, openFiles, limits);
  }

  /** This client's cluster, as a mirror sees it. */
  public ClusterFiles newClusterFiles() {
    return new ClientFiles(newFileContext(newSmallFileClient()));
  }

  NamespaceClient newNamespaceClient() {
    FileContext context = newFileContext(newSmallFileClient());
    return new NamespaceClient(context, session, newOpenFileTable(context));
  }

  OpenFileTable newOpenFileTable(SmallFileClient smallFiles) {
    return newOpenFileTable(newFileContext(smallFiles));
  }

  /** Has so few buffers, and streams so early, that short runs reach every path. */
  FileContext newFileContext(SmallFileClient smallFiles) {
    StreamBuffers buffers =
        new StreamBuffers(
            new BoundedBufferPool(Frame.MAX_PAYLOAD, Frame.MAX_PAYLOAD, false),
            new BoundedBufferPool(SmallFiles.MAX_FILE_BYTES, SmallFiles.MAX_FILE_BYTES, false),
            new BoundedBufferPool(1, 1, false),
            new FramePermits(1, 0));
    return new FileContext(
        openFiles,
        smallFiles,
        () -> source,
        safeReadMode(),
        edges,
        router,
        buffers,
        2,
        100,
        router.timeoutNanos());
  }

  OpenFileTable newOpenFileTable(FileContext context) {
    return new OpenFileTable(
        context,
        new OpenFileTable.Listener() {
          @Override
          public void changed(FileId file) {}

          @Override
          public void lost(FileId file, LeaseFsException cause) {
            loop.note(process.host() + " loses writes to " + file + ": " + cause);
          }
        });
  }

  /** A retryable error is not definite: an attempt still in flight may create the file. */
  void gaveUpOpening(LeaseFsException why) {
    mayHaveLostAnOpening |= why.code().reaction() != ErrorCode.Reaction.TELL;
  }

  /** Watches a request whose failure may leave a file open until the session ends. */
  <T> CompletableFuture<T> opening(CompletableFuture<T> request) {
    Futures.onDone(request, _ -> {}, this::gaveUpOpening);
    return request;
  }

  /** Reports a broken invariant. */
  void violated(String invariant, String message) {
    loop.violated(invariant, message);
  }

  /** Default reads are only safe while clocks keep their bound. */
  ReadMode safeReadMode() {
    return swarm.clocksInBound() ? ReadMode.DEFAULT : ReadMode.STRICT;
  }

  /** Reads a whole file, which may be in the trash. */
  CompletableFuture<ByteBuffer> readAll(FileId file, FilePath path) {
    return readAll(new AsyncReader(file, path, source, safeReadMode()));
  }

  static CompletableFuture<ByteBuffer> readAll(AsyncReader reader) {
    return reader
        .length()
        .thenCompose(length -> {
          ByteBuffer content = ByteBuffer.allocate(Math.toIntExact(length));
          return scan(reader, 0, content).thenApply(_ -> content.flip());
        });
  }

  /**
   * Fills the target from an offset, unless the file ends first, with the read-ahead of a stream.
   */
  static CompletableFuture<Void> scan(AsyncReader reader, long offset, ByteBuffer target) {
    var pool = new BoundedBufferPool(Frame.MAX_PAYLOAD, 32L * Frame.MAX_PAYLOAD, false);
    ReadWindow window = new ReadWindow(reader, pool, 16, _ -> false);
    window.seek(offset);
    window.limit(offset + target.remaining());
    return fill(window, target).whenComplete((_, _) -> window.release());
  }

  private static CompletableFuture<Void> fill(ReadWindow window, ByteBuffer target) {
    if (!target.hasRemaining()) {
      return Futures.done();
    }
    return window
        .fetch(target.remaining())
        .thenCompose(_ -> window.take(target) < 0 ? Futures.done() : fill(window, target));
  }

  public CompletableFuture<FileStatus> stat(FilePath path) {
    return router.ask("stat " + path, master -> master.stat(path));
  }

  public CompletableFuture<FileStatus> mkdirs(FilePath path) {
    return router.change("mkdir " + path, (master, id) -> master.mkdir(id, path, true, 0755));
  }

  /** Permanently deletes a file, a directory tree or a snapshot. */
  public CompletableFuture<?> deleteTree(FilePath path) {
    FilePath parent = path.parent();
    return router.change(
        "delete " + path,
        (master, id) ->
            Trees.isSnapshot(path)
                ? master.deleteSnapshot(id, parent.parent(), path.name())
                : master.delete(id, path, true, true));
  }

  CompletableFuture<?> delete(FilePath path, boolean recursive, boolean skipTrash) {
    return router.change(
        "delete " + path, (master, id) -> master.delete(id, path, recursive, skipTrash));
  }

  CompletableFuture<?> concat(FilePath target, List<FilePath> sources) {
    return router.change("concat to " + target, (master, id) -> master.concat(id, target, sources));
  }

  public CompletableFuture<?> cloneTree(
      FilePath source, FilePath target, SnapshotApi.CloneMode mode) {
    return router.change("clone", (master, id) -> master.cloneTree(id, source, target, mode));
  }

  public CompletableFuture<?> createSnapshot(FilePath directory, String name) {
    return router.change("snapshot", (master, id) -> master.createSnapshot(id, directory, name));
  }

  public CompletableFuture<?> setErasurePolicy(FilePath directory, Optional<ErasurePolicy> policy) {
    return router.askAdmin("policy", 0, admin -> admin.setErasurePolicy(directory, policy));
  }

  /** The request to create a file with the run's settings. */
  SmallFiles.Create smallFile(FilePath path) {
    return new SmallFiles.Create(
        path, false, swarm.replication(), CellFiles.CHUNK_BYTES, swarm.durability(), 0644);
  }

  /** The same for a file that begins with an open chunk. */
  CreateFile streamedFile(FilePath path, boolean parents, int chunkBytes) {
    return new CreateFile(
        path,
        parents,
        swarm.replication(),
        chunkBytes,
        swarm.durability(),
        0644,
        true,
        Optional.empty());
  }

  /** Opens a file for overwrites, each of which is sent at once. */
  public CompletableFuture<AsyncEditor> openEditor(FilePath path) {
    return AsyncEditor.open(edges, router.forSpareClient(), path, 0, router.timeoutNanos());
  }

  /** Opens an editor, runs the change, and closes the editor even if the change fails. */
  CompletableFuture<?> edit(FilePath path, Function<AsyncEditor, CompletableFuture<?>> change) {
    return openEditor(path)
        .thenCompose(editor -> andFinally(change.apply(editor), _ -> editor.close()));
  }

  /** Runs {@code last} with the result of {@code first}, if any, and fails if either does. */
  static <T> CompletableFuture<T> andFinally(
      CompletableFuture<T> first, Function<Optional<T>, CompletableFuture<?>> last) {
    return first
        .handle((value, _) -> Optional.ofNullable(value))
        .thenCompose(last::apply)
        .thenCompose(_ -> first);
  }
}
