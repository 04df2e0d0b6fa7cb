package io.leasefs.master.gc;

import io.leasefs.common.api.AdminApi.CopyName;
import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.api.AdminApi.QuarantinedCopy;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ChunkSet;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Deletes replicas that the log does not list, or quarantines them if the log may be at fault. */
public final class OrphanCollector {
  /**
   * Above this size, purged chunks without reported replicas are forgotten. If a server reports one
   * later, that replica goes through quarantine.
   */
  private static final long MAX_PURGED_BYTES = 8 << 20;

  /** How many chunks are then examined for each one that is added. */
  private static final int SWEEP = 4;

  /** What to do with a replica of a chunk that is not in the log. */
  private enum Disposal {
    PURGED,
    ABANDONED,
    WAIT,
    QUARANTINE
  }

  private final QuarantineIndex quarantine = new QuarantineIndex();
  private final ChunkSet purged = new ChunkSet();
  private Set<ChunkHandle> keptInQuarantine = Set.of();
  private ChunkHandle swept = new ChunkHandle(0);
  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;

  private final ReplicaFacts facts;
  private final RemovalGate gate;
  private final ComingSpace comingSpace;

  public OrphanCollector(
      TermContext context, ReplicaFacts facts, RemovalGate gate, ComingSpace comingSpace) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();

