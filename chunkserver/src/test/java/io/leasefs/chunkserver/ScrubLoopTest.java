package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ScrubLoopTest {
  private final VirtualTime time = new VirtualTime();

  @Test
  void timerOfTheNextRoundDoesNotKeepARemovedDiskInMemory() throws IOException {
    WeakReference<ChunkStore> removed = scrubTwiceAndStop();

    for (int i = 0; i < 10 && !removed.refersTo(null); i++) {
      System.gc();
      time.pass(1_000);
    }

    assertThat(removed.get()).isNull();
  }

  private WeakReference<ChunkStore> scrubTwiceAndStop() throws IOException {
    ChunkStore store =
        ChunkStore.open(
            new ChunkStore.Dependencies(
                new SimulatedDisk(1, 1L << 30),
                new ServerId("cs1"),
                time,
                tasks -> tasks.forEach(Runnable::run),
                time,
                time,
                new Random(1)::nextLong,
                "boot",
                100,
                4,
                time));
    ScrubLoop loop = new ScrubLoop(time, time, store, DiskSettings.DEFAULT, (_, _) -> {});
    loop.resume();
    time.settle();
    loop.startOver();
    time.settle();
    assertThat(loop.scrubber().rounds()).isEqualTo(2);
    loop.stop();
    store.stopClean();
    return new WeakReference<>(store);
  }
}
