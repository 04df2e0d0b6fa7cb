package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerRate;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures how fast each peer acknowledges large forwarded mutations. Thread-safe, with no clock.
 */
final class ForwardMeter {
  private static final long MIN_PERIOD_NANOS = 500_000_000L;

  /** A mutation without an acknowledgement is forgotten after this time. */
  private static final long MAX_AGE_NANOS = 60_000_000_000L;

  private static final int MAX_PENDING = 4_096;

  private record Sent(ChunkHandle chunk, long version, long serial, int bytes, long nanos) {}

  private static final class Peer {
    final List<Sent> pending = new ArrayList<>();
    long acknowledgedAt = Long.MIN_VALUE;
    long bytes;
    long busyNanos;
  }

  private final Map<ServerId, Peer> peers = new TreeMap<>();
  private long periodStart;

  ForwardMeter(long now) {
    periodStart = now;
  }

  synchronized void sent(ServerId to, ChunkHandle chunk, Mutation mutation, long now) {
    List<Sent> pending = peers.computeIfAbsent(to, _ -> new Peer()).pending;
    if (pending.size() < MAX_PENDING) {
      pending.add(
          new Sent(chunk, mutation.version(), mutation.serial(), mutation.payloadBytes(), now));
    }
  }

  synchronized void heard(ServerId from, PeerMessage.ChainProgress progress, long now) {
    Peer peer = peers.get(from);
    if (peer == null || progress.members().isEmpty()) {
      return;
    }
    long serial = progress.members().getFirst().lastSerial();
    for (Iterator<Sent> each = peer.pending.iterator(); each.hasNext(); ) {
      Sent sent = each.next();
      if (sent.serial <= serial
          && sent.version == progress.version()
          && sent.chunk.equals(progress.chunk())) {
        each.remove();
        peer.bytes += sent.bytes;
        peer.busyNanos += Math.max(0, now - Math.max(sent.nanos, peer.acknowledgedAt));
        peer.acknowledgedAt = now;
      }
    }
  }

  /** An outage says nothing about a peer's speed. */
  synchronized void broken(ServerId peer) {
    peers.remove(peer);
  }

  /** Ends the period and returns its rates, unless it is too short. */
  synchronized List<PeerRate> report(long now) {
    long period = now - periodStart;
    if (period < MIN_PERIOD_NANOS) {
      return List.of();
    }
    periodStart = now;
    List<PeerRate> rates = new ArrayList<>();
    peers.forEach((id, peer) -> {
      if (peer.bytes > 0) {
        // A mutation may have taken longer than the period.
        long nanos = Math.max(period, peer.busyNanos);
        rates.add(
            new PeerRate(
                id, (long) (peer.bytes * 1e9 / nanos), (int) (peer.busyNanos * 1e3 / nanos)));
      }
      peer.bytes = 0;
      peer.busyNanos = 0;
      peer.pending.removeIf(sent -> now - sent.nanos > MAX_AGE_NANOS);
    });
    peers.values().removeIf(peer -> peer.pending.isEmpty());
    return Collections.unmodifiableList(rates);
  }
}
