package io.leasefs.chunkserver.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.volume.DeletionGate.CopyOrdered;
import io.leasefs.chunkserver.volume.DeletionGate.CopyStored;
import io.leasefs.chunkserver.volume.DeletionGate.OnOtherDisks;
import io.leasefs.chunkserver.volume.DeletionGate.Ordered;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The replica to delete has the id 5, and is sealed at serial 9 in version 2. */
class DeletionGateTest {
  private static final ChunkSpec SPEC =
      new ChunkSpec(new ChunkHandle(3), new FileId(1), 1 << 20, Durability.REPLICATED);
  private static final DiskId DISK = new DiskId("d");
  private static final ReplicaReport REPLICA = sealed(2, 9);

  private final List<EventKind> events = new ArrayList<>();
  private final DeletionGate gate = new DeletionGate((kind, _, _, _, _) -> events.add(kind));

  @Test
  void orderCoversOnlyItsReplicaAndVersion() {
    assertThat(admits(new Ordered(new ReplicaId(5), 2))).isTrue();
    assertThat(events).isEmpty();
    assertThat(admits(new Ordered(new ReplicaId(4), 2))).isFalse();
    assertThat(admits(new Ordered(new ReplicaId(5), 1))).isFalse();
    assertThat(events).containsExactly(EventKind.REMOVAL_REFUSED, EventKind.REMOVAL_REFUSED);
  }

  @Test
  void onlyAnOutdatedReplicaIsDeletedBeforeItsCopyBegins() {
    assertThat(admits(new CopyOrdered(copy(6, 3, 12, false)))).isTrue();
    assertThat(admits(new CopyOrdered(copy(5, 3, 12, false)))).as("a late command").isFalse();
    assertThat(admits(new CopyOrdered(copy(6, 2, 12, false)))).as("the same version").isFalse();
    assertThat(admits(new CopyOrdered(copy(6, 3, 9, false)))).as("the same seal").isFalse();
  }

  @Test
  void copyThatLacksBlocksReplacesNothing() {
    assertThat(admits(new CopyStored(copy(6, 3, 9, false)))).isTrue();
    assertThat(admits(new CopyStored(copy(6, 3, 9, true)))).isFalse();
  }

  @Test
  void duplicateNeedsAnotherWithAllItsCommittedRecords() {
    assertThat(admits(new OnOtherDisks(List.of(sealed(2, 9))))).isTrue();
    assertThat(admits(new OnOtherDisks(List.of(sealed(1, 4), sealed(3, 12))))).isTrue();
    assertThat(admits(new OnOtherDisks(List.of(sealed(2, 8))))).isFalse();
    assertThat(admits(new OnOtherDisks(List.of()))).isFalse();
  }

  private boolean admits(DeletionGate.Proof proof) {
    return gate.admits(DeletionReason.ORDERED, SPEC.handle(), REPLICA, proof);
  }

  private static Optional<ChunkSeal> seal(long serial) {
    return Optional.of(new ChunkSeal(serial, 10 * serial, 0));
  }

  private static ReplicaReport sealed(long version, long serial) {
    return new ReplicaReport(
        SPEC,
        new ReplicaId(5),
        DISK,
        ReplicaState.SEALED,
        version,
        version,
        serial,
        serial,
        10 * serial,
        seal(serial),
        false,
        false);
  }

  private static CopyCommand copy(long learner, long version, long serial, boolean partial) {
    Member member = new Member(new ServerId("cs1"), DISK, new ReplicaId(learner));
    return new CopyCommand(
        SPEC,
        member,
        version,
        member,
        new ServerAddress("cs2", 1),
        seal(serial),
        Optional.empty(),
        Optional.empty(),
        Copies.Priority.NORMAL,
        partial);
  }
}
