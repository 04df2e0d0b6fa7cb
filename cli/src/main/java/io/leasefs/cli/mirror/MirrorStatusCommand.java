package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.output.Table;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.config.DurationText;
import io.leasefs.mirror.Gaps;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.UnreadableFiles;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror status}. */
@Command(
    name = "status",
    description = "Show the mirrors of a cluster, with their lag and bytes left.",
    footer =
        """
        It asks only one cluster, so it works while the other or the mirror is down.

        Examples:
          leasefs mirror status
          leasefs mirror status dr:/data --json
        """)
final class MirrorStatusCommand extends SitesCommand {
  /** A running mirror reports every second. */
  private static final long SILENT_NANOS = 15_000_000_000L;

  @Parameters(
      paramLabel = "DIR",
      arity = "0..1",
      description = "Only those at or below /PATH or CONTEXT:/PATH. Default: /")
  private String directory = "/";

  @Override
  int runOnSites() throws InterruptedException, ExecutionException {
    Site site = site(directory);
    List<Status> mirrors =
        new RoutedMirrors(site.files().router())
            .list().get().stream()
                .filter(one -> one.state().directory().isWithin(site.directory()))
                .toList();
    if (mirrors.isEmpty() && !site.directory().isRoot()) {
      throw site.notMirrored();
    }
    new Table<>(mirrors, MirrorStatusCommand::json)
        .column("PATH", status -> status.state().directory().text())
        .column("ROLE", status -> role(status.state()))
        .column("WRITABLE", status -> status.writable() ? "yes" : "no")
        .column(">ROUND", status -> status.state().lastRound().map(Round::number))
        .column(">LAG", status -> DurationText.approximate(status.lagMillis() * 1_000_000))
        .column(">LEFT", status -> status.report().map(Report::bytesLeft).map(Quantities::human))
        .column("LEASE", MirrorStatusCommand::lease)
        .column(
            "+PEER",
            status -> status.state().peer().clusterId() + ":" + status.state().peer().directory())
        .column("STATE", MirrorStatusCommand::condition)
        .print(out());
    return ExitCode.DONE;
  }

  private static Map<String, Object> json(Status status) {
    State state = status.state();
    return Json.object(
        "directory",
        state.directory().text(),
        "role",
        role(state),
        "writable",
        status.writable(),
        "peerCluster",
        state.peer().clusterId(),
        "peerDirectory",
        state.peer().directory().text(),
        "epoch",
        state.epoch(),
        "round",
        state.lastRound().map(Round::number).orElse(0L),
        "snapshot",
        state.lastRound().map(Round::snapshot).orElse(null),
        "lagMillis",
        status.lagMillis(),
        "bytesLeft",
        status.report().map(Report::bytesLeft).orElse(null),
        "intervalMillis",
        state.settings().intervalNanos() / 1_000_000,
        "maxLagMillis",
        state.settings().maxLagNanos() / 1_000_000,
        "leaseInForce",
        state.leaseNanos() > 0,
        "leaseRemainingMillis",
        status.remainingNanos() / 1_000_000,
        "running",
        isRunning(status),
        "restored",
        state.restored(),
        "error",
        error(status).orElse(null),
        "skipped",
        skipped(state));
  }

  private static String role(State state) {
    return state.role().name().toLowerCase(Locale.ROOT);
  }

  private static String lease(Status status) {
    if (status.state().leaseNanos() == 0) {
      return status.state().settings().maxLagNanos() == 0 ? "off" : "pending";
    }
    return status.remainingNanos() == 0
        ? "expired"
        : DurationText.approximate(status.remainingNanos());
  }

  private static String condition(Status status) {
    if (status.state().restored()) {
      return "stopped by a restore from a backup";
    }
    if (status.state().role() == Role.PROMOTING) {
      return "waiting for 'leasefs mirror promote' to finish";
    }
    String gaps = new Gaps(skipped(status.state()), UnreadableFiles.NONE).describe();
    if (!isRunning(status)) {
      return "no mirror has reported for "
          + DurationText.approximate(status.silentNanos())
          + (gaps.isEmpty() ? "" : "; " + gaps);
    }
    return error(status)
        .map(text -> "retrying after: " + text)
        .orElse(gaps.isEmpty() ? "ok" : gaps);
  }

  /** A promoted side keeps its gaps only for the first round back. */
  private static List<String> skipped(State state) {
    return state.role().receives() ? state.gaps() : List.of();
  }

  private static boolean isRunning(Status status) {
    return status.report().isPresent() && status.silentNanos() < SILENT_NANOS;
  }

  private static Optional<String> error(Status status) {
    return status.report().map(Report::error).filter(text -> !text.isEmpty());
  }
}
