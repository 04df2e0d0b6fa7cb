package io.leasefs.common.rpc.data;

import static io.leasefs.common.fixture.PacketChecker.packet;
import static io.leasefs.common.rpc.data.DataConnection.PING_TICKS;
import static io.leasefs.common.rpc.data.DataConnection.SILENT_TICKS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.rpc.data.DataFormat.PacketType;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DataConnectionTest {
  private static final byte[] NONE = {};
  private static final int MIB = 1 << 20;

  private final DataLoop loop = new DataLoop("test-data");
  private final TestConnection test = new TestConnection(loop);
  private final DataConnection connection = test.connection;

  DataConnectionTest() throws IOException {}

  @AfterEach
  void everyBufferIsReturned() throws Exception {
    loop.close();
    test.closed.get();
    test.close();
    assertThat(test.payloads.lent()).isZero();
    assertThat(test.memory.idleBytes()).isEqualTo(DataConnection.memoryBytes(false));
  }

  private void fillSocket() {
    for (int i = 0; i < 3; i++) {
      connection.send(PacketType.MESSAGE, NONE, ByteBuffer.allocate(MIB));
    }
    assertThat(connection.isWritable()).isFalse();
    assertThat(test.payloads.lent()).isPositive();
  }

  private void pause() throws Exception {
    test.wanted = false;
    test.peerSends(PacketType.MESSAGE);
    test.asked.acquire();
  }

  @Test
  void aBacklogIsSentInOrderFromItsOwnCopy() throws Exception {
    Random random = new Random(1);
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    ByteBuffer direct = ByteBuffer.allocateDirect(MIB);
    for (int i = 0; i < 100; i++) {
      byte[] header = new byte[random.nextInt(1 << random.nextInt(17))];
      byte[] payload = new byte[random.nextInt(1 << random.nextInt(21))];
      random.nextBytes(header);
      random.nextBytes(payload);
      expected.writeBytes(packet(PacketType.MESSAGE, header, payload));
      connection.send(
          PacketType.MESSAGE,
          header,
          i % 2 == 0 ? ByteBuffer.wrap(payload) : direct.clear().put(payload).flip());
    }
    connection.flush();
    assertThat(connection.isWritable()).isFalse();
    byte[] received = test.peer.getInputStream().readNBytes(expected.size());
    assertThat(ByteBuffer.wrap(received)).isEqualTo(ByteBuffer.wrap(expected.toByteArray()));
    test.writable.acquire();
    assertThat(connection.isWritable()).isTrue();
  }

  @Test
  void aPeerThatDiesInMidPacketLeavesNoBuffer() throws Exception {
    test.peer.getOutputStream().write(packet(PacketType.MESSAGE, NONE, new byte[MIB]), 0, 50_000);
    test.asked.acquire();
    test.peer.shutdownOutput();
    assertThat(test.closed.get()).isInstanceOf(EOFException.class);
    assertThat(test.received).isEmpty();
  }

  @Test
  void aPeerThatDiesWithABacklogLeavesNoBuffer() throws Exception {
    fillSocket();
    test.peer.close();
    test.closed.get();
    connection.send(PacketType.MESSAGE, NONE, ByteBuffer.allocate(MIB));
    assertThat(test.payloads.lent()).isZero();
  }

  @Test
  void anOversizedMessageClosesTheConnection() throws Exception {
    connection.send(
        PacketType.MESSAGE, new byte[1], ByteBuffer.allocate(DataFormat.MAX_PACKET_BYTES));
    assertThat(test.closed.get()).isInstanceOf(ProtocolException.class);
  }

  @Test
  void aClosingConnectionStopsItsProducer() {
    assertThat(connection.isWritable()).isTrue();
    connection.close(new EOFException());
    assertThat(connection.isWritable()).isFalse();
  }

  @Test
  void aQuietConnectionPings() throws Exception {
    assertThat(test.survives(PING_TICKS)).isTrue();
    assertThat(test.peer.getInputStream().readNBytes(DataFormat.PREFIX_BYTES))
        .isEqualTo(packet(PacketType.PING, NONE, NONE));
  }

  @Test
  void aPeerThatPingsStaysAndASilentOneIsDropped() throws Exception {
    for (int i = 0; i < 10; i++) {
      test.peerSends(PacketType.PING);
      test.received.take();
      assertThat(test.survives(SILENT_TICKS / 4)).isTrue();
    }
    assertThat(test.survives(SILENT_TICKS)).isFalse();
    assertThat(test.closed.get()).isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void aPausedConnectionDoesNotBlameItsPeerAndResumes() throws Exception {
    pause();
    assertThat(test.survives(3 * SILENT_TICKS)).isTrue();
    assertThat(test.received).isEmpty();
    test.wanted = true;
    connection.resume();
    assertThat(test.received.take()).isEqualTo(PacketType.MESSAGE);
  }

  @Test
  void aPausedConnectionDropsAPeerThatDoesNotRead() throws Exception {
    pause();
    fillSocket();
    assertThat(test.survives(SILENT_TICKS + 2)).isFalse();
  }

  @Test
  void aPausedConnectionFindsAClosedPeerByPinging() throws Exception {
    pause();
    test.peer.close();
    while (test.survives(PING_TICKS)) {
      Thread.sleep(1);
    }
    assertThat(test.closed.get()).isNotInstanceOf(SocketTimeoutException.class);
  }
}
