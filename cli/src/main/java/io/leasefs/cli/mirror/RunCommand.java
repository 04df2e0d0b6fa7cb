package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.MirrorEvent;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror run}. */
@Command(
    name = "run",
    description = "Send the changes of a directory to its standby, until stopped.",
    footer =
        """
        The first run pairs the directories, and makes STANDBY read-only. Later runs
        copy from whichever is the source by then, so the command stays the same after
        a switch or a promotion. A second process waits as a spare.

        Examples:
          leasefs mirror run /data dr:/data --once
          leasefs mirror run main:/data dr:/data --every 1m --max-lag 10m
        """)
final class RunCommand extends SitesCommand {
  private static final Duration LONGEST = Duration.ofNanos(MirrorApi.MAX_LEASE_NANOS);

  @Parameters(index = "0", paramLabel = "SOURCE", description = "/PATH or CONTEXT:/PATH.")
  private String source = "";

  @Parameters(
      index = "1",
      paramLabel = "STANDBY",
      description = "Its copy; at first missing or empty.")
  private String standby = "";

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      description = "The interval of rounds, at least 1s. Default: 1m.")
  private String every = "1m";

  @Option(
      names = "--max-lag",
      paramLabel = "DURATION",
      description =
          "Make the source read-only before the standby is this far behind; 0 for never."
              + " Default: as in the last run, or 0.")
  private @Nullable String maxLag;

  @Option(
      names = "--bwlimit",
      paramLabel = "SIZE",
      description = "Copy at most this much per second, such as 10MiB. Default: no limit.")
  private String bandwidth = "0";

  @Option(names = "--once", description = "Bring the standby up to date, and exit.")
  private boolean once;

  @Option(
      names = "--replace",
      description =
          "With --once: accept a new standby that is not empty, and save its content as a snapshot.")
  private boolean replace;

  private String lastFailure = "";

  @Override
  int runOnSites() throws InterruptedException, ExecutionException {
    MirrorOptions options = mirrorOptions();
    if (replace && !once) {
      throw usageError(
          "--replace needs --once, so that a restarted service cannot overwrite a directory");
    }
    Site from = site(source);
    Site to = site(standby);
    if (replace) {
      confirm(
          "replace the %s of %s with the %s of %s, after saving them as a snapshot"
              .formatted(countFiles(to), to, countFiles(from), from));
      perform(options, mirror -> mirror.replace(from, to));
    } else {
      perform(options, mirror -> once ? mirror.runOnce(from, to) : mirror.run(from, to));
    }
    return ExitCode.DONE;
  }

  private MirrorOptions mirrorOptions() {
    Duration interval = Duration.ofNanos(parse("--every", every, Quantities::parseDuration));
    if (interval.toSeconds() < 1 || interval.compareTo(LONGEST) > 0) {
      throw usageError("--every " + every + ": must be from 1s to 30d");
    }
    MirrorOptions options =
        MirrorOptions.DEFAULT
            .withInterval(interval)
            .withBytesPerSecond(parse("--bwlimit", bandwidth, Quantities::parseSize))
            .withOwner(ProcessHandle.current().pid() + "@" + hostName());
    if (maxLag == null) {
      return options;
    }
    Duration lag = Duration.ofNanos(parse("--max-lag", maxLag, Quantities::parseDuration));
    if (!lag.isZero()
        && (lag.compareTo(interval.multipliedBy(3)) < 0 || lag.compareTo(LONGEST) > 0)) {
      throw usageError(
          "--max-lag "
              + maxLag
              + ": must be at least three times --every ("
              + every
              + "), and at most 30d");
    }
    return options.withMaxLag(lag);
  }

  private static long parse(String flag, String text, Function<String, Long> parser) {
    try {
      return parser.apply(text);
    } catch (LeaseFsException e) {
      throw e.saying(flag + ": " + e.getMessage());
    }
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException unresolved) {
      return "unknown";
    }
  }

  /** The events are this command's output. A failure that repeats is printed once. */
  @Override
  void print(MirrorEvent event) {
    String text = EventLines.text(event);
    boolean shown =
        switch (event) {
          case MirrorEvent.Retrying _ -> !text.equals(lastFailure);
          case MirrorEvent.Kept _, MirrorEvent.Notice _ -> true;
          case MirrorEvent.RoundCompleted round -> !quiet() || !round.gaps().isEmpty();
          case MirrorEvent.RoundStarted _, MirrorEvent.Waiting _ ->
              !quiet() && EventLines.isNotable(event);
        };
    if (event instanceof MirrorEvent.Retrying) {
      lastFailure = text;
    } else if (event instanceof MirrorEvent.RoundCompleted) {
      lastFailure = "";
    }
    if (shown || verbose()) {
      String time = Quantities.instant(System.currentTimeMillis());
      Map<String, Object> object = Json.object("time", time);
      object.putAll(EventLines.json(event));
      out().event(object, (once ? "" : time + " ") + Printable.of(text));
    }
  }
}
