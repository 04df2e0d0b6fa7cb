package io.leasefs.hadoop;

import static io.leasefs.hadoop.Failures.onEntry;

import com.google.common.primitives.Longs;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.copy.Moves;
import io.leasefs.common.api.MasterApi.Attributes;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.Xattrs;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.hadoop.HadoopIllegalArgumentException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.CommonPathCapabilities;
import org.apache.hadoop.fs.ContentSummary;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileChecksum;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FsServerDefaults;
import org.apache.hadoop.fs.FsStatus;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.Options.ChecksumOpt;
import org.apache.hadoop.fs.Options.HandleOpt;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.hadoop.fs.PathHandle;
import org.apache.hadoop.fs.PathIsNotEmptyDirectoryException;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.StorageStatistics;
import org.apache.hadoop.fs.XAttrSetFlag;
import org.apache.hadoop.fs.impl.FileSystemMultipartUploaderBuilder;
import org.apache.hadoop.fs.impl.OpenFileParameters;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.AclStatus;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.security.AccessControlException;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.hadoop.util.Progressable;
import org.apache.hadoop.util.functional.RemoteIterators;
import org.jspecify.annotations.Nullable;

/**
 * Hadoop's {@link FileSystem} for {@code leasefs://} URIs, with the semantics and exceptions of
 * HDFS. Each change is one atomic operation at the master; paths are not checked beforehand.
 */
public final class LeaseFileSystem extends FileSystem implements LeaseRecovery {
  /** Hadoop 3.3.4 has no constant for it. */
  private static final String SPLIT_END_OPTION = "fs.option.openfile.split.end";

  static final String SCHEME = "leasefs";

  private static final long MIN_CHUNK_BYTES = 1L << 20;
  private static final long MAX_CHUNK_BYTES = 1L << 30;
  private static final Set<String> CAPABILITIES =
      Set.of(
          CommonPathCapabilities.FS_ACLS,
          CommonPathCapabilities.FS_APPEND,
          CommonPathCapabilities.FS_CHECKSUMS,
          CommonPathCapabilities.FS_CONCAT,
          CommonPathCapabilities.FS_MULTIPART_UPLOADER,
          CommonPathCapabilities.FS_PATHHANDLES,
          CommonPathCapabilities.FS_PERMISSIONS,
          CommonPathCapabilities.FS_SNAPSHOTS,
          CommonPathCapabilities.FS_TRUNCATE,
          CommonPathCapabilities.FS_XATTRS,
          CommonPathCapabilities.LEASE_RECOVERABLE);

