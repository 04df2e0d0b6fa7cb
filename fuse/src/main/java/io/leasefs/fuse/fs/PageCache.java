package io.leasefs.fuse.fs;

import static io.leasefs.fuse.fs.PageInvalidator.DONE;
import static io.leasefs.fuse.kernel.KernelCache.END;

import io.leasefs.fuse.kernel.Operations;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the kernel may cache of one file's data, and when it must drop it. Handles and locks
 * only report what happens to the file. Thread-safe; no method waits for the kernel.
 *
 * <h2>Changes by other clients</h2>
 *
 * The pages are checked when the file is opened and when a lock is granted. They stay if the {@link
 * Evidence} shows that nobody else has changed the file since they were last dropped.
 *
 * <p>The cached last page of a file ends in zeros. When a reply shows that the file has grown, the
 * kernel first raises the length and then drops the pages, and a read in between would get those
 * zeros. So while the file is open for reading, the mount drops the pages before it replies. The
 * kernel does not keep the length from a reply that an invalidation has overtaken, so the mount
 * also raises the length itself. Growth up to the end of this mount's own writes through the pages
 * needs neither, because the pages have those bytes.
 *
 * <p>The replies to a lock and an open have no length, and the kernel does not ask for one before
 * {@code copy_file_range}, {@code sendfile}, {@code splice} or an access to a mapping. So the mount
 * raises the length before those replies too. A length that is too great needs no correction: the
 * kernel lowers it at the first short read.
 *
 * <h2>Changes by this mount</h2>
 *
 * The kernel copies an ordinary write into the pages, so they stay right. Appends and writes with
 * {@code O_DIRECT} bypass the pages. After such a write the kernel raises the file's length, but
 * the cached last page still ends in zeros, and a reader would get those. Linux 5.15 and 6.1 do not
 * drop that page after an append, and 6.12 does not always drop it in time. So the mount drops it
 * before the kernel learns the new length.
 *
 * <h2>Shared mappings</h2>
 *
 * The kernel does not say whether a file is mapped, and a mount can make it write back changed
 * pages only by invalidating them. That is done when the cluster must have those changes, as before
 * an unlock, and only while the file is open in a way that allows a writable mapping.
 *
 * <p>An opening for appending bypasses the pages in its reads and writes, but its mappings use
 * them, as do {@code sendfile} and {@code splice}. So it counts as a reader of the pages like any
 * other.
 *
 * <h2>Replies that must not wait</h2>
 *
 * An invalidation locks each page. A read or write that goes through the pages may hold such a
 * lock, and a truncation suspends write-back, so their replies never wait for an invalidation.
 */
final class PageCache {
  /**
   * What shows that no other client has changed the file between two moments.
   *
   * @param stamp null if the file is being written
   * @param tenure numbers the period for which the file has been delegated; 0 if it is not
   */
  record Evidence(@Nullable ContentStamp stamp, long tenure) {
    static final Evidence NONE = new Evidence(null, 0);

    boolean showsNoChangeSince(Evidence earlier) {
      return (tenure != 0 && tenure == earlier.tenure)
          || (stamp != null && stamp.equals(earlier.stamp));
    }

    Evidence withoutStamp() {
      return new Evidence(null, tenure);
    }
  }

  /**
   * What the cluster has of the file.
   *
   * @param stamp null if the file is being written, or if that is unknown
   * @param length a lower bound if the cluster could not tell
   */
  record Content(@Nullable ContentStamp stamp, long length) {}

  /** How the kernel treats the pages for one open file. */
  static final class Opening {
    /** Whether it keeps the pages. Otherwise it drops them before the opening's first request. */
    final boolean keepsPages;

    /** Whether all reads and writes bypass the pages. */
    final boolean bypassesPages;

    /** Whether the kernel refuses a shared mapping that a local file system would allow. */
    final boolean refusesMapping;

    private final boolean readsPages;
    private final boolean mappable;
    private final long changesBefore;

    /** What will describe the pages once the kernel has dropped the old ones; then null. */
    private @Nullable Evidence unconfirmed;

    private CompletableFuture<Void> lengthRaised = DONE;

