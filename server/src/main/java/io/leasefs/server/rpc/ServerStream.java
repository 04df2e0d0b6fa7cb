package io.leasefs.server.rpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.table.UnaryReply;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The server's end of a stream. It requests one message at a time, and only while the receiver is
 * ready and the peer reads the replies, so it buffers at most one message.
 *
 * <p>{@link #send} and {@link #end} are thread-safe. Messages arrive on a network thread.
 */
final class ServerStream<Q, R> extends ServerCall.Listener<Q> {
  /** Receives the messages on a network thread, with no lock held. */
  interface Inbound<Q> {
    void accept(Q message);

    /** After false, no message is requested until {@link ServerStream#pull}. */
    default boolean isReady() {
      return true;
    }

    /** Called once, when the stream has ended. */
    void close();
  }

  /** Opens a stream for each call. */
  static <Q, R> ServerCallHandler<Q, R> handler(
      String name, Function<ServerStream<Q, R>, Inbound<Q>> opener) {
    return (call, headers) -> {
      ServerStream<Q, R> stream = new ServerStream<>(call, name);
      stream.open(opener);
      return stream;
    };
  }

  private final ServerCall<Q, R> call;
  private final String name;
  private final Object lock = new Object();
  private volatile @Nullable Inbound<Q> inbound;
  // guarded by lock
  private boolean pulled;
  private boolean ended;
  private boolean inboundClosed;

  private ServerStream(ServerCall<Q, R> call, String name) {
    this.call = call;
    this.name = name;
  }

  private void open(Function<ServerStream<Q, R>, Inbound<Q>> opener) {
    call.sendHeaders(new Metadata());
    try {
      inbound = opener.apply(this);
    } catch (RuntimeException e) {
      fail(e);
      return;
    }
    boolean late;
    synchronized (lock) {
      late = ended;
    }
    if (late) {
      closeInbound();
    } else {
      pull();
    }
  }

  /** Sends a message, or drops it if the stream has ended. */
  void send(R message) {
    synchronized (lock) {
      if (!ended) {
        call.sendMessage(message);
      }
    }
  }

  /** Whether the stream uses the data protocol instead of gRPC. */
  boolean isDirect() {
    return call.getAttributes().get(DataConnection.OF_CALL) != null;
  }

  /** Requests the next message if both ends are ready. */
  void pull() {
    Inbound<Q> taker = inbound;
    if (taker == null || !taker.isReady() || !call.isReady()) {
      return;
    }
    synchronized (lock) {
      if (ended || pulled) {
        return;
      }
      pulled = true;
    }
    call.request(1);
  }

  /** Ends the stream with this reason. */
  void end(String why) {
    finish(Status.ABORTED.withDescription(why), new Metadata());
  }

  private void fail(RuntimeException failure) {
    StatusMapper.Closing closing = StatusMapper.toStatus(failure, name);
    finish(closing.status(), closing.trailers());
  }

  private void finish(Status status, Metadata trailers) {
    synchronized (lock) {
      if (!ended) {
        ended = true;
        call.close(status, trailers);
      }
    }
    closeInbound();
  }

  private void closeInbound() {
    Inbound<Q> taker = inbound;
    synchronized (lock) {
      if (taker == null || inboundClosed) {
        return;
      }
      inboundClosed = true;
    }
    taker.close();
  }

  @Override
  public void onMessage(Q message) {
    Inbound<Q> taker = inbound;
    boolean late;
    synchronized (lock) {
      pulled = false;
      late = ended;
    }
    if (late || taker == null) {
      if (message instanceof Envelope<?> envelope) {
        PayloadPool.release(envelope.payload());
      }
      return;
    }
    try {
      UnaryReply.checked(() -> taker.accept(message));
    } catch (RuntimeException e) {
      fail(e);
      return;
    }
    pull();
  }

  @Override
  public void onReady() {
    pull();
  }

  @Override
  public void onHalfClose() {
    finish(Status.OK, new Metadata());
  }

  @Override
  public void onCancel() {
    synchronized (lock) {
      ended = true;
    }
    closeInbound();
  }
}
