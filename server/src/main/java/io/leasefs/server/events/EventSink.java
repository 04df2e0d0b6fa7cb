package io.leasefs.server.events;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;

/** Receives the events of a server's protocol code. Thread-safe; never blocks. */
@FunctionalInterface
public interface EventSink {
  /**
   * Records an event at the current time.
   *
   * @param subject the server concerned, if any
   * @param chunk the chunk concerned, if any
   * @param version the chunk's version, or 0 if it does not apply
   * @param fields additional values by name; names of durations end in Nanos or Millis
   */
  void record(
      EventKind kind,
      Optional<ServerId> subject,
      Optional<ChunkHandle> chunk,
      long version,
      Map<String, String> fields);
}
