package io.leasefs.client.edge;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.edge.NanoTimeClock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.LagAwareScheduler;
import io.leasefs.common.rpc.DirectReadClient;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.data.DataLoops;
import io.leasefs.common.rpc.tls.Tls;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Reaches servers over gRPC and over the chunkservers' direct ports. Thread-safe. */
public final class RemoteNetwork implements Network {
  private final DataLoops dataLoops = new DataLoops("leasefs-client-data", 1);
  private final Channels channels;
  private final Map<ServerAddress, RemoteMaster> masters = new ConcurrentHashMap<>();
  private final Map<ServerAddress, RemoteChunkServer> chunkServers = new ConcurrentHashMap<>();
  private final Map<ServerAddress, RemoteChunkServer> unchecked = new ConcurrentHashMap<>();
  private final DirectReadClient directReads;
  private final @Nullable Tls tls;
  private final long callTimeoutNanos;
  private final boolean staleLookups;

  /** With credentials, all connections use mutual TLS. Unusable files are INVALID_ARGUMENT. */
  public RemoteNetwork(
      long callTimeoutNanos, boolean staleLookups, Optional<Credentials> credentials) {

    this.tls = credentials.isPresent() ? Tls.load(credentials.get()) : null;
    this.channels = new Channels("leasefs-client", 2).secure(tls).withDataProtocol(dataLoops);
    this.directReads = new DirectReadClient(channels, this::chunkServer);
    this.staleLookups = staleLookups;
    this.callTimeoutNanos = callTimeoutNanos;
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return master(address);
  }

  @Override
  public RemoteMaster master(ServerAddress address) {
    return masters.computeIfAbsent(
        address, a -> new RemoteMaster(channels, a, callTimeoutNanos, staleLookups));
  }

  @Override
  public DirectReads directReads() {
    return directReads;
  }

  @Override
  public RemoteChunkServer chunkServer(ServerAddress address) {
    return chunkServers.computeIfAbsent(
        address, a -> new RemoteChunkServer(channels, a, callTimeoutNanos));
  }

  @Override
  public ChunkApi anyChunkServer(ServerAddress address) {
    return unchecked.computeIfAbsent(
        address, a -> RemoteChunkServer.any(channels, a, callTimeoutNanos));
  }

  @Override
  public Scheduler paced(Scheduler timer) {
    return new LagAwareScheduler(timer, new NanoTimeClock(), channels::threads);
  }

  @Override
  public void close() {
    directReads.close();
    channels.close();
    dataLoops.close();
    if (tls != null) {
      tls.stopReloading();
    }
  }
}
