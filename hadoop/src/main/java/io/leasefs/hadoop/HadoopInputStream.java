package io.leasefs.hadoop;

import com.google.common.math.LongMath;
import io.leasefs.client.FileReader;
import io.leasefs.common.error.LeaseFsException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.hadoop.fs.ByteBufferPositionedReadable;
import org.apache.hadoop.fs.ByteBufferReadable;
import org.apache.hadoop.fs.CanUnbuffer;
import org.apache.hadoop.fs.FSExceptionMessages;
import org.apache.hadoop.fs.FSInputStream;
import org.apache.hadoop.fs.FileRange;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.StreamCapabilities;
import org.apache.hadoop.fs.statistics.IOStatistics;
import org.apache.hadoop.fs.statistics.IOStatisticsSource;
import org.apache.hadoop.fs.statistics.StreamStatisticNames;
import org.apache.hadoop.fs.statistics.impl.IOStatisticsBinding;

/** Adapts a {@link FileReader} without buffering. Positional reads run in parallel. */
final class HadoopInputStream extends FSInputStream
    implements ByteBufferReadable,
        ByteBufferPositionedReadable,
        CanUnbuffer,
        StreamCapabilities,
        IOStatisticsSource {
  private static final Set<String> CAPABILITIES =
      Set.of(READBYTEBUFFER, PREADBYTEBUFFER, UNBUFFER, VECTOREDIO, IOSTATISTICS);

  /** A record reader finishes the record that crosses the end of its split. */
  private static final int LAST_RECORD_BYTES = 64 << 10;

  private final FileReader reader;
  private final InputStream sequential;
  private final FileSystem.Statistics statistics;
  private final AtomicLong bytesRead = new AtomicLong();
  private volatile boolean closed;
  private volatile long readAheadEnd = Long.MAX_VALUE;

  HadoopInputStream(FileReader reader, FileSystem.Statistics statistics) {
    this.reader = reader;
    this.sequential = reader.stream();
    this.statistics = statistics;
  }

  /** Ends read-ahead shortly after this offset, unless the caller reads further. */
  void splitEndsAt(long offset) {
    readAheadEnd = LongMath.saturatedAdd(offset, LAST_RECORD_BYTES);
    reader.limitReadAhead(readAheadEnd);
  }

  private void beforeSequentialRead() throws IOException {
    checkOpen();
    if (readAheadEnd != Long.MAX_VALUE && reader.position() >= readAheadEnd) {
      splitEndsAt(Long.MAX_VALUE);
    }
  }

  @Override
  public int read() throws IOException {
    beforeSequentialRead();
    try {
      int value = sequential.read();
      count(value < 0 ? 0 : 1);
      return value;
    } catch (LeaseFsException failure) {
      throw Failures.ofRead(getPos(), failure);
    }
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    validatePositionedReadArgs(0, bytes, offset, length);
    return read(ByteBuffer.wrap(bytes, offset, length));
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    beforeSequentialRead();
    try {
      return count(reader.read(target));
    } catch (LeaseFsException failure) {
      throw Failures.ofRead(getPos(), failure);
    }
  }

  @Override
  public int read(long position, byte[] bytes, int offset, int length) throws IOException {
    validatePositionedReadArgs(position, bytes, offset, length);
    return read(position, ByteBuffer.wrap(bytes, offset, length));
  }

  @Override
  public int read(long position, ByteBuffer target) throws IOException {
    return count(readAt(position, target));
  }

  @Override
  public void readFully(long position, ByteBuffer target) throws IOException {
    int length = target.remaining();
    fill(position, target);
    count(length);
  }

  @Override
  public void readVectored(List<? extends FileRange> ranges, IntFunction<ByteBuffer> allocate)
      throws IOException {
    readVectored(ranges, allocate, buffer -> {});
  }

  @Override
  public void readVectored(
      List<? extends FileRange> ranges,
      IntFunction<ByteBuffer> allocate,
      Consumer<ByteBuffer> release)
      throws IOException {
    checkOpen();
    VectoredReads.start(ranges, allocate, release, this::fill);
    // Counted here because Spark attributes bytes to a task by the thread that reports them.
    // Not a lambda: Hadoop 3.3.4 has no FileRange, so no method's descriptor may name it.
    for (FileRange range : ranges) {
      count(range.getLength());
    }
  }

  private void fill(long position, ByteBuffer target) throws IOException {
    int length = target.remaining();
    if (readAt(position, target) < length) {
      throw new EOFException(reader.path() + ": " + FSExceptionMessages.EOF_IN_READ_FULLY);
    }
  }

  private int readAt(long position, ByteBuffer target) throws IOException {
    checkOpen();
    checkPosition(position);
    try {
      return reader.read(position, target);
    } catch (LeaseFsException failure) {
      throw Failures.ofRead(position, failure);
    }
  }

  private int count(int bytes) {
    if (bytes > 0) {
      statistics.incrementBytesRead(bytes);
      bytesRead.addAndGet(bytes);
    }
    return bytes;
  }

  @Override
  public synchronized void seek(long position) throws IOException {
    checkOpen();
    checkPosition(position);
    long current = getPos();
    // Skipping stops at the end of the file, and asks the cluster only beyond the known length.
    if (position > current && skip(position - current) < position - current) {
      reader.seek(current);
      throw new EOFException(reader.path() + ": Cannot seek after EOF, to " + position);
    }
    reader.seek(position);
  }

  @Override
  public long getPos() {
    return reader.position();
  }

  /** The reader changes replicas by itself when one fails. */
  @Override
  public boolean seekToNewSource(long position) {
    return false;
  }

  @Override
  public long skip(long bytes) throws IOException {
    checkOpen();
    return Failures.call(() -> sequential.skip(bytes));
  }

  @Override
  public int available() throws IOException {
    checkOpen();
    return Failures.call(sequential::available);
  }

  @Override
  public void unbuffer() {
    reader.unbuffer();
  }

  @Override
  public void close() {
    closed = true;
    reader.close();
  }

  private void checkOpen() throws IOException {
    if (closed) {
      throw new IOException(reader.path() + ": " + FSExceptionMessages.STREAM_IS_CLOSED);
    }
  }

  private void checkPosition(long position) throws EOFException {
    if (position < 0) {
      throw new EOFException(reader.path() + ": " + FSExceptionMessages.NEGATIVE_SEEK);
    }
  }

  @Override
  public boolean hasCapability(String capability) {
    return CAPABILITIES.contains(capability.toLowerCase(Locale.ROOT));
  }

  @Override
  public IOStatistics getIOStatistics() {
    return IOStatisticsBinding.dynamicIOStatistics()
        .withAtomicLongCounter(StreamStatisticNames.STREAM_READ_BYTES, bytesRead)
        .build();
  }
}
