package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.model.Endpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a backup whenever this master leads and its newest one is an interval old. Not thread-safe.
 */
public final class BackupSchedule {
  private static final Logger logger = LoggerFactory.getLogger(BackupSchedule.class);
  private static final Duration RETRY_AFTER = Duration.ofMinutes(5);

  /** Where backups go, how often, and how many are kept. */
  public record Settings(String directory, Duration interval, int keep) {}

  private final Settings settings;
  private final MasterGroup group;
  private @Nullable BackupDirectory backups;
  private Instant newest = Instant.EPOCH;
  private Instant verified = Instant.EPOCH;
  private Instant failed = Instant.EPOCH;

  /** Throws INVALID_ARGUMENT if the directory cannot be written. */
  public BackupSchedule(Settings settings, MasterGroup group) {
    this.settings = settings;
    this.group = group;
    if (!isWritable(Path.of(settings.directory()))) {
      throw invalid(
          "--backup-dir: cannot write to " + settings.directory(),
          "name a directory that this user may create or write");
    }
    report();
  }

  /**
   * Does what is due, and blocks meanwhile.
   *
   * @param serving whether this master leads with a complete log
   */
  public void tick(Instant now, String cluster, boolean serving) {
    if (isRecent(failed, now) && now.isBefore(failed.plus(RETRY_AFTER))) {
      return;
    }
    if (backups == null) {
      backups = new BackupDirectory(Path.of(settings.directory()), cluster);
    }
    BackupDirectory directory = backups;
    try {
      if (!isRecent(verified, now)) {
        directory.expireVerdicts();
        prune(directory, now);
      }
      if (serving && !isRecent(newest, now)) {
        directory.write(group.api(Endpoints::internal), now);
        prune(directory, now);
      }
    } catch (IOException | RuntimeException e) {
      failed = now;
      logger.error(
          "scheduled backup failed directory={} reason=\"{}\"", settings.directory(), e.toString());
    }
  }

  private boolean isRecent(Instant time, Instant now) {
    return !now.isBefore(time) && now.isBefore(time.plus(settings.interval()));
  }

  private void prune(BackupDirectory directory, Instant now) throws IOException {
    newest = directory.prune(settings.keep(), now).orElse(Instant.EPOCH);
    verified = now;
    report();
  }

  private void report() {
    group.reportBackups(new BackupStatus(settings.interval().toMillis(), newest.toEpochMilli()));
  }

  private static boolean isWritable(Path directory) {
    try {
      return Files.isWritable(Files.createDirectories(directory));
    } catch (IOException e) {
      return false;
    }
  }
}
