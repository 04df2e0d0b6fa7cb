package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.console.ClientLanes.Bar;
import io.leasefs.console.ClientLanes.Row;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientLanesTest {
  private static final Optional<String> ALICE = Optional.of("a1");
  private static final Optional<String> BOB = Optional.of("b2");

  private final ClientLanes lanes = new ClientLanes();

  @Test
  void aDelegationShowsItsRecallAndItsExpiry() {
    event(1_000, EventKind.DELEGATION_GRANTED, "/d");
    event(2_000, EventKind.DELEGATION_RECALLED, "/d");
    event(9_000, EventKind.DELEGATION_EXPIRED, "/d");
    event(9_500, EventKind.DELEGATION_GRANTED, "/d");

    assertThat(lanes.since(0, Optional.empty()).getFirst().bars())
        .containsExactly(
            new Bar("alice", ALICE, 1_000, Optional.of(2_000L), Optional.of(9_000L), true),
            new Bar("alice", ALICE, 9_500, Optional.empty(), Optional.empty(), false));
  }

  @Test
  void aNewLeaderEndsAllBars() {
    event(1_000, EventKind.LOCK_GRANTED, "job");
    event(2_000, EventKind.MASTER_READY, "");

    assertThat(lanes.since(2_000, Optional.empty())).hasSize(1);
    assertThat(lanes.since(2_001, Optional.empty())).isEmpty();
  }

  @Test
  void busyLocksLeaveRoomForOtherKinds() {
    event(1_000, EventKind.DELEGATION_GRANTED, "/d");
    for (int i = 0; i < 2 * ClientLanes.MAX_BARS; i++) {
      event(2_000, EventKind.LOCK_GRANTED, "job" + i % 10);
    }

    assertThat(lanes.since(0, Optional.empty()))
        .map(Row::name)
        .containsExactly("/d", "job6", "job7", "job8", "job9");
  }

  @Test
  void oneClientHasOnlyItsOwnBarsHoweverBusyTheOthersAre() {
    event(1_000, EventKind.LOCK_GRANTED, "job");
    event(2_000, EventKind.LOCK_RELEASED, "job");
    event(3_000, EventKind.LOCK_GRANTED, "job", BOB);
    for (int i = 0; i < 20; i++) {
      event(4_000, EventKind.LOCK_GRANTED, "other" + i, BOB);
    }

    assertThat(lanes.since(0, ALICE)).flatMap(Row::bars).map(Bar::from).containsExactly(1_000L);
    assertThat(lanes.since(2_001, ALICE)).isEmpty();
    assertThat(lanes.since(0, BOB)).hasSize(ClientLanes.MAX_SHOWN_OF_ONE_CLIENT);
  }

  private void event(long millis, EventKind kind, String name) {
    event(millis, kind, name, ALICE);
  }

  private void event(long millis, EventKind kind, String name, Optional<String> client) {
    Map<String, String> fields =
        Map.of("holder", "alice", "client", client.orElseThrow(), "session", "7", "name", name);
    lanes.add(
        new ClusterEvent(
            1, new ServerId("m1"), millis, 0, kind, Optional.empty(), Optional.empty(), 0, fields));
  }
}
