package io.leasefs.server.rpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.codec.DataMessages;
import io.leasefs.common.rpc.data.DataConnection;
import io.leasefs.common.rpc.data.DataFormat;
import io.leasefs.common.rpc.data.DataLoop;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.tls.Tls;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Serves the data protocol. Each call goes to the same handler as over gRPC, behind the same
 * authorization, audit and metrics. Clients beyond the connection limit use gRPC. Thread-safe.
 */
public final class DataServer {
  private final Servers servers;
  private final DataLoops loops;
  private final Map<String, ServerMethodDefinition<?, ?>> methods;
  private final List<ServerStreamTracer.Factory> tracers;
  private final @Nullable SslContext context;
  private final BufferPool memory;
  private final int maxConnections;
  private final Semaphore slots;

  /**
   * Creates a server with the security settings and extensions that {@code servers} has now.
   *
   * @param maxConnections is lowered if there is too little memory
   */
  public DataServer(Servers servers, RpcService service, DataLoops loops, int maxConnections) {
    this(servers, service, dataMethods(servers, service.services()), loops, maxConnections);
  }

  /** Creates a server for a master, which serves only the stream of batched calls. */
  public static DataServer forBatches(
      Servers servers, RpcService service, DataLoops loops, int maxConnections) {
    return new DataServer(
        servers, service, batchMethod(servers, service.services()), loops, maxConnections);
  }

  private static Stream<ServerMethodDefinition<?, ?>> dataMethods(
      Servers servers, List<ServerServiceDefinition> all) {
    return all.stream()
        .flatMap(service -> servers.restricted(service).getMethods().stream())
        .filter(method -> DataMessages.carries(method.getMethodDescriptor()));
  }

  private static Stream<ServerMethodDefinition<?, ?>> batchMethod(
      Servers servers, List<ServerServiceDefinition> all) {
    return BatchServer.of(all.stream().map(servers::restricted).toList(), servers.tracers(all))
        .stream()
        .map(servers::restricted)
        .flatMap(service -> servers.stoppedGracefully(service).getMethods().stream());
  }

  /** Each served method must be behind the access checks of the listeners. */
  private DataServer(
      Servers servers,
      RpcService service,
      Stream<ServerMethodDefinition<?, ?>> served,
      DataLoops loops,
      int maxConnections) {
    this.servers = servers;
    this.loops = loops;
    methods =
        served.collect(
            Collectors.toMap(
                method -> method.getMethodDescriptor().getFullMethodName(), method -> method));
    tracers = servers.tracers(service.services());
    Tls tls = servers.tls();
    context = tls == null ? null : tls.socketServerContext();
    int memoryBytes = DataConnection.memoryBytes(tls != null);
    // Each connection may also hold one incomplete packet, in the heap if the pool is empty.
    long affordable =
        Math.min(
            PlatformDependent.maxDirectMemory() / 8 / memoryBytes,
            Runtime.getRuntime().maxMemory() / 2 / DataFormat.MAX_PACKET_BYTES);
    this.maxConnections = (int) Math.min(maxConnections, affordable);
    slots = new Semaphore(this.maxConnections);
    memory = BufferPool.direct(memoryBytes, this.maxConnections);
  }

  /** Returns the number of open connections. */
  public int connections() {
    return maxConnections - slots.availablePermits();
  }

  /** Whether another connection would be accepted. */
  public boolean hasRoom() {
    return slots.availablePermits() > 0;
  }

  /** Takes over a socket whose preface has been read. Blocks for the handshake. */
  public void accept(SocketChannel socket, byte[] token) throws IOException {
    DataLoop loop = loops.next();
    if (!slots.tryAcquire()) {
      throw new IOException("the limit of " + maxConnections + " data connections is reached");
    }
    boolean started = false;
    try {
      start(socket, token, loop);
      started = true;
    } finally {
      if (!started) {
        slots.release();
      }
    }
  }

  private void start(SocketChannel socket, byte[] token, DataLoop loop) throws IOException {
    SSLEngine engine = newEngine();
    DataConnection connection =
        new DataConnection(socket, engine, loop, memory, PayloadPool.SHARED);
    try {
      connection.admit(token);
      Attributes.Builder transport =
          Attributes.newBuilder()
              .set(DataConnection.OF_CALL, connection)
              .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, socket.getRemoteAddress());
      if (engine != null) {
        transport.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, engine.getSession());
      }
      connection.start(
          new DataServerConnection(
              connection, methods, tracers, servers.identified(transport.build()), slots::release));
    } catch (IOException | RuntimeException e) {
      connection.closeNow(new IOException(e));
      throw e;
    }
  }

  /** Engines created at the same time could resume each other's sessions; see {@link Tls}. */
  private synchronized @Nullable SSLEngine newEngine() {
    return context == null ? null : context.newEngine(ByteBufAllocator.DEFAULT);
  }
}
