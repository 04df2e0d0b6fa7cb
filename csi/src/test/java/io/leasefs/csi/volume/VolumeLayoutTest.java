package io.leasefs.csi.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeLayoutTest {
  private final VolumeLayout layout = new VolumeLayout(FilePath.parse("/volumes"));

  @ParameterizedTest
  @ValueSource(
      strings = {"", ".", "..", "../x", "/x", "a/b", "a/", "a\n", ".snapshot", ".snapshots"})
  void idsStayInTheirDirectory(String text) {
    assertThatThrownBy(() -> layout.directory(text, Map.of())).isInstanceOf(LeaseFsException.class);
    assertThatThrownBy(() -> layout.snapshot(text)).isInstanceOf(LeaseFsException.class);
    assertThat(layout.volume(VolumeLayout.idOf(text)).parent()).isEqualTo(layout.root());
  }

  @Test
  void differentNamesHaveDifferentIds() {
    String id = VolumeLayout.idOf("a b");
    assertThat(VolumeLayout.idOf(id)).isNotEqualTo(id);
    assertThat(VolumeLayout.idOf("pvc-1")).isEqualTo("pvc-1");
  }

  @Test
  void staticVolumeNamesItsDirectory() {
    assertThat(layout.directory("any/name", Map.of("path", "/data/"))).hasToString("/data");
  }
}
