package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObserverTest {
  /** Only then must the quota, which was read between the two layouts, hold no reservation. */
  @ParameterizedTest
  @CsvSource({
    "true, 1, true, true",
    "true, 2, true, false",
    "true, 2, false, false",
    "false, 1, true, false"
  })
  void fileStaysSealedOnlyIfNoChunkWasOpenInBetween(
      boolean sealedBefore, long versionAfter, boolean sealedAfter, boolean expected) {
    assertThat(Observer.stayedSealed(layout(1, sealedBefore), layout(versionAfter, sealedAfter)))
        .isEqualTo(expected);
  }

  private static FileLayout layout(long version, boolean sealed) {
    FileId file = new FileId(7);
    ChunkLayout chunk =
        new ChunkLayout(
            new ChunkSpec(new ChunkHandle(9), file, 1 << 20, Durability.REPLICATED),
            0,
            0,
            new Configuration(version, Optional.empty(), List.of(), 0),
            List.of(),
            sealed ? Optional.of(new ChunkSeal(1, 10, 0)) : Optional.empty(),
            0,
            false,
            List.of());
    return new FileLayout(file, null, List.of(chunk), true);
  }
}
