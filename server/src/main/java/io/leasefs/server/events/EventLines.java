package io.leasefs.server.events;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends events as JSON lines to {@code events.jsonl} in a server's data directory. They survive a
 * restart, but may be lost in a power cut, because nothing is fsynced. For example, on one line:
 *
 * <pre>
 * {"number":7,"recorder":"cs1","wallMillis":1764446400123,"monotonicNanos":81230000000,
 *  "kind":"HOLDER_GRANTED","subject":"cs1","chunk":"0x51c","version":8,"fields":{"leftNanos":"9800000000"}}
 * </pre>
 *
 * Empty {@code subject}, {@code chunk}, {@code version} and {@code fields} are omitted. When the
 * file reaches its size limit it is truncated, and the old events are discarded.
 *
 * <p>A server works without this file, so no method fails because of it. Thread-safe.
 */
public final class EventLines implements Consumer<ClusterEvent>, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(EventLines.class);

  /** The size limit of the file. */
  public static final long MAX_BYTES = 64L << 20;

  /** Enough for {@link EventLog#DEFAULT_CAPACITY} typical events. */
  private static final int RECENT_BYTES = 4 << 20;

  public static final String FILE = "events.jsonl";

  private final Disk disk;

  // Volatile, so that closing need not wait for a write that hangs.
  private volatile @Nullable DiskFile file;
  private volatile boolean closed;

  /** The newest event, if it could not be written. */
  private @Nullable ClusterEvent unwritten;

  private long length;
  private boolean failed;

  /** Whether a crash left the last line incomplete. */
  private boolean torn;

  /** Appends to the end of the file, which it creates if necessary. */
  public EventLines(Disk disk) {
    this.disk = disk;
    flush();
  }

  /** The last events in the file, oldest first; none if it cannot be read. */
  public synchronized List<ClusterEvent> recent() {
    try {
      return tail(open(), RECENT_BYTES).lines().flatMap(line -> parse(line).stream()).toList();
    } catch (IOException e) {
      logger.warn("earlier events cannot be read reason=\"{}\"", e.toString());
      return List.of();
    }
  }

  @Override
  public synchronized void accept(ClusterEvent event) {
    unwritten = event;
    flush();
  }

  /** Repeats what has failed, if anything, and returns whether it still fails. May block. */
  public synchronized boolean stillFails() {
    flush();
    return failed;
  }

  @Override
  public void close() throws IOException {
    closed = true;
    DiskFile opened = file;
    if (opened != null) {
      opened.close();
    }
  }

  private DiskFile open() throws IOException {
    DiskFile opened = file;
    if (opened == null) {
      opened = disk.open(FILE, /* create= */ true);
      try {
        length = opened.size();
        torn = length > 0 && !tail(opened, 1).equals("\n");
      } catch (IOException e) {
        opened.close();
        throw e;
      }
      file = opened;
    }
    return opened;
  }

  private String tail(DiskFile from, int maxBytes) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(maxBytes, length));
    while (bytes.hasRemaining()) {
      if (from.read(bytes, length - bytes.remaining()) < 0) {
        break;
      }
    }
    return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
  }

  private void append(DiskFile to, ClusterEvent event) throws IOException {
    byte[] line = ((torn ? "\n" : "") + toJson(event) + "\n").getBytes(StandardCharsets.UTF_8);
    if (length + line.length > MAX_BYTES) {
      to.truncate(0);
      length = 0;
    }
    to.write(ByteBuffer.wrap(line), length);
    length += line.length;
    torn = false;
  }

  private void flush() {
    if (closed) {
      return;
    }
    try {
      DiskFile opened = open();
      if (unwritten != null) {
        append(opened, unwritten);
        unwritten = null;
      }
      failed = false;
    } catch (IOException e) {
      if (!failed) {
        logger.warn("events cannot be written reason=\"{}\"", e.toString());
      }
      failed = true;
    }
  }

  /** One event as a JSON object without a line break. */
  public static String toJson(ClusterEvent event) {
    JsonObject json = new JsonObject();
    json.addProperty("number", event.number());
    json.addProperty("recorder", event.recorder().name());
    json.addProperty("wallMillis", event.wallMillis());
    json.addProperty("monotonicNanos", event.monotonicNanos());
    json.addProperty("kind", event.kind().name());
    event.subject().ifPresent(subject -> json.addProperty("subject", subject.name()));
    event.chunk().ifPresent(chunk -> json.addProperty("chunk", chunk.toString()));
    if (event.version() != 0) {
      json.addProperty("version", event.version());
    }
    if (!event.fields().isEmpty()) {
      JsonObject fields = new JsonObject();
      event.fields().forEach(fields::addProperty);
      json.add("fields", fields);
    }
    return Printable.of(json.toString());
  }

  /** The event on a line; empty if the line is incomplete or corrupt. */
  public static Optional<ClusterEvent> parse(String line) {
    try {
      return Optional.of(fromJson(line));
    } catch (RuntimeException e) {
      return Optional.empty();
    }
  }

  /** The inverse of {@link #toJson}; throws an unchecked exception on any other input. */
  public static ClusterEvent fromJson(String line) {
    JsonObject json = JsonParser.parseString(line).getAsJsonObject();
    Map<String, String> fields = new TreeMap<>();
    if (json.has("fields")) {
      json.getAsJsonObject("fields").asMap().forEach((k, v) -> fields.put(k, v.getAsString()));
    }
    return new ClusterEvent(
        json.get("number").getAsLong(),
        new ServerId(json.get("recorder").getAsString()),
        json.get("wallMillis").getAsLong(),
        json.get("monotonicNanos").getAsLong(),
        EventKind.valueOf(json.get("kind").getAsString()),
        Optional.ofNullable(text(json, "subject")).map(ServerId::new),
        Optional.ofNullable(text(json, "chunk")).map(ChunkHandle::parse),
        json.has("version") ? json.get("version").getAsLong() : 0,
        fields);
  }

  private static @Nullable String text(JsonObject json, String key) {
    return json.has(key) ? json.get(key).getAsString() : null;
  }
}
