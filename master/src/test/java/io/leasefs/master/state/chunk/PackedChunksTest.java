package io.leasefs.master.state.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.Participant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PackedChunksTest {
  private final Random random = new Random(1);

  @Test
  void behavesLikeASortedMap() {
    PackedChunks chunks = new PackedChunks();
    NavigableMap<Long, ChunkEntry> model = new TreeMap<>();
    for (int step = 0; step < 10_000; step++) {
      long handle = handle();
      if (random.nextInt(8_000) < step) {
        chunks.remove(handle);
        model.remove(handle);
      } else {
        ChunkEntry entry = entry(handle);
        chunks.put(entry);
        model.put(handle, entry);
      }
      assertThat(chunks.find(handle)).isEqualTo(model.get(handle));
      long from = handle();
      assertThat(
              chunks.handlesAfter(from, 5).stream().map(next -> chunks.find(next.value())).toList())
          .isEqualTo(model.tailMap(from, false).values().stream().limit(5).toList());
    }
  }

  private long handle() {
    return 1 + random.nextInt(400) + ((long) random.nextInt(2) << 48);
  }

  private long number() {
    return 1 + (random.nextLong() >>> random.nextInt(2, 64));
  }

  private ChunkEntry entry(long handle) {
    List<Member> members = new ArrayList<>();
    List<Participant> initial = new ArrayList<>();
    for (int i = random.nextInt(50) == 0 ? 200 : 3; i > 0; i--) {
      members.add(
          new Member(
              new ServerId("s" + i), new DiskId("d" + random.nextInt(3)), new ReplicaId(number())));
      if (random.nextBoolean()) {
        initial.add(new Participant(members.getLast(), number()));
      }
    }
    return new ChunkEntry(
        new ChunkSpec(
            new ChunkHandle(handle),
            new FileId(number()),
            random.nextInt(1 << 20, 1 << 30),
            random.nextBoolean() ? Durability.SYNCED : Durability.REPLICATED),
        random.nextInt(1000),
        number(),
        new Configuration(number(), Optional.empty(), members, number()),
        initial,
        Optional.empty(),
        Optional.empty(),
        new ChunkContent.Sealed(
            new ChunkSeal(Math.max(1, number()), random.nextInt(1 << 20), random.nextInt())),
        random.nextBoolean(),
        List.of(),
        OptionalLong.empty());
  }
}