    this.facts = facts;
    this.gate = gate;
    this.comingSpace = comingSpace;
  }

  /**
   * Updates which replicas of a chunk are in quarantine; {@code entry} is null if it is unknown.
   */
  public void updateQuarantine(
      ChunkHandle chunk, @Nullable ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    Set<ServerId> servers = new TreeSet<>();
    reports.forEach((server, report) -> {
      if (quarantineReason(entry, server, report).isPresent()) {
        servers.add(server);
      }
    });
    quarantine.set(chunk, servers, clock.nanos());
  }

  /** Asks for the deletion of each replica of the chunk that the log does not list. */
  public void collect(@Nullable ChunkEntry entry, Map<ServerId, ReplicaReport> reports) {
    reports.forEach((server, report) -> {
      if (servers.status(server).isResponsive()) {
        reasonToDelete(entry, server, report)
            .ifPresent(reason -> gate.delete(reason, entry, server, report));
      }
    });
  }

  /** Notes that this leader purged the chunk, so its replicas need no quarantine. */
  public void purged(ChunkHandle chunk) {
    if (keptInQuarantine.contains(chunk)) {
      return;
    }
    for (int i = 0; i < SWEEP && purged.heapBytes() >= MAX_PURGED_BYTES; i++) {
      swept = Objects.requireNonNullElseGet(purged.higher(swept), purged::first);
      if (replicas.of(swept).isEmpty()) {
        purged.remove(swept);
      }
    }
    purged.add(chunk);
    comingSpace.purged(chunk);
  }

  /**
   * Keeps those of these chunks that have a replica in quarantine from counting as {@link #purged},
   * until the next call. It must precede the purge, which removes the records that show this.
   */
  void beforePurge(Stream<ChunkHandle> chunks) {
    keptInQuarantine = chunks.filter(this::hasQuarantinedReplica).collect(Collectors.toSet());
  }

  private boolean hasQuarantinedReplica(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    return replicas.of(chunk).entrySet().stream()
        .anyMatch(one -> quarantineReason(entry, one.getKey(), one.getValue()).isPresent());
  }

  public long quarantinedCount() {
    return quarantine.size();
  }

  public boolean isQuarantined(ServerId server, ReplicaReport report) {
    return quarantineReason(metadata.chunk(report.spec().handle()), server, report).isPresent();
  }

  /** One page of the quarantine, ordered by server and chunk. */
  public List<QuarantinedCopy> quarantined(Optional<CopyName> after, int limit) {
    List<QuarantinedCopy> page = new ArrayList<>();
    Optional<CopyName> next = quarantine.next(after);
    for (; next.isPresent() && page.size() < limit; next = quarantine.next(next)) {
      CopyName name = next.get();
      replicas
          .find(name.chunk(), name.server())
          .flatMap(report -> describe(name, report))
          .ifPresent(page::add);
    }
    return page;
  }

  /** Deletes at an operator's request; false if the replica is not in quarantine. */
  public boolean deleteQuarantined(CopyName name, ReplicaId replica) {
    Optional<ReplicaReport> report =
        replicas
            .find(name.chunk(), name.server())
            .filter(one -> one.replica().equals(replica))
            .filter(one -> describe(name, one).isPresent());
    return report.isPresent()
        && gate.delete(
            RemovalReason.OPERATOR, metadata.chunk(name.chunk()), name.server(), report.get());
  }

  private Optional<RemovalReason> reasonToDelete(
      @Nullable ChunkEntry entry, ServerId server, ReplicaReport report) {
    if (entry != null) {
      return Optional.of(
              ReplicaFacts.hasBlocks(entry, report)
                  ? RemovalReason.FORMER_REPLICA
                  : RemovalReason.OBSOLETE_REPLICA)
          .filter(_ -> facts.isOutside(entry, server, report));
    }
    ChunkHandle chunk = report.spec().handle();
    return switch (disposal(server, chunk)) {
      case PURGED -> Optional.of(RemovalReason.PURGED);
      case ABANDONED -> Optional.of(RemovalReason.ABANDONED);
      case WAIT -> Optional.empty();
      case QUARANTINE ->
          quarantineLeftNanos(server, chunk) == 0
              ? Optional.of(RemovalReason.QUARANTINE_EXPIRED)
              : Optional.of(RemovalReason.UNKNOWN_BLOCKS_DRAIN)
                  .filter(_ -> blocksDrain(server, report));
    };
  }

  /** A server moves only sealed replicas between its disks, and nothing will seal this one. */
  private boolean blocksDrain(ServerId server, ReplicaReport report) {
    return report.state() != ReplicaState.SEALED && servers.isDrainBlocked(server, report.disk());
  }

  private Disposal disposal(ServerId server, ChunkHandle chunk) {
    if (purged.contains(chunk)) {
      return Disposal.PURGED;
    }
    // One read: a small chunk is stored before it is logged, and may be logged at any moment.
    return metadata.read(view ->
        view.chunk(chunk).isPresent()
            ? Disposal.WAIT
            : switch (view.reservation(chunk, server)) {
              case ACTIVE -> Disposal.WAIT;
              case ENDED -> Disposal.ABANDONED;
              case NONE -> Disposal.QUARANTINE;
            });
  }

  private Optional<QuarantineReason> quarantineReason(
      @Nullable ChunkEntry entry, ServerId server, ReplicaReport report) {
    ChunkHandle chunk = report.spec().handle();
    if (entry == null) {
      return disposal(server, chunk) == Disposal.QUARANTINE
          ? Optional.of(reasonOfUnknown(chunk))
          : Optional.empty();
    }
    boolean ahead =
        !ReplicaFacts.isCounted(entry, server, report.replica())
            && Quarantine.isAhead(
                facts.highest(server, report), entry.active().version(), entry.lastVersion());
    return ahead ? Optional.of(QuarantineReason.AHEAD) : Optional.empty();
  }

  private QuarantineReason reasonOfUnknown(ChunkHandle chunk) {
    return Quarantine.ofUnknown(chunk, metadata.read(StateView::generation));
  }

  private long quarantineLeftNanos(ServerId server, ChunkHandle chunk) {
    return Math.max(
        0,
        settings.retention().quarantineNanos() - quarantine.ageNanos(server, chunk, clock.nanos()));
  }

  private Optional<QuarantinedCopy> describe(CopyName name, ReplicaReport report) {
    return quarantineReason(metadata.chunk(name.chunk()), name.server(), report)
        .map(reason ->
            new QuarantinedCopy(
                name,
                report.replica(),
                report.spec().file(),
                report.state(),
                facts.highest(name.server(), report),
                report.lengthBytes(),
                reason,
                reason == QuarantineReason.UNKNOWN
                    ? quarantineLeftNanos(name.server(), name.chunk())
                    : -1));
  }
}
