package io.leasefs.common.rpc.channel;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.net.InetAddresses;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.codec.DataMessages;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.netty.channel.ChannelOption;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * The connections to other processes, and their threads. Each address has one for file data and one
 * for other calls. A connection opens on first use. A chunkserver has a separate instance for
 * heartbeats, so that data never delays them. Thread-safe; never blocks.
 *
 * <p>Callbacks and completions run on these threads and must not block.
 */
public final class Channels implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
  private static final long KEEP_ALIVE_SECONDS = 10; // gRPC allows no less
  private static final long KEEP_ALIVE_TIMEOUT_MILLIS = 2_000;

  /** A ping waits behind the data. The failure detector notices a failed server sooner. */
  private static final long BULK_KEEP_ALIVE_TIMEOUT_MILLIS = 30_000;

  private static final long BULK_IDLE_SECONDS = 15;
  private static final int WINDOW_BYTES = 4 << 20;

  /** Above this many addresses, those without a connection are forgotten. */
  private static final int MAX_ADDRESSES = 4_096;

  // Warns of unknown hosts and of interrupted look-ups, which our callers report themselves.
  // The field keeps the logger, and so its level, alive.
  private static final Logger GRPC_LOG = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  static {
    GRPC_LOG.setLevel(Level.OFF);
  }

  private final EventLoops loops;
  private final boolean ownsLoops;
  private final Traffic traffic = new Traffic();
  private final Map<Target, Connection> channels = new HashMap<>();
  private final LoadingCache<ServerAddress, LongAdder> receivedBytes =
      CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(LongAdder::new));
  private volatile @Nullable Tls tls;
  private volatile @Nullable DataClient data;
  private boolean closed;

  /** Starts its threads with the first connection. */
  public Channels(String name, int threads) {
    this(new EventLoops(name, threads), true);
  }

  /** Uses shared loops, which the caller closes afterwards. */
  public Channels(EventLoops loops) {
    this(loops, false);
  }

  private Channels(EventLoops loops, boolean ownsLoops) {
    this.loops = loops;
    this.ownsLoops = ownsLoops;
  }

  /** Makes all connections use TLS, unless it is null. Call it before the first one. */
  public Channels secure(@Nullable Tls tls) {
    this.tls = tls;
    return this;
  }

  /**
   * Lets data and batches use the servers' direct ports. Call it after {@link #secure}. The caller
   * closes the loops.
   */
  public Channels withDataProtocol(DataLoops dataLoops) {
    data = new DataClient(this, dataLoops, tls);
    return this;
  }

  /** Returns null if this method can only be called over gRPC. */
  @Nullable DataClient dataClient(MethodDescriptor<?, ?> method) {
    return DataMessages.carries(method) ? data : null;
  }

  /** Returns null if these channels use only gRPC. */
  @Nullable DataClient dataClient() {
    return data;
  }

  public @Nullable Tls tls() {
    return tls;
  }

  /** A TLS connection is shared only by callers that expect the same certificate. */
  private record Target(ServerAddress address, @Nullable ExpectedPeer server, boolean bulk) {}

  synchronized Connection to(ServerAddress address, ExpectedPeer server, boolean bulk) {
    Target target = new Target(address, tls == null ? null : server, bulk);
    Connection connection = channels.get(target);
    if (connection == null) {
      if (channels.size() >= MAX_ADDRESSES) {
        forgetDisconnected();
      }
      connection = new Connection(address, tls, () -> open(address, server, bulk));
      channels.put(target, connection);
      if (closed) {
        connection.close();
      }
    }
    return connection;
  }

  private void forgetDisconnected() {
    Map.copyOf(channels)
        .forEach((target, connection) -> {
          if (connection.isDisconnected()) {
            channels.remove(target);
            connection.close();
          }
        });
  }

  @SuppressWarnings("deprecation") // the alternative is a registry shared with the application
  private ManagedChannel open(ServerAddress address, ExpectedPeer server, boolean bulk) {
    NettyChannelBuilder builder =
        InetAddresses.isInetAddress(address.host())
            ? NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddresses.forString(address.host()), address.port()))
            : NettyChannelBuilder.forTarget(HostResolver.TARGET)
                .nameResolverFactory(HostResolver.factory(address));
    if (tls == null) {
      builder.usePlaintext();
    } else {
      builder.sslContext(tls.clientContext(server));
    }
    if (bulk) {
      builder.idleTimeout(BULK_IDLE_SECONDS, TimeUnit.SECONDS);
    }
    return builder
        .intercept(traffic.counting())
        .directExecutor()
        // Automatic sizing adds a ping and its answer to every few small messages.
        .flowControlWindow(WINDOW_BYTES)
        .disableRetry()
        .disableServiceConfigLookUp()
        .proxyDetector(target -> null)
        .eventLoopGroup(loops.group())
        .channelType(loops.channelType())
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .withOption(ChannelOption.TCP_NODELAY, true)
        .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(
            bulk ? BULK_KEEP_ALIVE_TIMEOUT_MILLIS : KEEP_ALIVE_TIMEOUT_MILLIS,
            TimeUnit.MILLISECONDS)
        .build();
  }

  /** Returns the counter of the bytes that arrive from an address in data calls. */
  LongAdder receivedBytes(ServerAddress address) {
    return receivedBytes.getUnchecked(address);
  }

  /** Returns the counters of gRPC traffic. */
  public Traffic traffic() {
    return traffic;
  }

  /** Returns the threads that read the connections. */
  public List<Executor> threads() {
    DataClient direct = data;
    List<Executor> threads = new ArrayList<>(direct == null ? List.of() : direct.threads());
    loops.group().forEach(threads::add);
    return threads;
  }

  /** Returns the scheduler for call timeouts. */
  public ScheduledExecutorService timers() {
    return loops.group();
  }

  /** Breaks all streams and stops the threads; does not wait. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (data != null) {
      data.close();
    }
    // Iterates over a copy, because a failed call may open another connection on this thread.
    List.copyOf(channels.values()).forEach(Connection::close);
    if (ownsLoops) {
      loops.close();
    }
  }
}
