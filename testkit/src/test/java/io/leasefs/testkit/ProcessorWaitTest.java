package io.leasefs.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessorWaitTest {
  @TempDir Path process;

  @Test
  void theThreadThatWaitedLongestCounts() throws IOException {
    assertThat(ProcessorWait.nanos(process)).isZero();

    Files.writeString(thread(1).resolve("schedstat"), "900 20 7\n");
    Files.writeString(thread(2).resolve("schedstat"), "5 300 7\n");
    var _ = thread(3);

    assertThat(ProcessorWait.nanos(process)).isEqualTo(300);
  }

  private Path thread(int id) throws IOException {
    return Files.createDirectories(process.resolve("task/" + id));
  }
}
