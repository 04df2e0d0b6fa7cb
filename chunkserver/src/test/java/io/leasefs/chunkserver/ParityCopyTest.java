package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.copy.CopyTarget;
import io.leasefs.chunkserver.copy.CopyThrottle;
import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A server computes the first parity of two chunks, of which the second is shorter. */
class ParityCopyTest {
  private static final ErasureScheme SCHEME = new ErasureScheme(2, 2);
  private static final ServerAddress ADDRESS = new ServerAddress("cs", 1);
  private static final List<byte[]> DATA = List.of(filled(96, 1), filled(40, 2));

  private final VirtualTime time = new VirtualTime();
  private final PeerConnector peers = (_, _) -> source();
  private final Decoding decoding = new Decoding(peers, time, time);
  private final List<CompletableFuture<Void>> syncs = new ArrayList<>();
  private final ByteBuffer parity = ByteBuffer.allocate(96);
  private boolean installed;

  @Test
  void parityIsInstalledOnlyOnceItsInputsAreOnDisk() {
    encode();
    assertThat(syncs).hasSize(2);
    syncs.getFirst().complete(null);
    time.pass(100);
    assertThat(installed).isFalse();

    syncs.getLast().complete(null);
    time.pass(100);
    assertThat(installed).isTrue();
  }

  @Test
  void shortChunkCountsAsZerosInARecycledBuffer() {
    for (int i = 0; i < SCHEME.width(); i++) {
      decoding.recycle(filled(StripeDecoder.SLICE_BYTES, 7));
    }
    encode();

    var known = Map.of(0, DATA.getFirst(), 1, Arrays.copyOf(DATA.getLast(), 96));
    assertThat(parity.array()).isEqualTo(Arrays.copyOf(decoding.compute(known, 2, 96), 96));
  }

  private static byte[] filled(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private static Erasure.Source input(int index) {
    byte[] bytes = DATA.get(index);
    ChunkSeal seal = new ChunkSeal(2, bytes.length, Crc32c.of(ByteBuffer.wrap(bytes)));
    return new Erasure.Source(
        index, new ChunkHandle(index + 1), 1, seal, new ServerId("cs" + index), ADDRESS);
  }

  private void encode() {
    Member member = new Member(new ServerId("cs2"), new DiskId("a"), new ReplicaId(50));
    ChunkSeal seal = new ChunkSeal(1, parity.capacity(), 0);
    var from = new Erasure.Reconstruction(SCHEME, 2, seal, List.of(input(0), input(1)));
    new ChunkCopier(
            new ChunkCopier.Dependencies(
                peers, decoding, _ -> new Target(), _ -> time, new CopyThrottle(time, time), time))
        .copy(
            new CopyCommand(
                new ChunkSpec(new ChunkHandle(50), new FileId(1), 1 << 20, Durability.SYNCED),
                member,
                1,
                member,
                ADDRESS,
                Optional.of(seal),
                Optional.empty(),
                Optional.of(new Erasure.Rebuild(from, true, 0, 0)),
                Copies.Priority.NORMAL,
                /* partial= */ false));
    time.pass(10_000);
  }

  @SuppressWarnings("unchecked") // The copier calls only read and syncForPeer.
  private ChunkApi source() {
    return (ChunkApi)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ChunkApi.class},
            (_, _, arguments) ->
                arguments[0] instanceof ReadRequest request
                    ? read(request, (Sink<ReadPart>) arguments[1])
                    : sync());
  }

  private static CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    ByteBuffer bytes = ByteBuffer.wrap(DATA.get((int) request.chunk().value() - 1));
    parts.accept(new ReadPart(0, Checksums.of(bytes, Frame.PIECE), bytes));
    return CompletableFuture.completedFuture(
        new ReadEnd(bytes.capacity(), 1, true, Optional.empty()));
  }

  private CompletableFuture<Void> sync() {
    syncs.add(new CompletableFuture<>());
    return syncs.getLast();
  }

  private final class Target implements CopyTarget {
    @Override
    public void write(long offset, Checksums checksums, ByteBuffer payload) {
      parity.put(payload.duplicate());
    }

    @Override
    public void writeZeros(long count) {
      parity.position((int) count);
    }

    @Override
    public long length() {
      return parity.position();
    }

    @Override
    public int checksum() {
      return Crc32c.of(parity.duplicate().flip());
    }

    @Override
    public CompletableFuture<?> finish(Snapshot state) {
      installed = true;
      return CompletableFuture.allOf();
    }

    @Override
    public void abandon() {
      parity.clear();
    }
  }
}
