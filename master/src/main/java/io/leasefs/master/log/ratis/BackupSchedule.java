package io.leasefs.master.log.ratis;

import com.google.common.base.Throwables;
import io.leasefs.common.api.MastersApi.BackupStatus;
import io.leasefs.common.config.PrivateDirectories;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a backup whenever this master leads and its newest one is an interval old. Not thread-safe.
 */
public final class BackupSchedule {
  private static final Logger logger = LoggerFactory.getLogger(BackupSchedule.class);
  private static final Duration RETRY_AFTER = Duration.ofMinutes(5);
  private static final Set<ErrorCode> LEADER_CHANGES =
      Set.of(ErrorCode.NOT_LEADER, ErrorCode.STARTING, ErrorCode.OUTCOME_UNKNOWN);

  /** Where backups go, how often, and how many are kept. */
  public record Settings(String directory, Duration interval, int keep) {}

  private final Settings settings;
  private final MasterGroup group;
  private @Nullable BackupDirectory backups;
  private Instant newest = Instant.EPOCH;
  private Instant verified = Instant.EPOCH;
  private Instant failed = Instant.EPOCH;
  private String failure = "";

  /** Does not touch the directory, so that a broken one cannot keep the master from starting. */
  public BackupSchedule(Settings settings, MasterGroup group) {
    this.settings = settings;
    this.group = group;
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
      if (!isRecent(verified, now) || !failure.isEmpty()) {
        requireWritable(Path.of(settings.directory()));
        directory.expireVerdicts();
        prune(directory, now);
      }
      if (serving && !isRecent(newest, now)) {
        directory.write(group.api(Endpoints::internal), now);
        prune(directory, now);
      }
      failure = "";
    } catch (IOException | RuntimeException e) {
      failed = now;
      failure = describe(e);
      logger.error(
          "scheduled backup failed directory={} reason=\"{}\"",
          settings.directory(),
          Causes.describe(e));
    }
    report();
  }

  /**
   * The text for the status, which every user may read. It is empty if the backup was only
   * interrupted by a change of leader, because the new leader takes its own.
   */
  static String describe(Throwable failure) {
    for (Throwable cause : Throwables.getCausalChain(failure)) {
      if (cause instanceof FileSystemException) {
        return "the directory cannot be written; check the setting backup.dir";
      }
      if (cause instanceof LeaseFsException known && LEADER_CHANGES.contains(known.code())) {
        return "";
      }
    }
    return "its log gives the reason";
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
    group.reportBackups(
        new BackupStatus(settings.interval().toMillis(), newest.toEpochMilli(), failure));
  }

  private static void requireWritable(Path directory) throws IOException {
    if (!Files.isWritable(PrivateDirectories.create(directory))) {
      throw new AccessDeniedException(directory.toString());
    }
  }
}
