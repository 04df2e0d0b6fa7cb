package io.leasefs.simulator.log;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.simulator.log.MemoryLog.Proposal;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.SplitMixRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A replicated log for several masters that is as adversarial as its contract allows: one committed
 * sequence of entries and terms, which each master applies at its own pace.
 *
 * <p>A leader commits only while it is connected to a majority. When it is partitioned, frozen or
 * killed, and sometimes at random, another is elected in a later term. The old leader believes that
 * it leads for a random time, and nothing that it then proposes commits. A random prefix of its
 * earlier proposals does. In some seeds a proposal whose outcome the leader never learned becomes a
 * <em>stray</em> and commits in a later term of the same process, although it was based on the
 * state of the earlier term. Masters lag, restart from a checkpoint, or are sent one.
 *
 * <p>This is not Raft, which restricts elections by the candidates' logs. Here any master that
 * reaches a majority may be elected, and obtains all committed entries. This allows more behaviours
 * than Raft does, and the code above the log must not depend on the difference.
 */
public final class SimulatedGroup {
  private static final long MILLI = 1_000_000;

  /** A follower that lags by more entries than this is sometimes sent a checkpoint. */
  private static final int FAR_BEHIND = 25;

  /** The average number of entries between a master's checkpoints. */
  private static final int CHECKPOINT_EVERY = 60;

  /** A master's persistent state, which survives its process. */
  private static final class MasterState {
    private final Host host;
    private long term;

    /** The number of entries on its disk. */
    private int held;

    private byte @Nullable [] checkpoint;

    /** How many entries are in the checkpoint. */
    private int covered;

    private @Nullable Member member;

    MasterState(Host host) {
      this.host = host;
    }
  }

  private final EventLoop loop;
  private final SimulatedNetwork network;
  private final long slowestNanos;
  private final long lagNanos;
  private final long ttlNanos;

  /** One in this many leader checks replaces a healthy leader; 0 for never. */
  private final int replaceLeaderOneIn;

  private final Map<String, MasterState> seats = new TreeMap<>();
  private final List<LogEntry> entries = new ArrayList<>();

  /** When the newest committed entry of each term was proposed. */
  private final Map<Long, Long> newestProposed = new HashMap<>();

  /** The first state seen after each number of entries. */
  private final Map<Integer, byte[]> statesAfter = new HashMap<>();

  private long term;
  private int elections;

  /** The most recently elected master, which may have died or stepped down. */
  private @Nullable Member leader;

  private long unhealthySince = -1;
  private long electionDelayNanos;
  private boolean restless;

  /** Whether commits are suspended. */
  private boolean held;

  /** The random source for stray proposals, or null if this run has none. */
  private @Nullable Random straying;

  private Consumer<Operation> strayed = operation -> {};

  private boolean begun;

  /**
   * Returns the number of masters for a seed, from a separate random source so that it does not
   * affect the seed's other draws.
   */
  public static int size(long seed) {
    int drawn = new SplitMixRandom(seed ^ 0x6d617374).nextInt(10);
    return drawn < 6 ? 1 : drawn < 9 ? 3 : 5;
  }

  /**
   * @param slowestNanos the longest commit latency, excluding the network
   * @param ttlNanos the lease TTL; an isolated leader sometimes stays leader for longer than this
   */
  public SimulatedGroup(
      EventLoop loop,
      SimulatedNetwork network,
      List<Host> hosts,
      long slowestNanos,
      long ttlNanos) {
    this.loop = loop;
    this.network = network;
    this.slowestNanos = slowestNanos;
    this.ttlNanos = ttlNanos;
    Random random = loop.random();
    this.lagNanos = random.nextInt(4) == 0 ? 800 * MILLI : 20 * MILLI;
    this.replaceLeaderOneIn = random.nextInt(3) == 0 ? 0 : 10 + random.nextInt(60);
    for (Host host : hosts) {
      seats.put(host.name(), new MasterState(host));
    }
  }

  // ---- control ------------------------------------------------------------------------------

