package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.pipeline.FlightBudget;
import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.pipeline.PeerInbox;
import io.leasefs.chunkserver.pipeline.Peers;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.FailureDetector;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PeersTest {
  private final VirtualTime time = new VirtualTime();
  private final List<Object> reported = new ArrayList<>();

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
        public void undeliverable(ServerId peer, ChunkHandle chunk) {
          reported.add(chunk);
        }
      };

  @Test
  void droppedMessageIsReportedOnlyToItsOwnReplica() {
    ServerId self = new ServerId("cs1");
    PeerConnector network = new TestNetwork(Map.of(), new TestPayloads()).from(self);
    Peers peers =
        new Peers(
            self,
            network,
            new FailureDetector(time, Optional.of(self)),
            time,
            time,
            inbox,
            new FlightBudget(1),
            new PayloadReferences(_ -> {}),
            1);
    ChunkHandle chunk = new ChunkHandle(7);

    peers.send(new ServerId("unknown"), new PeerMessage.Committed(chunk, 1, 0));
    time.pass(1);

    assertThat(reported).containsExactly(chunk);
  }
}
