package io.leasefs.fuse.fs;

import io.leasefs.client.FileHandle;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files that the kernel has open. Thread-safe. */
final class OpenFileTable implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OpenFileTable.class);
  private static final Semaphore START_PERMITS = new Semaphore(FileStart.MAX_FILES);

  private final LeaseFs fs;
  private final DelegationClient delegations;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final PageInvalidator invalidator;
  private final Map<FileId, OpenInode> files = new ConcurrentHashMap<>();
  private final Map<Long, OpenHandle> handles = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicBoolean warnedOfMappings = new AtomicBoolean();

  private final AtomicReference<@Nullable LeaseFsException> lastLoss = new AtomicReference<>();
  final OpenFileHolds holds;

  OpenFileTable(
      LeaseFs fs,
      DelegationClient delegations,
      InodeTable inodes,
      Lookups lookups,
      PageInvalidator invalidator) {
    this.fs = fs;
    this.delegations = delegations;
    this.inodes = inodes;
    this.lookups = lookups;
    this.invalidator = invalidator;
    this.holds = new OpenFileHolds(fs, delegations, files);
    lookups.whenMissing(holds::reclaim);
    fs.handles().whenLost(this::lost);
  }

  /** Returns the kernel's handle for one of the client. */
  Operations.Opened open(Inode inode, FileHandle data, Operations.OpenFlags flags) {
    OpenHandle handle = add(inode, data, flags);
    try {
      if (flags.write()) {
        InternalAccess.beforeWrites(fs, data, data.status());
      }
    } catch (RuntimeException failure) {
      release(handle);
      throw failure;
    }
    PageCache.Opening opening = handle.opening;
    if (!opening.keepsPages) {
      data.invalidateReads();
    }
    // The kernel does not tell the mount when it refuses a mapping, so this cannot wait for that.
    if (opening.refusesMapping && !warnedOfMappings.getAndSet(true)) {
      log.warn(
          "a program has opened {} for reading and appending, and this kernel cannot map such a"
              + " file; if a program reports that mmap fails with \"No such device\", use Linux 6.6"
              + " or later, or turn off its mappings (in Dovecot, set mmap_disable = yes)",
          inode.path.text());
    }
    return new Operations.Opened(handle.number, opening.keepsPages, opening.bypassesPages);
  }

  /** Runs a change for which the kernel names no handle. */
  void withHandle(Inode inode, FileStatus status, Consumer<OpenHandle> change) {
    OpenHandle handle = add(inode, fs.handles().open(status), Operations.OpenFlags.NO_ACCESS);
    try {
      handle.file.pages.change(() -> change.accept(handle));
    } finally {
      release(handle);
    }
  }

  private OpenHandle add(Inode inode, FileHandle data, Operations.OpenFlags flags) {
    OpenInode file;
    synchronized (this) {
      file =
          files.computeIfAbsent(inode.id, _ -> new OpenInode(inode, pagesOf(inode), delegations));
      file.handles++;
      file.openedForWriting |= flags.write();
    }
    if (flags.write()) {
      data.willWrite();
    }
    data.readWith(() -> lookups.reader(inode));
    data.writeOnlyAfter(file::whenLocksAreCertain);
    data.writeOnlyWhile(() -> !file.locks.areLost());
    PageCache.Opening opening = file.pages.open(flags, ContentStamp.ofSettled(data.status()));
    OpenHandle handle = new OpenHandle(numbers.incrementAndGet(), file, data, opening, lookups);
    handles.put(handle.number, handle);
    return handle;
  }

  /** The pages outlast the file's openings, and so does what is known of them. */
  private PageCache pagesOf(Inode inode) {
    PageCache pages = inode.pages;
    if (pages == null) {
      pages =
          new PageCache(
              inode.number,
              () -> delegations.tenure(inode.id),
              () -> lookups.content(inode),
              inode::shownAtLeast,
              invalidator,
              START_PERMITS);
      pages.grownTo(inode.shownLength);
      inode.pages = pages;
    }
    return pages;
  }

  OpenHandle get(long number) {
    OpenHandle handle = handles.get(number);
    if (handle == null) {
      throw Errno.EBADF.exception();
    }
    return handle;
  }

  boolean isOpen(FileId id) {
    return files.containsKey(id);
  }

  /** Whether the file has been opened for writing, and has been open ever since. */
  synchronized boolean mayBeWritten(FileId id) {
    OpenInode file = files.get(id);
    return file != null && file.openedForWriting;
  }

  /** Whether {@link #mayBeWritten} holds for any file. */
  synchronized boolean hasWriters() {
    return files.values().stream().anyMatch(file -> file.openedForWriting);
  }

  void release(OpenHandle handle) {
    handles.remove(handle.number);
    handle.close();
    leave(handle.file);
  }

  /**
   * Starts a change that removes a file's name. If the file is open, it stays usable, and this call
   * waits for the change.
   */
  CompletableFuture<?> unlink(FileId id, Supplier<CompletableFuture<?>> removal) {
    OpenInode file;
    synchronized (this) {
      file = files.get(id);
      if (file != null) {
        file.handles++;
      }
    }
    if (file == null) {
      holds.beforeRemoval(id);
      return removal.get();
    }
    try {
      holds.afterRelease(id, () -> hold(file));
      Waits.change(removal.get());
      return PageInvalidator.DONE;
    } finally {
      leave(file);
    }
  }

  private void hold(OpenInode file) {
    file.held = true;
    // If another client has just removed the file, the removal decides the result.
    var held = InternalAccess.namespace(fs).hold(file.inode.id, file.inode.path);
    Tolerated.run(() -> Waits.change(held), ErrorCode.NOT_FOUND);
  }

  /** Never fails, because the change that it follows has been applied. */
  private void leave(OpenInode file) {
    synchronized (this) {
      if (--file.handles > 0) {
        return;
      }
      files.remove(file.inode.id);
    }
    try {
      if (file.held) {
        fs.release(file.inode.id);
      }
    } catch (LeaseFsException failure) {
      log.warn(
          "removed file is kept until unmounting file={}: {}",
          file.inode.id,
          inodes.messageOf(failure));
    }
  }

  /** Sends all buffered writes and delayed changes. Fails if any were lost since the last call. */
  void flush() {
    LeaseFsException loss;
    try {
      try {
        fs.handles().flushAll();
      } finally {
        Waits.change(delegations.flush());
      }
    } finally {
      loss = lastLoss.getAndSet(null);
    }
    if (loss != null) {
      throw loss;
    }
  }

  @Override
  public void close() {
    holds.close();
    files.values().forEach(file -> file.pages.dropStart());
  }

  private void lost(FileId id, LeaseFsException cause) {
    lastLoss.set(cause);
    OpenInode file = files.get(id);
    log.warn(
        "buffered writes failed file={} path={} code={}: {}",
        id,
        file == null ? "unknown" : file.inode.path.text(),
        cause.code(),
        inodes.messageOf(cause));
    if (file != null) {
      file.pages.discard();
    }
  }
}
