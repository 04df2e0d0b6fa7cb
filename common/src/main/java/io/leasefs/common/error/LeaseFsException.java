package io.leasefs.common.error;

import org.jspecify.annotations.Nullable;

/**
 * A failure with a code, a one-line message and an optional hint. Base decisions on {@link #code}
 * and {@link #reason}; the message is for people.
 */
public final class LeaseFsException extends RuntimeException {
  private final ErrorCode code;
  private final ErrorReason reason;
  private final @Nullable String path;
  private final @Nullable String hint;
  private final @Nullable String requestId;

  /** The message says what failed and where, in one line. */
  public LeaseFsException(ErrorCode code, String message) {
    this(code, message, null, null);
  }

  /** The hint says what to do; for {@code NOT_LEADER} it is the address of the leader. */
  public LeaseFsException(ErrorCode code, String message, @Nullable String hint) {
    this(code, message, hint, null);
  }

  /** Inherits the reason of the cause, if that reason applies to the code. */
  public LeaseFsException(
      ErrorCode code, String message, @Nullable String hint, @Nullable Throwable cause) {
    this(code, inheritedReason(code, cause), null, message, hint, null, cause);
  }

  /** Creates a failure with a specific reason. */
  public LeaseFsException(ErrorCode code, ErrorReason reason, String message) {
    this(code, reason, message, null, null);
  }

  /** Creates a failure with a specific reason, a hint and a cause. */
  public LeaseFsException(
      ErrorCode code,
      ErrorReason reason,
      String message,
      @Nullable String hint,
      @Nullable Throwable cause) {
    this(code, reason, null, message, hint, null, cause);
  }

  /** Creates a failure from the fields in which it was sent or stored. The path may be empty. */
  public LeaseFsException(
      ErrorCode code,
      ErrorReason reason,
      String path,
      String message,
      @Nullable String hint,
      @Nullable Throwable cause) {
    this(code, reason, path.isEmpty() ? null : path, message, hint, null, cause);
  }

  private LeaseFsException(
      ErrorCode code,
      ErrorReason reason,
      @Nullable String path,
      @Nullable String message,
      @Nullable String hint,
      @Nullable String requestId,
      @Nullable Throwable cause) {
    super(message, cause);
    this.code = code;
    this.reason = reason;
    this.path = path;
    this.hint = hint;
    this.requestId = requestId;
  }

  private static ErrorReason inheritedReason(ErrorCode code, @Nullable Throwable cause) {
    return cause instanceof LeaseFsException known && known.reason.appliesTo(code)
        ? known.reason
        : ErrorReason.UNSPECIFIED;
  }

  /** Returns a failure whose message is {@code PATH: PROBLEM}. */
  public static LeaseFsException at(String path, ErrorCode code, String problem) {
    return at(path, code, ErrorReason.UNSPECIFIED, problem);
  }

  /** Like {@link #at(String, ErrorCode, String)}, with a specific reason. */
  public static LeaseFsException at(
      String path, ErrorCode code, ErrorReason reason, String problem) {
    return new LeaseFsException(code, reason, path, path + ": " + problem, null, null, null);
  }

  /** Returns a failure with the code {@link ErrorCode#INVALID_ARGUMENT}. */
  public static LeaseFsException invalid(String message) {
    return invalid(message, null);
  }

  /** Like {@link #invalid(String)}, with advice on what to do. */
  public static LeaseFsException invalid(String message, @Nullable String hint) {
    return new LeaseFsException(ErrorCode.INVALID_ARGUMENT, message, hint, null);
  }

  /** Returns a failure whose reason follows from its code and message. */
  public static LeaseFsException decode(ErrorCode code, String message) {
    return new LeaseFsException(code, ErrorReason.decode(code, message), message);
  }

  /** Returns a copy with the id of the request that failed. */
  public LeaseFsException ofRequest(String id) {
    return new LeaseFsException(code, reason, path, getMessage(), hint, id, this);
  }

  /** Returns a copy with another message, no path and its own stack trace. */
  public LeaseFsException saying(String message) {
    return new LeaseFsException(code, reason, null, message, hint, requestId, this);
  }

  /** Returns a copy with another hint. */
  public LeaseFsException hinting(String todo) {
    return new LeaseFsException(code, reason, path, getMessage(), todo, requestId, this);
  }

  /** Returns a copy whose message is {@code PATH: PROBLEM}. */
  LeaseFsException about(String subject, String problem) {
    return new LeaseFsException(
        code, reason, subject, subject + ": " + problem, hint, requestId, this);
  }

  public ErrorCode code() {
    return code;
  }

  /** Returns the specific cause, or {@link ErrorReason#UNSPECIFIED}. */
  public ErrorReason reason() {
    return reason;
  }

  /** Returns the path that the failure is about, if its author has given one. */
  public @Nullable String path() {
    return path;
  }

  public @Nullable String hint() {
    return hint;
  }

  /** Returns the id of the request that failed, if it had one. */
  public @Nullable String requestId() {
    return requestId;
  }
}
