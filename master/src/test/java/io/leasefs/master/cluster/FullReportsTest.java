package io.leasefs.master.cluster;

import static io.leasefs.master.cluster.ReplicaMapTest.sealed;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FullReportsTest {
  private static final long TIMEOUT = 1000;
  private static final SessionId SESSION = new SessionId(1);
  private static final ServerId A = server(0);

  private long now;
  private final Clock clock =
      new Clock() {
        @Override
        public long nanos() {
          return now;
        }

        @Override
        public long wallMillis() {
          return 0;
        }
      };
  private final ReplicaMap map = new ReplicaMap(Runnable::run);
  private final FullReports reports =
      new FullReports(map, clock, TIMEOUT, Runnable::run, server -> {});

  private static ServerId server(int index) {
    return new ServerId("s" + index);
  }

  private void beat(ServerId server, long epoch) {
    assertThat(reports.heartbeat(server, SESSION, epoch, Optional.empty())).isEmpty();
  }

  private void page(long epoch, ChunkHandle after, ChunkHandle through, ReplicaReport... listed) {
    reports
        .heartbeat(A, SESSION, epoch, Optional.of(new ReportPage(after, through, List.of(listed))))
        .forEach(each -> map.put(A, List.of(each)));
  }

  private int[] asked() {
    return IntStream.range(0, 7).filter(i -> reports.request(server(i)).isPresent()).toArray();
  }

  @Test
  void serversReportAFewAtATimeAndSilentOnesLoseTheirTurn() {
    IntStream.range(0, 7).forEach(i -> beat(server(i), 1));
    assertThat(asked()).containsExactly(0, 1, 2, 3);
    now += TIMEOUT;
    page(1, ReportPage.START, ReportPage.END);
    assertThat(asked()).containsExactly(1, 2, 3, 4);
    now++;
    beat(server(6), 1);
    assertThat(asked()).containsExactly(4, 5, 6);
  }

  @Test
  void pageThatLeavesAGapDoesNotCompleteTheReport() {
    page(1, ReportPage.START, new ChunkHandle(5), sealed(5));
    page(1, new ChunkHandle(9), ReportPage.END);
    assertThat(reports.isComplete(A)).isFalse();
    page(1, new ChunkHandle(5), ReportPage.END, sealed(8));
    beat(A, 1);
    assertThat(reports.isComplete(A)).isTrue();
    assertThat(reports.request(A)).isEmpty();
    assertThat(map.countAt(A)).isEqualTo(2);
  }

  @Test
  void replicasOfALostDiskAreRemovedInBoundedSteps() {
    page(1, ReportPage.START, ReportPage.END);
    IntStream.rangeClosed(1, 20_000).forEach(handle -> map.put(A, List.of(sealed(handle))));
    beat(A, 2);
    while (!reports.isComplete(A)) {
      int before = map.countAt(A);
      page(2, reports.request(A).orElseThrow().after(), ReportPage.END, sealed(19_999));
      assertThat(before - map.countAt(A)).isBetween(1, 2 * FullReports.MAX_PAGE);
    }
    assertThat(map.at(A, ReportPage.START, 5)).containsExactly(new ChunkHandle(19_999));
  }
}
