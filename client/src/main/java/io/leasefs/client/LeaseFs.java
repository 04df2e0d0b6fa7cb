package io.leasefs.client;

import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.client.blocking.ThreadScheduler;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.data.AsyncAppender;
import io.leasefs.client.data.AsyncEditor;
import io.leasefs.client.data.AsyncReader;
import io.leasefs.client.data.ChunkReads;
import io.leasefs.client.data.FileSync;
import io.leasefs.client.data.OpenFiles;
import io.leasefs.client.data.WriteLimits;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.FileErrors;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.meta.Patience;
import io.leasefs.client.meta.RoutedAdmin;
import io.leasefs.client.read.FileLengths;
import io.leasefs.client.read.FileLengths.IfUnavailable;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.small.SmallFileClient;
import io.leasefs.client.token.TokenNetwork;
import io.leasefs.client.write.HiddenSibling;
import io.leasefs.client.write.OpenWriters;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client of a LeaseFS cluster. It is thread-safe, and one instance is enough for a process.
 *
 * <p>Calls block, retry across failovers, and fail once they have made no progress for the
 * configured timeout. Streams throw {@link IOException}; everything else throws the unchecked
 * {@link LeaseFsException}. An interrupt ends a blocked call and stays set; an interrupted change
 * fails with OUTCOME_UNKNOWN because it may still take effect.
 *
 * <p>Paths are absolute and separated by {@code /}.
 */
public final class LeaseFs implements AutoCloseable {
  private static final int LIST_PAGE = 1000;
  private static final long EXTEND_STEP_BYTES = 16L << 20;
  private static final long STREAM_AFTER_BYTES = 8L << 20;
  private static final int CACHED_FILES = 10_000;

  private final LeaseFsConfig config;
  private final ThreadScheduler scheduler;
  private final ClientEdges edges;
  private final MasterRouter router;
  private final ClientSession session;
  private final OpenFiles openFiles;
  private final SmallFileClient smallFiles;
  private final ChunkReads chunkReads;
  private final @Nullable MetadataCache metadata;
  private final LockClient locks;
  private final LocationCache locations = new LocationCache(CACHED_FILES);
  private final StreamBuffers buffers;
  private final Callbacks callbacks = new Callbacks();
  private final OpenWriters openWriters = new OpenWriters();
  private final FileLengths lengths;
  private final FileHandles handles;
  private final AtomicBoolean disconnected = new AtomicBoolean();
  private volatile boolean greeted;

  private LeaseFs(
      LeaseFsConfig config, Network network, RandomSource random, StreamBuffers buffers) {
    this.buffers = buffers;
    this.config = config;
    this.scheduler = new ThreadScheduler();
    ClientEdges plain = new ClientEdges(new NanoTimeClock(), scheduler, random, network);
    long timeoutNanos = config.timeoutNanos();
    // Every client needs a new id: its requests and frames are numbered from 1, so under a reused
    // id they would be treated as duplicates.
    ClientId client = new ClientId(random.nextLong(), random.nextLong());
    this.router =
        new MasterRouter(config.masters(), client, plain, RetryPolicy.DEFAULT, timeoutNanos);
    this.edges = config.credentials().isPresent() ? TokenNetwork.wrap(plain, router) : plain;
    this.session = new ClientSession(edges, router);
    WriteLimits limits =
        new WriteLimits(
            config.writeWindowBytes(),
            WriteLimits.DEFAULT.silentNanos(),
            config.writesOn(),
            timeoutNanos);
    this.openFiles = new OpenFiles(edges, router, session, limits);
    this.smallFiles = new SmallFileClient(edges, router, session, openFiles, limits);
    this.locks = new LockClient(edges, router);
    this.metadata =
        config
            .cache()
            .map(cache -> new MetadataCache(edges, router, cache.name(), cache.maxEntries()))
            .orElse(null);
    this.chunkReads = new ChunkReads(edges, router);
    // Changes are checked against these lengths, so they must not be stale.
    this.lengths =
        new FileLengths(timeout -> source(currentMode(), timeout), currentMode(), timeoutNanos);
    FileContext files =
        new FileContext(
            openFiles,
            smallFiles,
            this::uncachedSource,
            currentMode(),
            edges,
            router,
            buffers,
            framesInFlight(),
            STREAM_AFTER_BYTES,
            timeoutNanos);
    this.handles = new FileHandles(this, files, locations::forget);
    openWriters.add(handles, handles::flushAll);
  }

  /** The timeout of a single RPC, after which it is retried. */
  private static final long CALL_TIMEOUT_NANOS = 10_000_000_000L;

  /** Creates a client. It connects on the first call that needs the cluster. */
  public static LeaseFs connect(LeaseFsConfig config) {
    long call = Math.min(config.timeoutNanos(), CALL_TIMEOUT_NANOS);
    return connect(config, new RemoteNetwork(call, false, config.credentials()));
  }

  /** Creates a client over a custom transport, which it closes when it is closed. */
  public static LeaseFs connect(LeaseFsConfig config, Network network) {
    return connect(config, network, StreamBuffers.forHeap(Runtime.getRuntime().maxMemory()));
  }

