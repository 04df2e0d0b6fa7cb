package io.leasefs.client.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.Durability;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProviderSettingsTest {
  private final Map<String, Object> given = new HashMap<>();
  private final Properties properties = new Properties();
  private final Map<String, String> environment = new HashMap<>();

  private Settings settings(String authority) {
    return new Settings(authority, given, properties, environment);
  }

  @Test
  void authorityListsMastersWithADefaultPort() {
    assertThat(settings("m1,m2:7").client().masters()).hasToString("[m1:9800, m2:7]");
    assertThat(settings("[::1]").client().masters()).hasToString("[[::1]:9800]");
  }

  @Test
  void generalMastersApplyOnlyWithoutAnAuthority() {
    assertThatThrownBy(() -> settings("").client()).hasMessageContaining("LEASEFS_MASTER");
    environment.put("LEASEFS_MASTER", "a:1");
    assertThat(settings("").client().masters()).hasToString("[a:1]");
    properties.setProperty("leasefs.masters", "b:1");
    assertThat(settings("").client().masters()).hasToString("[b:1]");
    assertThat(settings("prod").client().masters()).hasToString("[prod:9800]");
    properties.setProperty("leasefs.prod.masters", "c:1,d:1");
    assertThat(settings("prod").client().masters()).hasToString("[c:1, d:1]");
  }

  @Test
  void moreSpecificSourceWins() {
    environment.put("LEASEFS_TIMEOUT", "1s");
    assertThat(settings("prod").client().timeout()).hasSeconds(1);
    properties.setProperty("leasefs.timeout", "2s");
    assertThat(settings("prod").client().timeout()).hasSeconds(2);
    properties.setProperty("leasefs.prod.timeout", "3s");
    assertThat(settings("prod").client().timeout()).hasSeconds(3);
    given.put("timeout", Duration.ofSeconds(4));
    assertThat(settings("prod").client().timeout()).hasSeconds(4);
  }

  @Test
  void credentialsNeedAllThreeFilesAndCanBeUnsetForOneCluster() {
    environment.putAll(Map.of("LEASEFS_TLS_CERT", "c", "LEASEFS_TLS_KEY", "k"));
    assertThatThrownBy(() -> settings("prod").client()).hasMessageStartingWith("tls.ca is not set");
    given.put("tls.ca", Path.of("a"));
    assertThat(settings("prod").client().credentials())
        .contains(new Credentials(Path.of("c"), Path.of("k"), Path.of("a")));
    given.putAll(Map.of("tls.cert", "", "tls.key", "", "tls.ca", ""));
    assertThat(settings("prod").client().credentials()).isEmpty();
  }

  @Test
  void configObjectReplacesTheClientSettings() {
    LeaseFsConfig config = LeaseFsConfig.of("a:1");
    given.putAll(
        Map.of("config", config, "replication", 2, "durability", "synced", "trash", false));
    assertThat(settings("prod").client()).isSameAs(config);
    assertThat(settings("prod").newFiles())
        .isEqualTo(CreateOptions.DEFAULT.withReplication(2).withDurability(Durability.SYNCED));
    assertThat(settings("prod").usesTrash()).isFalse();
    given.put("timeout", "1s");
    assertThatThrownBy(() -> settings("prod").client()).hasMessageContaining("cannot be combined");
  }

  @ParameterizedTest
  @CsvSource({
    "masters,nowhere",
    "timeout,soon",
    "replication,0",
    "durability,high",
    "trash,maybe",
    "config,x",
    "master,a:1"
  })
  void invalidSettingIsNamed(String key, String value) {
    URI uri = URI.create("leasefs://127.0.0.1:1/");
    assertThatThrownBy(() -> new LeaseFsProvider().newFileSystem(uri, Map.of(key, value)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(key);
  }
}
