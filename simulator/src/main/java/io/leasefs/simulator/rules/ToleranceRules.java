package io.leasefs.simulator.rules;

import com.google.common.collect.Sets;
import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * I30: in a settled cluster, losing what the status calls tolerable loses nothing. The check reads
 * the disks, and tries every combination of losses.
 */
public final class ToleranceRules {
  public static final String NAME = "I30";

  /** The intact blocks of a replica of the member with this index. */
  private record Stored(int index, Member at, BitSet intact) {}

  /** A stripe, or a chunk as one member without parity. */
  private record Group(List<ChunkEntry> members, int parity, List<Stored> replicas) {}

  private final EventLoop loop;
  private final ClusterView cluster;

  public ToleranceRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /** Describes a loss that the claim allows and the data would not survive. */
  public Optional<String> counterexample(Tolerance claim) {
    return cluster.read(view -> {
      Function<Member, String> rack = at -> view.server(at.server()).orElseThrow().rack();
      return ClusterView.chunksIn(view).stream()
          .filter(chunk -> view.stripes().liveFile(chunk).isPresent() && chunk.seal().isPresent())
          .flatMap(chunk -> {
            Group group = group(view, chunk);
            return loss(chunk, group, claim.disks(), at -> at.disk().text())
                .or(() -> loss(chunk, group, claim.servers(), at -> at.server().name()))
                .or(() -> loss(chunk, group, claim.racks(), rack))
                .stream();
          })
          .findFirst()
          .map(loss -> "the status claims " + claim + ", but " + loss);
    });
  }

  private Group group(StateView view, ChunkEntry chunk) {
    Optional<Stripe> stripe = view.stripes().of(chunk.handle());
    List<ChunkEntry> members =
        stripe.isPresent() ? view.stripes().members(chunk.handle()) : List.of(chunk);
    List<Stored> replicas = new ArrayList<>();
    for (int index = 0; index < members.size(); index++) {
      ChunkEntry entry = members.get(index);
      for (Member member : entry.active().members()) {
        ChunkServer.Copy held = cluster.replica(member, entry.handle());
        if (held != null
            && held.stored().committedSerial() >= entry.seal().orElseThrow().serial()) {
          replicas.add(new Stored(index, member, intactBlocks(entry, held)));
        }
      }
    }
    return new Group(members, stripe.map(found -> found.scheme().parity()).orElse(0), replicas);
  }

  /** No status can know of corruption that neither a read nor the scrubber has met. */
  private BitSet intactBlocks(ChunkEntry entry, ChunkServer.Copy held) {
    BitSet intact = ReplicaProbe.intactBlocks(held);
    boolean unnoticed =
        intact.cardinality() < ReplicaProbe.blocks(entry)
            && held.core().report().state() != Heartbeat.ReplicaState.DAMAGED;
    if (loop.exempts(Exemption.I30_UNNOTICED, unnoticed)) {
      intact.set(0, ReplicaProbe.blocks(entry));
    }
    return intact;
  }

  private Optional<String> loss(
      ChunkEntry chunk, Group group, int count, Function<Member, String> domain) {
    if (!loop.evaluates(NAME, count > 0)) {
      return Optional.empty();
    }
    Set<String> domains = new TreeSet<>();
    group.replicas().forEach(one -> domains.add(domain.apply(one.at())));
    for (Set<String> lost : Sets.combinations(domains, Math.min(count, domains.size()))) {
      List<Stored> left =
          group.replicas().stream().filter(one -> !lost.contains(domain.apply(one.at()))).toList();
      for (int block = 0; block < ReplicaProbe.blocks(chunk); block++) {
        List<ChunkHandle> missing = missing(group.members(), left, block);
        if (missing.contains(chunk.handle()) && missing.size() > group.parity()) {
          return Optional.of("block " + block + " of " + chunk.handle() + " is lost with " + lost);
        }
      }
    }
    return Optional.empty();
  }

  private static List<ChunkHandle> missing(List<ChunkEntry> members, List<Stored> left, int block) {
    return IntStream.range(0, members.size())
        .filter(index -> block < ReplicaProbe.blocks(members.get(index)))
        .filter(index ->
            left.stream().noneMatch(one -> one.index() == index && one.intact().get(block)))
        .mapToObj(index -> members.get(index).handle())
        .toList();
  }
}
