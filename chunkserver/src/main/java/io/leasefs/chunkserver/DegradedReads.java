package io.leasefs.chunkserver;

import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.read.Slots;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.data.DirectReadFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves coded chunks that this server cannot read from its disks, by reconstructing them
 * (protocol, section 17). Clients cannot do that, because a stripe's other members may belong to
 * other users. Thread-safe.
 */
final class DegradedReads {
  /** Each holds a buffer for every member that it reads. */
  private static final int MAX_SLICES = 12;

  /** Each also holds its reply until the client has received it. Further reads use gRPC. */
  private static final int MAX_DIRECT_READS = 4;

  private static final int MAX_WAITING_SLICES = 1_024;
  private static final int MAX_LOOKUPS = 1_024;

  /** The longest time for which the answer to a lookup is used. */
  private static final long LOOKUP_NANOS = 1_000_000_000L;

  private final ServerId self;
  private final Supplier<Optional<ClusterApi>> master;
  private final BooleanSupplier leaderAnswers;
  private final Decoding decoding;
  private final Slots slices = new Slots(MAX_SLICES, MAX_WAITING_SLICES);
  private final Semaphore directReads = new Semaphore(MAX_DIRECT_READS);
  private final BufferPool replies =
      BufferPool.direct(DirectReadFormat.MAX_LENGTH, MAX_DIRECT_READS);
  private final Map<ChunkHandle, CompletableFuture<Optional<StripeDecoder>>> lookups =
      new ConcurrentHashMap<>();

  /**
   * @param master the leader, if the cluster uses erasure coding
   */
  DegradedReads(
      ServerId self,
      Supplier<Optional<ClusterApi>> master,
      BooleanSupplier leaderAnswers,
      Decoding decoding) {
    this.leaderAnswers = leaderAnswers;
    this.self = self;
    this.master = master;
    this.decoding = decoding;
  }