  /** The default name of a snapshot, as in HDFS. */
  private static final DateTimeFormatter SNAPSHOT_NAME =
      DateTimeFormatter.ofPattern("'s'yyyyMMdd-HHmmss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final boolean sharesClient;
  private final Umask umask = new Umask();
  private volatile @Nullable LeaseFs client;
  private volatile Path workingDirectory;
  private URI uri;
  private String user;
  private CreateOptions newFiles;
  private FsServerDefaults defaults;

  /** Called by Hadoop, which then calls {@link #initialize}. */
  public LeaseFileSystem() {
    this(false);
  }

  @SuppressWarnings("NullAway.Init") // initialize() sets the other fields.
  LeaseFileSystem(boolean sharesClient) {
    this.sharesClient = sharesClient;
  }

  /** Connects and fetches the cluster's defaults, which Hadoop's getters cannot fail to return. */
  @Override
  public void initialize(URI name, Configuration conf) throws IOException {
    super.initialize(name, conf);
    setConf(conf);
    Settings settings = new Settings(name, conf);
    uri = URI.create(SCHEME + "://" + name.getRawAuthority());
    user = UserGroupInformation.getCurrentUser().getShortUserName();
    workingDirectory = getHomeDirectory();
    newFiles = settings.newFiles();
    try {
      client =
          sharesClient ? Clients.shared(settings.client()) : Clients.connect(settings.client());
      defaults = Conversions.serverDefaults(client().greeting());
    } catch (LeaseFsException failure) {
      throw Failures.of(failure);
    }
  }

  /** Also flushes and closes the files that are still open for writing. */
  @Override
  public void close() throws IOException {
    LeaseFs owned = sharesClient ? null : client;
    try (owned) {
      super.close();
    } catch (LeaseFsException failure) {
      throw Failures.of(failure);
    } finally {
      client = null;
    }
  }

  private LeaseFs client() {
    LeaseFs current = client;
    if (current == null) {
      throw new LeaseFsException(ErrorCode.UNREACHABLE, "Filesystem closed");
    }
    return current;
  }

  /** Returns the client and counts a read operation. */
  private LeaseFs read() {
    statistics.incrementReadOps(1);
    return client();
  }

  /** Returns the client and counts a write operation. */
  private LeaseFs write() {
    statistics.incrementWriteOps(1);
    return client();
  }

  // Paths

  @Override
  public String getScheme() {
    return SCHEME;
  }

  @Override
  public URI getUri() {
    return uri;
  }

  @Override
  protected int getDefaultPort() {
    return Settings.DEFAULT_PORT;
  }

  /** Returns null: clients authenticate with certificates, so there are no delegation tokens. */
  @Override
  public @Nullable String getCanonicalServiceName() {
    return null;
  }

  @Override
  public Path getHomeDirectory() {
    return new Path(SCHEME, uri.getAuthority(), USER_HOME_PREFIX + "/" + user);
  }

  @Override
  public Path getWorkingDirectory() {
    return workingDirectory;
  }

  @Override
  public void setWorkingDirectory(Path directory) {
    workingDirectory = makeQualified(directory);
  }

  private String absolute(Path path) {
    checkPath(path);
    URI given = path.toUri();
    if (given.getAuthority() != null && given.getPath().isEmpty()) {
      return "/";
    }
    return fixRelativePart(path).toUri().getPath();
  }

  // Reading

  @Override
  public FSDataInputStream open(Path path, int bufferSize) throws IOException {
    return input(onEntry(absolute(path), name -> read().open(name)));
  }

  @Override
  public FSDataInputStream open(PathHandle handle, int bufferSize) throws IOException {
    return Failures.call(() -> input(FileHandle.parse(handle).open(read())));
  }

  @Override
  protected CompletableFuture<FSDataInputStream> openFileWithOptions(
      Path path, OpenFileParameters parameters) throws IOException {
    Long splitEnd = Longs.tryParse(parameters.getOptions().get(SPLIT_END_OPTION, ""));
    return super.openFileWithOptions(path, parameters)
        .thenApply(in -> {
          if (splitEnd != null
              && splitEnd >= 0
              && in.getWrappedStream() instanceof HadoopInputStream own) {
            own.splitEndsAt(splitEnd);
          }
          return in;
        });
  }

  private FSDataInputStream input(FileReader reader) {
    return new FSDataInputStream(new HadoopInputStream(reader, statistics));
  }

  @Override
  protected PathHandle createPathHandle(FileStatus status, HandleOpt... options) {
    checkPath(status.getPath());
    return FileHandle.of(status, options);
  }

  @Override
  public BlockLocation @Nullable [] getFileBlockLocations(
      @Nullable FileStatus file, long start, long length) throws IOException {
    if (file == null) {
      return null;
    }
    return file.isDirectory()
        ? new BlockLocation[0]
        : getFileBlockLocations(file.getPath(), start, length);
  }

  @Override
  public BlockLocation[] getFileBlockLocations(Path path, long start, long length)
      throws IOException {
    if (start < 0 || length < 0) {
      throw new HadoopIllegalArgumentException(path + ": negative offset or length");
    }
    return onEntry(absolute(path), name -> read().locations(name, start, length)).stream()
        .map(Conversions::blockLocation)
        .toArray(BlockLocation[]::new);
  }

  /** Returns the CRC32C of the first bytes, comparable with HDFS's {@code COMPOSITE_CRC}. */
  @Override
  public FileChecksum getFileChecksum(Path path, long length) throws IOException {
    if (length < 0) {
      throw new HadoopIllegalArgumentException(path + ": negative length");
    }
    return Conversions.checksum(
        onEntry(absolute(path), name -> read().checksum(name, length)).crc32c());
  }

  // Writing

  /** Overridden because the inherited method parses the umask for each file. */
  @Override
  public FSDataOutputStream create(
      Path path,
      boolean overwrite,
      int bufferSize,
      short replication,
      long blockSize,
      @Nullable Progressable progress)
      throws IOException {
    return create(path, null, overwrite, bufferSize, replication, blockSize, progress);
  }

  @Override
  public FSDataOutputStream create(
      Path path,
      @Nullable FsPermission permission,
      boolean overwrite,
      int bufferSize,
      short replication,
      long blockSize,
      @Nullable Progressable progress)
      throws IOException {
    EnumSet<CreateFlag> flags =
        overwrite
            ? EnumSet.of(CreateFlag.CREATE, CreateFlag.OVERWRITE)
            : EnumSet.of(CreateFlag.CREATE);
    return openForWrite(
        path, flags, options(fileMode(permission), replication, blockSize, true), progress);
  }

  @Override
  public FSDataOutputStream create(
      Path path,
      @Nullable FsPermission permission,
      EnumSet<CreateFlag> flags,
      int bufferSize,
      short replication,
      long blockSize,
      @Nullable Progressable progress,
      @Nullable ChecksumOpt checksum)
      throws IOException {
    return openForWrite(
        path, flags, options(fileMode(permission), replication, blockSize, true), progress);
  }

  @Override
  public FSDataOutputStream createNonRecursive(
      Path path,
      @Nullable FsPermission permission,
      EnumSet<CreateFlag> flags,
      int bufferSize,
      short replication,
      long blockSize,
      @Nullable Progressable progress)
      throws IOException {
    EnumSet<CreateFlag> effective = EnumSet.copyOf(flags);
    if (flags.contains(CreateFlag.OVERWRITE)) {
      effective.add(CreateFlag.CREATE);
    }
    return openForWrite(
        path, effective, options(fileMode(permission), replication, blockSize, false), progress);
  }

  @Override
  public FSDataOutputStream append(Path path, int bufferSize, @Nullable Progressable progress)
      throws IOException {
    return openForWrite(path, EnumSet.of(CreateFlag.APPEND), newFiles, progress);
  }

  private int fileMode(@Nullable FsPermission permission) {
    return umask.apply(permission == null ? FsPermission.getFileDefault() : permission, getConf());
  }

  /**
   * Tools pass on the block sizes of other file systems, so the nearest chunk size is used. Hadoop
   * fills in the cluster's defaults if its caller names no value, so those are left to the
   * directory.
   */
  CreateOptions options(int mode, short replication, long blockSize, boolean parents) {
    return newFiles
        .withParents(parents)
        .withMode(mode)
        .withReplication(replication == defaults.getReplication() ? 0 : replication)
        .withChunkBytes(
            blockSize <= 0 || blockSize == defaults.getBlockSize()
                ? 0
                : Math.max(MIN_CHUNK_BYTES, Math.min(MAX_CHUNK_BYTES, blockSize)));
  }

  FSDataOutputStream openForWrite(
      Path path, EnumSet<CreateFlag> flags, CreateOptions options, @Nullable Progressable progress)
      throws IOException {
    CreateFlag.validate(flags);
    FileWriter writer = writer(absolute(path), flags, options);
    return new FSDataOutputStream(
        new HadoopOutputStream(writer, flags.contains(CreateFlag.SYNC_BLOCK), progress),
        statistics,
        writer.status().lengthBytes());
  }

  private FileWriter writer(String path, Set<CreateFlag> flags, CreateOptions options)
      throws IOException {
    if (flags.contains(CreateFlag.APPEND)) {
      try {
        return onEntry(path, name -> PendingCloses.retry(() -> write().appendExclusive(name)));
      } catch (FileNotFoundException missing) {
        if (!flags.contains(CreateFlag.CREATE)) {
          throw missing;
        }
      }
    } else if (!flags.contains(CreateFlag.CREATE)) {
      onEntry(path, name -> read().stat(name)); // OVERWRITE alone requires an existing file.
    }
    return Failures.call(() ->
        flags.contains(CreateFlag.OVERWRITE)
            ? Overwrites.create(write(), path, options)
            : write().createExclusive(path, options, false));
  }

  /** Always returns true: the file has its new length and can be appended to at once. */
  @Override
  public boolean truncate(Path path, long length) throws IOException {
    String name = absolute(path);
    try {
      return PendingCloses.retry(() -> {
        write().truncate(name, length);
        return true;
      });
    } catch (LeaseFsException failure) {
      Failures.throwIfIllegalArgument(failure);
      throw Failures.ofEntry(name, failure);
    }
  }

  @Override
  public void concat(Path target, Path[] sources) throws IOException {
    List<String> names = Arrays.stream(sources).map(this::absolute).toList();
    try {
      PendingCloses.retry(() -> write().concat(absolute(target), names));
    } catch (LeaseFsException failure) {
      Failures.throwIfIllegalArgument(failure);
      throw Failures.of(failure);
    }
  }

  @Override
  public FileSystemMultipartUploaderBuilder createMultipartUploader(Path base) {
    return new FileSystemMultipartUploaderBuilder(this, base);
  }

  @Override
  public boolean recoverLease(Path path) throws IOException {
    return onEntry(absolute(path), name -> write().recoverLease(name));
  }

  @Override
  public boolean isFileClosed(Path path) throws IOException {
    return onEntry(absolute(path), name -> read().isFileClosed(name));
  }

  // Namespace

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    return onEntry(absolute(path), name -> convert(read().stat(name)));
  }

