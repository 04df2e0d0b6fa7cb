package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSeal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32C;

/**
 * Writes one member of a stripe, computed from the others (protocol, section 17). A lost member is
 * verified against its seal. New parity has none, so its inputs are verified against theirs, and
 * the first is decoded from it again.
 */
final class MemberBuilder {
  private static final long SYNC_TIMEOUT_NANOS = 30_000_000_000L;

  private final Decoding context;
  private final Erasure.Rebuild rebuild;
  private final StripeDecoder decoder;
  private final CopyTarget target;
  private final Executor executor;
  private final LongUnaryOperator pauseNanos;
  private final Map<Integer, CRC32C> inputChecksums = new HashMap<>();
  private final CompletableFuture<Void> written = new CompletableFuture<>();

  /**
   * @param executor the only one on which the target may be used
   * @param pauseNanos how long to wait after this many bytes
   */
  MemberBuilder(
      Decoding context,
      Erasure.Rebuild rebuild,
      CopyTarget target,
      Executor executor,
      LongUnaryOperator pauseNanos) {
    this.context = context;
    this.rebuild = rebuild;
    this.decoder = new StripeDecoder(context, rebuild.from());
    this.target = target;
    this.executor = executor;
    this.pauseNanos = pauseNanos;
  }

  /** Completes with the state that makes the target a replica at this version. */
  CompletableFuture<Snapshot> build(long version) {
    next(0);
    return written
        .thenCompose(_ -> rebuild.encodes() ? confirmInputs() : written)
        .thenApplyAsync(_ -> state(version), executor);
  }

  private void next(long offset) {
    var _ =
        decoder
            .read(offset, decoder.seal().lengthBytes())
            .thenApply(slice -> rebuild.encodes() ? verify(offset, slice) : slice)
            .thenAcceptAsync(this::write, executor)
            .exceptionally(
                failure -> {
                  written.completeExceptionally(failure);
                  return null;
                });
  }

  private void write(StripeDecoder.Slice slice) {
    try {
      target.write(target.length(), Checksums.of(slice.payload(), Frame.PIECE), slice.payload());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    context.recycle(slice);
    long length = target.length();
    if (length == decoder.seal().lengthBytes()) {
      written.complete(null);
    } else {
      var _ = context.scheduler().after(pauseNanos.applyAsLong(length), () -> next(length));
    }
  }

  private StripeDecoder.Slice verify(long offset, StripeDecoder.Slice slice) {
    Map<Integer, byte[]> members = new TreeMap<>(slice.inputs().tailMap(1));
    members.put(rebuild.from().index(), slice.payload().array());
    byte[] first = context.compute(members, 0, slice.payload().remaining());
    members.put(0, first);
    for (Erasure.Source source : rebuild.from().sources()) {
      int bytes = Math.clamp(source.seal().lengthBytes() - offset, 0, slice.payload().remaining());
      checksumOf(source).update(Objects.requireNonNull(members.get(source.index())), 0, bytes);
    }
    context.recycle(first);
    return slice;
  }

  private CRC32C checksumOf(Erasure.Source source) {
    return inputChecksums.computeIfAbsent(source.index(), _ -> new CRC32C());
  }

  /** The replicas that were read are the only ones that the master will keep. */
  private CompletableFuture<Void> confirmInputs() {
    List<CompletableFuture<Void>> syncs = new ArrayList<>();
    for (Erasure.Source source : rebuild.from().sources()) {
      if ((int) checksumOf(source).getValue() != source.seal().checksum()) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT, "the parity does not match the seal of chunk " + source.chunk());
      }
      ChunkApi server = context.servers.connect(source.server(), source.address());
      syncs.add(server.sync(source.chunk(), source.version(), Optional.of(source.seal())));
    }
    CompletableFuture<Void> synced =
        CompletableFuture.allOf(syncs.toArray(CompletableFuture<?>[]::new));
    Scheduler.Cancellable timer =
        context
            .scheduler()
            .after(
                SYNC_TIMEOUT_NANOS,
                () ->
                    synced.completeExceptionally(
                        new LeaseFsException(ErrorCode.TIMED_OUT, "a data chunk was not synced")));
    return synced.whenComplete((_, _) -> timer.cancel());
  }

  private Snapshot state(long version) {
    ChunkSeal seal = decoder.seal();
    if (!rebuild.encodes() && target.checksum() != seal.checksum()) {
      throw new LeaseFsException(ErrorCode.CORRUPT, "the rebuilt chunk does not match " + seal);
    }
    return new Snapshot(
        Math.max(seal.serial(), rebuild.firstSerial()),
        seal.lengthBytes(),
        List.of(new VersionStart(version, rebuild.firstSerial())),
        List.of(),
        List.of(),
        rebuild.forgottenBelow(),
        List.of(),
        0,
        Optional.of(
            new SealPoint(seal.serial(), seal.lengthBytes(), Optional.of(target.checksum()))));
  }
}
