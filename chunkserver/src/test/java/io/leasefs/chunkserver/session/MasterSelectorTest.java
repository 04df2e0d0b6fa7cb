package io.leasefs.chunkserver.session;

import io.leasefs.common.lease.LeaseTerms;
import java.util.List;
import io.leasefs.common.model.ServerAddress;
import org.junit.jupiter.api.Test;
import static org.assertj.core.api.Assertions.assertThat;
class MasterSelectorTest {
private static final LeaseTerms TERMS = LeaseTerms.ofTtl(1_000_000_000);

@Test void longerTimeoutIsKeptWhileSomeAnswersAreSlow() {
MasterSelector masters = new MasterSelector(List.of(ServerAddress.parse("m1:1")));
long usual = masters.timeoutNanos(TERMS); masters.failed(true, TERMS);
for (int i = 0; i < 100; i++) { masters.succeeded(i % 10 != 0); assertThat(masters.timeoutNanos(TERMS)).isEqualTo(2 * usual); }
for (int i = 0; i < 32; i++) { masters.succeeded(true); }
assertThat(masters.timeoutNanos(TERMS)).isEqualTo(usual); }
}
