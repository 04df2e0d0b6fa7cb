package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.StandardOutput;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.MountedPath;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The base class of commands, with output, confirmation prompts and the client. A command runs
 * once, on the main thread.
 */
public abstract class BaseCommand implements Callable<Integer> {
  /** Lets the client report its own timeout, which names the cause. */
  private static final long GRACE_NANOS = 100_000_000;

  @Spec protected @Nullable CommandSpec spec;

  private @Nullable Output output;
  private @Nullable LeaseFs client;
  private @Nullable Settings settings;
  private long timeoutNanos;
  private @Nullable Cancellation cancellation;

  /** Does the work and returns the exit code. */
  protected abstract int run() throws Exception;

  @Override
  public final Integer call() {
    ClusterUris.resolve(Objects.requireNonNull(spec).args(), this::isClusterPath, options());
    // Invalid settings are reported before anything is done.
    output = new Output(streams().out(), format(), streams().outIsTerminal());
    timeoutNanos = settings().timeoutNanos();
    long deadline = settings().deadlineNanos();
    try (Cancellation current = new Cancellation(cleanUpLimit())) {
      cancellation = current;
      if (deadline > 0) {
        current.after(deadline);
      }
      if (handlesSignals()) {
        current.onSignals();
      }
      return runUntil(current);
    }
  }

  private int runUntil(Cancellation current) {
    try {
      int exit = run();
      current.checkNoFault();
      if (client != null) {
        client.close();
      }
      return exit;
    } catch (StandardOutput.ClosedPipeException e) {
      abandonClient();
      throw e;
    } catch (Exception e) {
      LeaseFsException cause = current.reason().orElseGet(() -> ErrorReport.explain(e));
      LeaseFsException failure = explained(withClusterHint(cause));
      if (current.isSignalled()) {
        report(failure);
        return ExitCode.INTERRUPTED;
      }
      abandonClient();
      throw withMountHint(failure);
    }
  }

  /** Adds the advice that depends on how the user chose the cluster. */
  protected LeaseFsException withClusterHint(LeaseFsException failure) {
    if (failure.code() == ErrorCode.INVALID_PATH) {
      return ClusterUris.contextHint(Objects.requireNonNull(spec).positionalParameters())
          .map(failure::hinting)
          .orElse(failure);
    }
    return MasterRouter.isUnanswered(failure)
        ? settings().contextHint().map(failure::hinting).orElse(failure)
        : failure;
  }

  private LeaseFsException withMountHint(LeaseFsException failure) {
    List<String> typed =
        ClusterUris.typedPaths(
            Objects.requireNonNull(spec).positionalParameters(), this::isClusterPath);
    return MountHint.addTo(failure, typed, streams().directory());
  }

  private LeaseFsException explained(LeaseFsException failure) {
    return withOutcome(GlobOption.explain(failure, Objects.requireNonNull(spec)));
  }

  private void abandonClient() {
    if (client != null) {
      abandon(client);
    }
  }

  /** Closes a client without waiting for unfinished writes to time out. */
  protected static void abandon(LeaseFs client) {
    Thread.currentThread().interrupt();
    try {
      client.close();
    } catch (LeaseFsException e) {
      // The command's own outcome is the one to report.
    } finally {
      boolean _ = Thread.interrupted();
    }
  }

  /** Whether SIGINT and SIGTERM interrupt {@link #run}, so that it can clean up and report. */
  protected boolean handlesSignals() {
    return false;
  }

  /**
   * Interrupts {@link #run} and fails the command when this fault occurs or a thread dies, so that
   * a supervisor can restart a service that no longer works.
   */
  protected final void exitOn(CompletableFuture<LeaseFsException> fault) {
    Objects.requireNonNull(cancellation).onFault(fault);
  }

  /** Keeps signals and the deadline from interrupting the rest of {@link #run}. */
  protected final void finishUninterrupted() {
    Objects.requireNonNull(cancellation).finishUninterrupted();
  }

  /** How long a signalled process waits for {@link #run} to clean up and report. */
  protected Duration cleanUpLimit() {
    return Duration.ofSeconds(5);
  }

  /** Lets a command that is not safe to repeat add its partial results to a failure. */
  protected LeaseFsException withOutcome(LeaseFsException failure) {
    return failure;
  }

  /** Whether this one of the {@code count} values of an argument may be a leasefs:// URI. */
  protected boolean isClusterPath(String label, int index, int count) {
    return List.of("PATH", "DST", "CHUNK", "SRC... DST").contains(label);
  }

