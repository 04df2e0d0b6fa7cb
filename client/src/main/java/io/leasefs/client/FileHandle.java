package io.leasefs.client;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.OpenFile;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.Internal;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An open file with the semantics of a local one, as the mount and {@code java.nio.file} use it.
 * All handles of one file in a client share a buffer, and see each other's writes.
 *
 * <p>Buffered bytes are sent after about a second, separate ranges in any order. If they are lost,
 * the writer's next write or flush fails, and so do its next sync and every close. A write past the
 * end leaves a hole.
 *
 * <p>Thread-safe. Failures are unchecked {@code LeaseFsException}s. An interrupt ends a wait, but
 * not the work that it waited for.
 */
public final class FileHandle implements AutoCloseable {
  /** As an offset, the end of the file. An append of up to 1 MiB is atomic. */
  public static final long APPEND = Descriptor.APPEND;

  final Descriptor descriptor;
  private final OpenFile file;
  private final FileStatus status;
  private final StreamBuffers buffers;
  private final ActivityMeter meter;
  private final Supplier<FileReader> uncachedReaders;

  // Guarded by this.
  private @Nullable Supplier<FileReader> cachingReaders;
  private @Nullable FileReader reader;
  private long readerGeneration;
  private long nextOffset;
  private @Nullable LeasedReader leased;

  /** A reader whose layout is current while the lease and the file's generation stay the same. */
  private record LeasedReader(Object lease, long generation, FileReader reader) {}

  FileHandle(
      Descriptor descriptor,
      FileStatus status,
      StreamBuffers buffers,
      ActivityMeter meter,
      Supplier<FileReader> uncachedReaders) {
    this.buffers = buffers;
    this.meter = meter;
    this.descriptor = descriptor;
    this.file = descriptor.file();
    this.status = status;
    this.uncachedReaders = uncachedReaders;
  }

  /** Returns the file's status at the time it was opened. */
  public FileStatus status() {
    return status;
  }

  /**
   * Reads ahead with readers from this source. Reads may then miss other clients' overwrites until
   * {@link #invalidateReads}. By default nothing is cached.
   */
  public synchronized void readWith(Supplier<FileReader> readers) {
    cachingReaders = readers;
    dropReader();
  }

  /** Like {@link #readWith(Supplier)}, beginning with a reader that has just been opened. */
  public synchronized void readWith(FileReader first, Supplier<FileReader> later) {
    readWith(later);
    if (file.pending().isEmpty()) {
      reader = first;
      readerGeneration = file.generation();
    }
  }

  /** Discards what all handles of the file have read ahead. */
  public void invalidateReads() {
    file.invalidateReaders();
  }

  /** Keeps followers from being told that the file is written until this handle is closed. */
  @Internal
  public void willWrite() {
    descriptor.willWrite();
  }

  /** Discards the bytes, of all handles of the file, that are due while the condition is false. */
  public void writeOnlyWhile(BooleanSupplier condition) {
    file.writeOnlyWhile(condition);
  }

  /**
   * Delays the bytes that are due until a future from this source completes. Only then is the
   * condition of {@link #writeOnlyWhile} checked. The source must not block, nor its futures fail.
   */
  public void writeOnlyAfter(Supplier<CompletableFuture<Void>> gate) {
    file.writeOnlyAfter(gate);
  }

  /**
   * Opens the file for writing at the master now, and keeps it open until {@link #close}. Otherwise
   * that happens when bytes are sent, and lasts for some seconds. Call it before any write.
   */
  public void keepOpen(boolean appends) {
    Waits.change(descriptor.keepOpen(appends));
  }

  void keepOpenWithoutGaps() {
    Waits.change(descriptor.keepOpenWithoutGaps());
  }

  /** Fills the buffer unless the file ends first. Returns -1 at the end of the file. */
  public int read(long offset, ByteBuffer target) {
    return read(offset, target, Long.MAX_VALUE);
  }

