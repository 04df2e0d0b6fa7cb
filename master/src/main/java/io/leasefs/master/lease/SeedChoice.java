package io.leasefs.master.lease;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses the seed, the replica whose history the others adopt. A pure function of the promises.
 *
 * <p>An acknowledgement requires every member, so any one <em>certain</em> member has all
 * acknowledged data and can be the seed. A member is <em>uncertain</em> if a power failure may have
 * taken records from it.
 *
 * <p>A member that has restarted calls itself certain even if its files are an old copy. It counts
 * as certain only if it has at least the history of a second certain member, and as uncertain
 * otherwise. One old copy can therefore never be the seed in the place of an intact member.
 *
 * <p>If no member is certain, the choice waits for every member of the active configuration,
 * because a silent one may have kept its power. It continues without dead members if they cannot
 * have more acknowledged data, or an operator has given them up. The seed never lacks a serial that
 * any member knows to be committed.
 *
 * @param seed empty if no member qualifies yet
 * @param certain the members that are known to have all acknowledged data
 * @param silent the members that have not promised, or whose promise is of no use
 * @param lacksOnlyDead whether an uncertain member would be the seed but for dead members
 * @param awaitedDead the dead members that must return or be given up
 * @param missing what the choice waits for, if there is no seed
 */
record SeedChoice(
    Optional<Candidate> seed,
    List<ServerId> certain,
    List<ServerId> silent,
    boolean lacksOnlyDead,
    List<ServerId> awaitedDead,
    Optional<Waiting> missing) {
  /** What the master knows of a member's server. */
  enum Trait {
    /** Its session has ended. */
    DEAD,
    /** It answers the master, but its peers cannot reach it. */
    UNREACHABLE,
    DRAINING,
    /** An operator accepts the loss of the writes that only it has. */
    GIVEN_UP,
    /** A peer has reported it as failed. */
    BLAMED,
    /** It has counted as certain earlier in this reconfiguration, and has not restarted since. */
    COMPARED
  }

  /**
   * A member of the active configuration.
   *
   * @param promise empty if it has not answered
   * @param failures how often it has reached no target as the seed. That is safe to hold against it
   *     even if it has accepted a higher version, because that version was never activated.
   */
  record Candidate(ServerId server, Optional<SealAnswer> promise, Set<Trait> traits, int failures) {
    SealAnswer answer() {
      return promise.orElseThrow();
    }

    boolean is(Trait trait) {
      return traits.contains(trait);
    }

    boolean is(Certainty certainty) {
      return promise.isPresent() && answer().certainty() == certainty;
    }

    /**
     * Peers cannot reach it, nor could it reach them. Its data is as unavailable as a dead
     * member's.
     */
    boolean isCutOff() {
      return failures > 0 && is(Trait.UNREACHABLE);
    }

    boolean isSilent() {
      return promise.isEmpty() || (is(Certainty.UNCERTAIN) && isCutOff());
    }
  }

  private static final Comparator<Candidate> FURTHEST_FIRST =
      Comparator.comparingLong((Candidate one) -> one.answer().accepted())
          .thenComparingLong(one -> one.answer().lastSerial())
          .reversed();

  private static final Comparator<Candidate> MOST_COMPLETE_FIRST =
      FURTHEST_FIRST.thenComparing(one -> one.is(Certainty.UNCERTAIN));

  /** Certain members all have the acknowledged data, so the one most likely to work comes first. */
  private static final Comparator<Candidate> MOST_RELIABLE_FIRST =
      Comparator.comparing((Candidate one) -> one.is(Trait.UNREACHABLE))
          .thenComparingInt(Candidate::failures)
          .thenComparing(one -> one.is(Trait.BLAMED))
          .thenComparing(FURTHEST_FIRST);

  /**
   * @param members in the order of the configuration, which breaks ties
   * @param waitedForDead whether dead members have had their time to return
   */
  static SeedChoice among(List<Candidate> members, ChunkEntry chunk, boolean waitedForDead) {
    List<Candidate> silent = select(members, Candidate::isSilent);
    List<Candidate> heard = select(members, one -> !one.isSilent());
    List<Candidate> claimants = select(heard, one -> one.is(Certainty.CERTAIN));
    List<Candidate> certain = select(claimants, one -> isConfirmed(one, claimants, chunk));
    List<Candidate> uncertain =
        select(
            heard,
            one ->
                one.is(Certainty.UNCERTAIN)
                    || (claimants.contains(one)
                        && !certain.contains(one)
                        && hasLogged(one, chunk)));

    boolean lacksOnlyDead =
        certain.isEmpty() && canRecoverWithout(silent, chunk, uncertain, committed(heard));
    List<ServerId> awaitedDead = List.of();
    if (lacksOnlyDead) {
      boolean losesNothing =
          waitedForDead
              && haveAllAcknowledged(chunk, uncertain)
              && anyHas(uncertain, committed(silent));
      silent = select(silent, one -> !losesNothing && !one.is(Trait.GIVEN_UP));
      awaitedDead = toGiveUp(silent, uncertain);
    }

    boolean useUncertain = certain.isEmpty() && silent.isEmpty();
    long needed =
        useUncertain ? committed(heard) : Math.max(committed(members), chunk.committedSerial());
    Optional<Candidate> seed =
        (useUncertain ? uncertain : certain)
            .stream()
                .filter(one -> useUncertain || hasLogged(one, chunk))
                .filter(one -> one.answer().lastSerial() >= needed)
                .min(useUncertain ? MOST_COMPLETE_FIRST : MOST_RELIABLE_FIRST);

    List<ServerId> names = silent.stream().map(Candidate::server).toList();
    Optional<Waiting> missing =
        seed.isPresent()
            ? Optional.empty()
            : Optional.of(
                awaitedDead.isEmpty()
                    ? noUsableSeed(certain, uncertain, names, needed)
                    : deadMemberWait(awaitedDead.getFirst()));
    List<ServerId> confirmed = certain.stream().map(Candidate::server).toList();
    return new SeedChoice(seed, confirmed, names, lacksOnlyDead, awaitedDead, missing);
  }

  /**
   * Whether the answer proves by itself that the member has all acknowledged data. That of a
   * restarted member does if nothing can have been acknowledged after its last record, which is so
   * after a seal, and after the start of a version that is not active.
   */
  static boolean isConclusive(SealAnswer answer, ChunkEntry chunk) {
    long active = chunk.active().version();
    return answer.certainty() == Certainty.CERTAIN
        && (!answer.restarted()
            || chunk.isSealed()
            || answer.accepted() > active
            || (answer.accepted() == active && answer.endsInSeal()));
  }

  /**
   * If one of two members is an old copy, the other is intact. The one with the longer history
   * therefore has all acknowledged data.
   *
   * @param claimants the members that call themselves certain
   */
  private static boolean isConfirmed(Candidate one, List<Candidate> claimants, ChunkEntry chunk) {
    return isConclusive(one.answer(), chunk)
        || one.is(Trait.COMPARED)
        || claimants.stream()
            .anyMatch(other -> !other.equals(one) && FURTHEST_FIRST.compare(one, other) <= 0);
  }

  /**
   * Every member has stored the logged seal or version start. One that calls itself certain but has
   * less has lost data without noticing.
   */
  private static boolean hasLogged(Candidate one, ChunkEntry chunk) {
    return one.answer().accepted() >= chunk.active().version()
        && one.answer().lastSerial() >= chunk.committedSerial();
  }

  /** The highest serial that one of them knows to be committed. */
  private static long committed(List<Candidate> members) {
    return members.stream()
        .flatMap(one -> one.promise().stream())
        .mapToLong(SealAnswer::committedSerial)
        .max()
        .orElse(0);
  }

  /**
   * Whether all silent members are dead or cut off, and an uncertain one has what is known to be
   * stored.
   */
  private static boolean canRecoverWithout(
      List<Candidate> silent, ChunkEntry chunk, List<Candidate> uncertain, long committed) {
    // The start of a version can be lost together with unsynced appends before it.
    long stored = chunk.isSealed() ? Math.max(committed, chunk.committedSerial()) : committed;
    return !silent.isEmpty()
        && silent.stream().allMatch(one -> one.is(Trait.DEAD) || one.isCutOff())
        && anyHas(uncertain, stored);
  }

  /**
   * Nothing is acknowledged after the logged seal of a chunk that is being reopened. Every member
   * of a synced chunk has fsynced what was acknowledged, but two must be left, because corruption
   * at the end of one journal looks like a torn write. An empty replica may have been created
   * again.
   */
  private static boolean haveAllAcknowledged(ChunkEntry chunk, List<Candidate> uncertain) {
    long started =
        uncertain.stream()
            .filter(one -> one.answer().accepted() >= chunk.active().version())
            .filter(one -> one.answer().lastSerial() >= Math.max(1, chunk.committedSerial()))
            .count();
    return chunk.isSealed()
        ? started >= 1
        : chunk.spec().durability() == Durability.SYNCED && started >= 2;
  }

  /**
   * The members that an operator is asked to give up. One that is already draining may have been
   * given up under an earlier leader. An unreachable seed is then named with it, so that one leader
   * gets both decisions. That seed is still tried before its writes are given up.
   */
  private static List<ServerId> toGiveUp(List<Candidate> silent, List<Candidate> uncertain) {
    List<Candidate> named = new ArrayList<>(silent);
    Candidate seed = uncertain.stream().min(MOST_COMPLETE_FIRST).orElseThrow();
    if (silent.stream().anyMatch(one -> one.is(Trait.DRAINING))
        && seed.is(Trait.UNREACHABLE)
        && !seed.is(Trait.GIVEN_UP)
        && uncertain.stream().anyMatch(one -> !one.is(Trait.UNREACHABLE))) {
      named.add(seed);
    }
    return named.stream().map(Candidate::server).toList();
  }

  private static boolean anyHas(List<Candidate> members, long serial) {
    return members.stream().anyMatch(one -> one.answer().lastSerial() >= serial);
  }

  private static List<Candidate> select(List<Candidate> members, Predicate<Candidate> which) {
    return members.stream().filter(which).toList();
  }

  private static Waiting deadMemberWait(ServerId server) {
    return new Waiting(
        server
            + ", which is down or unreachable and may have writes that the other replicas lack after"
            + " a restart or power cut: bring it back, or give those writes up with 'leasefs node drain "
            + server
            + "'",
        Optional.of(server),
        Long.MAX_VALUE);
  }

  private static Waiting noUsableSeed(
      List<Candidate> certain, List<Candidate> uncertain, List<ServerId> silent, long committed) {
    String what = "a replica with everything committed (serial " + committed + ")";
    if (certain.isEmpty() && uncertain.isEmpty()) {
      what = "an undamaged member to answer";
    } else if (certain.isEmpty() && !silent.isEmpty()) {
      what =
          "every member to answer: the replicas reached so far restarted or lost power, and may lack acknowledged bytes";
    }
    return Waiting.forFirstOf(silent, what, Long.MAX_VALUE);
  }
}
