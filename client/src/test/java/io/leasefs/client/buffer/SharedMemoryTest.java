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
}
