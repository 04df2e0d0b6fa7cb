package io.leasefs.hadoop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFsConfig;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsTest {
  private final Configuration conf = new Configuration(false);

  private LeaseFsConfig client(String uri) throws IOException {
    return new Settings(URI.create(uri), conf).client();
  }

  @ParameterizedTest
  @CsvSource({"leasefs://m1/a, m1:9800", "leasefs://m1:7/, m1:7", "leasefs://[::1]:7, [::1]:7"})
  void theAuthorityIsAMaster(String uri, String master) throws IOException {
    assertThat(client(uri)).isEqualTo(LeaseFsConfig.of(master));
  }

  @Test
  void settingsOfOneClusterTakePrecedenceAndAffectNoOther() throws IOException {
    conf.set("fs.leasefs.prod.masters", "m1:1, m2:2");
    conf.set("fs.leasefs.prod.timeout", "2s");
    conf.set("fs.leasefs.timeout", "5s");
    assertThat(client("leasefs://prod"))
        .isEqualTo(LeaseFsConfig.of("m1:1,m2:2").withTimeout(Duration.ofSeconds(2)));
    assertThat(client("leasefs://other"))
        .isEqualTo(LeaseFsConfig.of("other:9800").withTimeout(Duration.ofSeconds(5)));
  }

  @ParameterizedTest
  @CsvSource({
    "prod.masters, m1",
    "timeout, soon",
    "write-window, 1KiB",
    "read-ahead-parts, many",
    "read-ahead-parts, 65"
  })
  void aBadValueNamesItsKey(String key, String value) {
    conf.set("fs.leasefs." + key, value);
    assertThatThrownBy(() -> client("leasefs://prod"))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("fs.leasefs." + key + "=" + value + ": ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"leasefs:///a", "leasefs://m1:1,m2:2/a", "leasefs://fs_1:9800/a"})
  void aUriNeedsOneHost(String uri) {
    assertThatThrownBy(() -> client(uri)).hasMessageContaining("fs.leasefs.NAME.masters");
  }

  @Test
  void incompleteCredentialsAreRefused() {
    conf.set("fs.leasefs.tls.cert", "etl.crt");
    assertThatThrownBy(() -> client("leasefs://prod"))
        .hasMessageStartingWith("fs.leasefs.tls.key is not set");
  }
}