    private Opening(
        Operations.OpenFlags flags,
        @Nullable Evidence unconfirmed,
        long changes,
        boolean mapsDirectOpenings) {
      this.keepsPages = unconfirmed == null;
      // The kernel would split an append at page boundaries, and cache it at the wrong offset.
      this.bypassesPages = flags.append() && flags.write();
      this.readsPages = flags.read();
      this.refusesMapping = readsPages && bypassesPages && !mapsDirectOpenings;
      this.mappable = readsPages && flags.write() && !refusesMapping;
      this.unconfirmed = unconfirmed;
      this.changesBefore = changes;
    }
  }

  private final long inode;
  private final LongSupplier tenure;
  private final Supplier<Content> content;
  private final LongConsumer raised;
  private final PageInvalidator invalidator;
  private final PageTransfers transfers = new PageTransfers();
  private final FileStart start;

  // Guarded by this.
  /** Taken before the pages were last dropped. */
  private Evidence evidence = Evidence.NONE;

  /** Counts this mount's changes of the content. */
  private long changes;

  private int openings;
  private int readingOpenings;
  private int mappableOpenings;

  /** The length that the kernel knows, or less. */
  private long kernelLength;

  /** How far this mount has written through the pages, unless the file has been shorter since. */
  private long writtenEnd;

  /** Counts this mount's truncations. The reply to each gives the kernel a newer length. */
  private long truncations;

  /** Whether a lock has been granted while the file is open. Only then is its start kept. */
  private boolean locked;

  /** Whether the kernel may have cached the end of the file since that was last dropped. */
  private boolean endMayBeCached;

  /** The lowest offset at which a read found the end of the file. The kernel has zeros there. */
  private long zerosFrom = END;

  /** Where the running write that extends the file past the pages begins. There is at most one. */
  private long extendingFrom = END;

  private CompletableFuture<Void> endDropped = DONE;

  /**
   * @param tenure returns the present {@link Evidence#tenure}
   * @param content may ask the cluster, and never fails
   * @param raised is told each length that the kernel gets outside a reply
   * @param startPermits limits the files of all mounts that keep a {@link FileStart}
   */
  PageCache(
      long inode,
      LongSupplier tenure,
      Supplier<Content> content,
      LongConsumer raised,
      PageInvalidator invalidator,
      Semaphore startPermits) {
    this.inode = inode;
    this.tenure = tenure;
    this.content = content;
    this.raised = raised;
    this.invalidator = invalidator;
    this.start = new FileStart(startPermits);
  }

  // Opening and locking.

  /** Call it for each opening by the kernel, with the file's present stamp. */
  Opening open(Operations.OpenFlags flags, @Nullable ContentStamp stamp) {
    Evidence now = new Evidence(stamp, tenure.getAsLong());
    synchronized (this) {
      boolean keeps = now.showsNoChangeSince(evidence) && invalidations().isDone();
      Opening opening =
          new Opening(flags, keeps ? null : now, changes, invalidator.kernelMapsDirectOpenings());
      count(opening, 1);
      return opening;
    }
  }

  /**
   * Raises the length for an opening that no lookup has preceded, as through /proc/self/fd.
   *
   * @param loggedLength the master's length, which lacks the bytes in an unsealed chunk
   * @param incomplete whether there is such a chunk
   */
  void checkLength(Opening opening, long loggedLength, boolean incomplete, Runnable dropReadAhead) {
    long truncationsBefore;
    synchronized (this) {
      // Asking the replicas is too slow for a first opening, whose lookup has just done that.
      if (opening.keepsPages || (loggedLength <= kernelLength && !(incomplete && openings > 1))) {
        return;
      }
      truncationsBefore = truncations;
    }
    long length = content.get().length();
    synchronized (this) {
      if (length > kernelLength) {
        dropReadAhead.run();
        opening.lengthRaised = raiseLength(length, truncationsBefore);
      }
    }
  }

  /** Completes when the kernel may use this opening. */
  synchronized CompletableFuture<Void> beforeOpened(Opening opening) {
    return opening.lengthRaised;
  }

  private void count(Opening opening, int step) {
    openings += step;
    readingOpenings += opening.readsPages ? step : 0;
    mappableOpenings += opening.mappable ? step : 0;
  }

