package io.leasefs.master.reconfig;

import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.AbandonCopy;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReplaceChunk;
import io.leasefs.master.log.Operation.ReserveCopy;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.Truncation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderContext;
import io.leasefs.master.term.Outbox;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Gives a file its own copy of a shared chunk before the file changes it (protocol, section 13).
 * Each member copies its replica locally. A copy that fails is started again by the writer's next
 * request. Control loop only.
 */
final class CopyOnWrite {
  private static final int MAX_COPIES = 1024;

  /** A copy may take this long, plus the time for its bytes at the slowest expected rate. */
  private static final long TIMEOUT_NANOS = 10_000_000_000L;

  private static final long NANOS_PER_BYTE = 250;

  /** The least time that the other members get once enough have finished. */
  private static final long GRACE_NANOS = 1_000_000_000L;

  private static final class Copy {
    /** The shared chunk, as it appears in the file. */
    final ChunkEntry source;

    final List<Placement> places;
    final int minReplicas;
    final long begunNanos;
    long deadlineNanos;

    Copy(ChunkEntry source, List<Placement> places, int minReplicas, long now) {
      this.source = source;
      this.places = places;
      this.minReplicas = minReplicas;
      this.begunNanos = now;
      this.deadlineNanos = now + TIMEOUT_NANOS + NANOS_PER_BYTE * source.loggedLength().orElse(0);
    }
  }

  private final Set<ChunkReference> running = new HashSet<>();

  /** The copies that chunkservers are making, by their new handles. */
  private final Map<ChunkHandle, Copy> ordered = new TreeMap<>();

  private final LeaderContext context;
  private final Reconfigurator changes;

  CopyOnWrite(LeaderContext context, Reconfigurator changes) {
    this.context = context;
    this.changes = changes;
    context.replicas.listen(
        (_, chunk) -> {
          if (ordered.containsKey(chunk)) {
            context.background(() -> advance(chunk));
          }
        });
  }

  /**
   * Starts copying unless that is under way, and calls back with whether the file has its copy.
   *
   * @param source as it appears in the file that needs the copy
   */
  void copy(ChunkEntry source, long deadline, Consumer<Boolean> then) {
    changes
        .waiters()
        .await(
            source.handle(),
            Truncation::isQuiescent,
            deadline,
            quiescent -> {
              if (quiescent && !running.contains(source.owner())) {
                start(source);
              }
              changes
                  .waiters()
                  .await(
                      source.handle(),
                      _ -> !running.contains(source.owner()),
                      deadline,
                      _ -> then.accept(!isInPlace(source)));
            });
  }

  /** Called once a second. */
  void tick() {
    List.copyOf(ordered.keySet()).forEach(this::advance);
    for (ChunkHandle handle : context.read(StateView::reservedCopies)) {
      // An earlier leader's copy would keep its replicas for as long as the writer's session lasts.
      if (handle.value() <= context.startOrdinal) {
        context.propose(new AbandonCopy(handle), (_, _) -> context.chunkChanged(handle));
      }
    }
  }

  private void start(ChunkEntry source) {
    FileEntry file = context.read(view -> view.file(source.spec().file())).orElse(null);
    if (file == null
        || file.openings().isEmpty()
        || file.place() == FileEntry.Place.DOOMED
        || !context.serving()
        || running.size() >= MAX_COPIES) {
      return;
    }
    Copy copy =
        new Copy(
            source,
            places(source),
            ControlSettings.minReplicas(file.replication()),
            context.clock.nanos());
    if (copy.places.size() < copy.minReplicas) {
      return;
    }
    running.add(source.owner());
    context.propose(
        new ReserveCopy(file.openings().getLast().session(), copy.places),
        (committed, _) -> {
          if (committed != null
              && committed.result()
                  instanceof OperationResult.Applied(OperationResult.Reserved reserved)) {
            ordered.put(new ChunkHandle(reserved.firstChunk()), copy);
            advance(new ChunkHandle(reserved.firstChunk()));
          } else {
            end(copy);
          }
        });
  }