  /** A local path as the user typed it. */
  protected Path localPath(String typed) {
    if (ClusterUris.isUri(typed)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_PATH,
          typed + ": a local path is expected here",
          "see 'leasefs " + commandName() + " --help'");
    }
    if (typed.isEmpty() || !StandardCharsets.UTF_8.newEncoder().canEncode(typed)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_PATH,
          "'" + typed + "' is not a valid local path",
          "a path must be UTF-8 and not empty");
    }
    return streams().directory().resolve(typed);
  }

  /**
   * The path in the cluster, for an argument that may also be a path on a mount of that cluster. An
   * absolute path that could be either is one in the cluster if the cluster has the mount point.
   */
  protected FilePath clusterOrMountedPath(String typed) {
    if (typed.isEmpty() || ClusterUris.anyUri(Objects.requireNonNull(spec).args())) {
      return FilePath.parse(typed);
    }
    Path local = localPath(typed).toAbsolutePath();
    boolean mayBeLocal =
        !typed.startsWith("/")
            || LocalMounts.pointOf(local, LocalMounts.table())
                .filter(point -> !client().exists(point.toString()))
                .isPresent();
    Optional<MountedPath> mounted = mayBeLocal ? LocalMounts.locate(local) : Optional.empty();
    if (mounted.isPresent() && !mounted.get().clusterId().equals(client().greeting().clusterId())) {
      throw new LeaseFsException(
          ErrorCode.WRONG_CLUSTER,
          typed + ": is on a mount of another cluster, " + mounted.get().clusterId(),
          "choose that cluster with --master or --context");
    }
    return mounted.map(MountedPath::path).orElseGet(() -> FilePath.parse(typed));
  }

  /** Opens a local file, pipe or device, or standard input for "-". */
  protected InputStream openInput(String typed) throws IOException {
    if (typed.equals("-")) {
      return new InterruptibleInput(streams().in());
    }
    Path path = localPath(typed);
    if (Files.isDirectory(path)) {
      throw new LeaseFsException(
          ErrorCode.IS_A_DIRECTORY, typed + ": is a local directory", "name a file");
    }
    try {
      return new InterruptibleInput(Files.newInputStream(path));
    } catch (NoSuchFileException e) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, typed + ": no such local file", "check the name", e);
    }
  }

  private Invocation root() {
    return (Invocation) Objects.requireNonNull(spec).root().userObject();
  }

  private GlobalOptions options() {
    return root().options();
  }

  /** The streams of this run. */
  protected Streams streams() {
    return root().streams();
  }

  /** Name of the command as typed, such as {@code lease ls}. */
  protected String commandName() {
    return Objects.requireNonNull(spec).qualifiedName().replaceFirst("^leasefs ", "");
  }

  /** Standard output in the requested format. */
  public Output out() {
    return Objects.requireNonNull(output);
  }

  /** Prints the single result of a command that has succeeded, and returns its exit code. */
  protected final int done(Map<String, Object> object, String text) {
    out().answer(object, text);
    return ExitCode.DONE;
  }

  private OutputFormat format() {
    if (options().json) {
      return OutputFormat.JSON;
    }
    if (options().output != null) {
      return options().output;
    }
    return settings().output();
  }

  /** The settings of this run, with their sources. */
  protected Settings settings() {
    if (settings == null) {
      settings =
          new Settings(commandName(), options(), variables(), streams().directory(), this::warn);
    }
    return settings;
  }

  /** The variables that {@link #settings} reads. */
  protected Map<String, String> variables() {
    return streams().environment();
  }

  /** The longest wait without progress, nanoseconds; 0 = none. */
  protected long timeoutNanos() {
    return timeoutNanos;
  }

  /** Whether {@code --quiet} was given. */
  protected boolean quiet() {
    return options().quiet;
  }

  /** Whether {@code --trace} was given. */
  protected boolean trace() {
    return options().trace;
  }

  protected boolean verbose() {
    return options().verbose.length > 0;
  }

  /** Adjusts the configuration of {@link #client}. */
  protected LeaseFsConfig clientConfig(LeaseFsConfig defaults) {
    return defaults;
  }

  /** Whether a master other than the leader may answer lookups. */
  protected boolean acceptsStaleLookups() {
    return options().staleOk && this instanceof ReadOnlyCommand;
  }

  /** A client of the chosen cluster, closed when the command ends. */
  public LeaseFs client() {
    if (client == null) {
      client = settings().connect(this::clientConfig, this::note, acceptsStaleLookups());
    }
    return client;
  }

  /** Like {@link #client}, but replaces one that has been evicted or has met another cluster. */
  protected final synchronized LeaseFs usableClient() {
    if (client != null && InternalAccess.unusable(client).isDone()) {
      warn("replacing the client: " + InternalAccess.unusable(client).join().getMessage());
      abandon(client);
      client = null;
    }
    return client();
  }

  /** Waits for a result, up to the timeout. */
  public <T> T await(CompletableFuture<T> answer) {
    try {
      long limit = timeoutNanos();
      return limit == 0
          ? answer.get()
          : answer.get(Math.max(limit, limit + GRACE_NANOS), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof LeaseFsException known
          ? known
          : new LeaseFsException(
              ErrorCode.INTERNAL, "internal error: " + e.getCause(), null, e.getCause());
    } catch (TimeoutException e) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT,
          "no answer within " + DurationText.approximate(timeoutNanos()),
          "try again, or pass a longer --timeout");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "interrupted while waiting for an answer");
    }
  }

  /** Creates a wait for a cluster condition, bounded by the timeout. */
  protected Waiting waiting(String what) {
    return new Waiting(what, timeoutNanos());
  }

  /**
   * Prints a note to standard error, unless quiet, or the output is JSON and standard error is not
   * a terminal.
   */
  protected void note(String line) {
    if (!quiet() && (!out().isJson() || streams().errIsTerminal())) {
      streams().err().println(Printable.of(line));
    }
  }

  /** Prints a warning, even when quiet. */
  protected void warn(String line) {
    streams().err().println("leasefs: " + commandName() + ": " + Printable.of(line));
  }

  /** Progress on standard error. */
  protected Progress progress(String what, long totalBytes) {
    return new Progress(
        streams().err(),
        options().quiet || (out().isJson() && options().progress == Progress.When.AUTO)
            ? Progress.When.NEVER
            : options().progress,
        streams().errIsTerminal(),
        verbose(),
        Printable.of(what),
        totalBytes);
  }

  /**
   * Asks for confirmation of a destructive action. Without a terminal, {@code --yes} is required.
   *
   * @throws LeaseFsException if it is not confirmed
   */
  protected void confirm(String what) {
    if (options().yes) {
      return;
    }
    if (!streams().inIsTerminal()) {
      throw invalid(what + ": not confirmed", "add --yes to do it");
    }
    streams().err().print(Printable.of(what) + "? [y/N] ");
    streams().err().flush();
    try {
      int answer = InterruptibleInput.readByte(streams().in());
      for (int rest = answer; rest != '\n' && rest >= 0; ) {
        rest = streams().in().read();
      }
      if (answer == 'y' || answer == 'Y') {
        return;
      }
    } catch (IOException e) {
      // Treated as a refusal.
    }
    throw new LeaseFsException(ErrorCode.INTERNAL, what + ": not done");
  }

  /**
   * Whether to {@link #confirm} a change that a script may make without --yes. That holds only at a
   * terminal.
   */
  protected boolean asksAtTerminal() {
    return streams().inIsTerminal() && !options().yes;
  }

  /** Prints the error for one of several paths. */
  protected void report(LeaseFsException error) {
    ErrorReport.print(withMountHint(error), commandName(), streams().err(), out().isJson());
  }

  /** Warns if more replicas are requested than there are live servers. */
  protected void warnOfTooFewServers(int replicas) {
    int live = await(client().admin().status()).nodesLive();
    if (replicas > live) {
      note(
          "leasefs: warning: "
              + Quantities.count(replicas, "replica is", "replicas are")
              + " requested, but only "
              + Quantities.count(live, "server is", "servers are")
              + " live");
    }
  }

  /** Work on one of several paths. */
  protected interface PathWork<P> {
    void on(P path) throws Exception;
  }

  /**
   * Does the work on each path, reporting failures and continuing with the rest.
   *
   * @return 0, the exit code of a single path, or 1 if any of several paths failed
   */
  protected int each(List<String> paths, PathWork<FilePath> work) throws Exception {
    return eachArgument(paths, path -> work.on(FilePath.parse(path)));
  }

  /** Like {@link #each}, for arguments that are not paths of the cluster. */
  protected int eachArgument(List<String> paths, PathWork<String> work) throws Exception {
    if (paths.size() == 1) {
      work.on(paths.get(0));
      return ExitCode.DONE;
    }
    int failed = 0;
    var _ = settings().masters(); // reports a missing cluster once, not for each path
    for (String path : paths) {
      try {
        work.on(path);
      } catch (LeaseFsException | IOException e) {
        LeaseFsException failure = ErrorReport.explain(e);
        if (failure.code() == ErrorCode.UNREACHABLE
            || MasterRouter.isUnanswered(failure)
            || Objects.requireNonNull(cancellation).reason().isPresent()) {
          throw failure; // The remaining paths would fail too.
        }
        failed++;
        report(explained(failure));
      }
    }
    return failed == 0 ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Returns the failure for invalid usage, with a hint that points to this command's help. */
  protected final LeaseFsException usageError(String message) {
    return invalid(message, "see 'leasefs " + commandName() + " --help'");
  }
}
