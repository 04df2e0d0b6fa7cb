package io.leasefs.fuse.fs;

import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.LockRange;
import io.leasefs.fuse.kernel.FileLock;
import org.junit.jupiter.api.Test;

class LockQueueTest {
  private final LockQueue queue = new LockQueue();

  @Test
  void secondWaiterForALockMovesUpWhenTheFirstLeaves() {
    LockQueue.Place first = queue.join(byteOf(1, 0));
    LockQueue.Place second = queue.join(byteOf(2, 0));
    assertThat(first.awaitFront(ZERO)).isTrue();
    assertThat(second.awaitFront(ZERO)).isFalse();

    first.close();
    assertThat(second.awaitFront(ZERO)).isTrue();
  }

  @Test
  void waiterThatGivesUpDoesNotLetAnotherPassTheFirst() {
    assertThat(queue.join(byteOf(1, 0)).awaitFront(ZERO)).isTrue();
    queue.join(byteOf(2, 0)).close();
    assertThat(queue.join(byteOf(3, 0)).awaitFront(ZERO)).isFalse();
  }

  @Test
  void waitersForDifferentRangesDoNotWaitForEachOther() {
    assertThat(queue.join(byteOf(1, 0)).awaitFront(ZERO)).isTrue();
    assertThat(queue.join(byteOf(2, 1)).awaitFront(ZERO)).isTrue();
  }

  private static FileLock byteOf(long owner, long offset) {
    return new FileLock(
        FileLock.Family.FCNTL, new LockRange(owner, 0, LockRange.Mode.EXCLUSIVE, offset, offset));
  }
}
