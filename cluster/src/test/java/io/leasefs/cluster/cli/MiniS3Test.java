package io.leasefs.cluster.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.Program;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.s3.AccessKey;
import io.leasefs.s3.GatewayConfig;
import org.junit.jupiter.api.Test;

class MiniS3Test {
  @Test
  void theGatewayNamesItselfInTheListOfClients() {
    GatewayConfig config =
        MiniS3.config(
            LeaseFsConfig.of("127.0.0.1:9800"),
            AccessKey.random(),
            ServerAddress.parse("127.0.0.1:9555"));

    assertThat(config.cluster().program())
        .contains(new Program("leasefs mini --s3", "127.0.0.1:9555"));
  }
}
