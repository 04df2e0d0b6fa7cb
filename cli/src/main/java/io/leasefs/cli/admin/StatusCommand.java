package io.leasefs.cli.admin;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.EventRows;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.ClusterHealth;
import io.leasefs.common.api.DiskTotals;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.api.Problem;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    description = "Show the health of the cluster.",
    footer =
        """

        The health is 'healthy', 'starting' (chunkservers are still reporting their replicas),
        'degraded' (such as a server that is down, or too few replicas) or 'damaged' (replicas
        are corrupt or chunks are unavailable). Files in the trash count. A chunk with a replica
        on every node is not under-replicated, whatever its file asks for. An unresponsive disk counts as
        'degraded'; a failed one does only until its replicas are replaced.

        Each problem follows at the end, with a command. A warning leaves the cluster healthy.
        'can lose' says how many more disks, nodes or racks may fail at once without losing data,
        and how many masters without losing the quorum.

        Examples:
          leasefs status
          leasefs status --json
          leasefs status -w   # until Ctrl-C
        """)
final class StatusCommand extends BaseCommand {
  private static final long PAUSE_MILLIS = 2000;

  @Option(
      names = {"-w", "--watch"},
      description = "Repeat every two seconds.")
  private boolean watch;

  @Option(names = "--check", description = "Exit 10 unless the cluster is healthy.")
  private boolean check;

