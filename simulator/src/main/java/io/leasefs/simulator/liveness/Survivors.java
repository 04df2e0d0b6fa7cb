package io.leasefs.simulator.liveness;

import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.StoredFiles;
import io.leasefs.simulator.world.BrokenDisk;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What the faults have left, as the simulator knows it and whatever the cluster believes. */
final class Survivors {
  /** After an error, a server tests its disk, and then reports the result in a heartbeat. */
  private static final long DISK_REPORT_NANOS = 2 * Driver.SECOND;

  /** The servers that no client or peer can connect to. */
  final Set<ServerId> unreachable = new TreeSet<>();

  /** The servers for which repair may wait, because an operator has announced their absence. */
  final Set<ServerId> awaited = new TreeSet<>();

  private final SimulatedWorld world;
  private final EventLoop loop;
  private final StoredFiles files;
  private final Set<StoredFiles.Entry> lost = new HashSet<>();

  Survivors(Driver driver, StoredFiles files) {
    this.world = driver.world;
    this.loop = driver.loop;
    this.files = files;
  }

  /** The servers that have not been removed from the cluster. */
  List<ChunkNode> registered() {
    return world.chunkServers().nodes().stream()
        .filter(node -> world.read(view -> view.server(node.id())).isPresent())
        .toList();
  }

  List<ChunkNode> running() {
    return world.chunkServers().running();
  }

  /** The servers that can take new replicas. */
  List<ChunkNode> writable() {
    return running().stream()
        .filter(
            node -> isReachable(node) && node.hasWorkingDisk() && !world.masters().isDraining(node))
        .toList();
  }

  /** The servers that repair can copy to. */
  List<ServerId> targets() {
    return writable().stream().map(ChunkNode::id).filter(id -> !awaited.contains(id)).toList();
  }

  boolean allowWrites() {
    return writable().size() >= 2;
  }

  /**
   * Gives up the files that have too few replicas left. It is called only after a fault, so nothing
   * that the cluster or a command does excuses a loss.
   */
  void recordLosses() {
    for (StoredFiles.Entry file : files.entries()) {
      if (loop.exempts(Exemption.RECOVERY_LOST, tolerance(chunkOf(file), this::isUsable) < 0)) {
        lost.add(file);
      }
    }
  }

  List<StoredFiles.Entry> files() {
    return files.entries().stream().filter(file -> !lost.contains(file)).toList();
  }

  boolean includeAllFiles() {
    return lost.isEmpty();
  }

  /** Whether a disk is broken, but has not yet given its server an error. */
  boolean hasUnnoticedFault() {
    return brokenDisks().anyMatch(disk -> !disk.isNoticed());
  }

  /** Whether the master cannot be expected to know of a broken disk yet. */
  boolean hasUnreportedFault() {
    return brokenDisks().anyMatch(disk -> !disk.wasNoticedBefore(loop.now() - DISK_REPORT_NANOS));
  }

  /** Those of running servers. */
  Stream<BrokenDisk> brokenDisks() {
    return running().stream().flatMap(node -> node.brokenDisks().stream());
  }

  /** How many more servers may be lost, whichever they are, before a sealed chunk is. */
  int tolerance() {
    return files.entries().stream()
        .map(this::chunkOf)
        .filter(ChunkEntry::isSealed)
        .mapToInt(chunk -> Math.max(0, tolerance(chunk, this::seemsUsable)))
        .min()
        .orElse(0);
  }

  /** Negative if the chunk cannot be read. */
  private int tolerance(ChunkEntry chunk, Predicate<Member> counts) {
    int own = count(chunk, counts);
    Optional<Stripe> stripe = world.stripeOf(chunk);
    if (stripe.isEmpty()) {
      return own - 1;
    }
    int[] others =
        stripeMembers(chunk).stream()
            .filter(other -> !other.handle().equals(chunk.handle()))
            .mapToInt(other -> count(other, counts))
            .sorted()
            .toArray();
    return own + IntStream.of(others).limit(stripe.get().scheme().parity()).sum() - 1;
  }

  /** Describes a chunk that lacks a replica, although a server could take one. */
  Optional<String> missingRepair() {
    for (StoredFiles.Entry file : files()) {
      ChunkEntry chunk = chunkOf(file);
      if (needsRepair(chunk)) {
        return Optional.of(file.path() + " is not repaired: " + chunk);
      }
    }
    return Optional.empty();
  }

  private boolean needsRepair(ChunkEntry chunk) {
    List<ChunkEntry> stripe = stripeMembers(chunk);
    List<ServerId> holders =
        (stripe.isEmpty() ? List.of(chunk) : stripe)
            .stream()
                .flatMap(one -> one.active().members().stream())
                .filter(this::isKept)
                .map(Member::server)
                .toList();
    boolean repairable =
        stripe.isEmpty()
            ? holders.size() < LivenessPlan.REPLICATION
            : stripe.stream()
                .anyMatch(
                    one -> count(one, this::isKept) == 0 && tolerance(one, this::isUsable) >= 0);
    return repairable && !holders.containsAll(targets());
  }

  /** Each file has one chunk. */
  ChunkEntry chunkOf(StoredFiles.Entry file) {
    return world
        .read(view -> view.file(file.id()).flatMap(found -> view.chunk(found.chunks().getFirst())))
        .orElseThrow();
  }

  private List<ChunkEntry> stripeMembers(ChunkEntry chunk) {
    return world.read(view -> view.stripes().members(chunk.handle()));
  }

  private static int count(ChunkEntry chunk, Predicate<Member> counts) {
    return (int) chunk.active().members().stream().filter(counts).count();
  }

  private boolean isKept(Member member) {
    return seemsUsable(member)
        || awaited.contains(member.server())
        || unreachable.contains(member.server());
  }

  boolean isUsable(Member member) {
    return isReachable(nodeOf(member)) && brokenDisk(member).isEmpty();
  }

  private boolean seemsUsable(Member member) {
    return isReachable(nodeOf(member))
        && brokenDisk(member)
            .map(disk -> loop.exempts(Exemption.TRUTH_UNNOTICED, !disk.isNoticed()))
            .orElse(true);
  }

  private Optional<BrokenDisk> brokenDisk(Member member) {
    return nodeOf(member).brokenDisks().stream()
        .filter(disk -> disk.id().equals(member.disk()))
        .findFirst();
  }

  boolean isReachable(ChunkNode node) {
    return node.isRunning() && !unreachable.contains(node.id());
  }

  private ChunkNode nodeOf(Member member) {
    return world.chunkServers().node(member.server());
  }
}