  /** A request has arrived through this opening, so the kernel has finished opening the file. */
  synchronized void used(Opening opening) {
    Evidence atOpen = opening.unconfirmed;
    if (atOpen != null) {
      opening.unconfirmed = null;
      rely(atOpen, opening.changesBefore);
    }
  }

  synchronized void released(Opening opening) {
    count(opening, -1);
    if (openings == 0) {
      dropStart();
    }
  }

  /** Frees the copy of the file's start, until the next lock. */
  synchronized void dropStart() {
    locked = false;
    start.clear();
  }

  /**
   * Drops the pages and raises the length, unless they are certainly current. The reply must wait
   * for {@link #invalidations}.
   *
   * @param dropReadAhead discards what the client has read ahead, which would refill the pages
   */
  void lockGranted(Runnable dropReadAhead) {
    long tenureNow = tenure.getAsLong();
    long changesBefore;
    long truncationsBefore;
    synchronized (this) {
      locked = true;
      if (new Evidence(null, tenureNow).showsNoChangeSince(evidence)) {
        return;
      }
      changesBefore = changes;
      truncationsBefore = truncations;
    }
    Content current = content.get();
    Evidence now = new Evidence(current.stamp(), tenureNow);
    synchronized (this) {
      if (!now.showsNoChangeSince(evidence) || current.length() > kernelLength) {
        dropReadAhead.run();
        var _ = raiseLength(current.length(), truncationsBefore);
      }
      rely(now, changesBefore);
    }
  }

  private CompletableFuture<Void> raiseLength(long length, long truncationsThen) {
    return invalidator.raiseLength(inode, length, () -> confirmRaise(length, truncationsThen));
  }

  /** Records that the kernel gets this length now, unless a truncation has outdated it. */
  private synchronized boolean confirmRaise(long length, long truncationsThen) {
    if (truncations != truncationsThen) {
      return false;
    }
    grownTo(length);
    raised.accept(length);
    return true;
  }

  /** The reply to a truncation is about to give the kernel this length. */
  synchronized void truncatedTo(long length) {
    truncations++;
    kernelLength = length;
    writtenEnd = Math.min(writtenEnd, length);
  }

  /** A stamp does not describe pages that hold this mount's later changes. */
  private void rely(Evidence taken, long changesThen) {
    if (taken.tenure() != evidence.tenure()) {
      start.clear();
    }
    evidence = changes == changesThen ? taken : taken.withoutStamp();
  }

  // Reads and writes.

  /** Runs a read whose bytes the kernel will cache. The fetch fills the target from the cluster. */
  void readIntoPages(long offset, ByteBuffer target, Runnable fetch) {
    int before = target.position();
    boolean usesStart = offset < FileStart.MAX_BYTES && keepsStart();
    transfers.read(
        offset,
        target.remaining(),
        () -> {
          target.position(before);
          if (usesStart) {
            start.read((int) offset, target, fetch);
          } else {
            fetch.run();
          }
          filled(target.hasRemaining() ? offset + target.position() - before : END);
        });
  }

  private boolean keepsStart() {
    long relied;
    synchronized (this) {
      relied = locked ? evidence.tenure() : 0;
    }
    return relied != 0 && relied == tenure.getAsLong();
  }

  private synchronized void filled(long endOfFile) {
    endMayBeCached = true;
    zerosFrom = Math.min(zerosFrom, endOfFile);
    kernelLength = Math.min(kernelLength, endOfFile);
    writtenEnd = Math.min(writtenEnd, endOfFile);
  }

  /** The kernel knows that the file is at least this long, for example from its own write. */
  synchronized void grownTo(long length) {
    kernelLength = Math.max(kernelLength, length);
  }

  /** Runs a write whose bytes the kernel has put into the pages. */
  void overwriteThroughPages(long offset, ByteBuffer bytes, Runnable write) {
    throughPages(
        offset,
        bytes.remaining(),
        () -> {
          write.run();
          start.written(offset, bytes);
        });
  }

  /**
   * Runs an append to a descriptor that got {@code O_APPEND} from {@code fcntl}. The kernel has put
   * the bytes where it believes the file to end.
   *
   * @param append returns whether that was right
   */
  void appendThroughPages(long offset, int bytes, BooleanSupplier append) {
    throughPages(
        offset,
        bytes,
        () -> {
          boolean inPlace = append.getAsBoolean();
          start.clear();
          if (!inPlace) {
            discard();
          }
        });
  }