  /** The members that can copy their replica. One that has not reported yet counts. */
  private List<Placement> places(ChunkEntry source) {
    List<Placement> places = new ArrayList<>();
    for (Member member : source.active().members()) {
      ServerId server = member.server();
      if (!context.suspect(server)
          && context
              .replicas
              .find(source.handle(), server)
              .map(report -> isIntact(report, member.replica()))
              .orElse(true)) {
        places.add(
            new Placement(
                server,
                member.disk(),
                context.incarnation(server).orElseThrow(),
                context.session(server).orElseThrow()));
      }
    }
    return places;
  }

  private static boolean isIntact(ReplicaReport report, ReplicaId replica) {
    return report.replica().equals(replica) && report.state() != ReplicaState.DAMAGED;
  }

  private void advance(ChunkHandle handle) {
    Copy copy = ordered.get(handle);
    if (copy == null) {
      return;
    }
    ReplicaId replica = new ReplicaId(handle.value());
    List<ServerId> stored = new ArrayList<>();
    Map<ServerId, Command> commands = new TreeMap<>();
    for (Placement place : copy.places) {
      Optional<ReplicaReport> report = context.replicas.find(handle, place.server());
      if (context.suspect(place.server())) {
        continue;
      }
      if (report.isEmpty()) {
        commands.put(place.server(), command(copy.source, handle, place));
      } else if (isIntact(report.get(), replica)
          && report.get().seal().equals(copy.source.seal())) {
        stored.add(place.server());
      }
    }
    long now = context.clock.nanos();
    boolean enough = stored.size() >= copy.minReplicas;
    if (enough) {
      copy.deadlineNanos =
          Math.min(copy.deadlineNanos, now + Math.max(GRACE_NANOS, now - copy.begunNanos));
    }
    if (!commands.isEmpty()
        && now < copy.deadlineNanos
        && stored.size() + commands.size() >= copy.minReplicas
        && isInPlace(copy.source)
        && context.isImmutable(copy.source)) {
      context.outbox.replace(handle, Outbox.Slot.COPY, commands);
      return;
    }
    ordered.remove(handle);
    context.outbox.replace(handle, Outbox.Slot.COPY, Map.of());
    if (enough) {
      commit(copy, handle, stored);
    } else {
      abandon(copy, handle);
    }
  }

  private Command command(ChunkEntry source, ChunkHandle handle, Placement place) {
    ChunkSpec spec = source.spec();
    return new CopyCommand(
        new ChunkSpec(handle, spec.file(), spec.capacityBytes(), spec.durability()),
        new Member(place.server(), place.disk(), new ReplicaId(handle.value())),
        1,
        source.active().memberAt(place.server()).orElseThrow(),
        context.address(place.server()),
        source.seal(),
        Optional.of(source.handle()));
  }

  private void commit(Copy copy, ChunkHandle handle, List<ServerId> stored) {
    ChunkEntry source = copy.source;
    context.propose(
        new ReplaceChunk(
            source.spec().file(),
            source.index(),
            source.handle(),
            source.seal().orElseThrow(),
            handle,
            stored,
            false),
        (committed, _) -> {
          if (committed == null || !committed.result().isApplied()) {
            abandon(copy, handle);
            return;
          }
          context.event(
              EventKind.CHUNK_COPIED,
              Optional.empty(),
              Optional.of(handle),
              1,
              Map.of(
                  "source",
                  source.handle().toString(),
                  "tookNanos",
                  Long.toString(context.clock.nanos() - copy.begunNanos)));
          changes.sync(handle);
          end(copy);
        });
  }

  private void abandon(Copy copy, ChunkHandle handle) {
    context.propose(
        new AbandonCopy(handle),
        (_, _) -> {
          context.chunkChanged(handle);
          end(copy);
        });
  }

  private void end(Copy copy) {
    running.remove(copy.source.owner());
    changes.sync(copy.source.handle());
  }

  private boolean isInPlace(ChunkEntry source) {
    return context
        .read(view -> view.file(source.spec().file()))
        .map(FileEntry::chunks)
        .filter(
            chunks ->
                source.index() < chunks.size()
                    && chunks.get(source.index()).equals(source.handle()))
        .isPresent();
  }
}
