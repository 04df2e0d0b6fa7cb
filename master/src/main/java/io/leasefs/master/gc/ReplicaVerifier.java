package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Outbox;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Has servers read and verify replicas, a few at a time on each. Control loop only. */
public final class ReplicaVerifier {
  private static final int MAX_RUNNING_PER_SERVER = 2;
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

  /** The timeout grows by the time to read the replica at this rate. */
  private static final long MIN_BYTES_PER_SECOND = 2 << 20;

  private static final long KEEP_RESULT_NANOS = 5_000_000_000L;

  /** A verification also fails if the replica cannot be read in time. */
  public enum Result {
    PENDING,
    INTACT,
    FAILED
  }

  private record Attempt(ReplicaId replica, Result result, long endNanos) {}

  private static final class Window {
    final Map<ChunkHandle, Attempt> running = new LinkedHashMap<>();
    final Map<ChunkHandle, Attempt> finished = new HashMap<>();
    final ChunkSet urgent = new ChunkSet();
    final ChunkSet waiting = new ChunkSet();
  }

  private final Map<ServerId, Window> windows = new TreeMap<>();
  private final Clock clock;
  private final Outbox outbox;
  private final ChunkUpdates chunkUpdates;

  public ReplicaVerifier(Clock clock, Outbox outbox, ChunkUpdates chunkUpdates) {
    this.clock = clock;
    this.outbox = outbox;
    this.chunkUpdates = chunkUpdates;
  }

  /** Returns a recent result, or asks for one. The chunk is checked again when it can proceed. */
  public Result verify(
      ServerId server, ChunkHandle chunk, ReplicaId replica, long bytes, boolean urgent) {
    Window window = windows.computeIfAbsent(server, _ -> new Window());
    Attempt known = window.finished.get(chunk);
    if (known != null && known.replica().equals(replica)) {
      return known.result();
    }
    if (!window.running.containsKey(chunk)) {
      boolean waits =
          window.running.size() >= MAX_RUNNING_PER_SERVER || (!urgent && !window.urgent.isEmpty());
      window.urgent.set(chunk, waits && urgent);
      window.waiting.set(chunk, waits && !urgent);
      if (!waits) {
        long timeout = TIMEOUT_NANOS + TimeUnit.SECONDS.toNanos(bytes / MIN_BYTES_PER_SECOND);
        window.running.put(chunk, new Attempt(replica, Result.PENDING, clock.nanos() + timeout));
        outbox.put(server, Outbox.Slot.VERIFY, new Heartbeat.VerifyCommand(chunk, replica));
      }
    }
    return Result.PENDING;
  }

  public void answered(ServerId server, Heartbeat.VerifyAnswer answer) {
    finish(
        server, answer.chunk(), answer.replica(), answer.intact() ? Result.INTACT : Result.FAILED);
  }

  private void finish(ServerId server, ChunkHandle chunk, ReplicaId replica, Result result) {
    Window window = windows.get(server);
    if (window == null) {
      return;
    }
    Attempt attempt = window.running.get(chunk);
    if (attempt != null && attempt.replica().equals(replica)) {
      window.running.remove(chunk);
      window.finished.put(chunk, new Attempt(replica, result, clock.nanos() + KEEP_RESULT_NANOS));
      outbox.drop(server, chunk, Outbox.Slot.VERIFY);
      chunkUpdates.announce(chunk);
    }
  }

  /** Withdraws the chunk's verifications and drops their results. */
  public void forget(ChunkHandle chunk) {
    outbox.replace(chunk, Outbox.Slot.VERIFY, Map.of());
    for (Window window : windows.values()) {
      window.running.remove(chunk);
      window.finished.remove(chunk);
      window.urgent.remove(chunk);
      window.waiting.remove(chunk);
    }
  }

  /** Queues waiting chunks for another check, one for each free slot. */
  public void refill() {
    for (Window window : windows.values()) {
      ChunkSet next = window.urgent.isEmpty() ? window.waiting : window.urgent;
      for (int used = window.running.size();
          used < MAX_RUNNING_PER_SERVER && !next.isEmpty();
          used++) {
        chunkUpdates.announce(next.removeFirst());
      }
    }
  }

  /** Called once a second. */
  public void expire(long now) {
    windows.forEach((server, window) -> {
      window.finished.values().removeIf(attempt -> now >= attempt.endNanos());
      for (var one : new LinkedHashMap<>(window.running).entrySet()) {
        if (now >= one.getValue().endNanos()) {
          finish(server, one.getKey(), one.getValue().replica(), Result.FAILED);
        }
      }
    });
    windows
        .values()
        .removeIf(window ->
            window.running.isEmpty()
                && window.finished.isEmpty()
                && window.urgent.isEmpty()
                && window.waiting.isEmpty());
  }
}