  /** Hadoop cannot mark a length as a lower bound, and jobs would skip the bytes beyond it. */
  private FileStatus convert(io.leasefs.common.model.FileStatus status) {
    return new LeaseFileStatus(client().withFlushedLength(status), uri, user);
  }

  @Override
  public FileStatus[] listStatus(Path path) throws IOException {
    List<FileStatus> all = new ArrayList<>();
    for (RemoteIterator<FileStatus> entries = listStatusIterator(path); entries.hasNext(); ) {
      all.add(entries.next());
    }
    return all.toArray(new FileStatus[0]);
  }

  @Override
  public RemoteIterator<FileStatus> listStatusIterator(Path path) throws IOException {
    return Conversions.listing(onEntry(absolute(path), name -> read().list(name)), this::convert);
  }

  @Override
  protected RemoteIterator<LocatedFileStatus> listLocatedStatus(Path path, PathFilter filter)
      throws IOException {
    return RemoteIterators.mappingRemoteIterator(
        RemoteIterators.filteringRemoteIterator(
            listStatusIterator(path), entry -> filter.accept(entry.getPath())),
        entry -> new LocatedFileStatus(entry, entry.isFile() ? listedLocations(entry) : null));
  }

  /** A file that is unreadable, or was deleted since it was listed, must not fail the listing. */
  private BlockLocation[] listedLocations(FileStatus file) throws IOException {
    try {
      return file.getLen() == 0
          ? new BlockLocation[0]
          : getFileBlockLocations(file.getPath(), 0, file.getLen());
    } catch (FileNotFoundException | AccessControlException unavailable) {
      return new BlockLocation[0];
    }
  }

