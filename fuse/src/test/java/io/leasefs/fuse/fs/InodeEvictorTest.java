package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.KernelCache;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class InodeEvictorTest implements KernelCache {
  private static final FileId OPEN = new FileId(2);

  private final InodeTable inodes = new InodeTable(status(0, true), _ -> {});
  private final InodeEvictor evictor = new InodeEvictor(inodes, OPEN::equals, this);
  private final List<String> invalidated = new ArrayList<>();
  private boolean prunes = true;

  @BeforeEach
  void lookUpADirectoryAndManyFiles() {
    for (int id = 1; id < 2000; id++) {
      inodes.reference(status(id, id == 1));
    }
  }

  @AfterEach
  void stop() {
    evictor.close();
  }

  @Test
  void tableShrinksToItsLimitPastInodesInUse() {
    Inode recent = inodes.reference(status(3, false));
    for (int tick = 0; tick < 3; tick++) {
      evictor.evictAbove(100);
    }

    assertThat(inodes.size()).isEqualTo(100);
    assertThat(inodes.find(recent.id)).isPresent();
    assertThat(invalidated).isEmpty();
  }

  @Test
  void olderKernelLosesOnlyTheNamesOfClosedFiles() {
    prunes = false;
    evictor.evictAbove(1995);
    assertThat(invalidated).containsExactly("3", "4");
  }

  @Override
  public boolean prune(List<Long> numbers) {
    numbers.stream()
        .filter(number -> prunes && number != inodes.numberOf(OPEN))
        .forEach(number -> inodes.forget(number, inodes.get(number).references));
    return prunes;
  }

  @Override
  public void invalidateEntry(long directory, String name) {
    invalidated.add(name);
  }

  @Override
  public boolean mapsDirectOpenings() {
    return true;
  }

  @Override
  public void invalidateAttributes(long inode) {}

  @Override
  public void raiseLength(long inode, long length) {}

  @Override
  public void invalidateContent(long inode, long from, long end) {}

  static FileStatus status(int id, boolean directory) {
    return new FileStatus(
        new FilePath("/" + id),
        new FileId(id),
        directory,
        0,
        1,
        1 << 20,
        Durability.REPLICATED,
        0755,
        0,
        0,
        0,
        0,
        "",
        "",
        /* lengthIncomplete= */ false,
        FileDetails.UNKNOWN);
  }
}
