package io.leasefs.master.log;

import static java.util.Objects.requireNonNullElse;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * The result of applying an operation, which is the same on every master. A rejection is a normal
 * result. It leaves the state unchanged, except that it may have created the client's session.
 */
public sealed interface OperationResult {
  /** It took effect. */
  record Applied(Value value) implements OperationResult {}

  /**
   * It had no effect.
   *
   * @param path the path that the failure is about, or empty
   */
  record Rejected(ErrorCode code, String message, ErrorReason reason, String path)
      implements OperationResult {
    public Rejected(ErrorCode code, String message) {
      this(code, message, ErrorReason.UNSPECIFIED, "");
    }

    public Rejected(LeaseFsException e) {
      this(
          e.code(),
          requireNonNullElse(e.getMessage(), ""),
          e.reason(),
          requireNonNullElse(e.path(), ""));
    }

    public LeaseFsException toException() {
      return new LeaseFsException(code, reason, path, message, null, null);
    }
  }

  /** Returns the value, or throws the rejection. */
  default Value valueOrThrow() {
    return switch (this) {
      case Applied applied -> applied.value();
      case Rejected rejected -> throw rejected.toException();
    };
  }

  default boolean isApplied() {
    return this instanceof Applied;
  }

  /** The return value of an applied operation. */
  sealed interface Value {}

  /** The result of an operation that returns nothing. */
  enum Done implements Value {
    DONE
  }

  /** The result of RegisterServer or OpenLockSession. */
  record Registered(SessionId session) implements Value {}

  /**
   * The result of CreateFile and OpenForWrite.
   *
   * @param openNumber identifies the opening: the entry's ordinal
   * @param chunk the file's last chunk, if any
   * @param born whether this entry created that chunk
   * @param created the file's status, if this entry created it
   */
  record Opened(
      FileId file,
      SessionId session,
      long openNumber,
      Optional<ChunkHandle> chunk,
      boolean born,
      Optional<FileStatus> created)
      implements Value {}

  /** A file's next chunk, or a spare for it. {@code born} is true if this entry created it. */
  record Added(ChunkHandle chunk, int index, boolean born) implements Value {
    public static Added ofNew(ChunkHandle chunk, int index) {
      return new Added(chunk, index, /* born= */ true);
    }

    public static Added ofExisting(ChunkHandle chunk, int index) {
      return new Added(chunk, index, /* born= */ false);
    }
  }

  /**
   * The result of a change to one file or directory.
   *
   * @param status its status just after the change, which is the reply to the request and to every
   *     retry; empty in results read from a checkpoint older than format 6
   */
  record Touched(FileId file, Optional<FileStatus> status) implements Value {}

  /** The number of entries that EmptyTrash or PurgeFiles removed. */
  record Counted(long count) implements Value {}

  /** The id of the learner that OrderReplica added. */
  record Ordered(ReplicaId replica) implements Value {}

  /**
   * The result of ReserveChunks: {@code count} consecutive handles and as many consecutive file
   * ids.
   */
  record Reserved(
      SessionId session,
      long firstChunk,
      long firstFile,
      int count,
      List<Operation.Placement> placements)
      implements Value {
    public Reserved {
      placements = List.copyOf(placements);
    }
  }

  /** The result of WriteFiles: for each change, {@link Touched} or a rejection. */
  record FilesWritten(SessionId session, long openNumber, List<OperationResult> results)
      implements Value {
    public FilesWritten {
      results = List.copyOf(results);
    }
  }
}
