package io.leasefs.cluster;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.config.Credentials;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;

/**
 * One of the two clients that {@code .ci/released-client} keeps busy during a rolling upgrade. It
 * uses only the API of the newest release, retries nothing, and exits with 1 at the first error.
 *
 * <p>Arguments: its number (0 or 1), the masters and, for TLS, the certificate directory. It reads
 * one command per line and echoes it when done: start, progress, stop or verify.
 */
final class UpgradeLoad {
  private static final int MIB = 1 << 20;
  private static final int RECORD_BYTES = 1000;
  private static final int LOG_ENTRY_BYTES = 1500;
  private static final int STREAM_WRITE_BYTES = 128 << 10;
  private static final int[] FILE_BYTES = {2 * MIB + 17, 4096};

  /** Shorter than a restart, so that every worker meets each one. */
  private static final int MAX_PAUSE_MILLIS = 1_600;

  private static final String RECORDS = "/load/records";

  /** Its length is no multiple of any write's, so misplaced data does not match. */
  private static final byte[] PATTERN = new byte[MIB + 7];

  private record Worker(Thread thread, Semaphore steps) {}

  private interface Step {
    void run() throws IOException;
  }

  private final int self;
  private final LeaseFs client;
  private final FileWriter log;
  private final FileWriter stream;
  private final RecordAppender appender;
  private final LeaseFsChannel channel;
  private final List<Worker> workers = new ArrayList<>();
  private volatile boolean stopping;

  // Each of these belongs to one worker until the workers have stopped.
  private final byte[] overwritten = new byte[3 * MIB / 2];
  private final Random overwrites = new Random(1);
  private final List<Long> recordOffsets = new ArrayList<>();
  private long logBytes;
  private long streamBytes;
  private long followedBytes;
  private int files;

  private UpgradeLoad(int self, LeaseFs client) throws IOException {
    this.self = self;
    this.client = client;
    var _ = client.mkdirs(path(self, "files"));
    log = client.create(path(self, "log"));
    // A larger chunk stays open through more restarts.
    stream = client.create(path(self, "stream"), CreateOptions.DEFAULT.withChunkBytes(16 * MIB));
    appender = client.recordAppender(RECORDS);
    try (FileWriter writer = client.create(path(self, "overwritten"))) {
      writer.write(overwritten);
    }
    channel = client.newByteChannel(path(self, "overwritten"));
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      System.err.println(Instant.now() + " " + thread.getName() + " failed:");
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    new Random(1).nextBytes(PATTERN);
    LeaseFsConfig config = LeaseFsConfig.of(arguments[1]);
    if (arguments.length > 2) {
      config = config.withCredentials(Credentials.in(Path.of(arguments[2]), "admin"));
    }
    try (LeaseFs client = LeaseFs.connect(config)) {
      UpgradeLoad load = new UpgradeLoad(Integer.parseInt(arguments[0]), client);
      IO.println("ready");
      for (String command; (command = IO.readln()) != null; ) {
        switch (command) {
          case "start" -> load.start();
          case "progress" -> load.awaitProgress();
          case "stop" -> load.stop();
          case "verify" -> load.verify();
          default -> throw new IllegalArgumentException(command);
        }
        IO.println(command);
      }
    }
  }

  private void start() {
    repeat("flushed appends", 30, this::appendToLog);
    repeat("stream", 150, this::writeStream);
    repeat("records", 30, this::appendRecord);
    repeat("overwrites", 150, this::overwrite);
    repeat("new files", 400, this::writeAndReadFile);
    repeat("reads of an open file", 150, this::followOtherLog);
  }

