package io.leasefs.common.error;

/**
 * The errors that one process can report to another, each with the client's reaction and the CLI's
 * exit code. This is the only such list; {@code StatusMapper} maps it to gRPC.
 */
public enum ErrorCode {
  NOT_FOUND(Reaction.TELL, 3),
  ALREADY_EXISTS(Reaction.TELL, 4),
  PERMISSION(Reaction.TELL, 5),
  INVALID_PATH(Reaction.TELL, 2),
  INVALID_ARGUMENT(Reaction.TELL, 2),
  RECORD_TOO_LARGE(Reaction.TELL, 2),
  WRONG_CLUSTER(Reaction.TELL, 2),
  NOT_A_DIRECTORY(Reaction.TELL, 4),
  IS_A_DIRECTORY(Reaction.TELL, 4),
  NOT_EMPTY(Reaction.TELL, 4),
  NOT_LEADER(Reaction.RETRY, 6),
  STARTING(Reaction.RETRY, 6),
  OUTCOME_UNKNOWN(Reaction.RETRY, 6),
  UNREACHABLE(Reaction.RETRY, 6),
  TIMED_OUT(Reaction.RETRY, 6),
  NOT_PRIMARY(Reaction.REFRESH, 6),
  STALE_VERSION(Reaction.REFRESH, 6),
  UNKNOWN_SESSION(Reaction.REFRESH, 6),
  FENCED(Reaction.TELL, 8),
  CORRUPT(Reaction.OTHER_REPLICA, 7),
  NO_SPACE(Reaction.TELL_TEMPORARY, 9),
  TOO_FEW_SERVERS(Reaction.BACK_OFF, 9),
  BUSY(Reaction.BACK_OFF, 9),
  /** The masters' log lacks entries that chunkservers have seen. An operator must intervene. */
  LOG_SHORT(Reaction.TELL, 7),
  /** A chunkserver's data directory is older than the one with which it last registered. */
  OLD_IMAGE(Reaction.TELL, 7),
  /** Another process is running under this chunkserver's name. */
  NAME_IN_USE(Reaction.TELL, 2),
  /** The file has a writer that conflicts with the request. */
  FILE_IN_USE(Reaction.TELL, 4),
  INTERNAL(Reaction.TELL, 1),
  /** A directory's limit on bytes or files would be exceeded. */
  QUOTA_EXCEEDED(Reaction.TELL, 9);

  /** What a client does with an error. */
  public enum Reaction {
    /** Reports the error to the caller without a retry. */
    TELL,
    /** Retries with the same request id, at the master named in the hint if there is one. */
    RETRY,
    /** Fetches the layout or session again, then retries. */
    REFRESH,
    /** Reads from another replica and reports the corrupt one. */
    OTHER_REPLICA,
    /** Retries with increasing delays, a bounded number of times. */
    BACK_OFF,
    /**
     * Reports the error without a retry, because waiting does not help. Unlike with {@link #TELL},
     * the masters do not record the refusal, so the same request can succeed later.
     */
    TELL_TEMPORARY
  }

  private final Reaction reaction;
  private final int exitCode;

  ErrorCode(Reaction reaction, int exitCode) {
    this.reaction = reaction;
    this.exitCode = exitCode;
  }

  public Reaction reaction() {
    return reaction;
  }

  /** Whether the same request to the masters may succeed after a while. */
  public boolean isTransient() {
    return reaction == Reaction.RETRY || this == BUSY;
  }

  /** Returns the CLI's exit code for this error. */
  public int exitCode() {
    return exitCode;
  }
}
