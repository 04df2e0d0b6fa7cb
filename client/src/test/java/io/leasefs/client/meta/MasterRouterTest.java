package io.leasefs.client.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MasterRouterTest {
  private static final long SECOND = 1_000_000_000L;

  private final VirtualTime time = new VirtualTime();
  private final FakeNetwork network = new FakeNetwork();
  private final List<String> asked = new ArrayList<>();
  private final List<RequestId> ids = new ArrayList<>();
  private int greetings;
  private long forgetting = 7;
  private final Answering first = new Answering("m1");
  private final Answering second = new Answering("m2");
  private final MasterRouter router =
      new MasterRouter(
          List.of(new ServerAddress("m1", 9000), new ServerAddress("m2", 9000)),
          new ClientId(1, 2),
          new ClientEdges(time, time, () -> 0, network),
          RetryPolicy.DEFAULT,
          10 * SECOND);

  /** Fails as often as told, then answers; silent where told so. */
  private final class Answering extends FakeMaster {
    final String name;
    final ArrayDeque<LeaseFsException> failures = new ArrayDeque<>();
    boolean silent;

    Answering(String name) {
      this.name = name;
    }

    private CompletableFuture<FileStatus> answer() {
      asked.add(name);
      if (silent) {
        return new CompletableFuture<>();
      }
      LeaseFsException failure = failures.poll();
      return failure != null
          ? CompletableFuture.failedFuture(failure)
          : CompletableFuture.completedFuture(Layouts.status(0, 0, 0));
    }

    @Override
    public CompletableFuture<Greeting> greet(
        ClientId client, Locality locality, ClientDescription description) {
      greetings++;
      return CompletableFuture.completedFuture(greeting(forgetting, 1 << 20, 1));
    }

    @Override
    public CompletableFuture<FileStatus> stat(FilePath path) {
      return answer();
    }

    @Override
    public CompletableFuture<FileStatus> mkdir(
        RequestId id, FilePath path, boolean parents, int mode) {
      ids.add(id);
      return answer();
    }
  }

  @BeforeEach
  void connect() {
    network.masters.put("m1:9000", first);
    network.masters.put("m2:9000", second);
  }

  private static LeaseFsException failure(ErrorCode code) {
    return new LeaseFsException(code, code + " said the master");
  }

  private CompletableFuture<FileStatus> stat() {
    return router.ask("stat /file", master -> master.stat(Layouts.PATH));
  }

  private CompletableFuture<FileStatus> mkdir() {
    return router.change(
        "mkdir /file", (master, id) -> master.mkdir(id, Layouts.PATH, false, 0755));
  }

  @Test
  void aMasterThatSaysWhatAChangeWaitsForIsNotCalledSilent() {
    LeaseFsException waiting =
        new LeaseFsException(ErrorCode.TIMED_OUT, ErrorReason.WAITING_FOR_CHUNK, "is being copied");
    first.failures.addAll(Collections.nCopies(1000, waiting));
    second.failures.addAll(Collections.nCopies(1000, failure(ErrorCode.NOT_LEADER)));
    CompletableFuture<FileStatus> change = mkdir();
    time.pass(11 * SECOND);
    LeaseFsException failure = (LeaseFsException) change.handle((done, thrown) -> thrown).join();
    assertThat(failure.code()).isEqualTo(ErrorCode.TIMED_OUT);
    assertThat(failure).hasMessageContaining("is being copied");
    assertThat(MasterRouter.isUnanswered(failure)).isFalse();
  }

  @Test
  void aShorterLimitAppliesOnlyUntilTheFirstAnswer() {
    router.limitFirstContact(Duration.ofSeconds(2));
    first.silent = second.silent = true;
    CompletableFuture<FileStatus> early = stat();
    time.pass(3 * SECOND);
    assertThat(early.handle((done, thrown) -> thrown).getNow(null))
        .hasMessageContaining("within 2.0s");

    first.silent = second.silent = false;
    assertThat(stat()).isCompleted();
    first.silent = second.silent = true;
    CompletableFuture<FileStatus> later = stat();
    time.pass(9 * SECOND);
    assertThat(later).isNotDone();
  }

  @Test
  void anAnswerAfterTheAttemptsLimitEndsTheRequest() {
    List<CompletableFuture<String>> attempts = new ArrayList<>();
    CompletableFuture<String> result =
        router.ask(
            "stat /file",
            master -> {
              attempts.add(new CompletableFuture<>());
              return attempts.get(attempts.size() - 1);
            });
    time.pass(6 * SECOND);
    assertThat(attempts).hasSize(3);

    attempts.get(1).completeExceptionally(failure(ErrorCode.NOT_FOUND));
    attempts.get(0).complete("late");
    time.pass(10 * SECOND);

    assertThat(result).isCompletedWithValue("late");
    assertThat(attempts).hasSize(3);
  }

  @Test
  void slowStartOfTheClientDoesNotCountAgainstTheMaster() {
    first.silent = true;
    CompletableFuture<FileStatus> status =
        router.ask(
            "stat /file",
            master -> {
              if (asked.isEmpty()) {
                time.pass(20 * SECOND);
              }
              return master.stat(Layouts.PATH);
            });
    time.pass(3 * SECOND);
    assertThat(status).isCompleted();
  }

  @Test
  void anAttemptThatTimesOutAfterAnOutageIsRepeatedSoon() {
    MasterRouter single =
        new MasterRouter(
            List.of(new ServerAddress("m1", 9000)),
            new ClientId(1, 2),
            new ClientEdges(time, time, () -> 0, network),
            RetryPolicy.DEFAULT,
            30 * SECOND);
    first.failures.addAll(Collections.nCopies(8, failure(ErrorCode.UNREACHABLE)));
    CompletableFuture<FileStatus> answer =
        single.ask("stat /file", master -> master.stat(Layouts.PATH));
    assertThat(time.runUntil(first.failures::isEmpty, 5 * SECOND)).isTrue();
    first.silent = true;
    time.pass(SECOND - 1);
    assertThat(asked).as("quick failures lead to the longest pause").hasSize(8);
    assertThat(time.runUntil(() -> asked.size() == 9, SECOND)).isTrue();

    first.silent = false;
    time.pass(5 * SECOND + SECOND / 5);

    assertThat(answer).isCompleted();
  }

  @Test
  void theHintedLeaderIsAskedAtOnceAndFirstFromThenOn() {
    first.failures.add(new LeaseFsException(ErrorCode.NOT_LEADER, "not I", "m2:9000"));
    assertThat(stat()).isCompleted();
    assertThat(stat()).isCompleted();
    assertThat(asked).containsExactly("m1", "m2", "m2");
  }

  @Test
  void withoutAHintAllMastersAreAskedBeforeThereIsAPause() {
    first.failures.add(failure(ErrorCode.NOT_LEADER));
    assertThat(stat()).isCompleted();
    assertThat(asked).containsExactly("m1", "m2");

    second.failures.add(failure(ErrorCode.NOT_LEADER));
    first.failures.add(failure(ErrorCode.NOT_LEADER));
    CompletableFuture<FileStatus> answer = stat();
    assertThat(answer).isNotDone();
    assertThat(asked).containsExactly("m1", "m2", "m2", "m1");
    assertThat(time.runUntil(answer::isDone, SECOND)).isTrue();
    assertThat(asked).containsExactly("m1", "m2", "m2", "m1", "m2");
  }

  @Test
  void afterAPauseForAnotherFailureAllMastersAreAskedBeforeTheNext() {
    first.failures.add(failure(ErrorCode.NOT_LEADER));
    second.failures.add(failure(ErrorCode.UNREACHABLE));
    first.failures.add(failure(ErrorCode.NOT_LEADER));
    CompletableFuture<FileStatus> answer = stat();
    assertThat(time.runUntil(() -> asked.size() > 2, SECOND)).isTrue();
    assertThat(answer).isCompleted();
  }

  @Test
  void busyAfterAnAttemptWithoutReplyIsNotADefiniteFailure() {
    first.failures.add(failure(ErrorCode.TIMED_OUT));
    second.failures.addAll(Collections.nCopies(1000, failure(ErrorCode.BUSY)));

    assertThat(codeOf(mkdir())).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    assertThat(codeOf(mkdir())).as("every attempt was refused").isEqualTo(ErrorCode.BUSY);
  }

  @Test
  void closingTheClientDuringAChangeLeavesItsOutcomeUnknown() {
    first.silent = true;
    CompletableFuture<FileStatus> underWay = mkdir();
    router.close();

    assertThat(codeOf(underWay)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    assertThat(codeOf(mkdir())).as("never sent").isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  private ErrorCode codeOf(CompletableFuture<?> failing) {
    assertThat(time.runUntil(failing::isDone, 20 * SECOND)).isTrue();
    return failing.handle((value, failure) -> Futures.failureOf(failure).code()).join();
  }

  @Test
  void aChangeKeepsItsIdThroughAllAttempts() {
    first.failures.add(failure(ErrorCode.UNREACHABLE));
    second.failures.add(failure(ErrorCode.STARTING));
    first.failures.add(failure(ErrorCode.OUTCOME_UNKNOWN));
    CompletableFuture<FileStatus> answer = mkdir();
    assertThat(time.runUntil(answer::isDone, 5 * SECOND)).isTrue();
    assertThat(answer).isCompleted();
    assertThat(ids).hasSize(4);
    assertThat(ids.stream().distinct()).hasSize(1);
    assertThat(asked).containsExactly("m1", "m2", "m1", "m2");
  }

  @Test
  void aChangeNamesTheForgettingThatTheGreetingTold() {
    assertThat(mkdir()).isCompleted();
    forgetting = 9;
    assertThat(mkdir()).isCompleted();
    assertThat(ids).extracting(RequestId::newestForgetting).containsExactly(7L, 7L);
    assertThat(greetings).isEqualTo(1);
  }

  @Test
  void aClientThatMayBeForgottenGreetsAgainAndItsFreshRequestIsMadeOnce() {
    assertThat(mkdir()).isCompleted();
    forgetting = 9;
    first.failures.add(failure(ErrorCode.UNKNOWN_SESSION));
    assertThat(mkdir()).isCompleted();
    assertThat(greetings).isEqualTo(2);
    assertThat(ids).extracting(RequestId::newestForgetting).containsExactly(7L, 7L, 9L);
    assertThat(ids).extracting(RequestId::sequence).containsExactly(1L, 2L, 3L);

    first.failures.add(failure(ErrorCode.UNKNOWN_SESSION));
    first.failures.add(failure(ErrorCode.UNKNOWN_SESSION));
    assertThat(mkdir()).isCompletedExceptionally();
    assertThat(greetings).as("no more than once a request").isEqualTo(3);
  }

  @Test
  void aRequestOfUnknownFateIsNotMadeAnewWhereTheClientMayBeForgotten() {
    first.failures.add(failure(ErrorCode.OUTCOME_UNKNOWN));
    second.failures.add(failure(ErrorCode.UNKNOWN_SESSION));
    CompletableFuture<FileStatus> answer = mkdir();
    assertThat(time.runUntil(answer::isDone, 5 * SECOND)).isTrue();
    assertThat(answer).isCompletedExceptionally();
    assertThat(ids.stream().distinct()).hasSize(1);
  }

  @Test
  void theFloorIsTheLowestChangeStillAwaited() {
    first.silent = true;
    CompletableFuture<FileStatus> slow = mkdir();
    first.silent = false;
    assertThat(mkdir()).isCompleted();
    assertThat(ids.get(1).sequence()).isEqualTo(2);
    assertThat(ids.get(1).floor()).isEqualTo(1);
    assertThat(time.runUntil(slow::isDone, 9 * SECOND)).isTrue();
    assertThat(mkdir()).isCompleted();
    assertThat(ids.get(ids.size() - 1).floor()).isEqualTo(3);
  }

  @Test
  void changesBeyondTheMastersMemoryWait() {
    first.silent = true;
    CompletableFuture<FileStatus> slow = mkdir();
    first.silent = false;
    List<CompletableFuture<FileStatus>> others = new ArrayList<>();
    for (int i = 0; i < RequestIds.WINDOW + 5; i++) {
      others.add(mkdir());
    }
    assertThat(others.get(RequestIds.WINDOW - 2)).isCompleted();
    assertThat(others.get(RequestIds.WINDOW - 1)).isNotDone();
    assertThat(time.runUntil(slow::isDone, 9 * SECOND)).isTrue();
    assertThat(others).allMatch(CompletableFuture::isDone);
  }

  private List<CompletableFuture<FileStatus>> mkdirsWithSilentMasters(int count) {
    first.silent = true;
    second.silent = true;
    List<CompletableFuture<FileStatus>> changes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      changes.add(mkdir());
    }
    return changes;
  }

  @Test
  void queuedChangesDoNotEachWaitForTheTimeoutOfSilentMasters() {
    var changes = mkdirsWithSilentMasters(20_000);
    time.pass(9 * SECOND);
    assertThat(changes.stream().filter(CompletableFuture::isDone).count()).isZero();

    time.pass(11 * SECOND);
    assertThat(changes.stream().filter(change -> !change.isCompletedExceptionally()).count())
        .isZero();
    LeaseFsException last =
        changes.get(19_999).handle((done, failure) -> Futures.failureOf(failure)).join();
    assertThat(last.code()).isEqualTo(ErrorCode.TIMED_OUT);
    assertThat(last).matches(MasterRouter::isUnanswered).hasMessageContaining("not sent");

    first.silent = false;
    second.silent = false;
    assertThat(mkdir()).isCompleted();
  }

  @Test
  void queuedChangesAreSentIfAMasterHasAnsweredAnythingMeanwhile() {
    var changes = mkdirsWithSilentMasters(3 * RequestIds.WINDOW);
    for (int i = 0; i < 5; i++) {
      time.pass(5 * SECOND);
      assertThat(
              router.ask(
                  "greet",
                  master ->
                      master.greet(router.client(), Locality.UNKNOWN, ClientDescription.UNKNOWN)))
          .isCompleted();
    }
    first.silent = false;
    second.silent = false;
    time.pass(10 * SECOND);
    assertThat(changes.get(changes.size() - 1)).isCompleted();
  }

  private void statsWithSilentMasters(int count) {
    first.silent = true;
    second.silent = true;
    for (int i = 0; i < count; i++) {
      Futures.ignore(stat());
    }
  }

  private void answerOtherRequestsFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      assertThat(
              router.ask(
                  "greet",
                  master ->
                      master.greet(router.client(), Locality.UNKNOWN, ClientDescription.UNKNOWN)))
          .isCompleted();
      time.pass(SECOND);
    }
  }

  @Test
  void manyRequestsAreNotSentAgainUntilHalfTheTimeoutWhileTheMasterAnswersOthers() {
    statsWithSilentMasters(200);
    answerOtherRequestsFor(4);
    assertThat(asked).hasSize(200);

    answerOtherRequestsFor(1);
    assertThat(asked).hasSize(400);
  }

  @Test
  void manyRequestsLeaveAMasterThatAnswersNothing() {
    statsWithSilentMasters(200);
    time.pass(2 * SECOND);

    assertThat(Collections.frequency(asked, "m2")).isEqualTo(200);
  }

  @Test
  void pollsSlowDownOnlyWhileManyRequestsAreUnderWay() {
    statsWithSilentMasters(640);
    assertThat(router.pollNanos(SECOND / 10)).isEqualTo(SECOND);
    assertThat(router.pollNanos(SECOND)).isEqualTo(10 * SECOND / 4);

    for (int i = 0; i < RequestIds.WINDOW; i++) {
      stat().cancel(false);
      assertThatThrownBy(() ->
              router.ask(
                  "bug",
                  master -> {
                    throw new IllegalStateException();
                  }))
          .isInstanceOf(IllegalStateException.class);
    }
    time.pass(11 * SECOND);
    assertThat(router.hasManyRequests()).isFalse();
    assertThat(router.pollNanos(SECOND)).isEqualTo(SECOND);
  }

  @Test
  void closingFailsEveryChangeOfALongQueue() {
    var changes = mkdirsWithSilentMasters(20_000);
    router.close();
    time.pass(5 * SECOND);
    assertThat(changes.stream().filter(change -> !change.isCompletedExceptionally()).count())
        .isZero();
  }

  @Test
  void finalErrorsAreToldAtOnce() {
    first.failures.add(failure(ErrorCode.ALREADY_EXISTS));
    assertThatThrownBy(() -> mkdir().join())
        .hasCauseInstanceOf(LeaseFsException.class)
        .hasMessageContaining("ALREADY_EXISTS");
    assertThat(asked).hasSize(1);
  }

  @Test
  void lackOfSpaceIsToldAtOnce() {
    first.failures.add(failure(ErrorCode.NO_SPACE));
    assertThat(mkdir()).isCompletedExceptionally();
    assertThat(asked).hasSize(1);
  }

  @Test
  void lackOfServersIsAskedForAgainABoundedNumberOfTimes() {
    for (int i = 0; i < 20; i++) {
      first.failures.add(failure(ErrorCode.TOO_FEW_SERVERS));
    }
    CompletableFuture<FileStatus> answer = mkdir();
    assertThat(time.runUntil(answer::isDone, 10 * SECOND)).isTrue();
    assertThat(answer).isCompletedExceptionally();
    assertThat(asked).hasSize(1 + RetryPolicy.DEFAULT.maxBackOffs());
  }

  @Test
  void aSilentMasterIsLeftForTheNextOne() {
    first.silent = true;
    CompletableFuture<FileStatus> answer = stat();
    assertThat(time.runUntil(answer::isDone, 6 * SECOND)).isTrue();
    assertThat(asked).containsExactly("m1", "m2");
  }

  @Test
  void whenTimeIsUpTheMessageSaysWhatItWaitedFor() {
    network.masters.clear();
    CompletableFuture<FileStatus> answer = stat();
    assertThat(time.runUntil(answer::isDone, 11 * SECOND)).isTrue();
    assertThatThrownBy(answer::join)
        .cause()
        .hasMessageContaining("stat /file: no answer from master m")
        .hasFieldOrPropertyWithValue("reason", ErrorReason.MASTER_UNANSWERED)
        .hasMessageContaining("within 10.0s")
        .hasMessageContaining("nobody there")
        .extracting(failure -> ((LeaseFsException) failure).code())
        .isEqualTo(ErrorCode.UNREACHABLE);
  }

  @Test
  void aNewLeaderIsFoundSoonAfterALongElection() {
    for (int i = 0; i < 20; i++) {
      first.failures.add(failure(ErrorCode.UNREACHABLE));
      second.failures.add(failure(ErrorCode.NOT_LEADER));
    }
    first.failures.add(failure(ErrorCode.TOO_FEW_SERVERS)); // its chunkservers are still connecting
    CompletableFuture<FileStatus> answer = stat();
    time.runUntil(answer::isDone, 4 * SECOND);
    assertThat(answer).isCompleted();
  }

  /** The second listed master and an unlisted one are the group. */
  private void learnOfAThirdMaster() {
    network.masters.put("m3:9000", new Answering("m3"));
    router.learn(List.of(new ServerAddress("m2", 9000), new ServerAddress("m3", 9000)));
  }

  @Test
  void anUnlistedMasterIsAskedWhenAllListedOnesAreDown() {
    MasterRouter child = router.forSpareClient();
    learnOfAThirdMaster();
    first.silent = true;
    second.failures.add(failure(ErrorCode.UNREACHABLE));
    CompletableFuture<FileStatus> answer = child.ask("stat", master -> master.stat(Layouts.PATH));
    time.runUntil(answer::isDone, 3 * SECOND);
    assertThat(answer).isCompleted();
    assertThat(asked).containsExactly("m1", "m2", "m3");
  }

  @Test
  void anUnlistedMasterIsNotAskedDuringAnElection() {
    learnOfAThirdMaster();
    for (int round = 0; round < 3; round++) {
      first.failures.add(failure(ErrorCode.UNREACHABLE));
      second.failures.add(failure(ErrorCode.NOT_LEADER));
    }
    CompletableFuture<FileStatus> answer = stat();
    time.runUntil(answer::isDone, 5 * SECOND);
    assertThat(answer).isCompleted();
    assertThat(asked).hasSize(7).doesNotContain("m3");
  }

  @Test
  void aSilentUnlistedMasterIsSoonLeftForTheListedOnes() {
    learnOfAThirdMaster();
    ((Answering) network.masters.get("m3:9000")).silent = true;
    first.failures.add(failure(ErrorCode.UNREACHABLE));
    second.failures.add(failure(ErrorCode.UNREACHABLE));
    CompletableFuture<FileStatus> answer = stat();
    time.runUntil(answer::isDone, 3 * SECOND);
    assertThat(answer).isCompleted();
    assertThat(asked).containsExactly("m1", "m2", "m3", "m1");
  }

  @Test
  void anUnreachableHintDoesNotHideAListedMaster() {
    Answering hidden = new Answering("private");
    hidden.failures.add(failure(ErrorCode.UNREACHABLE));
    network.masters.put("private:9000", hidden);
    first.failures.add(new LeaseFsException(ErrorCode.NOT_LEADER, "follower", "private:9000"));
    CompletableFuture<FileStatus> answer = stat();
    time.runUntil(answer::isDone, SECOND);
    assertThat(answer).isCompleted();
    assertThat(asked).containsExactly("m1", "private", "m2");
  }
}
