package io.leasefs.cli.doctor;

import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.MastersApi.MasterState;
import io.leasefs.common.api.MastersApi.MasterStatus;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Judges what the masters know about each other and about the chunkservers. */
final class MemberRules {
  private MemberRules() {}

  /** Masters poll each other on their Raft ports, so their views cover both directions. */
  static List<Finding> masters(Map<String, List<MasterStatus>> views) {
    Set<Finding> findings = new LinkedHashSet<>();
    List<MasterStatus> all = views.values().stream().flatMap(List::stream).toList();
    if (!all.isEmpty() && all.stream().noneMatch(master -> master.state() == MasterState.LEADER)) {
      findings.add(
          Check.SERVERS.error(
              "masters",
              "there is no leader",
              "start a majority of the masters, and let them reach each other's Raft ports;"
                  + " if a majority has lost its data, restart all masters with the setting"
                  + " 'restore.master: ID', which names a survivor; see docs/operating/backup.md"));
    }
    for (MasterStatus master : all) {
      if (master.state() == MasterState.UNREACHABLE) {
        List<String> sources =
            views.entrySet().stream()
                .filter(view -> hasLost(view.getValue(), master.id()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        findings.add(
            Check.PORTS.error(
                master.id().name(),
                "Raft port, from "
                    + Finding.some(sources)
                    + ": cannot reach "
                    + master.raftAddress(),
                "start the master, or allow port "
                    + master.raftAddress().port()
                    + " in the firewall; the callers' logs give the reason"));
      } else if (master.stuck()) {
        findings.add(
            Check.SERVERS.error(
                master.id().name(),
                "is behind the leader and applies nothing",
                "check its disk and its log"));
      }
    }
    return List.copyOf(findings);
  }

  private static boolean hasLost(List<MasterStatus> view, ServerId id) {
    return view.stream()
        .anyMatch(master -> master.id().equals(id) && master.state() == MasterState.UNREACHABLE);
  }

  /** Judges the leader's view of a chunkserver that answers this client. */
  static List<Finding> running(NodeStatus node) {
    String name = node.server().name();
    List<Finding> findings = new ArrayList<>();
    if (node.state() == NodeState.DEAD || node.state() == NodeState.SILENT) {
      findings.add(
          new Finding(
              node.state() == NodeState.DEAD ? Level.ERROR : Level.WARNING,
              Check.SERVERS,
              name,
              "runs, but the leader gets no heartbeats from it",
              "check its 'master' setting, the firewall and its log"));
    }
    for (DiskReport disk : node.diskReports()) {
      if (disk.failed()) {
        findings.add(
            Check.FILE_SYSTEMS.error(
                name,
                disk.details().path() + " is out of service: " + disk.details().failure(),
                "replace the disk, or remove it with 'leasefs disk rm'"));
      }
    }
    return findings;
  }

  /** The chunkservers that an operator may have stopped on purpose. */
  static Set<String> excused(List<NodeStatus> nodes) {
    return nodes.stream()
        .filter(node -> node.maintenanceLeftNanos() > 0 || node.state() == NodeState.DRAINED)
        .map(node -> node.server().name())
        .collect(Collectors.toSet());
  }
}
