package io.leasefs.chunkserver;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.chunkserver.read.DataFinder;
import io.leasefs.chunkserver.read.DiskReaders;
import io.leasefs.chunkserver.read.Pump;
import io.leasefs.chunkserver.read.ReadFailure;
import io.leasefs.chunkserver.replica.ReplicaAction;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.SealedFiles;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.DiskId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads. The replica's state machine decides whether a read is allowed and up to which
 * length, and a {@link Pump} moves the bytes. The state machine is not loaded if the replica is in
 * the pack store and the read names its seal (final length and checksum). A corrupt block is never
 * sent: the read fails there with CORRUPT and the replica is reported for repair. Thread-safe.
 */
final class ReadService {

  /** The maximum size of one part of a response. */
  static final int PART_BYTES = 512 << 10;

  /** Room for a part plus the partial blocks at its ends, which the store reads in full. */
  static final int BUFFER_BYTES = PART_BYTES + (128 << 10);

  private static final int BLOCK = 64 << 10;
  private static final int MAX_PREFETCH_BYTES = 4 << 20;

  private final ReplicaTable table;
  private final VolumeSet volumes;
  private final DiskReaders readers;
  private final BufferPool buffers;
  private final int maxOpen;
  private final SealedFiles sealedFiles = new SealedFiles();

  /** The reads in progress on each disk; under the empty key, those of unknown chunks. */
  private final Map<Optional<DiskId>, AtomicInteger> openReads = new ConcurrentHashMap<>();

  ReadService(
      ReplicaTable table, VolumeSet volumes, DiskReaders readers, BufferPool buffers, int maxOpen) {
    this.table = table;
    this.volumes = volumes;
    this.readers = readers;
    this.buffers = buffers;
    this.maxOpen = maxOpen;
  }

  CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    if (request.offset() < 0 || request.lengthBytes() < 0) {
      return CompletableFuture.failedFuture(
          invalid("read of " + request.lengthBytes() + " bytes at " + request.offset()));
    }
    ChunkStore volume = volumes.holding(request.chunk());
    if (volume != null && volume.progress().isUnresponsive()) {
      return CompletableFuture.failedFuture(DiskReaders.unresponsive(volume));
    }
    AtomicInteger open =
        openReads.computeIfAbsent(
            Optional.ofNullable(volume).map(ChunkStore::diskId), _ -> new AtomicInteger());
    if (open.incrementAndGet() > maxOpen) {
      open.decrementAndGet();
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.BUSY, "more than " + maxOpen + " reads are in progress"));
    }
    CompletableFuture<ReadEnd> future = new CompletableFuture<>();
    CompletableFuture<ReadEnd> counted =
        future.whenComplete((end, failure) -> open.decrementAndGet());
    SealedReplica sealed = table.unloaded(request.chunk());
    ReplicaReport report = sealed == null ? null : sealed.report();
    if (sealed != null && report != null && report.seal().equals(request.seal())) {
      serve(
          volumes.get(report.disk()),
          volumes.get(report.disk()).follow(sealed),
          request,
          new ReadEnd(report.lengthBytes(), report.accepted(), /* sealed= */ true),
          parts,
          future);
    } else {
      table.stripe(request.chunk()).execute(() -> arrived(request, parts, future));
    }
    return counted;
  }

  /**
   * Serves a read from the direct port on the calling thread, if a healthy replica is sealed with
   * the length and checksum that the client expects.
   */
  boolean readDirect(DirectReads.ChunkRange range, DirectReads.RangeReply reply)
      throws IOException {
    ReplicaReport report = sealedReport(range);
    if (report == null || volumes.get(report.disk()).progress().isUnresponsive()) {
      return false;
    }
    ChunkStore volume = volumes.get(report.disk());
    reply.upcoming().ifPresent(ahead -> volume.prefetch(range.chunk(), ahead));
    return sealedFiles.send(volume, range, () -> report.equals(sealedReport(range)), reply);
  }

  private @Nullable ReplicaReport sealedReport(DirectReads.ChunkRange range) {
    ReplicaReport report = table.report(range.chunk());
    return report != null
            && report.state() == Heartbeat.ReplicaState.SEALED
            && range.seal().equals(report.seal().orElse(null))
        ? report
        : null;
  }

  private void arrived(
      ReadRequest request, Sink<ReadPart> parts, CompletableFuture<ReadEnd> future) {
    ReplicaLoop loop = table.find(request.chunk());
    if (loop == null) {
      future.completeExceptionally(table.notFound(request.chunk()));
      return;
    }
    long ticket =
        loop.admit(decision -> {
          switch (decision) {
            case ReplicaAction.ServeRead serve ->
                whenPublished(
                    loop,
                    serve,
                    () ->
                        serve(
                            loop.volume(),
                            loop.content(),
                            request,
                            new ReadEnd(serve.lengthBytes(), serve.version(), serve.sealed()),
                            parts,
                            future));
            case ReplicaAction.RefuseRead refuse ->
                future.completeExceptionally(
                    DiskReaders.unlessOutOfService(
                        loop.volume(), new LeaseFsException(refuse.code(), refuse.message())));
            default ->
                future.completeExceptionally(
                    new LeaseFsException(ErrorCode.INTERNAL, "no answer to a read"));
          }
        });
    loop.step(new ReplicaEvent.ReadArrived(ticket, request));
  }

  /**
   * Runs the task once the store has made the committed bytes readable. The state machine commits
   * slightly before the store does.
   */
  private static void whenPublished(
      ReplicaLoop loop, ReplicaAction.ServeRead serve, Runnable task) {
    if (loop.content().committedSerial() >= serve.serial()) {
      task.run();
    } else {
      loop.afterDisk(task);
    }
  }

  private void serve(
      ChunkStore volume,
      ReplicaContent content,
      ReadRequest request,
      ReadEnd extent,
      Sink<ReadPart> parts,
      CompletableFuture<ReadEnd> future) {
    Source source = new Source(volume, content, request, extent);
    var pump = new Pump<>(readers.of(volume), source, parts, future);
    long wanted = source.end - request.offset();
    if (!extent.sealed() || wanted <= DirectReads.MAX_SHORT_BYTES) {
      pump.start();
      return;
    }
    // The client may read the following parts from other replicas, so nothing more is loaded.
    DataRange range =
        new DataRange(request.offset(), request.offset() + Math.min(wanted, MAX_PREFETCH_BYTES));
    readers
        .inOrder(volume)
        .execute(() -> {
          try {
            volume.prefetch(request.chunk(), range);
          } finally {
            pump.start();
          }
        });
  }

  /** Reads a range of one chunk's committed bytes in parts. */
  private final class Source implements Pump.Source<ReadPart, ReadEnd> {
    private final ChunkStore volume;
    private final ReplicaContent content;
    private final boolean findsData;
    private ReadEnd extent;
    private final long end;
    private long offset;

    /**
     * The part size. After a checksum error it is one block, so that all preceding blocks are sent.
     */
    private int step = PART_BYTES;

    Source(ChunkStore volume, ReplicaContent content, ReadRequest request, ReadEnd extent) {
      this.volume = volume;
      this.findsData = request.findsData();
      this.content = content;
      this.extent = extent;
      this.offset = request.offset();
      this.end = offset + Math.clamp(extent.committedLength() - offset, 0, request.lengthBytes());
    }

    @Override
    public boolean next(Sink<ReadPart> sink) throws IOException {
      if (findsData) {
        findData();
        return false;
      }
      if (offset >= end) {
        return false;
      }
      // Parts end at block boundaries, so that no block is read twice.
      long partEnd = Math.min(end, (offset + step) / BLOCK * BLOCK);
      ByteBuffer buffer = buffers.take();
      try {
        ReadPart part;
        try {
          part =
              content.read(offset, (int) (partEnd - offset), extent.committedLength(), n -> buffer);
        } catch (LeaseFsException e) {
          if (e.code() != ErrorCode.CORRUPT || step == BLOCK) {
            throw e;
          }
          step = BLOCK;
          return true;
        }
        int length = part.payload().remaining();
        if (length == 0) {
          throw new LeaseFsException(
              ErrorCode.STALE_VERSION, "the chunk was truncated during the read");
        }
        sink.accept(part);
        offset += length;
      } finally {
        buffers.give(buffer);
      }
      return offset < end;
    }

    private void findData() throws IOException {
      ByteBuffer buffer = buffers.take();
      try {
        var run = new DataFinder(content, extent.committedLength(), buffer).find(offset);
        extent =
            new ReadEnd(
                extent.committedLength(), extent.version(), extent.sealed(), Optional.of(run));
      } finally {
        buffers.give(buffer);
      }
    }

    @Override
    public ReadEnd end() {
      return extent;
    }

    @Override
    public Throwable failed(Exception failure) {
      volume.probeAfterErrors();
      return DiskReaders.unlessOutOfService(volume, report(failure));
    }

    private LeaseFsException report(Exception failure) {
      if (failure instanceof LeaseFsException error) {
        if (error.code() == ErrorCode.CORRUPT) {
          table.corruptionFound(content, DiskErrors.detail(error));
        }
        return error;
      }
      if (content.isMovedOrDeleted()) {
        return new LeaseFsException(
            ErrorCode.UNREACHABLE,
            "chunk " + content.handle() + " was reopened or deleted while it was read");
      }
      return ReadFailure.of(content, failure, reason -> table.corruptionFound(content, reason));
    }
  }
}