  /** Adds a master process that is starting. */
  public OperationLog start(SimulatedProcess process, ReplicatedState state, LogWatcher watcher) {
    MasterState seat = seat(process.host());
    Member member = new Member(seat, state, process, watcher);
    seat.member = member;
    if (!begun) {
      begun = true;
      loop.post(0, "masters", this::checkLeader);
    }
    return member;
  }

  private MasterState seat(Host host) {
    return requireNonNull(seats.get(host.name()), host + " is no master's");
  }

  /** How often a leader was elected. */
  public int elections() {
    return elections;
  }

  /** Allows proposals to commit in a later term of their proposer. */
  public void letStray(Random random) {
    straying = random;
  }

  public boolean proposalsStray() {
    return straying != null;
  }

  public void onStray(Consumer<Operation> told) {
    strayed = told;
  }

  /** Sets whether healthy leaders are replaced at random. */
  public void setRestless(boolean on) {
    restless = on;
  }

  /** Returns the host of the most recently elected master. */
  public Optional<Host> leaderHost() {
    return leader == null ? Optional.empty() : Optional.of(leader.seat.host);
  }

  /** Deposes the leader, which either steps down or learns of its successor later. */
  public void depose() {
    Member deposed = leader;
    if (deposed == null || !deposed.process.isAlive() || !deposed.role.leading()) {
      return;
    }
    List<Member> others = candidates();
    others.remove(deposed);
    if (others.isEmpty() || loop.random().nextBoolean()) {
      loop.note("STEP DOWN of " + deposed);
      deposed.stepDown();
    } else {
      electOneOf(others);
    }
  }

  // ---- manual control for scripted scenarios ------------------------------------------------

  /** Elects the master on this host, which must be running. */
  public void elect(Host host) {
    elect(memberAt(host), true);
  }

  /**
   * Elects the master on this host in the previous leader's term, which no real log allows. The
   * code above the log must not be what keeps two such leaders apart.
   */
  public void electInTheSameTerm(Host host) {
    elect(memberAt(host), false);
  }

  /** Sets how long this leader believes that it leads after it last reached a majority. */
  public void trust(Host host, long nanos) {
    memberAt(host).isolationTimeoutNanos = nanos;
  }

  /** Suspends or resumes commits. */
  public void hold(boolean on) {
    held = on;
  }

  /** Returns whether the master on this host believes that it leads. */
  public boolean leads(Host host) {
    return memberAt(host).role.leading();
  }

  /** Returns whether the master has applied an entry of its own term and all earlier entries. */
  public boolean isReady(Host host) {
    return memberAt(host).role.ready();
  }

  public long termOf(Host host) {
    return memberAt(host).role.term();
  }

  /** Returns how many committed entries the master on this host has not applied. */
  public int behind(Host host) {
    return entries.size() - memberAt(host).applied;
  }

  private Member memberAt(Host host) {
    Member member = seat(host).member;
    if (member == null || !member.process.isAlive()) {
      throw new IllegalStateException("no master runs at " + host);
    }
    return member;
  }

  // ---- state --------------------------------------------------------------------------------

  /** Returns the state of the master that has applied the most entries. */
  public Optional<ReplicatedState> newest() {
    Member newest = null;
    for (Member member : members()) {
      if (newest == null || member.applied > newest.applied) {
        newest = member;
      }
    }
    return newest == null ? Optional.empty() : Optional.of(newest.state);
  }

  /** Whether a running master has applied every committed entry. */
  public boolean isApplied() {
    return members().stream().anyMatch(member -> member.applied == entries.size());
  }

  /** Makes every master apply all committed entries. Called at the end of a run. */
  public void catchUp() {
    for (Member member : members()) {
      while (member.applied < entries.size()) {
        member.applyNext();
      }
    }
  }

  /**
   * Describes a master whose state differs from the first one seen after the same entry, or returns
   * null. No master catches up for this check, because a partitioned one must stay behind.
   */
  public @Nullable String difference() {
    for (Member member : members()) {
      if (member.lookedAt != member.applied) {
        member.lookedAt = member.applied;
        member.state.invariant();
        byte[] here = member.checkpoint();
        if (!Arrays.equals(statesAfter.computeIfAbsent(member.applied, count -> here), here)) {
          return "after " + member.applied + " entries " + member + " has a state of its own";
        }
      }
    }
    return null;
  }

