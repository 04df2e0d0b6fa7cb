package io.leasefs.cli.doctor;

import static io.leasefs.common.rpc.DiagnosticsClient.await;

import io.leasefs.cli.doctor.ClockRules.Measurement;
import io.leasefs.cli.doctor.ClockRules.Sample;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.DescribeHostResponse;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkTargetProto;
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
  private static final Comparator<LinkTargetProto> ORDER =
      Comparator.comparing((LinkTargetProto target) -> !target.getMaster())
          .thenComparing(LinkTargetProto::getName)
          .thenComparing(target -> Links.address(target).toString());

  private final DiagnosticsClient client;
  private final Discovery cluster;
  private final Duration passLimit;
  private final Map<LinkTargetProto, LinkResultProto> ownLinks = new ConcurrentSkipListMap<>(ORDER);
  private final Map<LinkTargetProto, DescribeHostResponse> hosts =
      new ConcurrentSkipListMap<>(ORDER);
  private final Map<LinkTargetProto, Sample> firstSamples = new ConcurrentSkipListMap<>(ORDER);
  private final Map<String, Measurement> clocks = new ConcurrentSkipListMap<>();
  private final Map<String, List<LinkResultProto>> links = new ConcurrentSkipListMap<>();
  private final Queue<Finding> findings = new ConcurrentLinkedQueue<>();

  Examination(DiagnosticsClient client, Discovery cluster, Duration passLimit) {
    this.client = client;
    this.cluster = cluster;
    this.passLimit = passLimit;
  }

  Report run(Duration clockInterval, Optional<Instant> ownExpiry) throws InterruptedException {
    cluster.masters().forEach(link -> ownLinks.put(link.getTarget(), link));
    List<LinkTargetProto> servers = new ArrayList<>(ownLinks.keySet());
    servers.addAll(chunkservers());
    pass(Check.SERVERS, servers, PARALLEL, this::examineHost);
    long sampled = System.nanoTime();
    examineLinks(
        servers.stream().filter(server -> !server.getMaster() && answers(server)).toList());
    if (!firstSamples.isEmpty()) {
      Thread.sleep(clockInterval.minusNanos(System.nanoTime() - sampled));
    }
    pass(
        Check.CLOCKS,
        List.copyOf(firstSamples.keySet()),
        PARALLEL,
        server ->
            clocks.put(
                server.getName(),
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
      if (answers(Links.chunkserver(node.server(), node.address()))) {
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

  private List<LinkTargetProto> chunkservers() {
    Optional<List<LinkTargetProto>> known = cluster.chunkservers();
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

  private boolean answers(LinkTargetProto server) {
    LinkResultProto link = ownLinks.get(server);
    return link != null && Links.carriesCalls(link);
  }

  private void examineHost(LinkTargetProto server) {
    if (!server.getMaster()) {
      LinkResultProto link = client.probe(server);
      if (!Thread.currentThread().isInterrupted()) {
        ownLinks.put(server, link);
      }
    }
    if (!answers(server)) {
      return;
    }
    DescribeHostResponse host = await(client.diagnostics(server).describeHost());
    hosts.put(server, host);
    firstSamples.put(server, sample(server));
    Optional<ServerAddress> adminPort =
        host.hasAdmin() ? Optional.of(ProtoCodec.toModel(host.getAdmin())) : Optional.empty();
    adminPort
        .flatMap(
            admin -> DiagnosticsClient.connect(new InetSocketAddress(admin.host(), admin.port())))
        .filter(_ -> !Thread.currentThread().isInterrupted())
        .ifPresent(failure ->
            findings.add(
                Check.PORTS.warning(
                    server.getName(),
                    "admin port, from this client: " + failure,
                    "allow it in the firewall if this host needs the metrics or the console")));
  }

  private void examineLinks(List<LinkTargetProto> running) throws InterruptedException {
    List<LinkTargetProto> sources = running.stream().filter(hosts::containsKey).toList();
    LinkTargetProto relay = cluster.relay().orElse(null);
    if (relay == null) {
      sources.forEach(source ->
          findings.add(
              Check.PORTS.notChecked(
                  source.getName(),
                  "its connections can be tested only through a master, and none has answered",
                  "correct the masters' errors, and run the command again")));
      return;
    }
    List<ServerId> names = running.stream().map(server -> new ServerId(server.getName())).toList();
    pass(
        Check.PORTS,
        sources,
        PARALLEL_RELAYS,
        source -> {
          ServerId from = new ServerId(source.getName());
          try {
            links.put(
                source.getName(),
                await(
                    client
                        .diagnostics(relay)
                        .checkLinks(from, LinkRules.peers(names, names.indexOf(from)))));
          } catch (LeaseFsException e) {
            throw e.code() != ErrorCode.UNREACHABLE
                ? e
                : e.saying("from " + relay.getName() + ": " + e.getMessage())
                    .hinting(
                        "let the masters reach it: the console and the test of its connections need that");
          }
        });
  }

  /** Returns the reading with the shortest round trip. */
  private Sample sample(LinkTargetProto server) {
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

  private void pass(
      Check check, List<LinkTargetProto> servers, int parallel, Consumer<LinkTargetProto> work)
      throws InterruptedException {
    findings.addAll(Pass.run(check, servers, parallel, passLimit, work));
  }
}
