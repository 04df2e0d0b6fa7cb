package io.leasefs.csi.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeParametersTest {
  @Test
  void fileDefaultsAreReadAndChecked() {
    var all = Map.of("chunkSize", "2MiB", "replication", "2", "durability", "synced");
    assertThat(VolumeParameters.parse(all).fileDefaults())
        .isEqualTo(new FileDefaults(2, 2 << 20, Durability.SYNCED));
    for (String key : all.keySet()) {
      assertThatThrownBy(() -> VolumeParameters.parse(Map.of(key, "17")))
          .hasMessageContaining("17");
      assertThatThrownBy(() -> VolumeParameters.parse(Map.of(key, "x"))).hasMessageContaining(key);
      assertThatThrownBy(() -> VolumeParameters.parse(Map.of(key, "0"))).hasMessageContaining(key);
    }
  }

  @Test
  void keysOfTheSidecarsNameTheClaim() {
    assertThat(
            VolumeParameters.parse(
                Map.of(
                    "mode",
                    "2770",
                    "maxFiles",
                    "5",
                    "csi.storage.k8s.io/pvc/name",
                    "x",
                    "csi.storage.k8s.io/pvc/namespace",
                    "n",
                    "csi.storage.k8s.io/pv/name",
                    "v")))
        .isEqualTo(new VolumeParameters(02770, 5, FileDefaults.NONE, "n/x"));
  }

  @ParameterizedTest
  @CsvSource({"mode,778", "mode,17777", "maxFiles,-1", "maxFiles,99999999999999999999", "size,1"})
  void badParameterIsNamed(String key, String value) {
    assertThatThrownBy(() -> VolumeParameters.parse(Map.of(key, value)))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining(key);
  }
}
