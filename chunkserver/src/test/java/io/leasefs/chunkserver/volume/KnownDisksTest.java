package io.leasefs.chunkserver.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.DiskId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class KnownDisksTest {
  private static final List<String> SETTINGS = List.of("/a", "/b");
  private static final DiskId B = new DiskId("b");
  private final KnownDisks before = new KnownDisks(List.of("a /a\nb /b\n"), SETTINGS);

  private static String text(KnownDisks known) throws IOException {
    SimulatedDisk disk = new SimulatedDisk(1, 1 << 20);
    known.write(disk);
    return new String(disk.bytes(KnownDisks.FILE), StandardCharsets.UTF_8);
  }

  @Test
  void anOutdatedCopyDoesNotUndoChanges() throws IOException {
    KnownDisks draining = before.with(B, KnownDisks.Mark.DRAINING);
    KnownDisks newest =
        draining.without(B, KnownDisks.Mark.DRAINING).opened("/c d", new DiskId("c"));

    KnownDisks read = new KnownDisks(List.of(text(draining), text(newest)), SETTINGS);

    assertThat(read.has(B, KnownDisks.Mark.DRAINING)).isFalse();
    assertThat(read.added()).containsExactly("/c d");
  }

  @Test
  void aRemovedDirectoryOfTheSettingsIsSkippedUnlessItsDiskIsNamedAsReplaced() throws IOException {
    KnownDisks read =
        new KnownDisks(List.of(text(before.with(B, KnownDisks.Mark.REMOVED))), SETTINGS);

    assertThat(read.withoutMissing(SETTINGS, path -> path, _ -> false, List.of()))
        .containsExactly("/a");
    assertThat(read.paths()).doesNotContainKey(B);
    assertThat(read.withoutMissing(SETTINGS, path -> path, _ -> false, List.of(B)))
        .isEqualTo(SETTINGS);
    assertThat(read.opened("/b", B).paths()).containsKey(B);
  }
}
