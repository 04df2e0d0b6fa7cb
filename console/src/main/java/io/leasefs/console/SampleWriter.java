package io.leasefs.console;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.model.FilePath;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Appends numbered lines to a new file and measures the pauses between acknowledgements. When it
 * stops, it reads the file back. Thread-safe.
 */
final class SampleWriter {
  private static final long INTERVAL_MILLIS = 50;
  private static final long PAUSE_MILLIS = 250;
  private static final int MAX_RECORDS = 12_000;
  private static final int MAX_PAUSES = 100;

  enum State {
    WRITING,
    VERIFIED,
    FAILED
  }

  /** The time between two acknowledgements that were far apart. */
  record Pause(long from, long to) {}

  /** {@code first} and {@code last} are the times of acknowledgements, 0 before the first. */
  record Progress(
      FilePath path,
      State state,
      int records,
      long first,
      long last,
      List<Pause> pauses,
      String failure) {}

  private final FilePath path;
  private final LongSupplier wallMillis;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private final ArrayDeque<Pause> pauses = new ArrayDeque<>();
  private State state = State.WRITING;
  private String failure = "";
  private int records;
  private long first;
  private long last;

  SampleWriter(FilePath path, LongSupplier wallMillis) {
    this.path = path;
    this.wallMillis = wallMillis;
  }

  /** Blocks until the writer has stopped. It fails rather than touch an existing file. */
  void run(LeaseFsConfig config) {
    try (LeaseFs files = LeaseFs.connect(config)) {
      files.mkdirs(path.parent().text());
      files.create(path.text()).close();
      byte[] written = write(files);
      try (InputStream in = files.newInputStream(path.text())) {
        if (!Arrays.equals(written, in.readNBytes(written.length + 1))) {
          throw new IOException("the file differs from the acknowledged records");
        }
      }
      finish(State.VERIFIED, "");
    } catch (IOException | RuntimeException e) {
      finish(State.FAILED, String.valueOf(e.getMessage()));
    }
  }

  /** Stops after the record in flight. */
  void stop() {
    stopping.countDown();
  }

  synchronized Progress progress() {
    return new Progress(path, state, records, first, last, List.copyOf(pauses), failure);
  }

  private byte[] write(LeaseFs files) {
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    try (RecordAppender appender = files.recordAppender(path.text())) {
      for (int number = 1; number <= MAX_RECORDS; number++) {
        byte[] line = ("record " + number + "\n").getBytes(StandardCharsets.UTF_8);
        appender.append(line);
        acknowledged(wallMillis.getAsLong());
        written.writeBytes(line);
        if (Uninterruptibles.awaitUninterruptibly(
            stopping, INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
          break;
        }
      }
    }
    return written.toByteArray();
  }

  private synchronized void acknowledged(long now) {
    if (records++ == 0) {
      first = now;
    } else if (now - last > PAUSE_MILLIS) {
      if (pauses.size() == MAX_PAUSES) {
        pauses.remove();
      }
      pauses.add(new Pause(last, now));
    }
    last = now;
  }

  private synchronized void finish(State result, String reason) {
    state = result;
    failure = reason;
  }
}
