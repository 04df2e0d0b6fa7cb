package io.leasefs.common.rpc.channel;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataLoop;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.channels.SocketChannel;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the transport of each data call: a pooled connection to the chunkserver's direct port, or
 * gRPC if the server offers none or the port cannot be reached. Thread-safe; never blocks.
 *
 * <p>Each new connection starts with a request for an offer. That gRPC call resolves the host name
 * and checks the server's identity, and its token ties the connection to the same process.
 */
public final class DataClient {
  private static final Logger log = LoggerFactory.getLogger(DataClient.class);

  /** Has the description that gRPC uses, so that both transports report the same reason. */
  static final Status SHUT_DOWN = Status.UNAVAILABLE.withDescription("Channel shutdown invoked");

  /** Connections to one server. Further calls use gRPC. */
  public static final int MAX_CONNECTIONS = 16;

  private static final int MAX_TARGETS = 4_096;

  /** Short, because a write waits for this at each hop if a firewall drops the connection. */
  private static final int CONNECT_MILLIS = 250;

  /** How long gRPC is used after a refused connection. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long gRPC is used if there is no usable offer, or a firewall drops connections. */
  private static final long UNAVAILABLE_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** After these errors, falling back to gRPC would only wait for the same failure again. */
  private static final Set<Status.Code> UNREACHABLE =
      EnumSet.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  /** A connection is shared only by callers with the same expectations and certificate. */
  private record Target(RemoteCalls.Callee callee, long tlsVersion) {}

  private final Channels channels;
  private final DataLoops loops;
  private final @Nullable Tls tls;
  private final BufferPool memory;
  private final ThreadFactory connectors = new DefaultThreadFactory("data-connect", true);
  private final Cache<Target, Long> retryAt =
      CacheBuilder.newBuilder().maximumSize(MAX_TARGETS).build();

  // Guarded by this.
  private final ListMultimap<Target, DataClientConnection> idle = ArrayListMultimap.create();
  private final Multiset<Target> open = HashMultiset.create(); // Includes those connecting.
  private final Multiset<Target> connecting = HashMultiset.create();

  DataClient(Channels channels, DataLoops loops, @Nullable Tls tls) {
    this.channels = channels;
    this.loops = loops;
    this.tls = tls;
    this.memory = BufferPool.direct(DataConnection.memoryBytes(tls != null), MAX_TARGETS);
  }

  /** Returns a call on an idle connection. If there is none, opens one for a later call. */
  <Q, R> @Nullable ClientCall<Q, R> tryUnary(
      RemoteCalls calls, MethodDescriptor<Q, R> method, CallOptions options) {
    Target target = target(calls);
    DataClientConnection connection = takeIdle(target);
    if (connection != null) {
      return connection.newCall(method, options.getDeadline());
    }
    if (reserve(target, 1)) {
      connect(calls, target, made -> keep(target, made), (status, trailers) -> {});
    }
    return null;
  }

  /** Returns a streaming call. It waits for a new connection, because it may last long. */
  <Q, R> ClientCall<Q, R> stream(
      RemoteCalls calls, MethodDescriptor<Q, R> method, CallOptions options) {
    return new DeferredCall<>(
        call -> {
          Target target = target(calls);
          Consumer<@Nullable DataClientConnection> proceed =
              connection -> {
                if (connection == null) {
                  var unused = call.proceed(calls.call(method, options));
                } else if (!call.proceed(connection.newCall(method, options.getDeadline()))) {
                  keep(target, connection);
                }
              };
          DataClientConnection connection = takeIdle(target);
          if (connection == null && reserve(target, MAX_CONNECTIONS)) {
            connect(calls, target, proceed, call::fail);
          } else {
            proceed.accept(connection);
          }
        });
  }

  private Target target(RemoteCalls calls) {
    return new Target(calls.callee(), tls == null ? 0 : tls.version());
  }

  private synchronized @Nullable DataClientConnection takeIdle(Target target) {
    List<DataClientConnection> waiting = idle.get(target);
    return waiting.isEmpty() ? null : waiting.remove(waiting.size() - 1);
  }

  private synchronized void keep(Target target, @Nullable DataClientConnection connection) {
    if (connection != null && connection.isOpen()) {
      idle.put(target, connection);
    }
  }

  private synchronized boolean reserve(Target target, int maxConnecting) {
    Long due = retryAt.getIfPresent(target);
    return (due == null || System.nanoTime() - due >= 0)
        && connecting.count(target) < maxConnecting
        && open.count(target) < MAX_CONNECTIONS
        && open.add(target)
        && connecting.add(target);
  }

  private synchronized void connected(Target target) {
    connecting.remove(target);
  }

  private synchronized void abandon(Target target, long pauseNanos) {
    connecting.remove(target);
    open.remove(target);
    retryAt.put(target, System.nanoTime() + pauseNanos);
  }

  /**
   * Opens a connection.
   *
   * @param done receives null if the caller should use gRPC
   * @param failed is called instead if the server cannot be reached over gRPC either
   */
  private void connect(
      RemoteCalls calls,
      Target target,
      Consumer<@Nullable DataClientConnection> done,
      BiConsumer<Status, Metadata> failed) {
    DirectOffer.request(
        calls,
        DirectReadServiceGrpc.getOfferDataMethod(),
        (offer, status, trailers) -> {
          if (offer != null) {
            connectors.newThread(() -> done.accept(dial(target, offer))).start();
          } else if (UNREACHABLE.contains(status.getCode())) {
            abandon(target, 0);
            failed.accept(status, trailers);
          } else {
            boolean lasting = status.isOk() || status.getCode() == Status.Code.UNIMPLEMENTED;
            abandon(target, lasting ? UNAVAILABLE_NANOS : RETRY_NANOS);
            done.accept(null);
          }
        });
  }

  private @Nullable DataClientConnection dial(Target target, DirectOffer offer) {
    try {
      DataClientConnection connection = handshake(target, offer);
      connected(target);
      return connection;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // The caller is waiting, and gRPC may work without the direct memory that is missing here.
      log.debug(
          "cannot use the direct port address={} reason=\"{}\"", offer.address(), e.toString());
      abandon(target, e instanceof SocketTimeoutException ? UNAVAILABLE_NANOS : RETRY_NANOS);
      return null;
    }
  }

  private DataClientConnection handshake(Target target, DirectOffer offer) throws IOException {
    DataLoop loop = loops.next();
    SocketChannel socket = SocketChannel.open();
    DataConnection connection = null;
    try {
      socket.socket().connect(offer.address(), CONNECT_MILLIS);
      connection =
          new DataConnection(socket, offer.newEngine(tls), loop, memory, PayloadPool.SHARED);
      introduce(connection, socket, offer);
      DataClientConnection client = new DataClientConnection(connection, new TargetPool(target));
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

  private final class TargetPool implements DataClientConnection.Pool {
    private final Target target;

    TargetPool(Target target) {
      this.target = target;
    }

    @Override
    public void add(DataClientConnection connection) {
      keep(target, connection);
    }

    @Override
    public boolean remove(DataClientConnection connection) {
      synchronized (DataClient.this) {
        return idle.remove(target, connection);
      }
    }

    @Override
    public void closed(DataClientConnection connection) {
      synchronized (DataClient.this) {
        idle.remove(target, connection);
        open.remove(target);
      }
    }
  }
}
