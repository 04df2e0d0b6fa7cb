package io.leasefs.common.rpc.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Enums;
import com.google.common.base.Throwables;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.StreamEnd;
import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts failures to and from gRPC statuses. The code, reason, path, hint and request id travel
 * in a {@code google.rpc.ErrorInfo}; the status code is for generic gRPC tools. Thread-safe.
 */
public final class StatusMapper {
  private static final Logger log = LoggerFactory.getLogger(StatusMapper.class);
  private static final String DOMAIN = "leasefs.io";
  private static final String REASON = "reason";
  private static final String PATH = "path";
  private static final String HINT = "hint";
  private static final String REQUEST = "request";

  // gRPC allows 8 KiB of trailers. The message travels twice (percent-encoded and in Base64), at
  // most 7/3 bytes per unit of weight; the hint and the path travel once.
  private static final int MAX_MESSAGE_WEIGHT = 2_000;
  private static final int MAX_HINT_WEIGHT = 1_500;
  private static final int MAX_PATH_WEIGHT = 500;

  /** The prefix that the native transport puts before the usual text of a system error. */
  private static final Pattern SYSTEM_CALL =
      Pattern.compile("^\\w+\\(\\.\\.\\) failed with error\\(-?\\d+\\): ");

  private StatusMapper() {}

  /** An error and its trailers, ready to close a call with. */
  public record Closing(Status status, Metadata trailers) {}

  static Status.Code status(ErrorCode code) {
    return switch (code) {
      case NOT_FOUND -> Status.Code.NOT_FOUND;
      case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
      case PERMISSION -> Status.Code.PERMISSION_DENIED;
      case INVALID_PATH, INVALID_ARGUMENT, RECORD_TOO_LARGE, WRONG_CLUSTER, NAME_IN_USE ->
          Status.Code.INVALID_ARGUMENT;
      case NOT_A_DIRECTORY, IS_A_DIRECTORY, NOT_EMPTY, FILE_IN_USE ->
          Status.Code.FAILED_PRECONDITION;
      case NOT_LEADER, STARTING, OUTCOME_UNKNOWN, UNREACHABLE, TIMED_OUT -> Status.Code.UNAVAILABLE;
      case NOT_PRIMARY, STALE_VERSION, UNKNOWN_SESSION, FENCED -> Status.Code.ABORTED;
      case CORRUPT, LOG_SHORT, OLD_IMAGE -> Status.Code.DATA_LOSS;
      case NO_SPACE, QUOTA_EXCEEDED, TOO_FEW_SERVERS, BUSY -> Status.Code.RESOURCE_EXHAUSTED;
      case INTERNAL -> Status.Code.INTERNAL;
    };
  }

  /**
   * Converts a server's failure. Any exception other than a LeaseFsException is a bug: it is logged
   * under a request id, and the client gets only that id.
   *
   * @param call the name of the call, for the log
   */
  public static Closing toStatus(Throwable failure, String call) {
    Throwable cause = Causes.unwrap(failure);
    if (cause instanceof LeaseFsException known && known.code() != ErrorCode.INTERNAL) {
      return closing(known.code(), known.reason(), known.path(), text(known), known.hint(), "");
    }
    String request = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    log.error("event=rpc_failed call={} request={}", call, request, cause);
    String text = cause instanceof LeaseFsException ? text(cause) : "internal error";
    return closing(
        ErrorCode.INTERNAL,
        ErrorReason.UNSPECIFIED,
        null,
        text + " in " + call + ", request " + request,
        "look for this request in the server's log",
        request);
  }

  public static StatusRuntimeException toException(Throwable failure, String call) {
    Closing closing = toStatus(failure, call);
    return closing.status().asRuntimeException(closing.trailers());
  }

