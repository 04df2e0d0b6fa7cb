package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.SessionEntry;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class EndedSessionsTest {

  private final ReplicatedState state = new ReplicatedState();
  private long entries;

  /** Entries are applied by another thread: here between any two looks at the state. */
  private final StateReads reads =
      new StateReads() {
        @Override
        public <T> T read(Function<StateView, T> function) {
          T answer = state.read(function);
          beginSession();
          return answer;
        }
      };

  private final EndedSessions ended = new EndedSessions(reads, 100);

  private void beginSession() {
    entries++;
    RequestId id = new RequestId(new ClientId(0, entries), 1, 1, 0);
    FilePath path = FilePath.parse("/" + entries);
    var _ =
        state.apply(
            entries,
            1,
            new Operation.ChangePath(
                new ClientCall(id, 1), path, new PathChange.Mkdir(false, 0755), 0));
  }

  @Test
  void sessionThatBeginsWhileOthersExpireIsNotReportedAsDead() {
    beginSession();

    ended.refresh();
    EndedSessions.Notice notice = ended.since(0, 0);

    assertThat(entries).isGreaterThan(1);
    List<SessionId> alive =
        state.read(view -> view.sessions()).stream().map(SessionEntry::session).toList();
    assertThat(notice.watermark()).isPositive();
    for (SessionId session : alive) {
      assertThat(session.value() > notice.watermark() || notice.living().contains(session))
          .as("%s is told to live", session)
          .isTrue();
    }
  }

  @Test
  void noticeIsSentOnceAndRenewedAtMostOncePerInterval() {
    beginSession();
    ended.refresh();
    long known = ended.since(0, 0).watermark();
    ended.refresh();
    assertThat(ended.since(known, 99)).isEqualTo(EndedSessions.Notice.NONE);
    assertThat(ended.since(known, 100).watermark()).isGreaterThan(known);
  }

  @Test
  void watermarkStopsAtTheFirstLiveSessionThatDoesNotFit() {
    while (entries < EndedSessions.MAX_LIVE_SESSIONS + 5) {
      beginSession();
    }
    ended.refresh();
    EndedSessions.Notice notice = ended.since(0, 0);
    List<SessionId> below =
        state.read(StateView::sessions).stream()
            .map(SessionEntry::session)
            .filter(session -> session.value() < notice.watermark())
            .toList();
    assertThat(notice.living()).hasSize(EndedSessions.MAX_LIVE_SESSIONS).isEqualTo(below);
  }
}
