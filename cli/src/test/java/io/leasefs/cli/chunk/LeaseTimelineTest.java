package io.leasefs.cli.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaseTimelineTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(7);

  private final List<ClusterEvent> events = new ArrayList<>();

  private void event(long millis, EventKind kind, String server, long version) {
    event(millis, kind, server, Optional.of(CHUNK), version, Map.of());
  }

  private void event(
      long millis,
      EventKind kind,
      String server,
      Optional<ChunkHandle> chunk,
      long version,
      Map<String, String> fields) {
    events.add(
        new ClusterEvent(
            events.size() + 1,
            new ServerId("master1"),
            millis,
            millis * 1_000_000,
            kind,
            Optional.of(new ServerId(server)),
            chunk,
            version,
            fields));
  }

  private LeaseTimeline timeline() {
    return new LeaseTimeline(List.of(CHUNK), events, 100_000, 100_000);
  }

  @Test
  void tenureEndsWhereTheSameHolderGetsTheNextVersion() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(20_000, EventKind.LEASE_GRANTED, "cs1", 2);
    assertThat(timeline().tenures())
        .extracting(LeaseHistory.Tenure::endMillis)
        .containsExactly(Optional.of(20_000L), Optional.empty());
    assertThat(timeline().gapsMillis()).containsExactly(0L);
    assertThat(timeline().draw(40).lines().filter(line -> line.contains("▶"))).hasSize(1);
    assertThat(timeline().draw(40)).contains("next version").doesNotContain("gap");
  }

  @Test
  void leaseThatWasGivenBackLeavesNoGap() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(70_000, EventKind.LEASE_RELEASED, "cs1", 1);
    event(95_000, EventKind.LEASE_GRANTED, "cs2", 2);
    assertThat(timeline().draw(40)).contains("released", "free").doesNotContain("gap");
  }

  @Test
  void gapLiesBetweenTheEndOfOneHolderAndTheGrantOfAnother() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(30_000, EventKind.LEASE_EXPIRED, "cs1", 1);
    event(30_250, EventKind.LEASE_GRANTED, "cs2", 2);
    assertThat(timeline().gapsMillis()).containsExactly(250L);
    assertThat(timeline().draw(40)).contains("cs1 v1", "expired", "0.25s", "cs2 v2", "▶");
  }

  @Test
  void gapBetweenTwoChunksIsFromWhenALostPrimaryWasLastHeardOf() {
    ChunkHandle next = new ChunkHandle(8);
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(
        30_000,
        EventKind.SERVER_SILENT,
        "cs1",
        Optional.empty(),
        0,
        Map.of("silentNanos", "300000000"));
    event(
        30_500,
        EventKind.CHANGE_BEGUN,
        "cs1",
        Optional.of(CHUNK),
        2,
        Map.of("reason", "EARLY_SEAL"));
    event(30_600, EventKind.CHUNK_SEALED, "cs1", 2);
    event(30_700, EventKind.LEASE_GRANTED, "cs2", Optional.of(next), 1, Map.of());
    event(60_000, EventKind.CHUNK_SEALED, "cs2", Optional.of(next), 1, Map.of());
    ChunkHandle third = new ChunkHandle(9);
    event(60_010, EventKind.LEASE_GRANTED, "cs3", Optional.of(third), 1, Map.of());
    LeaseTimeline timeline =
        new LeaseTimeline(List.of(CHUNK, next, third), events, 100_000, 100_000);
    // A chunk that is full leaves no gap: its writer has the next one before.
    assertThat(timeline.gapsMillis()).containsExactly(1_000L, 0L);
    assertThat(timeline.draw(40))
        .contains("file of 3 chunks", "0x7 cs1 v1", "its primary was lost", "1.00s", "0x8 cs2 v1");
    assertThat(timeline.draw(40).lines().filter(line -> line.startsWith("gap"))).hasSize(1);
  }

  @Test
  void gapAfterAFailureBeginsAtTheLastHeartbeat() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(
        23_000,
        EventKind.SERVER_SILENT,
        "cs1",
        Optional.empty(),
        0,
        Map.of("silentNanos", "3000000000"));
    event(29_640, EventKind.LEASE_EXPIRED, "cs1", 1);
    event(29_650, EventKind.LEASE_GRANTED, "cs2", 2);

    assertThat(timeline().gapsMillis()).containsExactly(9_650L);
    assertThat(timeline().draw(40))
        .contains("9.65s", "cs1 stopped sending heartbeats", "lease granted to cs2");
  }

  @Test
  void reopeningASealedChunkIsNoGap() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(11_000, EventKind.CHUNK_SEALED, "cs1", 1);
    event(50_000, EventKind.LEASE_GRANTED, "cs2", 2);

    assertThat(timeline().gapsMillis()).containsExactly(0L);
    assertThat(timeline().draw(40)).contains("sealed").doesNotContain("gap");
  }

  @Test
  void gapEndsAtTheSealIfNoWriterContinues() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(20_000, EventKind.LEASE_EXPIRED, "cs1", 1);
    assertThat(timeline().draw(40)).contains("gap so far", "80.00s");

    event(20_400, EventKind.CHUNK_SEALED, "cs2", 2);
    event(90_000, EventKind.LEASE_GRANTED, "cs2", 3);
    assertThat(timeline().gapsMillis()).containsExactly(400L);
  }

  @Test
  void silenceThatEndedIsNotPartOfALaterGap() {
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(15_000, EventKind.SERVER_SILENT, "cs1", Optional.empty(), 0, Map.of());
    event(
        60_000,
        EventKind.CHANGE_BEGUN,
        "cs1",
        Optional.of(CHUNK),
        2,
        Map.of("reason", "EARLY_SEAL", "primaryReachable", "true"));
    event(60_100, EventKind.CHUNK_SEALED, "cs2", 2);
    event(60_200, EventKind.LEASE_GRANTED, "cs2", 3);

    assertThat(timeline().gapsMillis()).containsExactly(200L);
  }

  @Test
  void gapIsShownWhenTheGrantIsOlderThanTheHistory() {
    event(20_000, EventKind.SERVER_SILENT, "cs1", Optional.empty(), 0, Map.of());
    event(29_000, EventKind.LEASE_EXPIRED, "cs1", 1);
    event(29_100, EventKind.LEASE_GRANTED, "cs2", 2);

    assertThat(timeline().gapsMillis()).containsExactly(9_100L);
  }

  @Test
  void gapOfAPrimaryCutOffFromItsSecondariesBeginsWithTheFirstChange() {
    Map<String, String> reason = Map.of("reason", "MEMBER_FAILED");
    event(10_000, EventKind.LEASE_GRANTED, "cs1", 1);
    event(20_000, EventKind.CHANGE_BEGUN, "cs1", Optional.of(CHUNK), 2, reason);
    event(20_600, EventKind.CHANGE_BEGUN, "cs1", Optional.of(CHUNK), 3, reason);
    event(20_790, EventKind.LEASE_REVOKED, "cs1", 1);
    event(20_800, EventKind.LEASE_GRANTED, "cs2", 3);

    assertThat(timeline().gapsMillis()).containsExactly(800L);
  }
}
