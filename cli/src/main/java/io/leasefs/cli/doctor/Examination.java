package io.leasefs.cli.doctor;

import static io.leasefs.common.rpc.DiagnosticsClient.await;

import io.leasefs.cli.doctor.ClockRules.Measurement;
import io.leasefs.cli.doctor.ClockRules.Sample;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.api.DiagnosticsApi.HostReport;
import io.leasefs.common.api.DiagnosticsApi.Link;
import io.leasefs.common.api.DiagnosticsApi.Target;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * Collects the facts that the rules judge, in three passes over the servers: hosts, links and
 * clocks. Each pass has a time limit, and makes a fixed number of calls for each server.
 */
final class Examination {
  private static final int PARALLEL = 128;

  /** These all go through one master, which admits 64. */
  private static final int PARALLEL_RELAYS = 32;

  private static final int MAX_CLOCK_READS = 30;
  private static final long MAX_SAMPLING_NANOS = 1_000_000_000;
  private static final long PRECISE_NANOS = 3_000_000;
  private static final Comparator<Target> ORDER =
      Comparator.comparing((Target target) -> !target.master())
          .thenComparing(Target::name)
          .thenComparing(target -> target.address().toString());

  private final DiagnosticsClient client;
  private final Discovery cluster;
  private final Duration passLimit;
  private final Map<Target, Link> ownLinks = new ConcurrentSkipListMap<>(ORDER);
  private final Map<Target, HostReport> hosts = new ConcurrentSkipListMap<>(ORDER);
  private final Map<Target, Sample> firstSamples = new ConcurrentSkipListMap<>(ORDER);
  private final Map<String, Measurement> clocks = new ConcurrentSkipListMap<>();
  private final Map<String, List<Link>> links = new ConcurrentSkipListMap<>();
  private final Queue<Finding> findings = new ConcurrentLinkedQueue<>();

  Examination(DiagnosticsClient client, Discovery cluster, Duration passLimit) {
    this.client = client;
    this.cluster = cluster;
    this.passLimit = passLimit;
  }

  Report run(Duration clockInterval, Optional<Instant> ownExpiry) throws InterruptedException {
    cluster.masters().forEach(link -> ownLinks.put(link.target(), link));
    List<Target> servers = new ArrayList<>(ownLinks.keySet());
    servers.addAll(chunkservers());
    pass(Check.SERVERS, servers, PARALLEL, this::examineHost);
    long sampled = System.nanoTime();
    examineLinks(servers.stream().filter(server -> !server.master() && answers(server)).toList());
    if (!firstSamples.isEmpty()) {
      Thread.sleep(clockInterval.minusNanos(System.nanoTime() - sampled));
    }
    pass(
        Check.CLOCKS,
        List.copyOf(firstSamples.keySet()),
        PARALLEL,
        server ->
            clocks.put(
                server.name(),
                new Measurement(Objects.requireNonNull(firstSamples.get(server)), sample(server))));
    links.put(Finding.CLIENT, List.copyOf(ownLinks.values()));
    judge(ownExpiry);
    return new Report(
        servers.size(),
        hosts.size(),
        links.values().stream().mapToInt(List::size).sum(),
        client.tls().isPresent(),
        List.copyOf(findings));
  }

  private void judge(Optional<Instant> ownExpiry) {
    long now = System.currentTimeMillis();
    List<NodeStatus> nodes = cluster.nodes().orElse(List.of());
    findings.addAll(MemberRules.masters(cluster.views()));
    for (NodeStatus node : nodes) {
      if (answers(Target.chunkserver(node.server(), node.address()))) {
        findings.addAll(MemberRules.running(node));
      }
    }
    findings.addAll(LinkRules.judge(links, MemberRules.excused(nodes)));
    findings.addAll(ClockRules.judge(clocks));
    findings.addAll(HostRules.judge(hosts, now));
    ownExpiry
        .flatMap(expiry -> HostRules.expiry(Finding.CLIENT, expiry.toEpochMilli(), now))
        .ifPresent(findings::add);
  }

  private List<Target> chunkservers() {
    Optional<List<Target>> known = cluster.chunkservers();
    if (known.isEmpty()) {
      findings.add(
          Check.SERVERS.error(
              "chunkservers",
              "no master could list them",
              "correct the masters' errors, and run the command again"));
    } else if (known.get().isEmpty()) {
      findings.add(
          Check.SERVERS.error(
              "chunkservers",
              "none has registered",
              "start them; their logs say if they cannot reach a master"));
    }
    return known.orElse(List.of());
  }

  private boolean answers(Target server) {
    Link link = ownLinks.get(server);
    return link != null && link.state().carriesCalls();
  }

  private void examineHost(Target server) {
    if (!server.master()) {
      Link link = client.probe(server);
      if (!Thread.currentThread().isInterrupted()) {
        ownLinks.put(server, link);
      }
    }
    if (!answers(server)) {
      return;
    }
    HostReport host = await(client.diagnostics(server).describeHost());
    hosts.put(server, host);
    firstSamples.put(server, sample(server));
    host.admin()
        .flatMap(
            admin -> DiagnosticsClient.connect(new InetSocketAddress(admin.host(), admin.port())))
        .filter(_ -> !Thread.currentThread().isInterrupted())
        .ifPresent(failure ->
            findings.add(
                Check.PORTS.warning(
                    server.name(),
                    "admin port, from this client: " + failure,
                    "allow it in the firewall if this host needs the metrics or the console")));
  }

  private void examineLinks(List<Target> running) throws InterruptedException {
    List<Target> sources = running.stream().filter(hosts::containsKey).toList();
    Target relay = cluster.relay().orElse(null);
    if (relay == null) {
      sources.forEach(source ->
          findings.add(
              Check.PORTS.notChecked(
                  source.name(),
                  "its connections can be tested only through a master, and none has answered",
                  "correct the masters' errors, and run the command again")));
      return;
    }
    List<ServerId> names = running.stream().map(server -> new ServerId(server.name())).toList();
    pass(
        Check.PORTS,
        sources,
        PARALLEL_RELAYS,
        source -> {
          ServerId from = new ServerId(source.name());
          try {
            links.put(
                source.name(),
                await(
                    client
                        .diagnostics(relay)
                        .checkLinks(from, LinkRules.peers(names, names.indexOf(from)))));
          } catch (LeaseFsException e) {
            throw e.code() != ErrorCode.UNREACHABLE
                ? e
                : e.saying("from " + relay.name() + ": " + e.getMessage())
                    .hinting(
                        "let the masters reach it: the console and the test of its connections need that");
          }
        });
  }

  /** Returns the reading with the shortest round trip. */
  private Sample sample(Target server) {
    DiagnosticsApi api = client.diagnostics(server);
    Sample best = read(api);
    long end = System.nanoTime() + MAX_SAMPLING_NANOS;
    for (int i = 1;
        i < MAX_CLOCK_READS && best.roundTripNanos() > PRECISE_NANOS && System.nanoTime() - end < 0;
        i++) {
      Sample next = read(api);
      best = next.roundTripNanos() < best.roundTripNanos() ? next : best;
    }
    return best;
  }

  private static Sample read(DiagnosticsApi server) {
    long sent = System.nanoTime();
    long wall = System.currentTimeMillis();
    return await(
        server
            .readClock()
            .thenApply(reading -> new Sample(sent, wall, reading, System.nanoTime())));
  }

  private void pass(Check check, List<Target> servers, int parallel, Consumer<Target> work)
      throws InterruptedException {
    findings.addAll(Pass.run(check, servers, parallel, passLimit, work));
  }
}
