package io.leasefs.client.buffer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SharedMemoryTest {
  @Test
  void sharesFollowTheHeapAndTheNumberOfClients() {
    assertThat(new SharedMemory(Long.MAX_VALUE).of(30_000)).isEqualTo(30_000);
    SharedMemory memory = new SharedMemory(160 << 20);
    for (int i = 0; i < 5; i++) {
      memory.addClient();
    }
    assertThat(memory.of(30_000)).isEqualTo(2_000);
    assertThat(memory.of(2)).isOne();
    memory.removeClient();
    assertThat(memory.of(30_000)).isEqualTo(2_500);
  }

  @Test
  void pathsFollowTheHeapBeyondTheFullSizeOfOtherCaches() {
    assertThat(new SharedMemory(64 << 20).paths(1_000_000)).isEqualTo(4_096);
    SharedMemory memory = new SharedMemory(1 << 30);
    memory.addClient();
    assertThat(memory.paths(1_000_000)).isEqualTo(262_144);
    assertThat(memory.paths(100)).isEqualTo(100);
    memory.addClient();
    assertThat(memory.paths(1_000_000)).isEqualTo(112_347);
  }
}
