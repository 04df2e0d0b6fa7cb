package io.leasefs.common.rpc.data;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of the data protocol. After a blocking handshake it belongs to a {@link DataLoop},
 * which reads it and calls the listener. Any thread sends, without blocking and without a hand-off.
 *
 * <p>Each side pings when it has nothing else to send, and closes a connection that stays silent.
 * Silence is counted in ticks of the loop, so a pause of this process does not count.
 */
public final class DataConnection {
  private static final Logger log = LoggerFactory.getLogger(DataConnection.class);

  static final int PING_TICKS = 2 * DataLoop.TICKS_PER_SECOND;
  static final int SILENT_TICKS = 12 * DataLoop.TICKS_PER_SECOND;

  /** Packets are gathered up to the size of a TLS record. */
  private static final int GATHER_BYTES = 16 << 10;

  private static final int MESSAGE_PIECE_BYTES = 64 << 10;

  private static final int TLS_BYTES = 6 * TlsChannel.RECORD_BYTES;
  private static final int PLAIN_MEMORY_BYTES = PacketReader.BUFFER_BYTES + GATHER_BYTES;
  private static final int SECURE_MEMORY_BYTES = PLAIN_MEMORY_BYTES + 2 * TLS_BYTES;
  private static final byte[] NO_HEADER = {};
  private static final byte[] RECEIVING = {1};
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  /** The attribute of a call over the data protocol that gives its connection. */
  public static final Attributes.Key<DataConnection> OF_CALL = Attributes.Key.create("direct");

  /** Called by the loop, one call at a time. Must not block. */
  public interface Listener extends PacketReader.Receiver {
    /** {@link #isWritable} has become true. */
    void onWritable();

    /** Called {@link DataLoop#TICKS_PER_SECOND} times a second. */
    void onTick();

    /** Called once; no other call follows. */
    void onClosed(IOException cause);
  }

  private final SocketChannel socket;
  private final DataLoop loop;
  private final BufferPool memoryPool;
  private final ByteBuffer memory;
  private final SocketOutput output;
  private final FramedSocket frames;
  private final PacketReader reader;
  private final AtomicBoolean paused = new AtomicBoolean();
  private final Runnable flushJob = this::flushNow;

  // Guarded by this.
  private final ByteBuffer gathered;
  private boolean flushQueued;
  private volatile boolean sendable = true;
  private int ticksSinceSend;
  private int maxSentBytes = DataFormat.MAX_PACKET_BYTES;

  // Confined to the loop after the handshake.
  private @Nullable Listener listener;
  private @Nullable SelectionKey key;
  private long bytesAtTick;
  private int silentTicks;
  private boolean readQueued;
  private boolean closed;

  /**
   * Takes ownership of a blocking socket and of the engine, which is null without TLS.
   *
   * @param memoryPool has buffers of {@link #memoryBytes}
   */
  public DataConnection(
      SocketChannel socket,
      @Nullable SSLEngine engine,
      DataLoop loop,
      BufferPool memoryPool,
      Payloads payloads) {
    this.socket = socket;
    this.loop = loop;
    this.memoryPool = memoryPool;
    memory = memoryPool.take();
    ByteBuffer received = memory.slice(0, PacketReader.BUFFER_BYTES);
    gathered = memory.slice(PacketReader.BUFFER_BYTES, GATHER_BYTES);
    output = new SocketOutput(socket, payloads, () -> loop.execute(this::updateInterest));
    TlsChannel tls =
        engine == null
            ? null
            : new TlsChannel(
                socket,
                output,
                engine,
                memory.slice(PLAIN_MEMORY_BYTES, TLS_BYTES),
                memory.slice(PLAIN_MEMORY_BYTES + TLS_BYTES, TLS_BYTES));
    frames = new FramedSocket(socket, output, received, tls);
    reader = new PacketReader(frames, tls == null, payloads, received);
  }

  /** Returns the direct memory that one connection needs. */
  public static int memoryBytes(boolean secure) {
    return secure ? SECURE_MEMORY_BYTES : PLAIN_MEMORY_BYTES;
  }

