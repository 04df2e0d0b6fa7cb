package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReachabilityTest {
  @ParameterizedTest
  @CsvSource({
    "m1:1, 127.0.1.1, m1:1, localhost:2, m1 resolves to the loopback address 127.0.1.1",
    "127.0.0.1:1, 127.0.0.1, cs1:1, m1:2, it advertises cs1:1 but listens only on 127.0.0.1:1",
    "0.0.0.0:1, 0.0.0.0, [::1]:1, m1:2, it advertises [::1]:1 although a master is at m1:2",
    "localhost:1, 127.0.0.1, localhost:1, 127.0.0.2:2, none",
    "0.0.0.0:1, 0.0.0.0, cs1:1, m1:2, none",
    "cs1:1, 192.0.2.1, cs1:1, localhost:2, none"
  })
  void reportsLoopbackOnlyWhereOtherHostsAreMeant(
      String listen, String bound, String advertised, String master, String expected) {
    Optional<String> problem =
        Reachability.problem(
            ServerAddress.parse(listen),
            InetAddress.ofLiteral(bound),
            ServerAddress.parse(advertised),
            List.of(ServerAddress.parse(master)));

    assertThat(problem.orElse("none")).isEqualTo(expected);
  }
}
