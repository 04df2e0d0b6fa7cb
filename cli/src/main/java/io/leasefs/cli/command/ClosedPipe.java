package io.leasefs.cli.command;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.leasefs.cli.output.StandardOutput;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Ends a command that follows something when the reader of its output has gone. Otherwise {@code |
 * head -1} would wait until the command has another line to write.
 */
public final class ClosedPipe {
  private ClosedPipe() {}

  /** Only for a command that has nothing to clean up. It has no effect on other systems. */
  public static void endsProcess(Streams streams) {
    if (streams.out() instanceof StandardOutput && System.getProperty("os.name").equals("Linux")) {
      Thread.ofPlatform().daemon().name("closed-pipe").start(ClosedPipe::awaitAndExit);
    }
  }

  private static void awaitAndExit() {
    try (Arena arena = Arena.ofConfined()) {
      // A struct pollfd that asks for no event, so only an error or a hangup ends the wait.
      MemorySegment output = arena.allocateFrom(JAVA_INT, 1, 0);
      if ((int) NativeCalls.call("poll", output.address(), 1, -1) == 1) {
        System.exit(ExitCode.CLOSED_PIPE);
      }
    }
  }
}
