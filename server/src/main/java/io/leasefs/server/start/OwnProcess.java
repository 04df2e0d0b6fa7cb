package io.leasefs.server.start;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Kills or freezes the server's own process for fault injection. Both take effect shortly after the
 * call, so that the request can be answered first. Thread-safe.
 */
public final class OwnProcess {
  /** Time for the response to be sent. */
  private static final long ANSWER_MILLIS = 50;

  /** The exit code after SIGKILL. */
  private static final int KILLED = 137;

  OwnProcess() {}

  /** Ends the process with SIGKILL, without stopping, flushing or logging anything. */
  public void kill() {
    Thread.ofPlatform().name("kill on demand").daemon().start(OwnProcess::killAfterAnswer);
  }

  private static void killAfterAnswer() {
    Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(ANSWER_MILLIS));
    sendKillSignal();
    Runtime.getRuntime().halt(KILLED);
  }

  /** A halting JVM keeps its connections open for some 300 ms, so halting is only the fallback. */
  private static void sendKillSignal() {
    try {
      new ProcessBuilder("/bin/sh", "-c", "kill -KILL " + ProcessHandle.current().pid())
          .start()
          .onExit()
          .join();
    } catch (IOException e) {
      // Without /bin/sh, the caller falls back to halting.
    }
  }

  /**
   * Pauses all threads for this long. A separate shell process sends SIGSTOP and then SIGCONT.
   *
   * @throws LeaseFsException INVALID_ARGUMENT for process 1, which cannot be stopped from within
   */
  public void freeze(long nanos) {
    long pid = ProcessHandle.current().pid();
    if (pid == 1) {
      throw invalid(
          "process 1 of a container cannot be stopped from within",
          "freeze it from outside, or start the container with an init process");
    }
    try {
      new ProcessBuilder(command(pid, nanos))
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> command(long pid, long nanos) {
    return List.of(
        "/bin/sh",
        "-c",
        "sleep \"$1\"; kill -STOP \"$2\"; sleep \"$3\"; kill -CONT \"$2\"",
        "freeze",
        seconds(ANSWER_MILLIS * 1_000_000),
        Long.toString(pid),
        seconds(nanos));
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.3f", nanos / 1e9);
  }
}
