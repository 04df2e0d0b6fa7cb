package io.leasefs.master.log.ratis;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how a master enters its group, before Ratis starts.
 *
 * <p>A master without a log may have lost one, and with it its votes and the entries it
 * acknowledged. It therefore starts as a voter only if no peer has a log, and {@link Founding} has
 * no objection. Otherwise it waits until the leader has removed it, and gets a vote again after it
 * has caught up.
 *
 * @param founders the initial configuration; empty if it comes from the log or the leader
 * @param addresses the Raft addresses to use, whatever old log entries say
 * @param rejoining whether the leader should add this master without an operator's command
 */
record Bootstrap(
    Map<ServerId, ServerAddress> founders,
    Map<ServerId, ServerAddress> addresses,
    boolean rejoining) {
  private static final Logger logger = LoggerFactory.getLogger(Bootstrap.class);
  private static final Duration PAUSE_AFTER_OBJECTION = Duration.ofSeconds(1);

  /** Blocks until the peers' answers allow a decision. */
  static Bootstrap decide(RatisSettings settings, boolean hasLog, Founding founding)
      throws IOException {
    if (settings.isAlone()) {
      if (!hasLog) {
        awaitNoObjection(founding);
      }
      return new Bootstrap(settings.peers(), settings.peers(), /* rejoining= */ false);
    }
    AtomicBoolean lost = new AtomicBoolean(!hasLog && founding.expectedCluster().isPresent());
    PeerService service =
        new PeerService(
            settings.self(),
            _ ->
                PeerStatus.starting(
                    settings.self(),
                    lost.get() ? PeerStatus.Phase.LOST : PeerStatus.Phase.STARTING,
                    hasLog));
    InetSocketAddress address =
        new InetSocketAddress(
            InetAddress.getAllByName(settings.listen().host())[0], settings.listen().port());
    // gRPC's shutdown can miss a connection that it has just accepted, and then never terminates.
    // Stopping the event loop closes every connection, and the port.
    EventLoopGroup loop = new NioEventLoopGroup(1);
    try {
      NettyServerBuilder builder =
          NettyServerBuilder.forAddress(address)
              .channelType(NioServerSocketChannel.class)
              .bossEventLoopGroup(loop)
              .workerEventLoopGroup(loop);
      // Binding also finds a port in use, for which Ratis would end the JVM.
      Server server = service.addTo(RaftTls.server(builder, settings.tls())).build().start();
      try {
        return hasLog
            ? new Bootstrap(Map.of(), settings.peers(), founding.restoring())
            : askPeers(settings, founding, lost);
      } finally {
        server.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the other masters", e);
    } finally {
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
  }

  private static void awaitNoObjection(Founding founding) throws IOException {
    Optional<String> reported = Optional.empty();
    Optional<String> objection = founding.objection().get();
    while (objection.isPresent()) {
      if (!objection.equals(reported)) {
        report(objection.get());
        reported = objection;
      }
      try {
        Thread.sleep(PAUSE_AFTER_OBJECTION);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted while waiting for the chunkservers", e);
      }
      objection = founding.objection().get();
    }
  }

  private static void report(String objection) {
    logger.warn(
        "no master has a log, and this one will not begin a new cluster; if there was one, mount its disks or restore a backup reason=\"{}\"",
        objection);
  }

  private static Bootstrap askPeers(RatisSettings settings, Founding founding, AtomicBoolean lost)
      throws InterruptedException {
    try (PeerSurvey survey = new PeerSurvey(settings)) {
      String reported = "";
      while (true) {
        List<PeerStatus> known = survey.poll();
        if (survey.allLackLogs(known)) {
          Optional<String> objection = objection(founding, lost.get(), known);
          if (objection.isEmpty()) {
            return new Bootstrap(settings.peers(), settings.peers(), /* rejoining= */ false);
          }
          if (!objection.get().equals(reported) || survey.shouldWarn()) {
            reported = objection.get();
            report(reported);
          }
          Thread.sleep(PAUSE_AFTER_OBJECTION);
          continue;
        }
        Map<ServerId, ServerAddress> members =
            new TreeMap<>(
                known.stream()
                    .filter(peer -> !peer.addresses().members().isEmpty())
                    .max(Comparator.comparingLong(PeerStatus::term))
                    .map(peer -> peer.addresses().members())
                    .orElse(Map.of()));
        if (members.containsKey(settings.self())) {
          lost.set(true);
        } else if (!members.isEmpty()) {
          members.putAll(settings.peers());
          return new Bootstrap(Map.of(), members, lost.get());
        }
        if (survey.shouldWarn()) {
          logger.warn(
              "this master has no log; waiting for a leader, or for all peers of a new cluster {}",
              survey);
          if (members.isEmpty() && known.stream().anyMatch(PeerStatus::hasLog)) {
            logger.warn(
                "if a majority of the masters has lost its log, set 'restore.master' on all to the id of one that has not, or stop that one, run {} there, and restore that file",
                Backups.FROM_DIRECTORY);
          }
        }
      }
    }
  }

  /** One master that knows of a cluster stops all, because the others could form a majority. */
  private static Optional<String> objection(
      Founding founding, boolean lost, List<PeerStatus> peers) {
    if (lost) {
      return Optional.of(founding.expectedCluster().orElse("it has seen the leader of a cluster"));
    }
    return peers.stream()
        .filter(peer -> peer.phase() == PeerStatus.Phase.LOST)
        .findFirst()
        .map(peer -> peer.id() + " knows of an existing cluster")
        .or(founding.objection());
  }
}
