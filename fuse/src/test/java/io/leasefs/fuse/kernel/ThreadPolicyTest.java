package io.leasefs.fuse.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ThreadPolicyTest {
  private final Semaphore shared = new Semaphore(3);
  private final ThreadPolicy one = new ThreadPolicy(shared);
  private final ThreadPolicy other = new ThreadPolicy(shared);

  @Test
  void idleMountGivesItsThreadsToABusyOne() {
    int threads = saturate(one);
    assertThat(threads).isEqualTo(ThreadPolicy.GUARANTEED_THREADS + 3);
    assertThat(saturate(other)).isEqualTo(ThreadPolicy.GUARANTEED_THREADS);
    for (int i = 0; i < threads; i++) {
      one.requestEnded();
    }
    assertThat(one.hasHadSurplus()).as("in the period in which all were busy").isFalse();
    assertThat(one.hasHadSurplus()).as("in the next period").isTrue();
    while (one.tryRemove()) {
      threads--;
    }
    assertThat(threads).isOne();
    assertThat(saturate(other)).isEqualTo(3);
  }

  @Test
  void mountInUseKeepsAFewThreads() {
    for (int i = 0; i < 2; i++) {
      assertThat(one.tryAdd()).isTrue();
      one.requestBegan();
    }
    one.requestEnded();
    one.requestEnded();
    assertThat(one.hasHadSurplus()).isFalse();
    one.requestBegan();
    one.requestEnded();
    assertThat(one.hasHadSurplus()).as("after a request").isFalse();
    assertThat(one.hasHadSurplus()).as("after none").isTrue();
  }

  @Test
  void stallsOnlyWhileAllThreadsAreBusyAndNoRequestEnds() {
    saturate(one);
    one.checkProgress();
    assertThat(one.isStalled()).as("at the first check").isFalse();
    one.checkProgress();
    assertThat(one.isStalled()).isTrue();
    one.requestEnded();
    one.requestBegan();
    assertThat(one.isStalled()).as("after a request has ended").isFalse();
    one.checkProgress();
    assertThat(one.isStalled()).as("at the next check").isFalse();
  }

  private static int saturate(ThreadPolicy policy) {
    int added = 0;
    while (policy.tryAdd()) {
      policy.requestBegan();
      added++;
    }
    return added;
  }
}
