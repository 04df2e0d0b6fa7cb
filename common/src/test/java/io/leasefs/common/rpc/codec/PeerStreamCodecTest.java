package io.leasefs.common.rpc.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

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
import io.leasefs.proto.v1.PeerHeaderProto;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

class PeerStreamCodecTest {
  private static final PeerMessage PROGRESS =
      new PeerMessage.ChainProgress(new ChunkHandle(1), 1, List.of());

  private final PeerStreamCodec sender = new PeerStreamCodec();
  private final PeerStreamCodec receiver = new PeerStreamCodec();
  private long serial;

  @Test
  void theChainIsOmittedOnlyWhileChunkAndChainRepeat() {
    assertThat(forward(1, "a")).matches(PeerStreamCodecTest::isWhole);
    assertThat(sender.decode(receiver.encode(PROGRESS))).isEqualTo(PROGRESS);
    assertThat(
            List.of(
                forward(1, "a"),
                forward(2, "a"),
                forward(1, "a"),
                forward(1, "b"),
                forward(1, "b")))
        .map(PeerStreamCodecTest::isWhole)
        .containsExactly(false, true, true, true, false);
  }

  @Test
  void aReleasedPeerAlwaysGetsTheChain() {
    PeerHeaderProto.Builder released = receiver.encode(PROGRESS).header().toBuilder();
    released.getChainProgressBuilder().clearRemembersChain();
    assertThat(sender.decode(Envelope.of(released.build()))).isEqualTo(PROGRESS);
    assertThat(List.of(forward(1, "a"), forward(1, "a"))).allMatch(PeerStreamCodecTest::isWhole);
  }

  @Test
  void aStreamCannotBeginWithoutAChain() {
    PeerHeaderProto.Builder brief = forward(1, "a").toBuilder();
    brief.getForwardBuilder().clearSpec().clearChain();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new PeerStreamCodec().decode(Envelope.of(brief.build())));
  }

  @Test
  void everyAcknowledgementArrivesUnchangedWhetherOrNotItIsShortened() {
    Random random = new Random(1);
    assertThat(forward(1, "a")).matches(PeerStreamCodecTest::isWhole);
    assertThat(acknowledgeAtRandom(random)).as("shortened for a released sender").isZero();
    assertThat(isWhole(forward(1, "a"))).isFalse();
    assertThat(acknowledgeAtRandom(random)).isBetween(50, 950);
  }

  @Test
  void aStreamCannotBeginWithAShortAcknowledgement() {
    PeerHeaderProto brief = PeerHeaderProto.newBuilder().setChainSerial(1).build();
    assertThatIllegalArgumentException().isThrownBy(() -> sender.decode(Envelope.of(brief)));
  }

  /** Sends 1,000 reports, each of whose fields sometimes differs. Counts the shortened ones. */
  private int acknowledgeAtRandom(Random random) {
    IntSupplier rarely = () -> random.nextInt(16) / 15;
    int shortened = 0;
    for (int i = 0; i < 1_000; i++) {
      List<PeerMessage.MemberProgress> members = new ArrayList<>();
      for (int member = rarely.getAsInt(); member < 2; member++) {
        members.add(
            new PeerMessage.MemberProgress(
                new ServerId("s" + member + rarely.getAsInt()),
                i % 5L + rarely.getAsInt(),
                rarely.getAsInt() == 0 ? PeerMessage.Health.GOOD : PeerMessage.Health.DIVERGED));
      }
      PeerMessage progress =
          new PeerMessage.ChainProgress(
              new ChunkHandle(1L + rarely.getAsInt()), 1L + rarely.getAsInt(), members);
      Envelope<PeerHeaderProto> sent = receiver.encode(progress);
      assertThat(sender.decode(sent)).isEqualTo(progress);
      shortened += sent.header().hasChainSerial() ? 1 : 0;
    }
    return shortened;
  }

  private static boolean isWhole(PeerHeaderProto header) {
    return header.getForward().hasSpec() && header.getForward().getChainCount() > 0;
  }

  /** Checks that a mutation arrives unchanged, and returns the header that carried it. */
  private PeerHeaderProto forward(long chunk, String server) {
    FileId file = new FileId(7);
    ByteBuffer payload = ByteBuffer.wrap(new byte[] {(byte) ++serial});
    PeerMessage message =
        new PeerMessage.Forward(
            new ChunkSpec(new ChunkHandle(chunk), file, 1 << 20, Durability.REPLICATED),
            List.of(new Member(new ServerId(server), new DiskId("d"), new ReplicaId(3))),
            serial - 1,
            new Mutation(
                1,
                serial,
                MutationKind.APPEND,
                0,
                file,
                new SessionId(9),
                serial,
                1,
                1,
                0,
                Checksums.of(payload, 1),
                payload,
                1,
                /* forced= */ false));
    Envelope<PeerHeaderProto> sent = sender.encode(message);
    assertThat(receiver.decode(sent)).isEqualTo(message);
    return sent.header();
  }
}
