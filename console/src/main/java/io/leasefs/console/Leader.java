package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.server.admin.MasterPlugin.Host;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reaches the leading master: directly on the leader, and over gRPC from a follower. Thread-safe.
 */
final class Leader implements AutoCloseable {
  private static final long TIMEOUT_NANOS = 3_000_000_000L;
  private static final long CALL_NANOS = 10_000_000_000L;
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(20);
  private static final long WRITE_WINDOW_BYTES = 4 << 20;
  private static final int READ_AHEAD_PARTS = 2;

  private final Host host;
  private final Optional<Tls> tls;
  private @Nullable Channels channels;

  Leader(Host host, Optional<Tls> tls) {
    this.tls = tls;
    this.host = host;
  }

  AdminApi admin() {
    return host.leading().getAsBoolean() ? host.admin() : remote();
  }

  MasterApi files() {
    return host.leading().getAsBoolean() ? host.files() : remote();
  }

  /** For a client that acts as this master. */
  LeaseFsConfig clientConfig() {
    LeaseFsConfig config = LeaseFsConfig.of(allMasters()).withProgram(new Program("console", ""));
    return tls.map(Tls::credentials).map(config::withCredentials).orElse(config);
  }

  /** Returns a new client that has this user's permissions. Its buffers take a few MiB a stream. */
  LeaseFs connect(Optional<Identity> user) {
    LeaseFsConfig config =
        clientConfig()
            .withTimeout(CLIENT_TIMEOUT)
            .withWriteWindowBytes(WRITE_WINDOW_BYTES)
            .withReadAheadParts(READ_AHEAD_PARTS);
    if (user.isEmpty()) {
      return LeaseFs.connect(config);
    }
    return LeaseFs.connect(
        config,
        new UserNetwork(
            user.get(),
            address -> RemoteMaster.onBehalfOf(user.get(), channels(), address, CALL_NANOS),
            new RemoteNetwork(CALL_NANOS, /* staleLookups= */ false, config.credentials())));
  }

  private List<ServerAddress> allMasters() {
    return await(host.masters().list()).stream()
        .flatMap(master -> master.address().stream())
        .toList();
  }

  RemoteChunkServer chunkServer(NodeStatus node, String cluster) {
    return new RemoteChunkServer(channels(), node.address(), TIMEOUT_NANOS, node.server(), cluster);
  }

  /** Waits for a reply for a bounded time. */
  static <T> T await(CompletableFuture<T> reply) {
    try {
      return reply.orTimeout(TIMEOUT_NANOS, TimeUnit.NANOSECONDS).join();
    } catch (CompletionException e) {
      throw switch (e.getCause()) {
        case LeaseFsException failure -> failure;
        case TimeoutException _ ->
            new LeaseFsException(ErrorCode.TIMED_OUT, "the cluster did not answer in time");
        case null, default -> e;
      };
    }
  }

  /** Like {@link #await}, but empty if the file or chunk does not exist. */
  static <T> Optional<T> find(CompletableFuture<T> reply) {
    return Tolerated.get(() -> await(reply), ErrorCode.NOT_FOUND);
  }

  /** Empty if the caller may not see the path, or it has been removed or replaced meanwhile. */
  static <T> Optional<T> visible(Supplier<T> lookup) {
    return Tolerated.get(
        lookup, ErrorCode.PERMISSION, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY);
  }

  private RemoteMaster remote() {
    ServerAddress address =
        await(host.masters().list()).stream()
            .filter(master -> master.state() == MastersApi.MasterState.LEADER)
            .flatMap(master -> master.address().stream())
            .findFirst()
            .orElseThrow(
                () -> new LeaseFsException(ErrorCode.NOT_LEADER, "the masters have no leader"));
    return new RemoteMaster(channels(), address, TIMEOUT_NANOS);
  }

  private synchronized Channels channels() {
    if (channels == null) {
      channels = new Channels("console", 1).secure(tls.orElse(null));
    }
    return channels;
  }

  @Override
  public synchronized void close() {
    if (channels != null) {
      channels.close();
    }
  }
}
