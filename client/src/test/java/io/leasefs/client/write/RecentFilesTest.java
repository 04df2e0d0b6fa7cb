package io.leasefs.client.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.SmallFiles;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecentFilesTest {
  private static final int SMALL = SmallFiles.MAX_PUT_BYTES;

  private final RecentFiles recent = new RecentFiles();

  @BeforeEach
  void closeLargeFiles() {
    for (int i = 0; i < 10; i++) {
      recent.closed(SMALL + 1, SMALL);
    }
  }

  @Test
  void eachLargeFileAllowsOnePrediction() {
    assertThat(recent.predictLarge()).isTrue();
    assertThat(recent.predictLarge()).isFalse();
    recent.closed(2 << 20, SMALL);
    assertThat(recent.predictLarge()).isTrue();
  }

  @Test
  void aSmallFileEndsTheRun() {
    recent.closed(SMALL, SMALL);
    recent.closed(2 << 20, SMALL);
    assertThat(recent.predictLarge()).isFalse();
  }
}
