package io.leasefs.client.edge;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.FailureDetector;
import java.util.Optional;

/** A network whose chunkservers are under one {@link FailureDetector}. */
public final class MonitoredNetwork implements Network {
  private final Network network;
  private final FailureDetector detector;

  public MonitoredNetwork(Network network, Scheduler scheduler) {
    this(network, new FailureDetector(network.paced(scheduler), Optional.empty()));
  }

  /** Also counts the waits for each chunkserver. */
  public MonitoredNetwork(Network network, Scheduler scheduler, ActivityMeter meter) {
    this(
        network,
        new FailureDetector(network.paced(scheduler), Optional.empty(), meter::chunkServer));
  }

  private MonitoredNetwork(Network network, FailureDetector detector) {
    this.network = network;
    this.detector = detector;
  }

  @Override
  public MasterApi master(ServerAddress address) {
    return network.master(address);
  }

  @Override
  public AdminApi admin(ServerAddress address) {
    return network.admin(address);
  }

  @Override
  public ChunkApi chunkServer(ServerAddress address) {
    return detector.monitor(address, network.chunkServer(address));
  }

  @Override
  public ChunkApi anyChunkServer(ServerAddress address) {
    return detector.monitor(address, network.anyChunkServer(address));
  }

  @Override
  public DirectReads directReads() {
    return network.directReads();
  }

  @Override
  public void close() {
    network.close();
  }
}
