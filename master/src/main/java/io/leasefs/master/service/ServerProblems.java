package io.leasefs.master.service;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Problem;
import io.leasefs.common.api.Problem.Kind;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Collects the problems of the chunkservers for one status: which are down, and whether the rest
 * can take a write.
 */
final class ServerProblems {
  private static final int MAX_NAMED = 100;

  /** A path that is safe to paste into a shell. */
  private static final Pattern PLAIN_PATH = Pattern.compile("/[\\w./-]*");

  private final List<Problem> named = new ArrayList<>();
  private final List<Problem> warnings = new ArrayList<>();
  private final ControlSettings settings;
  private final ServerView servers;
  private final ReplicaPlacer placer;
  private final StateView view;
  private final long evictableBytes;
  private int working;
  private int withRoom;

  ServerProblems(
      ControlSettings settings,
      ServerView servers,
      ReplicaPlacer placer,
      StateView view,
      long evictableBytes) {
    this.settings = settings;
    this.servers = servers;
    this.placer = placer;
    this.view = view;
    this.evictableBytes = evictableBytes;
  }

  void add(Server server, NodeState state, long now) {
    if (state == NodeState.LIVE || placer.standsIn(server.id())) {
      if (warnings.size() < MAX_NAMED) {
        addWarnings(server, now);
      }
      working +=
          server.disks().stream().anyMatch(disk -> !disk.failed() && !disk.details().unresponsive())
              ? 1
              : 0;
      withRoom += server.disks().stream().anyMatch(disk -> hasRoom(server, disk)) ? 1 : 0;
    } else if ((state == NodeState.DEAD || state == NodeState.SILENT) && named.size() < MAX_NAMED) {
      named.add(down(server, state));
    }
  }

  private void addWarnings(Server server, long now) {
    String name = server.id().name();
    if (server.complaints().areSustained(now)) {
      warnings.add(
          new Problem(
              Kind.CLIENT_WRITES_FAILING,
              name,
              "clients keep reporting failed writes to " + name + "; check it from a client's host",
              "leasefs doctor"));
    }
    for (String path : server.forgottenDisks().paths(now)) {
      warnings.add(
          new Problem(
              Kind.DISK_FORGOTTEN,
              name,
              "%s started without %s, which had replicas; add it again if it still exists"
                  .formatted(name, path),
              "leasefs disk add "
                  + name
                  + " "
                  + (PLAIN_PATH.matcher(path).matches() ? path : "DISK")));
    }
  }

  /** Expendable trash counts as room, because a write would have it evicted. */
  private boolean hasRoom(Server server, DiskReport disk) {
    long expendable = Math.min(evictableBytes, view.bytesAt(server.id()));
    long reserve = SpaceReserve.WRITES.bytes(disk.totalBytes(), placer.load(server.id(), 0));
    return (!disk.full() || expendable > 0)
        && !disk.details().draining()
        && disk.freeBytes() + expendable >= Math.max(reserve, settings.chunkBytes());
  }

  private Problem down(Server server, NodeState state) {
    String name = server.id().name();
    if (state == NodeState.DEAD) {
      return new Problem(
          Kind.SERVER_DOWN,
          name,
          name + " is dead; start it, or drain it if it will not return",
          "leasefs node drain " + name);
    }
    return servers.status(server).isUnreachable()
        ? new Problem(
            Kind.SERVER_UNREACHABLE,
            name,
            "%s sends heartbeats, but its peers cannot reach %s; check --advertise and firewalls"
                .formatted(name, server.endpoints().internal()),
            "leasefs doctor")
        : new Problem(
            Kind.SERVER_DOWN, name, name + " is missing heartbeats", "leasefs node get " + name);
  }

  List<Problem> all() {
    if (servers.all().isEmpty()) {
      return List.of(
          new Problem(Kind.NO_SERVERS, "", "no chunkserver has registered yet; start some", ""));
    }
    List<Problem> problems = new ArrayList<>(named);
    problems.addAll(warnings);
    int needed = ControlSettings.minReplicas(settings.replication());
    if (needed > 1 && servers.all().size() == 1) {
      needed = 1;
      problems.add(
          new Problem(
              Kind.SINGLE_SERVER,
              "",
              "with one chunkserver, writes need --replication 1; start another one",
              ""));
    }
    if (working < needed) {
      problems.add(
          new Problem(
              Kind.TOO_FEW_SERVERS,
              "",
              "too few chunkservers can take a write (%s of %s); start, add or undrain one"
                  .formatted(working, needed),
              "leasefs node ls"));
    } else if (withRoom < needed) {
      problems.add(RoomProblems.disksFull(view));
    }
    return Collections.unmodifiableList(problems);
  }
}
