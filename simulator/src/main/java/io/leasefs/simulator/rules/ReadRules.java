package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.rules.ClusterView.Version;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks each read of an open chunk against protocol section 7: what it returns, and which replicas
 * were queried after it arrived. Breaking one of these rules rarely gives the reader a wrong
 * result, so the rules are checked directly.
 *
 * <p>Reads of sealed chunks and reads that allow stale data are skipped. Their readers check the
 * bytes.
 */
public final class ReadRules {
  /** How many answers to keep, because a read may still be served from an old one. */
  private static final int MAX_ANSWERS = 32;

  /** A server's replica in one version. */
  private record ReplicaVersion(ServerId server, ChunkHandle chunk, long version) {}

  /** A read's arrival at a chunkserver, with what had been acknowledged by then. */
  public record ReadArrival(ServerId at, ReadRequest request, long nanos, Extent required) {}

  /** The acknowledged length of a chunk, and the newest version that ordered any of it. */
  record Extent(long length, long version) {
    private static final Extent NOTHING = new Extent(0, 0);

    private Extent and(Extent other) {
      return other.length <= length && other.version <= version
          ? this
          : new Extent(Math.max(length, other.length), Math.max(version, other.version));
    }
  }

  /** A chunk's acknowledgements. */
  private static final class Acknowledged {
    private Extent all = Extent.NOTHING;

    /** Those by unsealed replicas, whose version had a lease. */
    private Extent byOpen = Extent.NOTHING;

    /** By the current version of the replica that answered. */
    private final TreeMap<Long, Extent> byVersion = new TreeMap<>();

    /** The least length to which a client has truncated the chunk. */
    private long cut = Long.MAX_VALUE;
  }

  /** One replica's queries for the committed length. */
  private static final class Queries {
    private final @Nullable ReplicaCore by;
    private long number;

    /** When the current query was first sent. */
    private long since;

    /** The lengths in the newest answers of a valid primary, by when their query was first sent. */
    private final TreeMap<Long, Long> answered = new TreeMap<>();

    Queries(@Nullable ReplicaCore by, long number, long since) {
      this.by = by;
      this.number = number;
      this.since = since;
    }
  }

  private final EventLoop loop;
  private final boolean clocksInBound;
  private final ClusterView cluster;
  private final DiskDamage damage;
  private final Map<ChunkHandle, Acknowledged> acknowledged = new HashMap<>();
  private final Map<ReplicaVersion, Queries> queriesByReplica = new HashMap<>();

  /** When each member was last asked whether it has promised a later version. */
  private final Map<ReplicaVersion, Long> promisesAsked = new HashMap<>();

  /**
   * The true time at which each version's latest renewal expires, even if the lease ended early.
   */
  private final Map<Version, Long> heldUntil = new HashMap<>();

  ReadRules(EventLoop loop, boolean clocksInBound, ClusterView cluster, DiskDamage damage) {
    this.loop = loop;
    this.cluster = cluster;
    this.damage = damage;
    this.clocksInBound = clocksInBound;
  }

  // ---- observations -------------------------------------------------------------------------

  /** Records the true time until which a version's primary holds its lease. */
  void held(ChunkHandle chunk, long version, long until) {
    heldUntil.merge(new Version(chunk, version), until, Math::max);
  }

  /** Records that a client has truncated the chunk or is about to. */
  void cut(ChunkHandle chunk, long length) {
    Acknowledged of = of(chunk);
    of.cut = Math.min(of.cut, length);
  }

  /**
   * Records an acknowledgement that a chunkserver sends.
   *
   * @param replicaVersion the version that its replica has started
   * @param sealed whether that replica is sealed
   * @param length the chunk's minimum length after the mutation
   * @param version the version that ordered the mutation
   */
  void acknowledged(
      ChunkHandle chunk, long replicaVersion, boolean sealed, long length, long version) {
    Acknowledged of = of(chunk);
    Extent extent = new Extent(length, version);
    of.all = of.all.and(extent);
    if (!sealed) {
      of.byOpen = of.byOpen.and(extent);
    }
    of.byVersion.merge(replicaVersion, extent, Extent::and);
  }

  void forgetAcknowledged() {
    acknowledged.clear();
  }

  private Acknowledged of(ChunkHandle chunk) {
    return acknowledged.computeIfAbsent(chunk, c -> new Acknowledged());
  }

  /** Called when a replica sends a message to a peer. */
  void sends(ServerId from, @Nullable ReplicaCore core, PeerMessage message) {
    if (message instanceof PeerMessage.CommittedQuery query) {
      ReplicaVersion acting = new ReplicaVersion(from, query.chunk(), query.version());
      Queries queries = queriesByReplica.get(acting);
      if (queries == null || queries.by != core) {
        queriesByReplica.put(acting, new Queries(core, query.queryNumber(), loop.now()));
      } else if (queries.number != query.queryNumber()) {
        queries.number = query.queryNumber();
        queries.since = loop.now();
      }
    }
  }

  /** Checks a primary's answer to a secondary's query for the committed length. */
  void answers(@Nullable ReplicaCore core, PeerMessage.CommittedAnswer answer) {
    // A replica reopened since it decided on the answer is no longer primary, and may know less.
    if (core != null
        && core.leads(Long.MIN_VALUE)
        && answer.serial() > core.report().committedSerial()) {
      loop.violated("I8", "a primary tells " + answer + " and has " + core.report());
    }
  }

