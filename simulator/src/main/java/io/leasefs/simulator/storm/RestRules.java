package io.leasefs.simulator.storm;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.simulator.rules.ConvergenceRules;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.storm.Needs.Need;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Judges one state of a cluster that should have nothing left to do. */
final class RestRules {
  private final SimulatedWorld world;
  private final Needs needs;
  private final List<ChunkEntry> chunks;
  private final Map<ChunkHandle, Stripe> stripeOf = new HashMap<>();
  private final Set<Stripe> stripes = new LinkedHashSet<>();
  private final Optional<ErasureScheme> policy;

  /** The servers that are not drained. */
  private final List<ChunkNode> servers;

  RestRules(SimulatedWorld world, List<ChunkNode> servers) {
    this.world = world;
    this.servers = servers;
    this.needs = world.read(Needs::new);
    this.chunks = world.chunks();
    this.policy =
        world.read(view -> view.erasurePolicies().list()).stream()
            .map(one -> one.policy().scheme())
            .findFirst();
    for (ChunkEntry chunk : chunks) {
      world
          .stripeOf(chunk)
          .ifPresent(stripe -> {
            stripeOf.put(chunk.handle(), stripe);
            stripes.add(stripe);
          });
    }
  }

  /** Describes work that the cluster has yet to do. */
  Optional<String> unrest() {
    ConvergenceRules rules = world.checks().convergence;
    return world
        .read(RestRules::unfinished)
        .or(() -> first(servers, RestRules::failedDisk))
        .or(() -> first(chunks, this::ofRecord))
        .or(() -> first(stripes, this::ofStripe))
        .or(this::unencoded)
        .or(world.checks().placement::misplaced)
        .or(() -> Optional.ofNullable(rules.ownerless()))
        .or(() -> first(servers, this::strayFile))
        .or(() ->
            first(chunks, chunk -> rules.difference(chunk.handle(), chunk.active().members())))
        .or(() -> first(chunks, rules::otherContent))
        .or(() -> first(chunks, chunk -> rules.damage(chunk.handle(), chunk.active().members())));
  }

  private static <T> Optional<String> first(
      Collection<T> all, Function<T, @Nullable String> problem) {
    return all.stream().flatMap(one -> Stream.ofNullable(problem.apply(one))).findFirst();
  }

  private static Optional<String> unfinished(StateView view) {
    List<Object> left = new ArrayList<>(view.reservedCopies());
    left.addAll(view.leases());
    left.addAll(view.spares());

    return Optional.of(left)
        .filter(found -> !found.isEmpty())
        .map(found -> "a reserved copy, a lease or a spare chunk is left: " + found);
  }

  private static @Nullable String failedDisk(ChunkNode node) {
    return node.stores().stream()
        .flatMap(disk -> disk.health().failure().stream())
        .map(reason -> "a disk of " + node.id() + " is still out of service: " + reason)
        .findFirst()
        .orElse(null);
  }

  private @Nullable String ofRecord(ChunkEntry chunk) {
    if (wanted(chunk) == 0) {
      return "no file or stripe needs " + chunk;
    }
    boolean atRest =
        chunk.isSealed()
            && chunk.pending().isEmpty()
            && chunk.learners().isEmpty()
            && chunk.active().members().size() == goal(chunk)
            && runningMembers(chunk) == goal(chunk);
    return atRest
        ? null
        : "a chunk that needs " + goal(chunk) + " members is not at rest: " + chunk;
  }

  private int wanted(ChunkEntry chunk) {
    return stripeOf.containsKey(chunk.handle())
        ? 1
        : needs.of(chunk.handle()).map(Need::replication).orElse(0);
  }

  private int goal(ChunkEntry chunk) {
    return Math.min(wanted(chunk), servers.size());
  }

  private long runningMembers(ChunkEntry chunk) {
    return chunk.active().members().stream()
        .filter(member -> world.chunkServers().node(member.server()).isRunning())
        .count();
  }

  /** A stripe stays while the policy covers its files, and they have more than half of its data. */
  private @Nullable String ofStripe(Stripe stripe) {
    boolean covered =
        policy.isPresent()
            && stripe.data().stream()
                .flatMap(chunk -> needs.of(chunk).stream())
                .allMatch(need -> need.inCoded() || !need.writable());
    long neededBytes =
        bytes(chunk ->
            stripe.data().contains(chunk.handle()) && needs.of(chunk.handle()).isPresent());
    return covered
            && !stripe.dissolving()
            && 2 * neededBytes > bytes(chunk -> stripe.data().contains(chunk.handle()))
        ? null
        : "a stripe is not removed: " + stripe;
  }

