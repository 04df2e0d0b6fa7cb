package io.leasefs.fuse.fs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RemovingProcessesTest {
  /** The threads 10 to 19 are process 1, and so on. */
  private final RemovingProcesses processes = new RemovingProcesses(thread -> thread / 10);

  private final Inode directory = new Inode(2, 2, InodeEvictorTest.status(1, true));
  private final Inode file = new Inode(3, 3, InodeEvictorTest.status(2, false));

  @Test
  void theThreadsOfAProcessRemoveTogether() {
    assertThat(processes.of(10, directory, file))
        .isEqualTo(processes.of(11, directory, null))
        .isNotEqualTo(processes.of(20, directory, file));
  }

  @Test
  void aFileThatItsCreatorRemovesWithoutAListingIsNoPartOfATree() {
    long command = processes.of(10, directory, null);
    file.creation = new RemovingProcesses.Creation(10, directory);
    assertThat(processes.of(10, directory, file)).isNotEqualTo(command);
    assertThat(processes.of(11, directory, file)).isEqualTo(command);

    directory.listedNanos = 1;
    assertThat(processes.of(10, directory, file)).isEqualTo(command);
  }
}