  /** Reads the stored replica, and reconstructs the rest of the range if that fails. */
  CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts, ReadService stored) {
    if (request.storedOnly() || !mayBeCoded(request.seal())) {
      return stored.read(request, parts);
    }
    AtomicReference<Runnable> listener = new AtomicReference<>(() -> {});
    parts.onReady(() -> listener.get().run());
    return read(new Reading(request, parts, listener), stored);
  }

  private CompletableFuture<ReadEnd> read(Reading reading, ReadService stored) {
    ReadRequest request = reading.request;
    return orElse(
        stored.read(request, reading),
        request.chunk(),
        request.seal(),
        request.insteadOf().orElse(self),
        decoder -> {
          long failedAt = reading.offset;
          // The replica may have a later block that the other members do not determine.
          return reading
              .reconstruct(decoder)
              .exceptionallyCompose(
                  _ -> reading.offset > failedAt ? read(reading.rest(), stored) : reading.result);
        });
  }

  /**
   * See {@link DirectReads.Provider}. Only the server of another member reconstructs a chunk here.
   * A peer asks the chunk's own server, so one reconstruction does not start another.
   */
  boolean readDirect(DirectReads.ChunkRange range, DirectReads.RangeReply reply)
      throws IOException {
    if (master.get().isEmpty() || !directReads.tryAcquire()) {
      return false;
    }
    ByteBuffer bytes = replies.take();
    try {
      StripeDecoder decoder = lookUp(range.chunk(), self).join().orElse(null);
      if (decoder == null || !decoder.seal().equals(range.seal()) || !decoder.hasSourceAt(self)) {
        return false;
      }
      while (range.offset() + bytes.position() < range.end()) {
        StripeDecoder.Slice slice =
            decoder.read(range.offset() + bytes.position(), range.end()).join();
        bytes.put(slice.payload());
        decoding.recycle(slice);
      }
      reply.send(Checksums.of(bytes.flip(), Frame.PIECE), bytes);
      return true;
    } catch (CompletionException tooFewMembers) {
      lookups.remove(range.chunk());
      return false;
    } finally {
      replies.give(bytes);
      directReads.release();
    }
  }

  /** A stripe was synced before it was logged, so a member that can be reconstructed is durable. */
  CompletableFuture<Void> sync(
      ChunkHandle chunk, Optional<ChunkSeal> seal, CompletableFuture<Void> stored) {
    return mayBeCoded(seal)
        ? orElse(stored, chunk, seal, self, _ -> CompletableFuture.allOf())
        : stored;
  }

  private boolean mayBeCoded(Optional<ChunkSeal> seal) {
    return seal.isPresent() && master.get().isPresent();
  }

  private <T> CompletableFuture<T> orElse(
      CompletableFuture<T> stored,
      ChunkHandle chunk,
      Optional<ChunkSeal> seal,
      ServerId holder,
      Function<StripeDecoder, CompletableFuture<T>> degraded) {
    return stored.exceptionallyCompose(failure -> {
      if (StripeDecoder.hasCode(failure, ErrorCode.BUSY)
          || StripeDecoder.hasCode(failure, ErrorCode.INVALID_ARGUMENT)) {
        return stored;
      }
      return lookUp(chunk, holder)
          .thenCompose(found ->
              found
                  .filter(decoder -> seal.filter(it -> it.names(decoder.seal())).isPresent())
                  .map(degraded)
                  .orElse(stored));
    });
  }

  /**
   * Never fails. An empty answer is not kept, because the master may be about to notice a failure.
   */
  private CompletableFuture<Optional<StripeDecoder>> lookUp(ChunkHandle chunk, ServerId holder) {
    ClusterApi leader = master.get().orElse(null);
    if (leader == null || lookups.size() >= MAX_LOOKUPS) {
      return lookups.getOrDefault(chunk, CompletableFuture.completedFuture(Optional.empty()));
    }
    CompletableFuture<Optional<StripeDecoder>> lookup = new CompletableFuture<>();
    CompletableFuture<Optional<StripeDecoder>> earlier = lookups.putIfAbsent(chunk, lookup);
    if (earlier != null) {
      return earlier;
    }
    Runnable end =
        () -> {
          lookups.remove(chunk, lookup);
          lookup.complete(Optional.empty());
        };
    expire(
        () ->
            !lookup.isDone()
                && leaderAnswers.getAsBoolean()
                && master.get().equals(Optional.of(leader)),
        end);
    var _ =
        leader
            .reconstruction(chunk, holder)
            .exceptionally(_ -> Optional.empty())
            .thenAccept(found ->
                found.ifPresentOrElse(
                    member ->
                        lookup.complete(
                            Optional.of(new StripeDecoder(decoding, member, () -> true))),
                    end));
    return lookup;
  }

  private void expire(BooleanSupplier awaited, Runnable end) {
    var _ =
        decoding
            .scheduler()
            .after(
                LOOKUP_NANOS,
                () -> {
                  if (awaited.getAsBoolean()) {
                    expire(awaited, end);
                  } else {
                    end.run();
                  }
                });
  }

  /** Passes the parts of one read on, and knows where to continue it. */
  private final class Reading implements Sink<ReadPart> {
    private final ReadRequest request;
    private final Sink<ReadPart> parts;
    private final CompletableFuture<ReadEnd> result = new CompletableFuture<>();
    private final AtomicReference<Runnable> listener;
    private volatile long offset;

    /** Confined to the mailbox. */
    private boolean decodes;

    Reading(ReadRequest request, Sink<ReadPart> parts, AtomicReference<Runnable> listener) {
      this.listener = listener;
      this.request = request;
      this.parts = parts;
      this.offset = request.offset();
    }

    Reading rest() {
      long left = request.lengthBytes() - (offset - request.offset());
      return new Reading(
          new ReadRequest(
              request.chunk(),
              request.version(),
              request.seal(),
              offset,
              left,
              request.mode(),
              request.findsData(),
              request.storedOnly(),
              request.insteadOf()),
          parts,
          listener);
    }

    CompletableFuture<ReadEnd> reconstruct(StripeDecoder decoder) {
      Executor mailbox = new SerialExecutor(decoding.executor());
      listener.set(() -> mailbox.execute(() -> next(decoder, mailbox)));
      listener.get().run();
      return result;
    }

    private void next(StripeDecoder decoder, Executor mailbox) {
      if (decodes || result.isDone()) {
        return;
      }
      long length = decoder.seal().lengthBytes();
      long end = request.offset() + Math.min(request.lengthBytes(), length - request.offset());
      if (offset >= end || request.findsData()) {
        result.complete(new ReadEnd(length, request.version(), /* sealed= */ true));
      } else if (!parts.isOpen()) {
        result.completeExceptionally(
            new LeaseFsException(ErrorCode.UNREACHABLE, "the reader has gone"));
      } else if (parts.isReady()) {
        decodes = true;
        if (!slices.acquire(() -> decode(decoder, end, mailbox))) {
          result.completeExceptionally(
              new LeaseFsException(ErrorCode.BUSY, self + " is reconstructing too many chunks"));
        }
      }
    }

    private void decode(StripeDecoder decoder, long end, Executor mailbox) {

      var _ =
          decoder
              .read(offset, end)
              .thenAccept(slice -> {
                accept(
                    new ReadPart(
                        offset, Checksums.of(slice.payload(), Frame.PIECE), slice.payload()));
                decoding.recycle(slice);
              })
              .whenComplete((_, failure) -> mailbox.execute(() -> decoded(failure)));
    }

    private void decoded(@Nullable Throwable failure) {
      slices.release();
      decodes = false;
      if (failure == null) {
        listener.get().run();
      } else {
        lookups.remove(request.chunk());
        result.completeExceptionally(failure);
      }
    }

    @Override
    public void accept(ReadPart part) {
      offset = part.offset() + part.payload().remaining();
      parts.accept(part);
    }

    @Override
    public boolean isReady() {
      return parts.isReady();
    }

    @Override
    public boolean isOpen() {
      return parts.isOpen();
    }

    @Override
    public void onReady(Runnable task) {
      listener.set(task);
    }
  }
}
