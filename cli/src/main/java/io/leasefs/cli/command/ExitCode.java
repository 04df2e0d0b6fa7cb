package io.leasefs.cli.command;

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

  private ExitCode() {}
}
