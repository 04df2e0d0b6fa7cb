package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PeerRate;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SlowServersTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int FAST = 10_000_000;
  private static final int SLOW = FAST / 10;

  private final SlowServers servers = new SlowServers();
  private final Set<ServerId> live =
      IntStream.rangeClosed(1, 7).mapToObj(SlowServersTest::id).collect(Collectors.toSet());
  private long now;

  @BeforeEach
  void allHaveBeenFast() {
    pass(SECOND);
    chain(FAST, 1, 2, 3, 4, 5, 6, 7, 1);
  }

  @Test
  void oneSlowPairBlamesNeitherEnd() {
    chain(SLOW, 1, 2);
    assertThat(servers.all()).isEmpty();
  }

  @Test
  void aServerThatIsSlowWithTwoPartnersIsNamedAndReturnsByItself() {
    chain(SLOW, 1, 2);
    chain(SLOW, 2, 3);
    assertThat(servers.all()).containsExactly(id(2));
    pass(SlowServers.SLOW_NANOS);
    assertThat(servers.all()).isEmpty();
  }

  @Test
  void aSlowDiskIsFoundAlthoughItsServerSendsFast() {
    chain(SLOW, 1, 2);
    chain(FAST, 2, 4);
    chain(SLOW, 3, 2);
    assertThat(servers.all()).containsExactly(id(2));
  }

  @Test
  void aFastTransferClearsTheEvidence() {
    chain(SLOW, 1, 2);
    chain(FAST, 4, 2);
    chain(SLOW, 3, 2);
    assertThat(servers.all()).isEmpty();
  }

  @Test
  void aServerThatDividesItsLinkAmongManyPeersIsNotSlow() {
    for (int second = 0; second < 5; second++) {
      List<PeerRate> shares = new ArrayList<>();
      for (int peer = 2; peer <= 7; peer++) {
        shares.add(new PeerRate(id(peer), FAST / 6, 1000));
        servers.reported(id(peer), List.of(new PeerRate(id(1), FAST / 6, 1000)), now);
      }
      servers.reported(id(1), shares, now);
      pass(SECOND);
      assertThat(servers.all()).isEmpty();
    }
  }

  @Test
  void nobodyIsSlowOnceAllAre() {
    chain(SLOW, 1, 2, 3);
    assertThat(servers.all()).containsExactly(id(2));
    chain(SLOW, 3, 4, 5, 6, 7, 1);
    assertThat(servers.all()).isEmpty();
  }

  private void chain(int bytesPerSecond, int... members) {
    pass(2 * SECOND);
    for (int second = 0; second < 5; second++) {
      for (int i = 1; i < members.length; i++) {
        servers.reported(
            id(members[i - 1]), List.of(new PeerRate(id(members[i]), bytesPerSecond, 1000)), now);
      }
      pass(SECOND);
    }
  }

  private void pass(long nanos) {
    now += nanos;
    var _ = servers.tick(live, now);
  }

  private static ServerId id(int number) {
    return new ServerId("cs" + number);
  }
}
