package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.copy.ChunkCopier;
import io.leasefs.chunkserver.copy.CopyThrottle;
import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class HangingCopiesTest {
  private static final DiskId HANGING = new DiskId("a");

  private static Heartbeat.CopyCommand copy(long chunk, DiskId disk) {
    Member member = new Member(new ServerId("cs1"), disk, new ReplicaId(50));
    return new Heartbeat.CopyCommand(
        new ChunkSpec(new ChunkHandle(chunk), new FileId(1), 1 << 20, Durability.REPLICATED),
        member,
        1,
        member,
        new ServerAddress("cs1", 1),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Copies.Priority.NORMAL,
        /* partial= */ false);
  }

  @Test
  void copiesToAHangingDiskMakeWayForOthers() {
    List<Long> started = new ArrayList<>();
    VirtualTime time = new VirtualTime();
    PeerConnector peers =
        (_, _) -> {
          throw new AssertionError("no copy gets this far");
        };
    ChunkCopier copier =
        new ChunkCopier(
            new ChunkCopier.Dependencies(
                peers,
                new Decoding(peers, time, time),
                _ -> {
                  throw new AssertionError("no copy gets this far");
                },
                chunk -> _ -> started.add(chunk.value()),
                new CopyThrottle(time, time),
                time));
    LongStream.range(1, 100).forEach(chunk -> copier.copy(copy(chunk, HANGING)));
    copier.copy(copy(100, new DiskId("b")));
    started.clear();

    copier.abandon(HANGING);

    assertThat(started).containsExactly(100L);
  }
}
