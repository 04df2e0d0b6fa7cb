package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.Comparators;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.StrictHosts;
import io.leasefs.common.rpc.tls.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings of a master's log.
 *
 * @param self this master
 * @param folder the directory for the log and checkpoints; created if it is missing
 * @param peers the Raft addresses of all masters, including this one; a single master may use port
 *     0, because no peer connects to it
 * @param checkpointEvery ordinals between two checkpoints of a small state
 * @param listen where the Raft port is bound
 * @param electionTimeout the shortest silence of the leader after which an election starts
 * @param tls empty for plaintext
 */
public record RatisSettings(
    ServerId self,
    Path folder,
    SortedMap<ServerId, ServerAddress> peers,
    long checkpointEvery,
    ServerAddress listen,
    Duration electionTimeout,
    Optional<Tls> tls) {
  /**
   * Ratis needs up to four times this to notice a dead leader, and failover should take under 2 s.
   */
  public static final Duration DEFAULT_ELECTION_TIMEOUT = Duration.ofSeconds(3);

  /** The default of {@code checkpointEvery}. */
  public static final long DEFAULT_CHECKPOINT_EVERY = 100_000;

  private static final ServerAddress ANY_PORT = new ServerAddress("127.0.0.1", 0);

  public RatisSettings {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    if (!peers.containsKey(self)) {
      throw invalid("master " + self + " is not among the masters " + peers);
    }
    if (peers.size() > 1) {
      peers.values().forEach(address -> StrictHosts.require("--peers", address));
    }
    if (checkpointEvery < 1) {
      throw invalid("checkpoint every " + checkpointEvery + " entries");
    }
  }

  /** Listens at its own address in {@code peers}. */
  public RatisSettings(
      ServerId self, Path folder, SortedMap<ServerId, ServerAddress> peers, long checkpointEvery) {
    this(
        self,
        folder,
        peers,
        checkpointEvery,
        peers.getOrDefault(self, ANY_PORT),
        DEFAULT_ELECTION_TIMEOUT,
        Optional.empty());
  }

  /** A single-master group on a free loopback port. */
  public static RatisSettings alone(ServerId self, Path folder) {
    TreeMap<ServerId, ServerAddress> peers = new TreeMap<>();
    peers.put(self, ANY_PORT);
    return new RatisSettings(self, folder, peers, DEFAULT_CHECKPOINT_EVERY);
  }

  public RatisSettings listeningAt(ServerAddress address) {
    return new RatisSettings(self, folder, peers, checkpointEvery, address, electionTimeout, tls);
  }

  /**
   * How long a leader waits for its followers. A short election timeout does not shorten this,
   * because followers that are cut off elect another leader without waiting for this one.
   */
  Duration quorumTimeout() {
    return Comparators.max(electionTimeout, DEFAULT_ELECTION_TIMEOUT);
  }

  public RatisSettings withElectionTimeout(Duration timeout) {
    return new RatisSettings(self, folder, peers, checkpointEvery, listen, timeout, tls);
  }

  public RatisSettings withTls(Optional<Tls> own) {
    return new RatisSettings(self, folder, peers, checkpointEvery, listen, electionTimeout, own);
  }

  boolean isAlone() {
    return peers.size() == 1;
  }
}
