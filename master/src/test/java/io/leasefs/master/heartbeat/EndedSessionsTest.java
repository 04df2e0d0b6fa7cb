package io.leasefs.master.heartbeat;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.term.StateReads;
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

  private final EndedSessions ended = new EndedSessions(reads);

  private void beginSession() {
    entries++;
    RequestId id = new RequestId(new ClientId(0, entries), 1, 1, 0);
    FilePath path = FilePath.parse("/" + entries);
    var _ =
        state.apply(
            entries,
            1,
            new Operation.ChangePath(
                new ClientCall(id, 1, 0), path, new PathChange.Mkdir(false, 0755), 0));
  }

  private SessionId endOldest() {
    SessionId oldest = state.read(StateView::sessions).getFirst().session();
    var _ = state.apply(++entries, 1, new Operation.EndSessions(1, List.of(oldest), 0));
    return oldest;
  }

  private void beginSessions(int count) {
    for (int i = 0; i < count; i++) {
      beginSession();
    }
  }

  @Test
  void sessionThatBeginsWhileOthersExpireIsNotReportedAsDead() {
    beginSession();

    endOldest();
    SessionChanges notice = ended.since(0, 0).orElseThrow();

    assertThat(entries).isGreaterThan(1);
    List<SessionId> alive =
        state.read(view -> view.sessions()).stream().map(SessionEntry::session).toList();
    assertThat(notice.watermark()).isPositive();
    for (SessionId session : alive) {
      assertThat(session.value() > notice.watermark() || notice.begun().contains(session))
          .as("%s is told to live", session)
          .isTrue();
    }
  }

  @Test
  void changesAreSentOnlyAfterASessionHasEnded() {
    beginSession();
    endOldest();
    long known = ended.since(0, 0).orElseThrow().watermark();
    assertThat(ended.since(known, 0)).isEmpty();
    endOldest();
    assertThat(ended.since(known, 0).orElseThrow().watermark()).isGreaterThan(known);
  }

  @Test
  void newLeaderSendsOnlyWhatHasChangedAmongManySessions() {
    beginSessions(20_001);
    endOldest();
    SessionChanges whole = ended.since(0, 0).orElseThrow();
    assertThat(whole.begun()).hasSize(20_000);
    SessionId gone = endOldest();

    SessionChanges next = new EndedSessions(reads).since(whole.watermark(), 0).orElseThrow();

    assertThat(next.ended()).containsExactly(gone);
    assertThat(next.begun()).hasSize(1);
    assertThat(next.digest() - whole.digest())
        .isEqualTo(
            SessionChanges.digestOf(next.begun().getFirst()) - SessionChanges.digestOf(gone));
    assertThat(ended.since(next.watermark(), 0)).isEmpty();
  }

  @Test
  void longListsForManyServersAreSpreadOverTime() {
    beginSessions(1_000);
    endOldest();
    for (int server = 0; server < 200; server++) {
      var _ = ended.since(0, 0);
    }
    assertThat(ended.since(0, 0)).isEmpty();
    assertThat(ended.since(0, 10_000_000)).isPresent();
  }
}
