package io.leasefs.cluster.s3;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class SettingOptionsTest {
  @Test
  void passesOnOnlyTheOptionsThatAreGiven() {
    SettingOptions options =
        new SettingOptions()
            .value(GatewayKeys.HTTPS_CERT, "FILE", "")
            .value(GatewayKeys.DOMAIN, "NAME", "")
            .onOff(GatewayKeys.SKIP_TRASH, "")
            .onOff(GatewayKeys.PRIVATE_BUCKETS, "")
            .onOff(GatewayKeys.ALLOW_ANONYMOUS, "");

    new CommandLine(CommandLine.Model.CommandSpec.create())
        .addMixin("settings", options)
        .parseArgs("--https-cert", "s3.crt", "--skip-trash", "--private-buckets=false");

    assertThat(options.flags())
        .containsExactly("--https-cert=s3.crt", "--skip-trash=true", "--private-buckets=false");
  }
}
