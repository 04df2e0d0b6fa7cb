package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StripePlannerTest {
  private static final ErasureScheme SCHEME = new ErasureScheme(3, 2);

  @Test
  void earlierChunksGiveWayToOneWithoutAFreeServer() {
    var chunks = List.of(chunk(9, "a", "b"), chunk(8, "b", "c"), chunk(7, "a"));
    assertThat(StripePlanner.plan(SCHEME, chunks).values())
        .extracting(StripePlanner.Chunk::lengthBytes)
        .containsExactly(7L, 9L, 8L);
  }

  @Test
  void aChunkThatWouldShareAServerIsLeftOut() {
    var chunks = List.of(chunk(9, "a", "b"), chunk(8, "a", "b"), chunk(7, "a", "b"), chunk(6, "c"));
    assertThat(StripePlanner.plan(SCHEME, chunks).values())
        .extracting(StripePlanner.Chunk::lengthBytes)
        .containsExactly(9L, 8L, 6L);
    assertThat(StripePlanner.plan(SCHEME, chunks.subList(0, 3))).isEmpty();
  }

  @Test
  void aStripeIsAtLeastHalfFull() {
    assertThat(StripePlanner.plan(SCHEME, List.of(chunk(10, "a"), chunk(3, "b"), chunk(2, "c"))))
        .hasSize(3);
    assertThat(StripePlanner.plan(SCHEME, List.of(chunk(10, "a"), chunk(3, "b"), chunk(1, "c"))))
        .isEmpty();
  }

  private static StripePlanner.Chunk chunk(long length, String... servers) {
    return new StripePlanner.Chunk(
        new ChunkHandle(length), length, Stream.of(servers).map(ServerId::new).toList());
  }
}
