package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StripePlannerTest {
  private static final ErasureScheme SCHEME = new ErasureScheme(3, 2);

  @Test
  void earlierChunksGiveWayToOneWithoutAFreeServer() {
    var chunks = List.of(chunk(9, "a", "b"), chunk(8, "b", "c"), chunk(7, "a"));
    assertThat(plan(chunks).values())
        .extracting(StripePlanner.Chunk::lengthBytes)
        .containsExactly(7L, 9L, 8L);
  }

  @Test
  void aChunkThatWouldShareAServerIsLeftOut() {
    var chunks = List.of(chunk(9, "a", "b"), chunk(8, "a", "b"), chunk(7, "a", "b"), chunk(6, "c"));
    assertThat(plan(chunks).values())
        .extracting(StripePlanner.Chunk::lengthBytes)
        .containsExactly(9L, 8L, 6L);
    assertThat(plan(chunks.subList(0, 3))).isEmpty();
  }

  @Test
  void aStripeIsAtLeastHalfFull() {
    assertThat(plan(List.of(chunk(10, "a"), chunk(3, "b"), chunk(2, "c")))).hasSize(3);
    assertThat(plan(List.of(chunk(10, "a"), chunk(3, "b"), chunk(1, "c")))).isEmpty();
  }

  @Test
  void aRackGetsMoreChunksThanMayBeLostOnlyIfThereIsNoOther() {
    assertThat(
            plan(List.of(chunk(9, "a1", "b1"), chunk(8, "a2", "b1"), chunk(7, "a3", "b1")))
                .keySet())
        .extracting(ServerId::name)
        .containsExactly("a1", "a2", "b1");
    assertThat(plan(List.of(chunk(9, "a1"), chunk(8, "a2"), chunk(7, "a3")))).hasSize(3);
  }

  /** A server's first letter is its rack. */
  private static Map<ServerId, StripePlanner.Chunk> plan(List<StripePlanner.Chunk> chunks) {
    return StripePlanner.plan(SCHEME, chunks, server -> server.name().substring(0, 1));
  }

  private static StripePlanner.Chunk chunk(long length, String... servers) {
    return new StripePlanner.Chunk(
        new ChunkHandle(length), length, Stream.of(servers).map(ServerId::new).toList());
  }
}
