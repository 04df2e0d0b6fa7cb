package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.Snapshots;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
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
import java.util.function.BooleanSupplier;

/** Waits for the masters to take and expire scheduled snapshots, and to write a backup. */
public final class ScheduleWorkload implements Workload {
  static final String NAME = "schedules";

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
        new Step("scheduled-backup", _ -> await("a backup", this::hasBackup)));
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
      await(
          "an expiry",
          () -> {
            List<String> names = snapshots.list(root).stream().map(SnapshotStatus::name).toList();
            if (seen.isEmpty()) {
              seenFirst.addAll(names);
            }
            seen.addAll(names);
            return seen.size() > names.size();
          });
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

  private static void await(String what, BooleanSupplier condition) throws InterruptedException {
    if (!Waiting.until(LIMIT, condition)) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "still waiting for " + what);
    }
  }
}
