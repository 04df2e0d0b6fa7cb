package io.leasefs.master.placement;

import io.leasefs.common.model.ServerId;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses replica moves and tracks the loads that they lead to. A server's load is its replica
 * bytes divided by its capacity. Every move lowers the variance of the loads, so a run ends, and a
 * chunk leaves a rack altogether only for a new rack or as {@link RackSizes} allows. Pure.
 */
public final class BalancePlan {
  /** A server that takes part; its capacity is above zero. */
  public record Node(ServerId server, String rack, long capacityBytes, long bytes) {
    double load() {
      return loadWith(0);
    }

    double loadWith(double more) {
      return (bytes + more) / capacityBytes;
    }

    EmptiestFirst.Entry entry() {
      return new EmptiestFirst.Entry(server, rack, load());
    }

    Node plus(long more) {
      return new Node(server, rack, capacityBytes, bytes + more);
    }
  }

  /** One replica's change of server. */
  public record Move(ServerId source, ServerId target, long bytes) {}

  private final Map<ServerId, Node> nodes = new LinkedHashMap<>();
  private final Map<String, Long> rackBytes = new HashMap<>();
  private final Map<String, Long> rackCapacity = new HashMap<>();
  private final EmptiestFirst targets = new EmptiestFirst();
  private final long maxCapacityBytes;
  private final RackSizes rackSizes;
  private final double meanLoad;
  private final double tolerance;

  public BalancePlan(List<Node> servers, int thresholdPercent) {
    for (Node node : servers) {
      nodes.put(node.server(), node);
      targets.add(node.entry());
      rackBytes.merge(node.rack(), node.bytes(), Long::sum);
      rackCapacity.merge(node.rack(), node.capacityBytes(), Long::sum);
    }
    maxCapacityBytes = servers.stream().mapToLong(Node::capacityBytes).max().orElse(1);
    rackSizes = new RackSizes(servers.stream().map(Node::rack).toList());
    meanLoad =
        servers.stream().mapToDouble(Node::bytes).sum()
            / Math.max(1, servers.stream().mapToDouble(Node::capacityBytes).sum());
    tolerance = meanLoad * thresholdPercent / 100;
  }

  /** The move from the fullest possible holder of a chunk to the emptiest possible server. */
  public Optional<Move> choose(List<ServerId> holders, long bytes, Predicate<ServerId> accepts) {
    return choose(holders, bytes, _ -> true, accepts);
  }

  /** As above, but only to the accepted racks. */
  public Optional<Move> choose(
      List<ServerId> holders,
      long bytes,
      Predicate<String> acceptsRack,
      Predicate<ServerId> accepts) {
    if (bytes == 0 || !nodes.keySet().containsAll(holders)) {
      return Optional.empty();
    }
    List<Node> sources =
        holders.stream()
            .map(this::node)
            .sorted(Comparator.comparingDouble(Node::load).reversed())
            .toList();
    List<String> racks = sources.stream().map(Node::rack).toList();
    for (Node source : sources) {
      Optional<EmptiestFirst.Entry> target =
          emptiestTarget(
              source,
              bytes,
              acceptsRack.and(rack -> keepsRacks(racks, source, rack)),
              id -> !holders.contains(id) && improves(source, node(id), bytes) && accepts.test(id));
      if (target.isPresent()) {
        return Optional.of(new Move(source.server(), target.get().server(), bytes));
      }
    }
    return Optional.empty();
  }

  /** Searches only up to the loads at which a move from this source can be an improvement. */
  private Optional<EmptiestFirst.Entry> emptiestTarget(
      Node source, long bytes, Predicate<String> racks, Predicate<ServerId> accepts) {
    double maxLoad = source.loadWith(-bytes / 2.0) - bytes / 2.0 / maxCapacityBytes;
    if (source.load() <= meanLoad + tolerance) {
      maxLoad = Math.min(maxLoad, meanLoad - tolerance);
    }
    // A move between two servers on one side of the mean would have to be followed by another. A
    // rack that cannot reach the cluster's mean is still evened out around its own.
    Optional<EmptiestFirst.Entry> target =
        source.load() >= meanLoad
            ? targets.first(racks, Math.min(maxLoad, meanLoad), accepts)
            : Optional.empty();
    double rackLoad = rackLoad(source.rack());
    return target.isEmpty() && source.load() >= rackLoad && racks.test(source.rack())
        ? targets.firstOn(source.rack(), Math.min(maxLoad, rackLoad), accepts)
        : target;
  }

  /** Chooses no more moves to this server. */
  public void excludeTarget(ServerId server) {
    targets.remove(node(server).entry());
  }

  /** Whether the server needs more replicas to come within the threshold. */
  public boolean isUnderfull(ServerId server) {
    return node(server).load() < meanLoad - tolerance;
  }

  public void apply(Move move) {
    add(node(move.source()), -move.bytes());
    add(node(move.target()), move.bytes());
  }

  public List<Node> nodes() {
    return List.copyOf(nodes.values());
  }

  public long shareBytes(Node node) {
    return Math.round(meanLoad * node.capacityBytes());
  }

  /** The least that must move to bring every server within the threshold; zero if all are. */
  public long remainingBytes() {
    double excess = 0;
    double shortage = 0;
    for (Node node : nodes.values()) {
      excess += Math.max(0, node.load() - (meanLoad + tolerance)) * node.capacityBytes();
      shortage += Math.max(0, (meanLoad - tolerance) - node.load()) * node.capacityBytes();
    }
    return (long) Math.max(excess, shortage);
  }

  private boolean improves(Node source, Node target, long bytes) {
    boolean needed = source.load() > meanLoad + tolerance || target.load() < meanLoad - tolerance;
    return needed && source.loadWith(-bytes / 2.0) > target.loadWith(bytes / 2.0);
  }

  private boolean keepsRacks(List<String> racks, Node source, String target) {
    return source.rack().equals(target)
        || Collections.frequency(racks, target) < rackSizes.share(target, racks.size())
        || Collections.frequency(racks, source.rack()) > 1;
  }

  private double rackLoad(String rack) {
    return (double) rackBytes.getOrDefault(rack, 0L) / rackCapacity.getOrDefault(rack, 1L);
  }

  private void add(Node node, long bytes) {
    Node changed = node.plus(bytes);
    nodes.put(node.server(), changed);
    if (targets.remove(node.entry())) {
      targets.add(changed.entry());
    }
    rackBytes.merge(node.rack(), bytes, Long::sum);
  }

  private Node node(ServerId server) {
    return Objects.requireNonNull(nodes.get(server));
  }
}
