package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.config.Config;
import io.leasefs.server.config.ConfigReader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlaintextListenersTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--admin=127.0.0.2:1",
        "--admin=[::1]:1",
        "--admin=localhost:1",
        "--admin=0.0.0.0:1 --insecure",
        "--admin=0.0.0.0:1 --published-on=127.0.0.1",
        "--admin=0.0.0.0:1 --published-on=192.0.2.1 --insecure"
      })
  void loopbackOrConsentIsAccepted(String flags) {
    assertThatNoException().isThrownBy(() -> check(flags));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--admin=0.0.0.0:1",
        "--admin=[::]:1",
        "--admin=192.0.2.1:1",
        "--admin=0.0.0.0:1 --published-on=192.0.2.1",
        "--admin=0.0.0.0:1 --published-on=0.0.0.0"
      })
  void anyOtherListenerIsRefused(String flags) {
    assertThatThrownBy(() -> check(flags))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageEndingWith("is open to other hosts, and has no TLS");
  }

  private static void check(String flags) {
    Config config =
        new ConfigReader(
                List.of(
                    ServerKeys.ADMIN, PlaintextListeners.INSECURE, PlaintextListeners.PUBLISHED_ON))
            .read(List.of(flags.split(" ")), Map.of());
    PlaintextListeners.check(config, ServerKeys.ADMIN, config.get(ServerKeys.ADMIN), "use TLS");
  }
}