  @Override
  public boolean mkdirs(Path path, @Nullable FsPermission permission) throws IOException {
    mkdir(
        path,
        umask.apply(permission == null ? FsPermission.getDirDefault() : permission, getConf()),
        true);
    return true;
  }

  /** As in HDFS, an existing directory is no error even without {@code parents}. */
  void mkdir(Path path, int mode, boolean parents) throws IOException {
    try {
      String name = absolute(path);
      Failures.run(() -> write().mkdir(name, parents, mode));
    } catch (FileAlreadyExistsException exists) {
      if (parents || !getFileStatus(path).isDirectory()) {
        throw exists;
      }
    }
  }

  @Override
  public boolean rename(Path source, Path target) throws IOException {
    try {
      new Moves(write())
          .move(absolute(source), absolute(target), PathChange.Rename.Mode.INTO_DIRECTORY);
      return true;
    } catch (LeaseFsException failure) {
      if (Moves.hasStoppedHalfway(failure)) { // Callers take false to mean that nothing has moved.
        throw Failures.of(failure);
      }
      return switch (failure.code()) {
        case NOT_FOUND, ALREADY_EXISTS, IS_A_DIRECTORY, INVALID_ARGUMENT -> false;
        default -> throw Failures.of(failure);
      };
    }
  }

  /**
   * Renames to exactly the target path, and throws if it cannot. That is atomic, unless a versioned
   * bucket needs a copy. As in HDFS, only what could be deleted may go to the trash, because
   * anything else would keep it from being emptied.
   */
  @Override
  @SuppressWarnings("deprecation") // The inherited version is not atomic.
  public void rename(Path source, Path target, Rename... options) throws IOException {
    String from = absolute(source);
    List<Rename> given = options == null ? List.of() : Arrays.asList(options);
    boolean overwrite = given.contains(Rename.OVERWRITE);
    if (given.contains(Rename.TO_TRASH)) {
      Failures.run(() -> read().checkDelete(from));
    }
    String to = absolute(target);
    var mode = overwrite ? PathChange.Rename.Mode.OVERWRITE : PathChange.Rename.Mode.NO_REPLACE;
    Failures.call(() -> new Moves(write()).move(from, to, mode));
    if (from.equals(to)) { // Nothing has changed; a missing source takes precedence.
      throw new FileAlreadyExistsException(from + ": the source and the target are the same");
    }
  }

