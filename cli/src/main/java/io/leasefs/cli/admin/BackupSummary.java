package io.leasefs.cli.admin;

import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.config.DurationText;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What {@code status} says about the master that has the newest scheduled backup. */
record BackupSummary(MasterStatus master, long wallMillis) {
  /** Empty if no master has a schedule. */
  static Optional<BackupSummary> of(List<MasterStatus> masters) {
    return masters.stream()
        .filter(master -> master.backups().intervalMillis() > 0)
        .max(Comparator.comparingLong(master -> master.backups().newestMillis()))
        .map(master -> new BackupSummary(master, System.currentTimeMillis()));
  }

  Optional<Long> ageMillis() {
    long newest = master.backups().newestMillis();
    return newest == 0 ? Optional.empty() : Optional.of(Math.max(0, wallMillis - newest));
  }

  String text() {
    return "backup   "
        + ageMillis()
            .map(age -> DurationText.approximate(age * 1_000_000) + " old, on " + master.id())
            .orElse("none yet")
        + (master.backups().isOverdue(wallMillis) ? "; overdue: see the leader's log" : "");
  }
}
