package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.pipeline.PeerInbox;
import io.leasefs.chunkserver.pipeline.Peers;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.FailureDetector;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeersTest {
  private final VirtualTime time = new VirtualTime();
  private final List<Object> reported = new ArrayList<>();
  private final List<RecordingStream> open = new ArrayList<>();
  private int replicas;

  private final PeerInbox inbox =
      new PeerInbox() {
        @Override
        public void message(ServerId from, PeerMessage message) {
          reported.add(message);
        }

        @Override
        public void broken(ServerId peer, String why) {
          reported.add(peer);
        }

        @Override
        public int replicas() {
          return replicas;
        }

        @Override
        public void undeliverable(ServerId peer, ChunkHandle chunk) {
          reported.add(chunk);
        }
      };

  private final ChunkHandle chunk = new ChunkHandle(7);
  private final Peers peers =
      new Peers(
          server(0),
          (_, _) -> remote(),
          new FailureDetector(time, Optional.of(server(0))),
          time,
          time,
          inbox,
          new FlightBudget(1),
          new PayloadReferences(_ -> {}, () -> {}),
          1 << 20);

  @Test
  void droppedMessageIsReportedOnlyToItsOwnReplica() {
    peers.send(new ServerId("unknown"), new PeerMessage.Committed(chunk, 1, 0));
    time.pass(1);

    assertThat(reported).containsExactly(chunk);
  }

  @Test
  void streamCarriesOnlyTheAddressesOfItsChainsAndRepeatsThemAfterAChange() {
    IntStream.range(0, 1_000).forEach(number -> learn(number, 1));
    List<Member> chain =
        IntStream.range(0, 3)
            .mapToObj(number -> new Member(server(number), new DiskId("disk"), new ReplicaId(1)))
            .toList();
    PeerMessage query = new PeerMessage.PromiseQuery(chunk, 1, 1, chain);

    peers.send(server(1), query);
    peers.send(server(1), query);
    learn(2, 2);
    peers.send(server(1), query);

    assertThat(open.getFirst().introductions)
        .containsExactly(
            Set.of(server(0)),
            Set.of(server(1), server(2)),
            Set.of(server(0), server(1), server(2)));
  }

  @Test
  void idleStreamsStayOpenOnlyWhileThereAreFewPeers() {
    useOnceAndWait(10);
    assertThat(open).hasSize(10);
    useOnceAndWait(1_000);
    assertThat(open).hasSizeLessThanOrEqualTo(64);
  }

  @Test
  void workingStreamIsReopenedAtOnceAfterAResetButNotTwiceInARow() {
    PeerMessage message = new PeerMessage.Committed(chunk, 1, 0);
    learn(1, 1);
    peers.send(server(1), message);
    time.pass(100);

    answerResetAndSend(message);
    assertThat(open).hasSize(1);

    answerResetAndSend(message);
    assertThat(open).isEmpty();
  }

  @Test
  void serverWithManyReplicasTriesADeadPeerLessOften() {
    learn(1, 1);
    assertThat(refusedConnections(10_000)).isEqualTo(100);

    replicas = 1_100;
    assertThat(refusedConnections(10_000)).isEqualTo(5);
  }

  @Test
  void deadPeerIsTriedSoonOnceTheMasterNamesIt() {
    replicas = 1_100;
    learn(1, 1);
    assertThat(refusedConnections(500)).isEqualTo(2);

    learn(1, 1);
    assertThat(refusedConnections(10)).isOne();
  }

  /** Keeps sending to a peer that refuses every connection. */
  private int refusedConnections(int millis) {
    int connections = 0;
    for (int passed = 0; passed < millis; passed += 10) {
      peers.send(server(1), new PeerMessage.Committed(chunk, 1, 0));
      if (!open.isEmpty()) {
        connections++;
        open.removeFirst().broken.accept("refused");
      }
      time.pass(10);
    }
    return connections;
  }

  private void answerResetAndSend(PeerMessage message) {
    RecordingStream stream = open.removeFirst();
    stream.answers.accept(message);
    stream.broken.accept("reset");
    peers.send(server(1), message);
  }

  private void useOnceAndWait(int servers) {
    for (int number = 1; number <= servers; number++) {
      learn(number, 1);
      peers.send(server(number), new PeerMessage.Committed(chunk, 1, 0));
    }
    for (int second = 0; second < 20; second++) {
      peers.closeIdle();
    }
  }

  private void learn(int number, int port) {
    peers.learn(Map.of(server(number), new ServerAddress("cs" + number, port)));
  }

  private static ServerId server(int number) {
    return new ServerId("cs" + number);
  }

  private ChunkApi remote() {
    return (ChunkApi)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ChunkApi.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "peer" -> {
                    open.add(new RecordingStream(arguments));
                    yield open.getLast();
                  }
                  case "receivedBytes" -> 0L;
                  default -> new CompletableFuture<>();
                });
  }

  private final class RecordingStream implements ChunkApi.PeerStream {
    final List<Set<ServerId>> introductions = new ArrayList<>();
    final Consumer<PeerMessage> answers;
    final Consumer<String> broken;

    @SuppressWarnings("unchecked") // the arguments of ChunkApi.peer
    RecordingStream(Object[] arguments) {
      answers = (Consumer<PeerMessage>) arguments[0];
      broken = (Consumer<String>) arguments[1];
    }

    @Override
    public void introduce(ServerId from, Map<ServerId, ServerAddress> listening) {
      introductions.add(listening.keySet());
    }

    @Override
    public void send(PeerMessage message) {}

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onReady(Runnable task) {}

    @Override
    public void close() {
      open.remove(this);
    }
  }
}
