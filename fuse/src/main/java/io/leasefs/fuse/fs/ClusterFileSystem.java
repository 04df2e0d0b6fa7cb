package io.leasefs.fuse.fs;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.fuse.kernel.CallingThread;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.FileLock;
import io.leasefs.fuse.kernel.FileOperations;
import io.leasefs.fuse.kernel.KernelCache;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves a directory of a cluster to the kernel, by routing each request to its component. */
public final class ClusterFileSystem implements Operations, AutoCloseable {
  /** An unlisted attribute of every file: how many lookups the mount has sent to the master. */
  public static final String LOOKUPS_XATTR = "user.leasefs.lookups";

  private static final Logger log = LoggerFactory.getLogger(ClusterFileSystem.class);
  private static final int LIST_PAGE_ENTRIES = 1000;
  private static final long LISTED_NAMES_BYTES = 4 << 20;
  private static final int EXECUTE_BY_ANYONE = 0111;

  private final LeaseFs fs;
  private final DelegationClient delegations;
  private final ActivityMeter activity;
  private final boolean secure;
  private final boolean seesAcls;
  private final InodeTable inodes;
  private final InodeEvictor evictor;
  private final Lookups lookups;
  private final PageInvalidator pages;
  private final OpenFileTable openFiles;
  private final InodeAttributes attributes;
  private final PrivilegeBits privileges;
  private final DirectoryEntries entries;
  private final ExportedInodes exported;
  private final ExtendedAttributes xattrs;
  private final InodeAcls acls;
  private final FileLocks locks;
  private final FileClones clones;
  private final ReadOnlyMirrors mirrors;
  private final Map<Long, DirectoryHandle> directories = new ConcurrentHashMap<>();
  private final AtomicLong directoryNumbers = new AtomicLong();
  private final DirectoryOffsets directoryOffsets = new DirectoryOffsets(LISTED_NAMES_BYTES);

  /**
   * @param fs a client with a metadata cache, which the caller closes after this
   * @param identity the client's identity in secure mode
   * @param heapBytes the part of the heap that belongs to this mount
   */
  public ClusterFileSystem(
      LeaseFs fs,
      DelegationClient delegations,
      FileStatus root,
      Optional<Identity> identity,
      LocalOwner owner,
      LongSupplier heapBytes,
      KernelCache kernel) {
    AttributeLeases leases =
        new AttributeLeases(fs.cacheLeases().orElseThrow(), delegations, kernel);
    this.delegations = delegations;
    Owners owners = new Owners(fs, identity, owner);
    this.fs = fs;
    this.activity = InternalAccess.activity(fs);
    activity.leaveCountingToFrontEnd();
    this.secure = identity.isPresent();
    this.seesAcls = owner.seesAcls();
    this.inodes = new InodeTable(root, leases::forget);
    delegations.whenLost(this::logLoss);
    this.lookups = new Lookups(fs, delegations, leases);
    this.pages = new PageInvalidator(kernel);
    this.openFiles = new OpenFileTable(fs, delegations, inodes, lookups, pages);
    this.attributes = new InodeAttributes(fs, lookups, leases, openFiles, owners);
    this.privileges =
        new PrivilegeBits(InternalAccess.namespace(fs), lookups, leases, owners, openFiles);
    this.entries =
        new DirectoryEntries(fs, delegations, inodes, lookups, attributes, openFiles, owners);
    this.exported = new ExportedInodes(fs, delegations, inodes, lookups, attributes);

    this.xattrs = new ExtendedAttributes(fs, lookups, owners);
    this.acls = new InodeAcls(InternalAccess.namespace(fs), lookups, leases, owners);
    this.locks = new FileLocks(fs, delegations);
    this.clones = new FileClones(fs, delegations, lookups);
    this.mirrors =
        new ReadOnlyMirrors(
            new RoutedMirrors(InternalAccess.files(fs).router())::list, System::nanoTime);
    this.evictor = new InodeEvictor(inodes, openFiles::isOpen, kernel);
    evictor.start(heapBytes);
  }

