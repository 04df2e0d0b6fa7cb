package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.read.Pump;
import io.leasefs.chunkserver.read.ReadFailure;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.store.journal.SnapshotCodec;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Sends a replica to another server: first a snapshot of its protocol state after one committed
 * mutation, then the content as of that snapshot.
 *
 * <p>Writes continue during the copy. Appends lie beyond the snapshot's length and do not affect
 * it. If earlier bytes are overwritten or truncated, the copy fails with STALE_VERSION and the
 * receiver starts again. A receiver that already has a snapshot can request an incremental copy. If
 * there were only appends since, it gets a newer snapshot and the appended bytes. A sealed chunk
 * can be requested in ranges. Thread-safe.
 */
public final class CopySource {
  /** The number of receivers remembered. Beyond it, the oldest must restart its copy. */
  private static final int MAX_COPIERS = 64;

  private final BufferPool buffers;
  private final int partBytes;

  /** A snapshot that was sent. */
  private record Sent(long serial, long lengthBytes, long epoch) {}

  private record Copier(io.leasefs.common.model.ChunkHandle chunk, long replica) {}

  /** The last snapshot sent to each receiver. Guarded by itself. */
  private final Map<Copier, Sent> sent = new LinkedHashMap<>();

  /**
   * Creates a source.
   *
   * @param partBytes the maximum size of a part; buffers must hold 128 KiB more
   */
  public CopySource(BufferPool buffers, int partBytes) {

    this.buffers = buffers;
    this.partBytes = partBytes;
  }

  /**
   * Starts a copy.
   *
   * @param executor runs the transfer, which may block on the disk
   * @param snapshot the committed state, which the store must have applied completely
   * @param epoch the store's overwrite epoch, read before the store applied the snapshot
   * @param onCorruption called if a block does not match its checksum, so that the replica is
   *     marked
   */
  public void copy(
      Executor executor,
      CopyRequest request,
      ReplicaContent stored,
      Snapshot snapshot,
      long epoch,
      Consumer<String> onCorruption,
      Sink<CopyPart> parts,
      CompletableFuture<CopyEnd> future) {
    Copier copier = new Copier(request.chunk(), request.learner().value());
    long from = request.rangeOffset();
    if (from < 0 || request.rangeBytes() < 0 || from > snapshot.lengthBytes()) {
      future.completeExceptionally(restartRequired(request));
      return;
    }
    if (request.fromSerial() > 0) {
      Sent before;
      synchronized (sent) {
        before = sent.get(copier);
      }
      if (before == null
          || before.serial != request.fromSerial()
          || before.epoch != epoch
          || before.lengthBytes > snapshot.lengthBytes()) {
        future.completeExceptionally(restartRequired(request));
        return;
      }
      from = before.lengthBytes;
    }
    Source source = new Source(request, copier, stored, snapshot, epoch, onCorruption, from);
    new Pump<>(executor, source, parts, future).start();
  }

  private static LeaseFsException restartRequired(CopyRequest request) {
    return new LeaseFsException(
        ErrorCode.STALE_VERSION,
        "chunk " + request.chunk() + " was overwritten while it was copied",
        "begin again from serial 0");
  }

  private void remember(Copier copier, Sent newest) {
    synchronized (sent) {
      sent.remove(copier);
      sent.put(copier, newest);
      if (sent.size() > MAX_COPIERS) {
        sent.remove(sent.keySet().iterator().next());
      }
    }
  }

  private final class Source implements Pump.Source<CopyPart, CopyEnd> {
    private final CopyRequest request;
    private final Copier copier;
    private final ReplicaContent stored;
    private final Snapshot snapshot;
    private final long epoch;
    private final Consumer<String> onCorruption;
    private final ByteBuffer image;
    private final long end;
    private long imageSent;
    private long offset;

    Source(
        CopyRequest request,
        Copier copier,
        ReplicaContent stored,
        Snapshot snapshot,
        long epoch,
        Consumer<String> onCorruption,
        long offset) {
      this.request = request;
      this.copier = copier;
      this.stored = stored;
      this.snapshot = snapshot;
      this.epoch = epoch;
      this.onCorruption = onCorruption;
      this.offset = offset;
      boolean last =
          request.rangeBytes() == 0 || request.rangeBytes() >= snapshot.lengthBytes() - offset;
      this.end = last ? snapshot.lengthBytes() : offset + request.rangeBytes();
      this.image = last ? SnapshotCodec.encode(snapshot) : ByteBuffer.allocate(0);
    }

    @Override
    public boolean next(Sink<CopyPart> sink) throws IOException {
      if (image.hasRemaining()) {
        int length = Math.min(image.remaining(), partBytes);
        ByteBuffer part = image.slice(image.position(), length);
        sink.accept(
            new CopyPart(/* image= */ true, imageSent, Checksums.of(part, Frame.PIECE), part));
        image.position(image.position() + length);
        imageSent += length;
      } else if (offset < end) {
        sendData(sink);
      }
      boolean more = image.hasRemaining() || offset < end;
      if (!more && stored.overwriteEpoch() != epoch) {
        throw restartRequired(request);
      }
      return more;
    }

    private void sendData(Sink<CopyPart> sink) throws IOException {
      ByteBuffer buffer = buffers.take();
      try {
        ReadPart part =
            stored.read(
                offset,
                (int) Math.min(request.partial() ? Frame.PIECE : partBytes, end - offset),
                snapshot.lengthBytes(),
                n -> buffer);
        if (!part.payload().hasRemaining()) {
          throw restartRequired(request);
        }
        int length = part.payload().remaining();
        boolean omitted =
            request.omitsZeros() && length % Frame.PIECE == 0 && Zeros.areAll(part.payload());
        sink.accept(
            new CopyPart(
                /* image= */ false,
                offset,
                part.checksums(),
                omitted ? ByteBuffer.allocate(0) : part.payload()));
        offset += length;
      } catch (LeaseFsException e) {
        if (e.code() != ErrorCode.CORRUPT || !request.partial()) {
          throw e;
        }
        onCorruption.accept(DiskErrors.detail(e));
        int[] checksum = {stored.blocks().crc((int) (offset / Frame.PIECE))};
        sink.accept(
            new CopyPart(
                /* image= */ false, offset, Checksums.owning(checksum), ByteBuffer.allocate(0)));
        offset += Frame.PIECE;
      } finally {
        buffers.give(buffer);
      }
    }

    @Override
    public CopyEnd end() {
      if (request.rangeBytes() == 0) {
        remember(copier, new Sent(snapshot.serial(), snapshot.lengthBytes(), epoch));
      }
      return new CopyEnd(
          snapshot.serial(), snapshot.lengthBytes(), snapshot.seal().flatMap(SealPoint::seal));
    }

    @Override
    public Throwable failed(Exception failure) {
      if (failure instanceof LeaseFsException known) {
        if (known.code() == ErrorCode.CORRUPT) {
          onCorruption.accept(DiskErrors.detail(known));
        }
        return known;
      }
      return ReadFailure.of(stored, failure, onCorruption);
    }
  }

  /**
   * Whether the snapshot can be sent. That of a sealed chunk must wait until the content's checksum
   * has been computed.
   */
  public static boolean isComplete(Snapshot snapshot) {
    Optional<SealPoint> seal = snapshot.seal();
    return seal.isEmpty() || seal.get().checksum().isPresent();
  }
}
