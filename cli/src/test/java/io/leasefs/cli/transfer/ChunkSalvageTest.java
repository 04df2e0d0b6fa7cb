package io.leasefs.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A chunk of 200,000 bytes at offset 1,000 of its file, on the servers a and b. */
class ChunkSalvageTest {
  private final byte[] content = new byte[200_000];

  @Test
  void onlyTheBlocksThatNoServerHasAreLost() {
    new Random(1).nextBytes(content);
    ChunkSalvage salvage =
        salvage(server(ErrorCode.CORRUPT, 0, 1, 3), server(ErrorCode.CORRUPT, 1, 2, 3));
    ByteBuffer found = ByteBuffer.allocate(content.length);
    while (salvage.hasNext()) {
      found.put(salvage.next());
    }
    Arrays.fill(content, Frame.PIECE, 2 * Frame.PIECE, (byte) 0);
    Arrays.fill(content, 3 * Frame.PIECE, content.length, (byte) 0);
    assertThat(found.array()).isEqualTo(content);
    assertThat(ChunkSalvage.describe(salvage.lostRanges()))
        .isEqualTo("bytes 66536-132071, 197608-200999 cannot be read");
  }

  @Test
  void aBusyServerDoesNotMakeABlockLost() {
    ChunkSalvage salvage = salvage(server(ErrorCode.BUSY, 1), server(ErrorCode.CORRUPT, 1));
    assertThatThrownBy(salvage::lostRanges)
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BUSY));
  }

  private ChunkSalvage salvage(ChunkApi a, ChunkApi b) {
    List<Location> locations = List.of(location("a"), location("b"));
    return new ChunkSalvage(
        address -> address.host().equals("a") ? a : b,
        new ChunkLayout(
            new ChunkSpec(new ChunkHandle(9), new FileId(7), 1 << 20, Durability.REPLICATED),
            1,
            1_000,
            new Configuration(
                1, Optional.empty(), locations.stream().map(Location::member).toList(), 0),
            locations,
            Optional.of(new ChunkSeal(2, content.length, 1)),
            0,
            /* recovering= */ false,
            List.of()));
  }

  private static Location location(String name) {
    return new Location(
        new Member(new ServerId(name), new DiskId(name), new ReplicaId(9)),
        new ServerAddress(name, 1),
        "rack",
        /* slow= */ false);
  }

  @SuppressWarnings("unchecked")
  private ChunkApi server(ErrorCode failure, Integer... badBlocks) {
    return Reflection.newProxy(
        ChunkApi.class,
        (_, _, arguments) -> {
          for (int at = (int) ((ReadRequest) arguments[0]).offset();
              at < content.length;
              at += Frame.PIECE) {
            if (List.of(badBlocks).contains(at / Frame.PIECE)) {
              return CompletableFuture.failedFuture(new LeaseFsException(failure, "no block"));
            }
            ByteBuffer block =
                ByteBuffer.wrap(content, at, Math.min(Frame.PIECE, content.length - at)).slice();
            ((Sink<ReadPart>) arguments[1])
                .accept(new ReadPart(at, Checksums.of(block, Frame.PIECE), block));
          }
          return CompletableFuture.completedFuture(new ReadEnd(content.length, 1, true));
        });
  }
}