  private static Closing closing(
      ErrorCode code,
      ErrorReason reason,
      @Nullable String path,
      String message,
      @Nullable String hint,
      String request) {
    ErrorInfo.Builder info = ErrorInfo.newBuilder().setReason(code.name()).setDomain(DOMAIN);
    // MASTER_UNANSWERED describes the process that raised it, not this call.
    if (reason != ErrorReason.UNSPECIFIED && reason != ErrorReason.MASTER_UNANSWERED) {
      info.putMetadata(REASON, reason.name());
    }
    if (path != null && path.codePoints().map(StatusMapper::weight).sum() <= MAX_PATH_WEIGHT) {
      info.putMetadata(PATH, path);
    }
    if (hint != null) {
      info.putMetadata(HINT, shorten(hint, MAX_HINT_WEIGHT));
    }
    if (!request.isEmpty()) {
      info.putMetadata(REQUEST, request);
    }
    StatusRuntimeException exception =
        StatusProto.toStatusRuntimeException(
            com.google.rpc.Status.newBuilder()
                .setCode(status(code).value())
                .setMessage(shorten(message, MAX_MESSAGE_WEIGHT))
                .addDetails(Any.pack(info.build()))
                .build());
    return new Closing(exception.getStatus(), Objects.requireNonNull(exception.getTrailers()));
  }

  private static String text(Throwable failure) {
    String message = failure.getMessage();
    return message == null ? failure.getClass().getSimpleName() : message;
  }

  /** Drops the middle of a long text: it usually starts with a path and ends with the reason. */
  private static String shorten(String text, int maxWeight) {
    if (text.codePoints().map(StatusMapper::weight).sum() <= maxWeight) {
      return text;
    }
    int head = 0;
    for (int weight = 0; weight < maxWeight / 2; head = text.offsetByCodePoints(head, 1)) {
      weight += weight(text.codePointAt(head));
    }
    int tail = text.length();
    for (int weight = 0;
        weight < maxWeight / 2 && tail > head;
        tail = text.offsetByCodePoints(tail, -1)) {
      weight += weight(text.codePointBefore(tail));
    }
    return text.substring(0, head) + "..." + text.substring(tail);
  }

  private static int weight(int codePoint) {
    boolean plain = codePoint >= ' ' && codePoint < '~' && codePoint != '%';
    return plain ? 1 : 2 * Character.toString(codePoint).getBytes(UTF_8).length;
  }

  /** Whether this answer may come from a server that has taken over the intended one's address. */
  public static boolean suggestsWrongServer(Status status, Metadata trailers) {
    return switch (status.getCode()) {
      case UNIMPLEMENTED -> true;
      case INVALID_ARGUMENT, UNAVAILABLE -> {
        ErrorInfo info = errorInfo(status, trailers);
        ErrorCode code = info == null ? null : code(info.getReason());
        yield code == ErrorCode.WRONG_CLUSTER || code == ErrorCode.NOT_LEADER;
      }
      default -> false;
    };
  }

  public static boolean isNotLeader(Status status, Metadata trailers) {
    ErrorInfo info =
        status.getCode() == Status.Code.UNAVAILABLE ? errorInfo(status, trailers) : null;
    return info != null && code(info.getReason()) == ErrorCode.NOT_LEADER;
  }

  /** The name of the error code in a call's result, or else that of its gRPC status. */
  public static String resultName(Status status, Metadata trailers) {
    ErrorInfo info = status.isOk() ? null : errorInfo(status, trailers);
    return info == null ? status.getCode().name() : info.getReason();
  }