  /** Whether an entry that was proposed since an instant has committed in a term. */
  public boolean hasCommittedSince(long instant, long inTerm) {
    return newestProposed.getOrDefault(inTerm, Long.MIN_VALUE) >= instant;
  }

  private List<Member> members() {
    List<Member> members = new ArrayList<>();
    for (MasterState seat : seats.values()) {
      Member member = seat.member;
      if (member != null && member.process.isAlive()) {
        members.add(member);
      }
    }
    return members;
  }

  // ---- elections ----------------------------------------------------------------------------

  private boolean works(Member member) {
    return member.process.isAlive() && !member.seat.host.isFrozen();
  }

  private boolean reach(Member one, Member other) {
    return works(one)
        && works(other)
        && network.passes(one.seat.host, other.seat.host)
        && network.passes(other.seat.host, one.seat.host);
  }

  private boolean hasMajority(Member member) {
    int count = works(member) ? 1 : 0;
    for (Member other : members()) {
      count += other != member && reach(member, other) ? 1 : 0;
    }
    return 2 * count > seats.size();
  }

  private List<Member> candidates() {
    List<Member> candidates = members();
    candidates.removeIf(member -> !hasMajority(member));
    return candidates;
  }

  /** Periodically checks the leader's health and lets lagging followers catch up. */
  private void checkLeader() {
    loop.post(40 * MILLI + loop.random().nextInt(40) * MILLI, "masters", this::checkLeader);
    Member now = leader;
    boolean healthy = now != null && works(now) && now.role.leading() && hasMajority(now);
    List<Member> candidates = candidates();
    if (healthy) {
      unhealthySince = -1;
      candidates.remove(now);
      if (restless && replaceLeaderOneIn > 0 && loop.random().nextInt(replaceLeaderOneIn) == 0) {
        electOneOf(candidates);
      } else if (restless && straying != null && straying.nextInt(6) == 0) {
        candidates.removeIf(candidate -> candidate.strays.isEmpty());
        electOneOf(candidates);
      }
    } else if (unhealthySince < 0) {
      unhealthySince = loop.now();
      electionDelayNanos = now == null ? 0 : 100 * MILLI + loop.random().nextInt(900) * MILLI;
    } else if (loop.now() - unhealthySince >= electionDelayNanos) {
      electOneOf(candidates);
    }
    members().forEach(Member::followSoon);
  }

  private void electOneOf(List<Member> candidates) {
    if (!candidates.isEmpty()) {
      elect(candidates.get(loop.random().nextInt(candidates.size())), /* inLaterTerm= */ true);
    }
  }

  private void elect(Member chosen, boolean inLaterTerm) {
    Member old = leader;
    if (old != null) {
      decide(old);
    }
    if (inLaterTerm) {
      // Failed elections use up terms.
      term += 1 + (loop.random().nextInt(4) == 0 ? loop.random().nextInt(5) : 0);
    }
    elections++;
    unhealthySince = -1;
    loop.note("ELECTED " + chosen + " term " + term + " entries " + entries.size());
    leader = chosen;
    if (chosen.role.leading()) {
      chosen.stepDown();
    }
    chosen.lead(term);
    if (old != null && old != chosen && old.process.isAlive() && old.role.leading()) {
      old.learnLater(true);
    }
    members().forEach(Member::followSoon);
  }

  /** Commits a random prefix of the proposals that the old leader had sent. */
  private void decide(Member old) {
    int limit = 0;
    for (Proposal proposal : old.pending) {
      if (!proposal.sent) {
        break;
      }
      limit++;
    }
    int survivors = loop.random().nextInt(limit + 1);
    for (Proposal proposal : old.pending) {
      if (survivors-- <= 0) {
        break;
      }
      entries.add(new LogEntry(old.leadsTerm, proposal.bytes));
      proposal.decided = true;
    }
    if (!old.process.isAlive() || !old.role.leading()) {
      old.pending.clear();
    }
  }

  /** The log as seen by one master process. */
  final class Member extends MemoryLog {
    private final MasterState seat;

    /** Proposals from an earlier term that may still commit. */
    private final ArrayDeque<Proposal> strays = new ArrayDeque<>();

