package io.leasefs.server.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.leasefs.common.rpc.codec.DataMessages;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.data.DataLoop;
import io.leasefs.common.rpc.data.PayloadPool;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server's end of a data connection, which presents each call to its gRPC handler. */
final class DataServerConnection implements DataConnection.Listener {
  private static final Logger log = LoggerFactory.getLogger(DataServerConnection.class);

  /** A connection without a call for this long is closed. */
  private static final int IDLE_TICKS = 30 * DataLoop.TICKS_PER_SECOND;

  private final DataConnection connection;
  private final Map<String, ServerMethodDefinition<?, ?>> methods;
  private final List<ServerStreamTracer.Factory> tracers;
  private final Attributes attributes;
  private final Runnable onClosed;

  // Confined to the loop.
  private @Nullable Call<?, ?> last;
  private int idleTicks;

  DataServerConnection(
      DataConnection connection,
      Map<String, ServerMethodDefinition<?, ?>> methods,
      List<ServerStreamTracer.Factory> tracers,
      Attributes attributes,
      Runnable onClosed) {
    this.connection = connection;
    this.methods = methods;
    this.tracers = tracers;
    this.attributes = attributes;
    this.onClosed = onClosed;
  }

  private @Nullable Call<?, ?> running() {
    return last == null || last.ended ? null : last;
  }

  @Override
  public boolean wantsMessage() {
    Call<?, ?> call = running();
    return call == null || call.demand.get() > 0;
  }

  /** Packets that the client sent before it learned of the call's end are dropped. */
  @Override
  public void onPacket(PacketType type, byte[] header, ByteBuffer payload) throws IOException {
    Call<?, ?> call = running();
    switch (type) {
      case OPEN -> open(new String(header, StandardCharsets.US_ASCII));
      case MESSAGE -> {
        if (call == null) {
          PayloadPool.release(payload);
        } else {
          call.received(header, payload);
        }
      }
      case END -> {
        if (call != null) {
          call.halfClosed();
        }
      }
      case PING -> {}
      case CLOSE -> throw new ProtocolException("unexpected CLOSE packet");
    }
  }

  private void open(String name) throws ProtocolException {
    // Only a client that does not read its replies starts a call while they are queued.
    if (running() != null || !connection.isWritable()) {
      throw new ProtocolException("a call started before the previous one ended");
    }
    idleTicks = 0;
    ServerMethodDefinition<?, ?> method = methods.get(name);
    if (method == null) {
      sendClose(Status.UNIMPLEMENTED, new Metadata());
    } else {
      Call<?, ?> call = new Call<>(method);
      last = call;
      call.start();
    }
  }

  private void sendClose(Status status, Metadata trailers) {
    connection.send(
        PacketType.CLOSE,
        status.isOk()
            ? DataMessages.NO_HEADER
            : StatusProto.fromStatusAndTrailers(status, trailers).toByteArray());
    connection.flush();
  }

  @Override
  public void onWritable() {
    Call<?, ?> call = running();
    if (call != null) {
      call.listener.onReady();
    }
  }

  @Override
  public void onTick() {
    if (running() == null && ++idleTicks > IDLE_TICKS) {
      connection.close(new SocketTimeoutException("the connection is idle"));
    }
  }

  @Override
  public void onClosed(IOException cause) {
    log.debug("data connection closed reason=\"{}\"", cause.toString());
    onClosed.run();
    if (last != null) {
      last.cancel();
    }
  }

  private final class Call<Q, R> extends ServerCall<Q, R> {
    private final ServerMethodDefinition<Q, R> method;
    private final List<ServerStreamTracer> traces = new ArrayList<>(1);
    private final AtomicLong demand = new AtomicLong();

    // Confined to the loop.
    private Listener<Q> listener = new Listener<>() {};
    private boolean halfClosed;

    // Changed under this object's lock.
    private volatile boolean ended;
    private volatile boolean cancelled;

    Call(ServerMethodDefinition<Q, R> method) {
      this.method = method;
    }

    void start() {
      Metadata headers = new Metadata();
      for (ServerStreamTracer.Factory factory : tracers) {
        traces.add(
            factory.newServerStreamTracer(getMethodDescriptor().getFullMethodName(), headers));
      }
      listener = method.getServerCallHandler().startCall(this, headers);
    }

    void received(byte[] header, ByteBuffer payload) throws ProtocolException {
      if (halfClosed) {
        PayloadPool.release(payload);
        throw new ProtocolException("a message after the end of the requests");
      }
      demand.decrementAndGet();
      for (ServerStreamTracer trace : traces) {
        trace.inboundWireSize((long) header.length + payload.remaining());
      }
      listener.onMessage(
          DataMessages.parse(getMethodDescriptor().getRequestMarshaller(), header, payload));
    }

    void halfClosed() throws ProtocolException {
      if (halfClosed) {
        throw new ProtocolException("a second END packet");
      }
      halfClosed = true;
      listener.onHalfClose();
    }

    void cancel() {
      synchronized (this) {
        if (ended) {
          return;
        }
        cancelled = true;
        ended = true;
      }
      traces.forEach(trace -> trace.streamClosed(Status.CANCELLED));
      listener.onCancel();
    }

    @Override
    public void request(int messages) {
      demand.addAndGet(messages);
      connection.resume();
    }

    @Override
    public void sendHeaders(Metadata unused) {}

    @Override
    public synchronized void sendMessage(R message) {
      if (ended) {
        return;
      }
      int bytes = DataMessages.send(connection, message);
      for (ServerStreamTracer trace : traces) {
        trace.outboundWireSize(bytes);
      }
      if (!getMethodDescriptor().getType().serverSendsOneMessage()) {
        connection.flush();
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (ended) {
        return;
      }
      ended = true;
      traces.forEach(trace -> trace.streamClosed(status));
      sendClose(status, trailers);
      connection.resume();
      if (getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
        // Such a call has nothing left to release, so its end is not worth a wake-up.
        connection.executeWhenAwake(() -> listener.onComplete());
      } else {
        connection.execute(() -> listener.onComplete());
      }
    }

    @Override
    public boolean isReady() {
      return !ended && connection.isWritable();
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method.getMethodDescriptor();
    }
  }
}
