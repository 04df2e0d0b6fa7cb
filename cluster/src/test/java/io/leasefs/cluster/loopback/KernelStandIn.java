package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.fs.ClusterFileSystem;
import io.leasefs.fuse.fs.LocalOwner;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.LocalAccounts;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Operations.OpenFlags;
import io.leasefs.fuse.kernel.Operations.Route;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Takes the kernel's place for one mount: makes its requests and records its invalidations. */
final class KernelStandIn implements KernelCache, AutoCloseable {
  static final Operations.Caller ME =
      new Operations.Caller(LocalAccounts.USERS.ownId(), LocalAccounts.GROUPS.ownId());
  static final OpenFlags READ = new OpenFlags(true, false, false, false, false);
  static final OpenFlags READ_WRITE = new OpenFlags(true, true, false, false, false);
  static final OpenFlags APPEND = new OpenFlags(false, true, true, false, false);
  static final OpenFlags EXCLUSIVE = new OpenFlags(true, true, false, true, false);
  static final OpenFlags TRUNCATE = new OpenFlags(true, true, false, false, true);
  static final Route PAGED = new Route(true, false);
  static final Route UNPAGED = new Route(false, false);
  static final Route DIRECT = new Route(false, true);

  /** The lock owner of the process that opens and closes files. */
  static final long PROCESS = 1;

  record OpenFile(long inode, long handle) {}

  final List<Long> invalidatedAttributes = new CopyOnWriteArrayList<>();
  private final List<Long> invalidatedContent = new CopyOnWriteArrayList<>();
  final ClusterFileSystem fs;
  final DelegationClient delegations;
  private final LeaseFs client;

  KernelStandIn(InProcessCluster cluster) {
    this(cluster, false);
  }

  KernelStandIn(InProcessCluster cluster, boolean writeBack) {
    this(cluster, writeBack, "/", LocalOwner.DEFAULT);
  }

  KernelStandIn(InProcessCluster cluster, boolean writeBack, String root, LocalOwner owner) {
    this(
        LeaseFsConfig.of(List.of(cluster.masterAddress())),
        Optional.empty(),
        writeBack,
        root,
        owner);
  }

  KernelStandIn(
      LeaseFsConfig config,
      Optional<Identity> identity,
      boolean writeBack,
      String root,
      LocalOwner owner) {
    client = LeaseFs.connect(config.withCache(CacheOptions.named("mount")));
    delegations = InternalAccess.delegate(client, "mount", writeBack);
    fs =
        new ClusterFileSystem(
            client,
            delegations,
            client.stat(root),
            identity,
            owner,
            Runtime.getRuntime()::maxMemory,
            this);
  }

  @Override
  public boolean mapsDirectOpenings() {
    return true;
  }

  @Override
  public void invalidateAttributes(long inode) {
    invalidatedAttributes.add(inode);
  }

  @Override
  public void raiseLength(long inode, long length) {}

  @Override
  public void invalidateContent(long inode, long from, long end) {
    invalidatedContent.add(inode);
  }

  @Override
  public boolean prune(List<Long> inodes) {
    return true;
  }

  @Override
  public void invalidateEntry(long directory, String name) {}

  OpenFile create(long directory, String name, OpenFlags flags) {
    Operations.Created created = fs.create(ME, directory, name, 0644, flags, 0);
    return new OpenFile(created.stat().inode(), created.opened().handle());
  }

  OpenFile open(long directory, String name, OpenFlags flags) {
    long inode = fs.lookUp(directory, name).inode();
    return new OpenFile(inode, fs.open(inode, flags).handle());
  }

  /** Creates and closes a file, and returns its inode. */
  long put(long directory, String name, String content) {
    OpenFile file = create(directory, name, EXCLUSIVE);
    write(file, 0, content);
    close(file);
    return file.inode();
  }

  /** Opens, reads and closes a file. */
  String get(long directory, String name) {
    OpenFile file = open(directory, name, READ);
    String content = read(file);
    close(file);
    return content;
  }

  void write(OpenFile file, long offset, String text) {
    fs.write(file.handle(), offset, UTF_8.encode(text), call(false, PAGED));
  }

  void writeDirectly(OpenFile file, long offset, String text) {
    fs.write(file.handle(), offset, UTF_8.encode(text), call(false, DIRECT));
  }

  /** Writes as with O_APPEND, at the offset where the kernel believes the file to end. */
  void append(OpenFile file, long offset, String text) {
    fs.write(file.handle(), offset, UTF_8.encode(text), call(true, UNPAGED));
  }

  private static Operations.WriteCall call(boolean append, Route route) {
    return new Operations.WriteCall(append, false, route, false, false, 0);
  }

  /** The inodes whose pages have been invalidated, once those of this file are. */
  List<Long> invalidatedContent(OpenFile file) {
    fs.invalidations(file.inode()).join();
    return invalidatedContent;
  }

  String read(OpenFile file) {
    return read(file, PAGED);
  }

  String read(OpenFile file, Route route) {
    ByteBuffer target = ByteBuffer.allocate(1 << 20);
    fs.file(file.handle()).read(0, target, route);
    return UTF_8.decode(target.flip()).toString();
  }

  void close(OpenFile file) {
    fs.flush(file.handle(), PROCESS).join();
    fs.release(file.handle());
  }

  /** The number of lookups that were not answered under a shared lease or a delegation. */
  long lookups() {
    return client.cacheStatistics().misses();
  }

  /** Returns the error number of a request that must fail. */
  Errno errno(Runnable request) {
    try {
      request.run();
    } catch (RuntimeException failure) {
      return fs.errnoOf(failure);
    }
    throw new AssertionError("the request succeeded");
  }

  @Override
  public void close() {
    try (client) {
      fs.close();
    }
  }
}
