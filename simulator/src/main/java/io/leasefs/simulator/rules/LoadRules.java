package io.leasefs.simulator.rules;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** I28: in a run without faults, nothing is treated as failed and little is sent twice. */
public final class LoadRules {
  public static final String NAME = "I28";

  private static final double MAX_SENT_PER_NECESSARY = 1.1;

  private static final Set<ReconfigurationReason> FAILURE_REASONS =
      Set.of(
          ReconfigurationReason.MEMBER_FAILED,
          ReconfigurationReason.PRIMARY_LOST,
          ReconfigurationReason.EARLY_SEAL);

  private static final Set<EventKind> FAILURE_EVENTS =
      Set.of(
          EventKind.SERVER_SILENT,
          EventKind.SESSION_ENDED,
          EventKind.LEASE_EXPIRED,
          EventKind.CHUNK_UNAVAILABLE,
          EventKind.REPLICA_DAMAGED,
          EventKind.DISK_FAILED);

  private record Fetch(Host server, ChunkHandle chunk) {}

  /** Identified by its content, because a repeated overwrite has a new sequence. */
  private record Write(ChunkHandle chunk, SessionId session, Checksums content) {}

  private record Recovered(ServerId target, ChunkHandle chunk, long version, long serial) {}

  private final EventLoop loop;
  private final SetMultimap<Write, Long> versions = HashMultimap.create();
  private final Set<Recovered> recovered = new HashSet<>();
  private final Map<Fetch, RangeSet<Long>> fetched = new HashMap<>();
  private final Map<ChunkHandle, Long> frameBytes = new HashMap<>();
  private final Map<ChunkHandle, Long> distinctBytes = new HashMap<>();

  /** The chunks that the master has sealed or had sealed, as it does to leave a slow server. */
  private final Set<ChunkHandle> sealedByMaster = new HashSet<>();

  private final Map<ChunkHandle, Long> sealedBytes = new HashMap<>();

  /** By predecessor, the spares that no writer has asked to attach. */
  private final Map<ChunkHandle, ChunkHandle> unclaimedSpares = new HashMap<>();

  /** For each chunk, the newest version whose lease was ended on purpose. */
  private final Map<ChunkHandle, Long> endedVersions = new HashMap<>();

  private boolean enforced;
  private int replication;
  private long writtenBytes;
  private long readBytes;

  /** A drain starts new versions, each of which needs the unacknowledged data once more. */
  private long newVersionBytes;

  LoadRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Declares that the run has no faults, and that all its files have this many replicas. */
  public void enforce(int replicas) {
    enforced = true;
    replication = replicas;
  }

