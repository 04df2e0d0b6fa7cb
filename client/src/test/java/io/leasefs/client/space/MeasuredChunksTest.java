package io.leasefs.client.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.proto.v1.DiskExtentProto;
import io.leasefs.proto.v1.ExtentsProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.MeasuredReplicasProto;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MeasuredChunksTest {
  private static final ChunkHandle NONE = new ChunkHandle(0);
  private static final ChunkHandle OLDEST = new ChunkHandle(1);
  private static final ChunkHandle MIDDLE = new ChunkHandle(2);
  private static final ChunkHandle NEWEST = new ChunkHandle(3);

  private final MeasuredChunks measured = new MeasuredChunks();

  private void addReplicaOf100Bytes(
      String fileSystem, ChunkHandle chunk, DiskExtentProto... shared) {
    measured.add(
        MeasureDisksResponse.newBuilder()
            .setFileSystem(fileSystem)
            .setStoredBytes(100)
            .putReplicaBytes(chunk.value(), 100)
            .putSharedExtents(
                chunk.value(), ExtentsProto.newBuilder().addAllExtents(List.of(shared)).build())
            .build());
  }

  private static DiskExtentProto extent(long start, long lengthBytes) {
    return DiskExtentProto.newBuilder().setStart(start).setLengthBytes(lengthBytes).build();
  }

  private static MeasuredReplicasProto oneReplica(
      long bytes, long sharedBytes, ChunkHandle sharedWith) {
    return MeasuredReplicasProto.newBuilder()
        .setReplicas(1)
        .setBytes(bytes)
        .setSharedBytes(sharedBytes)
        .setSharedWith(sharedWith.value())
        .build();
  }

  @Test
  void sharedBlockCountsForTheNewestChunkThatHasIt() {
    addReplicaOf100Bytes("a", MIDDLE, extent(10, 90), extent(200, 10));
    addReplicaOf100Bytes("a", OLDEST, extent(10, 90));
    addReplicaOf100Bytes("a", NEWEST, extent(30, 70), extent(200, 10));

    assertThat(measured.removeDuplicates()).isEqualTo(170);
    assertThat(measured.after(NONE, 10))
        .isEqualTo(
            Map.of(
                NEWEST.value(), oneReplica(100, 80, OLDEST),
                MIDDLE.value(), oneReplica(20, 20, OLDEST),
                OLDEST.value(), oneReplica(10, 0, NONE)));
  }

  @Test
  void sameAddressOnAnotherFileSystemIsAnotherBlock() {
    addReplicaOf100Bytes("a", OLDEST, extent(0, 100));
    addReplicaOf100Bytes("b", NEWEST, extent(0, 100));

    assertThat(measured.removeDuplicates()).isZero();
    assertThat(measured.after(OLDEST, 1))
        .isEqualTo(Map.of(NEWEST.value(), oneReplica(100, 0, NONE)));
  }
}
