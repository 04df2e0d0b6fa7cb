package io.leasefs.master.log.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a checkpoint from the leader before Ratis sees its last piece. On that piece, Ratis
 * deletes this master's checkpoints and log without having read the new checkpoint.
 */
final class CheckpointReceiver implements ServerInterceptor {
  private static final Logger logger = LoggerFactory.getLogger(CheckpointReceiver.class);
  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  private final Path staging;
  private final AtomicLong furthestBytes = new AtomicLong();
  private volatile @Nullable Path complete;
  private volatile long nextWarningNanos = System.nanoTime();
  private volatile long nextProgressNanos = System.nanoTime();

  /** Ratis writes each transfer to a directory under {@code staging}, and deletes none. */
  CheckpointReceiver(Path staging) {
    this.staging = staging;
  }

  /** The longest transfer since the last installation. One that keeps failing does not raise it. */
  long receivedBytes() {
    return furthestBytes.get();
  }

  /** Deletes the transfers that a crash interrupted. Call it while holding the log's lock. */
  void deleteUnfinished() throws IOException {
    if (Files.isDirectory(staging)) {
      try (Stream<Path> transfers = Files.list(staging)) {
        transfers.toList().forEach(CheckpointReceiver::delete);
      }
    }
  }

  /** Makes the checkpoint that is about to be installed durable, which Ratis does not. */
  void sync() throws IOException {
    furthestBytes.set(0);
    Path transfer = complete;
    if (transfer != null) {
      CheckpointStore.forceTree(transfer);
    }
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new RefusingListener<>(next.startCall(call, headers)) {
      private @Nullable Transfer transfer;

      @Override
      boolean refuse(Q message) {
        if (!(message instanceof InstallSnapshotRequestProto request
            && request.hasSnapshotChunk())) {
          return false;
        }
        try {
          if (transfer == null) {
            transfer = new Transfer(request.getSnapshotChunk().getRequestId());
          }
          transfer.verify(request.getSnapshotChunk());
          logProgress(request, transfer.bytes);
          return false;
        } catch (IOException e) {
          warn(request.getServerRequest().getRequestorId().toStringUtf8(), e);
          call.close(Status.DATA_LOSS.withDescription(e.getMessage()), new Metadata());
          return true;
        }
      }

      @Override
      public void onComplete() {
        discard();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        discard();
        super.onCancel();
      }

      // An installed checkpoint has been moved away by now.
      private void discard() {
        if (transfer != null) {
          delete(transfer.directory);
        }
      }
    };
  }

  /** Limited across transfers, because a leader repeats a failed one several times a second. */
  private void logProgress(InstallSnapshotRequestProto request, long bytes) {
    long now = System.nanoTime();
    if (now - nextProgressNanos >= 0) {
      nextProgressNanos = now + PROGRESS_INTERVAL.toNanos();
      logger.info(
          "receiving a checkpoint leader={} index={} receivedBytes={} bytes={}",
          request.getServerRequest().getRequestorId().toStringUtf8(),
          request.getSnapshotChunk().getTermIndex().getIndex(),
          bytes,
          request.getSnapshotChunk().getTotalSize());
    }
  }

  private void warn(String leader, IOException reason) {
    long now = System.nanoTime();
    if (now - nextWarningNanos >= 0) {
      nextWarningNanos = now + WARNING_INTERVAL.toNanos();
      logger.warn(
          "the leader's checkpoint was refused; 'leasefs masters backup' makes it write a new one leader={} reason=\"{}\"",
          leader,
          reason.getMessage());
    }
  }

  private static void delete(Path transfer) {
    try {
      FileUtils.deleteFully(transfer);
    } catch (IOException e) {
      logger.warn(
          "cannot delete an unfinished checkpoint path={} reason=\"{}\"", transfer, e.toString());
    }
  }

  private final class Transfer {
    final Path directory;
    private final CheckpointVerifier verifier = new CheckpointVerifier();
    private long bytes;

    Transfer(String requestId) throws IOException {
      try {
        directory = staging.resolve("snapshot-" + UUID.fromString(requestId));
      } catch (IllegalArgumentException e) {
        throw new IOException("the transfer's id is not a UUID", e);
      }
    }

    void verify(InstallSnapshotRequestProto.SnapshotChunkProto request) throws IOException {
      for (FileChunkProto piece : request.getFileChunksList()) {
        verifier.update(piece.getData().asReadOnlyByteBuffer());
        bytes += piece.getData().size();
      }
      furthestBytes.accumulateAndGet(bytes, Math::max);
      if (request.getDone()) {
        verifier.finish();
        complete = directory;
      }
    }
  }
}
