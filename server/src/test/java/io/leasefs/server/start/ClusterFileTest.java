package io.leasefs.server.start;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFileTest {
  @Test
  void anEmptyDirectoryIsRefusedOnlyInPlaceOfAllData(@TempDir Path root) throws Exception {
    ClusterFile file = new ClusterFile(Optional.of(root.resolve("state/chunkserver")));
    Path used = root.resolve("used");
    Path empty = root.resolve("disk/empty");
    file.requireDataDisks(List.of(used));
    DataDirectory.open(used, "chunkserver", "cs1", Optional.empty()).close();
    file.create();
    file.requireDataDisks(List.of(used, empty));
    assertThatThrownBy(() -> file.requireDataDisks(List.of(empty)))
        .hasMessageContaining("state/chunkserver shows");
  }
}
