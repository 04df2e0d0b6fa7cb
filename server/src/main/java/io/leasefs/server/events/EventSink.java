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

  /** Records an event about a server. */
  default void record(EventKind kind, ServerId subject, Map<String, String> fields) {
    record(kind, Optional.of(subject), Optional.empty(), 0, fields);
  }

  /** Records an event about a chunk on a server. */
  default void record(
      EventKind kind,
      ServerId subject,
      ChunkHandle chunk,
      long version,
      Map<String, String> fields) {
    record(kind, Optional.of(subject), Optional.of(chunk), version, fields);
  }

  /** Counts a removal of a replica that was proven to be safe. Most are too frequent for events. */
  default void removed(String reason) {}

  /**
   * Counts a removal that was refused as unsafe.
   *
   * @param withEvent false if the refusal only repeats an earlier one
   */
  default void refusedRemoval(
      String reason, Optional<ServerId> holder, ChunkHandle chunk, boolean withEvent) {
    if (withEvent) {
      record(EventKind.REMOVAL_REFUSED, holder, Optional.of(chunk), 0, Map.of("reason", reason));
    }
  }
}
