package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import io.leasefs.common.json.JsonText;
import io.leasefs.server.security.AuditEvent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log: one JSON object per line, in rotated files. Callers never wait for the
 * disk. If it falls behind, events are dropped and a line says how many. Thread-safe.
 */
final class AuditFile implements Consumer<AuditEvent>, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(AuditFile.class);
  private static final int MAX_QUEUED_CHARS = 4 << 20;

  private final OutputStreamAppender<ILoggingEvent> appender;
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("audit").daemon().factory());
  private final Semaphore room = new Semaphore(MAX_QUEUED_CHARS);
  private final AtomicLong dropped = new AtomicLong();
  private final LoggerContext context = new LoggerContext();
  private long droppedAndReported;

  AuditFile(Path path) {
    context.setMDCAdapter(new LogbackMDCAdapter());
    context
        .getStatusManager()
        .add(status -> {
          if (status.getThrowable() != null) {
            logger.error(
                "cannot write the audit log reason=\"{}\"", status.getThrowable().toString());
          }
        });
    var encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern("%msg%n");
    encoder.setCharset(StandardCharsets.UTF_8);
    encoder.start();
    appender = LogSetup.rollingFile(context, path);
    appender.setEncoder(encoder);
    appender.start();
    if (!appender.isStarted()) {
      throw invalid(path + ": the audit log cannot be opened", "give --audit-file a writable file");
    }
  }

  @Override
  public synchronized void accept(AuditEvent event) {
    String line = format(event);
    if (writer.isShutdown() || !room.tryAcquire(line.length())) {
      dropped.incrementAndGet();
      return;
    }
    writer.execute(() -> {
      write(line);
      room.release(line.length());
      reportDropped();
    });
  }

  long dropped() {
    return dropped.get();
  }

  private void reportDropped() {
    long count = dropped.get() - droppedAndReported;
    if (count > 0) {
      droppedAndReported += count;
      write(JsonText.line(Map.of("time", Instant.now(), "dropped", count)));
    }
  }

  private void write(String line) {
    LoggingEvent event = new LoggingEvent();
    event.setLoggerContext(context);
    event.setMessage(line);
    event.setInstant(Instant.now());
    appender.doAppend(event);
  }

  private static String format(AuditEvent event) {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("time", Instant.now().truncatedTo(ChronoUnit.MILLIS));
    event
        .caller()
        .ifPresent(caller -> {
          line.put("name", caller.name());
          line.put("role", caller.role());
        });
    line.put("address", event.address());
    line.put("action", event.action());
    line.put("request", event.request());
    line.put("result", event.result());
    if (!event.reason().isEmpty()) {
      line.put("reason", event.reason());
    }
    return JsonText.line(line);
  }

  /** Writes the queued events and closes the file. */
  @Override
  public void close() {
    synchronized (this) {
      writer.shutdown();
    }
    writer.close();
    appender.stop();
  }
}
