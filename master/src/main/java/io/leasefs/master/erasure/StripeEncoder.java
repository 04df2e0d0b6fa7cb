package io.leasefs.master.erasure;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.gc.Removal;
import io.leasefs.master.gc.RemovalGate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AddStripe;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.restore.Origins;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * Has chunkservers compute the parity of new stripes under reserved handles, and logs each stripe
 * once all of it is stored. An encoding that fails leaves its chunks replicated. Control loop only.
 */
final class StripeEncoder {
  private static final int MIN_RUNNING = 2;
  private static final int SERVERS_PER_ENCODING = 5;

  /** Protects a few servers that have most of the cold chunks, or most of the free space. */
  private static final int MAX_PER_SERVER = 6;

  /** The longest time without progress, to which time for the bytes is added. */
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  private static final long NANOS_PER_BYTE = 500;

  private static final class Encoding {
    final ErasureScheme scheme;
    final List<AddStripe.Replica> data;
    long deadlineNanos;
    final SortedMap<ChunkHandle, Member> parity = new TreeMap<>();
    final Set<ServerId> servers = new HashSet<>();
    int proposals;

    Encoding(ErasureScheme scheme, List<AddStripe.Replica> data, long now) {
      this.scheme = scheme;
      this.data = data;
      progressed(now);
    }

    void progressed(long now) {
      deadlineNanos = now + TIMEOUT_NANOS + NANOS_PER_BYTE * lengths().sum();
    }

    LongStream lengths() {
      return data.stream().mapToLong(replica -> replica.seal().lengthBytes());
    }
  }

  private final Turns<Encoding> running = new Turns<>();
  private final Multiset<ServerId> involved = HashMultiset.create();
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final RemovalGate gate;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final CopyPolicy copyPolicy;
  private final Origins origins;
  private final ReplicaPlacer placer;
  private final LongConsumer onEncoded;

  /**
   * @param onEncoded gets the length of each new stripe's data
   */
  StripeEncoder(
      TermContext context,
      Proposer log,
      RemovalGate gate,
      Outbox outbox,
      CopyPolicy copyPolicy,
      Origins origins,
      ReplicaPlacer placer,
      LongConsumer onEncoded) {
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.gate = gate;
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.outbox = outbox;
    this.copyPolicy = copyPolicy;
    this.origins = origins;
    this.placer = placer;
    this.onEncoded = onEncoded;
  }

  int running() {
    return running.size();
  }

  boolean hasRoom() {
    return running.size() < maxRunning();
  }

  int maxRunning() {
    return Math.max(MIN_RUNNING, servers.inServiceCount() / SERVERS_PER_ENCODING);
  }

  boolean isBusy(ServerId server) {
    return involved.count(server) >= MAX_PER_SERVER;
  }

  /**
   * Starts an encoding, unless too few other servers have room for its parity.
   *
   * @return false if it has to wait for a busy server
   */
  boolean start(ErasureScheme scheme, List<AddStripe.Replica> data) {
    Encoding encoding = new Encoding(scheme, data, clock.nanos());
    data.forEach(replica -> encoding.servers.add(replica.member().server()));
    List<Candidate> targets =
        placer.chooseForParity(
            scheme.parity(), encoding.lengths().max().orElseThrow(), encoding.servers);
    if (targets.size() < scheme.parity()) {
      return true;
    }
    targets.forEach(target -> encoding.servers.add(target.server()));
    if (encoding.servers.stream().anyMatch(this::isBusy)) {
      return false;
    }
    running.add(encoding);
    involved.addAll(encoding.servers);
    targets.forEach(target -> reserve(encoding, placer.place(target)));
    return true;
  }

  private void reserve(Encoding encoding, Placement place) {
    encoding.proposals++;
    log.propose(
        new Operation.ReserveCopy(place.session(), List.of(place)),
        (committed, _) -> {
          encoding.proposals--;
          if (committed != null
              && committed.result()
                  instanceof OperationResult.Applied(OperationResult.Reserved reserved)) {
            long handle = reserved.firstChunk();
            encoding.parity.put(
                new ChunkHandle(handle),
                new Member(place.server(), place.disk(), new ReplicaId(handle)));
          }
          advance(encoding);
        });
  }

  void advance() {
    running.step(clock, this::advance);
  }

