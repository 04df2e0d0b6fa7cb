package io.leasefs.chunkserver.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LiveSessionsTest {
  private final List<SessionAction> actions = new ArrayList<>();
  private final LiveSessions sessions = new LiveSessions(actions::add);

  @BeforeEach
  void takeAWholeList() {
    List<SessionId> all = ids(2, 4, 6, 10);
    long digest = all.stream().mapToLong(SessionChanges::digestOf).sum();
    sessions.apply(new SessionChanges(0, 10, all, List.of(), digest));
  }

  @Test
  void changesFromOneWatermarkMayOverlapAndArriveLate() {
    var first = new SessionChanges(10, 20, ids(10, 15), ids(4), digest(2, 6, 10, 15));
    sessions.apply(first);
    assertList(20, 2, 6, 10, 15);
    sessions.apply(new SessionChanges(10, 30, ids(25), ids(6, 4), digest(2, 25)));
    sessions.apply(first);
    assertList(30, 2, 25);
    assertThat(sessions.known()).isEqualTo(30);
  }

  @Test
  void endThatTheMasterHasForgottenLeadsToAWholeList() {
    sessions.apply(new SessionChanges(10, 20, ids(10), ids(4), digest(6, 10)));
    assertThat(sessions.known()).isZero();
    sessions.apply(new SessionChanges(0, 20, ids(6, 10), ids(), digest(6, 10)));
    assertList(20, 6, 10);
    assertThat(sessions.known()).isEqualTo(20);
  }

  @Test
  void changesOfALogThatHasLostAnEndAreNotTaken() {
    sessions.apply(new SessionChanges(10, 20, ids(), ids(), digest(2, 3, 4, 6)));
    assertList(10, 2, 4, 6, 10);
    assertThat(sessions.known()).isZero();
  }

  private void assertList(long watermark, long... live) {
    assertThat(actions.getLast()).isEqualTo(new SessionAction.SessionsDead(watermark, ids(live)));
  }

  private static List<SessionId> ids(long... values) {
    return LongStream.of(values).mapToObj(SessionId::new).toList();
  }

  private static long digest(long... values) {
    return ids(values).stream().mapToLong(SessionChanges::digestOf).sum();
  }
}
