package io.leasefs.chunkserver.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InboundStreamsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(7);
  private static final ServerId A = new ServerId("a");
  private static final PeerMessage CONTROL = new PeerMessage.Committed(CHUNK, 1, 0);
  private final FlightBudget disk = new FlightBudget(10);
  private final Lanes lanes = new Lanes(10);
  private final List<String> events = new ArrayList<>();
  private final InboundStreams streams =
      new InboundStreams(
          new ServerId("b"),
          new PeerInbox() {
            @Override
            public void message(ServerId from, PeerMessage message) {}

            @Override
            public void broken(ServerId peer, String why) {
              events.add("reported " + peer);
            }

            @Override
            public void undeliverable(ServerId peer, ChunkHandle chunk) {}
          },
          disk,
          lanes,
          new PayloadReferences(_ -> {}, () -> {}),
          (_, _) -> {});

  private ChunkApi.PeerStream open(String name, PeerMessage first) {
    ChunkApi.PeerStream stream =
        streams.accept(_ -> events.add("reply on " + name), _ -> events.add("reset " + name));
    stream.onReady(() -> events.add("ready " + name));
    stream.introduce(A, Map.of());
    stream.send(first);
    return stream;
  }

  private static PeerMessage forward(String... chain) {
    ByteBuffer payload = ByteBuffer.allocate(1);
    FileId file = new FileId(1);
    return new PeerMessage.Forward(
        new ChunkSpec(CHUNK, file, 1 << 20, Durability.REPLICATED),
        Stream.of(chain)
            .map(name -> new Member(new ServerId(name), new DiskId(name), new ReplicaId(1)))
            .toList(),
        0,
        new Mutation(
            1,
            1,
            MutationKind.APPEND,
            0,
            file,
            new SessionId(1),
            1,
            1,
            1,
            0,
            Checksums.of(payload, Frame.PIECE),
            payload));
  }

  @Test
  void recoveredRecordsStayOutOfTheControlLane() {
    Mutation record = ((PeerMessage.Forward) forward("a", "b")).mutation();

    assertThat(Lanes.of(new PeerMessage.Recovery(CHUNK, 2, A, record), A))
        .isNotEqualTo(Lanes.of(CONTROL, A));
  }

  @Test
  void eachLaneWaitsOnlyForWhatItsMessagesNeed() {
    List<ChunkApi.PeerStream> all =
        List.of(
            open("control", CONTROL),
            open("last", forward("c", "a", "b")),
            open("middle", forward("a", "b", "c")));
    lanes.queued(1).take(11);
    assertThat(all).extracting(ChunkApi.PeerStream::isReady).containsExactly(true, true, false);
    lanes.queued(1).release(11);
    assertThat(events).containsExactly("ready middle");
    disk.take(11);
    assertThat(all).extracting(ChunkApi.PeerStream::isReady).containsExactly(true, false, false);
  }

  @Test
  void repliesSurviveTheLateArrivalOfAnAbandonedStream() {
    var _ = open("new", CONTROL);
    open("abandoned", CONTROL).close();
    streams.reply(A, new PeerMessage.ChainProgress(CHUNK, 1, List.of()));
    streams.reset(A, "corrupt");
    assertThat(events).containsExactly("reply on new", "reset new");
  }
}
