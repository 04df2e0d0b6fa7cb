package io.leasefs.client.write.frame;

import static io.leasefs.client.write.frame.WritableChunks.BUSY_USES;
import static io.leasefs.client.write.frame.WritableChunks.LIFETIME_NANOS;
import static io.leasefs.client.write.frame.WritableChunks.MAX_ENTRIES;
import static io.leasefs.client.write.frame.WritableChunks.TENURE_LIFETIME_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WritableChunksTest {
  private final WritableChunks cache = new WritableChunks();

  @Test
  void entryCoversItsRangeUntilItExpires() {
    ChunkLayout chunk = chunk(100, 50);
    cache.add(chunk, 7, 0);

    assertThat(cache.find(99, 7, 0)).isEmpty();
    assertThat(cache.find(100, 7, 0)).contains(chunk);
    assertThat(cache.find(149, 6 + LIFETIME_NANOS, 0)).contains(chunk);
    assertThat(cache.find(150, 7, 0)).isEmpty();
    assertThat(cache.find(100, 7 + LIFETIME_NANOS, 0)).isEmpty();
  }

  @Test
  void newEntryReplacesThoseThatStartInItsRange() {
    cache.add(chunk(100, 50), 0, 0);
    cache.add(chunk(0, 200), 0, 0);

    assertThat(cache.find(120, 0, 0)).contains(chunk(0, 200));
  }

  @Test
  void fullCacheTakesAnEntryOnlyAfterOthersExpire() {
    for (int i = 0; i <= MAX_ENTRIES; i++) {
      cache.add(chunk(i, 1), 0, 0);
    }
    assertThat(cache.find(MAX_ENTRIES - 1, 0, 0)).isPresent();
    assertThat(cache.find(MAX_ENTRIES, 0, 0)).isEmpty();

    cache.add(chunk(MAX_ENTRIES, 1), LIFETIME_NANOS, 0);
    assertThat(cache.find(MAX_ENTRIES, LIFETIME_NANOS, 0)).isPresent();
  }

  @Test
  void entryLastsLongerOnlyWithinItsTenure() {
    cache.add(chunk(0, 50), 0, 3);

    assertThat(cache.find(0, TENURE_LIFETIME_NANOS - 1, 3)).isPresent();
    assertThat(cache.find(0, TENURE_LIFETIME_NANOS, 3)).isEmpty();
    assertThat(cache.find(0, LIFETIME_NANOS, 4)).isEmpty();
    assertThat(cache.find(0, LIFETIME_NANOS, 0)).isEmpty();
  }

  @Test
  void busyEntryHasTheShortLifetime() {
    cache.add(chunk(0, 50), 0, 3);
    for (int i = 0; i < BUSY_USES; i++) {
      assertThat(cache.find(0, LIFETIME_NANOS, 3)).isPresent();
    }

    assertThat(cache.find(0, LIFETIME_NANOS - 1, 3)).isPresent();
    assertThat(cache.find(0, LIFETIME_NANOS, 3)).isEmpty();
  }

  @Test
  void entriesOfATenureDoNotKeepNewOnesOut() {
    for (int i = 0; i < MAX_ENTRIES; i++) {
      cache.add(chunk(i, 1), 0, 3);
    }
    cache.add(chunk(MAX_ENTRIES, 1), LIFETIME_NANOS, 3);

    assertThat(cache.find(MAX_ENTRIES, LIFETIME_NANOS, 3)).isPresent();
  }

  private static ChunkLayout chunk(long fileOffset, long length) {
    return new ChunkLayout(
        new ChunkSpec(
            new ChunkHandle(1 + fileOffset), new FileId(7), 1 << 20, Durability.REPLICATED),
        0,
        fileOffset,
        new Configuration(2, Optional.empty(), List.of(), 0),
        List.of(),
        Optional.of(ChunkSeal.placeholder(length)),
        0,
        /* recovering= */ false,
        List.of());
  }
}
