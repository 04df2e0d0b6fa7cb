package io.leasefs.simulator.rules;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.simulator.rules.ClusterView.ServerVersion;
import io.leasefs.simulator.rules.ClusterView.Version;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Checks that leases are exclusive, logged, and never used late or granted early. */
public final class LeaseRules {
  private final EventLoop loop;
  private final ClusterView cluster;
  private final SessionRules sessions;
  private final ReadRules reads;
  private final long guardNanos;
  private final boolean clocksInBound;

  /** The minimum gap when no handover has occurred. */
  public static final long NONE = Long.MAX_VALUE;

  private record Standing(long leaseEnd, List<Heartbeat.HeldLease> leases) {}

  private record Holder(ServerId server, long version) {
    @Override
    public String toString() {
      return server + " at version " + version;
    }
  }

  /** The holder's latest view of a lease. */
  private static final class Hold {
    private final long version;

    /** The true time at which the holder stops using the lease. */
    private long end;

    /** Whether the lease ended early: the holder released it, lost its session or died. */
    private boolean early;

    Hold(long version) {
      this.version = version;
    }

    void stop(long now) {
      if (end > now) {
        end = now;
        early = true;
      }
    }
  }

  /** Leases that their holders have released. */
  private final Set<ServerVersion> givenBack = new HashSet<>();

  /** Leases by the incarnation that received them. Grants from stale terms are excluded. */
  private final Set<ServerVersion> granted = new HashSet<>();

  private final Map<ServerId, Standing> standing = new TreeMap<>();

  private final Map<ServerId, Renewals> renewing = new TreeMap<>();
  private final Map<ServerId, Map<ChunkHandle, Hold>> holds = new TreeMap<>();
  private final Map<ServerId, Long> incarnations = new TreeMap<>();

  /** Servers that have sent no heartbeat since their disk was wiped or rolled back. */
  private final Set<ServerId> lostDisks = new HashSet<>();

  private final Map<ChunkHandle, ServerId> newest = new TreeMap<>();
  private final Map<ServerId, Long> terms = new TreeMap<>();

  /** The last terms of servers that have started without a disk, until their first heartbeat. */
  private final Map<ServerId, Long> termsBeforeStart = new TreeMap<>();

  private @Nullable CommittedSince committedSince;

  /** Whether a log entry has ended leases since the last check. */
  private boolean leasesEnd;

  private Granting granting = (_, _, _) -> {};
  private long highestTerm;
  private long highestTermSince;
  private long grants;
  private long failovers;
  private long handOverNanos = NONE;
  private long earlyHandOverNanos = NONE;

  LeaseRules(
      EventLoop loop,
      ClusterView cluster,
      SessionRules sessions,
      ReadRules reads,
      long guardNanos,
      boolean clocksInBound) {
    this.loop = loop;
    this.cluster = cluster;
    this.sessions = sessions;
    this.reads = reads;
    this.guardNanos = guardNanos;
    this.clocksInBound = clocksInBound;
  }

  /** Returns the servers that were granted the newest lease of some chunk. */
  public List<ServerId> primaries() {
    return List.copyOf(new TreeSet<>(newest.values()));
  }

  /** How many leases were granted. */
  public long grants() {
    return grants;
  }

  /** How often a chunk's lease went to another server. */
  public long failovers() {
    return failovers;
  }

  /**
   * Returns the shortest true time, in nanoseconds, between a lease's expiry at its holder and the
   * grant of its chunk to another server, or {@link #NONE} if that never happened.
   */
  public long handOverNanos() {
    return handOverNanos;
  }

  /** Like {@link #handOverNanos}, for leases that were released, revoked or lost in a crash. */
  public long earlyHandOverNanos() {
    return earlyHandOverNanos;
  }

  /** A server has started without a disk, which may be the only one that has its highest term. */
  public void lacksDisk(ServerId id) {
    Long term = terms.remove(id);
    if (term != null) {
      termsBeforeStart.put(id, term);
    }
  }

  void lostDisk(ServerId id) {
    terms.remove(id);
    lostDisks.add(id);
  }

  /**
   * Only the log raises the incarnation of a server that has lost its disk. If the log is restored
   * before that server is back, only the incarnation in the backup remains.
   */
  void logRestored(ReplicatedState saved) {
    for (ServerId id : lostDisks) {
      incarnations.put(
          id, saved.read(view -> view.server(id)).map(ServerEntry::incarnation).orElse(0L));
    }
  }

  void started(ServerId id) {
    renewing.remove(id);
    standing.remove(id);
  }

