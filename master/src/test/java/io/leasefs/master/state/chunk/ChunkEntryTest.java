package io.leasefs.master.state.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ChunkEntryTest {
  private static ChunkEntry entry(long firstSerial, Optional<ChunkSeal> seal) {
    return new ChunkEntry(
        new ChunkSpec(new ChunkHandle(50), new FileId(7), 1 << 20, Durability.REPLICATED),
        0,
        3,
        new Configuration(3, Optional.empty(), List.of(), firstSerial),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        ChunkContent.fromSeal(seal),
        false,
        List.of(),
        OptionalLong.empty());
  }

  @Test
  void lostChunkOccupiesOneByteMoreThanItsFixedLength() {
    ChunkEntry lost = entry(0, Optional.empty()).withFixedLength(OptionalLong.of(100)).asLost();

    assertThat(lost.content()).isEqualTo(new ChunkContent.Lost(101));
    assertThat(lost.seal()).contains(new ChunkSeal(0, 101, 0));
    assertThat(ChunkContent.fromSeal(lost.seal())).isEqualTo(lost.content());
    assertThat(lost.visibleSeal()).contains(ChunkSeal.placeholder(100));
  }

  @Test
  void versionKeepsItsReleasedEncoding() {
    long number = Ordinal.of(2, 3_000_000_007L);

    assertThat(ChunkVersion.decode(number)).isEqualTo(new ChunkVersion(2, 3, 7));
    assertThat(ChunkVersion.decode(number).afterMove().encode())
        .isEqualTo(Ordinal.of(2, 4_000_000_000L));
    ChunkVersion last = ChunkVersion.decode(Ordinal.MAX_INDEX);
    assertThat(last.afterMove().encode()).isEqualTo(Ordinal.MAX_INDEX);
  }

  @Test
  void sealThatIsOlderThanTheActiveVersionDoesNotHideTheVersionStart() {
    assertThat(entry(91, Optional.of(new ChunkSeal(90, 1_000, 1))).committedSerial()).isEqualTo(91);
    assertThat(entry(80, Optional.of(new ChunkSeal(90, 1_000, 1))).committedSerial()).isEqualTo(90);
    assertThat(entry(80, Optional.empty()).committedSerial()).isEqualTo(80);
  }
}
