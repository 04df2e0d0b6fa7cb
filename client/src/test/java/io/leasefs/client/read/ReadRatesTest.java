package io.leasefs.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.fake.Layouts;
import io.leasefs.common.model.Location;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReadRatesTest {
  private static final long MS = 1_000_000;
  private static final List<Location> REPLICAS =
      Layouts.chunk(0, 0, 1 << 20, 1, 0, List.of(1, 2, 3), Optional.empty()).locations();

  private ReadRates rates = new ReadRates(false);

  private void read(int server, long millis, int busyServers) {
    rates.record(Layouts.address(server), false, 64 << 10, millis * MS, busyServers, 0);
  }

  private boolean isSlow(int server, long atMillis) {
    return rates.isSlow(Layouts.address(server), REPLICAS, atMillis * MS);
  }

  @Test
  void slowServerReturnsAfterFortyTimesItsDelay() {
    read(1, 100, 1);
    assertThat(isSlow(1, 3_999)).isTrue();
    assertThat(isSlow(1, 4_000)).isFalse();
  }

  @Test
  void slowClientBlamesNoServerOnceItHasTriedTwo() {
    read(1, 300, 1);
    read(2, 300, 1);
    assertThat(List.of(1, 2, 3)).noneMatch(server -> isSlow(server, 0));
  }

  @Test
  void serverThatSharesTheClientsLinkIsNotSlow() {
    read(1, 6, 1);
    read(2, 60, 8);
    assertThat(isSlow(2, 0)).isFalse();
  }

  @Test
  void longReadIsSlowOnlyAfterTwoSamples() {
    rates = new ReadRates(true);
    read(1, 200, 1);
    assertThat(isSlow(1, 0)).isFalse();
    read(1, 200, 1);
    assertThat(isSlow(1, 0)).isTrue();
  }
}