  @Override
  protected int run() throws InterruptedException {
    while (true) {
      ClusterStatus status = await(client().admin().status());
      List<MasterStatus> masters = await(client().admin().masters().list());
      ClusterHealth health = SchedulePaths.addTo(ClusterHealth.of(status, masters), client());
      Map<String, Object> json = json(status, health.state().text());
      json.put("problems", health.problems().stream().map(StatusCommand::json).toList());
      json.put("electionsLastHour", health.electionsLastHour());
      json.put("masters", masters.stream().map(MastersCommand::json).toList());
      json.put(
          "backupAgeMillis",
          BackupSummary.of(masters).flatMap(BackupSummary::ageMillis).orElse(null));
      json.put("canLose", new ToleranceSummary(status.tolerance(), masters).json());
      MirrorSummary mirrors = MirrorSummary.of(this);
      json.put("mirrors", mirrors.json());
      out().answer(json, text(status, masters, health, mirrors));
      out().flush();
      if (!watch) {
        return check && health.state() != ClusterHealth.State.HEALTHY
            ? ExitCode.CHECK_FAILED
            : ExitCode.DONE;
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  private static Map<String, Object> json(Problem problem) {
    return Json.object(
        "kind",
        problem.kind().text(),
        "warning",
        problem.kind().isWarning(),
        "subject",
        problem.subject(),
        "cause",
        problem.cause(),
        "command",
        problem.command());
  }

  private static Map<String, Object> json(ClusterStatus status, String health) {
    return Json.object(
        "clusterId",
        status.clusterId(),
        "health",
        health,
        "version",
        status.version(),
        "featureLevel",
        status.featureLevel().map(FeatureLevel::number).orElse(null),
        "canFinalize",
        status.canFinalize(),
        "leader",
        status.leader().name(),
        "term",
        status.term(),
        "logIndex",
        status.logIndex(),
        "upMillis",
        status.upMillis(),
        "reportsIn",
        status.reportsIn(),
        "nodesLive",
        status.nodesLive(),
        "nodesSilent",
        status.nodesSilent(),
        "nodesDraining",
        status.nodesDraining(),
        "nodesDead",
        status.nodesDead(),
        "slowNodes",
        slowNodes(status),
        "nodesInMaintenance",
        status.nodesInMaintenance(),
        "usedBytes",
        status.usedBytes(),
        "totalBytes",
        status.totalBytes(),
        "files",
        status.files(),
        "folders",
        status.folders(),
        "chunks",
        status.chunks(),
        "replicas",
        status.replicas(),
        "underReplicated",
        status.underReplicated(),
        "misplacedChunks",
        status.misplaced().chunks(),
        "misplacedStripes",
        status.misplaced().stripes(),
        "limitedByServers",
        status.limitedByServers(),
        "stale",
        status.stale(),
        "damaged",
        status.damaged(),
        "unavailable",
        status.unavailable(),
        "leasesHeld",
        status.leasesHeld(),
        "trashEntries",
        status.trashEntries(),
        "quarantined",
        status.quarantined(),
        "disks",
        json(status.disks()),
        "erasure",
        json(status.erasure(), status.stripesWithoutRoom()),
        "lastReassignment",
        status.lastReassignment().map(EventRows::json).orElse(null));
  }

  private static Map<String, Object> json(Erasure.Totals coded, long withoutRoom) {
    return Json.object(
        "stripes",
        coded.stripes(),
        "degradedStripes",
        coded.degradedStripes(),
        "convertingStripes",
        coded.convertingStripes(),
        "stripesWithoutRoom",
        withoutRoom,
        "dataBytes",
        coded.dataBytes(),
        "storedBytes",
        coded.storedBytes(),
        "waitingBytes",
        coded.waitingBytes());
  }

  private static Map<String, Object> json(DiskTotals disks) {
    return Json.object(
        "total",
        disks.total(),
        "failed",
        disks.failed(),
        "unresponsive",
        disks.unresponsive(),
        "neverScrubbed",
        disks.neverScrubbed(),
        "oldestScrubSeconds",
        disks.oldestScrubSeconds());
  }

  private static String text(DiskTotals disks) {
    int broken = disks.failed() + disks.unresponsive();
    StringJoiner line =
        new StringJoiner(", ", "disks    ", broken > 0 ? ": see 'leasefs disk ls'" : "");
    line.add((disks.total() - broken) + " working");
    if (broken > 0) {
      line.add(disks.unresponsive() + " unresponsive").add(disks.failed() + " failed");
    }
    if (disks.neverScrubbed() > 0) {
      line.add(disks.neverScrubbed() + " never scrubbed");
    }
    if (disks.oldestScrubSeconds() > 0) {
      line.add("oldest scrub " + DiskCommand.ago(disks.oldestScrubSeconds()));
    }
    return line.toString();
  }

  private static List<String> text(Erasure.Totals coded) {
    if (coded.equals(Erasure.Totals.NONE)) {
      return List.of();
    }
    return List.of(
        String.format(
            "stripes  %d: %d degraded, %d being converted",
            coded.stripes(), coded.degradedStripes(), coded.convertingStripes()),
        String.format(
            "         %s stored in %s, %s still replicated",
            Quantities.human(coded.dataBytes()),
            Quantities.human(coded.storedBytes()),
            Quantities.human(coded.waitingBytes())));
  }

  private String text(
      ClusterStatus s, List<MasterStatus> masters, ClusterHealth health, MirrorSummary mirrors) {
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format("cluster  %s  %s%s", s.clusterId(), health.state().text(), causes(health)));
    lines.add(new ToleranceSummary(s.tolerance(), masters).text());
    lines.add(
        String.format(
            "master   %s, version %s, up %s",
            s.leader(), s.version(), DurationText.approximate(s.upMillis() * 1_000_000)));
    for (MasterStatus master : masters) {
      if (!master.id().equals(s.leader())) {
        lines.add(
            String.format(
                "         %s, %s%s, version %s",
                master.id(),
                MastersCommand.state(master),
                MastersCommand.lag(master)
                    .map(lag -> ", " + Quantities.count(lag, "entry", "entries") + " behind")
                    .orElse(""),
                ReleaseFields.text(master.release())));
      }
    }
    if (health.electionsLastHour() > 1) {
      lines.add("         " + health.electionsLastHour() + " elections in the last hour");
    }
    BackupSummary.of(masters).map(BackupSummary::text).ifPresent(lines::add);
    s.featureLevel().ifPresent(level -> lines.add(features(level, s.canFinalize(), masters)));
    lines.add(
        String.format(
                "nodes    %d live, %d unresponsive, %d draining, %d dead",
                s.nodesLive(), s.nodesSilent(), s.nodesDraining(), s.nodesDead())
            + (s.nodesInMaintenance() > 0
                ? "; " + s.nodesInMaintenance() + " in maintenance"
                : ""));
    if (!s.slowNodes().isEmpty()) {
      lines.add(
          "         slow: "
              + (s.slowNodes().size() > ProblemLines.MAX_PER_KIND
                  ? s.slowNodes().size() + " nodes: see 'leasefs node ls --filter slow'"
                  : String.join(", ", slowNodes(s))));
    }
    if (s.disks().total() > 0) {
      lines.add(text(s.disks()));
    }
    lines.add(
        String.format(
            "space    %s free, summed over nodes (a shared disk counts for each)",
            Quantities.human(s.totalBytes() - s.usedBytes())));
    lines.add(
        String.format(
            "files    %d in %s, %d in the trash",
            s.files(),
            Quantities.count(s.folders(), "directory", "directories"),
            s.trashEntries()));
    lines.add(
        String.format(
            "chunks   %d: %d under-replicated, %d unavailable",
            s.chunks(), s.underReplicated(), s.unavailable()));
    if (!s.misplaced().equals(AdminApi.Misplaced.NONE)) {
      lines.add(
          String.format(
              "         %s and %s are misplaced, and depend on one rack: see 'leasefs fsck'",
              Quantities.count(s.misplaced().chunks(), "chunk", "chunks"),
              Quantities.count(s.misplaced().stripes(), "stripe", "stripes")));
    }
    if (s.limitedByServers() > 0) {
      lines.add("         " + limited(s) + ": see 'leasefs fsck'");
    }
    lines.add(
        String.format("replicas %d: %d stale, %d corrupt", s.replicas(), s.stale(), s.damaged()));
    lines.addAll(text(s.erasure()));
    if (s.stripesWithoutRoom() > 0) {
      lines.add(
          "         "
              + s.stripesWithoutRoom()
              + " waiting for room to convert back: free some space");
    }
    lines.add(
        "leases   "
            + s.leasesHeld()
            + " held"
            + s.lastReassignment().map(StatusCommand::reassignment).orElse(""));
    lines.addAll(mirrors.lines());
    if (verbose() || out().format() == OutputFormat.WIDE) {
      lines.add("raft     term " + s.term() + ", log index " + s.logIndex());
    }
    if (s.quarantined() > 0) {
      lines.add(
          "quarantine "
              + Quantities.count(s.quarantined(), "replica", "replicas")
              + " unknown to the master: see 'leasefs quarantine ls'");
    }
    lines.addAll(ProblemLines.of(health.problems()));
    return String.join("\n", lines);
  }

  private static List<String> slowNodes(ClusterStatus status) {
    return status.slowNodes().stream().map(ServerId::name).toList();
  }

  private static String features(
      FeatureLevel level, boolean canFinalize, List<MasterStatus> masters) {
    if (canFinalize) {
      return "features level " + level + ": all servers are ready for 'leasefs upgrade finalize'";
    }
    boolean canRise =
        masters.stream().anyMatch(master -> level.isBelow(master.release().maxLevel()));
    return "features level "
        + level
        + (canRise ? ": once all servers are upgraded and up, run 'leasefs upgrade finalize'" : "");
  }

  static String limited(ClusterStatus status) {
    return Quantities.count(status.limitedByServers(), "chunk has", "chunks have")
        + " a replication factor above the number of nodes";
  }

  /** Why the cluster is not healthy, in parentheses; empty if it is. */
  static String causes(ClusterHealth health) {
    StringJoiner causes = new StringJoiner(", ", " (", ")").setEmptyValue("");
    health.problems().stream()
        .map(Problem::kind)
        .filter(kind -> !kind.isWarning())
        .distinct()
        .forEach(kind -> causes.add(kind.summary()));
    return causes.toString();
  }

  private static String reassignment(ClusterEvent event) {
    return "   last reassignment: chunk "
        + event.chunk().map(Object::toString).orElse("?")
        + " to "
        + event.subject().map(Object::toString).orElse("?")
        + ", version "
        + event.version()
        + ", at "
        + Quantities.timeOfDay(event.wallMillis());
  }
}