    private int applied;
    private int lookedAt = -1;
    private long leadsTerm;
    private boolean committing;
    private boolean following;

    /** When it lost contact with the majority, or -1 if it has contact. */
    private long aloneSince = -1;

    /** How long it believes that it leads without contact. */
    private long isolationTimeoutNanos;

    private Member(
        MasterState seat, ReplicatedState state, SimulatedProcess process, LogWatcher watcher) {
      super(state, seat.term, process, watcher);
      this.seat = seat;

      byte[] checkpoint = seat.checkpoint;
      if (checkpoint != null && loop.random().nextInt(4) > 0) {
        install(checkpoint, seat.covered);
      }
      while (applied < seat.held) {
        applyNext();
      }
    }

    // ---- entries ----------------------------------------------------------------------------

    private void install(byte[] checkpoint, int entriesInIt) {
      MasterBackup.load(checkpoint, state);
      applied = entriesInIt;
      seat.held = Math.max(seat.held, applied);
    }

    private byte[] checkpoint() {
      return MasterBackup.checkpointOf(state);
    }

    private @Nullable Committed applyNext() {
      LogEntry entry = entries.get(applied);
      applied++;
      seat.held = Math.max(seat.held, applied);
      Committed committed = entry.applyTo(state, applied);
      if (loop.random().nextInt(CHECKPOINT_EVERY) == 0) {
        seat.checkpoint = checkpoint();
        seat.covered = applied;
      }
      return committed;
    }

    // ---- following --------------------------------------------------------------------------

    private void followSoon() {
      if (!following && !role.leading() && (applied < entries.size() || role.term() < term)) {
        following = true;
        long delay = MILLI + (long) (loop.random().nextDouble() * lagNanos);
        var _ = loop.post(process, delay, "follow", this::follow);
      }
    }

    private void follow() {
      following = false;
      Member now = leader;
      if (role.leading() || now == null || now == this || !now.role.leading()) {
        return;
      }
      if (!reach(this, now)) {
        return;
      }
      if (role.term() < term || !role.leader().equals(Optional.of(now.self))) {
        seat.term = term;
        become(new Role(term, false, false, Optional.of(now.self)));
      }
      int behind = entries.size() - applied;
      if (now.applied - applied > FAR_BEHIND && loop.random().nextInt(3) == 0) {
        loop.note("CHECKPOINT of " + now + " to " + this + ": " + now.applied + " entries");
        byte[] sent = now.checkpoint();
        install(sent, now.applied);
        seat.checkpoint = sent;
        seat.covered = applied;
      } else if (behind > 0) {
        int count = loop.random().nextInt(3) == 0 ? loop.random().nextInt(behind) : behind;
        for (int i = 0; i < count; i++) {
          applyNext();
        }
      }
      followSoon();
    }

    // ---- leading ----------------------------------------------------------------------------

    private void lead(long ofTerm) {
      pending.clear();
      aloneSince = -1;
      isolationTimeoutNanos =
          loop.random().nextBoolean()
              ? 300 * MILLI + loop.random().nextInt(600) * MILLI
              : (long) (loop.random().nextDouble() * 2.5 * ttlNanos);
      leadsTerm = ofTerm;
      seat.term = ofTerm;
      beginTerm(ofTerm);
    }

    /** Steps down. Pending proposals have an unknown outcome. */
    private void stepDown() {
      List<Proposal> lost = List.copyOf(pending);
      if (leader != this) {
        pending.clear();
      }
      become(new Role(role.term(), false, false, Optional.empty()));
      lose(lost);
    }

    /**
     * Fails the proposals of an ended term with an unknown outcome, except those that become
     * strays.
     */
    private void lose(List<Proposal> lost) {
      for (Proposal each : lost) {
        if (leader != this && !each.decided && strays(each)) {
          strays.add(each);
          var _ =
              loop.post(
                  process,
                  requireNonNull(straying).nextInt(4_000) * MILLI,
                  "stray",
                  () -> {
                    if (strays.remove(each)) {
                      each.answer.completeExceptionally(unknown());
                    }
                  });
        } else {
          var _ = each.answer.completeExceptionally(unknown());
        }
      }
    }

