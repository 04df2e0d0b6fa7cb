package io.leasefs.common.rpc.channel;

import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.leasefs.common.rpc.codec.DataMessages;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.data.PayloadPool;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The client's end of a data connection, which runs one gRPC-style call at a time. */
final class DataClientConnection implements DataConnection.Listener, ConnectionPool.Member {
  private final DataConnection connection;
  private final ConnectionPool<?, ?>.Slot slot;
  private final LongAdder receivedBytes;

  // Changed under this object's lock.
  private volatile @Nullable Call<?, ?> current;
  private volatile @Nullable Status closedWith;

  DataClientConnection(
      DataConnection connection, ConnectionPool<?, ?>.Slot slot, LongAdder receivedBytes) {
    this.connection = connection;
    this.slot = slot;
    this.receivedBytes = receivedBytes;
  }

  /** Creates the next call. The caller must have the connection to itself. */
  <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, @Nullable Deadline deadline) {
    return new Call<>(method, deadline);
  }

  /** Makes the connection available for another call, if it is still open. */
  void giveBack() {
    if (closedWith == null) {
      slot.markUsed();
      slot.giveBack();
    }
  }

  /** A call may be silent for any time, and ends with its own deadline. */
  @Override
  public boolean reclaim() {
    return false;
  }

  @Override
  public void close() {
    connection.close(new ClosedChannelException());
  }

  @Override
  public boolean wantsMessage() {
    Call<?, ?> call = current;
    return call == null || call.demand.get() > 0;
  }

  @Override
  public void onBytes(int count) {
    receivedBytes.add(count);
  }

  @Override
  public void onPacket(PacketType type, byte[] header, ByteBuffer payload) throws IOException {
    Call<?, ?> call = current;
    if (type == PacketType.MESSAGE && call != null) {
      call.received(header, payload);
    } else if (type == PacketType.CLOSE && call != null) {
      finish(call, com.google.rpc.Status.parseFrom(header));
    } else if (type != PacketType.PING) {
      PayloadPool.release(payload);
      throw new ProtocolException("unexpected " + type + " packet");
    }
  }

  private void finish(Call<?, ?> call, com.google.rpc.Status result) throws ProtocolException {
    Status status = Status.OK;
    Metadata trailers = new Metadata();
    if (result.getCode() != 0) {
      try {
        StatusRuntimeException error = StatusProto.toStatusRuntimeException(result);
        status = error.getStatus();
        trailers = Objects.requireNonNull(error.getTrailers());
      } catch (IllegalArgumentException e) {
        throw new ProtocolException("unknown status code " + result.getCode());
      }
    }
    boolean reusable;
    synchronized (this) {
      current = null;
      reusable = closedWith == null && connection.isWritable();
    }
    if (reusable) {
      giveBack();
    } else {
      close();
    }
    call.listener().onClose(status, trailers);
  }

  @Override
  public void onWritable() {
    Call<?, ?> call = current;
    if (call != null) {
      call.listener().onReady();
    }
  }

  @Override
  public void onTick() {
    Call<?, ?> call = current;
    if (call != null && call.deadline != null && call.deadline.isExpired()) {
      call.abort(Status.DEADLINE_EXCEEDED);
    }
  }

  @Override
  public void onClosed(IOException cause) {
    Call<?, ?> call;
    Status status;
    synchronized (this) {
      if (closedWith == null) {
        closedWith =
            cause instanceof ClosedChannelException
                ? DataClient.SHUT_DOWN
                : Status.UNAVAILABLE.withCause(cause);
      }
      status = closedWith;
      call = current;
      current = null;
    }
    slot.release();
    if (call != null) {
      call.listener().onClose(status, new Metadata());
    }
  }

  private final class Call<Q, R> extends ClientCall<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final @Nullable Deadline deadline;
    private final AtomicLong demand = new AtomicLong();
    private @Nullable Listener<R> listener;

    Call(MethodDescriptor<Q, R> method, @Nullable Deadline deadline) {
      this.method = method;
      this.deadline = deadline;
    }

    Listener<R> listener() {
      return Objects.requireNonNull(listener);
    }

    private boolean isCurrent() {
      return equals(current);
    }

    @Override
    public void start(Listener<R> started, Metadata headers) {
      listener = started;
      Status refusal;
      synchronized (DataClientConnection.this) {
        refusal = closedWith;
        if (refusal == null) {
          current = this;
          connection.send(
              PacketType.OPEN, method.getFullMethodName().getBytes(StandardCharsets.US_ASCII));
        }
      }
      if (refusal != null) {
        started.onClose(refusal, new Metadata());
      } else {
        flushUnlessUnary();
      }
    }

    /** A call with one request is sent in one write, when it is half-closed. */
    private void flushUnlessUnary() {
      if (!method.getType().clientSendsOneMessage()) {
        connection.flush();
      }
    }

    @Override
    public void sendMessage(Q message) {
      synchronized (DataClientConnection.this) {
        if (isCurrent()) {
          var unused = DataMessages.send(connection, message);
        }
      }
      flushUnlessUnary();
    }

    @Override
    public void halfClose() {
      synchronized (DataClientConnection.this) {
        if (isCurrent()) {
          connection.send(PacketType.END, DataMessages.NO_HEADER);
        }
      }
      connection.flush();
    }

    @Override
    public void request(int messages) {
      demand.addAndGet(messages);
      connection.resume();
    }

    void received(byte[] header, ByteBuffer payload) throws ProtocolException {
      demand.decrementAndGet();
      listener().onMessage(DataMessages.parse(method.getResponseMarshaller(), header, payload));
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      abort(Status.CANCELLED.withDescription(message).withCause(cause));
    }

    void abort(Status status) {
      synchronized (DataClientConnection.this) {
        if (isCurrent() && closedWith == null) {
          closedWith = status;
          close();
        }
      }
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.newBuilder().set(DataConnection.OF_CALL, connection).build();
    }

    @Override
    public boolean isReady() {
      return isCurrent() && connection.isWritable();
    }
  }
}
