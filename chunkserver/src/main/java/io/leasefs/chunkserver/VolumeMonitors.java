package io.leasefs.chunkserver;

import io.leasefs.chunkserver.session.SessionEvent;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.volume.DiskAdministration;
import io.leasefs.chunkserver.volume.RetrySchedule;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.DiskId;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a {@link VolumeMonitor} for each disk as disks are added and removed. Thread-safe. */
final class VolumeMonitors implements DiskAdministration.Listener {
  private static final Logger logger = LoggerFactory.getLogger(VolumeMonitors.class);

  private record Unopened(DiskId disk, String path, RetrySchedule retries) {
    DiskReport report() {
      return new DiskReport(
          disk,
          0,
          0,
          /* full= */ true,
          /* stalled= */ false,
          DiskDetails.unopened(path, "missing or broken at start"));
    }
  }

  private final ReplicaTable table;
  private final Function<ChunkStore, VolumeMonitor> factory;
  private final Consumer<SessionEvent> session;
  private final List<VolumeMonitor> monitors = new CopyOnWriteArrayList<>();
  private final List<Unopened> unopened = new CopyOnWriteArrayList<>();
  private volatile boolean scrubbing;

  VolumeMonitors(
      VolumeSet volumes,
      ReplicaTable table,
      Function<ChunkStore, VolumeMonitor> factory,
      Consumer<SessionEvent> session) {
    this.table = table;
    this.factory = factory;
    this.session = session;
    volumes.all().forEach(volume -> monitors.add(factory.apply(volume)));
    volumes
        .known()
        .paths()
        .forEach((disk, path) -> {
          if (!volumes.diskIds().contains(disk)) {
            unopened.add(new Unopened(disk, path, new RetrySchedule()));
          }
        });
  }

  List<VolumeMonitor> all() {
    return Collections.unmodifiableList(monitors);
  }

  List<DiskReport> reports() {
    return Stream.concat(
            monitors.stream().map(VolumeMonitor::report), unopened.stream().map(Unopened::report))
        .toList();
  }

  void tick(VolumeRecovery recovery) {
    for (VolumeMonitor monitor : monitors) {
      monitor.retry(recovery, () -> enteredService(monitor));
      monitor.tick(this::report);
    }
    for (Unopened one : unopened) {
      if (one.retries.tickOutOfService(table.isServing())) {
        var _ =
            recovery
                .open(one.disk)
                .whenComplete((_, failure) -> {
                  one.retries.attemptEnded();
                  if (failure != null) {
                    logger.warn(
                        "disk stays out of service disk={} reason=\"{}\"",
                        one.disk,
                        Causes.describe(failure));
                  }
                });
      }
    }
  }

  void startScrubbing() {
    scrubbing = true;
    monitors.forEach(monitor -> monitor.scrubs().resume());
  }

  @Override
  public void added(ChunkStore volume) {
    VolumeMonitor monitor = factory.apply(volume);
    if (volume.health().failure().isPresent()) {
      monitor.addedOutOfService();
    }
    unopened.removeIf(one -> one.disk.equals(volume.diskId()));
    monitors.add(monitor);
    enteredService(monitor);
  }

  private void enteredService(VolumeMonitor monitor) {
    if (scrubbing) {
      monitor.scrubs().resume();
    }
    report();
  }

  @Override
  public void removed(DiskId disk, Optional<ChunkStore> volume) {
    for (VolumeMonitor monitor : monitors) {
      if (monitor.diskId().equals(disk)) {
        monitor.stop();
      }
    }
    monitors.removeIf(monitor -> monitor.diskId().equals(disk));
    unopened.removeIf(one -> one.disk.equals(disk));
    volume.ifPresent(table::unloadAll);
    report();
    session.accept(new SessionEvent.InventoryChanged());
  }

  private void report() {
    session.accept(new SessionEvent.Disks(reports()));
  }
}
