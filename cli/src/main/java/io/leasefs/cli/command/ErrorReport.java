package io.leasefs.cli.command;

import io.leasefs.cli.output.Json;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.InvalidPathException;
import org.jspecify.annotations.Nullable;

/** Prints an error as one line with a hint, or as JSON. */
public final class ErrorReport {
  private ErrorReport() {}

  /** Converts any failure of a command to one with a message and an exit code. */
  public static LeaseFsException explain(Throwable thrown) {
    Throwable error = Causes.unwrap(thrown);
    return switch (error) {
      case LeaseFsException known -> known;
      case UncheckedIOException _ when error.getCause() instanceof IOException local ->
          LocalFailure.of(local);
      case IOException local -> LocalFailure.of(local);
      case InvalidPathException invalid ->
          new LeaseFsException(
              ErrorCode.INVALID_ARGUMENT,
              "'" + invalid.getInput().replace("\0", "\\0") + "' is not a valid local path",
              "check the name",
              error);
      default ->
          new LeaseFsException(
              ErrorCode.INTERNAL,
              "internal error: " + error,
              "run it again with --trace and report what it prints",
              error);
    };
  }

  public static void print(LeaseFsException error, String command, PrintStream err, boolean json) {
    ErrorCode code = error.code();
    if (json) {
      err.println(
          JsonText.line(
              Json.object(
                  "error",
                  Json.object(
                      "code", code.name(),
                      "exit", code.exitCode(),
                      "command", command,
                      "path", ErrorSubjects.path(error).orElse(null),
                      "message", error.getMessage(),
                      "hint", hint(error),
                      "requestId", error.requestId(),
                      "retryable", code.exitCode() == 6))));
      return;
    }
    // The client's messages begin with the operation, which may have the name of the command.
    String message = Printable.of(String.valueOf(error.getMessage()));
    String prefix = command + ": ";
    err.println("leasefs: " + (message.startsWith(prefix) ? message : prefix + message));
    String hint = hint(error);
    if (hint != null) {
      err.println("hint: " + Printable.of(hint));
    }
  }

  /** Servers do not know the commands, so hints that name one are added here. */
  private static @Nullable String hint(LeaseFsException error) {
    String usual = error.hint() == null ? usualHint(error.code()) : error.hint();
    return switch (error.reason()) {
      case NO_PARENT ->
          usual != null
              ? usual
              : ErrorSubjects.missingParent(error).map(ErrorReport::mkdirHint).orElse(null);
      case NO_SUCH_PATH ->
          usual != null ? usual : ErrorSubjects.path(error).map(ErrorReport::listHint).orElse(null);
      case ROOT_NOT_WRITABLE ->
          "an administrator can give you a directory: 'leasefs mkdir -p --owner NAME /user/NAME'";
      case OPEN_CHUNK_QUOTA ->
          "an open chunk is charged in full, so a file that was created with a smaller --chunk-size may fit; otherwise "
              + usualHint(error.code());
      case HEAP_FULL ->
          error.hint() != null ? usual : "more disks do not help; see 'leasefs status'";
      case SNAPSHOT_LOCKED -> "nobody can remove or shorten a lock; try again when it has ended";
      case IS_A_SYMLINK -> "commands do not follow links; 'leasefs ls' shows this one's target";
      case READ_ONLY_MIRROR -> "'leasefs mirror status' shows which site is writable";
      case READ_ONLY_SNAPSHOT ->
          "make a writable copy with 'leasefs cp -r --reflink', or delete a whole snapshot with 'leasefs snapshot rm'";
      default -> usual;
    };
  }

  private static String mkdirHint(String directory) {
    return "create it with 'leasefs mkdir -p " + Printable.shellWord(directory) + "'";
  }

  private static String listHint(String path) {
    String parent = path.substring(0, Math.max(1, path.lastIndexOf('/')));
    return NamePattern.looksLikePattern(path)
        ? GlobOption.HINT
        : "see 'leasefs ls " + Printable.shellWord(parent) + "'";
  }

  /** Returns the hint for errors that have none of their own. */
  private static @Nullable String usualHint(ErrorCode code) {
    return switch (code) {
      case FENCED ->
          "the file accepts only writers with the newest fencing token (0 means that none was given);"
              + " acquire its lock and pass the token with --token";
      case NO_SPACE -> "free some space or add disks; 'leasefs status' says what would free room";
      case QUOTA_EXCEEDED ->
          "delete files or old versions, or raise the limit; see 'leasefs quota --help'";
      case TOO_FEW_SERVERS -> "start more chunkservers; see 'leasefs node ls'";
      case CORRUPT -> "see which replicas are bad with 'leasefs fsck'";
      case LOG_SHORT ->
          "restore the newest backup of the master's directory; after that, or if there is none,"
              + " 'leasefs masters raise-generation' accepts the loss";
      case OUTCOME_UNKNOWN -> "it may have taken effect: check before retrying";
      case STARTING, NOT_LEADER, BUSY -> "try again in a moment";
      case UNREACHABLE, TIMED_OUT, NOT_PRIMARY, STALE_VERSION, UNKNOWN_SESSION ->
          "it is safe to try again; 'leasefs status' and 'leasefs why PATH' show the cause";
      case NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION,
          INVALID_PATH,
          INVALID_ARGUMENT,
          RECORD_TOO_LARGE,
          WRONG_CLUSTER,
          OLD_IMAGE,
          NAME_IN_USE,
          NOT_A_DIRECTORY,
          IS_A_DIRECTORY,
          NOT_EMPTY,
          FILE_IN_USE,
          INTERNAL ->
          null;
    };
  }
}
