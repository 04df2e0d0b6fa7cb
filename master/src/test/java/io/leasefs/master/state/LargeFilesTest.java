package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.trash.Trash;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Files with more chunks, and directories with more deleted entries, than one step may free. */
class LargeFilesTest {
  private static final int CHUNKS = 2_600;
  private static final long BYTES = 4096;
  private static final FilePath PATH = SmallFileLoad.path(0);

  /** A state with 2,600 files of one chunk, which it can join into one. */
  private static final class Fixture {
    final ReplicatedState state = new ReplicatedState();
    final SmallFileLoad load;
    final FileId file;
    int mostFreed;

    Fixture(FeatureLevel level) {
      load =
          new SmallFileLoad(operation -> {
            var committed = state.apply(1, 0, operation);
            mostFreed = Math.max(mostFreed, committed.effects().freed().size());
            return committed.result();
          });
      load.apply(new Operation.RaiseFeatureLevel(level));
      load.fill(CHUNKS);
      file = state.read(view -> view.lookUp(PATH));
    }

    Fixture joined() {
      List<FilePath> sources = IntStream.range(1, CHUNKS).mapToObj(SmallFileLoad::path).toList();
      run(call -> new Operation.Concat(call, PATH, sources, 0, true));
      run(call -> new Operation.OpenForWrite(call, PATH, 0, 0, Optional.empty()));
      return this;
    }

    void run(Function<Operation.ClientCall, Operation> operation) {
      load.apply(operation.apply(load.call()));
    }

    void change(FilePath path, PathChange change) {
      run(call -> new Operation.ChangePath(call, path, change, 0));
    }

    boolean purge() {
      var purge = new Operation.PurgeFiles(state.read(view -> view.purgeable(100)));
      return ((OperationResult.Counted) load.apply(purge)).count() > 0;
    }

    int purgeAll() {
      int entries = 0;
      while (purge()) {
        entries++;
      }
      state.invariant();
      return entries;
    }

    void restart() throws IOException {
      state.invariant();
      var bytes = new ByteArrayOutputStream();
      state.writeCheckpoint(bytes);
      state.readCheckpoint(new ByteArrayInputStream(bytes.toByteArray()));
    }

    /** Without the details that only the newest feature level has. */
    List<Object> visible() {
      FileStatus status = state.read(view -> view.stat(PATH));
      FileStatus common = status.withDetails(status.details().forReplyToChange());
      return state.read(view -> List.of(common, view.file(file), view.usage(FilePath.ROOT)));
    }

    List<ChunkEntry> chunks() {
      return state.read(view -> view.chunksAfter(new ChunkHandle(0), CHUNKS));
    }
  }

  @Test
  void editsInStepsEndLikeEditsInOneEntry() throws IOException {
    Fixture atOnce = new Fixture(new FeatureLevel(2)).joined();
    Fixture inSteps = new Fixture(FeatureLevel.NEWEST).joined();
    FileId file = inSteps.file;
    List<Function<Operation.ClientCall, Operation>> edits =
        List.of(
            call ->
                new Operation.MakeHole(call, file, new HoleChange.Punch(99_999, 1_200 * BYTES), 0),
            call -> new Operation.MakeHole(call, file, new HoleChange.Extend(100L << 30), 0),
            call -> new Operation.Truncate(call, file, 1_300 * BYTES + 7, false, 0),
            call -> new Operation.Truncate(call, file, 100 * BYTES + 7, false, 0),
            call -> new Operation.Truncate(call, file, 2 * BYTES, false, 0));
    for (var edit : edits) {
      atOnce.run(edit);
      inSteps.run(edit);
      assertThat(inSteps.visible()).isEqualTo(atOnce.visible());
      inSteps.restart();
      inSteps.purge();
      assertThat(inSteps.state.<Long>read(view -> checkOffsets(view, file)))
          .isEqualTo(atOnce.state.read(view -> view.stat(PATH)).lengthBytes());
    }
    inSteps.purgeAll();
    assertThat(inSteps.chunks()).hasSize(2).isEqualTo(atOnce.chunks());
    assertThat(inSteps.mostFreed).isEqualTo(Trash.STEP);
    assertThat(atOnce.mostFreed).isGreaterThan(Trash.STEP);
  }

