package io.leasefs.client.fake;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A chunkserver that can do nothing; tests override what they need. */
public class FakeChunkServer implements ChunkApi {
  private static <T> CompletableFuture<T> unexpected() {
    return CompletableFuture.failedFuture(
        new LeaseFsException(ErrorCode.INTERNAL, "not expected in this test"));
  }

  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    throw new LeaseFsException(ErrorCode.INTERNAL, "not expected in this test");
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    return unexpected();
  }

  @Override
  public PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
    throw new LeaseFsException(ErrorCode.INTERNAL, "not expected in this test");
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return unexpected();
  }

  @Override
  public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return unexpected();
  }

  @Override
  public CompletableFuture<List<ClusterEvent>> events(long after, int limit) {
    return unexpected();
  }

  @Override
  public CompletableFuture<List<String>> fault(String command, List<String> arguments) {
    return unexpected();
  }

  @Override
  public CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return unexpected();
  }

  @Override
  public CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    return unexpected();
  }

  @Override
  public CompletableFuture<Void> scrub(DiskId disk) {
    return unexpected();
  }

  @Override
  public CompletableFuture<Void> changeDisk(DiskChange change, String disk) {
    return unexpected();
  }

  /** Stays unanswered, as if the server were frozen. */
  @Override
  public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
    return new CompletableFuture<>();
  }
}
