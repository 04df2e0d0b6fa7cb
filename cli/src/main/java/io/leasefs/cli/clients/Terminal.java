package io.leasefs.cli.clients;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import io.leasefs.cli.command.Streams;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The width and the keyboard of the terminal that shows a live view. Java can reach neither, so
 * this runs {@code stty}. Without that program, the width is assumed and a key needs Enter.
 */
final class Terminal implements AutoCloseable {
  private static final int USUAL_COLUMNS = 80;

  private final CountDownLatch quit = new CountDownLatch(1);
  private final Thread onExit = new Thread(this::restore, "terminal");

  /** The modes to restore; empty if they cannot be changed, or have been restored. */
  private Optional<String> modes;

  Terminal(Streams streams) {
    modes = streams.inIsTerminal() ? stty("-g") : Optional.empty();
    Runtime.getRuntime().addShutdownHook(onExit);
    if (streams.inIsTerminal()) {
      Thread.ofPlatform().daemon().name("keyboard").start(() -> readKeys(streams.in()));
    }
  }

  /** Also makes keys arrive singly, which a shell undoes when it suspends the command. */
  synchronized int columns() {
    return modes
        .flatMap(_ -> stty("-icanon", "-echo", "min", "1", "size"))
        .map(size -> Ints.tryParse(size.substring(size.indexOf(' ') + 1)))
        .filter(columns -> columns > 0)
        .orElse(USUAL_COLUMNS);
  }

  /** Returns whether the user has pressed {@code q}, after waiting for that at most this long. */
  boolean awaitQuit(long nanos) throws InterruptedException {
    return quit.await(nanos, TimeUnit.NANOSECONDS);
  }

  private void readKeys(InputStream in) {
    try {
      for (int key = in.read(); key >= 0; key = in.read()) {
        if (Character.toLowerCase(key) == 'q') {
          quit.countDown();
          return;
        }
      }
    } catch (IOException hungUp) {
      quit.countDown();
    }
  }

  private synchronized void restore() {
    var _ = modes.flatMap(Terminal::stty);
    modes = Optional.empty();
  }

  @Override
  public void close() {
    restore();
    try {
      Runtime.getRuntime().removeShutdownHook(onExit);
    } catch (IllegalStateException e) {
      // The process is already shutting down.
    }
  }

  private static Optional<String> stty(String... arguments) {
    try {
      Process stty =
          new ProcessBuilder(Lists.asList("stty", arguments))
              .redirectInput(ProcessBuilder.Redirect.INHERIT)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String output = new String(stty.getInputStream().readAllBytes(), US_ASCII).strip();
      return stty.onExit().join().exitValue() == 0 ? Optional.of(output) : Optional.empty();
    } catch (IOException notInstalled) {
      return Optional.empty();
    }
  }
}