  void answered(Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.CloseCommand close) {
        sealedByMaster.add(close.chunk());
      }
    }
  }

  void applied(long ordinal, Operation operation) {
    if (enforced && followsFailure(operation)) {
      loop.violated(NAME, "nothing has failed, but the master logs " + operation);
    }
    if (operation instanceof Operation.BeginReconfiguration change) {
      endedVersions.merge(change.chunk(), change.version() - 1, Math::max);
    }
    if (operation instanceof Operation.SealChunk seal && !seal.members().isEmpty()) {
      sealedByMaster.add(seal.chunk());
    }
    if (operation instanceof Operation.AllocateSpare spare) {
      unclaimedSpares.put(spare.predecessor(), new ChunkHandle(ordinal));
    }
    if (operation instanceof Operation.AttachSpare attach) {
      unclaimedSpares.values().remove(attach.spare());
    }
    if (operation instanceof Operation.AttachSpare attach && !attach.usable()) {
      // A spare on a draining or slow server is discarded, so its data must be written elsewhere.
      newVersionBytes += replication * frameBytes.getOrDefault(attach.spare(), 0L);
    }
  }

  private boolean followsFailure(Operation operation) {
    return switch (operation) {
      case Operation.BeginReconfiguration change -> FAILURE_REASONS.contains(change.reason());
      case Operation.Activate activate -> activate.members().size() < replication;
      case Operation.SealChunk seal ->
          !seal.members().isEmpty() && seal.members().size() < replication;
      case Operation.EndSessions _ -> true;
      default -> false;
    };
  }

  public void recorded(ClusterEvent event) {
    if (enforced && event.kind() == EventKind.CHUNK_SEALED) {
      sealedBytes.put(
          event.chunk().orElseThrow(),
          Long.parseLong(requireNonNull(event.fields().get("lengthBytes"))));
    }
    if (event.kind() == EventKind.HOLDER_ENDED) {
      endedVersions.merge(event.chunk().orElseThrow(), event.version(), Math::max);
    }
    if (enforced && (FAILURE_EVENTS.contains(event.kind()) || isLapsedLease(event))) {
      loop.violated(NAME, "nothing has failed, but a server records " + event);
    }
  }

  private boolean isLapsedLease(ClusterEvent event) {
    return event.kind() == EventKind.HOLDER_REFUSED_LATE
        && event.version() > endedVersions.getOrDefault(event.chunk().orElseThrow(), 0L);
  }

  /** An application writes these bytes, so they must reach each replica once. */
  public void writes(long bytes) {
    writtenBytes += bytes;
  }

  /** An application reads these bytes. */
  public void reads(long bytes) {
    readBytes += bytes;
  }

  /** Part of a read or copy is sent. For a copy or for parity, a server needs each byte once. */
  void fetched(Host by, ChunkHandle chunk, long offset, int bytes) {
    if (enforced) {
      fetched
          .computeIfAbsent(new Fetch(by, chunk), _ -> TreeRangeSet.create())
          .add(Range.closedOpen(offset, offset + bytes));
    }
  }

  void arrives(Frame frame) {
    if (enforced) {
      frameBytes.merge(frame.chunk(), (long) frame.payload().remaining(), Long::sum);
      Write write = new Write(frame.chunk(), frame.session(), frame.checksums());
      if (frame.kind() == MutationKind.APPEND && !versions.containsKey(write)) {
        distinctBytes.merge(frame.chunk(), (long) frame.payload().remaining(), Long::sum);
      }
      if (versions.put(write, frame.version()) && versions.get(write).size() > 1) {
        newVersionBytes += frame.payload().remaining();
      }
    }
  }

  void arrives(ServerId at, PeerMessage message) {
    if (enforced
        && message instanceof PeerMessage.Recovery recovery
        && recovered.add(
            new Recovered(
                at, recovery.chunk(), recovery.version(), recovery.mutation().serial()))) {
      newVersionBytes += recovery.mutation().payload().remaining();
    }
  }

  /**
   * Compares the payload that was sent, by message name, with what was necessary. Data that had to
   * be sent again is allowed on top of that, up to half of the replicated writes.
   */
  public void checkTraffic(Map<String, Long> sentBytes) {
    long sent = sentBytes.values().stream().mapToLong(Long::longValue).sum();
    long background =
        fetched.values().stream()
            .flatMap(ranges -> ranges.asRanges().stream())
            .mapToLong(range -> range.upperEndpoint() - range.lowerEndpoint())
            .sum();
    // The product decides what is sent again, so it cannot excuse any amount.
    long again =
        Math.min(
            newVersionBytes + sealedByMaster.stream().mapToLong(this::displacedBytes).sum(),
            replication * writtenBytes / 2);
    long necessary = replication * writtenBytes + readBytes + background;
    String traffic =
        "%s bytes were sent %s, and %s were necessary {written=%s, read=%s, copied=%s, again=%s}"
            .formatted(sent, sentBytes, necessary, writtenBytes, readBytes, background, again);
    loop.note("TRAFFIC " + traffic);
    double allowed = MAX_SENT_PER_NECESSARY * necessary;
    if (loop.evaluates(NAME, sent > 0)
        && sent > allowed
        && !loop.exempts(Exemption.I28_RESENT, sent <= allowed + again)) {
      loop.violated(NAME, traffic);
    }
  }

  /** The appends that were under way beyond a master's seal, including those sent to the spare. */
  private long displacedBytes(ChunkHandle chunk) {
    long beyond =
        distinctBytes.getOrDefault(chunk, 0L) - sealedBytes.getOrDefault(chunk, Long.MAX_VALUE);
    return beyond <= 0
        ? 0
        : beyond + replication * distinctBytes.getOrDefault(unclaimedSpares.get(chunk), 0L);
  }
}
