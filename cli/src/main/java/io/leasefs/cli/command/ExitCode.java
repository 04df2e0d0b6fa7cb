package io.leasefs.cli.command;

import java.util.List;

/** The exit codes that do not come from an {@code ErrorCode}. Scripts depend on them. */
public final class ExitCode {
  public static final int DONE = 0;

  /** Failed, or some of several paths failed. */
  public static final int FAILED = 1;

  /** Wrong usage or configuration. */
  public static final int USAGE = 2;

  public static final int NOT_FOUND = 3;
  public static final int DAMAGED = 7;

  /** A test or check was negative. */
  public static final int CHECK_FAILED = 10;

  public static final int INTERRUPTED = 130;
  public static final int CLOSED_PIPE = 141;

  /** For the help pages. */
  public static final List<String> LIST =
      List.of(
          "0:success",
          "1:failed, or failed for some of several paths",
          "2:invalid usage or configuration",
          "3:not found",
          "4:exists already, not empty, is or is not a directory",
          "5:not permitted",
          "6:cluster unreachable or timed out: safe to retry",
          "7:data is corrupt or lost",
          "8:lock lost, or fenced by a writer with a newer token",
          "9:no space, quota exceeded or too few servers",
          "10:a test or check was negative",
          "130:interrupted",
          "141:pipe closed",
          "143:terminated");

  private ExitCode() {}
}