  /** Enough chunks of one length always form a stripe, if each has a replica for every position. */
  private Optional<String> unencoded() {
    int data = policy.map(ErasureScheme::data).orElse(Integer.MAX_VALUE);
    Multiset<Long> lengths = HashMultiset.create();
    for (ChunkEntry chunk : chunks) {
      long length = chunk.loggedLength().orElseThrow();
      if (awaitsCoding(chunk) && chunk.isShareable() && goal(chunk) >= data && length > 0) {
        lengths.add(length);
        if (lengths.count(length) == data) {
          return Optional.of("chunks of " + length + " bytes are not encoded, such as " + chunk);
        }
      }
    }
    return Optional.empty();
  }

  private boolean awaitsCoding(ChunkEntry chunk) {
    return policy.isPresent()
        && !stripeOf.containsKey(chunk.handle())
        && needs.of(chunk.handle()).filter(Need::inCoded).isPresent();
  }

  /**
   * A quarantined data file is kept on purpose, and a second one of its chunk keeps its own name. A
   * file that a faulty disk could not delete stays until its server restarts.
   */
  private @Nullable String strayFile(ChunkNode node) {
    if (node.hasMetErrors()) {
      return null;
    }
    Set<String> expected = new HashSet<>();
    for (ChunkEntry chunk : chunks) {
      if (chunk.active().memberAt(node.id()).isPresent()) {
        expected.add(new ChunkNames(chunk.handle()).data());
        expected.add(new ChunkNames(chunk.handle()).journal());
      }
    }
    node.disk().names().stream()
        .map(SecondDisk::relative)
        .filter(name -> name.endsWith(ChunkNames.ORPHAN))
        .forEach(name -> expected.add(name.substring(0, name.indexOf('.')) + ChunkNames.DATA));
    return node.disk().names().stream()
        .map(SecondDisk::relative)
        .filter(name -> name.startsWith(ChunkNames.ROOT + "/") && !name.endsWith(ChunkNames.ORPHAN))
        .filter(name -> !expected.contains(name))
        .map(name -> node.id() + " keeps the file " + name)
        .findFirst()
        .orElse(null);
  }

  /** Compares the status with a recount, in which the replicas on running servers are intact. */
  Optional<String> miscount(ClusterStatus status) {
    Predicate<ChunkEntry> lacks = chunk -> runningMembers(chunk) < goal(chunk);
    Erasure.Totals erasure = status.erasure();
    long degraded =
        chunks.stream()
            .filter(lacks)
            .map(chunk -> stripeOf.get(chunk.handle()))
            .filter(Objects::nonNull)
            .distinct()
            .count();
    return Stream.of(
            compare("chunks", status.chunks(), chunks.size()),
            compare(
                "replicas",
                status.replicas(),
                chunks.stream().mapToInt(chunk -> chunk.active().members().size()).sum()),
            compare("under-replicated chunks", status.underReplicated(), count(lacks)),
            compare(
                "limited chunks",
                status.limitedByServers(),
                count(chunk -> goal(chunk) < wanted(chunk))),
            compare("unavailable chunks", status.unavailable(), 0),
            compare("corrupt replicas", status.damaged(), 0),
            compare("stale replicas", status.stale(), 0),
            compare("quarantined replicas", status.quarantined(), 0),
            compare("stripes", erasure.stripes(), stripes.size()),
            compare("degraded stripes", erasure.degradedStripes(), degraded),
            compare("converting stripes", erasure.convertingStripes(), 0),
            compare(
                "bytes in stripes",
                erasure.storedBytes(),
                bytes(chunk -> stripeOf.containsKey(chunk.handle()))),
            compare("bytes to encode", erasure.waitingBytes(), bytes(this::awaitsCoding)))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static Optional<String> compare(String what, long claimed, long counted) {
    return claimed == counted
        ? Optional.empty()
        : Optional.of("the status has " + claimed + " " + what + " instead of " + counted);
  }

  private long count(Predicate<ChunkEntry> which) {
    return chunks.stream().filter(which).count();
  }

  private long bytes(Predicate<ChunkEntry> which) {
    return chunks.stream().filter(which).mapToLong(chunk -> chunk.loggedLength().orElse(0)).sum();
  }
}