  private void logLoss(LeaseFsException cause, int changes) {
    log.warn(
        "delayed changes failed count={} code={}: {}",
        changes,
        cause.code(),
        inodes.messageOf(cause));
  }

  /** Where an inode was last seen, if the kernel still knows it. */
  public Optional<FilePath> lastPathOf(long inode) {
    return inodes.find(inode).map(known -> known.path);
  }

  @Override
  public void answered(long inode, long readBytes, long writtenBytes, long nanos) {
    Inode known = inodes.findOrNull(inode);
    String path = known == null ? "/" : known.path.text();
    activity.count(path, known == null || known.isDirectory, readBytes, writtenBytes, nanos);
  }

  @Override
  public Errno errnoOf(Throwable failure) {
    return Errors.errnoOf(failure, inodes::messageOf);
  }

  @Override
  public FileOperations file(long handle) {
    return openFiles.get(handle);
  }

  @Override
  public CompletableFuture<Void> beforeShowing(Stat stat) {
    PageCache cache = inodes.get(stat.inode()).pages;
    return cache == null ? PageInvalidator.DONE : cache.beforeShowing(stat.lengthBytes());
  }

  @Override
  public CompletableFuture<Void> invalidations(long inode) {
    return pages.pending(inode);
  }

  @Override
  public Stat lookUp(long parent, String name) {
    return switch (name) {
      case "." -> exported.lookUp(parent);
      case ".." -> exported.lookUpParent(parent);
      default -> entries.lookUp(inodes.get(parent), name);
    };
  }

  @Override
  public Optional<Stat> lookUpListed(long parent, String name) {
    return entries.lookUpListed(inodes.get(parent), name);
  }

  @Override
  public void forget(long inode, long references) {
    inodes.forget(inode, references);
  }

  @Override
  public Stat getAttributes(long number) {
    Inode inode = inodes.get(number);
    inode.acl.recordAttributesRequested(System.nanoTime());
    return attributes.get(inode);
  }

  @Override
  public Stat setAttributes(long number, Changes changes, int thread) {
    Inode inode = inodes.get(number);
    // The kernel itself removes the capabilities that it is shown, unless overlayfs is copying.
    boolean resizes = changes.lengthBytes().isPresent() && !PrivilegeBits.mayBeCopy(inode);
    if (resizes || (changes.uid().isPresent() && !PrivilegeBits.isCopyUp(inode, changes, thread))) {
      xattrs.removeCapabilities(inode);
    }
    Stat stat = attributes.set(inode, privileges.beforeChange(inode, changes, thread));
    PageCache cache = inode.pages;
    if (cache != null && changes.lengthBytes().isPresent()) {
      cache.truncatedTo(stat.lengthBytes());
    }
    return stat;
  }

  @Override
  public Changes withoutPrivileges(long inode, Changes changes, Caller caller, int thread) {
    return privileges.removedBy(inodes.get(inode), changes, caller, thread);
  }

  @Override
  public void checkAccess(long inode, int access) {
    checkPermissions(inode, access);
    if (!secure && (access & FileMode.WRITE) != 0 && mirrors.mayContain(inodes.get(inode).path)) {
      lookups.checkAccess(inodes.get(inode), access);
    }
  }

  private void checkPermissions(long inode, int access) {
    if (secure && access != 0) {
      lookups.checkAccess(inodes.get(inode), access);
      if ((access & FileMode.EXECUTE) != 0) {
        requireExecutable(lookups.status(inodes.get(inode)));
      }
    }
  }

  /** The master allows an administrator everything, but not even root may run this kind of file. */
  private static void requireExecutable(FileStatus status) {
    if (!status.isDirectory() && (status.mode() & EXECUTE_BY_ANYONE) == 0) {
      throw Errno.EACCES.exception();
    }
  }

  @Override
  public String readLink(long inode) {
    FileStatus link = lookups.status(inodes.get(inode));
    return link.details().linkTarget().orElseThrow(Errno.EINVAL::exception);
  }

