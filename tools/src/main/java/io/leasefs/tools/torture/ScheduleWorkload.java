package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.Snapshots;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.torture.Workload.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Waits for the masters to take and expire scheduled snapshots, and to write a backup. */
public final class ScheduleWorkload implements Workload {
  /** The first snapshot serves both tiers, so it must outlive those that follow it. */
  private static final SnapshotTiers TIERS =
      SnapshotTiers.of(new SnapshotSchedule(1_000, 2_000), new SnapshotSchedule(60_000, 3_600_000));

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final int FILE_BYTES = 16 << 10;

  private final LeaseFs admin;
  private final Upgrade upgrade;

  ScheduleWorkload(Clients clients, Upgrade upgrade) {
    this.admin = clients.admin();
    this.upgrade = upgrade;
  }

  /** Gives each master a directory for scheduled backups. */
  public static MiniConfig withBackups(MiniConfig config) {
    Map<String, List<String>> all = new HashMap<>(config.ownFlags());
    for (String master : config.masterNames()) {
      List<String> flags = new ArrayList<>(all.getOrDefault(master, List.of()));
      String directory = config.folder().resolve("backups").resolve(master).toString();
      flags.addAll(
          List.of("--backup-dir", directory, "--backup-interval", "20s", "--backup-keep", "2"));
      all.put(master, flags);
    }
    return config.withOwnFlags(all);
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("scheduled-snapshot", this::takeAndExpire),
        new Step(
            "scheduled-backup",
            _ -> Waiting.require(LIMIT, this::hasBackup, "still waiting for a backup")));
  }

  private void takeAndExpire(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    String file = directory.newFile(FILE_BYTES);
    Snapshots snapshots = directory.client().snapshots();
    String root = directory.root();
    try {
      long begunNanos = System.nanoTime();
      snapshots.setTiers(root, TIERS);
      Set<String> seen = new HashSet<>();
      Set<String> seenFirst = new HashSet<>();
      Waiting.require(
          LIMIT,
          () -> {
            List<String> names = snapshots.list(root).stream().map(SnapshotStatus::name).toList();
            if (seen.isEmpty()) {
              seenFirst.addAll(names);
            }
            seen.addAll(names);
            return seen.size() > names.size();
          },
          "still waiting for an expiry");
      // The first snapshot stays, so the one that has expired was taken after the call above.
      Violation.unless(
          System.nanoTime() - begunNanos >= TIERS.tiers().getFirst().expiryMillis() * 1_000_000,
          "a snapshot has expired before the cluster had run for its time");
      snapshots.clearSchedule(root);
      List<SnapshotStatus> kept = snapshots.list(root);
      Violation.unless(!kept.isEmpty(), "the newest snapshot has expired");
      Violation.unless(
          kept.stream().anyMatch(one -> seenFirst.contains(one.name())),
          "the first snapshot has expired before its longest tier allows");
      String saved = kept.getLast().path() + "/" + file;
      Violation.unless(
          Observer.readBytes(admin, saved)
              .equals(Objects.requireNonNull(directory.expected().files().get(file))),
          saved + " differs from its source");
    } finally {
      Waiting.retryRun(() -> snapshots.clearSchedule(root));
      CheckedDirectory.deleteSnapshots(directory.client(), root);
    }
  }

  private boolean hasBackup() {
    return LeaseFs.join(admin.admin().masters().list()).stream()
        .anyMatch(master -> master.backups().newestMillis() > 0);
  }
}
