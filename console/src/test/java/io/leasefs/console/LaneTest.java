package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LaneTest {
  private static final ServerId CS1 = new ServerId("cs1");
  private static final ServerId CS2 = new ServerId("cs2");
  private static final ChunkHandle CHUNK = new ChunkHandle(1);

  private final LeaseHistory history = new LeaseHistory();
  private final Renewals renewals = new Renewals(250);
  private final Revocations revocations = new Revocations();

  @BeforeEach
  void grant() {
    event(1_000, EventKind.LEASE_GRANTED, CS1, Map.of());
  }

  @Test
  void aHeldLeaseExpiresFromItsLatestRenewal() {
    renewals.add(CS1, 2_000);
    renewals.add(CS1, 3_000);
    assertThat(lane().bars().getFirst().expiry()).contains(new Lane.Expiry(12_800, 13_242));
    assertThat(lane().gaps()).isEmpty();
  }

  @Test
  void aGapStaysOpenUntilTheSuccessorHasTheLease() {
    event(5_000, EventKind.SERVER_SILENT, CS1, Map.of("silentNanos", "2000000000"));
    event(13_250, EventKind.LEASE_EXPIRED, CS1, Map.of());
    assertThat(lane().gaps())
        .containsExactly(new Lane.Gap(3_000, Optional.empty(), CS1, Optional.empty(), true, true));

    event(13_300, EventKind.LEASE_GRANTED, CS2, Map.of());
    renewals.add(CS1, 15_000);
    assertThat(lane().gaps())
        .containsExactly(
            new Lane.Gap(3_000, Optional.of(13_300L), CS1, Optional.of(CS2), true, true));
    assertThat(lane().bars().getFirst().expiry()).contains(new Lane.Expiry(12_800, 13_242));
  }

  @Test
  void aReleasedLeaseHasNoExpiryAndLeavesNoGap() {
    renewals.add(CS1, 2_000);
    event(2_500, EventKind.LEASE_RELEASED, CS1, Map.of());
    assertThat(lane().bars().getFirst().expiry()).isEmpty();
    assertThat(lane().gaps()).isEmpty();
    assertThat(lane().lastActive()).isEqualTo(2_500);
  }

  @Test
  void aLeaseThatACloneRevokedNamesIt() {
    event(2_000, EventKind.SNAPSHOT_BEGUN, CS1, Map.of("operation", "clone"));
    event(2_000, EventKind.SNAPSHOT_SEALING, CS1, Map.of("path", "/copy"));
    event(2_020, EventKind.CHUNK_SEALED, CS1, Map.of());
    assertThat(lane().bars().getFirst().revoked())
        .contains(new Revocations.Revocation(2_000, "clone", "/copy"));
  }

  @Test
  void aSnapshotRevokesNoLeaseThatHasEnded() {
    event(1_500, EventKind.LEASE_RELEASED, CS1, Map.of());
    event(2_000, EventKind.SNAPSHOT_SEALING, CS1, Map.of("path", "/.snapshot/a"));
    assertThat(lane().bars().getFirst().revoked()).isEmpty();
  }

  @Test
  void renewalsAreCountedOnceAndBounded() {
    renewals.add(CS2, 0);
    for (long second = 0; second < Renewals.CAPACITY; second++) {
      renewals.add(CS1, second * 1000);
      renewals.add(CS1, second * 1000 + 3);
    }
    assertThat(renewals.since(CS1, 0)).hasSize(Renewals.CAPACITY);
    assertThat(renewals.since(CS2, 0)).isEmpty();
  }

  private void event(long millis, EventKind kind, ServerId server, Map<String, String> fields) {
    Optional<ChunkHandle> chunk =
        kind == EventKind.SERVER_SILENT ? Optional.empty() : Optional.of(CHUNK);
    ClusterEvent event =
        new ClusterEvent(
            millis,
            new ServerId("master1"),
            millis,
            0,
            kind,
            Optional.of(server),
            chunk,
            1,
            fields);
    history.add(event);
    revocations.add(event);
  }

  private Lane lane() {
    return Lane.of(
        new FilePath("/file"),
        history.tenures(CHUNK),
        renewals,
        revocations,
        LeaseTerms.ofTtl(10_000_000_000L),
        20_000);
  }
}
