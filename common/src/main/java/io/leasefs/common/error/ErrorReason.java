package io.leasefs.common.error;

import com.google.common.base.Enums;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A specific cause of a failure, for callers that need more than its {@link ErrorCode}.
 *
 * <p>Failed RPCs, refused frames, logged results and batch results carry the reason by name. Some
 * stored results have only a code and a message, from which {@link #decode} recovers it, so neither
 * names nor texts may change.
 */
public enum ErrorReason {
  /** The error code says all that is known. */
  UNSPECIFIED,

  /** No master answered within the timeout. Raised only by the client itself. */
  MASTER_UNANSWERED,

  /** The master has answered that the change waits for a chunk. It is carried only by name. */
  WAITING_FOR_CHUNK,

  /**
   * A small file was stored with other settings than its directory's file defaults. It is carried
   * only by name.
   */
  OTHER_FILE_DEFAULTS,

  /** An administrator has evicted this client. It is carried only by name. */
  CLIENT_EVICTED,
  /**
   * A power failure has taken acknowledged writes that were not synced. The code is
   * OUTCOME_UNKNOWN.
   */
  WRITES_LOST,

  /** Too few masters are up to elect a leader. */
  NO_QUORUM(ErrorCode.NOT_LEADER, "no quorum", String::startsWith),

  /** The client must get a new access token and try again. */
  STALE_TOKEN(
      ErrorCode.BUSY, "the access token has expired or its key is unknown here", String::contains),

  /** A frame has the sequence number of a different mutation. */
  SEQUENCE_REUSED(ErrorCode.INVALID_ARGUMENT, " was another mutation", String::endsWith),

  /** The path does not exist. */
  NO_SUCH_PATH(ErrorCode.NOT_FOUND, ": no such file or directory", String::endsWith),

  /** The directory in which the path would be created does not exist. */
  NO_PARENT(ErrorCode.NOT_FOUND, ": parent directory does not exist", String::endsWith),

  /** The caller may not create or remove entries in the root directory. */
  ROOT_NOT_WRITABLE(ErrorCode.PERMISSION, "needs -w- on / (", String::contains),

  /** A quota has no room for the full capacity of an open chunk. */
  OPEN_CHUNK_QUOTA(
      ErrorCode.QUOTA_EXCEEDED,
      " (a chunk counts at its full size while it is open)",
      String::endsWith),

  /** The target of a conditional put or rename is another file, or its content has changed. */
  CONDITION_FAILED(
      ErrorCode.ALREADY_EXISTS, ": is not the expected version of the file", String::endsWith),

  /** The file has no extended attribute of that name. */
  NO_SUCH_XATTR(ErrorCode.NOT_FOUND, ": no such extended attribute", String::endsWith),

  /** The extended attributes of a file would exceed their limit. */
  XATTRS_TOO_LARGE(
      ErrorCode.INVALID_ARGUMENT, "the extended attributes are too large", String::startsWith),

  /** The operation needs the content of a regular file. */
  IS_A_SYMLINK(ErrorCode.INVALID_ARGUMENT, ": is a symbolic link", String::endsWith),

  /** The path is in a snapshot, which cannot be changed. */
  READ_ONLY_SNAPSHOT(ErrorCode.PERMISSION, ": snapshots are read-only", String::endsWith),

  /** The path is in a mirror's standby, or in a source that is frozen or has no site lease. */
  READ_ONLY_MIRROR(ErrorCode.PERMISSION, ": is read-only, because ", String::contains),

  /** A restore from a backup has stopped the directory's mirror. */
  MIRROR_RESTORED(
      ErrorCode.INVALID_ARGUMENT,
      ": the mirror has stopped, because this cluster was restored from a backup",
      String::endsWith),

  /** A chunk of the source is shared by too many files. Its data can still be copied. */
  CLONE_LIMIT(
      ErrorCode.QUOTA_EXCEEDED, " clones and snapshots; copy its data instead", String::endsWith),
  /**
   * The request would delete a locked snapshot, or remove or weaken a locked schedule. The code is
   * NOT_EMPTY if it would do so by deleting a directory, and otherwise PERMISSION.
   */
  SNAPSHOT_LOCKED,

  /** A retention or a legal hold forbids the change. The code is PERMISSION. */
  OBJECT_LOCKED,

  /** The leader's settings do not allow this user, or this lock. The code is PERMISSION. */
  LOCK_NOT_ALLOWED,

  /** A bucket without object lock has no locks. The code is INVALID_ARGUMENT. */
  NO_OBJECT_LOCK,

  /** A bucket cannot have this combination of settings. The code is INVALID_ARGUMENT. */
  VERSIONING_STATE,

  /**
   * A move would lose versions or avoid a lock, so the caller must copy and then delete the
   * original. The code is INVALID_ARGUMENT.
   */
  MUST_COPY,

  /** A tree in a versioned bucket is too large for one step. The client deletes it in parts. */
  TREE_TOO_LARGE,

  /** A versioned bucket still has a file, an old version or a marker. The code is NOT_EMPTY. */
  HAS_VERSIONS,

  /** The key has no version with that id. The code is NOT_FOUND. */
  NO_SUCH_VERSION,

  /** The file has as many names as it may have. */
  LINK_LIMIT(ErrorCode.QUOTA_EXCEEDED, ": has too many hard links", String::endsWith),
  /**
   * The request waits for a live holder to return a delegation. The master bounds that wait, so the
   * client's timeout starts again. It is carried only by name.
   */
  WAITING_FOR_DELEGATION,
  /** Like {@link #WAITING_FOR_DELEGATION}, for a copy or other long work that makes progress. */
  WAITING_FOR_COPY,

  /**
   * The master's heap is full, as opposed to the disks. A stored result has it only as text,
   * because release 0.7 cannot read a checkpoint that names it.
   */
  HEAP_FULL(ErrorCode.NO_SPACE, "the master's heap is nearly full", String::startsWith),

  /** The request needs a higher feature level, or an RPC that the server does not offer. */
  UNSUPPORTED(ErrorCode.INVALID_ARGUMENT, "feature level ", String::startsWith);

  private final @Nullable ErrorCode code;
  private final String text;

  @SuppressWarnings("ImmutableEnumChecker") // The predicates have no state.
  private final BiPredicate<String, String> matches;

  ErrorReason() {
    this(null, "", (message, text) -> false);
  }

  ErrorReason(@Nullable ErrorCode code, String text, BiPredicate<String, String> matches) {
    this.code = code;
    this.text = text;
    this.matches = matches;
  }

  /** Returns the part of a message that identifies this reason; empty if it has none. */
  public String text() {
    return text;
  }

  /** Returns the failure of a path, for a reason whose text follows a path. */
  public LeaseFsException at(String path) {
    return new LeaseFsException(Objects.requireNonNull(code), this, path, path + text, null, null);
  }

  /** Whether a failure with this code can have this reason. */
  boolean appliesTo(ErrorCode other) {
    return code == null || code == other;
  }

  /** Whether this is the message with which every release denies a whole RPC to a caller. */
  public static boolean deniesMethod(String message) {
    return message.matches("\\w+ \\S+ may not call \\w+");
  }

  /** Returns the reason with this name. Without a known name, it is taken from the message. */
  public static ErrorReason decode(String name, ErrorCode code, String message) {
    return Enums.getIfPresent(ErrorReason.class, name).or(() -> decode(code, message));
  }

  /** Returns the reason of a failure that arrived as a code and a message. */
  public static ErrorReason decode(ErrorCode code, String message) {
    for (ErrorReason reason : values()) {
      if (reason.code == code && reason.matches.test(message, reason.text)) {
        return reason;
      }
    }
    return UNSPECIFIED;
  }
}
