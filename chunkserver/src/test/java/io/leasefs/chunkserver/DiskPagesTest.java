package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DiskPagesTest {
  @Test
  void readsTheWholePageAndLittleElseFromUnevenDisks() {
    Random random = new Random(1);
    List<TreeSet<Long>> disks = Stream.generate(TreeSet<Long>::new).limit(12).toList();
    for (long handle = 1; handle <= 30_000; handle++) {
      // Disks were added over time, and some replicas are on two because they are being moved.
      disks.get(random.nextInt(1 + (int) handle / 3_000)).add(handle);
      if (handle % 50 == 0) {
        disks.getFirst().add(handle);
      }
    }
    DiskPages.Listing<Long> listing =
        (disk, after, limit) ->
            disks.get(disk).tailSet(after, false).stream().limit(limit).toList();

    for (long after = 0; after < 30_000; after += 4_096) {
      List<Long> read =
          DiskPages.read(12, listing, Long::longValue, after, 4_096).stream()
              .flatMap(List::stream)
              .toList();

      assertThat(read.stream().distinct().sorted().limit(4_096).toList())
          .isEqualTo(LongStream.rangeClosed(after + 1, 30_000).limit(4_096).boxed().toList());
      assertThat(read.size()).isLessThan(5_200);
    }
  }
}