  void ended(ServerId id) {
    standing.remove(id);
    holds.getOrDefault(id, Map.of()).values().forEach(hold -> hold.stop(loop.now()));
  }

  /** Called after each task of a chunkserver's session. */
  public void sessionStepped(ServerId id) {
    ChunkServer server = cluster.servers.get(id);
    if (server == null) {
      return;
    }
    Standing now = new Standing(server.leaseEndNanos(), server.validLeases());
    sessions.holds(id, requireNonNull(cluster.hosts.get(id)), now.leaseEnd());
    Standing before = standing.put(id, now);
    if (!now.equals(before)) {
      onePrimary();
      hold(id, server);
      if (before != null && now.leaseEnd() > before.leaseEnd()) {
        renewed(id, server);
      }
    }
  }

  private void hold(ServerId id, ChunkServer server) {
    Map<ChunkHandle, Hold> known = holds.computeIfAbsent(id, i -> new TreeMap<>());
    Map<ChunkHandle, Hold> valid = new TreeMap<>();
    for (Heartbeat.HeldLease lease : server.validLeases()) {
      Hold hold = known.get(lease.chunk());
      if (hold == null || hold.version != lease.version()) {
        hold = new Hold(lease.version());
      }
      Host host = requireNonNull(cluster.hosts.get(id));
      hold.end = loop.now() + host.trueNanos(server.leaseEndNanos() - host.nanos());
      hold.early = false;
      reads.held(lease.chunk(), lease.version(), hold.end);
      valid.put(lease.chunk(), hold);
    }
    known.forEach((chunk, hold) -> {
      if (!valid.containsKey(chunk)) {
        hold.stop(loop.now());
      }
    });
    known.putAll(valid);
  }

  /** Checks I2 at the time of a grant: all earlier holders of the chunk must have stopped. */
  private void handedOver(LeaseGrant grant, ServerId primary) {
    if (!clocksInBound) {
      return;
    }
    for (Map.Entry<ServerId, Map<ChunkHandle, Hold>> each : holds.entrySet()) {
      Hold hold = each.getKey().equals(primary) ? null : each.getValue().remove(grant.handle());
      if (hold == null
          || loop.exempts(
              Exemption.I2_SEALED,
              cluster.hasSealed(each.getKey(), grant.handle(), hold.version))) {
        continue;
      }
      loop.evaluated("I2");
      long gap = loop.now() - hold.end;
      if (gap < 0) {
        loop.violated(
            "I2",
            "chunk "
                + grant.handle()
                + " is granted to "
                + primary
                + " at version "
                + grant.version()
                + " while version "
                + hold.version
                + " is held by "
                + each.getKey()
                + " for "
                + -gap
                + " ns more");
      }
      if (hold.early) {
        earlyHandOverNanos = Math.min(earlyHandOverNanos, gap);
      } else {
        handOverNanos = Math.min(handOverNanos, gap);
      }
    }
  }

  /**
   * I1: an unsealed chunk has at most one valid holder at any instant. I12: no server uses a lease
   * that it released. I13: no server uses a lease that was not granted to its current incarnation.
   */
  void onePrimary() {
    Map<ChunkHandle, Holder> holders = new HashMap<>();
    for (Map.Entry<ServerId, ChunkServer> each : cluster.servers.entrySet()) {
      for (Heartbeat.HeldLease lease : each.getValue().validLeases()) {
        Holder holder = new Holder(each.getKey(), lease.version());
        long incarnation = incarnations.getOrDefault(each.getKey(), 0L);
        Heartbeat.LeaseName name = new Heartbeat.LeaseName(lease.chunk(), lease.version());
        ServerVersion given = new ServerVersion(each.getKey(), incarnation, name);
        if (loop.evaluates("I12", !givenBack.isEmpty()) && givenBack.contains(given)) {
          loop.violated("I12", each.getKey() + " has given back " + name + " and uses it");
        }
        loop.evaluated("I13");
        if (!granted.contains(given)) {
          loop.violated(
              "I13",
              each.getKey()
                  + " uses "
                  + name
                  + ", which incarnation "
                  + incarnation
                  + " never got");
        }
        isLogged(each.getKey(), lease);
        Holder other = holders.get(lease.chunk());
        boolean exclusive = loop.evaluates("I1", clocksInBound);
        if (other == null
            || loop.exempts(
                Exemption.I1_SEALED,
                cluster.hasSealed(other.server(), lease.chunk(), other.version()))) {
          holders.put(lease.chunk(), holder);
        } else if (!loop.exempts(Exemption.I1_CLOCK_DRIFT, !exclusive)
            && !loop.exempts(
                Exemption.I1_SEALED,
                cluster.hasSealed(each.getKey(), lease.chunk(), lease.version()))) {
          loop.violated(
              "I1",
              "chunk " + lease.chunk() + " has two valid holders: " + other + " and " + holder);
        }
      }
    }
  }

