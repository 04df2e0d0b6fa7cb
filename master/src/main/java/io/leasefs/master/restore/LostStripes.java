package io.leasefs.master.restore;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Rebuilds chunks from the stripes that only the lost log entries knew. Nothing is logged: the new
 * replica is verified against its seal, and is then adopted like any other. Control loop only.
 */
final class LostStripes {
  private static final int MAX_RUNNING = 16;

  /** The longest time without progress, after which another server is tried. */
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  /** A chunk that enough reachable members of a stripe determine. */
  record Recoverable(Origin.Coded coded, Erasure.Reconstruction from) {}

  private record Running(Member target, ChunkHandle restored, long progressNanos) {}

  private final Map<ChunkHandle, Running> running = new TreeMap<>();
  private final ChunkSet waiting = new ChunkSet();
  private final ChunkSet failed = new ChunkSet();
  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;
  private final ChunkUpdates chunkUpdates;
  private final OriginIndex index;
  private long attempts;

  LostStripes(
      TermContext context,
      ServerView servers,
      ReplicaMap replicas,
      Outbox outbox,
      ChunkUpdates chunkUpdates,
      OriginIndex index) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = servers;
    this.replicas = replicas;
    this.outbox = outbox;
    this.chunkUpdates = chunkUpdates;
    this.index = index;
    replicas.listen((_, chunk) -> {
      if (running.containsKey(chunk)) {
        context.tasks().background(this::tick);
      }
    });
  }

  /** The newest content of the chunk that can be computed. */
  Optional<Recoverable> find(ChunkHandle chunk) {
    Map<ChunkHandle, Origin.Parity> parity = new TreeMap<>();
    for (ChunkHandle handle : index.parityOf(chunk)) {
      for (ReplicaReport report : replicas.of(handle).values()) {
        if (OriginCodec.decode(report.spec()) instanceof Origin.Parity origin) {
          parity.put(handle, origin);
        }
      }
    }
    return parity.values().stream()
        .flatMap(stripe -> recover(chunk, stripe, parity).stream())
        .max(Comparator.comparingLong(found -> found.coded().version()));
  }

  /**
   * Starts or continues a rebuild. Returns whether to wait for it, which is so until it first
   * fails.
   *
   * @param restored the chunk that it is or replaces, as it appears in its file
   */
  boolean rebuild(Recoverable source, ChunkEntry restored) {
    ChunkHandle chunk = source.coded().chunk();
    if (running.size() < MAX_RUNNING && !running.containsKey(chunk)) {
      target(source.coded())
          .ifPresentOrElse(
              target -> running.put(chunk, new Running(target, restored.handle(), clock.nanos())),
              () -> failed.add(chunk));
    } else if (!running.containsKey(chunk)) {
      waiting.add(restored.handle());
    }
    Running job = running.get(chunk);
    if (job != null && servers.status(job.target().server()).isResponsive()) {
      outbox.put(
          job.target().server(), Outbox.Slot.COPY, command(source, restored.spec(), job.target()));
    }
    return !failed.contains(chunk);
  }

  /** Ends the rebuilds that are done or have stalled, and has the waiting chunks checked again. */
  void tick() {
    long now = clock.nanos();
    new TreeMap<>(running)
        .forEach((chunk, job) -> {
          boolean done = replicas.find(chunk, job.target().server()).isPresent();
          if (done || now - job.progressNanos() > TIMEOUT_NANOS) {
            running.remove(chunk);
            failed.set(chunk, !done);
            outbox.drop(job.target().server(), chunk, Outbox.Slot.COPY);
            chunkUpdates.announce(job.restored());
          } else if (servers.isCopying(chunk, job.target())) {
            running.put(chunk, new Running(job.target(), job.restored(), now));
          }
        });
    for (int i = running.size(); i < MAX_RUNNING && !waiting.isEmpty(); i++) {
      chunkUpdates.announce(waiting.removeFirst());
    }
  }

  private Optional<Recoverable> recover(
      ChunkHandle chunk, Origin.Parity stripe, Map<ChunkHandle, Origin.Parity> parity) {
    int wanted = stripe.data().stream().map(Origin.Coded::chunk).toList().indexOf(chunk);
    List<Erasure.Source> sources = new ArrayList<>();
    for (int i = 0; i < stripe.data().size(); i++) {
      Origin.Coded data = stripe.data().get(i);
      if (i != wanted) {
        sources.addAll(replicas(i, data.chunk(), data.seal()::equals));
      }
    }
    parity.forEach((handle, other) -> {
      if (other.scheme().equals(stripe.scheme()) && seals(other).equals(seals(stripe))) {
        sources.addAll(replicas(other.index(), handle, _ -> true));
      }
    });
    if (wanted < 0
        || sources.stream().map(Erasure.Source::index).distinct().count()
            < stripe.scheme().data()) {
      return Optional.empty();
    }
    Origin.Coded coded = stripe.data().get(wanted);
    return Optional.of(
        new Recoverable(
            coded, new Erasure.Reconstruction(stripe.scheme(), wanted, coded.seal(), sources)));
  }

  private static List<ChunkSeal> seals(Origin.Parity stripe) {
    return stripe.data().stream().map(Origin.Coded::seal).toList();
  }

  /** A silent server counts as a source, so that a short outage does not give the chunk up. */
  private List<Erasure.Source> replicas(
      int position, ChunkHandle chunk, Predicate<ChunkSeal> matches) {
    List<Erasure.Source> sources = new ArrayList<>();
    replicas
        .of(chunk)
        .forEach((server, report) ->
            report
                .seal()
                .filter(matches)
                .filter(_ -> servers.status(server).isAlive())
                .ifPresent(seal ->
                    sources.add(
                        new Erasure.Source(
                            position,
                            chunk,
                            report.accepted(),
                            seal,
                            server,
                            servers.address(server)))));
    return sources;
  }

  /** Takes the servers in turn. Repair places the chunk once it has been adopted. */
  private Optional<Member> target(Origin.Coded coded) {
    ReplicaId replica = new ReplicaId(metadata.read(StateView::lastApplied));
    List<Member> targets = new ArrayList<>();
    for (var server : servers.all()) {
      var disk = server.nextDisk();
      if (disk != null
          && disk.freeBytes() >= coded.seal().lengthBytes()
          && servers.status(server).mayTakeOnlyReplica()
          && replicas.find(coded.chunk(), server.id()).isEmpty()) {
        targets.add(new Member(server.id(), disk.disk(), replica));
      }
    }
    return targets.isEmpty()
        ? Optional.empty()
        : Optional.of(targets.get(Math.floorMod(attempts++, targets.size())));
  }

  private CopyCommand command(Recoverable source, ChunkSpec like, Member target) {
    Origin.Coded coded = source.coded();
    FileId file = coded.origin() instanceof Origin.Replacement known ? known.file() : like.file();
    ChunkSpec spec =
        new ChunkSpec(
            coded.chunk(),
            file,
            like.capacityBytes(),
            like.durability(),
            OriginCodec.encode(coded.origin()));
    long firstSession = Ordinal.of(metadata.read(StateView::generation), 0);
    return new CopyCommand(
        spec,
        target,
        coded.version(),
        target,
        servers.address(target.server()),
        Optional.of(coded.seal()),
        Optional.empty(),
        Optional.of(
            new Erasure.Rebuild(
                source.from(), /* encodes= */ false, coded.firstSerial(), firstSession)),
        Copies.Priority.URGENT,
        /* partial= */ false);
  }
}
