package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.disk.Errno;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.net.UnknownHostException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and explains the reasons why a log must not be opened. */
final class StartupChecks {
  private static final Logger logger = LoggerFactory.getLogger(StartupChecks.class);

  private StartupChecks() {}

  /** The log decides who is a member; {@code --peers} supplies addresses. */
  static void checkPeers(RatisSettings settings, Map<ServerId, ServerAddress> members) {
    if (settings.isAlone() && !members.keySet().equals(settings.peers().keySet())) {
      throw invalid(
          "the log in " + settings.folder() + " belongs to the masters " + members,
          "list them in --peers; if a majority of them is lost for good, save this master's metadata with "
              + Backups.FROM_DIRECTORY
              + " and restore that file");
    }
    settings
        .peers()
        .forEach((id, address) -> {
          if (!members.containsKey(id)
              && (id.equals(settings.self()) || members.containsKey(settings.self()))) {
            logger.warn(
                "{} is in --peers but not a member; add it with 'leasefs masters add {}={}'",
                id,
                id,
                address);
          }
        });
  }

  /**
   * Checks that no entries are missing. The checkpoint must reach the start of the log, or Ratis
   * would look for the entries in between forever. A single master's log must also reach its
   * checkpoint, which was made from fsynced entries; otherwise its tail, with any acknowledged
   * changes, has been lost. A member of a group is exempt, because its checkpoint may have come
   * from the leader.
   *
   * @return whether there is any entry or checkpoint
   */
  static boolean checkComplete(RatisSettings settings) throws IOException {
    List<Path> files = LogDirectory.files(settings.folder());
    checkAccess(settings.folder());
    for (Path file : files) {
      checkAccess(file);
    }
    LogExtent log = LogExtent.read(settings.folder());
    if (!log.segments().isEmpty() && log.begins() > log.covered() + 1) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "it begins at entry " + log.begins() + ", and no checkpoint covers the earlier entries");
    }
    if (settings.isAlone() && log.endsBeforeCheckpoint()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "it is cut off before entry "
              + (log.ends() + 1)
              + ", and its checkpoint is at entry "
              + log.covered());
    }
    return log.ends() >= 0 || log.covered() >= 0;
  }

  /** Ratis would report this without the reason. */
  private static void checkAccess(Path file) throws AccessDeniedException {
    if (!Files.isReadable(file) || (Files.isDirectory(file) && !Files.isWritable(file))) {
      throw new AccessDeniedException(file.toString());
    }
  }

  /** What to do about a corrupt log or checkpoint. */
  static String repairHint(RatisSettings settings) {
    return "nothing was changed; "
        + (settings.isAlone()
            ? "restore this directory from a backup"
            : "if the other masters have a leader, start this one with an empty data directory;"
                + " otherwise restore from a backup")
        + "; "
        + Backups.FROM_DIRECTORY
        + " can make one from what is still intact";
  }

  /** Converts a failure to open the log into a one-line error with a hint. */
  static LeaseFsException refusal(RatisSettings settings, Exception failure) {
    if (failure instanceof LeaseFsException explained
        && explained.code() == ErrorCode.INVALID_ARGUMENT) {
      return explained;
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      if (root instanceof BindException || root instanceof LeaseFsException) {
        break;
      }
      root = root.getCause();
    }
    String why =
        Objects.requireNonNullElse(
            root.getMessage(),
            root instanceof EOFException ? "one of its files ends too early" : root.toString());
    if (root instanceof BindException
        || root instanceof UnknownHostException
        || String.valueOf(failure.getMessage()).startsWith("Failed to bind")) {
      return new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "the log's address " + settings.listen() + " cannot be used: " + why,
          "check --peers and --listen-raft",
          failure);
    }
    if (Errno.isLimitReached(failure) || root instanceof OutOfMemoryError) {
      return new LeaseFsException(
          ErrorCode.BUSY,
          "operation log in " + settings.folder() + " cannot be opened: " + why,
          "raise that limit and start again; the log is intact",
          failure);
    }
    if (root instanceof AccessDeniedException) {
      return new LeaseFsException(
          ErrorCode.PERMISSION,
          "operation log in " + settings.folder() + ": permission denied: " + why,
          "give this user read and write access and start again; the log is intact",
          failure);
    }
    if (root instanceof OverlappingFileLockException
        || why.contains("locked")
        || why.contains("lock ")) {
      return new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "operation log in " + settings.folder() + ": in use by another process: " + why,
          "stop that process, or choose another directory",
          failure);
    }
    if (why.contains("NO_SPACE") || Errno.isDiskFull(failure)) {
      return new LeaseFsException(
          ErrorCode.NO_SPACE,
          "operation log in " + settings.folder() + ": no space left on its disk",
          "free some space and start again: the log is intact and needs no restore",
          failure);
    }
    return new LeaseFsException(
        ErrorCode.CORRUPT,
        "operation log in " + settings.folder() + " cannot be read: " + why,
        repairHint(settings),
        failure);
  }
}
