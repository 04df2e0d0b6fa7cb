package io.leasefs.master.cluster;

import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.session.MaintenanceTable;
import io.leasefs.master.state.session.ServerEntry;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds the status of a server that is live and in service, unless a test says otherwise. */
public final class FakeStatus {
  static final long NOW = 100_000_000_000L;
  static final long MAINTENANCE_NANOS = 60_000_000_000L;
  static final DiskReport WORKING =
      new DiskReport(new DiskId("a"), 100, 200, false, false, DiskDetails.UNKNOWN);
  public static final DiskReport STALLED =
      new DiskReport(new DiskId("b"), 100, 200, false, true, DiskDetails.UNKNOWN);

  /** This is how a chunkserver reports a disk that has failed since it started. */
  static final DiskReport FAILED =
      new DiskReport(new DiskId("c"), 0, 0, true, true, DiskDetails.UNKNOWN);

  private static final ServerId ID = new ServerId("cs1");
  private static final long ALLOWED_SILENCE_NANOS = 3_000_000_000L;

  public boolean silent;
  public boolean draining;
  public List<DiskReport> disks = List.of(WORKING);
  boolean expired;
  boolean dead;
  boolean inMaintenance;

  public ServerStatus build() {
    ServerRegistry registry = new ServerRegistry();
    ServerRegistry.Server server =
        registry.sync(
            new ServerEntry(
                ID,
                Endpoints.of(ServerAddress.parse("cs1:1")),
                "r1",
                1,
                1,
                "boot",
                disks.stream().map(DiskReport::disk).toList(),
                dead ? Optional.empty() : Optional.of(new SessionId(1)),
                draining,
                0),
            0);
    registry.connected(ID);
    registry.heard(ID, silent ? NOW - ALLOWED_SILENCE_NANOS : NOW, disks);
    MaintenanceTimers maintenance = new MaintenanceTimers();
    if (inMaintenance) {
      maintenance.sync(
          Map.of(ID, new MaintenanceTable.Window(0, MAINTENANCE_NANOS / 1_000_000)), 0, NOW);
    }
    return new ServerStatus(
        server,
        new ServerStatus.Sources(
            () -> NOW, _ -> !expired, _ -> ALLOWED_SILENCE_NANOS, maintenance, new SlowServers()));
  }
}