  /**
   * I2: the log must not end a lease that is still valid at its holder. The next grant would expose
   * the same bug, but later. A holder's own seal ends its lease, which is how most leases end.
   */
  private void isLogged(ServerId holder, Heartbeat.HeldLease lease) {
    if (!clocksInBound || !cluster.isNewest()) {
      return;
    }
    Optional<ChunkEntry> entry = cluster.read(view -> view.chunkOrSpare(lease.chunk()));
    Optional<ChunkEntry.Lease> known = entry.flatMap(ChunkEntry::lease);
    if (known.filter(right -> right.server().equals(holder)).isEmpty()
        && !cluster.hasSealed(holder, lease.chunk(), lease.version())
        && !(entry.isPresent()
            && entry.get().isSealed()
            && loop.exempts(Exemption.I2_DAMAGED, cluster.isDamaged(holder, lease.chunk())))) {
      loop.violated(
          "I2",
          holder
              + " holds "
              + lease
              + ", and the log has "
              + known.map(String::valueOf).orElse("none"));
    }
  }

  void endedInLog() {
    leasesEnd = true;
  }

  /** Called after a task. Leases that have ended in the log must have ended at their holders. */
  public void leasesMayHaveEnded() {
    if (leasesEnd) {
      leasesEnd = false;
      onePrimary();
    }
  }

  /** Whether an entry proposed since an instant has committed in a term. */
  public interface CommittedSince {
    boolean holds(long instant, long term);
  }

  /** Notified when a master first sends each grant. */
  public interface Granting {
    /**
     * Called when a grant is sent.
     *
     * @param termNanos the time since this leader's term was first observed
     */
    void leaves(ServerId leader, ServerId to, long termNanos);
  }

  public void onGrant(Granting listener) {
    granting = listener;
  }

  /** With several masters, requires a committed entry of the leader's term for each renewal. */
  public void renewalsNeed(@Nullable CommittedSince entry) {
    committedSince = entry;
  }

  /**
   * Called when a master sends a response that renews a session.
   *
   * @param receivedNanos the true time at which the heartbeat arrived
   */
  public void renews(Heartbeat.Response response, long receivedNanos) {
    if (committedSince == null) {
      return;
    }
    loop.evaluated("I14");
    if (!committedSince.holds(receivedNanos, response.term())) {
      loop.violated(
          "I14",
          response.leader()
              + " of term "
              + response.term()
              + " renews a session, and nothing has committed since the heartbeat came");
    }
  }

  /**
   * Returns the chunks on which the log gives this server an unrevoked lease, or null if unknown.
   */
  public @Nullable Set<ChunkHandle> given(ServerId to) {
    if (committedSince != null || !cluster.isNewest()) {
      return null; // another master may have logged more than this one has applied
    }
    return cluster.read(view -> {
      Set<ChunkHandle> given = new HashSet<>();
      view.server(to)
          .flatMap(ServerEntry::session)
          .ifPresent(session -> {
            for (ChunkHandle chunk : Iterables.concat(view.leasesOf(session), view.spares())) {
              view.chunkOrSpare(chunk)
                  .flatMap(ChunkEntry::lease)
                  .filter(lease -> lease.session().equals(session) && !lease.revoked())
                  .ifPresent(lease -> given.add(chunk));
            }
          });
      return given;
    });
  }

  /** Records a response at its chunkserver. One from a stale term grants nothing (section 2). */
  void heard(
      ServerId by,
      long incarnation,
      long sentBootNanos,
      Heartbeat.Response response,
      @Nullable Set<ChunkHandle> given) {
    if (response.term() < terms.getOrDefault(by, 0L)) {
      return;
    }
    for (LeaseGrant grant : response.grants()) {
      granted.add(
          new ServerVersion(
              by, incarnation, new Heartbeat.LeaseName(grant.handle(), grant.version())));
    }
    Renewals renewals = renewing.computeIfAbsent(by, s -> new Renewals());
    response.grants().forEach(grant -> renewals.granted(grant.handle()));
    if (response.ttlNanos() > 0) {
      renewals.arrived(
          sentBootNanos + response.ttlNanos() - guardNanos, Optional.ofNullable(given));
    }
  }