  @Override
  public Stat makeNode(Caller caller, long parent, String name, int mode, long device) {
    return entries.makeNode(caller, inodes.get(parent), name, mode, device);
  }

  @Override
  public Stat makeDirectory(Caller caller, long parent, String name, int mode) {
    return entries.makeDirectory(caller, inodes.get(parent), name, mode);
  }

  @Override
  public Stat makeSymlink(Caller caller, long parent, String name, String target) {
    return entries.makeSymlink(caller, inodes.get(parent), name, target);
  }

  @Override
  public CompletableFuture<?> remove(long parent, String name, int thread) {
    return entries.remove(inodes.get(parent), name, thread);
  }

  @Override
  public void rename(long parent, String name, long newParent, String newName, boolean replace) {
    entries.rename(inodes.get(parent), name, inodes.get(newParent), newName, replace);
  }

  @Override
  public void renameWithWhiteout(
      Caller caller, long parent, String name, long newParent, String newName, boolean replace) {
    entries.renameWithWhiteout(
        caller, inodes.get(parent), name, inodes.get(newParent), newName, replace);
  }

  @Override
  public void exchange(long parent, String name, long otherParent, String otherName) {
    entries.exchange(inodes.get(parent), name, inodes.get(otherParent), otherName);
  }

  @Override
  public Stat link(long inode, long parent, String name) {
    return entries.link(inodes.get(inode), inodes.get(parent), name);
  }

  @Override
  public Created createUnnamed(Caller caller, long parent, int mode, OpenFlags flags) {
    return entries.createUnnamed(caller, inodes.get(parent), mode, flags);
  }

  @Override
  public Created create(
      Caller caller, long parent, String name, int mode, OpenFlags flags, int thread) {
    return entries.create(caller, inodes.get(parent), name, mode, flags, thread);
  }

  @Override
  public Opened open(long number, OpenFlags flags) {
    checkPermissions(number, DirectoryEntries.accessOf(flags));
    Inode inode = inodes.get(number);
    FileStatus status = lookups.status(inode);
    if (flags.write() && !inode.isUnlinked()) {
      boolean delegated = Waits.join(delegations.willWrite(status));
      if (!delegated && mirrors.mayContain(status.path())) {
        // Writes are buffered, and a shell would ignore the master's refusal if close reported it.
        Tolerated.run(() -> fs.recordAppender(inode.address()).close(), ErrorCode.FILE_IN_USE);
      }
    }
    Opened opened = openFiles.open(inode, fs.handles().open(status), flags);
    if (inode.beingRemoved || inode.isUnlinked()) {
      keepRemoved(openFiles.get(opened.handle()));
    }
    if (flags.read()) {
      openFiles.get(opened.handle()).checkLength(status);
    }
    return opened;
  }

  /** The removal has not seen this opening. After ESTALE, the kernel resolves the path again. */
  private void keepRemoved(OpenHandle handle) {
    Inode inode = handle.file.inode;
    try {
      boolean delegated = Waits.join(delegations.settle(inode.id));
      var _ = openFiles.holds.reclaim(inode.id);
      if (!delegated && lookups.byId(inode).isEmpty()) {
        throw Errno.ESTALE.exception();
      }
    } catch (RuntimeException failure) {
      openFiles.release(handle);
      throw failure;
    }
  }

  @Override
  public void write(long number, long offset, ByteBuffer source, WriteCall call) {
    OpenHandle handle = openFiles.get(number);
    xattrs.removeCapabilities(handle.file.inode);
    if (call.unprivileged()) {
      privileges.beforeWrite(handle.file.inode, call.thread());
    }
    handle.write(offset, source, call);
  }

  @Override
  public CompletableFuture<?> flush(long number, long lockOwner) {
    OpenHandle handle = openFiles.get(number);
    if (handle.file.locks.byOwner.isEmpty()) {
      return handle.flush();
    }
    // Unlocking must follow the writes and may block, so this thread waits.
    try {
      Waits.change(handle.flush());
      return PageInvalidator.DONE;
    } finally {
      locks.unlock(handle, new HeldLocks.Owner(FileLock.Family.FCNTL, lockOwner));
      handle.file.locks.descriptorClosed(number);
    }
  }

