package io.leasefs.master.lease;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.lease.Replies.Promise;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans one reconfiguration of one chunk, from Begin to Activate (protocol, section 4).
 *
 * <h2>How it works</h2>
 *
 * The logged state of the reconfiguration is passed in; this class stores only the replicas'
 * replies to the current leader. {@link #plan} is called after every event and at the deadline that
 * it returns. It gives the commands that the servers should have received by now, which the caller
 * retransmits, and the next log entry to propose. Lost messages and leader changes therefore need
 * no special handling.
 *
 * <h2>The phases</h2>
 *
 * <ol>
 *   <li>{@link SealPhase} has the replicas promise to refuse the old version. {@link SeedChoice}
 *       picks the one whose history the others adopt.
 *   <li>{@link RecoveryPhase} has that seed bring the others up to date.
 *   <li>{@link Activation} waits for the old lease to end, and grants the new one.
 * </ol>
 *
 * If the seed is lost or too few replicas follow it, the reconfiguration begins again with the next
 * version.
 *
 * <p>Times are nanoseconds on the master's clock. No I/O; control loop only.
 */
public final class Reconfiguration {
  /**
   * How long to wait for members that were reported as failed, once the reconfiguration could
   * proceed without them.
   */
  public static final long PATIENCE_NANOS = 100_000_000;

  /**
   * How long to wait for the promise of a working member that the reconfiguration does not need.
   */
  public static final long SLOW_MEMBER_NANOS = 15_000_000_000L;

  /** How long working targets may take to catch up. Clients do not count this time. */
  public static final long SLOW_RECOVERY_NANOS = 120_000_000_000L;

  /** How long uncertain members that have all acknowledged data still wait for a dead one. */
  public static final long DEAD_MEMBER_NANOS = 30_000_000_000L;

  /** The master's current view of the chunkservers. */
  public interface Servers {
    /** The session of the registered incarnation, unless it has ended. */
    Optional<SessionId> session(ServerId server);

    /** The registered incarnation; empty if its session has ended. */
    Optional<Long> incarnation(ServerId server);

    /** What the server may be used for. */
    ServerStatus status(ServerId server);

    /** Empty if it is unknown. */
    default String rack(ServerId server) {
      return "";
    }

    /** The number of chunk leases that the server holds. */
    int leases(ServerId server);

    /** The address at which other chunkservers reach the server. */
    ServerAddress address(ServerId server);
  }

  /**
   * The chunk's settings that the reconfiguration needs.
   *
   * @param minReplicas the minimum number of members
   * @param goal the replication factor, which is also the maximum number of members
   * @param fenceFloor the smallest fencing token that the file's frames may carry
   * @param caughtUp the learners that may join
   */
  public record Settings(int minReplicas, int goal, long fenceFloor, Set<ReplicaId> caughtUp) {
    int maxMembers() {
      return Math.max(goal, minReplicas);
    }
  }

  /**
   * The next step of the reconfiguration.
   *
   * @param proposal the next log entry, if one is due
   * @param commands the command that each server should have received by now
   * @param waiting what the reconfiguration is waiting for, if anything
   * @param search how far the choice of the seed has come
   */
  public record Plan(
      Optional<Operation> proposal,
      Map<ServerId, Command> commands,
      Optional<Waiting> waiting,
      SeedSearch search) {
    static Plan waiting(Map<ServerId, Command> commands, Waiting waiting) {
      return new Plan(Optional.empty(), commands, Optional.of(waiting), SeedSearch.NOT_BEGUN);
    }

    static Plan proposing(Map<ServerId, Command> commands, Operation operation) {
      return new Plan(Optional.of(operation), commands, Optional.empty(), SeedSearch.NOT_BEGUN);
    }

    static Plan nextVersion(ChunkEntry chunk) {
      Pending pending = chunk.pending().orElseThrow();
      long version = chunk.lastVersion() + 1;
      return proposing(
          Map.of(),
          new BeginReconfiguration(
              chunk.handle(),
              version,
              pending.reason(),
              /* revoke= */ false,
              pending.seal(),
              Optional.empty()));
    }

    Plan with(SeedSearch found) {
      return new Plan(proposal, commands, waiting, found);
    }
  }

  /**
   * What a plan has found out about the seed.
   *
   * @param seed the logged seed, or the best candidate
   * @param lacksReplicas whether the seed is not logged only because too few replicas can join it
   * @param authoritative whether such a seed has all acknowledged data that can be recovered. An
   *     uncertain one counts only once another member has failed to catch up from it, because only
   *     a full copy helps then.
   * @param awaitedDead the dead members that must return or be given up before a seed is chosen
   * @param expectsPromises whether a reachable member has not replied to the seal command yet
   */
  public record SeedSearch(
      Optional<ServerId> seed,
      boolean lacksReplicas,
      boolean authoritative,
      List<ServerId> awaitedDead,
      boolean expectsPromises) {
    static final SeedSearch NOT_BEGUN =
        new SeedSearch(
            Optional.empty(),
            /* lacksReplicas= */ false,
            /* authoritative= */ false,
            List.of(),
            /* expectsPromises= */ false);

    static SeedSearch logged(Seed seed) {
      return new SeedSearch(
          Optional.of(seed.server()),
          /* lacksReplicas= */ false,
          /* authoritative= */ false,
          List.of(),
          /* expectsPromises= */ false);
    }

    SeedSearch lackingReplicas(boolean isAuthoritative) {
      return new SeedSearch(
          seed, /* lacksReplicas= */ true, isAuthoritative, awaitedDead, expectsPromises);
    }

    /** The seed, if it is authoritative and lacks replicas. It has promised the pending version. */
    public Optional<ServerId> loneSeed() {
      return seed.filter(_ -> authoritative);
    }
  }

  /**
   * What a reconfiguration is waiting for.
   *
   * @param what a description for operators
   * @param untilNanos the latest time to plan again; {@link Long#MAX_VALUE} if only an event can
   *     unblock the reconfiguration
   */
  public record Waiting(String what, Optional<ServerId> whom, long untilNanos) {
    static Waiting forFirstOf(List<ServerId> servers, String what, long untilNanos) {
      return new Waiting(what, servers.stream().findFirst(), untilNanos);
    }
  }

  private final long version;
  private final long begunNanos;
  private final Replies replies;
  private final SealPhase sealing;
  private @Nullable RecoveryPhase recovery;

  /** An operator's choices for the next primary. Not logged: a new leader chooses freely. */
  private Set<ServerId> preferred = Set.of();

  private ChainOrder.Links links = (_, _) -> false;
  private Predicate<ServerId> givenUp = _ -> false;
  private SeedSearch search = SeedSearch.NOT_BEGUN;

  /**
   * Starts tracking a pending reconfiguration.
   *
   * @param blamed members that have been reported as failed
   */
  public Reconfiguration(long version, Set<ServerId> blamed, long now) {
    this.version = version;
    this.begunNanos = now;
    this.replies = new Replies(version, blamed);
    this.sealing = new SealPhase(replies);
  }

  /** Continues a reconfiguration in a new version, keeping what is known about its members. */
  public Reconfiguration(long version, Reconfiguration before, long now) {
    this.version = version;
    this.begunNanos = now;
    this.replies = before.replies.forVersion(version);
    this.sealing = before.sealing.forVersion(replies);
    this.preferred = before.preferred;
  }

  /** Plans the next step. This version must be pending in {@code chunk}. */
  public Plan plan(ChunkEntry chunk, Servers servers, Settings settings, long now) {
    Optional<Seed> logged = chunk.pending().orElseThrow().seed();
    Plan plan =
        logged.isEmpty()
            ? sealing.chooseSeed(chunk, servers, settings, givenUp, now)
            : withSeed(chunk, logged.get(), servers, settings, now)
                .with(SeedSearch.logged(logged.get()));
    search = plan.search();
    return plan;
  }

  private Plan withSeed(ChunkEntry chunk, Seed seed, Servers servers, Settings settings, long now) {
    if (recovery == null && chunk.pending().orElseThrow().step() == ChunkEntry.Step.RECOVERING) {
      recovery = new RecoveryPhase(replies, seed, now);
    }
    if (replies.lostSeed(chunk, seed, servers)) {
      return Plan.nextVersion(chunk);
    }
    if (recovery == null) {
      return sealing.confirmSeed(chunk, seed, servers, settings, now);
    }
    PrimaryChoice primaries = new PrimaryChoice(chunk, servers, preferred, links);
    return recovery.plan(
        chunk,
        servers,
        settings,
        new Activation(chunk, servers, settings, replies, primaries),
        now);
  }

  /** Where the caller records each event before it plans again. */
  public Replies replies() {
    return replies;
  }

  /** Makes one of these servers the primary, if one of them starts the version. */
  public void prefer(Set<ServerId> successors) {
    preferred = successors;
  }

  /** Keeps the failed links out of the new chain. */
  public void avoid(ChainOrder.Links known) {
    links = known;
  }

  /** Accepts the loss of the writes that only these servers have, while they are dead. */
  public void giveUp(Predicate<ServerId> dispensable) {
    givenUp = dispensable;
  }

  public long version() {
    return version;
  }

  /** When this leader began to track the reconfiguration. */
  public long begunNanos() {
    return begunNanos;
  }

  /** The result of the last plan. */
  public SeedSearch search() {
    return search;
  }

  /** The server's latest reply to this version's seal command. */
  public Optional<SealAnswer> answerOf(ServerId server) {
    return Optional.ofNullable(replies.promises().get(server)).map(Promise::answer);
  }

  /**
   * Whether a seed has reported that this replica cannot catch up from its journal. The report is
   * discarded when the replica advances, and ignored while another server is the seed.
   */
  public boolean needsCopy(Member member) {
    return replies.needsCopy(member, search.seed());
  }

  /**
   * Whether the member needs a full copy: its current incarnation has reported that it has no valid
   * replica, or it cannot catch up from the seed's journal ({@link #needsCopy}).
   */
  public boolean lacks(Member member, Servers servers) {
    Promise promise = replies.current(member, servers);
    return needsCopy(member) || (promise != null && !promise.isUsable());
  }

  /**
   * Whether the member's replica is useless to a reconfiguration whose seed has all acknowledged
   * data. That is so if its current incarnation does not have the chunk, or lost records before its
   * last start and needs a full copy. A DAMAGED replica does not count, because it may be intact on
   * a full disk.
   */
  public boolean isLost(Member member, Servers servers) {
    Promise promise = replies.current(member, servers);
    return promise != null
        && switch (promise.answer().certainty()) {
          case UNKNOWN_CHUNK -> true;
          case UNCERTAIN -> needsCopy(member);
          case CERTAIN -> promise.answer().restarted() && needsCopy(member);
          case DAMAGED -> false;
        };
  }

  /**
   * Whether the reconfiguration waits for more replicas and this member has no data at all. Copying
   * to it destroys nothing, so an uncertain source is enough.
   */
  public boolean canRefill(Member member, Servers servers) {
    return search.lacksReplicas() && replies.is(Certainty.UNKNOWN_CHUNK, member, servers);
  }

  /** The promise of the best seed, certain or not, while too few replicas can join it. */
  public Optional<SealAnswer> waitingSeed(Predicate<ServerId> usable) {
    return search
        .seed()
        .filter(seed -> search.lacksReplicas() && usable.test(seed))
        .flatMap(this::answerOf);
  }
}
