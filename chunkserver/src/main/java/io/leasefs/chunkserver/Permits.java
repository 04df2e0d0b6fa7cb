package io.leasefs.chunkserver;

import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides whether the site leases let this server acknowledge a write or a sync (protocol, section
 * 19). Normally the heartbeats permit that for all files. Otherwise it asks the master, which alone
 * knows the directory of a chunk. Thread-safe; does not block.
 */
final class Permits {
  static final String REFUSAL = "the master has not confirmed the site lease";

  private static final int MAX_PERMITS = 4096;

  private final Clock clock;
  private final LongSupplier endForAllFiles;
  private final Supplier<Optional<ClusterApi>> master;
  private final Supplier<LeaseTerms> terms;

  /** When each requested permit ends, oldest first. No future fails. Guarded by this. */
  private final LinkedHashMap<Acknowledgement, CompletableFuture<Long>> ends =
      new LinkedHashMap<>();

  Permits(
      Clock clock,
      LongSupplier endForAllFiles,
      Supplier<Optional<ClusterApi>> master,
      Supplier<LeaseTerms> terms) {
    this.clock = clock;
    this.endForAllFiles = endForAllFiles;
    this.master = master;
    this.terms = terms;
  }

  /**
   * Whether a mutation of this version may be acknowledged without asking. The chunk lease under
   * which it was ordered is enough, because that ends within the site lease. Call it on the chunk's
   * executor.
   */
  boolean covers(ReplicaCore replica, long version) {
    return coversAllFiles() || replica.leadsIn(version, clock.nanos());
  }

  /** Tells the consumer, on the executor, whether it may send the success at that moment. */
  void request(Acknowledgement acknowledgement, Executor executor, Consumer<Boolean> permitted) {
    var _ =
        endOf(acknowledgement)
            .thenAccept(end -> executor.execute(() -> permitted.accept(clock.nanos() < end)));
  }

  /** Passes on the result of a sync, or fails with BUSY, after which a client asks again. */
  CompletableFuture<Void> confirm(ChunkHandle chunk, CompletableFuture<Void> sync) {
    CompletableFuture<Void> answer = new CompletableFuture<>();
    var _ =
        sync.whenComplete((_, failure) -> {
          if (failure != null) {
            answer.completeExceptionally(failure);
          } else if (coversAllFiles()) {
            answer.complete(null);
          } else {
            request(Acknowledgement.ofSync(chunk), Runnable::run, may -> complete(answer, may));
          }
        });
    return answer;
  }

  private static void complete(CompletableFuture<Void> answer, boolean permitted) {
    if (permitted) {
      answer.complete(null);
    } else {
      answer.completeExceptionally(new LeaseFsException(ErrorCode.BUSY, REFUSAL));
    }
  }

  private boolean coversAllFiles() {
    long end = endForAllFiles.getAsLong();
    return end == Long.MAX_VALUE || clock.nanos() < end;
  }

  private CompletableFuture<Long> endOf(Acknowledgement acknowledgement) {
    long now = clock.nanos();
    CompletableFuture<Long> end = new CompletableFuture<>();
    synchronized (this) {
      CompletableFuture<Long> known = ends.get(acknowledgement);
      if (known != null && (!known.isDone() || now < known.resultNow())) {
        return known;
      }
      var _ = ends.putLast(acknowledgement, end);
      if (ends.size() > MAX_PERMITS) {
        ends.pollFirstEntry();
      }
    }
    var _ =
        CompletableFuture.completedFuture(master.get())
            .thenCompose(leader -> leader.orElseThrow().permit(acknowledgement))
            .thenApply(nanos -> terms.get().holderEnd(now, nanos))
            .exceptionally(_ -> Long.MIN_VALUE)
            .thenAccept(end::complete);
    return end;
  }
}
