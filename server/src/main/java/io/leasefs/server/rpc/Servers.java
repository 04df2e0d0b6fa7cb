package io.leasefs.server.rpc;

import com.google.common.base.Throwables;
import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.channel.EventLoops;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.server.rpc.auth.AccessInterceptor;
import io.leasefs.server.security.AccessControl;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelOption;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC listeners of one process, and their threads.
 *
 * <p>Calls run directly on these threads, which saves a hand-off. A handler that blocks must use
 * another thread.
 *
 * <p>A peer's use of memory is limited to {@value #WINDOW_BYTES} unrequested bytes per call,
 * {@value #MAX_CALLS} calls per connection, and the limits of each service.
 */
public final class Servers implements AutoCloseable {
  static final int WINDOW_BYTES = 256 << 10;
  static final int MAX_CALLS = 1024;
  private static final long KEEP_ALIVE_SECONDS = 10;
  private static final long KEEP_ALIVE_TIMEOUT_SECONDS = 5;
  private static final long PERMITTED_KEEP_ALIVE_SECONDS = 5;

  /** A chunkserver's ping may wait behind the data of a slow reader. */
  private static final long DATA_KEEP_ALIVE_TIMEOUT_SECONDS = 60;

  // Warns whenever a reader goes away early. The field keeps the logger, and so its level, alive.
  private static final Logger GRPC_LOG = Logger.getLogger("io.grpc.netty.NettyServerHandler");

  static {
    GRPC_LOG.setLevel(Level.SEVERE);
  }

  private final EventLoops loops;
  private final boolean ownsLoops;

  private final List<Server> servers = new ArrayList<>();
  private final RunningCalls directCalls = new RunningCalls();

  private final List<ListenerExtension> extensions = new ArrayList<>();
  private final @Nullable ServerIdentity identity;
  private @Nullable AccessInterceptor access;
  private @Nullable Tls tls;

  public Servers(String name, int threads) {
    this(name, threads, null);
  }

  /** Creates listeners that refuse calls meant for a server other than {@code identity}. */
  public Servers(String name, int threads, @Nullable ServerIdentity identity) {
    this(new EventLoops(name, threads), /* ownsLoops= */ true, identity);
  }

  /** Uses shared loops, which the caller closes afterwards. */
  public Servers(EventLoops loops, ServerIdentity identity) {
    this(loops, /* ownsLoops= */ false, identity);
  }

  private Servers(EventLoops loops, boolean ownsLoops, @Nullable ServerIdentity identity) {
    this.loops = loops;
    this.ownsLoops = ownsLoops;
    this.identity = identity;
  }

  /** Makes the listeners that start after this call require mutual TLS, unless it is null. */
  public synchronized Servers secure(@Nullable Tls tls) {
    this.tls = tls;
    return this;
  }

  /** Enforces {@code AccessPolicy} on every listener that starts after this call. Needs TLS. */
  public synchronized void restrict(AccessControl control) {
    access = new AccessInterceptor(control);
  }

  /** Applies an extension to every listener that starts after this call. */
  public synchronized void extend(ListenerExtension extension) {
    extensions.add(extension);
  }

  /**
   * Starts listening and returns the address; port 0 means any free port. Fails with
   * INVALID_ARGUMENT if the host is unknown or the port is in use.
   */
  public synchronized ServerAddress listen(ServerAddress at, RpcService service) {
    InetAddress host;
    try {
      host = InetAddress.getByName(at.host());
    } catch (UnknownHostException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT, "cannot listen on " + at + ": unknown host", null, e);
    }
    ChannelFactory<ServerChannel> listeners =
        new ReflectiveChannelFactory<>(loops.serverChannelType());
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, at.port()))
            .directExecutor()
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .channelFactory(tls == null ? listeners : PlaintextRefusal.addTo(listeners))
            .withChildOption(ChannelOption.TCP_NODELAY, true)
            .flowControlWindow(WINDOW_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS)
            .maxInboundMessageSize(service.maxMessageBytes())
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(
                identity != null ? DATA_KEEP_ALIVE_TIMEOUT_SECONDS : KEEP_ALIVE_TIMEOUT_SECONDS,
                TimeUnit.SECONDS)
            .permitKeepAliveTime(PERMITTED_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true);
    if (tls != null) {
      builder.sslContext(tls.serverContext());
    }
    List<String> offered = new ArrayList<>();
    List<ServerServiceDefinition> definitions = service.services();
    List<ServerStreamTracer.Factory> tracers = tracers(definitions);
    tracers.forEach(builder::addStreamTracerFactory);
    for (ServerServiceDefinition definition : definitions) {
      builder.addService(definition);
      offered.add(definition.getServiceDescriptor().getName());
    }
    BatchServer.of(definitions.stream().map(this::restricted).toList(), tracers)
        .ifPresent(builder::addService);
    extensions.forEach(extension -> extension.configure(builder, definitions));
    builder.fallbackHandlerRegistry(ServerIdentity.refuseOtherServices(offered));
    if (identity != null) {
      builder.intercept(identity);
    }
    if (access != null) {
      builder.addTransportFilter(access).intercept(access);
    }
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INVALID_ARGUMENT,
          "cannot listen on " + at + ": " + Throwables.getRootCause(e).getMessage(),
          "choose another port, or stop what listens there",
          e);
    }
    servers.add(server);
    return new ServerAddress(at.host(), server.getPort());
  }

  synchronized List<ServerStreamTracer.Factory> tracers(List<ServerServiceDefinition> services) {
    return extensions.stream().flatMap(extension -> extension.tracers(services).stream()).toList();
  }

  synchronized @Nullable Tls tls() {
    return tls;
  }

  /** Adds the caller's identity to the attributes of a connection that gRPC did not accept. */
  synchronized Attributes identified(Attributes transport) {
    return access == null ? transport : access.transportReady(transport);
  }

  /** The listener's interceptors see neither the calls in a batch nor those of the direct port. */
  synchronized ServerServiceDefinition restricted(ServerServiceDefinition service) {
    return access == null ? service : ServerInterceptors.intercept(service, access);
  }

  /** Makes {@link #closeGracefully} apply to a service of the direct port too. */
  ServerServiceDefinition stoppedGracefully(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(service, directCalls);
  }

  /** Refuses new calls, waits up to the timeout for running ones, and then cancels them. */
  public synchronized void closeGracefully(long timeoutNanos) throws InterruptedException {
    servers.forEach(Server::shutdown);
    long end = System.nanoTime() + timeoutNanos;
    directCalls.stop(timeoutNanos);
    for (Server server : servers) {
      server.awaitTermination(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
    }
    close();
  }

  /** Breaks all connections and stops the threads; does not wait. */
  @Override
  public synchronized void close() {
    servers.forEach(Server::shutdownNow);
    if (ownsLoops) {
      loops.close();
    }
  }
}
