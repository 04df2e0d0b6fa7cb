package io.leasefs.server.events;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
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
 * file reaches its size limit it is truncated, and the old events are discarded. Not thread-safe.
 */
public final class EventLines implements Consumer<ClusterEvent> {
  private static final Logger logger = LoggerFactory.getLogger(EventLines.class);

  /** The size limit of the file. */
  public static final long MAX_BYTES = 64L << 20;

  /** Enough for {@link EventLog#DEFAULT_CAPACITY} typical events. */
  private static final int RECENT_BYTES = 4 << 20;

  private final DiskFile file;
  private long length;
  private boolean failed;

  /** Whether a crash left the last line incomplete. */
  private boolean torn;

  /** Appends to the end of the file. */
  public EventLines(DiskFile file) throws IOException {
    this.file = file;
    this.length = file.size();
    this.torn = length > 0 && !tail(1).equals("\n");
  }

  /** The last events in the file, oldest first. */
  public List<ClusterEvent> recent() throws IOException {
    return tail(RECENT_BYTES).lines().flatMap(line -> parse(line).stream()).toList();
  }

  private String tail(int maxBytes) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(maxBytes, length));
    while (bytes.hasRemaining()) {
      if (file.read(bytes, length - bytes.remaining()) < 0) {
        break;
      }
    }
    return StandardCharsets.UTF_8.decode(bytes.flip()).toString();
  }

  @Override
  public void accept(ClusterEvent event) {
    byte[] line = ((torn ? "\n" : "") + toJson(event) + "\n").getBytes(StandardCharsets.UTF_8);
    try {
      if (length + line.length > MAX_BYTES) {
        file.truncate(0);
        length = 0;
      }
      file.write(ByteBuffer.wrap(line), length);
      length += line.length;
      failed = false;
      torn = false;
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
    return json.toString();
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
