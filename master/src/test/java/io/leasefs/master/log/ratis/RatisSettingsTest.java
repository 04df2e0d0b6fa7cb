package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys.LeaderElection;
import org.apache.ratis.server.RaftServerConfigKeys.Log.Appender;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RatisSettingsTest {
  @ParameterizedTest
  @ValueSource(strings = {"fs_1", "a.b_c.example", "-a", "a.1b", "a..b"})
  void peerWhoseNameRatisCannotParseIsRefused(String host) {
    assertThatThrownBy(() -> withPeer(host))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContainingAll("--peers", host);
  }

  @ParameterizedTest
  @ValueSource(strings = {"fs-1", "1fs", "fs-0.fs.example.", "10.0.0.1", "::1", "fe80::1%eth0"})
  void standardNamesAndAddressesAreAccepted(String host) {
    assertThat(withPeer(host).peers()).containsValue(new ServerAddress(host, 1));
  }

  private static RatisSettings withPeer(String host) {
    ServerId self = new ServerId("a");
    var peers =
        Map.of(self, new ServerAddress("a", 1), new ServerId("b"), new ServerAddress(host, 1));
    return new RatisSettings(self, Path.of("log"), new TreeMap<>(peers), 10);
  }

  @Test
  void entriesWaitForNoTimerOfRatis() {
    RaftProperties properties = RatisOperationLog.properties(withPeer("b.example"));

    assertThat(Appender.waitTimeMin(properties).isPositive()).isFalse();
  }

  @Test
  void shortElectionTimeoutStillLeavesTimeForSlowVotes() {
    ServerId self = new ServerId("a");
    ServerAddress here = new ServerAddress("a.example", 1);
    var peers =
        new TreeMap<>(Map.of(self, here, new ServerId("b"), new ServerAddress("b.example", 1)));
    RaftProperties properties =
        RatisOperationLog.properties(
            new RatisSettings(self, Path.of("log"), peers, 10)
                .withElectionTimeout(Duration.ofSeconds(1))
                .listeningAt(here));

    assertThat(
            List.of(
                Rpc.timeoutMin(properties),
                Rpc.timeoutMax(properties),
                Rpc.firstElectionTimeoutMin(properties),
                Rpc.firstElectionTimeoutMax(properties),
                LeaderElection.leaderStepDownWaitTime(properties)))
        .map(time -> time.toLong(TimeUnit.MILLISECONDS))
        .containsExactly(1000L, 6000L, 1000L, 6000L, 6000L);
  }
}
