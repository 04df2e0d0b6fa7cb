package io.leasefs.chunkserver.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class MasterSelectorTest {
  private static final LeaseTerms TERMS = LeaseTerms.ofTtl(1_000_000_000);

  @Test
  void longerTimeoutIsKeptWhileSomeAnswersAreSlow() {
    MasterSelector masters = new MasterSelector(List.of(ServerAddress.parse("m1:1")));
    long usual = masters.timeoutNanos(TERMS);
    masters.failed(true, TERMS);
    for (int i = 0; i < 100; i++) {
      masters.succeeded(i % 10 != 0);
      assertThat(masters.timeoutNanos(TERMS)).isEqualTo(2 * usual);
    }
    for (int i = 0; i < 32; i++) {
      masters.succeeded(true);
    }
    assertThat(masters.timeoutNanos(TERMS)).isEqualTo(usual);
  }
}
