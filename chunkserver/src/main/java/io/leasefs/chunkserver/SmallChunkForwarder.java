package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Passes a batch of small chunks to the next server of its chain. The client only names servers.
 * Their addresses and disks come from the master, so a batch reaches only the targets of its
 * reservation. Thread-safe; does not block.
 */
final class SmallChunkForwarder {
  private static final int MAX_RESERVATIONS = 1024;

  private final ServerId self;
  private final Supplier<Optional<ClusterApi>> master;
  private final PeerConnector peers;
  private final LongAdder forwarded = new LongAdder();

  /** The newest reservations, by first handle. Guarded by this. */
  private final TreeMap<ChunkHandle, Reservation> reservations = new TreeMap<>();

  SmallChunkForwarder(ServerId self, Supplier<Optional<ClusterApi>> master, PeerConnector peers) {
    this.self = self;
    this.master = master;
    this.peers = peers;
  }

  long forwardedChunks() {
    return forwarded.sum();
  }

  /** Throws INVALID_ARGUMENT if the chain would visit a server twice. */
  void verify(List<ServerId> chain) {
    if (chain.contains(self) || new HashSet<>(chain).size() < chain.size()) {
      throw new LeaseFsException(ErrorCode.INVALID_ARGUMENT, "a server occurs twice in the chain");
    }
  }

  /**
   * Completes when the whole chain has the chunks. Fails with BUSY, for which a client blames no
   * server.
   */
  CompletableFuture<Void> forward(List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    ChunkHandle first = chunks.getFirst().spec().handle();
    return find(first)
        .thenCompose(reservation -> send(reservation, chunks, chain))
        .exceptionallyCompose(failure -> {
          forget(first);
          Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
          return CompletableFuture.failedFuture(
              new LeaseFsException(
                  ErrorCode.BUSY,
                  self + " cannot forward to " + chain.getFirst() + ": " + cause.getMessage()));
        });
  }

  private CompletableFuture<Void> send(
      Reservation reservation, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    List<ServerId> servers = reservation.targets().stream().map(Target::server).toList();
    if (!servers.containsAll(chain)
        || !chunks.stream().allMatch(chunk -> reservation.contains(chunk.spec().handle()))) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT, "the chunks are not reserved on that chain");
    }
    Target next = reservation.targets().get(servers.indexOf(chain.getFirst()));
    return peers
        .connect(next.server(), next.address())
        .storeChunks(next.disk(), chunks, chain.subList(1, chain.size()))
        .thenRun(() -> forwarded.add(chunks.size()));
  }

  private CompletableFuture<Reservation> find(ChunkHandle chunk) {
    return cached(chunk)
        .map(CompletableFuture::completedFuture)
        .or(() -> master.get().map(api -> api.findReservation(chunk).thenApply(this::remember)))
        .orElseGet(() ->
            CompletableFuture.failedFuture(
                new LeaseFsException(ErrorCode.STARTING, "no master has answered yet")));
  }

  private synchronized Optional<Reservation> cached(ChunkHandle chunk) {
    return Optional.ofNullable(reservations.floorEntry(chunk))
        .map(Map.Entry::getValue)
        .filter(found -> found.contains(chunk));
  }

  private synchronized Reservation remember(Reservation reservation) {
    reservations.put(reservation.firstChunk(), reservation);
    if (reservations.size() > MAX_RESERVATIONS) {
      reservations.pollFirstEntry();
    }
    return reservation;
  }

  private synchronized void forget(ChunkHandle chunk) {
    cached(chunk).ifPresent(found -> reservations.remove(found.firstChunk()));
  }
}
