package io.leasefs.client.meta;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.client.fake.FakeNetwork;
import io.leasefs.client.fake.Layouts;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AnnouncerTest {
  private static final long SECOND = 1_000_000_000L;

  private final VirtualTime time = new VirtualTime();
  private final FakeNetwork network = new FakeNetwork();
  private final ClientEdges edges = new ClientEdges(time, time, () -> 0, network);
  private final MasterRouter router =
      new MasterRouter(
          List.of(new ServerAddress("m1", 9000), new ServerAddress("m2", 9000)),
          new ClientId(1, 2),
          edges,
          RetryPolicy.DEFAULT,
          10 * SECOND);
  private final Announcer announcer = Announcer.of(edges, router);
  private final List<String> heard = new ArrayList<>();
  private String leader = "m1";
  private CompletableFuture<AnnounceResponse> answer =
      completedFuture(AnnounceResponse.newBuilder().setIntervalNanos(40 * SECOND).build());

  private final class Member extends FakeMaster {
    private final String name;

    Member(String name) {
      this.name = name;
    }

    @Override
    public CompletableFuture<FileStatus> stat(FilePath path) {
      return name.equals(leader) ? completedFuture(Layouts.status(0, 0, 0)) : notLeader();
    }

    @Override
    public CompletableFuture<AnnounceResponse> announce(AnnounceRequest announcement) {
      if (!name.equals(leader)) {
        return notLeader();
      }
      heard.add(name + (announcement.getClosing() ? " closing" : ""));
      return answer;
    }
  }

  private static <T> CompletableFuture<T> notLeader() {
    return failedFuture(new LeaseFsException(ErrorCode.NOT_LEADER, "not the leader"));
  }

  @BeforeEach
  void connect() {
    network.masters.put("m1:9000", new Member("m1"));
    network.masters.put("m2:9000", new Member("m2"));
  }

  private void statAndWait(long seconds) {
    var request = router.ask("stat", master -> master.stat(FilePath.ROOT));
    time.pass(seconds * SECOND);
    assertThat(request).isCompleted();
  }

  @Test
  void anUnusedClientAndAShortCommandSendNothing() {
    time.pass(60 * SECOND);
    statAndWait(1);
    assertThat(announcer.close()).isCompleted();
    time.pass(60 * SECOND);
    assertThat(heard).isEmpty();
  }

  @Test
  void aLastingClientRepeatsAsTheLeaderAsksUntilItCloses() {
    statAndWait(3);
    statAndWait(38);
    assertThat(heard).containsExactly("m1");
    time.pass(2 * SECOND);
    assertThat(announcer.close()).isCompleted();
    time.pass(100 * SECOND);
    assertThat(heard).containsExactly("m1", "m1", "m1 closing");
  }

  @Test
  void aNewLeaderIsToldSoonAfterARequestHasFoundIt() {
    statAndWait(3);
    leader = "m2";
    statAndWait(3);
    assertThat(heard).containsExactly("m1", "m2");
  }

  @Test
  void anIdleClientFindsTheNewLeaderByItself() {
    statAndWait(3);
    leader = "m2";
    time.pass(40 * SECOND);
    assertThat(announcer.close()).isCompleted();
    assertThat(heard).containsExactly("m1", "m2", "m2 closing");
  }

  @Test
  void refusedAnnouncementIsRepeatedRarely() {
    answer = failedFuture(LeaseFsException.invalid("refused"));
    statAndWait(40);
    assertThat(announcer.close()).isCompleted();
    assertThat(heard).containsExactly("m1", "m1");
  }

  @Test
  void anIdleClientLearnsOfItsEvictionAndCanStillRead() {
    statAndWait(3);
    assertThat(router.unusable()).isNotDone();
    answer =
        failedFuture(new LeaseFsException(ErrorCode.FENCED, ErrorReason.CLIENT_EVICTED, "evicted"));
    time.pass(40 * SECOND);
    assertThat(router.unusable())
        .isCompletedWithValueMatching(why -> why.code() == ErrorCode.FENCED);
    statAndWait(1);
  }

  @Test
  void noRequestGoesToAnotherClusterOnceItHasAnswered() {
    // The empty id is that of a master of release 0.7.
    for (String cluster : List.of("one", "", "one", "two")) {
      assertThat(router.unusable()).isNotDone();
      answer =
          completedFuture(
              AnnounceResponse.newBuilder()
                  .setIntervalNanos(40 * SECOND)
                  .setClusterId(cluster)
                  .build());
      statAndWait(40);
    }
    assertThat(router.unusable()).isDone();
    var request = router.forSpareClient().ask("stat", master -> master.stat(FilePath.ROOT));
    time.pass(SECOND);
    assertThat(request)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("m1:9000 belongs to cluster two, not one");
  }

  @Test
  void closingDoesNotWaitForASilentLeader() {
    statAndWait(3);
    answer = new CompletableFuture<>();
    CompletableFuture<?> closed = announcer.close();
    time.pass(Announcer.CLOSING_NANOS);
    assertThat(closed).isCompleted();
  }
}