  /**
   * E4: a renewal covers only leases that the log assigns to the server, apart from those that the
   * same response revokes.
   */
  private void renewed(ServerId id, ChunkServer server) {
    Host host = requireNonNull(cluster.hosts.get(id));
    long end = host.bootNanos() + (server.leaseEndNanos() - host.nanos());
    Set<ChunkHandle> given =
        renewing.computeIfAbsent(id, s -> new Renewals()).applied(end).orElse(null);
    if (given == null) {
      return;
    }
    for (Heartbeat.HeldLease lease : server.validLeases()) {
      if (!given.contains(lease.chunk())) {
        loop.violated("E4", id + " is renewed with " + lease + ", and the log does not give it");
      }
    }
  }

  void answered(ServerId to, long incarnation, Heartbeat.Response response) {
    boolean leads =
        response.status() == Heartbeat.Status.OK
            || response.status() == Heartbeat.Status.NEED_FULL_REPORT;
    if (leads && response.term() < highestTerm) {
      if (committedSince == null) {
        loop.violated("I3", "a master of term " + response.term() + " speaks after " + highestTerm);
      }
      // A deposed leader that does not know it yet. I1 covers servers that act on its response.
      return;
    }
    if (leads && response.term() > highestTerm) {
      highestTerm = response.term();
      highestTermSince = loop.now();
    }
    for (LeaseGrant grant : response.grants()) {
      Version version = new Version(grant.handle(), grant.version());
      List<Member> members = grant.configuration().members();
      List<Member> before = cluster.chains.putIfAbsent(version, members);
      if (before == null) {
        grants++;
        ServerId primary = members.getFirst().server();
        guarded(grant, primary);
        handedOver(grant, primary);
        ServerId last = newest.put(grant.handle(), primary);
        failovers += last == null || last.equals(primary) ? 0 : 1;
        loop.note("GRANT chunk " + grant.handle() + " version " + grant.version() + " " + members);
        granting.leaves(response.leader(), to, loop.now() - highestTermSince);
      } else if (!before.equals(members)) {
        loop.violated("I4", version + " was granted to " + before + " and to " + members);
      }
    }
  }

  /**
   * I2: every holder's lease, including the guard time, ends before a conflicting grant is sent.
   */
  private void guarded(LeaseGrant grant, ServerId primary) {
    for (Map.Entry<ServerId, ChunkServer> each : cluster.servers.entrySet()) {
      if (!clocksInBound || each.getKey().equals(primary)) {
        continue;
      }
      for (Heartbeat.HeldLease lease : each.getValue().leasesValidAgo(guardNanos)) {
        if (lease.chunk().equals(grant.handle())
            && !loop.exempts(
                Exemption.I2_SEALED,
                cluster.hasSealed(each.getKey(), lease.chunk(), lease.version()))) {
          loop.violated(
              "I2",
              "version "
                  + grant.version()
                  + " of chunk "
                  + grant.handle()
                  + " is granted to "
                  + primary
                  + " while acts of "
                  + each.getKey()
                  + " under version "
                  + lease.version()
                  + " may still go on");
        }
      }
    }
  }

  void sent(Heartbeat.Request request) {
    lostDisks.remove(request.server());
    Long incarnation = incarnations.put(request.server(), request.incarnation());
    if (incarnation != null && incarnation > request.incarnation()) {
      loop.violated(
          "I3", request.server() + " is " + request.incarnation() + " after " + incarnation);
    }
    Long beforeStart = termsBeforeStart.remove(request.server());
    if (beforeStart != null && beforeStart > request.highestTerm()) {
      loop.exempted(Exemption.I3_ABSENT_DISK);
    }
    Long term = terms.put(request.server(), request.highestTerm());
    if (term != null && term > request.highestTerm()) {
      loop.violated(
          "I3", request.server() + " follows term " + request.highestTerm() + " after " + term);
    }
    request.released().forEach(name -> recordRelease(request, name));
    request.revocationsAcknowledged().forEach(name -> recordRelease(request, name));
  }

  private void recordRelease(Heartbeat.Request request, Heartbeat.LeaseName name) {
    givenBack.add(new ServerVersion(request.server(), request.incarnation(), name));
    Hold hold = holds.getOrDefault(request.server(), Map.of()).get(name.chunk());
    if (hold != null && hold.version <= name.version()) {
      hold.stop(loop.now());
    }
  }
}
