package io.leasefs.client.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.SpaceUsage.DiskPage;
import io.leasefs.common.api.SpaceUsage.Extent;
import io.leasefs.common.api.SpaceUsage.Measured;
import io.leasefs.common.model.ChunkHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MeasuredChunksTest {
  private static final ChunkHandle NONE = new ChunkHandle(0);
  private static final ChunkHandle OLDEST = new ChunkHandle(1);
  private static final ChunkHandle MIDDLE = new ChunkHandle(2);
  private static final ChunkHandle NEWEST = new ChunkHandle(3);

  private final MeasuredChunks measured = new MeasuredChunks();

  private void addReplicaOf100Bytes(String fileSystem, ChunkHandle chunk, Extent... shared) {
    measured.add(
        new DiskPage(
            fileSystem,
            0,
            100,
            Map.of(),
            Map.of(chunk, 100L),
            Map.of(chunk, List.of(shared)),
            Optional.empty()));
  }

  @Test
  void sharedBlockCountsForTheNewestChunkThatHasIt() {
    addReplicaOf100Bytes("a", MIDDLE, new Extent(10, 90), new Extent(200, 10));
    addReplicaOf100Bytes("a", OLDEST, new Extent(10, 90));
    addReplicaOf100Bytes("a", NEWEST, new Extent(30, 70), new Extent(200, 10));

    assertThat(measured.removeDuplicates()).isEqualTo(170);
    assertThat(measured.after(NONE, 10))
        .isEqualTo(
            Map.of(
                NEWEST, new Measured(1, 100, 80, OLDEST),
                MIDDLE, new Measured(1, 20, 20, OLDEST),
                OLDEST, new Measured(1, 10, 0, NONE)));
  }

  @Test
  void sameAddressOnAnotherFileSystemIsAnotherBlock() {
    addReplicaOf100Bytes("a", OLDEST, new Extent(0, 100));
    addReplicaOf100Bytes("b", NEWEST, new Extent(0, 100));

    assertThat(measured.removeDuplicates()).isZero();
    assertThat(measured.after(OLDEST, 1)).isEqualTo(Map.of(NEWEST, new Measured(1, 100, 0, NONE)));
  }
}