    /** Decisions based on a clock always stray, because a change of term invalidates them. */
    private boolean strays(Proposal proposal) {
      if (straying == null || proposal.bytes == null) {
        return false;
      }
      return switch (OperationCodec.decode(proposal.bytes)) {
        case Operation.Barrier barrier -> false;
        case Operation.EndSessions end -> true;
        default -> straying.nextInt(3) == 0;
      };
    }

    private static LeaseFsException unknown() {
      return new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "the leader leads no more");
    }

    /** Schedules when this master may learn that another has been elected. */
    private void learnLater(boolean first) {
      int limit = first && loop.random().nextBoolean() ? 10 : 400;
      var _ = loop.post(process, loop.random().nextInt(limit) * MILLI, "learn", this::learn);
    }

    private void learn() {
      if (leader == this || !role.leading()) {
        return;
      }
      boolean told = false;
      for (Member other : members()) {
        told |= other != this && works(other) && network.passes(other.seat.host, seat.host);
      }
      aloneSince = told ? -1 : aloneSince < 0 ? loop.now() : aloneSince;
      if (told ? loop.random().nextInt(3) > 0 : loop.now() - aloneSince > isolationTimeoutNanos) {
        loop.note(this + " learns that it does not lead");
        stepDown();
        followSoon();
      } else {
        learnLater(false);
      }
    }

    @Override
    void submitted(Proposal proposal) {
      proposal.sent = leader == this && reachesAny();
      commitSoon(100_000 + (long) (loop.random().nextDouble() * slowestNanos));
    }

    private boolean reachesAny() {
      return members().stream().anyMatch(other -> other != this && reach(this, other));
    }

    private void commitSoon(long delayNanos) {
      if (!committing) {
        committing = true;
        var _ = loop.post(process, delayNanos, "log", this::commit);
      }
    }

    private void commit() {
      committing = false;
      if (!role.leading() || pending.isEmpty()) {
        return;
      }
      if (held) {
        commitSoon(MILLI);
        return;
      }
      if (leader != this) {
        // Another master leads. The proposals either fail or hang until this one learns of it.
        if (loop.random().nextInt(3) == 0) {
          List<Proposal> lost = List.copyOf(pending);
          pending.clear();
          lose(lost);
        }
        return;
      }
      if (!hasMajority(this)) {
        aloneSince = aloneSince < 0 ? loop.now() : aloneSince;
        if (loop.now() - aloneSince > isolationTimeoutNanos) {
          loop.note(this + " steps down: it reaches no majority");
          stepDown();
        } else {
          commitSoon(20 * MILLI + loop.random().nextInt(60) * MILLI);
        }
        return;
      }
      aloneSince = -1;
      pending.forEach(each -> each.sent = true);
      while (applied < entries.size()) {
        applyNext();
      }
      if (straying != null && role.ready() && !strays.isEmpty() && straying.nextInt(4) == 0) {
        Proposal stray = strays.remove();
        Operation operation = OperationCodec.decode(requireNonNull(stray.bytes));
        loop.note("STRAY entry in the log of " + this + ": " + operation);
        strayed.accept(operation);
        entries.add(new LogEntry(leadsTerm, stray.bytes));
        Committed committed = applyNext();
        if (committed != null) {
          var _ = stray.answer.complete(committed);
        }
      }
      int count = 1 + loop.random().nextInt(pending.size());
      for (int i = 0; i < count; i++) {
        agreed(pending.removeFirst());
      }
      members().forEach(Member::followSoon);
      if (!pending.isEmpty()) {
        commitSoon(100_000 + (long) (loop.random().nextDouble() * slowestNanos));
      }
    }

    private void agreed(Proposal proposal) {
      entries.add(new LogEntry(leadsTerm, proposal.bytes));
      newestProposed.merge(leadsTerm, proposal.submitted, Math::max);
      loop.mix(proposal.bytes == null ? 0 : proposal.bytes.length);
      answer(proposal, leadsTerm, applyNext());
    }

    @Override
    public boolean alone() {
      return false;
    }

    @Override
    public String toString() {
      return self.name();
    }
  }
}