  private void throughPages(long offset, int bytes, Runnable write) {
    synchronized (this) {
      filled(END);
      noteChange();
      writtenEnd = Math.max(writtenEnd, offset + bytes);
    }
    transfers.write(offset, bytes, () -> discardingOnFailure(write));
  }

  /**
   * Runs an append that the pages lack. The reply must wait for {@link #invalidations}.
   *
   * @param offset where the kernel believes the file to end
   */
  void appendPastPages(long offset, Runnable append) {
    synchronized (this) {
      extendingFrom = offset;
    }
    try {
      change(append);
    } finally {
      synchronized (this) {
        dropEndIfExtending();
        extendingFrom = END;
      }
    }
  }

  /**
   * Like {@link #appendPastPages}, for a write at an offset.
   *
   * @param extendsFile whether the kernel will raise the file's length
   */
  void overwritePastPages(
      Opening opening, long offset, int bytes, boolean extendsFile, Runnable write) {
    if (extendsFile) {
      appendPastPages(offset, write);
    } else {
      change(write);
    }
    // With O_DIRECT on any other opening, the kernel drops the range itself.
    if (opening.bypassesPages) {
      var _ = invalidator.invalidate(inode, offset, offset + bytes);
    }
  }

  /** Completes when the kernel may be told this length, which any client may have raised. */
  synchronized CompletableFuture<Void> beforeShowing(long length) {
    if (length > extendingFrom) {
      dropEndIfExtending();
    }
    if (length > Math.max(kernelLength, writtenEnd) && readingOpenings > 0) {
      // A truncation may have followed the caller's reading of this length.
      long truncationsNow = truncations;
      endDropped =
          invalidator.raiseLength(
              inode,
              length,
              () -> content.get().length() >= length && confirmRaise(length, truncationsNow));
    }
    kernelLength = length;
    return endDropped;
  }

  private void dropEndIfExtending() {
    // A read reports its result before it ends, so it is noticed in one of the two ways.
    if (extendingFrom != END && (endMayBeCached || transfers.isReadingBeyond(extendingFrom))) {
      endDropped = invalidator.invalidate(inode, Math.min(zerosFrom, extendingFrom), END);
      endMayBeCached = false;
      zerosFrom = END;
    }
  }

  /** Runs a change after which the kernel corrects the pages itself, such as a truncation. */
  void change(Runnable change) {
    noteChange();
    start.clear();
    try {
      discardingOnFailure(change);
    } finally {
      start.clear();
    }
  }

  private synchronized void noteChange() {
    changes++;
    evidence = evidence.withoutStamp();
  }

  /** A change that has failed may have taken effect in whole, in part or not at all. */
  private void discardingOnFailure(Runnable change) {
    try {
      change.run();
    } catch (RuntimeException failure) {
      discard();
      throw failure;
    }
  }

  // Invalidations on request.

  /** Drops all pages, because they may hold bytes that the cluster lacks. */
  synchronized void discard() {
    changes++;
    evidence = Evidence.NONE;
    start.clear();
    var _ = invalidator.invalidate(inode, 0, END);
  }

  /** Completes when the mount has received all that mappings have changed in this range. */
  synchronized CompletableFuture<Void> writeBack(long from, long end) {
    return mappableOpenings == 0 ? DONE : invalidator.invalidate(inode, from, end);
  }

  /**
   * Like {@link #writeBack}, before a read or overwrite that bypasses the pages. The kernel does
   * this itself for {@code O_DIRECT}, but for an opening that bypasses them only if it can also map
   * such an opening.
   */
  CompletableFuture<Void> beforeBypassing(Opening opening, long offset, long bytes) {
    return opening.bypassesPages && !invalidator.kernelMapsDirectOpenings()
        ? writeBack(offset, offset + bytes)
        : DONE;
  }

  synchronized boolean mayBeMapped() {
    return mappableOpenings > 0;
  }

  /** Completes when the kernel has carried out all invalidations that have been decided. */
  CompletableFuture<Void> invalidations() {
    return invalidator.pending(inode);
  }
}
