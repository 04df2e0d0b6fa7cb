package io.leasefs.common.rpc.data;

import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.fixture.CountingPayloads;
import io.leasefs.common.fixture.PacketChecker;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;

/** A started connection with small socket buffers, and its peer as a blocking socket. */
final class TestConnection implements DataConnection.Listener, AutoCloseable {
  private static final int SOCKET_BYTES = 32 << 10;

  final CountingPayloads payloads = new CountingPayloads(true);
  final BufferPool memory = BufferPool.direct(DataConnection.memoryBytes(false), 2);
  final BlockingQueue<PacketType> received = new LinkedBlockingQueue<>();
  final Semaphore writable = new Semaphore(0);
  final CompletableFuture<IOException> closed = new CompletableFuture<>();
  final Socket peer = new Socket();
  final DataConnection connection;
  volatile boolean wanted = true;
  volatile Runnable onPacket = () -> {};
  final Semaphore asked = new Semaphore(0);

  TestConnection(DataLoop loop) throws IOException {
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      peer.setReceiveBufferSize(SOCKET_BYTES);
      peer.setSoTimeout(60_000);
      peer.connect(listener.getLocalAddress());
      SocketChannel socket = listener.accept();
      socket.setOption(StandardSocketOptions.SO_SNDBUF, SOCKET_BYTES);
      connection = new DataConnection(socket, null, loop, memory, payloads);
    }
    connection.start(this);
  }

  void peerSends(PacketType type) throws IOException {
    peer.getOutputStream().write(PacketChecker.packet(type, new byte[0], new byte[0]));
  }

  /** Runs ticks with no tick of the loop between them, and returns whether it is still open. */
  boolean survives(int ticks) {
    CompletableFuture<Boolean> open = new CompletableFuture<>();
    connection.execute(() -> {
      for (int i = 0; i < ticks; i++) {
        connection.tick();
      }
      open.complete(!closed.isDone());
    });
    return open.join();
  }

  @Override
  public boolean wantsMessage() {
    boolean answer = wanted;
    asked.release();
    return answer;
  }

  @Override
  public void onPacket(PacketType type, byte[] header, ByteBuffer payload) {
    payloads.giveBack(payload);
    onPacket.run();
    received.add(type);
  }

  @Override
  public void onWritable() {
    writable.release();
  }

  @Override
  public void onTick() {}

  @Override
  public void onClosed(IOException cause) {
    closed.complete(cause);
  }

  @Override
  public void close() throws IOException {
    peer.close();
  }
}