  /** Deletes permanently, as HDFS does. Hadoop's shell has its own trash. */
  @Override
  public boolean delete(Path path, boolean recursive) throws IOException {
    String name = absolute(path);
    try {
      if (name.equals("/")) {
        if (!recursive && !read().list(name, "", 1).isEmpty()) {
          throw new PathIsNotEmptyDirectoryException(name);
        }
        return false;
      }
      write().delete(name, recursive, true);
      return true;
    } catch (LeaseFsException failure) {
      if (Failures.isMissing(failure)) {
        return false;
      }
      throw failure.code() == ErrorCode.NOT_EMPTY && !recursive
          ? new PathIsNotEmptyDirectoryException(name)
          : Failures.of(failure);
    }
  }

  // Attributes

  @Override
  public void setPermission(Path path, FsPermission permission) throws IOException {
    onEntry(absolute(path), name -> write().setMode(name, permission.toShort()));
  }

  @Override
  public void setOwner(Path path, @Nullable String owner, @Nullable String group)
      throws IOException {
    if (owner == null && group == null) {
      throw new IOException(path + ": give an owner, a group or both");
    }
    onEntry(absolute(path), name -> write().setOwner(name, owner, group));
  }

  /** Asks the master, which judges by the certificate and not by Hadoop's current user. */
  @Override
  public void access(Path path, FsAction action) throws IOException {
    String name = absolute(path);
    try {
      read().checkAccess(name, Conversions.bits(action));
    } catch (LeaseFsException failure) {
      throw Failures.ofEntry(name, failure);
    }
  }

  /** Ignores the access time, which this file system always reports as 0. */
  @Override
  public void setTimes(Path path, long modified, long accessed) throws IOException {
    Attributes change =
        new Attributes(
            Optional.empty(),
            Optional.empty(),
            modified < 0 ? Optional.empty() : Optional.of(modified));
    onEntry(absolute(path), name -> write().setAttributes(name, change));
  }

  @Override
  public boolean setReplication(Path path, short replication) throws IOException {
    Attributes change =
        new Attributes(Optional.of((int) replication), Optional.empty(), Optional.empty());
    try {
      onEntry(absolute(path), name -> write().setAttributes(name, change));
      return true;
    } catch (FileNotFoundException notAFile) {
      return false;
    }
  }

  @Override
  public ContentSummary getContentSummary(Path path) throws IOException {
    Usage usage = onEntry(absolute(path), name -> client().withFlushedLength(read().usage(name)));
    Quota quota =
        usage.folders() == 0
            ? new Quota(Quota.UNLIMITED, Quota.UNLIMITED)
            : onEntry(absolute(path), name -> read().quota(name)).quota();
    return Conversions.contentSummary(usage, quota, defaults.getReplication());
  }

  // Access control lists

  @Override
  public AclStatus getAclStatus(Path path) throws IOException {
    io.leasefs.common.model.FileStatus entry = onEntry(absolute(path), name -> read().stat(name));
    return Acls.status(new LeaseFileStatus(entry, uri, user), entry.acl());
  }

  @Override
  public void setAcl(Path path, List<AclEntry> entries) throws IOException {
    editAcl(path, (acl, mode) -> Acls.withPermissions(entries).replaceIn(acl, mode));
  }

  @Override
  public void modifyAclEntries(Path path, List<AclEntry> entries) throws IOException {
    editAcl(path, (acl, mode) -> Acls.withPermissions(entries).addTo(acl, mode));
  }

  @Override
  public void removeAclEntries(Path path, List<AclEntry> entries) throws IOException {
    editAcl(path, (acl, mode) -> Acls.spec(entries).removeFrom(acl, mode));
  }

  @Override
  public void removeDefaultAcl(Path path) throws IOException {
    editAcl(path, (acl, mode) -> new Acl(acl.accessOr(mode), List.of()));
  }

