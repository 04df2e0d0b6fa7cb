package io.leasefs.cli.admin;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Progress;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.Rebalance.Action;
import io.leasefs.common.api.Rebalance.Report;
import io.leasefs.common.api.Rebalance.Request;
import io.leasefs.common.api.Rebalance.State;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Move replicas from fuller to emptier chunkservers.",
    footer =
        """

        Shares are chosen so that all disks end up equally full, counting files that are not
        replicas. A move never costs a chunk a replica or its second rack. The master does the
        work, so it continues if this command is interrupted; run the command again to follow it
        or change its rate. An option that you leave out then keeps its value.
        Exits with 10 if the run was stopped before it finished.

        Examples:
          leasefs rebalance --dry-run
          leasefs rebalance --threshold 10 --rate 200MiB
          leasefs rebalance --status
        """)
final class RebalanceCommand extends BaseCommand {
  private static final long POLL_MILLIS = 200;
  private static final Rebalance.Settings DEFAULTS = new Rebalance.Settings(5, 50 << 20);

  @Option(names = "--dry-run", description = "Estimate the result without moving anything.")
  private boolean dryRun;

  @Option(
      names = "--threshold",
      paramLabel = "PERCENT",
      description = "How far a server may be from its share. Default: 5%%.")
  private @Nullable String threshold;

  @Option(
      names = "--rate",
      paramLabel = "SIZE",
      description = "Bytes copied per second in the whole cluster. Default: 50MiB.")
  private @Nullable String rate;

  @Option(names = "--no-wait", description = "Start the run and return.")
  private boolean noWait;

  @Option(names = "--status", description = "Show the current or last run.")
  private boolean status;

  @Option(names = "--stop", description = "End the current run.")
  private boolean stop;

  @Override
  protected int run() throws InterruptedException {
    if (Stream.of(dryRun, noWait, status, stop).filter(given -> given).count() > 1) {
      throw invalid("give only one of --dry-run, --no-wait, --status and --stop");
    }
    if (threshold != null && !threshold.matches("[1-9]\\d?%?")) {
      throw invalid("--threshold must be a whole percentage from 1 to 99, not '" + threshold + "'");
    }
    Request start = startRequest();
    if (status || stop || noWait) {
      print(send(status ? Request.STATUS : stop ? Request.STOP : start));
      return ExitCode.DONE;
    }
    Report report = follow(start);
    print(report);
    return report.state() == State.STOPPED ? ExitCode.CHECK_FAILED : ExitCode.DONE;
  }

  /** An option that is not given has the value of the active run, or else its default. */
  private Request startRequest() {
    Optional<Long> bytesPerSecond =
        Optional.ofNullable(rate).map(text -> Quantities.parseSize(text.replaceFirst("/s$", "")));
    Rebalance.Settings current =
        status || stop ? DEFAULTS : send(Request.STATUS).running().orElse(DEFAULTS);
    return new Request(
        dryRun ? Action.DRY_RUN : Action.START,
        threshold == null
            ? current.thresholdPercent()
            : Integer.parseInt(threshold.replace("%", "")),
        bytesPerSecond.orElse(current.bytesPerSecond()));
  }

  private Report follow(Request start) throws InterruptedException {
    Report report = send(start);
    long estimate = report.movedBytes() + report.remainingBytes();
    try (Progress progress = progress(dryRun ? "planning" : "rebalancing", estimate)) {
      while (report.state().isActive()) {
        Thread.sleep(POLL_MILLIS);
        Report before = report;
        report = send(Request.STATUS);
        // A new leader may not know the run, and another operator may have replaced it.
        if (report.state() == State.IDLE || report.dryRun() != dryRun) {
          report = send(start);
        }
        if (report.state() == State.PAUSED && before.state() != State.PAUSED) {
          note(outcome(report));
        }
        progress.add(Math.max(0, Math.min(estimate, report.movedBytes()) - progress.done()));
      }
    }
    return report;
  }

  private Report send(Request request) {
    return await(client().admin().rebalance(request));
  }

  private void print(Report report) {
    if (out().isJson()) {
      out()
          .jsonAnswer(
              "state",
              report.state().name().toLowerCase(Locale.ROOT),
              "dryRun",
              report.dryRun(),
              "movedReplicas",
              report.movedReplicas(),
              "movedBytes",
              report.movedBytes(),
              "remainingBytes",
              report.remainingBytes(),
              "servers",
              report.servers().stream().map(RebalanceCommand::json).toList());
      return;
    }
    new Table<>(report.servers(), RebalanceCommand::json)
        .column("NODE", server -> server.server().name())
        .column("RACK", Rebalance.ServerBalance::rack)
        .column("BEFORE", server -> Quantities.human(server.initialBytes()))
        .column("AFTER", server -> Quantities.human(server.bytes()))
        .column("SHARE", server -> Quantities.human(server.shareBytes()))
        .column("DEVIATION", server -> String.format(Locale.ROOT, "%+.1f%%", deviation(server)))
        .print(out());
    out().line(outcome(report));
  }

  private static double deviation(Rebalance.ServerBalance server) {
    return 100.0 * (server.bytes() - server.shareBytes()) / Math.max(1, server.shareBytes());
  }

  private static Map<String, Object> json(Rebalance.ServerBalance server) {
    return Json.object(
        "node",
        server.server().name(),
        "rack",
        server.rack(),
        "initialBytes",
        server.initialBytes(),
        "bytes",
        server.bytes(),
        "shareBytes",
        server.shareBytes());
  }

  private static String outcome(Report report) {
    String moved =
        (report.dryRun() ? "would move " : "moved ")
            + Quantities.count(report.movedReplicas(), "replica", "replicas")
            + " ("
            + Quantities.human(report.movedBytes())
            + ")";
    return switch (report.state()) {
      case IDLE -> "no rebalance is running";
      case RUNNING ->
          "running: " + moved + ", about " + Quantities.human(report.remainingBytes()) + " to go";
      case PAUSED -> "paused until repairs finish and all chunkservers report: " + moved;
      case BALANCED -> moved + ", leaving every server within the threshold";
      case LIMITED ->
          moved
              + "; racks, chunk sizes, free space or unavailable replicas prevent a closer balance";
      case STOPPED -> "stopped: " + moved;
    };
  }
}