  /** Reads a part of a range, and does not read ahead beyond that range's end. */
  public int read(long offset, ByteBuffer target, long rangeEnd) {
    int before = target.position();
    OptionalLong length = file.readInMemory(offset, target);
    if (length.isPresent()) {
      return offset >= length.getAsLong() ? -1 : target.position() - before;
    }
    boolean unused = Waits.join(file.beforeRead());
    FileReader current;
    synchronized (this) {
      current = currentReader();
      boolean sequential = cachingReaders != null && offset == nextOffset;
      nextOffset = offset + target.remaining();
      if (sequential) {
        int start = target.position();
        current.seek(offset);
        current.limitReadAhead(rangeEnd);
        while (target.hasRemaining()) {
          if (current.read(target) < 0) {
            return target.position() == start ? -1 : target.position() - start;
          }
        }
        return target.position() - start;
      }
    }
    return current.read(offset, target);
  }

  /**
   * Reads without this handle's read-ahead, and so sees every write that any client has had
   * acknowledged. Fills the buffer unless the file ends first, and returns -1 at the end of the
   * file.
   *
   * @param readers opens a new reader of the file, which this call closes
   */
  public int readThrough(long offset, ByteBuffer target, Supplier<FileReader> readers) {
    return readThrough(offset, target, Optional::empty, readers);
  }

  /** See {@link InternalAccess#readThrough}. */
  int readThrough(
      long offset, ByteBuffer target, Supplier<Optional<?>> leases, Supplier<FileReader> readers) {
    int before = target.position();
    OptionalLong length = file.readInMemory(offset, target);
    if (length.isPresent()) {
      return offset >= length.getAsLong() ? -1 : target.position() - before;
    }
    boolean unused = Waits.join(file.beforeRead());
    Optional<?> lease = leases.get();
    if (lease.isPresent()) {
      return readerUnder(lease.get(), readers).read(offset, target);
    }
    try (FileReader fresh = readers.get()) {
      return fresh.read(offset, target);
    }
  }

  /** Reads at an offset leave no buffers in a reader, so a replaced one needs no close. */
  private synchronized FileReader readerUnder(Object lease, Supplier<FileReader> readers) {
    long generation = file.generation();
    if (leased == null || !leased.lease().equals(lease) || leased.generation() != generation) {
      leased = new LeasedReader(lease, generation, readers.get());
    }
    return leased.reader();
  }

  /** Returns the exact length. */
  public long length() {
    return lengthUpTo(Long.MAX_VALUE);
  }

  private long lengthUpTo(long limit) {
    OptionalLong length = file.readInMemory(0, ByteBuffer.allocate(0));
    if (length.isPresent()) {
      return Math.min(limit, length.getAsLong());
    }
    return flushedReader().lengthUpTo(limit);
  }

  /** As {@link FileReader#findData}. */
  public Optional<DataRange> findData(long offset) {
    OptionalLong length = file.readInMemory(0, ByteBuffer.allocate(0));
    if (length.isPresent()) {
      return Optional.of(new DataRange(offset, length.getAsLong()))
          .filter(rest -> rest.start() < rest.end());
    }
    return flushedReader().findData(offset);
  }

  private FileReader flushedReader() {
    boolean unused = Waits.join(file.beforeRead());
    synchronized (this) {
      return currentReader();
    }
  }

  /**
   * Makes a range read as zeros and frees its space. The length stays. Like a long write, this is
   * not atomic.
   */
  public void punchHole(long offset, long length) {
    checkArgument(offset >= 0 && length >= 0, "%s bytes at offset %s", length, offset);
    long end = lengthUpTo(offset + Math.min(length, Long.MAX_VALUE - offset));
    if (end - offset < Frame.PIECE) {
      writeZeros(offset, end);
    } else {
      Waits.change(descriptor.freeChunks(new HoleChange.Punch(offset, end)));
      for (long at = offset; at < end; ) {
        DataRange data = findData(at).orElse(new DataRange(end, end));
        writeZeros(data.start(), Math.min(end, data.end()));
        at = data.end();
      }
    }
    flush();
  }

  private void writeZeros(long from, long end) {
    for (long at = from; at < end; at += Zeros.MAX_BYTES) {
      write(at, Zeros.of((int) Math.min(Zeros.MAX_BYTES, end - at)));
    }
  }