  private void advance(Encoding encoding) {
    if (encoding.proposals > 0) {
      return;
    }
    if (encoding.parity.entrySet().stream()
        .anyMatch(one -> servers.isCopying(one.getKey(), one.getValue()))) {
      encoding.progressed(clock.nanos());
    }
    List<Erasure.Source> sources = sources(encoding);
    if (sources.size() < encoding.scheme.data() || !canStoreParity(encoding)) {
      abandon(encoding);
      return;
    }
    List<AddStripe.Replica> replicas = new ArrayList<>(encoding.data);
    encoding.parity.forEach((handle, member) -> {
      Optional<ChunkSeal> stored = reportedSeal(handle, member);
      stored.ifPresent(seal -> replicas.add(new AddStripe.Replica(handle, seal, member)));
      outbox.replace(
          handle,
          Outbox.Slot.COPY,
          stored.isPresent()
              ? Map.of()
              : Map.of(
                  member.server(),
                  copyPolicy.inBackground(command(encoding, sources, handle, member))));
    });
    if (replicas.size() == encoding.scheme.width()) {
      commit(encoding, replicas);
    }
  }

  /** The data replicas that are still reachable and unchanged. */
  private List<Erasure.Source> sources(Encoding encoding) {
    List<Erasure.Source> sources = new ArrayList<>();
    for (AddStripe.Replica replica : encoding.data) {
      ChunkEntry entry = metadata.chunk(replica.chunk());
      ServerId server = replica.member().server();
      if (entry != null
          && servers.status(server).mayServeAsSource()
          && reportedSeal(replica.chunk(), replica.member()).equals(Optional.of(replica.seal()))) {
        sources.add(
            new Erasure.Source(
                sources.size(),
                replica.chunk(),
                entry.active().version(),
                replica.seal(),
                server,
                servers.address(server)));
      }
    }
    return sources;
  }

  private boolean canStoreParity(Encoding encoding) {
    return clock.nanos() < encoding.deadlineNanos
        && encoding.parity.size() == encoding.scheme.parity()
        && encoding.parity.values().stream()
            .allMatch(member -> servers.status(member.server()).isResponsive())
        && encoding.parity.keySet().stream()
            .allMatch(handle -> metadata.read(view -> view.activeReservation(handle)).isPresent());
  }

  private Optional<ChunkSeal> reportedSeal(ChunkHandle chunk, Member member) {
    return replicas
        .reportOf(chunk, member)
        .filter(report -> report.state() == ReplicaState.SEALED)
        .flatMap(ReplicaReport::seal);
  }

  private CopyCommand command(
      Encoding encoding, List<Erasure.Source> sources, ChunkHandle handle, Member member) {
    int index = encoding.scheme.data() + encoding.parity.headMap(handle).size();
    ChunkSeal seal = new ChunkSeal(1, encoding.lengths().max().orElseThrow(), 0);
    var from = new Erasure.Reconstruction(encoding.scheme, index, seal, sources);
    ChunkOrigin origin =
        origins.ofParity(
            encoding.scheme, index, sources.stream().map(Erasure.Source::chunk).toList());
    return new CopyCommand(
        Stripe.paritySpec(handle, seal.lengthBytes()).withOrigin(origin),
        member,
        1,
        member,
        servers.address(member.server()),
        Optional.of(seal),
        Optional.empty(),
        Optional.of(
            new Erasure.Rebuild(from, /* encodes= */ true, 0, encoding.parity.firstKey().value())),
        Copies.Priority.NORMAL,
        /* partial= */ false);
  }

  private void commit(Encoding encoding, List<AddStripe.Replica> replicas) {
    if (!gate.admits(new Removal.ForStripe(replicas))) {
      abandon(encoding);
      return;
    }
    encoding.proposals++;
    log.propose(
        new AddStripe(term.number(), encoding.scheme, replicas),
        (committed, _) -> {
          if (committed != null && committed.result().isApplied()) {
            end(encoding);
            onEncoded.accept(encoding.lengths().sum());
          } else {
            abandon(encoding);
          }
        });
  }

  private void end(Encoding encoding) {
    if (running.remove(encoding)) {
      encoding.servers.forEach(involved::remove);
    }
  }

  private void abandon(Encoding encoding) {
    end(encoding);
    for (ChunkHandle handle : encoding.parity.keySet()) {
      outbox.replace(handle, Outbox.Slot.COPY, Map.of());
      log.propose(new Operation.AbandonCopy(handle), (_, _) -> {});
    }
  }
}
