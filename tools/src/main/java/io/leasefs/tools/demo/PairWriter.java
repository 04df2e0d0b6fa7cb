package io.leasefs.tools.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.evidence.Checks;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes 1, 2, 3 and so on to two files, on its own thread. Each number goes to the first file and
 * then to the second, so at any instant the first is level with the second or one ahead.
 */
final class PairWriter implements AutoCloseable {
  /** How a number is written. */
  enum Mode {
    APPEND,
    OVERWRITE
  }

  /** One open file. */
  private record Output(Write write, Closeable file) implements Closeable {
    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  private interface Write {
    Object of(ByteBuffer line) throws IOException;
  }

  private static final Duration REST = Duration.ofMillis(10);

  private final LeaseFs client;
  private final Mode mode;
  private final List<String> files;
  private final Checks checks;
  private final Thread thread = new Thread(this::run, "pair writer");
  private volatile long started;
  private volatile long acknowledged;
  private volatile boolean stopping;

  private PairWriter(LeaseFs client, Mode mode, List<String> files, Checks checks) {
    this.client = client;
    this.mode = mode;
    this.files = files;
    this.checks = checks;
  }

  /** Creates the files {@code PREFIX-a} and {@code PREFIX-b} with the number 0, and starts. */
  static PairWriter start(LeaseFs client, Mode mode, String prefix, Checks checks)
      throws IOException {
    PairWriter writer = new PairWriter(client, mode, List.of(prefix + "-a", prefix + "-b"), checks);
    for (String file : writer.files) {
      try (var out = client.newOutputStream(file)) {
        out.write(line(0).getBytes(US_ASCII));
      }
    }
    writer.thread.start();
    return writer;
  }

  static String line(long number) {
    return String.format(Locale.ROOT, "%09d\n", number);
  }

  /** Returns the last number in a file's content, or -1 if no writer can have left that content. */
  static long lastNumber(Mode mode, ByteBuffer content) {
    String text = US_ASCII.decode(content.duplicate()).toString();
    if (mode == Mode.OVERWRITE) {
      return text.matches("\\d{9}\n") ? Long.parseLong(text.strip()) : -1;
    }
    StringBuilder expected = new StringBuilder();
    long next = 0;
    while (expected.length() < text.length()) {
      expected.append(line(next++));
    }
    return text.contentEquals(expected) ? next - 1 : -1;
  }

  Mode mode() {
    return mode;
  }

  List<String> files() {
    return files;
  }

  /** The highest number that may have reached either file. */
  long started() {
    return started;
  }

  /** The highest number that both files have acknowledged. */
  long acknowledged() {
    return acknowledged;
  }

  boolean isRunning() {
    return thread.isAlive();
  }

  private void run() {
    try (Output first = open(files.getFirst());
        Output second = open(files.getLast())) {
      for (long number = 1; !stopping; number++) {
        started = number;
        first.write().of(US_ASCII.encode(line(number)));
        second.write().of(US_ASCII.encode(line(number)));
        acknowledged = number;
        LockSupport.parkNanos(REST.toNanos());
      }
    } catch (IOException | RuntimeException e) {
      String name = "the writer of " + files.getFirst();
      if ((e instanceof IOException ? e.getCause() : e) instanceof LeaseFsException error) {
        checks.clientFailed(name, error);
      } else {
        checks.fail(name + ": " + e);
      }
    }
  }

  private Output open(String file) throws IOException {
    if (mode == Mode.APPEND) {
      RecordAppender appender = client.recordAppender(file);
      return new Output(appender::append, appender::close);
    }
    LeaseFsChannel channel = client.newByteChannel(file);
    return new Output(line -> channel.write(line, 0), channel);
  }

  /** Stops after the current number. */
  @Override
  public void close() {
    stopping = true;
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
