package io.leasefs.client.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.SmallFiles;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecentFilesTest {
  private final RecentFiles recent = new RecentFiles();

  @BeforeEach
  void closeLargeFiles() {
    for (int i = 0; i < 10; i++) {
      recent.closed(SmallFiles.MAX_FILE_BYTES + 1);
    }
  }

  @Test
  void eachLargeFileAllowsOnePrediction() {
    assertThat(recent.predictLarge()).isTrue();
    assertThat(recent.predictLarge()).isFalse();
    recent.closed(1 << 20);
    assertThat(recent.predictLarge()).isTrue();
  }

  @Test
  void aSmallFileEndsTheRun() {
    recent.closed(SmallFiles.MAX_FILE_BYTES);
    recent.closed(1 << 20);
    assertThat(recent.predictLarge()).isFalse();
  }
}
