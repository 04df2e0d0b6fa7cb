package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.DeleteCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Sends delete commands, a bounded number per server. A deletion that has to wait is not stored:
 * its chunk is checked again when there is room, so every command is based on a fresh decision.
 */
public final class ReplicaDeleter {
  public static final int MAX_IN_FLIGHT_PER_SERVER = 512;

  private static final long RESEND_NANOS = 1_000_000_000;
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  /** Fewer commands than this for deleted chunks wait for the server's next heartbeat. */
  private static final int URGENT_BATCH = MAX_IN_FLIGHT_PER_SERVER / 4;

  /** This many deletions may wait for a slot, and more for each server that is deleting. */
  private static final int BACKLOG = 20_000;

  private static final int BACKLOG_PER_SERVER = 2 * MAX_IN_FLIGHT_PER_SERVER;

  private static final class Window {
    /** When each unconfirmed command was last sent, oldest first. */
    final LinkedHashMap<ChunkHandle, Long> inFlight = new LinkedHashMap<>();

    final ChunkSet waiting = new ChunkSet();
  }

  private final Map<ServerId, Window> windows = new TreeMap<>();

  /** The windows that may have both waiting chunks and a free slot. */
  private final Set<Window> refillable = new LinkedHashSet<>();

  /** The number of waiting chunks in all windows. */
  private long backlog;

  /** Replicas that still exist although a command was sent. One that timed out may yet arrive. */
  private final Map<ServerId, ChunkSet> ordered = new HashMap<>();

  private final ChunkSet suspended = new ChunkSet();
  private final Clock clock;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final ChunkUpdates chunkUpdates;
  private final ReplicaFacts facts;

  public ReplicaDeleter(
      TermContext context, Outbox outbox, ChunkUpdates chunkUpdates, ReplicaFacts facts) {
    this.clock = context.clock();
    this.replicas = context.replicas();
    this.outbox = outbox;
    this.chunkUpdates = chunkUpdates;
    this.facts = facts;
  }

  /**
   * Only {@link RemovalGate} calls this.
   *
   * @param urgent false if nothing waits for the result. A program that replaces small files would
   *     otherwise cause an exchange with every server for each of them.
   */
  void delete(ServerId server, ReplicaReport report, boolean urgent) {
    ChunkHandle chunk = report.spec().handle();
    if (suspended.contains(chunk)) {
      return;
    }
    ordered.computeIfAbsent(server, _ -> new ChunkSet()).add(chunk);
    Window window = windows.computeIfAbsent(server, _ -> new Window());
    long now = clock.nanos();
    Long sent = window.inFlight.get(chunk);
    if (sent == null && window.inFlight.size() >= MAX_IN_FLIGHT_PER_SERVER) {
      backlog += window.waiting.contains(chunk) ? 0 : 1;
      window.waiting.add(chunk);
    } else if (sent == null || now - sent >= RESEND_NANOS) {
      backlog -= window.waiting.remove(chunk) ? 1 : 0;
      window.inFlight.putLast(chunk, now);
      if (urgent || window.inFlight.size() >= URGENT_BATCH) {
        send(server, report);
      } else {
        outbox.putForLater(server, Outbox.Slot.DELETE, command(server, report));
      }
    }
  }

  /** Whether a delete command for the server's replica is unconfirmed. */
  public boolean isDeleting(ServerId server, ChunkHandle chunk) {
    Window window = windows.get(server);
    return window != null && window.inFlight.containsKey(chunk);
  }

  /** Whether this leader has ever told the server to delete the replica that it reports. */
  public boolean wasOrdered(ServerId server, ChunkHandle chunk) {
    ChunkSet chunks = ordered.get(server);
    return chunks != null && chunks.contains(chunk);
  }

  /** While a chunk is suspended, requests to delete its replicas are ignored. */
  public void setSuspended(ChunkHandle chunk, boolean on) {
    suspended.set(chunk, on);
  }

  /** Sends one command regardless of the limit. */
  void send(ServerId server, ReplicaReport report) {
    outbox.put(server, Outbox.Slot.DELETE, command(server, report), 1);
  }

  private DeleteCommand command(ServerId server, ReplicaReport report) {
    return new DeleteCommand(
        report.spec().handle(), report.replica(), facts.highest(server, report));
  }

  /** Frees the slot of a replica that is gone. */
  public void replicaChanged(ServerId server, ChunkHandle chunk) {
    if (wasOrdered(server, chunk) && replicas.find(chunk, server).isEmpty()) {
      ordered.computeIfPresent(
          server, (_, left) -> left.remove(chunk) && left.isEmpty() ? null : left);
      Optional.ofNullable(windows.get(server)).ifPresent(window -> freeSlot(window, chunk));
      outbox.drop(server, chunk, Outbox.Slot.DELETE);
    }
  }

  private void freeSlot(Window window, ChunkHandle chunk) {
    window.inFlight.remove(chunk);
    if (!window.waiting.isEmpty()) {
      refillable.add(window);
    }
  }

  /** Queues waiting chunks for another check, one for each free slot. */
  public void refill() {
    for (Window window : refillable) {
      int free = MAX_IN_FLIGHT_PER_SERVER - window.inFlight.size();
      for (; free > 0 && !window.waiting.isEmpty(); free--) {
        backlog--;
        chunkUpdates.announce(window.waiting.removeFirst());
      }
    }
    // A check may decide against a deletion, so a window stays until its slots are in use.
    refillable.removeIf(
        window -> window.waiting.isEmpty() || window.inFlight.size() >= MAX_IN_FLIGHT_PER_SERVER);
  }

  /** Withdraws commands that were not confirmed in time. */
  public void expire(long now) {
    windows.forEach((server, window) -> {
      while (!window.inFlight.isEmpty()
          && now - window.inFlight.firstEntry().getValue() >= TIMEOUT_NANOS) {
        ChunkHandle chunk = window.inFlight.firstEntry().getKey();
        freeSlot(window, chunk);
        outbox.drop(server, chunk, Outbox.Slot.DELETE);
        chunkUpdates.announce(chunk);
      }
    });
    windows.values().removeIf(window -> window.inFlight.isEmpty() && window.waiting.isEmpty());
  }

  /** Whether more deletions wait for a slot than are needed to keep the servers busy. */
  boolean isBehind() {
    return backlog >= BACKLOG + (long) BACKLOG_PER_SERVER * windows.size();
  }
}