  @Override
  public void removeAcl(Path path) throws IOException {
    onEntry(absolute(path), name -> write().setAcl(name, Acl.NONE));
  }

  private void editAcl(Path path, BiFunction<Acl, Integer, Acl> edit) throws IOException {
    Function<io.leasefs.common.model.FileStatus, Acl> checked =
        entry -> {
          Acl acl = edit.apply(entry.acl(), entry.mode());
          if (!entry.isDirectory() && !acl.defaults().isEmpty()) {
            throw LeaseFsException.invalid(entry.path() + ": only a directory has default entries");
          }
          return acl;
        };
    onEntry(absolute(path), name -> write().editAcl(read().stat(name), checked));
  }

  // Extended attributes

  @Override
  public void setXAttr(Path path, String name, byte @Nullable [] value, EnumSet<XAttrSetFlag> flags)
      throws IOException {
    String stored = ExtendedAttributes.storedName(name);
    byte[] bytes = value == null ? new byte[0] : value;
    boolean create = flags.contains(XAttrSetFlag.CREATE);
    boolean replace = flags.contains(XAttrSetFlag.REPLACE);
    if (!create && !replace) {
      throw new HadoopIllegalArgumentException(path + ": give CREATE, REPLACE or both");
    }
    onEntry(absolute(path), entry -> write().setXattr(entry, stored, bytes, create, replace));
  }

  @Override
  public byte[] getXAttr(Path path, String name) throws IOException {
    return getXAttrs(path, List.of(name)).values().iterator().next();
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path) throws IOException {
    Xattrs all = xattrs(path);
    return ExtendedAttributes.select(all, ExtendedAttributes.names(all));
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path, List<String> names) throws IOException {
    return ExtendedAttributes.select(xattrs(path), names);
  }

  @Override
  public List<String> listXAttrs(Path path) throws IOException {
    return ExtendedAttributes.names(xattrs(path));
  }

  @Override
  public void removeXAttr(Path path, String name) throws IOException {
    String stored = ExtendedAttributes.storedName(name);
    onEntry(absolute(path), entry -> write().removeXattr(entry, stored));
  }

  /** The master leaves the attributes out for a caller who may not read them. */
  private Xattrs xattrs(Path path) throws IOException {
    Xattrs all = onEntry(absolute(path), name -> read().stat(name)).details().xattrs();
    if (all.isEmpty()) {
      access(path, FsAction.READ);
    }
    return all;
  }

  // Snapshots

  /** Any directory can have snapshots; there is no {@code allowSnapshot}. */
  @Override
  public Path createSnapshot(Path path, @Nullable String name) throws IOException {
    String chosen = name == null || name.isEmpty() ? SNAPSHOT_NAME.format(Instant.now()) : name;
    return convert(
            onEntry(absolute(path), directory -> write().snapshots().create(directory, chosen)))
        .getPath();
  }

  @Override
  public void renameSnapshot(Path path, String from, String to) throws IOException {
    String directory = absolute(path);
    Failures.run(() -> write().snapshots().rename(directory, from, to));
  }

  @Override
  public void deleteSnapshot(Path path, String name) throws IOException {
    Failures.run(() -> write().snapshots().delete(absolute(path), name));
  }

  // The cluster

  @Override
  public FsStatus getStatus(@Nullable Path path) throws IOException {
    return Failures.call(() -> Conversions.capacity(LeaseFs.join(read().admin().status())));
  }

  @Override
  @SuppressWarnings("deprecation") // The variant with a path calls this one.
  public FsServerDefaults getServerDefaults() {
    return defaults;
  }

  @Override
  @SuppressWarnings("deprecation") // The variant with a path calls this one.
  public long getDefaultBlockSize() {
    return defaults.getBlockSize();
  }

  @Override
  @SuppressWarnings("deprecation") // The variant with a path calls this one.
  public short getDefaultReplication() {
    return defaults.getReplication();
  }

  @Override
  public StorageStatistics getStorageStatistics() {
    return getGlobalStorageStatistics().get(SCHEME);
  }

  /** Does nothing: every read already sees all completed changes. */
  @Override
  public void msync() {}

  @Override
  public boolean hasPathCapability(Path path, String capability) throws IOException {
    return super.hasPathCapability(path, capability)
        || CAPABILITIES.contains(capability.toLowerCase(Locale.ROOT));
  }
}