  private void repeat(String name, int pauseMillis, Step step) {
    Semaphore steps = new Semaphore(0);
    Runnable loop =
        () -> {
          try {
            while (!stopping) {
              long begun = System.nanoTime();
              step.run();
              steps.release();
              // On a slow machine, a constant load would leave no CPU to the server that restarts.
              long tookMillis = (System.nanoTime() - begun) / 1_000_000;
              Thread.sleep(Math.clamp(10 * tookMillis, pauseMillis, MAX_PAUSE_MILLIS));
            }
          } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
          }
        };
    workers.add(new Worker(Thread.ofPlatform().name(name).daemon().start(loop), steps));
  }

  /** Waits until each worker has both begun and finished a step. */
  private void awaitProgress() throws InterruptedException {
    workers.forEach(worker -> worker.steps().drainPermits());
    for (Worker worker : workers) {
      worker.steps().acquire(2);
    }
  }

  private void stop() throws IOException, InterruptedException {
    stopping = true;
    for (Worker worker : workers) {
      worker.thread().join();
    }
    log.close();
    stream.close();
    appender.close();
    channel.close();
  }

  private void appendToLog() {
    log.write(content(path(self, "log"), logBytes, LOG_ENTRY_BYTES));
    logBytes += LOG_ENTRY_BYTES;
    if (logBytes / LOG_ENTRY_BYTES % 10 == 0) {
      log.sync();
    } else {
      log.flush();
    }
  }

  private void writeStream() {
    stream.write(content(path(self, "stream"), streamBytes, STREAM_WRITE_BYTES));
    streamBytes += STREAM_WRITE_BYTES;
  }

  private void appendRecord() {
    recordOffsets.add(appender.append(record(self, recordOffsets.size())).fileOffset());
  }

  private void overwrite() throws IOException {
    byte[] data = new byte[4096];
    overwrites.nextBytes(data);
    int offset = overwrites.nextInt(overwritten.length - data.length);
    channel.write(ByteBuffer.wrap(data), offset);
    System.arraycopy(data, 0, overwritten, offset, data.length);
    compare(path(self, "overwritten"), offset, data);
  }

  private void writeAndReadFile() {
    String path = path(self, "files/" + files);
    byte[] data = content(path, 0, FILE_BYTES[files++ % FILE_BYTES.length]);
    try (FileWriter writer = client.create(path)) {
      writer.write(data);
    }
    compare(path, 0, data);
  }

  private void followOtherLog() {
    long length = compareFrom(path(1 - self, "log"), followedBytes);
    check(length >= followedBytes, "the other client's log has become shorter");
    followedBytes = length;
  }

  /** Reads everything that both clients wrote. Only a file's writer knows its length. */
  private void verify() {
    for (int writer = 0; writer < 2; writer++) {
      long logLength = compareFrom(path(writer, "log"), 0);
      long streamLength = compareFrom(path(writer, "stream"), 0);
      int count = 0;
      for (; client.exists(path(writer, "files/" + count)); count++) {
        String path = path(writer, "files/" + count);
        check(compareFrom(path, 0) == FILE_BYTES[count % FILE_BYTES.length], path + ": length");
      }
      if (writer == self) {
        check(logLength == logBytes, "the log has " + logLength + " bytes of " + logBytes);
        check(streamLength == streamBytes, "the stream has " + streamLength + " bytes");
        check(count == files, count + " of " + files + " files exist");
      }
    }
    check(Arrays.equals(readAll(path(self, "overwritten")), overwritten), "an overwrite is lost");
    verifyRecords();
    System.err.printf(
        "verified %d records, %d files, %d flushed and %d streamed bytes%n",
        recordOffsets.size(), files, logBytes, streamBytes);
  }

  /** Each record must occur once, in its writer's order, and where its append said. */
  private void verifyRecords() {
    byte[] all = readAll(RECORDS);
    List<List<Long>> offsets = List.of(new ArrayList<>(), new ArrayList<>());
    for (int offset = 0; offset < all.length; offset += RECORD_BYTES) {
      int writer = all[offset] & 1;
      byte[] expected = record(writer, offsets.get(writer).size());
      check(
          Arrays.equals(Arrays.copyOfRange(all, offset, offset + RECORD_BYTES), expected),
          RECORDS + ": wrong record at " + offset);
      offsets.get(writer).add((long) offset);
    }
    check(offsets.get(self).equals(recordOffsets), "records are missing, extra or have moved");
  }

  /** Checks a file from an offset to its end, and returns its length. */
  private long compareFrom(String path, long from) {
    try (FileReader reader = client.open(path)) {
      long length = reader.length();
      for (long offset = from; offset < length; offset += MIB) {
        compare(reader, offset, content(path, offset, (int) Math.min(MIB, length - offset)));
      }
      return length;
    }
  }

  private void compare(String path, long offset, byte[] expected) {
    try (FileReader reader = client.open(path)) {
      compare(reader, offset, expected);
    }
  }

  private static void compare(FileReader reader, long offset, byte[] expected) {
    byte[] actual = new byte[expected.length];
    reader.readFully(offset, ByteBuffer.wrap(actual));
    int mismatch = Arrays.mismatch(actual, expected);
    check(mismatch < 0, reader.path() + ": wrong byte at " + (offset + mismatch));
  }

  private byte[] readAll(String path) {
    try (FileReader reader = client.open(path)) {
      byte[] all = new byte[Math.toIntExact(reader.length())];
      reader.readFully(0, ByteBuffer.wrap(all));
      return all;
    }
  }

  private static String path(int writer, String name) {
    return "/load/" + writer + "/" + name;
  }

  private static byte[] record(int writer, int number) {
    byte[] record = content(path(writer, "records"), (long) number * RECORD_BYTES, RECORD_BYTES);
    record[0] = (byte) writer;
    return record;
  }

  /** The bytes that belong at this place in this file. */
  private static byte[] content(String path, long offset, int length) {
    byte[] bytes = new byte[length];
    for (int done = 0; done < length; ) {
      int from = Math.floorMod(path.hashCode() + offset + done, PATTERN.length);
      int count = Math.min(length - done, PATTERN.length - from);
      System.arraycopy(PATTERN, from, bytes, done, count);
      done += count;
    }
    return bytes;
  }

  private static void check(boolean condition, String problem) {
    if (!condition) {
      throw new AssertionError(problem);
    }
  }
}