  /** Buffers the remaining bytes. */
  public void write(long offset, ByteBuffer source) {
    writeInParts(
        offset,
        source,
        (at, part) ->
            buffers.frames().isExhausted()
                ? buffers.unpooledFrames().send(() -> descriptor.write(at, part))
                : descriptor.write(at, part));
  }

  /**
   * Writes the remaining bytes, and waits until every replica has them. After a failure, the
   * buffer's position marks the end of the parts that were acknowledged.
   */
  public void writeThrough(long offset, ByteBuffer source) {
    writeInParts(offset, source, descriptor::writeThrough);
  }

  private void writeInParts(
      long offset, ByteBuffer source, BiFunction<Long, ByteBuffer, CompletableFuture<Void>> write) {
    if (source.hasRemaining()) {
      checkGap(offset);
    }
    for (int done = 0; source.hasRemaining(); ) {
      if (Thread.currentThread().isInterrupted()) {
        throw Waits.interrupted(ErrorCode.TIMED_OUT, new InterruptedException());
      }
      int bytes = Math.min(source.remaining(), Frame.MAX_PAYLOAD);
      long startNanos = meter.beginCall();
      CompletableFuture<Void> written =
          write.apply(
              offset == APPEND ? APPEND : offset + done, source.slice(source.position(), bytes));
      try {
        Waits.change(written);
      } finally {
        written.cancel(
            false); // After an interrupt, this withdraws a write-through that is not sent yet.
      }
      source.position(source.position() + bytes);
      done += bytes;
      meter.endCall(startNanos, status.path().text(), 0, bytes);
    }
  }

  /** The master would refuse the hole only after a buffered write has returned. */
  private void checkGap(long offset) {
    long limit = (long) HoleChange.MAX_CHUNKS * status().chunkBytes();
    if (offset > limit && offset > length()) {
      throw LeaseFsException.at(
          status().path().text(),
          ErrorCode.RECORD_TOO_LARGE,
          "cannot write at offset " + offset + ": a sparse file has at most " + limit + " bytes");
    }
  }

  /** Sets the length, cutting off bytes or adding a hole. */
  public void setLength(long length) {
    resize(length, Resize.EXACTLY);
  }

  /** Adds a hole if the file is shorter than this. */
  public void extend(long length) {
    resize(length, Resize.AT_LEAST);
  }

  /** Shortens the file if it is longer than this. */
  public void truncate(long length) {
    resize(length, Resize.AT_MOST);
  }

  private void resize(long length, Resize direction) {
    checkArgument(length >= 0, "negative length: %s", length);
    Waits.change(descriptor.resize(length, direction));
  }

  /** Waits until readers see all earlier writes to the file. */
  public void flush() {
    Waits.change(descriptor.flush());
  }

  /** Waits until every replica has synced the file, whoever wrote it. */
  public void sync() {
    Waits.change(descriptor.sync());
  }

  /** Waits for all earlier writes to the file and lets other clients write. It reports no loss. */
  public void share() {
    Waits.change(file.share());
  }

  /** Like {@link #share}, and gives the master the file's final length and time. */
  public void finishWrites() {
    Waits.change(file.finishWrites());
  }

  /** Does what {@link #close} does but leaves the handle open, as closing a duplicate would. */
  public void closeDuplicate() {
    Waits.change(descriptor.close());
  }

  /**
   * Waits for all earlier writes to the file. Fails if bytes of this handle have ever been lost.
   * Closing again has no effect.
   */
  @Override
  public void close() {
    CompletableFuture<Void> released = descriptor.release();
    synchronized (this) {
      dropReader();
    }
    Waits.change(released);
  }

  private FileReader currentReader() {
    long generation = file.generation();
    if (reader == null || readerGeneration != generation) {
      dropReader();
      reader = (cachingReaders != null ? cachingReaders : uncachedReaders).get();
      readerGeneration = generation;
    }
    return reader;
  }

  private void dropReader() {
    if (reader != null) {
      // Unlike close, this does not disturb positional reads that are under way.
      reader.unbuffer();
      reader = null;
    }
  }
}
