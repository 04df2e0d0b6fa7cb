package io.leasefs.chunkserver.session;

import static io.leasefs.chunkserver.session.SessionCoreTest.copy;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.PageRequest;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplicaReporterTest {
  private final TreeMap<Long, ReplicaReport> stored = new TreeMap<>();
  private final ReplicaReporter reporter =
      new ReplicaReporter(
          (after, limit) -> stored.tailMap(after, false).values().stream().limit(limit).toList(),
          ordinal -> {});

  private void create(int count) {
    for (int i = 0; i < count; i++) {
      long handle = stored.size() + 1L;
      ReplicaReport report = copy(handle, handle);
      stored.put(handle, report);
      reporter.present(report, new HeartbeatUpdate.Created(report));
    }
  }

  private void answer(long sequence, Optional<PageRequest> page) {
    reporter.answered(
        new Heartbeat.Response(
            "cluster",
            1,
            new ServerId("m"),
            1,
            sequence,
            Heartbeat.Status.OK,
            Optional.empty(),
            1,
            List.of(),
            List.of(),
            List.of(),
            0,
            page,
            List.of(),
            /* usesErasureCoding= */ false,
            Copies.Rate.DEFAULT,
            FeatureLevel.INITIAL,
            List.of(),
            Optional.empty(),
            Optional.empty()));
  }

  private static Optional<PageRequest> twoAfter(long handle) {
    return Optional.of(new PageRequest(new ChunkHandle(handle), 2));
  }

  @Test
  void pageIsSentOnceUnlessItWasLost() {
    create(3);
    answer(0, twoAfter(0));
    assertThat(reporter.take(1).page().orElseThrow().through()).isEqualTo(new ChunkHandle(2));
    answer(0, twoAfter(0));
    assertThat(reporter.take(2).page()).isEmpty();
    answer(2, twoAfter(0));
    assertThat(reporter.take(3).page().orElseThrow().replicas()).hasSize(2);
    answer(2, twoAfter(2));
    assertThat(reporter.isDue()).isTrue();
    assertThat(reporter.take(4).page().orElseThrow().through()).isEqualTo(ReportPage.END);
  }

  @Test
  void olderChangeDoesNotFollowThePageThatCoversIt() {
    create(3);
    answer(0, twoAfter(0));
    assertThat(reporter.take(1).changed()).hasSize(3);
    assertThat(reporter.take(2).changed()).containsExactly(copy(3, 3));
  }

  @Test
  void backlogIsSentInBoundedBatches() {
    create(2 * Outbox.BATCH);
    List<ReplicaReport> received = new ArrayList<>();
    for (int sequence = 1; sequence <= 2; sequence++) {
      assertThat(reporter.isDue()).isTrue();
      received.addAll(reporter.take(sequence).changed());
      assertThat(received).hasSize(sequence * Outbox.BATCH);
      assertThat(reporter.isDue()).isFalse();
      answer(sequence, Optional.empty());
    }
    assertThat(received).isEqualTo(List.copyOf(stored.values()));
  }

  @Test
  void overflowingBacklogIsReplacedByAFullReport() {
    long epoch = reporter.epoch();
    create(ReplicaReporter.MAX_BACKLOG + 1);
    assertThat(reporter.epoch()).isGreaterThan(epoch);
    assertThat(reporter.take(1).changed()).isEmpty();
  }
}
