package io.leasefs.client;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.Callbacks;
import io.leasefs.client.blocking.IoExceptions;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.ThreadScheduler;
import io.leasefs.client.blocking.TreeDeletion;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.SharedMemory;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.MemoryShare;
import io.leasefs.client.edge.MonitoredNetwork;
import io.leasefs.client.edge.Network;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.lookup.Lookups;
import io.leasefs.client.meta.ActivityReporter;
import io.leasefs.client.meta.Announcer;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.meta.Patience;
import io.leasefs.client.meta.RoutedAdmin;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.read.DataBytes;
import io.leasefs.client.read.ReaderFactory;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.token.TokenNetwork;
import io.leasefs.client.write.UnclosedWriters;
import io.leasefs.client.write.WriterFactory;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Internal;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclSpec;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.rpc.channel.LocalHost;
import io.leasefs.common.security.Identity;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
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
  /** The timeout of a single RPC, after which it is retried. */
  private static final long CALL_TIMEOUT_NANOS = 10_000_000_000L;

  /** An attempt to edit an ACL fails only if another client's change has succeeded. */
  private static final int ACL_ATTEMPTS = 100;

  private static final long STREAM_AFTER_BYTES = 8L << 20;

  private final LeaseFsConfig config;
  private final ThreadScheduler scheduler;
  private final ClientEdges edges;
  private final MasterRouter router;
  private final ClientSession session;
  private final ActivityReporter reporter;
  private final Announcer announcer;
  private final OpenFiles openFiles;
  private final SmallFileClient smallFiles;
  final MasterCalls masters;
  private final ReaderFactory readers;
  final Lookups lookups;
  private final WriterFactory writers;
  private final @Nullable MetadataCache metadata;

  /** The same as {@link #metadata}, or else a cache only for {@link #leased}. */
  private final MetadataCache leases;

  final LeasedReads leased;
  private final LockClient locks;
  private final StreamBuffers buffers;
  private final Callbacks callbacks = new Callbacks();
  private final UnclosedWriters openWriters = new UnclosedWriters();
  private final FileHandles handles;
  final FileContext files;
  final NamespaceClient namespace;
  private final AtomicBoolean delegating = new AtomicBoolean();
  private final AtomicBoolean disconnected = new AtomicBoolean();

  private LeaseFs(
      LeaseFsConfig config,
      Network network,
      StreamBuffers buffers,
      MemoryShare memory,
      SendRate rate) {
    this.buffers = buffers;
    this.config = config;
    this.scheduler = new ThreadScheduler();
    Clock clock = new NanoTimeClock();
    RandomSource random = new SecureRandom()::nextLong;
    ActivityMeter meter = new ActivityMeter(clock);
    ClientEdges plain =
        new ClientEdges(
            clock,
            scheduler,
            random,
            new MonitoredNetwork(network, scheduler, meter),
            LocalHost.locality(config.rack()),
            memory,
            meter);
    long timeoutNanos = config.timeoutNanos();
    // Every client needs a new id: its requests and frames are numbered from 1, so under a reused
    // id they would be treated as duplicates.
    ClientId client = new ClientId(random.nextLong(), random.nextLong());
    this.router =
        new MasterRouter(config.masters(), client, plain, RetryPolicy.DEFAULT, timeoutNanos);
    this.edges = config.credentials().isPresent() ? TokenNetwork.wrap(plain, router) : plain;
    describe(router, config, plain.clock());
    this.announcer = Announcer.of(edges, router);
    this.session = new ClientSession(edges, router);
    this.reporter = new ActivityReporter(edges, router);
    reporter.start();
    WriteLimits limits =
        new WriteLimits(
            config.writeWindowBytes(),
            WriteLimits.DEFAULT.silentNanos(),
            config.writesOn(),
            timeoutNanos);
    this.openFiles = new OpenFiles(edges, router, session, limits, rate);
    this.smallFiles = new SmallFileClient(edges, router, session, openFiles, limits);
    this.locks = new LockClient(edges, router);
    this.metadata =
        config
            .cache()
            .map(cache -> new MetadataCache(edges, router, cache.name(), cache.maxEntries()))
            .orElse(null);
    this.masters = new MasterCalls(clock, router, smallFiles, config.clusterId());
    this.readers = new ReaderFactory(edges, masters, metadata, config.readMode(), timeoutNanos);
    this.lookups = new Lookups(masters, readers.lengths(), readers.metadata(config.readMode()));
    String holder = "s3 " + ProcessHandle.current().pid() + "@" + LocalHost.name();
    this.leases = metadata != null ? metadata : MetadataCache.selective(edges, router, holder);
    MetadataCache usable = config.readMode() == ReadMode.STRICT ? null : leases;
    this.leased =
        new LeasedReads(
            masters, usable, path -> reader(readers.open(path, config.readMode(), usable)));
    this.files =
        new FileContext(
            openFiles,
            smallFiles,
            readers::uncachedSource,
            readers.currentMode(),
            edges,
            router,
            buffers,
            (int) Math.min(Integer.MAX_VALUE, config.writeWindowBytes() / Frame.MAX_PAYLOAD),
            STREAM_AFTER_BYTES,
            timeoutNanos);
    this.writers = new WriterFactory(files, masters, lookups, openWriters, config.shortLived());
    this.handles = new FileHandles(this, writers, files, readers::forget);
    this.namespace = new NamespaceClient(files, session, handles.table());
    openWriters.add(handles, handles::flushAll);
  }

  private static void describe(MasterRouter router, LeaseFsConfig config, Clock clock) {
    Program program = config.program().orElseGet(() -> Program.inThisJvm("java"));
    ClientDescription atStart =
        new ClientDescription(
            LocalHost.name(),
            ProcessHandle.current().pid(),
            System.getProperty("user.name", ""),
            program.name(),
            program.detail(),
            Release.CURRENT.version(),
            0);
    long started = clock.nanos();
    router.describeAs(() -> atStart.after((clock.nanos() - started) / 1_000_000));
  }

  /** Creates a client. It connects on the first call that needs the cluster. */
  public static LeaseFs connect(LeaseFsConfig config) {
    return connect(config, remoteNetwork(config));
  }

  /** Creates a client over a custom transport, which it closes when it is closed. */
  @Internal
  public static LeaseFs connect(LeaseFsConfig config, Network network) {
    return connect(
        config, network, StreamBuffers.forHeap(Runtime.getRuntime().maxMemory()), new SendRate());
  }

  static LeaseFs connect(
      LeaseFsConfig config, Network network, StreamBuffers buffers, SendRate rate) {
    return new LeaseFs(config, network, buffers, MemoryShare.FULL, rate);
  }

  /** Creates a client that reports failed attempts to reach a master to a listener. */
  public static LeaseFs connect(LeaseFsConfig config, Patience patience) {
    LeaseFs client = connect(config);
    client.router.patience(patience);
    return client;
  }

  static LeaseFs connect(LeaseFsConfig config, Patience patience, SharedMemory memory) {
    LeaseFs client =
        new LeaseFs(config, remoteNetwork(config), memory.buffers(), memory, new SendRate());
    client.router.patience(patience);
    return client;
  }

  private static Network remoteNetwork(LeaseFsConfig config) {
    long call = Math.min(config.timeoutNanos(), CALL_TIMEOUT_NANOS);
    return new RemoteNetwork(call, false, config.credentials());
  }

  /** Waits for a future from this library and throws its failure as a {@link LeaseFsException}. */
  public static <T> T join(CompletableFuture<T> answer) {
    return Waits.delivered(answer);
  }

  /**
   * Returns the cluster's id and defaults. Fails with WRONG_CLUSTER if another id is configured,
   * and with the reason UNSUPPORTED if the cluster is older than release 0.7 or feature level 4.
   */
  public Greeting greeting() {
    return masters.greeting();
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
    return new FileWriter(counted(path, () -> writers.create(options.request(path))));
  }

  /**
   * Like {@link #create(String, CreateOptions)}, but allocates the first chunk and its lease at
   * once. The first flush is faster and a lack of chunkservers is reported here; a small file costs
   * much more.
   */
  public FileWriter createWithChunk(String path, CreateOptions options) {
    return new FileWriter(counted(path, () -> writers.createWithChunk(options.request(path))));
  }

  /**
   * Creates a file with an exclusive writer, as HDFS does. Other writers fail with FILE_IN_USE
   * until this one closes, its session expires, or {@link #recoverLease} is called.
   *
   * @param overwrite whether an existing file is permanently deleted in the same step
   */
  public FileWriter createExclusive(String path, CreateOptions options, boolean overwrite) {
    return new FileWriter(
        counted(path, () -> writers.createExclusive(options.request(path), overwrite)));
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
    return new FileWriter(counted(path, () -> writers.appendExclusive(path)));
  }

  /**
   * Takes a file away from its exclusive writer, keeping all that was flushed. Once the file is
   * closed, that writer can add nothing and fails with FENCED. Other kinds of writer are not
   * affected.
   *
   * @return whether the file is closed; if not, poll {@link #isFileClosed}
   */
  public boolean recoverLease(String path) {
    return masters.change("recover the lease of", path, MasterApi::recoverLease);
  }

  /** Returns whether a file has no writer and its length is final. */
  public boolean isFileClosed(String path) {
    return masters.ask("state of", path, MasterApi::isFileClosed);
  }

  /**
   * Atomically appends the sources to the target and removes them, without copying data. All files
   * must be closed, either all or none must be {@code SYNCED}, and no source may have a larger
   * chunk size than the target.
   */
  public FileStatus concat(String target, List<String> sources) {
    FilePath parsed = FilePath.parse(target);
    List<FilePath> parts = sources.stream().map(FilePath::parse).toList();
    return masters.change("concat to " + target, (master, id) -> master.concat(id, parsed, parts));
  }

  /** Like {@link #clone(String, String, CloneMode)}, to a target that must not exist. */
  public FileStatus clone(String source, String target) {
    return clone(source, target, CloneMode.CREATE);
  }

  /**
   * Makes a writable copy of a file or tree as of one instant, without copying data. The copy
   * belongs to the caller, except with {@link CloneMode#PRESERVE}. A chunk is copied when either
   * side first overwrites it.
   */
  public FileStatus clone(String source, String target, CloneMode mode) {
    FilePath from = FilePath.parse(source);
    FilePath to = FilePath.parse(target);
    return masters.change("clone " + source, (master, id) -> master.cloneTree(id, from, to, mode));
  }

  /** Returns the interface for snapshots. */
  public Snapshots snapshots() {
    return new Snapshots(masters);
  }

  /** Returns the interface for the versions that the trash and snapshots keep. */
  public History history() {
    return new History(masters);
  }

  /** Follows the changes at and below a directory from now on. */
  public ChangeFeed changes(String directory) {
    return changes(directory, Following.NOW);
  }

  /**
   * Follows the changes after a cursor. Fails with INVALID_ARGUMENT if the cursor is damaged, or
   * belongs to another path or cluster.
   *
   * @param cursor from an earlier feed of this directory, or {@link ChangeFeed#SCAN_FIRST}
   */
  public ChangeFeed changes(String directory, String cursor) {
    return new ChangeFeed(masters, FilePath.parse(directory), cursor, Following.Mode.TREE);
  }

  /** Like {@link #changes(String, String)}, in {@link Following.Mode#VERSIONS}. */
  ChangeFeed changesOfVersions(String directory, String cursor) {
    return new ChangeFeed(masters, FilePath.parse(directory), cursor, Following.Mode.VERSIONS);
  }

  /** Returns the interface for versioned buckets and object lock. */
  public ObjectVersions versions() {
    return new ObjectVersions(this, masters);
  }

  /** Returns a writer for many small files. Closing this client closes it too. */
  public BulkWriter bulkWriter() {
    BulkWriter writer = new BulkWriter(this, masters, smallFiles, callbacks, openWriters);
    openWriters.add(writer, writer::close);
    return writer;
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
    return new FileWriter(counted(path, () -> writers.append(path, token)));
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
    return IoExceptions.call(() -> new LeaseFsOutputStream(create(path, options)));
  }

  /** Returns a stream that appends to an existing file. */
  public LeaseFsOutputStream newAppendStream(String path) throws IOException {
    return IoExceptions.call(() -> new LeaseFsOutputStream(append(path)));
  }

  /** Opens an existing file for reading, writing at any offset up to its end, and truncating. */
  public LeaseFsChannel newByteChannel(String path) throws IOException {
    return newByteChannel(path, 0);
  }

  /** Opens a channel with a fencing token; see {@link #append(String, long)}. */
  public LeaseFsChannel newByteChannel(String path, long token) throws IOException {
    return IoExceptions.call(() -> channel(path, token));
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
    writers.checkTruncate(path, length);
    try (LeaseFsChannel channel = channel(path, token)) {
      channel.truncateUnchecked(length);
    } catch (IOException closing) {
      // The file has been truncated. The master closes it when the channel's session expires.
    }
  }

  private LeaseFsChannel channel(String path, long token) {
    AsyncEditor editor = counted(path, () -> writers.openEditor(path, token));
    FileReader reader = uncachedReader(editor.file(), editor.path());
    LeaseFsChannel channel =
        new LeaseFsChannel(
            editor, reader, openWriters, activity(), () -> readers.forget(editor.file()));
    openWriters.add(channel, channel::closeUnchecked);
    return channel;
  }

  FileReader uncachedReader(FileId file, FilePath path) {
    return new FileReader(readers.uncached(file, path), buffers.reads(), 0);
  }

  /** Opens a file for record appends. */
  public RecordAppender recordAppender(String path) {
    return recordAppender(path, 0);
  }

  /** Opens a file for record appends with a fencing token; see {@link #append(String, long)}. */
  public RecordAppender recordAppender(String path, long token) {
    AsyncAppender appender = counted(path, () -> writers.openAppender(path, token));
    long maxBytes = 2 * Math.min(config.writeWindowBytes(), Long.MAX_VALUE / 2);
    RecordAppender records =
        new RecordAppender(
            appender, callbacks, openWriters, activity(), maxBytes, config.shortLived());
    openWriters.add(records, records::close);
    return records;
  }

  /** Creates an empty file, or sets the time of an existing one to {@code modifiedMillis}. */
  public FileStatus touch(String path, CreateOptions options, long modifiedMillis) {
    Attributes time =
        new Attributes(Optional.empty(), Optional.empty(), Optional.of(modifiedMillis));
    return Tolerated.get(
            () -> counted(path, () -> writers.createEmpty(options.request(path))),
            ErrorCode.ALREADY_EXISTS)
        .orElseGet(() -> setAttributes(path, time));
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
    return new AtomicPut(
        masters, counted(path, () -> writers.put(path, options::request, replace, token)), replace);
  }

  // reading ----------------------------------------------------------------------------------

  /**
   * Opens a file as a seekable stream. Throws {@link java.io.FileNotFoundException} if it does not
   * exist.
   */
  public LeaseFsInputStream newInputStream(String path) throws IOException {
    return IoExceptions.call(() -> new LeaseFsInputStream(open(path)));
  }

  /** Opens a file for reading; fails with NOT_FOUND or IS_A_DIRECTORY. */
  public FileReader open(String path) {
    return open(path, config.readMode());
  }

  /** Opens a file for reading with the given consistency instead of the configured one. */
  public FileReader open(String path, ReadMode mode) {
    return reader(counted(path, () -> readers.open(path, mode)));
  }

  private FileReader reader(AsyncReader opened) {
    return new FileReader(opened, buffers.reads(), config.readAheadParts());
  }

  /** Returns the use of the metadata cache; all zero without {@link LeaseFsConfig#withCache}. */
  public CacheStatistics cacheStatistics() {
    return metadata == null
        ? new CacheStatistics(0, 0, 0)
        : new CacheStatistics(metadata.hits(), metadata.misses(), metadata.size());
  }

  /** Returns the leases of the metadata cache; empty without {@link LeaseFsConfig#withCache}. */
  public Optional<CacheLeases> cacheLeases() {
    return Optional.ofNullable(metadata).map(cache -> new CacheLeases(cache, masters));
  }

  DelegationClient delegate(String name, boolean writeBack) {
    Optional<Identity> identity = join(admin().identities().whoAmI());
    checkState(!delegating.getAndSet(true), "this client already uses delegations");
    var settings = new DelegationClient.Settings(name, identity, writeBack);
    var delegations = new DelegationClient(settings, files, handles.table());
    namespace.use(delegations);
    openWriters.add(delegations, () -> Waits.change(delegations.close()));
    return delegations;
  }

  /** Opens a file by its id, which recalls no delegation. The path is only for messages. */
  public FileReader open(FileId file, FilePath path) {
    return reader(readers.byId(file, path));
  }

  // names ------------------------------------------------------------------------------------

  /**
   * Returns the status of a file or directory, or fails with NOT_FOUND. The length includes what
   * writers have flushed to an open last chunk. It is {@linkplain FileStatus#lengthIncomplete
   * incomplete} if the caller may neither read nor write the file, or if the file is closed and
   * that chunk's replicas do not answer within five seconds.
   */
  public FileStatus stat(String path) {
    return lookups.stat(path);
  }

  /**
   * Completes an {@linkplain FileStatus#lengthIncomplete incomplete} length, or fails after the
   * client's timeout. The length stays incomplete only if the caller may neither read nor write the
   * file, or if the file no longer exists.
   */
  public FileStatus withFlushedLength(FileStatus status) {
    return status.lengthIncomplete() ? lookups.withFlushedLength(status) : status;
  }

  /** Like {@link #withFlushedLength(FileStatus)}, for the result of {@link #usage}. */
  public Usage withFlushedLength(Usage usage) {
    return lookups.withFlushedLength(usage);
  }

  /** Returns whether a file or directory exists. Throws if the master cannot answer. */
  public boolean exists(String path) {
    return lookups.exists(path);
  }

  /** Like {@link #stat}, but returns empty if the path does not exist. */
  public Optional<FileStatus> find(String path) {
    return Lookups.ifFound(() -> stat(path));
  }

  /**
   * Returns up to {@code limit} entries of a directory whose names sort after {@code after}.
   * Listing a file returns that file. Lengths are those of {@link #stat}, but the length of any
   * file whose open chunk does not answer within five seconds is {@linkplain
   * FileStatus#lengthIncomplete incomplete}.
   */
  public List<FileStatus> list(String path, String after, int limit) {
    return lookups.list(path, after, limit);
  }

  /**
   * Iterates over a directory in name order, fetching pages as needed. This call fetches the first
   * page, so it fails if the directory is missing.
   */
  public Iterator<FileStatus> list(String path) {
    return lookups.list(path);
  }

  /** Like {@link #list(String)}, for a for-each loop. Each iteration lists the directory again. */
  public Iterable<FileStatus> entries(String path) {
    return () -> list(path);
  }

  /** Creates a directory and any missing parents. An existing directory is not an error. */
  public FileStatus mkdirs(String path) {
    return mkdir(path, true, 0755);
  }

  /** Creates a directory. Its parent must exist and the path must not. */
  public FileStatus mkdir(String path) {
    return mkdir(path, false, FileMode.withUmask(0777, FileMode.DEFAULT_UMASK));
  }

  /**
   * Creates a directory.
   *
   * @param parents whether to create missing parents and accept an existing directory
   * @param mode permission bits, or a result of {@link FileMode#withUmask}
   */
  public FileStatus mkdir(String path, boolean parents, int mode) {
    return change(path, new PathChange.Mkdir(parents, mode));
  }

  /**
   * Moves a file or directory atomically. Fails with the reason MUST_COPY if that would take it out
   * of a versioned bucket, or avoid an object lock. It fails with FILE_IN_USE instead if a copy
   * would lose a directory's quota, erasure coding policy or snapshot schedule.
   *
   * @param replace whether an existing target file is moved to the trash instead of failing
   */
  public FileStatus rename(String from, String to, boolean replace) {
    return change(from, new PathChange.Rename(FilePath.parse(to), replace));
  }

  /** Moves a file or directory atomically, with one of HDFS's rules for an existing target. */
  public FileStatus rename(String from, String to, RenameMode mode) {
    return change(from, new PathChange.Rename(FilePath.parse(to), mode));
  }

  /** Moves a file or an empty directory to the trash. */
  public void delete(String path) {
    delete(path, false, false);
  }

  /**
   * Deletes a file or directory. In a versioned bucket, files become old versions, and a large tree
   * is deleted in parts, so that a failure may leave some of it.
   *
   * @param recursive whether a non-empty directory may be deleted
   * @param skipTrash whether to delete permanently
   */
  public void delete(String path, boolean recursive, boolean skipTrash) {
    var delete = new PathChange.Delete(recursive, skipTrash, false);
    PathChange.At change = delete.at(FilePath.parse(path));
    try {
      apply(List.of(change));
    } catch (LeaseFsException e) {
      if (e.reason() != ErrorReason.TREE_TOO_LARGE) {
        throw e;
      }
      new TreeDeletion(masters, delete).empty(change.path());
      apply(List.of(change));
    }
  }

  /**
   * Like {@link #delete(String)}, but the master may remove the entry from the trash early, as with
   * {@link PublishOptions#expendable}.
   */
  public void deleteExpendable(String path) {
    apply(List.of(PathChange.Delete.entryAsExpendable().at(FilePath.parse(path))));
  }

  /**
   * Restores the most recent trash entry with this path. A tree that was removed on a mount has an
   * entry for each name, and needs {@link History#planUndelete}.
   *
   * <p>The entry loses the rights of its group and others if its former directories kept out users
   * whom the present ones admit. The result has its new mode. If it is a hard link to a file that
   * still has another name, the call fails with PERMISSION instead.
   */
  public FileStatus restore(String path) {
    return change(path, new PathChange.Restore());
  }

  /** Changes the attributes that are present and leaves the others. */
  public FileStatus setAttributes(String path, Attributes attributes) {
    return change(
        path,
        new PathChange.SetAttributes(
            attributes.replication(), attributes.mode(), attributes.modifiedMillis()));
  }

  /** Sets the permission bits, including {@link FileMode#STICKY}. */
  public FileStatus setMode(String path, int mode) {
    return setAttributes(
        path, new Attributes(Optional.empty(), Optional.of(mode), Optional.empty()));
  }

  /**
   * Replaces the access control list, and with it the mode's permission bits. {@link Acl#NONE}
   * removes it; see {@link PathChange.SetAcl}. {@link FileStatus#acl} returns it, and {@link
   * AclSpec} changes single entries.
   */
  public FileStatus setAcl(String path, Acl acl) {
    return change(path, new PathChange.SetAcl(acl));
  }

  /**
   * Like {@link #setAcl}, for an ACL that was computed from a status. It replaces only the lists
   * that differ from those of the status, and fails with the reason CONDITION_FAILED if another
   * file has taken the path or, from feature level 5, if the mode or the ACL has changed since.
   */
  public FileStatus changeAcl(FileStatus entry, Acl acl) {
    List<AclEntry> access = entry.acl().accessOr(entry.mode());
    var same = new PathChange.Require(entry.id(), Optional.empty(), Optional.empty());
    var change =
        new PathChange.SetAcl(
            Optional.of(acl.access()).filter(entries -> !entries.equals(access)),
            Optional.of(acl.defaults()).filter(entries -> !entries.equals(entry.acl().defaults())));
    var unchanged = new PathChange.RequirePermissions(entry.mode(), entry.acl());
    boolean conditional =
        greeting().featureLevel().has(Feature.CONDITIONAL_ACLS)
            || Waits.join(router.currentGreeting()).featureLevel().has(Feature.CONDITIONAL_ACLS);
    Stream<PathChange> group =
        conditional ? Stream.of(same, unchanged, change) : Stream.of(same, change);
    return apply(group.map(member -> member.at(entry.path())).toList()).orElseThrow();
  }

  /**
   * Like {@link #changeAcl}, but computes the ACL again from a new status if the entry has changed,
   * so that concurrent edits all take effect.
   */
  public FileStatus editAcl(FileStatus entry, Function<FileStatus, Acl> edit) {
    FileStatus seen = entry;
    for (int attempt = 1; ; attempt++) {
      try {
        return changeAcl(seen, edit.apply(seen));
      } catch (LeaseFsException failure) {
        if (failure.reason() != ErrorReason.CONDITION_FAILED || attempt == ACL_ATTEMPTS) {
          throw failure;
        }
        seen = lookups.uncachedStatus(entry.path().text());
      }
    }
  }

  /**
   * Replaces the settings that a directory gives to its new files and subdirectories. Existing ones
   * keep theirs. {@link FileStatus#fileDefaults} returns them.
   */
  public FileStatus setFileDefaults(String directory, FileDefaults defaults) {
    return change(directory, new PathChange.SetFileDefaults(defaults.checked()));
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
    return change(
        path,
        new PathChange.SetXattr(Xattrs.NONE.withApproved(name, value), mayCreate, mayReplace));
  }

  /**
   * Removes an extended attribute. Fails with NOT_FOUND and the reason NO_SUCH_XATTR if there is
   * none.
   */
  public FileStatus removeXattr(String path, String name) {
    return change(path, new PathChange.RemoveXattr(name));
  }

  /**
   * Creates a symbolic link. This client does not follow links: opening one fails with the reason
   * IS_A_SYMLINK.
   */
  public FileStatus createSymlink(String path, String target) {
    return change(path, new PathChange.CreateSymlink(target));
  }

  /**
   * Creates a hard link: {@code path} becomes another name of a file or symbolic link. Fails with
   * IS_A_DIRECTORY, ALREADY_EXISTS, or the reason LINK_LIMIT. In secure mode the caller must own
   * the file, or be allowed to read and write it.
   */
  public FileStatus createLink(String path, String existing) {
    return change(path, new PathChange.CreateLink(FilePath.parse(existing)));
  }

  /** Exchanges two files or directories atomically, and returns what is then at {@code path}. */
  public FileStatus exchange(String path, String other) {
    return change(path, new PathChange.Exchange(FilePath.parse(other)));
  }

  /** Sets the access and modification times that are present, to the nanosecond. */
  public FileStatus setTimes(String path, ExactTimes times) {
    PathChange.At change = new PathChange.SetTimes(times).at(FilePath.parse(path));
    return atomically(List.of(change)).get(0);
  }

  /** Renames a file, with a condition and extended attributes. */
  public FileStatus rename(String from, String to, boolean replace, PublishOptions options) {
    return change(from, new PathChange.Publish(FilePath.parse(to), replace, options));
  }

  /**
   * Makes several changes in one step: all of them or, after a failure, none. {@link ChangeGroup}
   * says which can be combined.
   *
   * @return the status after each change; never empty
   */
  public Optional<List<FileStatus>> tryAtomically(List<PathChange.At> changes) {
    return Optional.of(atomically(changes));
  }

  /**
   * Like {@link #tryAtomically}, but returns only the last status.
   *
   * @return the status after the last change; empty if that is a deletion
   */
  public Optional<FileStatus> apply(List<PathChange.At> changes) {
    return counted(changes, () -> Waits.change(namespace().apply(prepared(changes))));
  }

  private List<FileStatus> atomically(List<PathChange.At> changes) {
    return counted(changes, () -> Waits.change(namespace().atomically(prepared(changes))));
  }

  private List<PathChange.At> prepared(List<PathChange.At> changes) {
    return changes.stream().map(this::prepared).toList();
  }

  private PathChange.At prepared(PathChange.At at) {
    return at.change() instanceof PathChange.Publish c && !c.options().lock().isNone()
        ? new PathChange.Publish(c.target(), c.replace(), masters.prepare(c.options()))
            .at(at.path())
        : at;
  }

  private <T> T counted(List<PathChange.At> changes, Supplier<T> call) {
    return counted(changes.isEmpty() ? "/" : changes.get(0).path().text(), call);
  }

  /** Counts a call as one operation in the directory that holds this path. */
  private <T> T counted(String path, Supplier<T> call) {
    return activity().call(path, call);
  }

  ActivityMeter activity() {
    return edges.activity();
  }

  private FileStatus change(String path, PathChange change) {
    return apply(List.of(change.at(FilePath.parse(path)))).orElseThrow();
  }

  private NamespaceClient namespace() {
    masters.checkCluster();
    return namespace;
  }

  /**
   * Keeps a file usable through {@link FilePath#ofId} after it is deleted or replaced, until {@link
   * #release} or the end of this client's session. Holds are not counted. Deleting a directory
   * above the file still deletes it.
   */
  public void hold(FileId file) {
    Waits.change(namespace().setHeld(file, true));
  }

  /**
   * Like {@link #hold} for up to {@code SmallFiles.MAX_BATCH} files in one logged step, including
   * deleted ones that have not been purged yet. Skips those that cannot be held.
   */
  public void holdAll(List<FileId> ids) {
    Waits.change(namespace().setAllHeld(ids, true));
  }

  /** Like {@link #release} for up to {@code SmallFiles.MAX_BATCH} files in one logged step. */
  public void releaseAll(List<FileId> ids) {
    Waits.change(namespace().setAllHeld(ids, false));
  }

  /** Ends this client's hold on a file, if it has one. */
  public void release(FileId file) {
    Tolerated.run(() -> Waits.change(namespace().setHeld(file, false)), ErrorCode.NOT_FOUND);
  }

  /**
   * Estimates the bytes that one replica of a file stores. That is its length unless it {@linkplain
   * FileStatus#isSparse is sparse}, in which case its chunkservers are asked.
   */
  public long dataBytes(FileStatus file) {
    return file.isSparse()
        ? Waits.join(DataBytes.measure(file, readers.uncachedSource()))
        : file.lengthBytes();
  }

  /** Atomically makes a file at least this long, with a hole that reads as zeros. */
  public void extend(String path, long length) {
    extend(path, length, 0);
  }

  /** Like {@link #extend(String, long)}, with a fencing token. */
  public void extend(String path, long length, long token) {
    writers.extend(path, length, token);
  }

  /**
   * Sets the owner and the group; null leaves one unchanged. In secure mode only an administrator
   * may change the owner, and the owner may choose among their own groups.
   */
  public FileStatus setOwner(String path, @Nullable String owner, @Nullable String group) {
    return change(
        path,
        new PathChange.SetOwner(
            Optional.ofNullable(owner).map(Identity::checkName),
            Optional.ofNullable(group).map(Identity::checkName)));
  }

  /**
   * Fails with PERMISSION unless this client may access the path, or with NOT_FOUND.
   *
   * @param access a sum of {@link FileMode#READ}, {@link FileMode#WRITE} and {@link
   *     FileMode#EXECUTE}
   */
  public void checkAccess(String path, int access) {
    masters.ask("check access to", path, (master, parsed) -> master.checkAccess(parsed, access));
  }

  /**
   * Fails as a recursive {@link #delete} would, without deleting: with PERMISSION, with NOT_EMPTY
   * if the tree has snapshots, or with NOT_FOUND.
   */
  public void checkDelete(String path) {
    masters.ask("check deletion of", path, MasterApi::checkDelete);
  }

  /**
   * Replaces a directory's quota; {@link Quota#NONE} removes it. Changes that would exceed it fail
   * with QUOTA_EXCEEDED. In secure mode this needs an administrator.
   */
  public void setQuota(String path, Quota quota) {

    masters.change(
        "set quota of", path, (master, id, parsed) -> master.setQuota(id, parsed, quota));
  }

  /** Returns a directory's own quota and usage. Fails with NOT_A_DIRECTORY for a file. */
  public QuotaUsage quota(String path) {
    return masters.ask("quota of", path, MasterApi::quota);
  }

  /** Returns the totals of a file or directory tree, with the lengths that listings show. */
  public Usage usage(String path) {
    return lookups.usage(path);
  }

  /** Returns the entries in the trash, newest first. */
  public List<Trashed> trash() {
    return trashEntries().toList();
  }

  /** Like {@link #trash}, but fetches one page at a time as the stream is consumed. */
  public Stream<Trashed> trashEntries() {
    return lookups.trashEntries();
  }

  /**
   * Permanently deletes trash entries older than the given age and returns their number. With 1,000
   * entries or more, the number can be too low if the request had to be sent again.
   */
  public int emptyTrash(long olderThanMillis) {
    return masters.change(
        "empty the trash", (master, id) -> master.emptyTrash(id, olderThanMillis));
  }

  /** Returns all chunks of a file with their locations. */
  public FileLayout layout(String path) {
    return lookups.layout(path);
  }

  /** Like {@link #layout(String)}, but also finds a file that is still being uploaded. */
  public FileLayout layoutById(FileId file) {
    return lookups.layout(file);
  }

  /** Returns the chunks that overlap a range of a file, including flushed bytes of an open one. */
  public List<ChunkLocation> locations(String path, long offset, long length) {
    return readers
        .extents(lookups.layout(path, offset, length))
        .locations(
            offset,
            length,
            (chunk, bytes) -> new ChunkLocation(chunk.fileOffset(), bytes, chunk.locations()));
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
    return readers.extents(layout(path)).checksum(maxLength, FileChecksum::new);
  }

  // the cluster ------------------------------------------------------------------------------

  /** Returns the interface for locks and leader elections. */
  public Locks locks() {
    masters.checkCluster();
    return new Locks(locks, router, callbacks);
  }

  /**
   * Returns the administration interface. Its futures complete on the callback thread; see {@link
   * #join}.
   */
  public AdminApi admin() {
    masters.beforeAdminRequest();
    return new RoutedAdmin(router, callbacks);
  }

  /**
   * Returns the low-level interface of one chunkserver. Its futures complete on the callback
   * thread, but sinks and stream listeners run on a network thread and must not block.
   */
  @Internal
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
      Waits.join(smallFiles.marks().flush().copy().completeOnTimeout(null, 5, TimeUnit.SECONDS));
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
    leases.close().join();
    session.stop();
    CompletableFuture.allOf(reporter.close(), announcer.close()).join();
    router.close();
    openFiles.end();
    edges.network().close();
    scheduler.close();
  }
}
