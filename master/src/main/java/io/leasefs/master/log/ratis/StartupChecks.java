package io.leasefs.master.log.ratis;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.disk.Errno;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;

/** Finds and explains the reasons why a log must not be opened. */
final class StartupChecks {
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");

  private StartupChecks() {}

  /** Ratis prefers the group stored in the log and would ignore a different {@code --peers}. */
  static void checkPeers(RatisSettings settings, Collection<RaftPeer> stored) {
    Map<String, String> logged = new TreeMap<>();
    stored.forEach(peer -> logged.put(peer.getId().toString(), peer.getAddress()));
    Map<String, String> configured = new TreeMap<>();
    settings.peers().forEach((id, address) -> configured.put(id.name(), address.toString()));
    // Nobody connects to a single master's log, so its address may change.
    if (settings.isAlone()
        ? logged.keySet().equals(configured.keySet())
        : logged.equals(configured)) {
      return;
    }
    throw new LeaseFsException(
        ErrorCode.INVALID_ARGUMENT,
        "--peers does not match the log in "
            + settings.folder()
            + ", which belongs to "
            + (logged.size() == 1 ? "a single master" : "the masters " + logged),
        "the masters of an existing cluster cannot be changed; start "
            + (logged.size() == 1 ? "without --peers" : "with those masters in --peers"));
  }

  /**
   * The checkpoint must reach up to where the log begins. Ratis itself would look for the entries
   * in between for ever. And the log of a master that is alone must reach up to its checkpoint,
   * which was made of fsynced entries: else its end is lost, with whatever was acknowledged there.
   * One of several may have its checkpoint from the leader.
   */
  static void checkComplete(RatisSettings settings) throws IOException {
    long begins = Long.MAX_VALUE;
    long ends = -1;
    long covered = -1;
    try (Stream<Path> files = Files.walk(settings.folder())) {
      for (Path file : (Iterable<Path>) files::iterator) {
        String name = String.valueOf(file.getFileName());
        if (!Files.isReadable(file) || (Files.isDirectory(file) && !Files.isWritable(file))) {
          // Ratis would report this without the reason.
          throw new AccessDeniedException(file.toString());
        }
        Matcher segment = SEGMENT.matcher(name);
        Matcher checkpoint = CheckpointStore.NAME.matcher(name);
        if (segment.matches()) {
          begins = Math.min(begins, Long.parseLong(segment.group(1)));
          ends = Math.max(ends, lastEntry(file, segment));
        } else if (checkpoint.matches()) {
          covered = Math.max(covered, Long.parseLong(checkpoint.group(2)));
        }
      }
    }
    if (begins != Long.MAX_VALUE && begins > covered + 1) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "it begins at entry " + begins + ", and no checkpoint reaches up to there");
    }
    if (settings.isAlone() && begins != Long.MAX_VALUE && ends < covered) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "it is cut off before entry " + (ends + 1) + ", and its checkpoint is of " + covered);
    }
  }

  /** A damaged segment may reach anywhere: it is refused for its damage. */
  private static long lastEntry(Path segment, Matcher name) throws IOException {
    if (name.group(2) != null) {
      return Long.parseLong(name.group(2));
    }
    OptionalInt entries = TornTail.entries(Files.readAllBytes(segment));
    return entries.isEmpty()
        ? Long.MAX_VALUE
        : Long.parseLong(name.group(1)) + entries.getAsInt() - 1;
  }

  /** One clear line for what kept the log from opening. */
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
            root instanceof EOFException ? "a file of it ends too early" : root.toString());
    if (root instanceof BindException) {
      return new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "the log's address " + settings.peers().get(settings.self()) + " cannot be used: " + why,
          "choose another port",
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
          "stop that process, or choose another folder",
          failure);
    }
    if (why.contains("NO_SPACE") || Errno.isDiskFull(failure)) {
      return new LeaseFsException(
          ErrorCode.NO_SPACE,
          "operation log in " + settings.folder() + ": no space left on its disk",
          "free some space and start again: the log is whole, restore nothing",
          failure);
    }
    return new LeaseFsException(
        ErrorCode.CORRUPT,
        "operation log in " + settings.folder() + " cannot be read: " + why,
        "nothing was changed; restore this folder from a backup",
        failure);
  }
}
