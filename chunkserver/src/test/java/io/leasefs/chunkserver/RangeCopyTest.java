package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.copy.CopyTarget;
import io.leasefs.chunkserver.copy.CopyThrottle;
import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.journal.SnapshotCodec;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A sealed chunk is copied in two ranges, between which it may be overwritten and sealed again. */
class RangeCopyTest {
  private static final int HALF = Frame.PIECE;

  private final VirtualTime time = new VirtualTime();
  private final byte[] content = new byte[2 * HALF];
  private final List<Snapshot> installed = new ArrayList<>();
  private byte[] sent = content;
  private long version = 1;
  private boolean abandoned;
  private Runnable betweenRanges = () -> {};

  @Test
  void anUnchangedChunkIsInstalled() {
    copy();
    assertThat(installed).containsExactly(snapshot());
  }

  @Test
  void aChunkThatWasOnlySealedAgainIsInstalledWithItsNewState() {
    betweenRanges = () -> version++;
    copy();
    assertThat(installed).containsExactly(snapshot());
  }

  @Test
  void oldBytesAreNotInstalledUnderTheSealOfAnOverwrite() {
    assertAbandonedAfterAnOverwriteAt(0);
  }

  @Test
  void anOverwriteOfTheLastRangeEndsTheCopyToo() {
    assertAbandonedAfterAnOverwriteAt(HALF);
  }

  @Test
  void bytesThatDoNotMatchTheSealAreNotInstalled() {
    sent = content.clone();
    sent[0]++;
    copy();
    assertThat(installed).isEmpty();
    assertThat(abandoned).isTrue();
  }

  private void assertAbandonedAfterAnOverwriteAt(int offset) {
    betweenRanges =
        () -> {
          content[offset]++;
          version++;
        };
    copy();
    assertThat(installed).isEmpty();
    assertThat(abandoned).isTrue();
  }

  private ChunkSeal seal() {
    return new ChunkSeal(3 * version, content.length, Crc32c.of(ByteBuffer.wrap(content)));
  }

  private Snapshot snapshot() {
    return WholeChunk.snapshot(seal().serial(), version, seal());
  }

  @SuppressWarnings("unchecked") // The copier calls only ChunkApi.copy.
  private void copy() {
    ChunkApi source =
        (ChunkApi)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ChunkApi.class},
                (_, _, arguments) ->
                    sendHalf((CopyRequest) arguments[0], (Sink<CopyPart>) arguments[1]));
    PeerConnector peers = (_, _) -> source;
    Member member = new Member(new ServerId("cs1"), new DiskId("a"), new ReplicaId(50));
    new ChunkCopier(
            new ChunkCopier.Dependencies(
                peers,
                new Decoding(peers, time, time),
                _ -> new Target(),
                _ -> time,
                new CopyThrottle(time, time),
                time))
        .copy(
            new CopyCommand(
                new ChunkSpec(new ChunkHandle(1), new FileId(1), 1 << 20, Durability.REPLICATED),
                member,
                version,
                member,
                new ServerAddress("cs2", 1),
                Optional.of(seal()),
                Optional.empty(),
                Optional.empty(),
                Copies.Priority.NORMAL,
                /* partial= */ false));
    time.pass(10_000);
  }

  /** Like a real source, it sends its state only with the last range. */
  private CompletableFuture<CopyEnd> sendHalf(CopyRequest request, Sink<CopyPart> parts) {
    int offset = (int) request.rangeOffset();
    if (offset > 0) {
      betweenRanges.run();
      ByteBuffer image = SnapshotCodec.encode(snapshot());
      parts.accept(new CopyPart(true, 0, Checksums.of(image, Frame.PIECE), image));
    }
    ByteBuffer bytes = ByteBuffer.wrap(sent).slice(offset, HALF);
    parts.accept(new CopyPart(false, offset, Checksums.of(bytes, Frame.PIECE), bytes));
    return CompletableFuture.completedFuture(
        new CopyEnd(seal().serial(), content.length, Optional.of(seal())));
  }

  private final class Target implements CopyTarget {
    private final ByteBuffer received = ByteBuffer.allocate(content.length);

    @Override
    public void write(long offset, Checksums checksums, ByteBuffer payload) {
      received.put(payload.duplicate());
    }

    @Override
    public void writeZeros(long count) {
      received.position((int) count);
    }

    @Override
    public long length() {
      return received.position();
    }

    @Override
    public int checksum() {
      return Crc32c.of(received.duplicate().flip());
    }

    @Override
    public CompletableFuture<?> finish(Snapshot state) {
      installed.add(state);
      return CompletableFuture.allOf();
    }

    @Override
    public void abandon() {
      abandoned = true;
    }
  }
}