  /** Called when a peer's message arrives. */
  void arrives(ServerId at, PeerMessage message) {
    if (message instanceof PeerMessage.CommittedAnswer answer && answer.valid()) {
      Queries queries =
          queriesByReplica.get(new ReplicaVersion(at, answer.chunk(), answer.version()));
      if (queries != null && queries.number == answer.queryNumber()) {
        queries.answered.putIfAbsent(queries.since, answer.length());
        if (queries.answered.size() > MAX_ANSWERS) {
          queries.answered.pollFirstEntry();
        }
      }
    } else if (message instanceof PeerMessage.PromiseQuery query) {
      promisesAsked.put(new ReplicaVersion(at, query.chunk(), query.version()), loop.now());
    }
  }

  // ---- reads --------------------------------------------------------------------------------

  /** Records a read's arrival. */
  public ReadArrival arrives(ServerId at, ReadRequest request) {
    return new ReadArrival(at, request, loop.now(), required(request));
  }

  /**
   * Returns the least that the read must show. After an early seal, the old primary may show less
   * until the gate opens (section 4), but never to a strict read. Other reads therefore need not
   * reflect what only sealed replicas of later versions have acknowledged.
   */
  private Extent required(ReadRequest request) {
    Acknowledged of = acknowledged.get(request.chunk());
    if (of == null || request.mode() == ReadMode.STALE_OK || request.seal().isPresent()) {
      return Extent.NOTHING;
    }
    if (request.mode() == ReadMode.STRICT) {
      return of.all;
    }
    return clocksInBound ? of.byOpen.and(upTo(of, request.version())) : Extent.NOTHING;
  }

  private static Extent upTo(Acknowledged of, long version) {
    return of.byVersion.headMap(version, true).values().stream()
        .reduce(Extent.NOTHING, Extent::and);
  }

  /** Checks a read that has been served. */
  public void served(ReadArrival read, ReadEnd end) {
    ReadRequest request = read.request();
    if (request.seal().isPresent() || request.mode() == ReadMode.STALE_OK) {
      return;
    }
    boolean strict = request.mode() == ReadMode.STRICT;
    // A reader that sees a seal asks the master about the chunk, which may have grown since
    // (section 7: a file's layout may be out of date).
    if (strict || !end.sealed()) {
      fresh(read, end);
    }
    // The members of the requested version, primary first, or null if unknown.
    List<Member> chain = cluster.chains.get(new Version(request.chunk(), request.version()));
    if (chain == null) {
      return;
    }
    if (strict) {
      asksAll(read, chain);
    } else if (!end.sealed()) {
      asksThePrimary(read, chain, end);
    }
  }

  /** Checks a failed read of any chunk. A client reports CORRUPT to its user as lost data. */
  public void refused(ReadArrival read, Throwable failure) {
    boolean mayCorrupt = damage.mayFailReads(read.at(), read.request().chunk());
    if (!mayCorrupt) {
      loop.evaluated("I26");
    }
    if (Futures.failureOf(failure).code() == ErrorCode.CORRUPT
        && !loop.exempts(Exemption.I26_CORRUPTING_FAULTS, mayCorrupt)) {
      loop.violated("I26", read + " finds corruption that no fault has caused: " + failure);
    }
  }

  private boolean isCut(ChunkHandle chunk, ReadEnd end) {
    Acknowledged of = acknowledged.get(chunk);
    return of != null && end.committedLength() >= of.cut;
  }

  private void fresh(ReadArrival read, ReadEnd end) {
    loop.evaluated("I8");
    Extent required = read.required();
    if (end.version() < required.version()
        || (end.committedLength() < required.length()
            && !loop.exempts(Exemption.I8_TRUNCATED, isCut(read.request().chunk(), end)))) {
      loop.violated("I8", read + " has been shown " + end);
    }
  }

  /** Checks that every secondary was asked whether it has promised a later version. */
  private void asksAll(ReadArrival read, List<Member> chain) {
    for (Member member : chain.subList(1, chain.size())) {
      ReadRequest request = read.request();
      ReplicaVersion acting =
          new ReplicaVersion(member.server(), request.chunk(), request.version());
      if (promisesAsked.getOrDefault(acting, Long.MIN_VALUE) < read.nanos()) {
        loop.violated(
            "I8", read + " is served, and since it came nobody has asked " + member.server());
      }
    }
  }

  /** Checks that the primary's lease was valid, and that a secondary queried the primary. */
  private void asksThePrimary(ReadArrival read, List<Member> chain, ReadEnd end) {
    ReadRequest request = read.request();
    Version version = new Version(request.chunk(), request.version());
    if (clocksInBound
        && heldUntil.getOrDefault(version, Long.MIN_VALUE) < read.nanos()
        && !holdsSince(chain.getFirst().server(), read)) {
      loop.violated("I8", read + " is served, and the lease of its version was over when it came");
    }
    if (!chain.getFirst().server().equals(read.at())) {
      Queries queries =
          queriesByReplica.get(new ReplicaVersion(read.at(), request.chunk(), request.version()));
      Map.Entry<Long, Long> extent =
          queries == null ? null : queries.answered.ceilingEntry(read.nanos());
      if (extent == null) {
        loop.violated("I8", read + " is served by what was asked before it came");
      } else if (end.committedLength() < extent.getValue()
          && !loop.exempts(Exemption.I8_TRUNCATED, isCut(request.chunk(), end))) {
        loop.violated("I8", read + " is told " + end + ", and its primary " + extent.getValue());
      }
    }
  }

  /**
   * Returns whether the primary holds a lease on the read's version that was valid at its arrival.
   * Queries the server directly, because its session task may be paused before it has recorded the
   * lease.
   */
  private boolean holdsSince(ServerId primary, ReadArrival read) {
    ChunkServer server = cluster.servers.get(primary);
    return server != null
        && server.leasesValidAgo(loop.now() - read.nanos()).stream()
            .anyMatch(lease ->
                lease.chunk().equals(read.request().chunk())
                    && lease.version() == read.request().version());
  }
}