  /** Performs the client's handshake. Blocks; closing the socket ends the wait. */
  public void introduce(byte[] token) throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    socket.write(ByteBuffer.wrap(new byte[] {DataFormat.PREFACE}));
    frames.handshake();
    frames.send(ByteBuffer.wrap(token));
    frames.awaitAdmission(FramedSocket.Wait.BLOCKING);
  }

  /** Performs the server's handshake, whose preface has been read. Blocks likewise. */
  public void admit(byte[] token) throws IOException {
    socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
    frames.handshake();
    FramedSocket.checkToken(frames.receive(token.length), token);
    frames.admit();
  }

  /** Hands the connection to its loop after the handshake. */
  public void start(Listener started) throws IOException {
    socket.configureBlocking(false);
    loop.adopt(() -> {
      listener = started;
      try {
        key = loop.register(socket, this);
      } catch (IOException e) {
        closeNow(e);
      }
      resumeReading();
    });
  }

  /** Lets a master send packets of up to 16 MiB. What it accepts stays as limited as before. */
  public synchronized void sendLargeReplies() {
    maxSentBytes = DataFormat.MAX_REPLY_BYTES;
  }

  /** Lets a client receive the packets of {@link #sendLargeReplies}. */
  public void acceptLargeReplies() {
    reader.acceptLargeReplies();
  }

  /** Runs a task on the loop, in order with the listener's calls. */
  public void execute(Runnable task) {
    loop.execute(task);
  }

  /** Like {@link #execute}, for a task that can wait for the next packet or tick. */
  public void executeWhenAwake(Runnable task) {
    loop.executeWhenAwake(task);
  }

  /** Adds a packet to those that {@link #flush} sends. The payload may be reused at once. */
  public void send(PacketType type, byte[] header, ByteBuffer payload) {
    if (!gatherWhole(type, header, payload)) {
      addPacket(type, header.length, out -> out.write(header), payload);
    }
  }

  /** Adds a small packet in few steps. Returns false if it does not fit. */
  private synchronized boolean gatherWhole(PacketType type, byte[] header, ByteBuffer payload) {
    int bytes = payload.remaining();
    if (!sendable || bytes > gathered.remaining() - DataFormat.PREFIX_BYTES - header.length) {
      return false;
    }
    ticksSinceSend = 0;
    gathered.putInt(type.code << 24 | header.length).putInt(bytes).put(header);
    if (bytes > 0) {
      int at = gathered.position();
      gathered.put(at, payload, payload.position(), bytes).position(at + bytes);
    }
    return true;
  }

  /** Adds a message without a payload. It is serialized in pieces, because it may be large. */
  public void sendMessage(MessageLite message) {
    int bytes = message.getSerializedSize();
    if (bytes <= GATHER_BYTES) {
      send(PacketType.MESSAGE, message.toByteArray());
      return;
    }
    Header header =
        out -> {
          CodedOutputStream coded =
              CodedOutputStream.newInstance(out, Math.min(bytes, MESSAGE_PIECE_BYTES));
          message.writeTo(coded);
          coded.flush();
        };
    addPacket(PacketType.MESSAGE, bytes, header, EMPTY);
  }

  private interface Header {
    void writeTo(OutputStream out) throws IOException;
  }

  private final class HeaderOutput extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      append(ByteBuffer.wrap(bytes, from, length));
    }
  }

  private synchronized void addPacket(
      PacketType type, int headerBytes, Header header, ByteBuffer payload) {
    if (!sendable) {
      return;
    }
    ticksSinceSend = 0;
    try {
      if (payload.remaining() > maxSentBytes - headerBytes) {
        throw new ProtocolException("a message exceeds " + maxSentBytes + " bytes");
      }
      if (gathered.remaining() < DataFormat.PREFIX_BYTES) {
        write(EMPTY);
      }
      gathered.putInt(type.code << 24 | headerBytes).putInt(payload.remaining());
      header.writeTo(new HeaderOutput());
      append(payload.duplicate());
    } catch (IOException e) {
      close(e);
    } catch (RuntimeException | Error e) {
      close(new IOException("cannot send a packet", e)); // A part of it may have been sent.
      throw e;
    }
  }

  private void append(ByteBuffer bytes) throws IOException {
    if (bytes.remaining() <= gathered.remaining()) {
      gathered.put(bytes);
    } else if (!bytes.isDirect() && bytes.remaining() <= GATHER_BYTES) {
      write(EMPTY);
      gathered.put(bytes);
    } else {
      write(bytes);
    }
  }

  /** Adds a packet without a payload. */
  public void send(PacketType type, byte[] header) {
    send(type, header, EMPTY);
  }

  /** Sends the packets. A loop first runs its ready jobs, whose packets then share one write. */
  public synchronized void flush() {
    if (gathered.position() > 0 && !flushQueued) {
      flushQueued = DataLoop.runLater(flushJob);
      if (!flushQueued) {
        flushNow();
      }
    }
  }

  private synchronized void flushNow() {
    flushQueued = false;
    try {
      if (sendable && gathered.position() > 0) {
        write(EMPTY);
      }
    } catch (IOException e) {
      close(e);
    }
  }

  /** Writes the gathered bytes and then these. */
  private void write(ByteBuffer more) throws IOException {
    frames.send(gathered.flip(), more);
    gathered.clear();
  }

  /** Whether the connection is open and its socket has taken everything that was flushed. */
  public boolean isWritable() {
    return sendable && !output.isBlocked();
  }

  /** Must be called when {@link Listener#wantsMessage} becomes true. Any thread. */
  public void resume() {
    if (paused.get() && paused.compareAndSet(true, false)) {
      loop.execute(this::resumeReading);
    }
  }

  /** Closes the connection soon and reports this cause. Unsent packets are lost. Any thread. */
  public synchronized void close(IOException cause) {
    if (sendable) {
      sendable = false;
      loop.execute(() -> closeNow(cause));
    }
  }

  void ready(int operations) {
    if ((operations & SelectionKey.OP_WRITE) != 0) {
      guarded(this::drain);
    }
    if ((operations & SelectionKey.OP_READ) != 0) {
      queueRead();
    }
  }

  private interface Step {
    void run(Listener listener) throws IOException;
  }

  private void guarded(Step step) {
    try {
      if (!closed && listener != null) {
        step.run(listener);
      }
    } catch (IOException e) {
      closeNow(e);
    } catch (RuntimeException bug) {
      log.error("event=data_connection_failed", bug);
      closeNow(new IOException("internal error", bug));
    } catch (Error fatal) {
      closeNow(new IOException("internal error", fatal));
      throw fatal;
    }
  }

  private void drain(Listener to) throws IOException {
    if (output.drain()) {
      updateInterest();
      to.onWritable();
    }
  }

  private void resumeReading() {
    updateInterest();
    queueRead();
  }

  private void queueRead() {
    if (!readQueued) {
      readQueued = true;
      loop.queueRead(this);
    }
  }

  /** Returns the number of bytes read. */
  long takeReadTurn() {
    readQueued = false;
    long before = reader.bytesRead();
    guarded(this::read);
    return reader.bytesRead() - before;
  }

  private void read(Listener to) throws IOException {
    switch (reader.read(to)) {
      case DRAINED -> {}
      case YIELDED -> queueRead();
      case PAUSED -> {
        paused.set(true);
        updateInterest();
        if (to.wantsMessage()) {
          resume(); // Another thread called resume() before the flag was set.
        }
      }
    }
  }

  private void updateInterest() {
    if (key != null && key.isValid()) {
      key.interestOps(
          (paused.get() ? 0 : SelectionKey.OP_READ)
              | (output.isBlocked() ? SelectionKey.OP_WRITE : 0));
    }
  }

  void tick() {
    guarded(to -> {
      // While reading is paused, a peer counts as alive if it accepts what we send.
      boolean arrived = reader.bytesRead() != bytesAtTick;
      boolean alive = arrived || (paused.get() && isWritable());
      bytesAtTick = reader.bytesRead();
      silentTicks = alive ? 0 : silentTicks + 1;
      if (silentTicks > SILENT_TICKS) {
        throw new SocketTimeoutException("keepalive failed: the peer is silent");
      }
      pingIfDue(arrived && reader.isWithinPacket());
      to.onTick();
    });
  }

  private synchronized void pingIfDue(boolean receiving) {
    if ((++ticksSinceSend >= PING_TICKS || receiving) && isWritable()) {
      send(PacketType.PING, receiving ? RECEIVING : NO_HEADER);
      flushNow();
    }
  }

  /** Closes the connection on its loop, or on the thread of a failed handshake. */
  public void closeNow(IOException cause) {
    if (closed) {
      return;
    }
    closed = true;
    synchronized (this) {
      sendable = false;
    }
    try {
      socket.close();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    output.close();
    reader.close();
    frames.release();
    memoryPool.give(memory);
    if (listener != null) {
      listener.onClosed(cause);
    }
  }
}
