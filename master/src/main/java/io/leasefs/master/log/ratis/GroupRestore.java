package io.leasefs.master.log.ratis;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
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

  private static final long MAX_SKEW_MILLIS = 60_000;

  private GroupRestore() {}

  /** Restores a backup file, unless any master has a log. */
  public static void fromFile(RatisSettings settings, Path file) throws IOException {
    if (hasEntries(settings.folder())) {
      decline("this master has a log");
    } else if (awaitPeersWithoutLogs(settings)) {
      replaceLog(settings, file);
    }
  }

  /**
   * Restores what this master has logged. Does not repeat that before another master has joined.
   */
  public static void fromOwnLog(RatisSettings settings) throws IOException {
    Path folder = settings.folder();
    Path backup = folder.resolve(OWN_BACKUP);
    if (Files.exists(backup) && Backups.isRestoredFrom(backup, folder) && isOnlyMember(folder)) {
      decline("it was done earlier, and no other master has joined since");
    } else if (!hasEntries(folder) && !Files.exists(backup)) {
      decline("this master has no log, and 'restore' names no backup");
    } else if (awaitPeersWithoutLogs(settings)) {
      if (hasEntries(folder)) {
        backUp(folder, backup);
      }
      replaceLog(settings, backup);
    }
  }

  /** Call it at a start without a restore. It deletes the backup of an earlier one. */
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

  /** Reads Ratis' copy of the latest configuration that this master has applied. */
  private static boolean isOnlyMember(Path folder) throws IOException {
    Path file = LogDirectory.current(folder).resolve("raft-meta.conf");
    return Files.exists(file)
        && LogEntryProto.parseFrom(Files.readAllBytes(file)).getConfigurationEntry().getPeersCount()
            == 1;
  }

  /**
   * Returns false as soon as a usual start can be of use. A master with a log can vote with any
   * peer that has one, but an empty master needs a leader.
   */
  private static boolean awaitPeersWithoutLogs(RatisSettings settings) throws IOException {
    boolean canVote = hasEntries(settings.folder());
    try (PeerSurvey survey = new PeerSurvey(settings)) {
      String reported = "";
      while (true) {
        List<PeerStatus> known = survey.poll();
        Optional<PeerStatus> survivor = known.stream().filter(PeerStatus::hasLog).findFirst();
        String obstacle = "";
        if (survivor.isPresent()) {
          obstacle = survivor.get().id() + " has a log";
          if (canVote || known.stream().anyMatch(peer -> !peer.addresses().members().isEmpty())) {
            decline(obstacle);
            return false;
          }
        } else if (survey.allLackLogs(known) && !survey.hasFailures()) {
          if (isClockPlausible(System.currentTimeMillis(), known)) {
            return true;
          }
          obstacle =
              "this master's clock differs from all others by over a minute; correct the clocks";
        } else if (survey.shouldWarn()) {
          logger.warn("the restore waits until all other masters run without a log {}", survey);
        }
        if (!obstacle.isEmpty() && (!obstacle.equals(reported) || survey.shouldWarn())) {
          reported = obstacle;
          logger.warn("not restoring yet reason=\"{}\"", obstacle);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the other masters", e);
    }
  }

  /** The restored term follows the clock. One peer that agrees is enough; old ones report none. */
  static boolean isClockPlausible(long wallMillis, List<PeerStatus> peers) {
    return peers.stream()
            .filter(peer -> peer.wallMillis() != 0)
            .mapToLong(peer -> Math.abs(peer.wallMillis() - wallMillis))
            .min()
            .orElse(0)
        <= MAX_SKEW_MILLIS;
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
