package io.leasefs.tools.torture;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * One process of a mount, gateway or mirror, which cannot outlive this JVM. A shell beside it kills
 * it and removes its mount when this JVM ends in any way, also while the process is frozen.
 * Thread-safe.
 */
final class GuardedProcess {
  /**
   * Reads signal names until its input ends or the process has exited. The connection is aborted,
   * because a killed mount can have threads that wait in the kernel for its own replies.
   */
  private static final String GUARD =
      """
      trap '' HUP INT TERM
      while read -r signal && [ "$signal" != exited ]; do kill -s "$signal" "$1"; done
      [ "$signal" = exited ] || kill -s KILL "$1"
      [ -n "$2" ] || exit 0
      for attempt in 1 2 3 4 5; do
        while read -r _ _ device _ directory _; do
          [ "$directory" != "$2" ] || echo 1 >"/sys/fs/fuse/connections/${device#*:}/abort"
        done </proc/self/mountinfo
        umount -c -f -l "$2" || fusermount3 -u -z "$2"
        rmdir "$2" && exit 0
        sleep 1
      done
      exit 1
      """;

  private final String name;
  private final String address;
  private final Path log;
  private final Process process;
  private final Process guard;
  private volatile boolean ready;
  private volatile boolean killed;

  /**
   * Starts a command that prints its first line when it is ready.
   *
   * @param address where it serves: the mount point or the endpoint
   * @param mountPoint an empty directory, which is removed with the process
   */
  GuardedProcess(
      String name, ProcessBuilder command, String address, Optional<Path> mountPoint, Path log)
      throws IOException {
    this.name = name;
    this.address = address;
    this.log = log;
    process = command.redirectError(Redirect.appendTo(log.toFile())).start();
    // In a session of its own, the guard survives a SIGKILL of the whole process group.
    List<String> shell = new ArrayList<>(mountPoint.isPresent() ? List.of("setsid") : List.of());
    shell.addAll(List.of("sh", "-c", GUARD, "guard", Long.toString(process.pid())));
    shell.add(mountPoint.map(Path::toString).orElse(""));
    try {
      guard =
          new ProcessBuilder(shell)
              .redirectOutput(Redirect.DISCARD)
              .redirectError(Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      process.destroyForcibly();
      throw e;
    }
    var _ = process.onExit().thenRun(() -> tellGuard("exited"));
    Thread.ofPlatform().name("output of " + name).daemon().start(this::readOutput);
  }

  private void readOutput() {
    try (BufferedReader lines = process.inputReader()) {
      while (lines.readLine() != null) {
        ready = true;
      }
    } catch (IOException e) {
      // The process has ended.
    }
  }

  String address() {
    return address;
  }

  /** Empty once it has ended. */
  OptionalLong pid() {
    return process.isAlive() ? OptionalLong.of(process.pid()) : OptionalLong.empty();
  }

  boolean isReady() {
    return ready && !killed && process.isAlive();
  }

  /** Whether it exited while starting, because the cluster did not answer in time. */
  boolean hasTimedOut() {
    return !ready
        && !killed
        && !process.isAlive()
        && process.exitValue() == ErrorCode.TIMED_OUT.exitCode();
  }

  /**
   * Runs a request that this process serves. Once it has been killed, no error is definite: a path
   * below a removed mount point, for example, does not exist.
   */
  <T> T serve(Supplier<T> request) {
    try {
      return request.get();
    } catch (LeaseFsException e) {
      checkAlive();
      throw killed
          ? new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, name + " was killed: " + e.getMessage())
          : e;
    }
  }

  /** Throws a {@link Violation} if the process has ended without being killed. */
  void checkAlive() {
    if (!process.isAlive() && !killed && !hasTimedOut()) {
      throw new Violation(name + " exited with " + process.exitValue() + ": " + lastLogLine());
    }
  }

  private String lastLogLine() {
    try {
      List<String> lines = Files.readAllLines(log);
      return lines.isEmpty() ? "it wrote no log" : lines.getLast();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void freeze() {
    tellGuard("STOP");
  }

  void thaw() {
    tellGuard("CONT");
  }

  /** Sends SIGKILL, and waits until the process and its mount are gone. */
  void kill() {
    killed = true;
    process.destroyForcibly();
    tellGuard("exited");
    int status = Waiting.result(guard.onExit(), "the removal of " + name).exitValue();
    Violation.unless(status == 0, "cannot remove " + address + "; use 'fusermount3 -u -z'");
    var _ = Waiting.result(process.onExit(), "the end of " + name);
  }

  private synchronized void tellGuard(String line) {
    try {
      OutputStream input = guard.getOutputStream();
      input.write((line + "\n").getBytes(US_ASCII));
      input.flush();
    } catch (IOException e) {
      // The guard has ended, and so has the process.
    }
  }
}