  @Test
  void truncationLeavesTheChunksOfACloneAlone() {
    Fixture fixture = new Fixture(FeatureLevel.NEWEST);
    FilePath clone = new FilePath("/clone");
    fixture.run(call ->
        new Operation.CopyTree(
            call,
            Operation.CopyTree.Kind.CLONE,
            SmallFileLoad.path(700).parent(),
            clone,
            10_000,
            0));
    fixture
        .joined()
        .run(call -> new Operation.Truncate(call, fixture.file, 0, /* skipTrash= */ true, 0));
    fixture.state.invariant();
    fixture.purgeAll();
    assertThat(fixture.chunks()).hasSize(SmallFileLoad.FILES_PER_DIRECTORY);
    assertThat(fixture.state.read(view -> view.usage(clone)).storedBytes())
        .isEqualTo(3 * BYTES * SmallFileLoad.FILES_PER_DIRECTORY);
  }

  @Test
  void fileIsPurgedInStepsAcrossARestart() throws IOException {
    Fixture fixture = new Fixture(FeatureLevel.NEWEST).joined();
    FilePath clone = new FilePath("/clone");
    fixture.run(
        call -> new Operation.CopyTree(call, Operation.CopyTree.Kind.CLONE, PATH, clone, 1, 0));
    fixture.restart();
    fixture.change(PATH, new PathChange.Delete(true, true, false));
    fixture.purge();
    fixture.restart();
    assertThat(fixture.state.<Boolean>read(view -> view.isPartlyPurged(fixture.file))).isTrue();
    assertThat(fixture.purgeAll()).isEqualTo(2);
    assertThat(fixture.chunks()).hasSize(CHUNKS);

    fixture.change(clone, new PathChange.Delete(true, true, false));
    assertThat(fixture.purgeAll()).isEqualTo(3);
    assertThat(fixture.chunks()).isEmpty();
  }

  @Test
  void releasedLevelPurgesAFileInOneEntry() {
    Fixture fixture = new Fixture(new FeatureLevel(2)).joined();
    fixture.change(PATH, new PathChange.Delete(true, true, false));
    assertThat(fixture.purgeAll()).isEqualTo(1);
  }

  @Test
  void directoryPassesOnItsTrashInSteps() {
    Fixture fixture = new Fixture(FeatureLevel.NEWEST);
    FilePath moved = PATH.parent().child("moved");
    for (int i = 0; i < CHUNKS; i++) {
      fixture.change(SmallFileLoad.path(i), new PathChange.Rename(moved, false));
      fixture.change(moved, new PathChange.Delete(false, false, false));
    }
    var before = fixture.state.read(view -> view.quota(FilePath.ROOT)).retained();
    fixture.change(PATH.parent(), new PathChange.Delete(false, true, false));
    assertThat(fixture.purgeAll()).isEqualTo(3);
    assertThat(fixture.state.read(view -> view.quota(FilePath.ROOT)).retained()).isEqualTo(before);
  }

  /** Compares the index with a walk over the chunks, and returns their total length. */
  private static long checkOffsets(StateView view, FileId file) {
    List<ChunkHandle> chunks = view.file(file).orElseThrow().chunks();
    long offset = 0;
    int endOfHoles = 0;
    for (int i = 0; i < chunks.size(); i++) {
      endOfHoles = Math.max(endOfHoles, i);
      while (endOfHoles < chunks.size() && chunks.get(endOfHoles).isHole()) {
        endOfHoles++;
      }
      assertThat(view.endOfHoles(file, i)).isEqualTo(endOfHoles);
      assertThat(view.fileOffset(file, i)).isEqualTo(offset);
      ChunkEntry chunk = view.chunkAt(file, offset).orElseThrow();
      assertThat(chunk.index()).isEqualTo(i);
      offset += chunk.loggedLength().orElseThrow();
    }
    return offset;
  }
}
