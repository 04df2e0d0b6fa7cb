package io.leasefs.common.rpc.channel;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.channel.RemoteCalls.Callee;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataLoop;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DirectCallServiceGrpc;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the transport of each data call: a pooled connection to the server's direct port, or gRPC
 * if the server offers none or the port cannot be reached. Thread-safe; never blocks.
 *
 * <p>Each new connection starts with a request for an offer. That gRPC call resolves the host name
 * and checks the server's identity, and its token ties the connection to the same process.
 */
public final class DataClient {
  /** Has the description that gRPC uses, so that both transports report the same reason. */
  static final Status SHUT_DOWN = Status.UNAVAILABLE.withDescription("Channel shutdown invoked");

  /** Connections to one server. Further calls use gRPC. */
  public static final int MAX_CONNECTIONS = 16;

  private static final int MAX_IDLE_BUFFERS = 4_096;

  /** Short, because a write waits for this at each hop if a firewall drops the connection. */
  private static final int CONNECT_MILLIS = 250;

  /** After these errors, falling back to gRPC would only wait for the same failure again. */
  private static final Set<Status.Code> UNREACHABLE =
      EnumSet.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  private final Channels channels;
  private final DataLoops loops;
  private final @Nullable Tls tls;
  private final BufferPool memory;
  private final ThreadFactory connectors = new DefaultThreadFactory("data-connect", true);

  /** A connection is shared only by callers with the same expectations of the server. */
  private final ConnectionPool<Callee, DataClientConnection> pool;

  DataClient(Channels channels, DataLoops loops, @Nullable Tls tls) {
    this.channels = channels;
    this.loops = loops;
    this.tls = tls;
    this.memory = BufferPool.direct(DataConnection.memoryBytes(tls != null), MAX_IDLE_BUFFERS);
    this.pool = new ConnectionPool<>(channels, MAX_CONNECTIONS, Integer.MAX_VALUE);
  }

  /** Returns a call on an idle connection. If there is none, opens one for a later call. */
  <Q, R> @Nullable ClientCall<Q, R> tryUnary(
      RemoteCalls calls, MethodDescriptor<Q, R> method, CallOptions options) {
    var idle = pool.takeIdle(calls.callee());
    if (idle != null) {
      return idle.connection().newCall(method, options.getDeadline());
    }
    var slot = pool.reserve(calls.callee(), 1);
    if (slot != null) {
      connect(
          calls,
          slot,
          made -> Optional.ofNullable(made).ifPresent(DataClientConnection::giveBack),
          (status, trailers) -> {});
    }
    return null;
  }

  /** Returns a streaming call. It waits for a new connection, because it may last long. */
  <Q, R> ClientCall<Q, R> stream(
      RemoteCalls calls, MethodDescriptor<Q, R> method, CallOptions options) {
    return new DeferredCall<>(call -> {
      Consumer<@Nullable DataClientConnection> proceed =
          connection -> {
            if (connection == null) {
              var unused = call.proceed(calls.call(method, options));
            } else if (!call.proceed(connection.newCall(method, options.getDeadline()))) {
              connection.giveBack();
            }
          };
      var idle = pool.takeIdle(calls.callee());
      var slot = idle != null ? null : pool.reserve(calls.callee(), MAX_CONNECTIONS);
      if (slot != null) {
        connect(calls, slot, proceed, call::fail);
      } else {
        proceed.accept(idle == null ? null : idle.connection());
      }
    });
  }

  void close() {
    pool.close();
  }

  /**
   * Opens a connection.
   *
   * @param done receives null if the caller should use gRPC
   * @param failed is called instead if the server cannot be reached over gRPC either
   */
  private void connect(
      RemoteCalls calls,
      ConnectionPool<Callee, DataClientConnection>.Slot slot,
      Consumer<@Nullable DataClientConnection> done,
      BiConsumer<Status, Metadata> failed) {
    DirectOffer.request(
        calls,
        calls.isToMaster()
            ? DirectCallServiceGrpc.getOfferCallsMethod()
            : DirectReadServiceGrpc.getOfferDataMethod(),
        (offer, status, trailers) -> {
          if (offer != null) {
            connectors.newThread(() -> done.accept(dial(calls, slot, offer))).start();
          } else if (UNREACHABLE.contains(status.getCode())) {
            slot.abandon(0);
            failed.accept(status, trailers);
          } else {
            slot.abandon(DirectOffer.pauseNanos(status));
            done.accept(null);
          }
        });
  }

  private @Nullable DataClientConnection dial(
      RemoteCalls calls,
      ConnectionPool<Callee, DataClientConnection>.Slot slot,
      DirectOffer offer) {
    try {
      return handshake(calls, slot, offer);
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // The caller is waiting, and gRPC may work without the direct memory that is missing here.
      slot.abandon(offer.failed(e));
      return null;
    }
  }

  private DataClientConnection handshake(
      RemoteCalls calls, ConnectionPool<Callee, DataClientConnection>.Slot slot, DirectOffer offer)
      throws IOException {
    DataLoop loop = loops.next();
    SocketChannel socket = SocketChannel.open();
    DataConnection connection = null;
    try {
      socket.socket().connect(offer.address(), CONNECT_MILLIS);
      connection =
          new DataConnection(socket, offer.newEngine(tls), loop, memory, PayloadPool.SHARED);
      introduce(connection, socket, offer);
      DataClientConnection client =
          new DataClientConnection(connection, slot, calls.receivedBytes());
      slot.fill(client);
      connection.start(client);
      return client;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (connection != null) {
        connection.closeNow(new IOException(e));
      }
      socket.close();
      throw e;
    }
  }

  private void introduce(DataConnection connection, SocketChannel socket, DirectOffer offer)
      throws IOException {
    long start = System.nanoTime();
    Future<?> timeout =
        channels
            .timers()
            .schedule(
                socket::shutdownInput, DirectReadFormat.HANDSHAKE_NANOS, TimeUnit.NANOSECONDS);
    try {
      connection.introduce(offer.token().toByteArray());
    } catch (IOException e) {
      throw System.nanoTime() - start < DirectReadFormat.HANDSHAKE_NANOS
          ? e
          : new SocketTimeoutException("the handshake timed out");
    } finally {
      timeout.cancel(false);
    }
  }

  List<Executor> threads() {
    return loops.threads();
  }
}
