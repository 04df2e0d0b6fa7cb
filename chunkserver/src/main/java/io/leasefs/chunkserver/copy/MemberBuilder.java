package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.checksum.Checksums;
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
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/**
 * Writes one member of a stripe, computed from the others (protocol, section 17). A lost member is
 * verified against its seal. New parity has none, so its inputs are verified against theirs, and
 * the first is decoded from it again.
 */
final class MemberBuilder {

  private final Decoding context;
  private final Erasure.Rebuild rebuild;
  private final StripeDecoder decoder;
  private final CopyTarget target;
  private final Executor executor;
  private final Map<Integer, CRC32C> inputChecksums = new HashMap<>();

  /**
   * @param executor the only one on which the target may be used
   * @param urgent see {@link StripeDecoder}
   */
  MemberBuilder(
      Decoding context,
      Erasure.Rebuild rebuild,
      CopyTarget target,
      Executor executor,
      BooleanSupplier urgent) {
    this.context = context;
    this.rebuild = rebuild;
    this.decoder = new StripeDecoder(context, rebuild.from(), urgent);
    this.target = target;
    this.executor = executor;
  }

  long remainingBytes() {
    return decoder.seal().lengthBytes() - target.length();
  }

  /** Computes and appends the next slice, of at most this size. */
  CompletableFuture<Void> write(long maxBytes) {
    long offset = target.length();
    return decoder
        .read(offset, offset + maxBytes)
        .thenApply(slice -> rebuild.encodes() ? verify(offset, slice) : slice)
        .thenAcceptAsync(this::append, executor);
  }

  /** Completes with the state that makes the target a replica at this version. */
  CompletableFuture<Snapshot> finish(long version) {
    CompletableFuture<Void> confirmed =
        rebuild.encodes() ? confirmInputs() : CompletableFuture.allOf();
    return confirmed.thenApplyAsync(_ -> state(version), executor);
  }

  private void append(StripeDecoder.Slice slice) {
    try {
      target.write(target.length(), Checksums.of(slice.payload(), Frame.PIECE), slice.payload());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    context.recycle(slice);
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
        return CompletableFuture.failedFuture(
            new LeaseFsException(
                ErrorCode.CORRUPT,
                "the parity does not match the seal of chunk " + source.chunk()));
      }
      ChunkApi server = context.servers.connect(source.server(), source.address());
      syncs.add(server.syncForPeer(source.chunk(), source.version(), Optional.of(source.seal())));
    }
    return CompletableFuture.allOf(syncs.toArray(CompletableFuture<?>[]::new));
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
