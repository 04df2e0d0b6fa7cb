package io.leasefs.common.rpc.data;

import static io.leasefs.common.fixture.PacketChecker.join;
import static io.leasefs.common.fixture.PacketChecker.packet;
import static io.leasefs.common.fixture.PacketChecker.prefix;
import static io.leasefs.common.rpc.data.DataFormat.MAX_PACKET_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.fixture.CountingPayloads;
import io.leasefs.common.fixture.PacketChecker;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PacketReaderTest {
  private final Random random = new Random(1);
  private final CountingPayloads payloads = new CountingPayloads(false);
  private final PacketReader.Receiver discard =
      new PacketReader.Receiver() {
        @Override
        public boolean wantsMessage() {
          return true;
        }

        @Override
        public void onPacket(PacketType type, byte[] header, ByteBuffer payload) {
          payloads.giveBack(payload);
        }
      };

  private byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  private PacketReader reader(byte[] stream) {
    ByteBuffer in = ByteBuffer.wrap(stream);
    return new PacketReader(
        target -> {
          int count = Math.min(in.remaining(), target.remaining());
          target.put(stream, in.position(), count);
          in.position(in.position() + count);
          return count;
        },
        true,
        payloads,
        ByteBuffer.allocate(PacketReader.BUFFER_BYTES).limit(0));
  }

  @Test
  void packetsSurviveAnySplitsAndPauses() {
    List<PacketType> types = List.of(PacketType.values());
    for (int round = 0; round < 100; round++) {
      byte[][] packets = new byte[10][];
      for (int i = 0; i < packets.length; i++) {
        PacketType type =
            random.nextBoolean() ? PacketType.MESSAGE : types.get(random.nextInt(types.size()));
        int payload = type == PacketType.MESSAGE ? random.nextInt(1 << random.nextInt(18)) : 0;
        packets[i] = packet(type, bytes(random.nextInt(1 << random.nextInt(16))), bytes(payload));
      }
      PacketChecker.check(join(packets), random, round % 2 == 0);
    }
  }

  @Test
  void everyTruncationAndChangedByteReturnsItsPayload() {
    for (byte[] sample : PacketChecker.samples()) {
      for (int at = 0; at < sample.length; at++) {
        PacketChecker.check(Arrays.copyOf(sample, at), random, true);
        byte[] changed = sample.clone();
        changed[at] ^= (byte) (1 << random.nextInt(8));
        PacketChecker.check(changed);
      }
    }
  }

  @Test
  void theLargestPacketIsAccepted() {
    PacketChecker.check(
        packet(PacketType.MESSAGE, bytes(7), bytes(MAX_PACKET_BYTES - 7)), random, true);
  }

  @Test
  void anInvalidPrefixIsRefusedBeforeABufferIsTaken() {
    for (byte[] invalid :
        List.of(
            prefix(0, 0, 0),
            prefix(6, 0, 0),
            prefix(255, 0, 0),
            prefix(1, 0, 1),
            prefix(2, 0, -1),
            prefix(2, 1, Integer.MAX_VALUE),
            prefix(2, 7, MAX_PACKET_BYTES - 6),
            prefix(5, MAX_PACKET_BYTES + 1, 0))) {
      assertThatThrownBy(() -> reader(invalid).read(discard)).isInstanceOf(ProtocolException.class);
    }
    assertThat(payloads.lent()).isZero();
  }

  @Test
  void aTurnEndsEvenIfNoReadEndsBetweenPackets() throws IOException {
    byte[][] packets = new byte[300][];
    int overhead = DataFormat.PREFIX_BYTES;
    Arrays.fill(
        packets,
        packet(PacketType.MESSAGE, new byte[0], new byte[PacketReader.BUFFER_BYTES - overhead]));
    packets[0] = packet(PacketType.PING, new byte[100], new byte[0]);
    PacketReader reader = reader(join(packets));
    assertThat(reader.read(discard)).isEqualTo(PacketReader.Stop.YIELDED);
    assertThat(reader.bytesRead()).isLessThan(2L * MAX_PACKET_BYTES);
  }
}
