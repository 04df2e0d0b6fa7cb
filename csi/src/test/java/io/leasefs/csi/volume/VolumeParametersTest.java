package io.leasefs.csi.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeParametersTest {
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
        .isEqualTo(new VolumeParameters(02770, 5, "n/x"));
  }

  @ParameterizedTest
  @CsvSource({"mode,778", "mode,17777", "maxFiles,-1", "maxFiles,99999999999999999999", "size,1"})
  void badParameterIsNamed(String key, String value) {
    assertThatThrownBy(() -> VolumeParameters.parse(Map.of(key, value)))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining(key);
  }
}
