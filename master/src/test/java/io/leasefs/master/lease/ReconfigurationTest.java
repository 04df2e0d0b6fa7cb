package io.leasefs.master.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.MemberFailure;
import io.leasefs.common.api.Heartbeat.RecoverCommand;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.SealCommand;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.FakeStatus;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.lease.Reconfiguration.Plan;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.Activate;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkContent;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Lease;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.chunk.ChunkEntry.Step;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Version 5 of a chunk with members p (primary at 4), x and y. */
class ReconfigurationTest {
  private static final long PATIENCE = Reconfiguration.PATIENCE_NANOS;
  private static final ChunkHandle CHUNK = new ChunkHandle(50);
  private static final Member P = member("p");
  private static final Member X = member("x");
  private static final Member Y = member("y");
  private static final ChunkSpec SPEC =
      new ChunkSpec(CHUNK, new FileId(40), 64 << 20, Durability.REPLICATED);
  private static final Settings TWO = new Settings(2, 3, 0, Set.of());

  private final Known servers = new Known("p", "x", "y");
  private Reconfiguration reconfiguration = new Reconfiguration(5, Set.of(), 0);

  @Test
  void sealCommandIsRepeatedUntilEachMemberAnswers() {
    Plan plan = plan(begun(ReconfigurationReason.PRIMARY_LOST), 0);
    assertThat(plan.commands()).containsOnlyKeys(id("p"), id("x"), id("y"));
    assertThat(plan.commands().values()).allMatch(command -> command instanceof SealCommand);

    sealed("x", 4, 10);
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0).commands())
        .containsOnlyKeys(id("p"), id("y"));
  }

  @Test
  void seedHasTheHighestAcceptedVersionThenTheHighestSerial() {
    sealed("p", 3, 99);
    sealed("x", 4, 10);
    sealed("y", 4, 12);

    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0)).seed())
        .isEqualTo(new Seed(id("y"), 1));
  }

  @Test
  void uncertainMembersWaitForADeadOneUntilItIsGivenUp() {
    ChunkEntry chunk = afterPowerCut(Durability.REPLICATED, ChunkContent.OPEN);
    assertThat(plan(chunk, 100 * Reconfiguration.DEAD_MEMBER_NANOS).proposal()).isEmpty();
    assertThat(reconfiguration.search().awaitedDead()).containsExactly(id("p"));

    reconfiguration.giveUp(id("p")::equals);

    assertThat(recover(plan(chunk, 0)).seed().server()).isEqualTo(id("y"));
    assertThat(reconfiguration.search().awaitedDead()).isEmpty();
  }

  @Test
  void memberThatWasGivenUpIsAwaitedIfItReturnsInTime() {
    ChunkEntry chunk = afterPowerCut(Durability.REPLICATED, ChunkContent.OPEN);
    reconfiguration.giveUp(id("p")::equals);
    servers.incarnations.put(id("p"), 2L);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
  }

  @Test
  void twoUncertainMembersOfASyncedChunkNeedNoOperator() {
    ChunkEntry chunk = afterPowerCut(Durability.SYNCED, ChunkContent.OPEN);
    long due = Reconfiguration.DEAD_MEMBER_NANOS;
    assertThat(plan(chunk, due - 1).proposal()).isEmpty();
    assertThat(recover(plan(chunk, due)).seed().server()).isEqualTo(id("y"));

    sealed("x", 1, 0, Certainty.UNCERTAIN, 0);
    assertThat(plan(chunk, due).proposal()).isEmpty();
  }

  @Test
  void uncertainMembersOfASealedChunkNeedNoOperator() {
    ChunkEntry chunk =
        afterPowerCut(Durability.REPLICATED, new ChunkContent.Sealed(new ChunkSeal(10, 100, 0)));

    assertThat(recover(plan(chunk, Reconfiguration.DEAD_MEMBER_NANOS)).seed().server())
        .isEqualTo(id("y"));
  }

  @Test
  void uncertainMemberThatCannotCatchUpMayBeCopiedAgain() {
    ChunkEntry chunk = afterPowerCut(Durability.REPLICATED, ChunkContent.OPEN);
    reconfiguration.giveUp(id("p")::equals);
    reconfiguration.replies().targetFailed(id("y"), X, MemberFailure.NEEDS_COPY);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(reconfiguration.search().loneSeed()).contains(id("y"));
    assertThat(reconfiguration.isLost(X, servers)).isTrue();
  }

  /** Member p is dead, and x and y have lost power. They have waited for p since time 0. */
  private ChunkEntry afterPowerCut(Durability durability, ChunkContent content) {
    servers.incarnations.remove(id("p"));
    servers.suspects.add(id("p"));
    sealed("x", 4, 10, Certainty.UNCERTAIN, 0);
    sealed("y", 4, 12, Certainty.UNCERTAIN, 0);
    ChunkEntry begun =
        begun(
            content.toSeal().isPresent()
                ? ReconfigurationReason.REOPEN
                : ReconfigurationReason.PRIMARY_LOST);
    ChunkEntry chunk =
        new ChunkEntry(
            new ChunkSpec(CHUNK, SPEC.file(), SPEC.capacityBytes(), durability),
            0,
            5,
            begun.active(),
            List.of(),
            begun.pending(),
            Optional.empty(),
            content,
            false,
            List.of(),
            OptionalLong.empty());
    assertThat(plan(chunk, 0).proposal()).isEmpty();
    return chunk;
  }

  @Test
  void slowMemberIsWaitedForUpToALimit() {
    sealed("x", 4, 10);
    sealed("y", 4, 10);
    ChunkEntry chunk = begun(ReconfigurationReason.PRIMARY_LOST);
    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(chunk, Reconfiguration.SLOW_MEMBER_NANOS - 1).proposal()).isEmpty();
    assertThat(recover(plan(chunk, Reconfiguration.SLOW_MEMBER_NANOS)).targets()).hasSize(1);
  }

  @Test
  void reportedMemberIsKeptThoughItPromisesLast() {
    ChunkEntry chunk = begun(ReconfigurationReason.MEMBER_FAILED);
    reconfiguration.replies().blame(id("x"));
    sealed("p", 4, 10);
    sealed("y", 4, 10);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    sealed("x", 4, 10);

    assertThat(recover(plan(chunk, 1)).targets())
        .extracting(Participant::member)
        .containsExactly(X, Y);
  }

  @Test
  void reportedMemberIsWaitedForOnlyAHundredMilliseconds() {
    ChunkEntry chunk = begun(ReconfigurationReason.MEMBER_FAILED);
    reconfiguration.replies().blame(id("x"));
    sealed("p", 4, 10);
    sealed("y", 4, 10);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(recover(plan(chunk, PATIENCE)).targets())
        .extracting(Participant::member)
        .containsExactly(Y);
  }

  @Test
  void memberWithAStalledDiskIsWaitedForOnlyAHundredMilliseconds() {
    servers.stalled.add(id("p"));
    sealed("x", 4, 10);
    sealed("y", 4, 10);

    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 1000).proposal()).isEmpty();
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 1000 + PATIENCE - 1).proposal())
        .isEmpty();
    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 1000 + PATIENCE)).targets())
        .extracting(target -> target.member().server().name())
        .hasSize(1);
  }

  @Test
  void surplusMembersAreDroppedStartingWithDrainingServers() {
    servers.draining.add(id("x"));
    sealed("p", 4, 12);
    sealed("x", 4, 10);
    sealed("y", 4, 11);
    Settings goalOfTwo = new Settings(2, 2, 0, Set.of());

    Plan plan =
        reconfiguration.plan(begun(ReconfigurationReason.PRIMARY_LOST), servers, goalOfTwo, 0);

    assertThat(recover(plan).seed().server()).isEqualTo(id("p"));
    assertThat(recover(plan).targets())
        .extracting(target -> target.member().server())
        .containsExactly(id("y"));
  }

  @Test
  @Tag("F47")
  void memberWithEvidenceAgainstItIsNotWaitedFor() {
    servers.suspects.add(id("p"));
    sealed("x", 4, 10);
    sealed("y", 4, 11);

    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0)).seed().server())
        .isEqualTo(id("y"));
  }

  @Test
  void memberWhoseDiskHasRoomAgainIsAskedAgain() {
    servers.suspects.add(id("p"));
    sealed("x", 4, 10);
    sealed("y", 3, 9, Certainty.DAMAGED, 0);
    Plan plan = plan(begun(ReconfigurationReason.PRIMARY_LOST), 0);
    assertThat(plan.commands()).doesNotContainKey(id("y"));
    assertThat(plan.proposal()).isEmpty();

    assertThat(reconfiguration.replies().repaired(id("x"), X.replica())).isFalse();
    assertThat(reconfiguration.replies().repaired(id("y"), Y.replica())).isTrue();
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0).commands()).containsKey(id("y"));

    sealed("y", 3, 9);
    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0)).seed().server())
        .isEqualTo(id("x"));
  }

  @Test
  void memberThatLackedSpaceToCreateItsReplicaIsAskedAgain() {
    servers.suspects.add(id("p"));
    ChunkEntry born = bornAndBegun(ReconfigurationReason.EARLY_SEAL);
    sealed("x", 0, 0, Certainty.UNKNOWN_CHUNK, 0);
    sealed("y", 0, 0, Certainty.UNKNOWN_CHUNK, 0);
    Plan plan = plan(born, 0);
    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.commands().get(id("x")))
        .isInstanceOfSatisfying(
            SealCommand.class, seal -> assertThat(seal.initial()).contains(born.active()));
    assertThat(plan.commands()).containsKey(id("y"));

    sealed("x", 1, 0);
    sealed("y", 1, 0);
    assertThat(recover(plan(born, 0)).seed().server()).isEqualTo(id("x"));
  }

  /** Its server makes a new copy: only that one is asked, counts, and is brought up. */
  @Test
  void memberThatIsReplacedAtItsServerIsNeitherAskedNorWaitedFor() {
    servers.suspects.add(id("p"));
    ChunkEntry born = bornAndBegun(ReconfigurationReason.MEMBER_FAILED);
    Member copy = new Member(id("y"), new DiskId("disk-y"), new ReplicaId(70));
    ChunkEntry replacing =
        new ChunkEntry(
            born.spec(),
            born.index(),
            born.lastVersion(),
            born.active(),
            List.of(),
            born.pending(),
            born.lease(),
            born.content(),
            false,
            List.of(new ChunkEntry.Learner(copy, 1, 1)),
            OptionalLong.empty());
    sealed("x", 1, 9);
    Settings caughtUp = new Settings(2, 3, 0, Set.of(copy.replica()));
    Plan plan = reconfiguration.plan(replacing, servers, caughtUp, 0);
    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.commands().get(id("y")))
        .isInstanceOfSatisfying(
            SealCommand.class, seal -> assertThat(seal.member()).isEqualTo(copy));

    reconfiguration
        .replies()
        .sealed(
            id("y"),
            1,
            new SealAnswer(
                CHUNK, copy.replica(), 5, 5, 1, 9, 0, 0, false, false, Certainty.CERTAIN, false));
    RecoverReconfiguration recover = recover(reconfiguration.plan(replacing, servers, caughtUp, 0));
    assertThat(recover.seed().server()).isEqualTo(id("x"));
    assertThat(recover.targets()).extracting(Participant::member).containsExactly(copy);
  }

  @Test
  void memberThatLostItsCopyIsNotAskedForItAgain() {
    sealed("x", 0, 0, Certainty.UNKNOWN_CHUNK, 0);
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0).commands())
        .doesNotContainKey(id("x"));
  }

  @Test
  void targetThatTheSeedsJournalDoesNotReachNeedsACopyAndIsNoTargetOfThatSeedAgain() {
    sealed("x", 4, 10);
    sealed("y", 4, 5);
    reconfiguration.replies().targetFailed(id("x"), Y, MemberFailure.NEEDS_COPY);
    assertThat(
            plan(recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y"), 0)
                .proposal()
                .orElseThrow())
        .isInstanceOf(BeginReconfiguration.class);
    assertThat(reconfiguration.lacks(Y, servers)).isTrue();

    Reconfiguration before = reconfiguration;
    reconfiguration = new Reconfiguration(5, before, 0);
    sealed("x", 4, 10);
    sealed("y", 4, 5);
    Plan alone = plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE);
    assertThat(alone.proposal()).isEmpty();
    assertThat(alone.waiting().orElseThrow().what()).contains("more replicas");

    sealed("p", 4, 9);
    RecoverReconfiguration recover =
        recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE));
    assertThat(recover.seed().server()).isEqualTo(id("x"));
    assertThat(recover.targets())
        .extracting(target -> target.member().server())
        .containsExactly(id("p"));
  }

  @Test
  @Tag("F51")
  void damageAndAnUnknownChunkNeverCountAsEmpty() {
    servers.suspects.add(id("p"));
    sealed("x", 0, 0, Certainty.UNKNOWN_CHUNK, 0);
    sealed("y", 0, 0, Certainty.DAMAGED, 0);

    Plan plan = plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE);

    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.waiting()).isPresent();
  }

  @Test
  void uncertainMemberSeedsOnlyWhenEveryMemberHasAnswered() {
    sealed("x", 4, 10, Certainty.UNCERTAIN, 5);
    sealed("y", 4, 11, Certainty.UNCERTAIN, 5);
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE).proposal()).isEmpty();

    sealed("p", 4, 9, Certainty.UNCERTAIN, 5);
    assertThat(
            recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE)).seed().server())
        .isEqualTo(id("y"));
  }

  @Test
  void certainMemberIsPreferredToAnUncertainOneThatHasMore() {
    sealed("p", 4, 20, Certainty.UNCERTAIN, 5);
    sealed("x", 4, 10);
    sealed("y", 4, 20, Certainty.UNCERTAIN, 5);

    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0)).seed().server())
        .isEqualTo(id("x"));
  }

  @Test
  @Tag("F51")
  void nothingStartsBelowWhatAnyoneKnowsToBeCommitted() {
    sealed("x", 4, 10, Certainty.CERTAIN, 0);
    sealed("y", 0, 0, Certainty.DAMAGED, 12);
    sealed("p", 4, 11, Certainty.CERTAIN, 0);

    Plan plan = plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE);

    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.waiting().orElseThrow().what()).contains("committed");
  }

  /** Two that were put back from an older state, while the third, which has all, is away. */
  @Test
  void whoHasLessThanTheLogKnowsToBeStoredDoesNotSeedHoweverCertainItIs() {
    servers.suspects.add(id("p"));
    sealed("x", 4, 10);
    sealed("y", 4, 12);
    ChunkEntry chunk = withSeal(begun(ReconfigurationReason.REOPEN), new ChunkSeal(20, 4_000, 7));

    Plan plan = plan(chunk, 10 * PATIENCE);
    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.waiting().orElseThrow().what()).contains("committed (serial 20)");

    sealed("p", 4, 20);
    assertThat(recover(plan(chunk, 10 * PATIENCE)).seed().server()).isEqualTo(id("p"));
  }

  @Test
  void whoLacksTheActiveVersionDoesNotSeedHoweverLongItsHistoryIs() {
    servers.suspects.add(id("p"));
    sealed("x", 3, 99);
    sealed("y", 3, 99);

    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE).proposal()).isEmpty();
  }

  /** What its policy allows to be lost with all its copies' memory keeps no chunk from going on. */
  @Test
  void uncertainMembersMayAllHaveLessThanTheLogKnows() {
    sealed("p", 4, 9, Certainty.UNCERTAIN, 5);
    sealed("x", 4, 10, Certainty.UNCERTAIN, 5);
    sealed("y", 4, 8, Certainty.UNCERTAIN, 5);
    ChunkEntry chunk = withSeal(begun(ReconfigurationReason.REOPEN), new ChunkSeal(20, 4_000, 7));

    assertThat(recover(plan(chunk, 10 * PATIENCE)).seed().server()).isEqualTo(id("x"));
  }

  @Test
  void memberOfAOnceSealedChunkIsNotCreatedAgain() {
    ChunkEntry chunk = bornAndBegun(ReconfigurationReason.REOPEN);
    assertThat(chunk.mayBeCreated(X)).isTrue();
    assertThat(withSeal(chunk, new ChunkSeal(20, 4_000, 7)).mayBeCreated(X)).isFalse();
  }

  private static ChunkEntry withSeal(ChunkEntry chunk, ChunkSeal seal) {
    return chunk.withContent(new ChunkContent.Sealed(seal), chunk.sealedForEver());
  }

  @Test
  void answerOfAnEarlierIncarnationDoesNotCount() {
    sealed("x", 4, 10);
    sealed("y", 4, 10);
    servers.incarnations.put(id("x"), 2L);

    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE).commands())
        .containsKey(id("x"));
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE).proposal()).isEmpty();
  }

  @Test
  void answerToAnotherVersionIsIgnored() {
    assertThat(
            reconfiguration
                .replies()
                .sealed(id("x"), 1, answer("x", 4, 4, 10, Certainty.CERTAIN, 0)))
        .isFalse();
    assertThat(
            reconfiguration
                .replies()
                .sealed(
                    id("x"),
                    1,
                    new SealAnswer(
                        CHUNK,
                        X.replica(),
                        5,
                        6,
                        4,
                        10,
                        0,
                        0,
                        false,
                        false,
                        Certainty.CERTAIN,
                        false)))
        .isFalse();
  }

  @Test
  void loneSeedIsNotNamedBelowMinReplicas() {
    servers.suspects.add(id("p"));
    servers.suspects.add(id("y"));
    sealed("x", 4, 10);

    Plan plan = plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE);

    assertThat(plan.proposal()).isEmpty();
    assertThat(plan.waiting().orElseThrow().what()).contains("1 of at least 2");
  }

  @Test
  void recoverCommandIsRepeatedUntilAllHaveStarted() {
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    assertThat(plan(chunk, 0).commands().get(id("x"))).isInstanceOf(RecoverCommand.class);

    started("x", 11);
    assertThat(plan(chunk, 0).commands()).containsOnlyKeys(id("x"));
    started("y", 11);
    assertThat(plan(chunk, 0).commands()).isEmpty();
  }

  @Test
  void gateHoldsActivationBackUntilTheOldLeaseIsGone() {
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    started("x", 11);
    started("y", 11);
    ChunkEntry held = withLease(chunk, "p", true);

    assertThat(plan(held, 0).proposal()).isEmpty();
    assertThat(plan(held, 0).waiting().orElseThrow().whom()).contains(id("p"));
    Activate activate = (Activate) plan(withoutLease(held), 0).proposal().orElseThrow();
    assertThat(activate.members()).hasSize(2);
    assertThat(activate.firstSerial()).isEqualTo(11);
  }

  @Test
  void livePrimaryThatAnsweredTooLateToGoOnIsRevoked() {
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_JOINS, "x", "y"), "p", false);
    started("x", 11);
    started("y", 11);

    RevokeLease revoke = (RevokeLease) plan(chunk, 0).proposal().orElseThrow();

    Lease lease = chunk.lease().orElseThrow();
    assertThat(revoke.lease()).isEqualTo(new LeaseId(CHUNK, lease.version(), lease.session()));
  }

  @Test
  void slowJoiningCopyIsWaitedFor() {
    sealed("p", 4, 10);
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_JOINS, "p", "x", "y"), "p", false);
    started("p", 11);
    started("x", 11);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(chunk, 5 * PATIENCE).proposal()).isEmpty();
    started("y", 11);
    Activate activate = (Activate) plan(chunk, 5 * PATIENCE).proposal().orElseThrow();
    assertThat(activate.members()).hasSize(3);
  }

  @Test
  void joiningCopyThatNeverComesDoesNotHoldTheChunkBackForEver() {
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_JOINS, "p", "x", "y"), "p", false);
    started("p", 11);
    started("x", 11);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    Plan late = plan(chunk, Reconfiguration.SLOW_RECOVERY_NANOS);
    assertThat(((Activate) late.proposal().orElseThrow()).members()).hasSize(2);
  }

  @Test
  void drainingTargetStaysOnlyIfItsReplacementDoesNotStart() {
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_JOINS, "p", "x", "y"), "p", false);
    Settings goalOfTwo = new Settings(2, 2, 0, Set.of());
    long late = Reconfiguration.SLOW_MEMBER_NANOS;
    servers.draining.add(id("y"));
    started("p", 11);
    started("y", 11);
    assertThat(reconfiguration.plan(chunk, servers, goalOfTwo, 0).proposal()).isEmpty();

    var without =
        (Activate) reconfiguration.plan(chunk, servers, goalOfTwo, late).proposal().orElseThrow();
    started("x", 11);
    var with =
        (Activate) reconfiguration.plan(chunk, servers, goalOfTwo, late).proposal().orElseThrow();

    assertThat(without.members()).extracting("member").containsExactly(P, Y);
    assertThat(with.members()).extracting("member").containsExactly(P, X);
  }

  @Test
  void samePrimaryGoesOnWithoutWaiting() {
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_FAILED, "p", "x"), "p", false);
    started("p", 11);
    started("x", 11);

    Activate activate = (Activate) plan(chunk, 0).proposal().orElseThrow();

    assertThat(activate.primary()).isEqualTo(servers.session(id("p")).orElseThrow());
    assertThat(activate.members().get(0).member()).isEqualTo(P);
  }

  @Test
  void primaryIsNotDrainingWhereAnotherCanBe() {
    ChunkEntry chunk = withoutLease(recovering(ReconfigurationReason.HAND_OVER, "p", "x"));
    servers.draining.add(id("p"));
    started("p", 11);
    started("x", 11);

    Activate activate = (Activate) plan(chunk, 0).proposal().orElseThrow();

    assertThat(activate.members().get(0).member()).isEqualTo(X);
  }

  @Test
  void seedThatRegisteredAgainIsNoSeed() {
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    servers.incarnations.put(id("x"), 2L);

    BeginReconfiguration again = (BeginReconfiguration) plan(chunk, 0).proposal().orElseThrow();

    assertThat(again.version()).isEqualTo(6);
    assertThat(again.seed()).isEmpty();
  }

  @Test
  void seedThatFailsAfterItsPromiseIsNotTakenForSlow() {
    sealed("x", 4, 10);
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(chunk, 6_000_000_000L).proposal()).isEmpty();

    reconfiguration.replies().damaged(id("x"));
    assertThat(plan(chunk, 6_000_000_000L).proposal().orElseThrow())
        .isInstanceOf(BeginReconfiguration.class);
  }

  @Test
  void seedThatFailsWhileOneTargetIsBehindIsReplaced() {
    sealed("x", 4, 10);
    sealed("y", 4, 10);
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y", "p");
    started("x", 11);
    started("y", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    reconfiguration.replies().damaged(id("x"));
    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(BeginReconfiguration.class);
  }

  @Test
  void learnerThatHasCaughtUpIsActivatedIfNoMemberCanReplaceTheFailedSeed() {
    servers.incarnations.put(id("a"), 1L);
    servers.incarnations.put(id("b"), 1L);
    sealed("x", 4, 10);
    sealed("a", 4, 10);
    ChunkEntry chunk = recovering(ReconfigurationReason.MEMBER_JOINS, "x", "a", "b");
    started("x", 11);
    started("a", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    reconfiguration.replies().damaged(id("x"));
    Activate activate = (Activate) plan(chunk, 0).proposal().orElseThrow();
    assertThat(activate.members()).map(Participant::member).contains(member("a"));
  }

  @Test
  void seedThatTurnsOutDamagedIsNoSeed() {
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    sealed("x", 4, 10, Certainty.DAMAGED, 0);

    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(BeginReconfiguration.class);
  }

  @Test
  void startOfAnEarlierIncarnationIsNotActivated() {
    ChunkEntry chunk = withoutLease(recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y"));
    started("x", 11);
    started("y", 11);
    servers.incarnations.put(id("y"), 2L);

    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(BeginReconfiguration.class);
  }

  @Test
  void earlySealNeedsNoGate() {
    ChunkEntry chunk = withLease(recovering(ReconfigurationReason.EARLY_SEAL, "x", "y"), "p", true);
    sealed("x", 4, 10);
    startedSealed("x", 11, 1000);
    startedSealed("y", 11, 1000);

    SealChunk seal = (SealChunk) plan(chunk, 0).proposal().orElseThrow();

    assertThat(seal.seal().lengthBytes()).isEqualTo(1000);
    assertThat(seal.members()).hasSize(2);
  }

  @Test
  void earlySealWaitsForTheGateWhereAnOverwriteIsNotCommitted() {
    ChunkEntry chunk = withLease(recovering(ReconfigurationReason.EARLY_SEAL, "x", "y"), "p", true);
    reconfiguration
        .replies()
        .sealed(
            id("x"),
            1,
            new SealAnswer(
                CHUNK, X.replica(), 5, 5, 4, 10, 8, 0, false, true, Certainty.CERTAIN, false));
    startedSealed("x", 11, 1000);
    startedSealed("y", 11, 1000);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(withoutLease(chunk), 0).proposal().orElseThrow()).isInstanceOf(SealChunk.class);
  }

  @Test
  void earlySealWaitsForTheOldLeaseIfANewLeaderHasNoAnswerFromTheSource() {
    // The leader before has named x, which may have an overwrite pending that never came to y.
    ChunkEntry chunk = withLease(recovering(ReconfigurationReason.EARLY_SEAL, "x", "y"), "p", true);
    sealed("y", 4, 9);
    startedSealed("x", 11, 1000);
    startedSealed("y", 11, 1000);

    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(withoutLease(chunk), 0).proposal().orElseThrow()).isInstanceOf(SealChunk.class);
  }

  @Test
  void historyThatEndsInASealEndsAnyChangeAsSealed() {
    ChunkEntry chunk = withoutLease(recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y"));
    sealed("x", 4, 10);
    startedSealed("x", 11, 1000);
    startedSealed("y", 11, 1000);

    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(SealChunk.class);
  }

  @Test
  void isolatedRecoverySourceIsSkippedEvenIfItHasAcceptedMore() {
    reconfiguration.replies().blame(id("x")); // so p said
    ChunkEntry chunk = recovering(ReconfigurationReason.MEMBER_FAILED, "p", "x", "y");
    started("p", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();
    assertThat(plan(chunk, 1_900_000_000L).proposal()).isEmpty();
    assertThat(plan(chunk, 2_000_000_000L).proposal().orElseThrow())
        .isInstanceOf(BeginReconfiguration.class);
    assertThat(reconfiguration.replies().blamed()).containsExactly(id("p"));

    reconfiguration = new Reconfiguration(5, Set.of(id("p")), 0);
    sealed("p", 5, 11);
    sealed("x", 4, 10);
    sealed("y", 4, 10);
    Seed next = recover(plan(begun(ReconfigurationReason.MEMBER_FAILED), 0)).seed();
    assertThat(next.server()).isNotEqualTo(id("p"));
  }

  @Test
  void sourceThatReportsAllTargetsUnreachableIsReplacedAtOnceButOnlyOnce() {
    reconfiguration.replies().blame(id("x"));
    ChunkEntry chunk = recovering(ReconfigurationReason.MEMBER_FAILED, "p", "x", "y");
    started("p", 11);
    reconfiguration.replies().targetFailed(id("p"), X, MemberFailure.UNREACHABLE);
    assertThat(plan(chunk, 0).proposal()).isEmpty();
    reconfiguration.replies().targetFailed(id("p"), Y, MemberFailure.UNREACHABLE);
    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(BeginReconfiguration.class);
    assertThat(reconfiguration.replies().blamed()).containsExactly(id("p"));

    reconfiguration = new Reconfiguration(5, reconfiguration, 0);
    started("x", 11);
    reconfiguration.replies().targetFailed(id("x"), Y, MemberFailure.UNREACHABLE);
    assertThat(plan(recovering(ReconfigurationReason.MEMBER_FAILED, "x", "y"), 0).proposal())
        .isEmpty();
  }

  @Test
  void emptyMemberIsRefilledFromAnUncertainSurvivorOnceAllHaveAnswered() {
    sealed("x", 4, 10, Certainty.UNCERTAIN, 5);
    sealed("p", 0, 0, Certainty.UNKNOWN_CHUNK, 0);
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0).proposal()).isEmpty();
    assertThat(reconfiguration.canRefill(P, servers)).isFalse();

    sealed("y", 4, 10, Certainty.DAMAGED, 0);
    assertThat(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0).proposal()).isEmpty();
    assertThat(List.of(P, X, Y))
        .filteredOn(member -> reconfiguration.canRefill(member, servers))
        .containsExactly(P);
    assertThat(reconfiguration.search().loneSeed()).isEmpty();
  }

  @Test
  void amongUncertainMembersTheOneThatHasMostSeedsThoughItIsBlamed() {
    reconfiguration.replies().blame(id("y"));
    sealed("x", 4, 10, Certainty.UNCERTAIN, 5);
    sealed("y", 4, 11, Certainty.UNCERTAIN, 5);
    sealed("p", 4, 9, Certainty.UNCERTAIN, 5);
    assertThat(
            recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 10 * PATIENCE)).seed().server())
        .isEqualTo(id("y"));
  }

  @Test
  @Tag("F47")
  void recoveryThatStandsStillBeginsAnewWithoutTheLaggard() {
    sealed("x", 4, 10);
    reconfiguration
        .replies()
        .blame(id("x")); // it was passed over already, and nobody else did better
    ChunkEntry chunk = recovering(ReconfigurationReason.PRIMARY_LOST, "x", "y");
    started("x", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    assertThat(plan(chunk, 6_000_000_000L).proposal()).as("only slow").isEmpty();
    servers.stalled.add(id("y"));
    assertThat(plan(chunk, 6_000_000_000L).proposal().orElseThrow())
        .isInstanceOf(BeginReconfiguration.class);
    assertThat(reconfiguration.replies().blamed()).contains(id("y"));
  }

  @Test
  void memberThatNeedsACopyDoesNotBlameTheSeed() {
    servers.suspects.add(id("y"));
    sealed("x", 4, 8, Certainty.UNCERTAIN, 5);
    ChunkEntry chunk = recovering(ReconfigurationReason.MEMBER_FAILED, "p", "x");
    started("p", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    reconfiguration.replies().targetFailed(id("p"), X, MemberFailure.NEEDS_COPY);

    // p and x are not two that can go on: known at once, and nobody's fault
    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(BeginReconfiguration.class);
    assertThat(reconfiguration.replies().blamed()).isEmpty();

    // the next version names no seed before there is a copy that can follow it
    reconfiguration = new Reconfiguration(5, reconfiguration, 0);
    sealed("p", 5, 11);
    sealed("x", 4, 8, Certainty.UNCERTAIN, 5);
    ChunkEntry next = begun(ReconfigurationReason.MEMBER_FAILED);
    assertThat(plan(next, 60_000_000_000L).proposal()).isEmpty();
    assertThat(reconfiguration.needsCopy(X)).isTrue();
    assertThat(reconfiguration.search().loneSeed()).contains(id("p"));

    servers.suspects.clear();
    sealed("y", 4, 10);
    RecoverReconfiguration recover = recover(plan(next, 60_000_000_000L));
    assertThat(recover.seed().server()).isEqualTo(id("p"));
    assertThat(recover.targets()).extracting(Participant::member).containsExactly(Y);
    assertThat(reconfiguration.search().loneSeed()).isEmpty();
  }

  @Test
  void whoNeedsACopyOfOneSeedMayFollowAnother() {
    sealed("x", 4, 8, Certainty.UNCERTAIN, 5);
    reconfiguration.replies().targetFailed(id("p"), X, MemberFailure.NEEDS_COPY);
    servers.suspects.add(id("p"));
    sealed("y", 4, 10);
    assertThat(reconfiguration.lacks(X, servers)).isTrue();

    RecoverReconfiguration recover = recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), 0));

    assertThat(recover.seed().server()).isEqualTo(id("y"));
    assertThat(recover.targets()).extracting(Participant::member).containsExactly(X);
    assertThat(reconfiguration.lacks(X, servers)).isFalse();

    servers.suspects.remove(id("p"));
    reconfiguration.replies().blame(id("y"));
    sealed("p", 4, 10);
    assertThat(recover(plan(begun(ReconfigurationReason.PRIMARY_LOST), PATIENCE)).seed().server())
        .isEqualTo(id("p"));
    assertThat(reconfiguration.lacks(X, servers)).isTrue();
  }

  @Test
  void copyThatHasTakenRecordsSinceIsTriedAgain() {
    sealed("x", 4, 8, Certainty.UNCERTAIN, 5);
    reconfiguration.replies().targetFailed(id("p"), X, MemberFailure.NEEDS_COPY);
    reconfiguration = new Reconfiguration(5, reconfiguration, 0);
    sealed("x", 4, 8, Certainty.UNCERTAIN, 5);
    assertThat(reconfiguration.needsCopy(X)).isTrue();

    sealed("x", 5, 12);

    assertThat(reconfiguration.needsCopy(X)).isFalse();
  }

  @Test
  void targetThatRefusesIsNotWaitedForOnceEnoughHaveStarted() {
    ChunkEntry chunk =
        withLease(recovering(ReconfigurationReason.MEMBER_FAILED, "p", "x", "y"), "p", false);
    started("p", 11);
    started("x", 11);
    assertThat(plan(chunk, 0).proposal()).isEmpty();

    reconfiguration.replies().targetFailed(id("p"), Y, MemberFailure.UNREACHABLE);

    assertThat(plan(chunk, 0).proposal().orElseThrow()).isInstanceOf(Activate.class);
  }

  // ------------------------------------------------------------------ the chunk

  private Plan plan(ChunkEntry chunk, long now) {
    return reconfiguration.plan(chunk, servers, TWO, now);
  }

  private static RecoverReconfiguration recover(Plan plan) {
    Operation operation = plan.proposal().orElseThrow();
    assertThat(operation).isInstanceOf(RecoverReconfiguration.class);
    return (RecoverReconfiguration) operation;
  }

  private void sealed(String server, long accepted, long serial) {
    sealed(server, accepted, serial, Certainty.CERTAIN, 0);
  }

  private void sealed(
      String server, long accepted, long serial, Certainty certainty, long committed) {
    reconfiguration
        .replies()
        .sealed(id(server), 1, answer(server, 5, accepted, serial, certainty, committed));
  }

  private static SealAnswer answer(
      String server,
      long version,
      long accepted,
      long serial,
      Certainty certainty,
      long committed) {
    return new SealAnswer(
        CHUNK,
        member(server).replica(),
        version,
        version,
        accepted,
        serial,
        committed,
        0,
        false,
        false,
        certainty,
        /* restarted= */ false);
  }

  private void started(String server, long serial) {
    reconfiguration
        .replies()
        .started(
            id(server),
            1,
            new VersionStarted(
                CHUNK, member(server).replica(), 5, id("x"), serial, 0, Optional.empty()));
  }

  private void startedSealed(String server, long serial, long length) {
    reconfiguration
        .replies()
        .started(
            id(server),
            1,
            new VersionStarted(
                CHUNK,
                member(server).replica(),
                5,
                id("x"),
                serial,
                length,
                Optional.of(new ChunkSeal(serial, length, 77))));
  }

  private static ChunkEntry begun(ReconfigurationReason reason) {
    return entry(
        new Pending(5, Step.BEGUN, reason, false, Optional.empty(), List.of(), 60),
        Optional.empty());
  }

  /** Nothing but the birth was active before. */
  private static ChunkEntry bornAndBegun(ReconfigurationReason reason) {
    ChunkEntry later = begun(reason);
    return new ChunkEntry(
        SPEC,
        0,
        5,
        new Configuration(1, Optional.of(id("p")), List.of(P, X, Y), 0),
        List.of(new Participant(P, 1), new Participant(X, 1), new Participant(Y, 1)),
        later.pending(),
        Optional.empty(),
        ChunkContent.OPEN,
        false,
        List.of(),
        OptionalLong.empty());
  }

  private static ChunkEntry recovering(
      ReconfigurationReason reason, String seed, String... targets) {
    List<Participant> participants =
        java.util.Arrays.stream(targets).map(name -> new Participant(member(name), 1)).toList();
    return entry(
        new Pending(
            5,
            Step.RECOVERING,
            reason,
            reason == ReconfigurationReason.EARLY_SEAL,
            Optional.of(new Seed(id(seed), 1)),
            participants,
            60),
        Optional.empty());
  }

  private ChunkEntry withLease(ChunkEntry chunk, String holder, boolean revoked) {
    return entry(
        chunk.pending().orElseThrow(),
        Optional.of(
            new Lease(servers.session(id(holder)).orElseThrow(), id(holder), 4, 50, revoked)));
  }

  private static ChunkEntry withoutLease(ChunkEntry chunk) {
    return entry(chunk.pending().orElseThrow(), Optional.empty());
  }

  private static ChunkEntry entry(Pending pending, Optional<Lease> lease) {
    return new ChunkEntry(
        SPEC,
        0,
        5,
        new Configuration(4, Optional.of(id("p")), List.of(P, X, Y), 3),
        List.of(),
        Optional.of(pending),
        lease,
        ChunkContent.OPEN,
        false,
        List.of(),
        OptionalLong.empty());
  }

  private static ServerId id(String name) {
    return new ServerId(name);
  }

  private static Member member(String name) {
    return new Member(id(name), new DiskId("disk-" + name), new ReplicaId(50));
  }

  /** Servers that are all there, unless a test says otherwise. */
  private static final class Known implements Reconfiguration.Servers {
    final Set<ServerId> stalled = new HashSet<>();
    final Map<ServerId, Long> incarnations = new TreeMap<>();
    final Set<ServerId> suspects = new TreeSet<>();
    final Set<ServerId> draining = new TreeSet<>();

    Known(String... names) {
      for (String name : names) {
        incarnations.put(id(name), 1L);
      }
    }

    @Override
    public Optional<SessionId> session(ServerId server) {
      return Optional.of(new SessionId(server.name().charAt(0)));
    }

    @Override
    public Optional<Long> incarnation(ServerId server) {
      return Optional.ofNullable(incarnations.get(server));
    }

    @Override
    public ServerStatus status(ServerId server) {
      FakeStatus status = new FakeStatus();
      status.silent = suspects.contains(server);
      status.draining = draining.contains(server);
      if (stalled.contains(server)) {
        status.disks = List.of(FakeStatus.STALLED);
      }
      return status.build();
    }

    @Override
    public int leases(ServerId server) {
      return 0;
    }

    @Override
    public ServerAddress address(ServerId server) {
      return new ServerAddress(server.name(), 9000);
    }
  }
}
