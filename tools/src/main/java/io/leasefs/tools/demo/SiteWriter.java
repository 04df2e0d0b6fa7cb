package io.leasefs.tools.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** Appends 0, 1, 2 and so on to a new file, on its own thread, until a write fails. */
final class SiteWriter implements AutoCloseable {
  private static final Duration REST = Duration.ofMillis(50);

  private final List<Long> acknowledgedNanos = new CopyOnWriteArrayList<>();
  private final CompletableFuture<LeaseFsException> failure = new CompletableFuture<>();
  private volatile boolean stopping;

  private SiteWriter() {}

  static SiteWriter start(LeaseFs client, String path) throws IOException {
    client.newOutputStream(path).close();
    SiteWriter writer = new SiteWriter();
    Thread.ofPlatform().daemon().name("site writer").start(() -> writer.run(client, path));
    return writer;
  }

  /** The number of records in such a file; 0 if they are not the right ones. */
  static int count(LeaseFs client, String path) throws IOException {
    try (InputStream in = client.newInputStream(path)) {
      ByteBuffer content = ByteBuffer.wrap(in.readAllBytes());
      return (int) PairWriter.lastNumber(PairWriter.Mode.APPEND, content) + 1;
    }
  }

  /** When each record was acknowledged. */
  List<Long> acknowledgedNanos() {
    return List.copyOf(acknowledgedNanos);
  }

  /** Completes when a write has failed. */
  CompletableFuture<LeaseFsException> failure() {
    return failure;
  }

  private void run(LeaseFs client, String path) {
    try (RecordAppender appender = client.recordAppender(path)) {
      while (!stopping) {
        appender.append(US_ASCII.encode(PairWriter.line(acknowledgedNanos.size())));
        acknowledgedNanos.add(System.nanoTime());
        LockSupport.parkNanos(REST.toNanos());
      }
    } catch (LeaseFsException e) {
      failure.complete(e);
    }
  }

  /** Stops after the current record. */
  @Override
  public void close() {
    stopping = true;
  }
}
