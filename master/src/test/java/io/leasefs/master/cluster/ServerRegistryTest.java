package io.leasefs.master.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerRegistryTest {
  private static final long SECOND = 1_000_000_000;
  private static final ServerId ID = new ServerId("cs1");
  private static final List<DiskId> DISKS = Stream.of("a", "b", "c", "d").map(DiskId::new).toList();

  private final ServerRegistry registry = new ServerRegistry();
  private final ServerRegistry.Server server =
      registry.sync(
          new ServerEntry(
              ID,
              Endpoints.of(ServerAddress.parse("cs1:1")),
              "r1",
              1,
              1,
              "boot",
              DISKS,
              Optional.of(new SessionId(1)),
              false,
              0),
          0);

  @Test
  void similarDisksTakeTurnsAndAFailedOneIsLeftOut() {
    registry.heard(
        ID,
        0,
        List.of(
            new DiskReport(DISKS.get(0), 100, 200, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(1), 95, 200, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(2), 50, 200, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(3), 0, 0, true, true, DiskDetails.UNKNOWN)));
    List<String> chosen = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      chosen.add(requireNonNull(server.nextDisk()).disk().text());
      registry.created(ID, 0);
    }
    assertThat(chosen).containsExactly("a", "b", "a", "b");
    assertThat(DISKS.stream().map(server::diskUsable)).containsExactly(true, true, true, false);
    assertThat(server.disksFailed()).isFalse();
  }

  @Test
  void creationsCountForOneMinute() {
    registry.created(ID, SECOND);
    registry.created(ID, 30 * SECOND);
    assertThat(server.recentCreations(60 * SECOND)).isEqualTo(2);
    assertThat(server.recentCreations(61 * SECOND)).isEqualTo(1);
    assertThat(server.recentCreations(1000 * SECOND)).isZero();
    registry.created(server.id(), 1000 * SECOND);
    assertThat(server.writeLoad(1002 * SECOND)).isEqualTo(4);
    assertThat(server.writeLoad(1003 * SECOND)).isEqualTo(1);
  }

  @Test
  void aNewDiskSharesTheWritesWithThoseThatHaveRoom() {
    long total = 1000L << 30;
    registry.heard(
        ID,
        0,
        List.of(
            new DiskReport(DISKS.get(0), total, total, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(1), total / 5, total, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(2), total / 10, total, false, false, DiskDetails.UNKNOWN),
            new DiskReport(DISKS.get(3), total / 50, total, false, false, DiskDetails.UNKNOWN)));
    StringBuilder chosen = new StringBuilder();
    for (int i = 0; i < 14; i++) {
      chosen.append(requireNonNull(server.nextDisk()).disk().text());
      registry.created(ID, 0);
    }
    assertThat(chosen.toString()).isEqualTo("abcabaa".repeat(2));
  }
}
