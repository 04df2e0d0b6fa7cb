package io.leasefs.tools.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResourceLevelsTest {
  @Test
  void growthThatHasStoppedPasses() {
    assertThat(new ResourceLevels(400, 550, 2, 0, 60, 70).failures("cs1")).isEmpty();
  }

  @Test
  void growthWithEveryUploadFails() {
    assertThat(new ResourceLevels(400, 550, 40, 0, 60, 60).failures("cs1"))
        .containsExactly("cs1 leaks memory: every upload of 48 MiB grew it by 40 MiB or more");
  }

  @Test
  void memoryBuffersAndDescriptorsThatStayHighFail() {
    assertThat(new ResourceLevels(400, 700, 0, 3, 60, 100).failures("cs1"))
        .containsExactly(
            "cs1 leaks memory: it grew from 400 to 700 MiB",
            "cs1 leaks memory: it is idle but holds 3 payload buffers",
            "cs1 leaks descriptors: it had 60 and has 100");
  }

  @Test
  void sampleLeavesOutTheHeapAndCachedFiles(@TempDir Path process) throws IOException {
    Path file =
        Files.writeString(
            process.resolve("smaps"),
            """
            f0000000-100000000 rw-p 00000000 00:00 0
            Rss:               90000 kB
            7f3a00000000-7f3a04000000 rw-p 00000000 00:00 0
            Size:              65536 kB
            Rss:                4096 kB
            ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0  [vsyscall]
            Rss:                   0 kB
            """);
    Path descriptors = Files.createDirectory(process.resolve("fd"));
    List<String> targets =
        List.of("socket:[7]", file + " (deleted)", file.toString(), file.toString());
    for (int i = 0; i < targets.size(); i++) {
      Files.createSymbolicLink(descriptors.resolve(Integer.toString(i)), Path.of(targets.get(i)));
    }
    assertThat(ProcessSample.read(process)).isEqualTo(new ProcessSample(4, 3));
  }
}
