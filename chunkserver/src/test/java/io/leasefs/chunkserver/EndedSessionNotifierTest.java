package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.ReplicaEvent.SessionsDead;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class EndedSessionNotifierTest {
  private static final Member SELF =
      new Member(new ServerId("cs1"), new DiskId("disk"), new ReplicaId(1));
  private static final LeaseGrant GRANT =
      new LeaseGrant(
          new ChunkSpec(new ChunkHandle(1), new FileId(2), 1 << 20, Durability.REPLICATED),
          3,
          new Configuration(1, Optional.of(SELF.server()), List.of(SELF), 0),
          Map.of(),
          0,
          0);

  private final VirtualTime time = new VirtualTime();
  private final EndedSessionNotifier notifier =
      new EndedSessionNotifier(time, 1_000_000_000, (_, _) -> {});

  @Test
  void chunkThatWasNotLeasedLearnsWithItsGrantWhatToForget() {
    notifier.sessionsEnded(10, List.of());
    time.pass(900);
    assertThat(notifier.leaseGranted(GRANT)).doesNotContain(new SessionsDead(10, List.of(), true));

    time.pass(200);

    assertThat(notifier.leaseGranted(GRANT)).contains(new SessionsDead(10, List.of(), true));
  }

  @Test
  void sessionThatEndsBelowTheWatermarkIsForgottenAfterItsOwnDelay() {
    List<SessionId> living = List.of(new SessionId(4));
    notifier.sessionsEnded(10, living);
    time.pass(500);
    notifier.sessionsEnded(10, List.of());

    time.pass(600);
    assertThat(notifier.leaseGranted(GRANT)).contains(new SessionsDead(10, living, true));
    time.pass(1_000);
    assertThat(notifier.leaseGranted(GRANT)).contains(new SessionsDead(10, List.of(), true));
  }

  @Test
  void forgettingStopsAtTheFirstLiveSessionThatDoesNotFit() {
    int limit = EndedSessionNotifier.MAX_EXCEPTIONS;
    List<SessionId> living = LongStream.range(1, limit + 5).mapToObj(SessionId::new).toList();
    notifier.sessionsEnded(2L * limit, living);
    time.pass(1_100);

    assertThat(notifier.leaseGranted(GRANT))
        .containsExactly(
            new SessionsDead(2L * limit, living, false),
            new SessionsDead(limit + 1, living.subList(0, limit), true));
  }
}