  static LeaseFs connect(LeaseFsConfig config, Network network, StreamBuffers buffers) {
    SecureRandom random = new SecureRandom();
    return new LeaseFs(config, network, random::nextLong, buffers);
  }

  /** Creates a client that reports failed attempts to reach a master to a listener. */
  public static LeaseFs connect(LeaseFsConfig config, Patience patience) {
    LeaseFs client = connect(config);
    client.router.patience(patience);
    return client;
  }

  /** Waits for a future from this library and throws its failure as a {@link LeaseFsException}. */
  public static <T> T join(CompletableFuture<T> answer) {
    return Waits.delivered(answer);
  }

  /**
   * Returns the cluster's id and defaults. Fails with WRONG_CLUSTER if another id is configured.
   */
  public Greeting greeting() {
    Greeting greeting = Waits.join(router.greeting());
    config
        .clusterId()
        .filter(id -> !id.equals(greeting.clusterId()))
        .ifPresent(
            id -> {
              throw new LeaseFsException(
                  ErrorCode.WRONG_CLUSTER,
                  "the master at "
                      + config.masters().get(0)
                      + " belongs to cluster "
                      + greeting.clusterId()
                      + ", not "
                      + id,
                  "check the master address and the configured cluster id");
            });
    return greeting;
  }

  /** Verifies the configured cluster id, if any, once per client. */
  private void checkCluster() {
    if (!greeted && config.clusterId().isPresent()) {
      Greeting unused = greeting();
      greeted = true;
    }
  }

  /**
   * Also waits for deferred closes, so that this client never sees a file it has closed as open.
   */
  private void beforeRequest() {
    checkCluster();
    Waits.join(smallFiles.flushCloses());
  }

  // writing ----------------------------------------------------------------------------------

  /**
   * Creates a file with the default options. Fails with ALREADY_EXISTS, or NOT_FOUND if its
   * directory is missing.
   */
  public FileWriter create(String path) {
    return create(path, CreateOptions.DEFAULT);
  }

  /** Creates a file and opens it for writing. */
  public FileWriter create(String path, CreateOptions options) {
    return create(FilePath.parse(path), options, config.shortLived());
  }

  private FileWriter create(FilePath path, CreateOptions options, boolean endsSession) {
    if (!greeting().smallFiles()) {
      return createWithChunk(path, options, endsSession);
    }
    return create(batchedRequest(path, options), endsSession);
  }

  private FileWriter create(SmallFiles.Create request, boolean endsSession) {
    FileWriter writer = writer(opened(smallFiles.create(request)), true, endsSession);
    writer.allowSmall(smallFiles);
    return writer;
  }

  /**
   * Like {@link #create(String, CreateOptions)}, but allocates the first chunk and its lease at
   * once. The first flush is faster and a lack of chunkservers is reported here; a small file costs
   * much more.
   */
  public FileWriter createWithChunk(String path, CreateOptions options) {
    checkCluster();
    return createWithChunk(FilePath.parse(path), options, config.shortLived());
  }

  private FileWriter createWithChunk(FilePath path, CreateOptions options, boolean endsSession) {
    return writer(opened(openFiles.create(request(path, options, true))), true, endsSession);
  }

  /**
   * Creates a file with an exclusive writer, as HDFS does. Other writers fail with FILE_IN_USE
   * until this one closes, its session expires, or {@link #recoverLease} is called.
   *
   * @param overwrite whether an existing file is permanently deleted in the same step
   */
  public FileWriter createExclusive(String path, CreateOptions options, boolean overwrite) {
    checkCluster();
    return create(
        batchedRequest(FilePath.parse(path), options).asExclusive(overwrite), config.shortLived());
  }

  AsyncAppender createExclusiveAppender(String path, CreateOptions options) {
    return opened(
        smallFiles.create(batchedRequest(FilePath.parse(path), options).asExclusive(false)));
  }

  /** Returns the interface for open files with the semantics of local ones. */
  public FileHandles handles() {
    return handles;
  }

  /**
   * Opens an existing file with an exclusive writer, whose status has the exact length. Fails with
   * FILE_IN_USE if the file has a writer.
   */
  public FileWriter appendExclusive(String path) {
    beforeRequest();
    FileWriter writer =
        writer(opened(openFiles.openExclusive(FilePath.parse(path))), true, config.shortLived());
    try {
      writer.setStatus(lengths.complete(writer.status(), IfUnavailable.FAIL));
      return writer;
    } catch (LeaseFsException failure) {
      writer.abort();
      throw failure;
    }
  }

