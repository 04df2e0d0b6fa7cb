package io.leasefs.testkit;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.base.Splitter;
import io.leasefs.common.api.Internal;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One server of a mini-cluster: a child process that can be killed, frozen and restarted. */
public final class ServerChild {
  /** The exit code of a server whose settings, directory or port cannot be used. */
  private static final int REFUSED = 2;

  private static final int KILLED = 128 + 9;

  private static final int MAX_START_LIMITS = 4;

  private final String name;
  private final List<String> command;
  private final Path log;

  private volatile @Nullable Process process;
  private volatile CompletableFuture<Map<String, String>> ready = new CompletableFuture<>();

  ServerChild(String name, List<String> command, Path log) {
    this.name = name;
    this.command = new CopyOnWriteArrayList<>(command);
    this.log = log;
  }

  public String name() {
    return name;
  }

  /** Returns its log file. */
  public Path log() {
    return log;
  }

  /** Leaves an option and its value out of later starts. */
  void removeOption(String option) {
    int index = command.indexOf(option);
    if (index >= 0) {
      command.subList(index, index + 2).clear();
    }
  }

  /** Puts these words, which must keep the process id, before the command of later starts. */
  @Internal
  public void prefixCommand(List<String> words) {
    command.addAll(0, words);
  }

  /** Starts the process; {@link #awaitReady} waits for it to serve. */
  public void start(List<String> moreFlags) {
    checkState(!isAlive(), "%s is already running", name);
    List<String> whole = new ArrayList<>(command);
    whole.addAll(moreFlags);
    CompletableFuture<Map<String, String>> fresh = new CompletableFuture<>();
    ready = fresh;
    try {
      ProcessBuilder builder = new ProcessBuilder(whole);
      // The parent command's LEASEFS_ variables do not apply to the servers.
      builder.environment().keySet().removeIf(variable -> variable.startsWith("LEASEFS_"));
      Process started =
          builder.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
      process = started;
      Thread reader = new Thread(() -> readOutput(started, fresh), "output of " + name);
      reader.setDaemon(true);
      reader.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readOutput(Process started, CompletableFuture<Map<String, String>> fresh) {
    try (BufferedReader lines = started.inputReader()) {
      for (String line; (line = lines.readLine()) != null; ) {
        if (line.startsWith("ready ")) {
          fresh.complete(facts(line));
        } else {
          appendToLog(line); // the JVM reports a crash or a full heap on standard output
        }
      }
    } catch (IOException e) {
      // The process has ended, which is reported below.
    }
    fresh.completeExceptionally(ended(started));
    if (!started.isAlive() && started.exitValue() == KILLED) {
      appendToLog(name + " was ended by SIGKILL, on request or by the kernel for lack of memory");
    }
  }

  private void appendToLog(String line) {
    try {
      Files.writeString(log, line + "\n", StandardOpenOption.APPEND);
    } catch (IOException e) {
      // The cluster's directory is full or already deleted; there is nowhere else to log.
    }
  }

  /** Throws with the reason if the process has ended. */
  void checkAlive() {
    if (!isAlive()) {
      throw ended(Objects.requireNonNull(process));
    }
  }

  private LeaseFsException ended(Process started) {
    boolean refused = awaitEnd(started, 10) && started.exitValue() == REFUSED;
    return new LeaseFsException(
        refused ? ErrorCode.INVALID_ARGUMENT : ErrorCode.UNREACHABLE,
        name + " exited before it was ready: " + lastLogLine(),
        "its log is " + log);
  }

  private static Map<String, String> facts(String line) {
    Map<String, String> facts = new LinkedHashMap<>();
    for (String word : Splitter.on(' ').split(line)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        facts.put(word.substring(0, equals), word.substring(equals + 1));
      }
    }
    return facts;
  }

  private String lastLogLine() {
    try {
      List<String> lines = Files.readAllLines(log);
      return lines.reversed().stream()
          .filter(line -> line.startsWith("leasefs:"))
          .findFirst()
          .orElse(lines.isEmpty() ? "it wrote no log" : lines.getLast());
    } catch (IOException e) {
      return "its log cannot be read: " + e.getMessage();
    }
  }

  /** Waits until the server is ready, and returns the fields of its ready line. */
  public Map<String, String> awaitReady(long limitNanos) {
    try {
      return ready.get(limitNanos, TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof LeaseFsException known
          ? known
          : new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      throw notReady(limitNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted while starting " + name);
    }
  }

  /** Like {@link #awaitReady}, but waits again if the server has mostly waited for a processor. */
  void awaitStart(long limitNanos) {
    long begun = System.nanoTime();
    while (true) {
      try {
        var _ = awaitReady(limitNanos);
        return;
      } catch (LeaseFsException e) {
        if (e.code() != ErrorCode.TIMED_OUT || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        long waited = System.nanoTime() - begun;
        if (ProcessorWait.nanos(Path.of("/proc/" + pid())) < waited / 2
            || waited > MAX_START_LIMITS * limitNanos) {
          throw notReady(waited);
        }
      }
    }
  }

  private LeaseFsException notReady(long nanos) {
    return new LeaseFsException(
        ErrorCode.TIMED_OUT,
        name + " is not ready after " + nanos / 1_000_000_000 + " s",
        "its log is " + log);
  }

  /** Returns the server's address. It must be ready. */
  public ServerAddress address() {
    return ServerAddress.parse(
        Objects.requireNonNull(awaitReady(1).get("address"), "no address= in the ready line"));
  }

  /** Returns a field of the server's ready line. It must be ready. */
  public String fact(String key) {
    return Objects.requireNonNull(awaitReady(1).get(key), "not in the ready line: " + key);
  }

  public boolean isAlive() {
    return process != null && process.isAlive();
  }

  public long pid() {
    return Objects.requireNonNull(process).pid();
  }

  /** Sends SIGKILL and waits for the process to end. */
  public void kill() {
    Process running = Objects.requireNonNull(process);
    running.destroyForcibly();
    awaitEnd(running, 10);
  }

  /** Sends SIGTERM, and then SIGKILL if the process has not ended within the given time. */
  public void stop(long seconds) {
    Process running = process;
    if (running == null || !running.isAlive()) {
      return;
    }
    signal("CONT"); // a stopped process cannot shut down cleanly
    running.destroy();
    if (!awaitEnd(running, seconds)) {
      kill();
    }
  }

  /** Sends SIGTERM without waiting. */
  public void askToStop() {
    if (process != null && process.isAlive()) {
      process.destroy();
    }
  }

  /** Sends SIGSTOP. */
  public void freeze() {
    signal("STOP");
  }

  /** Sends SIGCONT. */
  public void thaw() {
    signal("CONT");
  }

  private void signal(String signal) {
    if (!isAlive()) {
      return;
    }
    try {
      Process kill =
          new ProcessBuilder("kill", "-" + signal, Long.toString(pid()))
              .redirectError(ProcessBuilder.Redirect.DISCARD) // it may have just exited
              .start();
      awaitEnd(kill, 10);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean awaitEnd(Process process, long seconds) {
    try {
      return process.waitFor(seconds, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
