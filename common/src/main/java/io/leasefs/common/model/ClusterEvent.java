package io.leasefs.common.model;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An event recorded by a server.
 *
 * @param number counts from 1 in each recording process
 * @param recorder the server that recorded it
 * @param wallMillis the wall-clock time, for display only
 * @param monotonicNanos the recorder's CLOCK_MONOTONIC; comparable between processes of one machine
 * @param kind what happened
 * @param subject the server concerned, if any
 * @param chunk the chunk concerned, if any
 * @param version the chunk's version; 0 if not applicable
 * @param fields further details; the names of durations end in Nanos or Millis
 */
public record ClusterEvent(
    long number,
    ServerId recorder,
    long wallMillis,
    long monotonicNanos,
    EventKind kind,
    Optional<ServerId> subject,
    Optional<ChunkHandle> chunk,
    long version,
    Map<String, String> fields) {
  public ClusterEvent {
    fields = Collections.unmodifiableMap(new TreeMap<>(fields));
  }
}