  @Override
  public void release(long number) {
    OpenHandle handle = openFiles.get(number);
    try {
      locks.release(handle);
    } finally {
      openFiles.release(handle);
    }
  }

  @Override
  public long copyRange(
      long source, long sourceOffset, long target, long targetOffset, long bytes) {
    return clones.copy(
        openFiles.get(source), sourceOffset, openFiles.get(target), targetOffset, bytes);
  }

  /**
   * NFS-Ganesha opens files as root and decides by the mode, whose group bits are an ACL's mask.
   */
  @Override
  public void admitToDirectory(Caller caller, int thread) {
    if (seesAcls && caller.uid() == 0 && CallingThread.belongsTo(thread, "ganesha.nfsd")) {
      log.error(
          "refused NFS-Ganesha, which would admit users whom an ACL keeps out;"
              + " mount again with the option no-acls");
      throw Errno.EACCES.exception();
    }
  }

  @Override
  public long openDirectory(long inode) {
    checkAccess(inode, FileMode.READ);
    Inode directory = inodes.get(inode);
    long number = directoryNumbers.incrementAndGet();
    directories.put(
        number,
        new DirectoryHandle(
            (after, limit) -> entries.list(directory, after, limit),
            directory.shownNumber,
            () -> inodes.shownNumberOfParent(directory),
            LIST_PAGE_ENTRIES,
            directoryOffsets));
    return number;
  }

  @Override
  public void readDirectory(long handle, long offset, Entries target) {
    Objects.requireNonNull(directories.get(handle)).read(offset, target);
  }

  @Override
  public void syncDirectory(long inode) {
    Inode directory = inodes.get(inode);
    // Every loss is below the mount point, even if its directory has been renamed.
    Waits.change(
        delegations.syncDirectory(directory.id, inode == ROOT ? FilePath.ROOT : directory.path));
  }

  @Override
  public void releaseDirectory(long handle) {
    directories.remove(handle);
  }

  @Override
  public Space space() {
    return Capacity.of(fs, inodes.get(ROOT));
  }

  @Override
  public byte[] getXattr(long inode, String name) {
    return InodeAcls.isAcl(name)
        ? acls.get(inodes.get(inode), name)
        : xattrs.get(inodes.get(inode), name);
  }

  @Override
  public List<String> listXattrs(long inode, Caller caller) {
    return xattrs.list(inodes.get(inode), caller);
  }

  @Override
  public void setXattr(long inode, String name, byte[] value, XattrMode mode) {
    if (InodeAcls.isAcl(name)) {
      acls.set(inodes.get(inode), name, value, mode == XattrMode.CLEARING_SETGID);
    } else {
      xattrs.set(inodes.get(inode), name, value, mode);
    }
  }

  @Override
  public void removeXattr(long inode, String name) {
    if (InodeAcls.isAcl(name)) {
      acls.remove(inodes.get(inode), name);
    } else {
      xattrs.remove(inodes.get(inode), name);
    }
  }

  @Override
  public Optional<LockRange> testLock(long handle, FileLock lock) {
    return locks.test(openFiles.get(handle), lock);
  }

  @Override
  public void setLock(long handle, FileLock lock, Waiter waiter) {
    locks.set(openFiles.get(handle), lock, waiter);
  }

  @Override
  public void awaitLock(long handle, FileLock lock, Waiter waiter) {
    locks.await(openFiles.get(handle), lock, waiter);
  }

  /** Sends all buffered writes and delayed changes. Fails if any were lost since the last call. */
  public void flushAll() {
    openFiles.flush();
  }

  /** Flushes the open files and the delayed changes. Fails if any were lost. */
  @Override
  public void close() {
    try (pages;
        evictor;
        locks;
        openFiles) {
      fs.handles().flushAll();
    } finally {
      Waits.change(delegations.close());
    }
  }
}
