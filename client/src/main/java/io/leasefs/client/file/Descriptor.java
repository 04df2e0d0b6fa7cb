package io.leasefs.client.file;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One opening of an {@link OpenFile}, which decides which calls report a loss. Thread-safe; never
 * blocks. Each write is copied before its method returns.
 *
 * <ul>
 *   <li>If bytes of this descriptor are lost, its next write or flush fails, and so does every
 *       close. Several processes may close one descriptor, and any of them may be the writer.
 *   <li>A sync fails if any bytes of the file were lost since the last sync or the opening. As on
 *       Linux, it also fails for a loss that no call had reported at the opening. An NFS server
 *       relies on that, because it opens the file again to sync it.
 * </ul>
 */
public final class Descriptor {
  /** As an offset, the end of the file at the time of the write. */
  public static final long APPEND = -1;

  private final OpenFile file;
  private final Supplier<CompletableFuture<Void>> leave;

  // Guarded by the file.
  private @Nullable LeaseFsException loss;
  private boolean lossReported;
  private long lossesAtSync;
  private long writes;
  private long writesAtClose;
  private boolean keepsOpen;
  private boolean released;

  Descriptor(OpenFile file, boolean created, Supplier<CompletableFuture<Void>> leave) {
    this.file = file;
    this.leave = leave;
    this.lossesAtSync = file.reportedLosses();
    this.writes = created ? 1 : 0;
  }

  public OpenFile file() {
    return file;
  }

  /**
   * Keeps followers from being told that the file is written until {@link #release}. A descriptor
   * that has created or changed the file does so by itself.
   */
  public void willWrite() {
    synchronized (file) {
      if (!released) {
        file.mark(this);
      }
    }
  }

  boolean isReleased() {
    synchronized (file) {
      return released;
    }
  }

  /**
   * Has the master check the permissions now, and show the file as open until {@link #release}.
   * Call it at most once, before any write.
   */
  public CompletableFuture<Void> keepOpen(boolean appends) {
    boolean created;
    synchronized (file) {
      keepsOpen = true;
      created = writes > 0;
    }
    return file.keepOpen(appends, created);
  }

  /**
   * Like {@link #keepOpen}, which it may follow, but the master never sees the file closed between
   * two kinds of writer.
   */
  public CompletableFuture<Void> keepOpenWithoutGaps() {
    boolean kept;
    boolean created;
    synchronized (file) {
      kept = keepsOpen;
      created = writes > 0;
    }
    return (kept ? Futures.done() : keepOpen(false)).thenCompose(open -> file.avoidGaps(created));
  }

  /** Buffers up to 1 MiB. An append is never split. Completes when the next write may follow. */
  public CompletableFuture<Void> write(long offset, ByteBuffer source) {
    return Futures.start(() -> file.write(this, offset, checked(offset, source)));
  }

  /**
   * Writes up to 1 MiB, and completes when every replica has it. Cancelling the result withdraws
   * the write unless it has been sent.
   */
  public CompletableFuture<Void> writeThrough(long offset, ByteBuffer source) {
    return Futures.start(() -> file.writeThrough(this, offset, checked(offset, source)));
  }

  private static ByteBuffer checked(long offset, ByteBuffer source) {
    int bytes = source.remaining();
    if (offset < APPEND
        || bytes == 0
        || bytes > Frame.MAX_PAYLOAD
        || offset > Long.MAX_VALUE - Frame.MAX_PAYLOAD) {
      throw invalid("cannot write " + bytes + " bytes at offset " + offset);
    }
    return source;
  }

  public CompletableFuture<Void> resize(long length, Resize direction) {
    return Futures.start(() -> file.resize(this, length, direction));
  }

  /** Turns some or all of the chunks within a range into holes. */
  public CompletableFuture<Void> freeChunks(HoleChange.Punch range) {
    return Futures.start(() -> file.freeChunks(this, range));
  }

  /** Completes when readers see all earlier writes to the file. */
  public CompletableFuture<Void> flush() {
    return file.publish().thenRun(this::reportLossOnce);
  }

  /** Completes when every replica has synced the file. */
  public CompletableFuture<Void> sync() {
    CompletableFuture<Void> synced = file.sync();
    return Futures.whenOver(synced).thenRun(this::reportAnyLoss).thenCompose(none -> synced);
  }

  /**
   * Waits for all earlier writes to the file, like {@code close} on one of the descriptor's
   * duplicates. If it has written, the file's length and time are then final, and its bytes are on
   * disk unless the file is only replicated. It stays usable.
   */
  public CompletableFuture<Void> close() {
    long count;
    boolean written;
    synchronized (file) {
      count = writes;
      written = writes > writesAtClose;
    }
    return (written ? file.afterWritersClose(this) : file.publish()).thenRun(() -> closed(count));
  }

  /** Closes it for the last time. Releasing again has no effect. */
  public CompletableFuture<Void> release() {
    synchronized (file) {
      if (released) {
        return Futures.done();
      }
      released = true;
      if (keepsOpen) {
        file.letClose();
        writes++;
      }
    }
    return Futures.andFinally(
        close(),
        () -> {
          file.forget(this);
          return leave.get();
        });
  }

  /** Called under the file's lock. */
  void beforeWrite() {
    if (released) {
      throw invalid("the file is closed");
    }
    reportLossOnce();
    writes++;
    file.written(this);
  }

  /** Called under the file's lock. */
  void lost(LeaseFsException failure) {
    loss = failure;
    lossReported = false;
  }

  private void reportLossOnce() {
    synchronized (file) {
      if (loss != null && !lossReported) {
        lossReported = true;
        file.reported(loss);
        throw loss;
      }
    }
  }

  private void reportAnyLoss() {
    synchronized (file) {
      long before = lossesAtSync;
      lossesAtSync = file.losses();
      lossReported = true;
      file.throwLossAfter(before);
    }
  }

  private void closed(long count) {
    synchronized (file) {
      writesAtClose = Math.max(writesAtClose, count);
      if (writesAtClose == writes) {
        file.closed(this);
      }
      if (loss != null) {
        file.reported(loss);
        throw loss;
      }
    }
  }
}
