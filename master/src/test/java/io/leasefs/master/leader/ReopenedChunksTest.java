package io.leasefs.master.leader;

import static io.leasefs.master.leader.ReopenedChunks.ACTIVE_NANOS;
import static io.leasefs.master.leader.ReopenedChunks.KEEP_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.chunk.ChunkContent;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReopenedChunksTest {
  private final ReopenedChunks chunks = new ReopenedChunks(new ReopenedChunks.Limits(2, 3, 4));
  private final Map<ChunkHandle, ChunkEntry> records = new HashMap<>();
  private final Set<String> failed = new HashSet<>();

  @Test
  void chunkIsKeptForAWhileAfterItsLastUse() {
    use(1, 7, "a");
    assertThat(expire(ACTIVE_NANOS)).isEmpty();
    chunks.used(new ChunkHandle(1), ACTIVE_NANOS);

    assertThat(expire(ACTIVE_NANOS + KEEP_NANOS - 1)).isEmpty();
    assertThat(expire(ACTIVE_NANOS + KEEP_NANOS)).containsExactly(1L);
    assertThat(chunks.keeps(new ChunkHandle(1))).isFalse();
  }

  @Test
  void fileOverItsLimitLosesItsLeastRecentlyUsedIdleChunk() {
    use(1, 8, "a");
    use(2, 7, "b");
    use(3, 7, "c");
    use(2, 7, "b");
    use(4, 7, "d");

    assertThat(expire(ACTIVE_NANOS - 1)).as("active chunks do not count").isEmpty();
    assertThat(expire(ACTIVE_NANOS)).containsExactly(3L);
  }

  @Test
  void serverOverItsLimitLosesItsOldestChunk() {
    use(1, 1, "b");
    for (int chunk = 2; chunk <= 5; chunk++) {
      use(chunk, chunk, "a");
    }

    assertThat(expire(ACTIVE_NANOS)).containsExactly(2L);
  }

  @Test
  void clusterOverItsLimitLosesItsOldestChunks() {
    for (int chunk = 1; chunk <= 6; chunk++) {
      use(chunk, chunk, "cs" + chunk);
    }

    assertThat(expire(ACTIVE_NANOS)).containsExactly(1L, 2L);
  }

  @Test
  void failedServerKeepsOnlyActiveChunks() {
    use(1, 7, "a");
    use(2, 7, "b");
    assertThat(expire(ACTIVE_NANOS)).isEmpty();
    use(3, 8, "a");
    chunks.used(new ChunkHandle(3), ACTIVE_NANOS);
    failed.add("a");

    assertThat(expire(ACTIVE_NANOS)).containsExactly(1L);
    assertThat(expire(2 * ACTIVE_NANOS)).containsExactly(3L);
  }

  @Test
  void idleChunkIsDroppedWhenItsRecordChanges() {
    use(1, 7, "a");
    ChunkHandle chunk = new ChunkHandle(1);
    assertThat(expire(ACTIVE_NANOS)).isEmpty();
    assertThat(chunks.dropIfChanged(chunk, records::get)).isFalse();

    records.computeIfPresent(chunk, (_, record) -> record.withLease(Optional.empty()));

    assertThat(chunks.dropIfChanged(chunk, records::get)).isTrue();
    assertThat(chunks.keeps(chunk)).isFalse();
  }

  /** Looks up, at time 0, a reopened chunk with one replica. */
  private void use(long chunk, long file, String server) {
    ChunkHandle handle = new ChunkHandle(chunk);
    Member member = new Member(new ServerId(server), new DiskId("disk"), new ReplicaId(chunk));
    var spec = new ChunkSpec(handle, new FileId(file), 1 << 20, Durability.REPLICATED);
    var lease = new ChunkEntry.Lease(new SessionId(1), member.server(), 1, 1, false);
    records.put(
        handle,
        ChunkEntry.sealed(spec, 0, List.of(member), new ChunkSeal(1, 10, 0))
            .withContent(ChunkContent.OPEN, false)
            .withFixedLength(OptionalLong.of(10))
            .withLease(Optional.of(lease)));
    chunks.used(handle, 0);
  }

  private List<Long> expire(long now) {
    return chunks.expire(now, records::get, server -> !failed.contains(server.name())).stream()
        .map(ChunkHandle::value)
        .toList();
  }
}
