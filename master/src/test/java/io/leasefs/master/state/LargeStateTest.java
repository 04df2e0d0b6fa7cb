package io.leasefs.master.state;

import static io.leasefs.master.state.SmallFileLoad.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.TrashPage;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.format.StateSnapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** States that span many pages. */
class LargeStateTest {
  private final MetadataState state = new MetadataState();
  private final SmallFileLoad load =
      new SmallFileLoad(operation -> state.apply(state.nextOrdinal(0), 1, operation));

  @Test
  @Tag("slow")
  @Tag("nightly")
  void fileWithItsChunkTakesAtMost180Bytes() throws JMException {
    load.fill(1000);
    long before = liveBytes();
    load.fill(300_000);
    assertThat((liveBytes() - before) / 300_000).isBetween(1L, 180L);
    assertThat(state.chunkCount()).isEqualTo(301_000);
  }

  /**
   * Sums reachable objects. Heap usage would also count gaps that the collector leaves in place.
   */
  private static long liveBytes() throws JMException {
    String histogram =
        (String)
            ManagementFactory.getPlatformMBeanServer()
                .invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"),
                    "gcClassHistogram",
                    new Object[] {new String[0]},
                    new String[] {String[].class.getName()});
    return Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +(\\S+)")
        .matcher(histogram)
        .results()
        .filter(row -> !row.group(2).contains("jdk.internal.vm.Filler"))
        .mapToLong(row -> Long.parseLong(row.group(1)))
        .sum();
  }

  @Test
  void snapshotIgnoresChangesMadeWhileItIsWritten() throws IOException {
    load.fill(10_000);
    byte[] expected = RandomStateTest.content(state.snapshot());
    ByteArrayOutputStream written = new ByteArrayOutputStream();
    int round = 0;
    try (StateSnapshot snapshot = state.snapshot()) {
      for (byte[] piece = snapshot.next(); piece.length > 0; piece = snapshot.next(), round++) {
        written.writeBytes(piece);
        load.fill(10);
        for (int file = 2 * round; file < 10_000; file += 200) {
          load.apply(
              new Operation.ChangePath(
                  load.call(),
                  path(file),
                  new PathChange.Rename(new FilePath("/d20/" + file), false),
                  9));
          load.apply(
              new Operation.ChangePath(
                  load.call(), path(file + 1), new PathChange.Delete(false, true, false), 9));
        }
        load.apply(new Operation.PurgeFiles(state.purgeable(40)));
      }
    }
    assertThat(round).isGreaterThan(10);
    assertThat(written.toByteArray()).isEqualTo(expected);

    written.reset();
    Checkpoint.write(state, written);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(written.toByteArray()));
    loaded.invariant();
    assertThat(loaded.list(new FilePath("/d20"), "", 10_000))
        .isEqualTo(state.list(new FilePath("/d20"), "", 10_000));
    assertThat(loaded.chunksAfter(new ChunkHandle(0), 20_000))
        .isEqualTo(state.chunksAfter(new ChunkHandle(0), 20_000));
  }

  @Test
  void totalsFollowADirectoryIntoTheTrashAndBack() {
    load.fill(1000);
    load.apply(
        new Operation.ChangePath(
            load.call(), new FilePath("/d0"), new PathChange.Delete(true, false, false), 1));
    assertThat(state.usage(FilePath.ROOT)).isEqualTo(new Usage(500, 2, 2_048_000, 6_144_000, 500));
    load.apply(
        new Operation.ChangePath(load.call(), new FilePath("/d0"), new PathChange.Restore(), 2));
    assertThat(state.usage(FilePath.ROOT))
        .isEqualTo(new Usage(1000, 3, 4_096_000, 12_288_000, 1000));
  }

  @Test
  void trashPagesListEachEntryOnceWhileTheTrashChanges() {
    load.fill(5000);
    List<FilePath> deleted = new ArrayList<>();
    for (int file = 0; file < 5000; file++) {
      load.apply(
          new Operation.ChangePath(
              load.call(), path(file), new PathChange.Delete(false, false, false), 9000 - file));
      deleted.add(path(file));
    }
    assertThat(state.oldestTrashMillis()).hasValue(4001);
    List<FilePath> listed = new ArrayList<>();
    long cursor = 0;
    do {
      TrashPage page = state.trash(cursor, Optional.empty());
      assertThat(page.entries()).hasSizeBetween(1, 2000);
      page.entries().forEach(entry -> listed.add(entry.path()));
      load.apply(
          new Operation.ChangePath(load.call(), listed.getLast(), new PathChange.Restore(), 1));
      cursor = page.nextCursor();
    } while (cursor != 0);
    assertThat(listed).isEqualTo(deleted.reversed());
  }
}
