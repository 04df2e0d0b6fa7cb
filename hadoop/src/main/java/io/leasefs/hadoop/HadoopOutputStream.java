package io.leasefs.hadoop;

import io.leasefs.client.FileWriter;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.Set;
import org.apache.hadoop.fs.StreamCapabilities;
import org.apache.hadoop.fs.Syncable;
import org.apache.hadoop.fs.statistics.IOStatistics;
import org.apache.hadoop.fs.statistics.IOStatisticsSource;
import org.apache.hadoop.fs.statistics.StreamStatisticNames;
import org.apache.hadoop.fs.statistics.impl.IOStatisticsBinding;
import org.apache.hadoop.util.Progressable;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link FileWriter} without buffering. As in HDFS, {@code flush} promises nothing:
 * wrapping streams call it freely, and a real flush would take small files off the batched path.
 */
final class HadoopOutputStream extends OutputStream
    implements Syncable, StreamCapabilities, IOStatisticsSource {
  private static final Set<String> CAPABILITIES = Set.of("hflush", HSYNC, IOSTATISTICS);

  private final FileWriter writer;
  private final boolean syncOnClose;
  private final @Nullable Progressable progress;
  private volatile boolean closed;

  HadoopOutputStream(FileWriter writer, boolean syncOnClose, @Nullable Progressable progress) {
    this.writer = writer;
    this.syncOnClose = syncOnClose;
    this.progress = progress;
  }

  @Override
  public void write(int value) throws IOException {
    checkOpen();
    try {
      writer.write(value);
    } catch (LeaseFsException failure) {
      throw Failures.of(failure);
    }
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    checkOpen();
    try {
      writer.write(bytes, offset, length);
    } catch (LeaseFsException failure) {
      throw Failures.of(failure);
    }
    if (progress != null) {
      progress.progress();
    }
  }

  @Override
  public void hflush() throws IOException {
    checkOpen();
    Failures.run(writer::flush);
  }

  @Override
  public void hsync() throws IOException {
    checkOpen();
    Failures.run(writer::sync);
  }

  @Override
  public synchronized void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    try (writer) {
      if (syncOnClose) {
        writer.sync();
      }
    } catch (LeaseFsException failure) {
      throw Failures.of(failure);
    }
  }

  private void checkOpen() throws ClosedChannelException {
    if (closed) {
      throw new ClosedChannelException();
    }
  }

  @Override
  public boolean hasCapability(String capability) {
    return CAPABILITIES.contains(capability.toLowerCase(Locale.ROOT));
  }

  @Override
  public IOStatistics getIOStatistics() {
    return IOStatisticsBinding.dynamicIOStatistics()
        .withLongFunctionCounter(StreamStatisticNames.STREAM_WRITE_BYTES, key -> writer.written())
        .build();
  }
}
