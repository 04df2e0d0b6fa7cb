package io.leasefs.master.log.ratis;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns one master of a group into a restored group of one, which the others then join. It acts
 * only when all other masters say that they have no log, so it never replaces a working group. Call
 * it before the log is opened, with exclusive use of the directory. Blocks.
 */
public final class GroupRestore {
  private static final Logger logger = LoggerFactory.getLogger(GroupRestore.class);

  /** Made from this master's log. It lets a restart resume the restore, or see that it is done. */
  private static final String OWN_BACKUP = "survivor.backup";

  private GroupRestore() {}

  /** Restores a backup file, unless any master has a log. */
  public static void fromFile(RatisSettings settings, Path file) throws IOException {
    if (hasEntries(settings.folder())) {
      decline("this master has a log");
    } else if (awaitPeersWithoutLogs(settings)) {
      replaceLog(settings, file);
    }
  }

  /** Restores what this master has logged. Does so only once, until {@link #finish}. */
  public static void fromOwnLog(RatisSettings settings) throws IOException {
    Path folder = settings.folder();
    Path backup = folder.resolve(OWN_BACKUP);
    if (Files.exists(backup) && Backups.isRestoredFrom(backup, folder)) {
      decline("it was done earlier; for another restore, first start once without the setting");
    } else if (!hasEntries(folder) && !Files.exists(backup)) {
      decline("this master has no log, and 'restore' names no backup");
    } else if (awaitPeersWithoutLogs(settings)) {
      if (hasEntries(folder)) {
        backUp(folder, backup);
      }
      replaceLog(settings, backup);
    }
  }

  /** Call it at a start without a restore. It allows a later one. */
  public static void finish(Path folder) throws IOException {
    if (LogDirectory.hasLog(folder) && Files.exists(folder.resolve(OWN_BACKUP))) {
      Files.delete(folder.resolve(OWN_BACKUP));
    }
  }

  private static boolean hasEntries(Path folder) throws IOException {
    if (!LogDirectory.hasLog(folder)) {
      return false;
    }
    InterruptedInstallation.restoreCheckpoints(folder);
    LogExtent log = LogExtent.read(folder);
    return log.ends() >= 0 || log.covered() >= 0;
  }

  /** Returns false as soon as a peer has a log. */
  private static boolean awaitPeersWithoutLogs(RatisSettings settings) throws IOException {
    try (PeerSurvey survey = new PeerSurvey(settings)) {
      while (true) {
        List<PeerStatus> known = survey.poll();
        Optional<PeerStatus> survivor = known.stream().filter(PeerStatus::hasLog).findFirst();
        if (survivor.isPresent()) {
          decline(survivor.get().id() + " has a log");
          return false;
        }
        if (survey.allLackLogs(known) && !survey.hasFailures()) {
          return true;
        }
        if (survey.shouldWarn()) {
          logger.warn("the restore waits until all other masters run without a log {}", survey);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the other masters", e);
    }
  }

  private static void backUp(Path folder, Path backup) throws IOException {
    OfflineReplay replay = OfflineReplay.of(folder);
    if (replay.damage().isPresent()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          replay.damage().get(),
          "restore a backup; "
              + Backups.FROM_DIRECTORY
              + " with --salvage makes one from what is intact");
    }
    var _ = replay.writeBackup(backup);
    CheckpointStore.force(folder);
  }

  private static void replaceLog(RatisSettings settings, Path backup) throws IOException {
    Path folder = settings.folder();
    if (LogDirectory.hasLog(folder)) {
      Path kept = Files.createTempDirectory(folder, "before-restore-");
      Files.move(
          LogDirectory.group(folder), LogDirectory.group(kept), StandardCopyOption.ATOMIC_MOVE);
      logger.info("the log from before the restore is kept directory={}", kept);
    }
    Backups.restore(backup, settings.self(), folder);
  }

  private static void decline(String reason) {
    logger.warn(
        "not restoring; remove or correct the setting 'restore.master' reason=\"{}\"", reason);
  }
}
