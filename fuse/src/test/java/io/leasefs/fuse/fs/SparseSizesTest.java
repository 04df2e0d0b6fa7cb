package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.FileHandles.PendingWrites;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SparseSizesTest {
  private long measurements;
  private final SparseSizes sizes = new SparseSizes(_ -> ++measurements, () -> 0);
  private final Inode inode = new Inode(2, 2, file(0));

  @Test
  void onlyWriterMeasuresAgainOnlyAfterItHasWritten() {
    assertThat(measure(1, 100, true)).isEqualTo(1);
    assertThat(measure(1, 100, true)).isEqualTo(1);
    assertThat(measure(1, 101, true)).isEqualTo(2);
  }

  @Test
  void measurementIsNotKeptIfItMayMissWrites() {
    assertThat(measure(1, 100, false)).isEqualTo(1);
    assertThat(measure(1, 100, true)).isEqualTo(2);
    assertThat(measure(2, 100, true)).isEqualTo(3);
    assertThat(measure(2, 100, true)).isEqualTo(4);
  }

  private long measure(int writers, long writtenMillis, boolean acknowledged) {
    var pending = new PendingWrites(0, writtenMillis, acknowledged);
    return sizes.dataBytes(inode, file(writers), Optional.of(pending));
  }

  private static FileStatus file(int writers) {
    return new FileStatus(
        new FilePath("/f"),
        new FileId(1),
        false,
        1 << 20,
        1,
        1 << 20,
        Durability.REPLICATED,
        0644,
        0,
        0,
        writers,
        1,
        "",
        "",
        /* lengthIncomplete= */ false,
        FileDetails.UNKNOWN);
  }
}
