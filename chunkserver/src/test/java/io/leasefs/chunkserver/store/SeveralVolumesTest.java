package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.Samples.assertHolds;
import static io.leasefs.chunkserver.store.Samples.chunk;
import static io.leasefs.chunkserver.store.Samples.chunks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.directory.Incarnation;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SeveralVolumesTest {
  private static final ChunkHandle OPEN = new ChunkHandle(1);

  private final Random random = new Random(3);
  private final StoreFixture first = new StoreFixture(1);
  private final StoreFixture second = new StoreFixture(2);

  private VolumeSet start(StoreFixture... disks) throws IOException {
    List<ChunkStore> stores = new ArrayList<>();
    for (StoreFixture disk : disks) {
      disk.disk.killProcess();
      stores.add(disk.open());
    }
    return new VolumeSet(stores, random::nextLong);
  }

  private VolumeSet register(StoreFixture... disks) throws IOException {
    VolumeSet volumes = start(disks);
    volumes.confirmIncarnation();
    return volumes;
  }

  @Test
  void anyVolumeAloneContinuesTheLineage() throws IOException {
    var _ = register(first);
    Incarnation registered = register(first, second).all().getFirst().incarnation();
    first.disk.wipe();

    VolumeSet volumes = start(first, second);

    assertThat(volumes.lineage().confirmed()).isEqualTo(registered.number());
    assertThat(volumes.raiseIncarnation(1)).isGreaterThan(registered.number());
  }

  @Test
  void aReturningVolumeKeepsOnlySealedReplicasThatWereNotReplaced() throws IOException {
    ChunkStore away = register(first, second).all().getLast();
    var _ = away.create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    var _ = away.storeWhole(chunks(2, 3, 10), true);
    second.runAll();
    WholeChunk replacement = Samples.asReplica(chunk(3, 10), 9);
    var _ = Samples.install(register(first).all().getFirst(), replacement, 1);

    VolumeSet volumes = start(first, second);

    ChunkStore back = volumes.all().getLast();
    assertThat(back.chunk(OPEN).orElseThrow().image().certainty()).isEqualTo(Certainty.DAMAGED);
    assertHolds(back, chunks(2, 2, 10));
    assertThat(back.contains(new ChunkHandle(3))).isFalse();
    assertHolds(volumes.all().getFirst(), List.of(replacement));
  }

  @Test
  void aVolumeThatMissedOnlyTheConfirmationIsUpToDate() throws IOException {
    VolumeSet volumes = start(first, second);
    var _ = volumes.all().getLast().create(chunk(1, 0).spec(), new ReplicaId(1), Certainty.CERTAIN);
    second.disk.dieAfter(0);
    volumes.confirmIncarnation();
    assertThat(volumes.all())
        .extracting(one -> one.health().failure().isPresent())
        .containsExactly(false, true);

    ChunkStore back = start(first, second).all().getLast();

    assertThat(back.chunk(OPEN).orElseThrow().image().certainty()).isEqualTo(Certainty.CERTAIN);
  }

  @Test
  void aCopiedDirectoryIsRefused() throws IOException {
    var _ = register(first);
    second.disk.restore(first.disk.image());
    assertThatThrownBy(() -> start(first, second)).hasMessageContaining("copy of another");
  }
}
