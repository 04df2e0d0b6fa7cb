package io.leasefs.tools.bench;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.session.SessionAction;
import io.leasefs.chunkserver.session.SessionCore;
import io.leasefs.chunkserver.session.SessionEvent;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteMaster;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A chunkserver that runs the real session protocol but stores no data. Its replicas are computed
 * from the reservations that were placed on it. All of its work runs on one shared thread.
 */
final class SyntheticServer {
  static final long CHUNK_BYTES = 64L << 20;
  private static final int FILE_BYTES = 4096;
  private static final int SERVERS_PER_RACK = 40;

  /** Totals over all servers. */
  static final class Counters {
    final AtomicLong sessions = new AtomicLong();
    final AtomicLong commands = new AtomicLong();
    final AtomicLong pagedReplicas = new AtomicLong();
    final AtomicLong slowestHeartbeatNanos = new AtomicLong();
  }

  private final ServerId id;
  private final DiskId disk;
  private final RemoteMaster master;
  private final ScheduledExecutorService thread;
  private final Counters counters;
  private final SessionCore core;
  private final TreeMap<Long, Reservation> byLastHandle = new TreeMap<>();
  private final TreeMap<Long, Long> sentAt = new TreeMap<>();
  private ClusterApi.@Nullable HeartbeatStream stream;
  private @Nullable Future<?> timer;
  private long incarnation;

  SyntheticServer(
      int index, RemoteMaster master, ScheduledExecutorService thread, Counters counters) {
    this.id = new ServerId("s" + index);
    this.disk = new DiskId(String.format("%032x", index));
    this.master = master;
    this.thread = thread;
    this.counters = counters;
    SessionCore.Identity identity =
        new SessionCore.Identity(
            id,
            "r" + index / SERVERS_PER_RACK,
            "synthetic",
            List.of(disk),
            List.of(master.address()),
            false);
    this.core = new SessionCore(identity, "", 0, 0, this::reports);
  }

  ServerId id() {
    return id;
  }

  void start() {
    post(
        new SessionEvent.Start(
            Endpoints.of(new ServerAddress("127.0.0.1", 0)),
            List.of(new DiskReport(disk, 1L << 44, 1L << 45, false, false))));
  }

  /** Adds a replica of each chunk of the reservation and announces them to the master. */
  CompletableFuture<Void> store(Reservation reservation) {
    return CompletableFuture.runAsync(
        () -> {
          byLastHandle.put(reservation.firstChunk().value() + reservation.count() - 1, reservation);
          for (int i = 0; i < reservation.count(); i++) {
            step(new SessionEvent.Told(new HeartbeatUpdate.Created(report(reservation, i))));
          }
        },
        thread);
  }

  static SmallFiles.Content content(Reservation reservation, long index) {
    long handle = reservation.firstChunk().value() + index;
    return new SmallFiles.Content(new ChunkHandle(handle), FILE_BYTES, (int) handle * 0x9e3779b9);
  }

  private ReplicaReport report(Reservation reservation, long index) {
    SmallFiles.Content content = content(reservation, index);
    FileId file = new FileId(reservation.firstFile().value() + index);
    return new ReplicaReport(
        new ChunkSpec(content.chunk(), file, CHUNK_BYTES, Durability.REPLICATED),
        new ReplicaId(content.chunk().value()),
        disk,
        ReplicaState.SEALED,
        1,
        1,
        1,
        1,
        FILE_BYTES,
        Optional.of(content.seal()),
        false,
        false);
  }

  private List<ReplicaReport> reports(long afterHandle, int limit) {
    List<ReplicaReport> reports = new ArrayList<>();
    Iterator<Reservation> rest = byLastHandle.tailMap(afterHandle, false).values().iterator();
    while (rest.hasNext() && reports.size() < limit) {
      Reservation reservation = rest.next();
      long first = Math.max(0, afterHandle + 1 - reservation.firstChunk().value());
      for (long i = first; i < reservation.count() && reports.size() < limit; i++) {
        reports.add(report(reservation, i));
      }
    }
    counters.pagedReplicas.addAndGet(reports.size());
    return reports;
  }

  private void post(SessionEvent event) {
    thread.execute(() -> step(event));
  }

  private void step(SessionEvent event) {
    long now = System.nanoTime();
    if (event instanceof SessionEvent.Answered answered) {
      Map<Long, Long> done = sentAt.headMap(answered.response().answersSequence(), true);
      done.values()
          .forEach(sent -> counters.slowestHeartbeatNanos.accumulateAndGet(now - sent, Math::max));
      done.clear();
    }
    core.step(event, now).forEach(action -> execute(action, now));
  }

  private void execute(SessionAction action, long now) {
    switch (action) {
      case SessionAction.RaiseIncarnation raise -> {
        incarnation += raise.by();
        post(new SessionEvent.IncarnationRaised(incarnation, incarnation, Lineage.UNKNOWN));
      }
      case SessionAction.StoreTerm store -> post(new SessionEvent.TermStored(store.term()));
      case SessionAction.Register register -> {
        var _ =
            master
                .register(register.request())
                .whenComplete(
                    (answer, failure) ->
                        post(
                            failure == null
                                ? new SessionEvent.Registered(register.attempt(), answer)
                                : SessionEvent.RegistrationFailed.of(register.attempt(), failure)));
      }
      case SessionAction.Connect connect ->
          stream =
              master.heartbeat(
                  response -> post(new SessionEvent.Answered(connect.connection(), response)),
                  why -> post(new SessionEvent.Broken(connect.connection(), why)));
      case SessionAction.Disconnect disconnect -> requireNonNull(stream).close();
      case SessionAction.Send send -> {
        sentAt.put(send.request().sequence(), now);
        requireNonNull(stream).send(send.request());
      }
      case SessionAction.WakeAt wake -> {
        if (timer != null) {
          timer.cancel(false);
        }
        timer =
            thread.schedule(
                () -> step(new SessionEvent.Woken()), wake.nanos() - now, TimeUnit.NANOSECONDS);
      }
      case SessionAction.Joined joined -> counters.sessions.incrementAndGet();
      case SessionAction.Obey obey -> counters.commands.incrementAndGet();
      default -> {}
    }
  }
}