  /**
   * Takes a file away from its exclusive writer, keeping all that was flushed. Once the file is
   * closed, that writer can add nothing and fails with FENCED. Other kinds of writer are not
   * affected.
   *
   * @return whether the file is closed; if not, poll {@link #isFileClosed}
   */
  public boolean recoverLease(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change(
            "recover the lease of " + path, (master, id) -> master.recoverLease(id, parsed)));
  }

  /** Returns whether a file has no writer and its length is final. */
  public boolean isFileClosed(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.join(router.ask("state of " + path, master -> master.isFileClosed(parsed)));
  }

  /**
   * Atomically appends the sources to the target and removes them, without copying data. All files
   * must be closed and have the same durability, and no source may have a larger chunk size than
   * the target.
   */
  public FileStatus concat(String target, List<String> sources) {
    beforeRequest();
    FilePath parsed = FilePath.parse(target);
    List<FilePath> parts = sources.stream().map(FilePath::parse).toList();
    return Waits.change(
        router.change("concat to " + target, (master, id) -> master.concat(id, parsed, parts)));
  }

  /** Like {@link #clone(String, String, CloneMode)}, to a target that must not exist. */
  public FileStatus clone(String source, String target) {
    return clone(source, target, CloneMode.CREATE);
  }

  /**
   * Makes a writable copy of a file or tree as of one instant, without copying data. The copy
   * belongs to the caller. A chunk is copied when either side first overwrites it.
   */
  public FileStatus clone(String source, String target, CloneMode mode) {
    beforeRequest();
    FilePath from = FilePath.parse(source);
    FilePath to = FilePath.parse(target);
    return Waits.change(
        router.change("clone " + source, (master, id) -> master.cloneTree(id, from, to, mode)));
  }

  /** Returns the interface for snapshots. */
  public Snapshots snapshots() {
    return new Snapshots(router, this::beforeRequest);
  }

  /** Returns a writer for many small files. Closing this client closes it too. */
  public BulkWriter bulkWriter() {
    BulkWriter writer = new BulkWriter(this, smallFiles, callbacks, openWriters);
    openWriters.add(writer, writer::close);
    return writer;
  }

  static SmallFiles.Create batchedRequest(FilePath path, CreateOptions options) {
    return new SmallFiles.Create(
        path,
        options.parents(),
        options.replication(),
        options.chunkBytes(),
        options.durability(),
        options.mode());
  }

  private static CreateFile request(FilePath path, CreateOptions options, boolean firstChunk) {
    return new CreateFile(
        path,
        options.parents(),
        options.replication(),
        options.chunkBytes(),
        options.durability(),
        options.mode(),
        firstChunk);
  }

  /** Opens an existing file for appending. */
  public FileWriter append(String path) {
    return append(path, 0);
  }

  /**
   * Opens an existing file for appending with a fencing token. From then on, writers with a smaller
   * token fail with FENCED.
   *
   * @param token 0 for none
   */
  public FileWriter append(String path, long token) {
    beforeRequest();
    AsyncAppender appender = opened(openFiles.openForWrite(FilePath.parse(path), token));
    return writer(appender, appender.status().openWriters() <= 1, config.shortLived());
  }

  private FileWriter writer(AsyncAppender appender, boolean sealsAtClose, boolean endsSession) {
    FileSync sync = new FileSync(edges, router, config.timeoutNanos(), appender);
    FileWriter writer =
        new FileWriter(
            appender, sync, openWriters, buffers, framesInFlight(), sealsAtClose, endsSession);
    openWriters.add(writer, writer::closeWithClient);
    return writer;
  }

  private int framesInFlight() {
    return (int) Math.min(Integer.MAX_VALUE, config.writeWindowBytes() / Frame.MAX_PAYLOAD);
  }

  /**
   * Waits for a file to open. If the wait is interrupted, the file is closed once it has opened.
   */
  private static AsyncAppender opened(CompletableFuture<AsyncAppender> opening) {
    try {
      return Waits.change(opening);
    } catch (LeaseFsException failure) {
      Futures.ignore(opening.thenCompose(late -> late.close(Optional.empty(), false)));
      throw failure;
    }
  }

  /**
   * Creates a file with the default options and returns a stream to it. The file must not exist.
   */
  public LeaseFsOutputStream newOutputStream(String path) throws IOException {
    return newOutputStream(path, CreateOptions.DEFAULT);
  }

  /**
   * Creates a file and returns a stream to it. The file must not exist; {@link #put} can replace
   * one.
   */
  public LeaseFsOutputStream newOutputStream(String path, CreateOptions options)
      throws IOException {
    try {
      return new LeaseFsOutputStream(create(path, options));
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Returns a stream that appends to an existing file. */
  public LeaseFsOutputStream newAppendStream(String path) throws IOException {
    try {
      return new LeaseFsOutputStream(append(path));
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Opens an existing file for reading, writing at any offset up to its end, and truncating. */
  public LeaseFsChannel newByteChannel(String path) throws IOException {
    return newByteChannel(path, 0);
  }

  /** Opens a channel with a fencing token; see {@link #append(String, long)}. */
  public LeaseFsChannel newByteChannel(String path, long token) throws IOException {
    try {
      return channel(path, token);
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /**
   * Shortens a file in one atomic step: after any crash it has its old length or the new one. Fails
   * with INVALID_ARGUMENT if the file is shorter than {@code length}.
   */
  public void truncate(String path, long length) {
    truncate(path, length, 0);
  }

  /** Truncates with a fencing token; see {@link #append(String, long)}. */
  public void truncate(String path, long length, long token) {
    // Checked first because opening the file for writing can change its time and fencing token.
    FileStatus file = lengths.complete(uncachedStatus(path), IfUnavailable.FAIL);
    if (file.isDirectory()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, path + ": is a directory");
    }
    if (length < 0 || (length > file.lengthBytes() && !file.lengthIncomplete())) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": cannot truncate to " + length + " bytes: the file has " + file.lengthBytes(),
          "truncate only shortens a file");
    }
    try (LeaseFsChannel channel = channel(path, token)) {
      channel.truncateUnchecked(length);
    } catch (IOException closing) {
      // The file has been truncated. The master closes it when the channel's session expires.
    }
  }

  private LeaseFsChannel channel(String path, long token) {
    beforeRequest();
    long timeout = config.timeoutNanos();
    CompletableFuture<AsyncEditor> opening =
        AsyncEditor.open(edges, router.forSpareClient(), FilePath.parse(path), token, timeout);
    AsyncEditor editor;
    try {
      editor = Waits.change(opening);
    } catch (LeaseFsException failure) {
      Futures.ignore(opening.thenCompose(AsyncEditor::close));
      throw failure;
    }
    FileReader reader = uncachedReader(editor.file(), editor.path());
    LeaseFsChannel channel =
        new LeaseFsChannel(editor, reader, openWriters, () -> locations.forget(editor.file()));
    openWriters.add(channel, channel::closeUnchecked);
    return channel;
  }

  FileReader uncachedReader(FileId file, FilePath path) {
    return new FileReader(
        new AsyncReader(file, path, uncachedSource(), currentMode()), buffers.reads(), 0);
  }

  private AsyncReader.Source uncachedSource() {
    return new AsyncReader.Source(
        edges,
        router,
        new LocationCache(1),
        chunkReads,
        RetryPolicy.DEFAULT,
        0,
        config.timeoutNanos());
  }

  /** Opens a file for record appends. */
  public RecordAppender recordAppender(String path) {
    return recordAppender(path, 0);
  }

  /** Opens a file for record appends with a fencing token; see {@link #append(String, long)}. */
  public RecordAppender recordAppender(String path, long token) {
    beforeRequest();
    AsyncAppender appender = opened(openFiles.openForWrite(FilePath.parse(path), token));
    long maxBytes = 2 * Math.min(config.writeWindowBytes(), Long.MAX_VALUE / 2);
    RecordAppender records =
        new RecordAppender(appender, callbacks, openWriters, maxBytes, config.shortLived());
    openWriters.add(records, records::close);
    return records;
  }

  /** Creates an empty file, or sets the time of an existing one to {@code modifiedMillis}. */
  public FileStatus touch(String path, CreateOptions options, long modifiedMillis) {
    beforeRequest();
    FilePath file = FilePath.parse(path);
    try {
      AsyncAppender appender = opened(openFiles.create(request(file, options, false)));
      return Waits.change(appender.close(Optional.empty(), config.shortLived()));
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.ALREADY_EXISTS) {
        throw failure;
      }
      return setAttributes(
          path, new Attributes(Optional.empty(), Optional.empty(), Optional.of(modifiedMillis)));
    }
  }

  /**
   * Starts writing a file that appears only when it is committed.
   *
   * @param replace whether the commit moves an existing file to the trash instead of failing
   */
  public AtomicPut put(String path, CreateOptions options, boolean replace) {
    return put(path, options, replace, 0);
  }

  /**
   * Like {@link #put(String, CreateOptions, boolean)}, with a fencing token. The new file refuses
   * smaller tokens, and the commit fails with FENCED if the file it would replace has been written
   * with a larger token of a lock.
   *
   * @param token 0 for none
   */
  public AtomicPut put(String path, CreateOptions options, boolean replace, long token) {
    FilePath named = FilePath.parse(path);
    Optional<FileStatus> existing = ifFound(() -> uncachedStatus(path));
    // A path that is only an id does not name the directory of the hidden file.
    FilePath target =
        named.parent().isRoot() ? existing.map(FileStatus::path).orElse(named) : named;
    if (existing.isPresent() && existing.get().isDirectory()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, path + ": is a directory");
    }
    if (existing.isPresent() && !replace) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, path + ": exists already");
    }
    FilePath sibling = HiddenSibling.of(target, edges.random().nextLong());
    try {
      FileWriter writer =
          token == 0 ? create(sibling, options, false) : createFenced(sibling, options, token);
      return new AtomicPut(this, target, sibling, replace, writer);
    } catch (LeaseFsException failure) {
      throw HiddenSibling.withTarget(failure, sibling, target);
    }
  }

  private FileWriter createFenced(FilePath path, CreateOptions options, long token) {
    Waits.change(
        opened(openFiles.create(request(path, options, false))).close(Optional.empty(), false));
    return writer(opened(openFiles.openForWrite(path, token)), true, false);
  }

  // reading ----------------------------------------------------------------------------------

  /**
   * Opens a file as a seekable stream. Throws {@link java.io.FileNotFoundException} if it does not
   * exist.
   */
  public LeaseFsInputStream newInputStream(String path) throws IOException {
    try {
      return new LeaseFsInputStream(open(path));
    } catch (LeaseFsException failure) {
      throw IoExceptions.of(failure);
    }
  }

  /** Opens a file for reading; fails with NOT_FOUND or IS_A_DIRECTORY. */
  public FileReader open(String path) {
    return open(path, config.readMode());
  }

  /** Opens a file for reading with the given consistency instead of the configured one. */
  public FileReader open(String path, ReadMode mode) {
    beforeRequest();
    return new FileReader(
        Waits.join(AsyncReader.open(FilePath.parse(path), source(mode), mode)),
        buffers.reads(),
        config.readAheadParts());
  }

  private AsyncReader.Source source(ReadMode mode) {
    return source(mode, config.timeoutNanos());
  }

  private AsyncReader.Source source(ReadMode mode, long timeoutNanos) {
    long cachedNanos = mode == ReadMode.STRICT ? 0 : greeting().leaseTtlNanos();
    return new AsyncReader.Source(
        edges,
        router,
        locations,
        chunkReads,
        RetryPolicy.DEFAULT,
        cachedNanos,
        timeoutNanos,
        metadata(mode));
  }

  /** The configured read mode, but never STALE_OK. */
  private ReadMode currentMode() {
    return config.readMode() == ReadMode.STRICT ? ReadMode.STRICT : ReadMode.DEFAULT;
  }

  /** Strict reads must not depend on clocks, and leases do. */
  private @Nullable MetadataCache metadata(ReadMode mode) {
    return mode == ReadMode.STRICT ? null : metadata;
  }

  /** Returns the use of the metadata cache; all zero without {@link LeaseFsConfig#withCache}. */
  public CacheStatistics cacheStatistics() {
    return metadata == null
        ? new CacheStatistics(0, 0, 0)
        : new CacheStatistics(metadata.hits(), metadata.misses(), metadata.size());
  }

  /** Returns the leases of the metadata cache; empty without {@link LeaseFsConfig#withCache}. */
  public Optional<CacheLeases> cacheLeases() {
    return Optional.ofNullable(metadata).map(CacheLeases::new);
  }

  // names ------------------------------------------------------------------------------------

  /**
   * Returns the status of a file or directory, or fails with NOT_FOUND. The length includes what
   * writers have flushed to an open last chunk. It is {@linkplain FileStatus#lengthIncomplete
   * incomplete} if the caller may neither read nor write the file, or if the file is closed and
   * that chunk's replicas do not answer within five seconds.
   */
  public FileStatus stat(String path) {
    FileStatus logged = loggedStatus(path);
    return lengths.complete(
        logged, logged.openWriters() > 0 ? IfUnavailable.FAIL : IfUnavailable.SKIP);
  }

  /**
   * Completes an {@linkplain FileStatus#lengthIncomplete incomplete} length, or fails after the
   * client's timeout. The length stays incomplete only if the caller may neither read nor write the
   * file, or if the file no longer exists.
   */
  public FileStatus withFlushedLength(FileStatus status) {
    return status.lengthIncomplete() ? lengths.complete(status, IfUnavailable.FAIL) : status;
  }

  /** Like {@link #withFlushedLength(FileStatus)}, for the result of {@link #usage}. */
  public Usage withFlushedLength(Usage usage) {
    return lengths.complete(usage, IfUnavailable.FAIL);
  }

  private AsyncReader reader(FileStatus status) {
    ReadMode mode = config.readMode();
    return new AsyncReader(status.id(), status.path(), source(mode), mode);
  }

  /** The master's view, without the bytes appended to an open last chunk. */
  private FileStatus loggedStatus(String path) {
    MetadataCache cache = metadata(config.readMode());
    if (cache == null) {
      return uncachedStatus(path);
    }
    FileStatus cached = cache.cachedStatus(path);
    if (cached != null) {
      return cached;
    }
    beforeRequest();
    return Waits.join(cache.stat(FilePath.parse(path)));
  }

  private FileStatus uncachedStatus(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.join(router.ask("stat " + path, master -> master.stat(parsed)));
  }

  /** Returns whether a file or directory exists. Throws if the master cannot answer. */
  public boolean exists(String path) {
    try {
      return ifFound(() -> loggedStatus(path)).isPresent();
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_A_DIRECTORY) {
        return false;
      }
      throw failure;
    }
  }

  /** Like {@link #stat}, but returns empty if the path does not exist. */
  public Optional<FileStatus> find(String path) {
    return ifFound(() -> stat(path));
  }

  private static Optional<FileStatus> ifFound(Supplier<FileStatus> lookup) {
    try {
      return Optional.of(lookup.get());
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  /**
   * Returns up to {@code limit} entries of a directory whose names sort after {@code after}.
   * Listing a file returns that file. Lengths are those of {@link #stat}, but the length of any
   * file whose open chunk does not answer within five seconds is {@linkplain
   * FileStatus#lengthIncomplete incomplete}.
   */
  public List<FileStatus> list(String path, String after, int limit) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return lengths.completeAll(
        Waits.join(router.ask("list " + path, master -> master.list(parsed, after, limit))),
        IfUnavailable.SKIP);
  }

  /**
   * Iterates over a directory in name order, fetching pages as needed. This call fetches the first
   * page, so it fails if the directory is missing.
   */
  public Iterator<FileStatus> list(String path) {
    return new Listing(path);
  }

  /** Like {@link #list(String)}, for a for-each loop. Each iteration lists the directory again. */
  public Iterable<FileStatus> entries(String path) {
    return () -> list(path);
  }

  private final class Listing implements Iterator<FileStatus> {
    private final String path;
    private List<FileStatus> page;
    private int at;

    Listing(String path) {
      this.path = path;
      this.page = list(path, "", LIST_PAGE);
    }

    @Override
    public boolean hasNext() {
      if (at == LIST_PAGE && page.size() == LIST_PAGE) {
        page = list(path, page.get(at - 1).path().name(), LIST_PAGE);
        at = 0;
      }
      return at < page.size();
    }

    @Override
    public FileStatus next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.get(at++);
    }
  }

  /** Creates a directory and any missing parents. An existing directory is not an error. */
  public FileStatus mkdirs(String path) {
    return mkdir(path, true, 0755);
  }

  /** Creates a directory. Its parent must exist and the path must not. */
  public FileStatus mkdir(String path) {
    return mkdir(path, false, 0755);
  }

  /**
   * Creates a directory.
   *
   * @param parents whether to create missing parents and accept an existing directory
   * @param mode permission bits; enforced in secure mode
   */
  public FileStatus mkdir(String path, boolean parents, int mode) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change("mkdir " + path, (master, id) -> master.mkdir(id, parsed, parents, mode)));
  }

  /**
   * Moves a file or directory atomically.
   *
   * @param replace whether an existing target file is moved to the trash instead of failing
   */
  public FileStatus rename(String from, String to, boolean replace) {
    beforeRequest();
    FilePath source = FilePath.parse(from);
    FilePath target = FilePath.parse(to);
    return Waits.change(
        router.change(
            "rename " + from, (master, id) -> master.rename(id, source, target, replace)));
  }

  /** Moves a file or directory atomically, with one of HDFS's rules for an existing target. */
  public FileStatus rename(String from, String to, RenameMode mode) {
    beforeRequest();
    FilePath source = FilePath.parse(from);
    FilePath target = FilePath.parse(to);
    return Waits.change(
        router.change("rename " + from, (master, id) -> master.move(id, source, target, mode)));
  }

  /** Moves a file or an empty directory to the trash. */
  public void delete(String path) {
    delete(path, false, false);
  }

  /**
   * Deletes a file or directory.
   *
   * @param recursive whether a non-empty directory may be deleted
   * @param skipTrash whether to delete permanently
   */
  public void delete(String path, boolean recursive, boolean skipTrash) {
    beforeRequest();
    delete(FilePath.parse(path), recursive, skipTrash);
  }

  void delete(FilePath path, boolean recursive, boolean skipTrash) {
    Waits.change(
        router.change(
            "delete " + path, (master, id) -> master.delete(id, path, recursive, skipTrash)));
  }

  /**
   * Like {@link #delete(String)}, but the master may remove the entry from the trash early, as with
   * {@link PublishOptions#expendable}.
   */
  public void deleteExpendable(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    Waits.change(
        router.change("delete " + path, (master, id) -> master.deleteExpendable(id, parsed)));
  }

  /** Restores the most recently deleted file or directory with this path from the trash. */
  public FileStatus restore(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change("restore " + path, (master, id) -> master.restore(id, parsed)));
  }

  /** Changes the attributes that are present and leaves the others. */
  public FileStatus setAttributes(String path, Attributes attributes) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change(
            "set attributes of " + path,
            (master, id) -> master.setAttributes(id, parsed, attributes)));
  }

  /** Sets the permission bits, including {@link FileMode#STICKY}. */
  public FileStatus setMode(String path, int mode) {
    return setAttributes(
        path, new Attributes(Optional.empty(), Optional.of(mode), Optional.empty()));
  }

  /**
   * Sets an extended attribute; see {@link Xattrs} for the limits. Lookups return them in {@link
   * FileStatus#details}.
   */
  public FileStatus setXattr(String path, String name, byte[] value) {
    return setXattr(path, name, value, true, true);
  }

  /**
   * Sets an extended attribute on a condition.
   *
   * @param mayCreate if false, fails with NOT_FOUND unless the attribute exists
   * @param mayReplace if false, fails with ALREADY_EXISTS if the attribute exists
   */
  public FileStatus setXattr(
      String path, String name, byte[] value, boolean mayCreate, boolean mayReplace) {
    return changePath(
            path, new PathChange.SetXattr(Xattrs.NONE.with(name, value), mayCreate, mayReplace))
        .status();
  }

  /**
   * Removes an extended attribute. Fails with NOT_FOUND and the reason NO_SUCH_XATTR if there is
   * none.
   */
  public FileStatus removeXattr(String path, String name) {
    return changePath(path, new PathChange.RemoveXattr(name)).status();
  }

  /**
   * Creates a symbolic link. This client does not follow links: opening one fails with the reason
   * IS_A_SYMLINK.
   */
  public FileStatus createSymlink(String path, String target) {
    return changePath(path, new PathChange.CreateSymlink(target)).status();
  }

  /** Renames a file, with a condition and extended attributes. */
  public FileStatus rename(String from, String to, boolean replace, PublishOptions options) {
    return changePath(from, new PathChange.Publish(FilePath.parse(to), replace, options)).status();
  }

  /**
   * Keeps a file usable through {@link FilePath#ofId} after it is deleted or replaced, until {@link
   * #release} or the end of this client's session. Holds are not counted. Deleting a directory
   * above the file still deletes it.
   */
  public void hold(FileId file) {
    changePath(FilePath.ofId(file).text(), new PathChange.Hold(true))
        .session()
        .ifPresent(session::seen);
  }

  /** Ends this client's hold on a file, if it has one. */
  public void release(FileId file) {
    Optional<FileStatus> unused =
        ifFound(() -> changePath(FilePath.ofId(file).text(), new PathChange.Hold(false)).status());
  }

  private PathChange.Result changePath(String path, PathChange change) {
    beforeRequest();
    requireFileDetails();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change("change " + path, (master, id) -> master.changePath(id, parsed, change)));
  }

  /** An older master would ignore the options. */
  void checkSupported(PublishOptions options) {
    if (!options.isNone()) {
      requireFileDetails();
    }
  }

  private void requireFileDetails() {
    if (!greeting().fileDetails()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "the master does not support extended attributes, symbolic links, holds or conditions",
          "upgrade the masters");
    }
  }

  /**
   * Appends zeros until the file has at least this length. The zeros are stored. No bytes are
   * overwritten, so the file may end up longer if another client appends meanwhile.
   */
  public void extend(String path, long length) {
    extend(path, length, 0);
  }

  /** Like {@link #extend(String, long)}, with a fencing token. */
  public void extend(String path, long length, long token) {
    if (flushedLength(path) >= length) {
      return;
    }
    try (FileWriter writer = append(path, token)) {
      String file = greeting().fileDetails() ? FilePath.ofId(writer.file()).text() : path;
      ByteBuffer zeros = ByteBuffer.allocate(Frame.PIECE);
      for (long missing = length - flushedLength(file);
          missing > 0;
          missing = length - flushedLength(file)) {
        for (long left = Math.min(missing, EXTEND_STEP_BYTES); left > 0; left -= zeros.limit()) {
          writer.write(zeros.clear().limit((int) Math.min(left, zeros.capacity())));
        }
        writer.flush();
      }
    }
  }

  private long flushedLength(String path) {
    return lengths.complete(uncachedStatus(path), IfUnavailable.FAIL).lengthBytes();
  }

  /**
   * Sets the owner and the group; null leaves one unchanged. In secure mode only an administrator
   * may change the owner, and the owner may choose among their own groups.
   */
  public FileStatus setOwner(String path, @Nullable String owner, @Nullable String group) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.change(
        router.change(
            "set owner of " + path,
            (master, id) ->
                master.setOwner(
                    id, parsed, Optional.ofNullable(owner), Optional.ofNullable(group))));
  }

  /**
   * Fails with PERMISSION unless this client may access the path, or with NOT_FOUND.
   *
   * @param access a sum of {@link FileMode#READ}, {@link FileMode#WRITE} and {@link
   *     FileMode#EXECUTE}
   */
  public void checkAccess(String path, int access) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    Waits.join(router.ask("check access to " + path, master -> master.checkAccess(parsed, access)));
  }

  /**
   * Fails as a recursive {@link #delete} would, without deleting: with PERMISSION, with NOT_EMPTY
   * if the tree has snapshots, or with NOT_FOUND. An older master checks only that the path exists.
   */
  public void checkDelete(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    Waits.join(router.ask("check deletion of " + path, master -> master.checkDelete(parsed)));
  }

  /**
   * Replaces a directory's quota; {@link Quota#NONE} removes it. Changes that would exceed it fail
   * with QUOTA_EXCEEDED. In secure mode this needs an administrator.
   */
  public void setQuota(String path, Quota quota) {
    if (quota.maxRetainedBytes() != Quota.UNLIMITED && quota(path).retained().isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          path + ": the master cannot limit retained bytes",
          "upgrade the masters");
    }
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    Waits.change(
        router.change("set quota of " + path, (master, id) -> master.setQuota(id, parsed, quota)));
  }

  /** Returns a directory's own quota and usage. Fails with NOT_A_DIRECTORY for a file. */
  public QuotaUsage quota(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    return Waits.join(router.ask("quota of " + path, master -> master.quota(parsed)));
  }

  /** Returns the totals of a file or directory tree, with the lengths that listings show. */
  public Usage usage(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    Usage logged = Waits.join(router.ask("usage of " + path, master -> master.usage(parsed)));
    return lengths.complete(logged, IfUnavailable.SKIP);
  }

  /** Returns the entries in the trash, newest first. */
  public List<Trashed> trash() {
    return trashEntries().toList();
  }

  /** Like {@link #trash}, but fetches one page at a time as the stream is consumed. */
  public Stream<Trashed> trashEntries() {
    TrashPage end = new TrashPage(List.of(), 0);
    return Stream.iterate(
            trashPage(0),
            page -> !page.equals(end),
            page -> page.nextCursor() == 0 ? end : trashPage(page.nextCursor()))
        .flatMap(page -> page.entries().stream());
  }

  private TrashPage trashPage(long cursor) {
    beforeRequest();
    return Waits.join(router.ask("list of the trash", master -> master.listTrash(cursor)));
  }

  /** Permanently deletes trash entries older than the given age and returns their number. */
  public int emptyTrash(long olderThanMillis) {
    beforeRequest();
    return Waits.change(
        router.change("empty the trash", (master, id) -> master.emptyTrash(id, olderThanMillis)));
  }

  /** Returns all chunks of a file with their locations. */
  public FileLayout layout(String path) {
    beforeRequest();
    FilePath parsed = FilePath.parse(path);
    String what = "layout of " + path;
    return wholeLayout(
        what, Waits.join(router.ask(what, master -> master.layout(parsed, 0, LIST_PAGE))));
  }

  /** Like {@link #layout(String)}, but also finds a file that is still being uploaded. */
  public FileLayout layoutById(FileId file) {
    beforeRequest();
    String what = "layout of file " + file;
    return wholeLayout(
        what, Waits.join(router.ask(what, master -> master.layout(file, 0, LIST_PAGE))));
  }

  /** Returns the chunks that overlap a range of a file, including flushed bytes of an open one. */
  public List<ChunkLocation> locations(String path, long offset, long length) {
    FileLayout layout = layout(path);
    return new FileExtents(layout, reader(layout.status())).locations(offset, length);
  }

  /** Returns the CRC32C of a file's content, which equals HDFS's COMPOSITE_CRC32C. */
  public FileChecksum checksum(String path) {
    return checksum(path, Long.MAX_VALUE);
  }

  /**
   * Returns the CRC32C of at most the first {@code maxLength} bytes. Only chunks that are open or
   * partly covered are read.
   */
  public FileChecksum checksum(String path, long maxLength) {
    FileLayout layout = layout(path);
    return new FileExtents(layout, reader(layout.status())).checksum(maxLength);
  }

  private FileLayout wholeLayout(String what, FileLayout first) {
    FileLayout page = first;
    // Later pages are requested by id, because the path may name another file by then.
    FileId file = page.file();
    List<ChunkLayout> chunks = new ArrayList<>(page.chunks());
    while (!page.complete() && !page.chunks().isEmpty()) {
      int from = chunks.size();
      page =
          Waits.join(
              FileErrors.withPath(
                  first.status().path(),
                  router.ask(what, master -> master.layout(file, from, LIST_PAGE))));
      chunks.addAll(page.chunks());
    }
    return new FileLayout(
        file,
        page.status(),
        chunks.stream().map(ChunkLayout::withoutPlaceholder).toList(),
        page.complete());
  }

  // the cluster ------------------------------------------------------------------------------

  /** Returns the interface for locks and leader elections. */
  public Locks locks() {
    checkCluster();
    return new Locks(locks, router, callbacks);
  }

  /**
   * Returns the administration interface. Its futures complete on the callback thread; see {@link
   * #join}.
   */
  public AdminApi admin() {
    beforeRequest();
    return new RoutedAdmin(router, callbacks);
  }

  /**
   * Returns the low-level interface of one chunkserver. Its futures complete on the callback
   * thread, but sinks and stream listeners run on a network thread and must not block.
   */
  public ChunkApi chunkServer(ServerAddress address) {
    return callbacks.wrap(ChunkApi.class, edges.network().anyChunkServer(address));
  }

  /** Returns the id by which the masters know this client. */
  public ClientId client() {
    return router.client();
  }

  /**
   * Flushes and closes open writers and appenders, releases locks, then disconnects. Uncommitted
   * puts are discarded, and other calls still in progress fail. Closing again has no effect.
   *
   * @throws LeaseFsException if a writer could not be flushed or closed; the client is closed
   *     anyway
   */
  @Override
  public void close() {
    try {
      openWriters.closeAll(this::disconnect);
      Waits.join(smallFiles.flushCloses());
    } finally {
      Locks.awaitQuietly(locks.close());
      disconnect();
      callbacks.close();
    }
  }

  private void disconnect() {
    if (disconnected.getAndSet(true)) {
      return;
    }
    Futures.ignore(locks.close());
    if (metadata != null) {
      metadata.close().join();
    }
    session.stop();
    router.close();
    openFiles.end();
    edges.network().close();
    scheduler.close();
  }
}