  /**
   * Converts a failed call to the exception that the client throws.
   *
   * @param call the name of the call, for the message
   * @param timeoutNanos the call's timeout
   */
  public static LeaseFsException toModel(
      Status status,
      @Nullable Metadata trailers,
      ServerAddress address,
      String call,
      long timeoutNanos) {
    ErrorInfo info = errorInfo(status, trailers);
    String description = description(status);
    if (info != null) {
      ErrorCode code = code(info.getReason());
      String hint = info.getMetadataOrDefault(HINT, "");
      String whole = status.getDescription(); // A file name in it may span several lines.
      String message = whole == null || whole.isEmpty() ? description : whole;
      if (code == ErrorCode.PERMISSION && hint.isEmpty() && ErrorReason.deniesMethod(message)) {
        // A secure server denies a service that it does not know, and can name no role for it.
        return toModel(Status.UNIMPLEMENTED, null, address, call, timeoutNanos);
      }
      return new LeaseFsException(
          code,
          ErrorReason.decode(info.getMetadataOrDefault(REASON, ""), code, message),
          info.getMetadataOrDefault(PATH, ""),
          message,
          hint.isEmpty() ? null : hint,
          status.getCause());
    }
    // Netty's text for a peer that answers in HTTP/1.
    if (description.contains("First received frame was not SETTINGS")) {
      return new LeaseFsException(
          ErrorCode.INTERNAL,
          address + " does not speak gRPC",
          "this may be a web console's port; use the port on which the master listens for clients",
          status.getCause());
    }
    // The transport reports some lost connections as UNKNOWN.
    boolean cut =
        status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException;
    return switch (cut ? Status.Code.UNAVAILABLE : status.getCode()) {
      // CANCELLED means that the server stopped during the call.
      case UNAVAILABLE, CANCELLED ->
          new LeaseFsException(
              ErrorCode.UNREACHABLE,
              "cannot reach " + address + ": " + description,
              "check the address, and that the server runs",
              status.getCause());
      case DEADLINE_EXCEEDED ->
          new LeaseFsException(
              ErrorCode.TIMED_OUT,
              address
                  + " did not answer a "
                  + call
                  + " request within "
                  + TimeUnit.NANOSECONDS.toMillis(timeoutNanos)
                  + " ms",
              null,
              status.getCause());
      case UNIMPLEMENTED ->
          new LeaseFsException(
              ErrorCode.INVALID_ARGUMENT,
              ErrorReason.UNSUPPORTED,
              address + " is another kind or version of server: it does not offer " + call,
              "upgrade the cluster if 'leasefs version --check-cluster' shows an older release, or"
                  + " else check the address: a client needs a master's port, not a chunkserver's",
              status.getCause());
      case RESOURCE_EXHAUSTED ->
          new LeaseFsException(
              ErrorCode.INVALID_ARGUMENT,
              call + " at " + address + ": " + description,
              null,
              status.getCause());
      default ->
          new LeaseFsException(
              ErrorCode.INTERNAL,
              call + " at " + address + " failed: " + status.getCode() + " " + description,
              null,
              status.getCause());
    };
  }

  /** Describes why a stream ended, in the format of {@link StreamEnd}. */
  public static String broken(Status status, @Nullable Metadata trailers, ServerAddress address) {
    ErrorInfo info = errorInfo(status, trailers);
    String description = description(status);
    if (info != null) {
      return StreamEnd.REFUSED.describe(info.getReason() + ": " + description);
    }
    // gRPC distinguishes a local shutdown and a timeout from a reset only by its description.
    if (description.startsWith("Channel shutdown")) {
      return StreamEnd.CLOSED.describe("by this side");
    }
    return switch (status.getCode()) {
      case OK -> StreamEnd.CLOSED.describe(address + " ended the stream");
      case DEADLINE_EXCEEDED -> StreamEnd.TIMEOUT.describe(address + ": " + description);
      case UNAVAILABLE, CANCELLED ->
          (isSilence(status) ? StreamEnd.TIMEOUT : StreamEnd.RESET)
              .describe(address + ": " + description);
      default -> StreamEnd.REFUSED.describe(status.getCode() + ": " + address + ": " + description);
    };
  }

  private static boolean isSilence(Status status) {
    String text = description(status).toLowerCase(Locale.ROOT);
    return text.contains("keepalive failed") || text.contains("timed out");
  }

  /** Returns the first line of the description, followed by that of the root cause. */
  private static String description(Status status) {
    String own = status.getDescription();
    String first = own == null ? "" : own.lines().findFirst().orElse("");
    Throwable cause = status.getCause();
    String text = first.isEmpty() || first.equals("io exception") ? "" : first;
    if (cause != null) {
      Throwable root = Throwables.getRootCause(cause);
      String message =
          root instanceof ClosedChannelException
              ? "connection closed"
              : SYSTEM_CALL.matcher(text(root)).replaceFirst("");
      message = message.lines().findFirst().orElse("");
      text = text.isEmpty() ? message : text.contains(message) ? text : text + ": " + message;
    }
    return text.isEmpty() ? status.getCode().toString() : text;
  }

  private static ErrorCode code(String reason) {
    return Enums.getIfPresent(ErrorCode.class, reason).or(ErrorCode.INTERNAL);
  }

  private static @Nullable ErrorInfo errorInfo(Status status, @Nullable Metadata trailers) {
    if (trailers == null) {
      return null;
    }
    com.google.rpc.Status details =
        StatusProto.fromThrowable(new StatusException(status, trailers));
    if (details == null) {
      return null;
    }
    for (Any detail : details.getDetailsList()) {
      if (detail.is(ErrorInfo.class)) {
        try {
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          return info.getDomain().equals(DOMAIN) ? info : null;
        } catch (InvalidProtocolBufferException e) {
          return null;
        }
      }
    }
    return null;
  }
}
