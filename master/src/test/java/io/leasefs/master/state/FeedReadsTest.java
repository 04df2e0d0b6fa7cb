package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Following.Mode;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a reader that follows a directory is told. */
class FeedReadsTest {
  private StateClient admin = StateClient.adminAt(5);
  private final List<Reader> readers = new ArrayList<>();

  private final class Reader {
    final StateClient caller;
    final String directory;
    final String first;
    Mode mode = Mode.TREE;
    String cursor;

    Reader(StateClient caller, String directory, String start) {
      this.caller = caller;
      this.directory = directory;
      first = read(admin.state, start, Mode.OPEN).cursor();
      cursor = first;
      readers.add(this);
    }

    Following.Page read(MetadataState state, String from, Mode wanted) {
      return state.follow(new Following.Query(path(directory), from, wanted, 0), caller.identity);
    }

    /** Reads until a page is empty, as a reader does that has made its scans. */
    List<FileChange> changes() {
      List<FileChange> all = new ArrayList<>();
      Following.Page page;
      do {
        page = read(admin.state, cursor, mode);
        all.addAll(page.changes());
        cursor = page.cursor();
      } while (!page.caughtUp() || !page.changes().isEmpty());
      return all;
    }

    List<String> told() {
      return text(changes());
    }
  }

  @AfterEach
  void checkpointGivesTheSamePages() throws IOException {
    MetadataState reloaded = admin.reloaded();
    for (Reader reader : readers) {
      assertThat(reader.read(reloaded, reader.first, reader.mode))
          .isEqualTo(reader.read(admin.state, reader.first, reader.mode));
    }
  }

  @Test
  void changesHaveThePathsOfTheirTime() {
    Reader reader = follow("/d");
    ok(admin.put("/d/a/f", 0644, 5), admin.rename("/d/a", "/d/b"), admin.chmod("/d/b/f", 0600));
    ok(admin.put("/elsewhere", 0644, 1), admin.put("/d/b/f", 0644, 7), admin.delete("/d/b"));
    assertThat(reader.told())
        .containsExactly(
            "CREATED /d/a",
            "CREATED /d/a/f",
            "WRITTEN /d/a/f 5",
            "MOVED /d/a /d/b",
            "ATTRIBUTES /d/b/f",
            "DELETED /d/b/f REPLACED",
            "CREATED /d/b/f",
            "WRITTEN /d/b/f 7",
            "DELETED /d/b");
    assertThat(reader.told()).isEmpty();
  }

  @Test
  void eachCursorResumesDirectlyAfterItsChange() {
    Reader reader = follow("/d");
    ok(admin.put("/d/a", 0644, 5), admin.put("/d/a", 0644, 6), admin.rename("/d/a", "/d/b"));
    List<FileChange> all = reader.changes();
    assertThat(all).hasSize(6);
    for (int i = 0; i < all.size(); i++) {
      assertThat(new Reader(admin, "/d", all.get(i).cursor()).changes())
          .isEqualTo(all.subList(i + 1, all.size()));
    }
  }

  @Test
  void whatCrossesTheBorderIsCreatedOrDeleted() {
    ok(admin.put("/f", 0644, 1), admin.put("/tree/g", 0644, 1), admin.mkdir("/empty", 0755));
    Reader reader = follow("/d");
    ok(admin.rename("/f", "/d/f"), admin.rename("/empty", "/d/e"), admin.rename("/d/f", "/f"));
    ok(admin.put("/d/.leasefs-s3-1/part", 0644, 2), admin.rename("/d/.leasefs-s3-1/part", "/d/k"));
    ok(admin.copy(CopyTree.Kind.CLONE, "/tree", "/d/tree"), admin.snapshot("/d", "s"));
    assertThat(reader.told())
        .containsExactly(
            "CREATED /d/f",
            "WRITTEN /d/f 1",
            "CREATED /d/e",
            "DELETED /d/f",
            "CREATED /d/k",
            "WRITTEN /d/k 2",
            "CREATED /d/tree",
            "RESCAN /d/tree all");
  }

  @Test
  void anExchangeReplacesBothNames() {
    ok(admin.put("/d/a", 0644, 1), admin.put("/d/b", 0644, 2));
    Reader reader = follow("/d");
    ok(admin.change("/d/a", new PathChange.Exchange(path("/d/b"))));
    assertThat(reader.told())
        .containsExactly(
            "CREATED /d/b EXCHANGE",
            "WRITTEN /d/b 1 EXCHANGE",
            "CREATED /d/a EXCHANGE",
            "WRITTEN /d/a 2 EXCHANGE");
  }

  @Test
  void aMoveThatAScanMayHaveSeenIsADeletionAndAnArrival() {
    ok(admin.put("/d/a/f", 0644, 1));
    Reader reader = new Reader(admin, "/d", Following.SCAN_FIRST);
    Following.Page first = reader.read(admin.state, reader.cursor, Mode.TREE);
    assertThat(text(first.changes())).containsExactly("RESCAN /d all");
    reader.cursor = first.cursor();
    ok(admin.rename("/d/a", "/d/b"));
    assertThat(reader.told()).containsExactly("DELETED /d/a", "CREATED /d/b", "RESCAN /d/b all");
    ok(admin.rename("/d/b", "/d/c"));
    assertThat(reader.told()).containsExactly("MOVED /d/b /d/c");
  }

  @Test
  void aFileIsWrittenUnderEachNameWhenItsLastWriterHasGone() {
    Reader reader = follow("/d");
    ok(admin.create("/d/f", 0644, false));
    ok(admin.change("/d/g", new PathChange.CreateLink(path("/d/f"))));
    StateClient bob = admin.user("bob");
    ok(admin.chmod("/d/f", 0666), bob.open("/d/f"));
    endOldestSession();
    assertThat(reader.told()).noneMatch(line -> line.startsWith("WRITTEN"));
    endOldestSession();
    assertThat(reader.told()).containsExactly("WRITTEN /d/f 0", "WRITTEN /d/g 0");
  }

  @Test
  void aFileIsNotWrittenBeforeItsChunkIsSealed() {
    Reader reader = follow("/d");
    ok(admin.create("/d/f", 0644, true));
    endOldestSession();
    assertThat(reader.told()).containsExactly("CREATED /d/f");
  }

  @Test
  void aMarkDelaysWrittenUntilItOrItsSessionEnds() {
    ok(admin.put("/d/f", 0644, 0), admin.put("/d/g", 0644, 0), admin.put("/d/h", 0644, 0));
    Reader reader = follow("/d");
    mark(admin, "/d/f", 2, false);
    mark(admin, "/d/g", 3, false);
    mark(admin.user("bob"), "/d/h", 1, false);
    ok(admin.closeLate(id("/d/f"), 1), admin.closeLate(id("/d/g"), 2));
    ok(admin.closeLate(id("/d/h"), 3));
    mark(admin, "/d/f", 1, true);
    assertThat(reader.told()).containsExactly("WRITTEN /d/h 3");
    mark(admin, "/d/f", 2, true);
    assertThat(reader.told()).containsExactly("WRITTEN /d/f 1");
    endOldestSession();
    assertThat(reader.told()).containsExactly("WRITTEN /d/g 2");
  }

  @Test
  void aScanSeesWhichFilesAreYetToBeReportedAsWritten() {
    ok(admin.put("/d/f", 0644, 0), admin.put("/d/untouched", 0644, 0));
    mark(admin, "/d/f", 1, false);
    mark(admin, "/d/untouched", 2, false);
    ok(admin.closeLate(id("/d/f"), 1));
    assertThat(admin.stat("/d/f").openWriters()).isZero();
    assertThat(admin.stat("/d/f").details().beingWritten()).isTrue();
    assertThat(admin.state.isCacheable(path("/d/f"))).isTrue();
    assertThat(admin.stat("/d/untouched").details().beingWritten()).isFalse();
    mark(admin, "/d/f", 1, true);
    assertThat(admin.stat("/d/f").details().beingWritten()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFileThatAScanSkipsIsReportedEvenIfItsWriterChangesNothing(boolean touched) {
    ok(admin.put("/d/f", 0644, 0));
    Reader reader = follow("/d");
    ok(admin.open("/d/f"));
    ok(
        admin.run(call ->
            new Operation.AddChunk(call, id("/d/f"), -1, Optional.empty(), admin.places, 0, 0)));
    endOldestSession();
    assertThat(admin.stat("/d/f").openWriters()).isZero();
    assertThat(admin.stat("/d/f").details().beingWritten()).isTrue();
    if (touched) {
      var time = new PathChange.SetAttributes(Optional.empty(), Optional.empty(), Optional.of(7L));
      ok(admin.change("/d/f", time));
    }
    ChunkHandle chunk = admin.state.chunkAt(id("/d/f"), 0).orElseThrow().handle();
    ok(
        admin.run(
            _ -> new Operation.SealChunk(chunk, 1, new ChunkSeal(1, 0, 0), List.of(), 0, 1, 0)));
    assertThat(admin.stat("/d/f").details().beingWritten()).isFalse();
    assertThat(reader.told()).endsWith("WRITTEN /d/f 0");
  }

  @Test
  void markersAndDeletedVersionsAreToldApart() {
    Reader tree = follow("/b");
    Reader versions = follow("/b");
    versions.mode = Mode.VERSIONS;
    var enabled = Optional.of(Versioning.State.ENABLED);
    ok(admin.change("/b", new PathChange.SetVersioning(enabled, false, Optional.empty())));
    ok(admin.put("/b/k", 0644, 1));
    VersionId first = admin.stat("/b/k").versionId();
    ok(admin.put("/b/k", 0644, 2), admin.delete("/b/k"));
    List<FileChange> changes = tree.changes();
    assertThat(changes.get(1).details().version()).isEqualTo(first);
    assertThat(text(changes)).endsWith("DELETED /b/k MARKER");
    assertThat(versions.told()).isEqualTo(text(changes));
    for (VersionId id : List.of(first, changes.getLast().details().version())) {
      ok(admin.change("/b/k", new PathChange.DeleteVersion(Optional.of(id), false)));
    }
    assertThat(tree.told()).containsExactly("CREATED /b/k VERSION", "WRITTEN /b/k 2 VERSION");
    assertThat(versions.told()).startsWith("DELETED /b/k VERSION", "DELETED /b/k VERSION");
  }

  @Test
  void theFeedFollowsThePath() {
    Reader reader = follow("/a/d");
    ok(admin.mkdir("/a/d/x", 0755), admin.rename("/a", "/b"), admin.mkdir("/b/d/y", 0755));
    assertThat(reader.told()).containsExactly("CREATED /a/d/x", "DELETED /a/d");
    ok(admin.mkdir("/b/d/z", 0755));
    assertThat(reader.told()).isEmpty();
    ok(admin.rename("/b", "/a"));
    assertThat(reader.told()).containsExactly("CREATED /a/d", "RESCAN /a/d all");
    ok(admin.delete("/a/d"), admin.mkdir("/a/d", 0755));
    assertThat(reader.told()).containsExactly("DELETED /a/d", "CREATED /a/d", "RESCAN /a/d all");
    ok(admin.rename("/a", "/c"), admin.mkdir("/c/d/away", 0755), admin.rename("/c", "/a"));
    assertThat(reader.told()).containsExactly("RESCAN /a/d all");
  }

  @Test
  void aWrongCursorIsRefused() {
    String cursor = follow("/d").cursor;
    ok(admin.mkdir("/other", 0755));
    for (String bad :
        List.of("", cursor.substring(0, cursor.length() - 1), cursor.replace(".0.", ".1."))) {
      assertThatThrownBy(() -> new Reader(admin, "/d", bad)).hasMessageContaining("is damaged");
    }
    assertThatThrownBy(() -> new Reader(admin, "/other", cursor))
        .hasMessage("/other: the cursor belongs to another directory");
    readers.clear();
    ok(admin.run(_ -> new Operation.FoundCluster("another", 0, FeatureLevel.NEWEST)));
    assertThatThrownBy(() -> new Reader(admin, "/d", cursor))
        .hasMessage("/d: the cursor belongs to another cluster");
  }

  @Test
  void aBackupFromBeforeTheUpgradeIsRefusedAndThenScanned() {
    String cursor = follow("/d").cursor;
    readers.clear();
    admin = StateClient.adminAt(4);
    ok(admin.mkdir("/d", 0755), admin.run(_ -> new Operation.RaiseGeneration(1, 500)));
    assertThatThrownBy(() -> new Reader(admin, "/d", cursor))
        .hasMessageContaining("leasefs upgrade finalize");
    admin.raiseLevel(5);
    many("/d", 20);
    assertThat(new Reader(admin, "/d", cursor).told()).containsExactly("RESCAN /d all");
  }

  @Test
  void aRestoredBackupEndsAllCursors() {
    Reader reader = follow("/d");
    ok(admin.run(_ -> new Operation.RaiseGeneration(1, 500)));
    assertThat(reader.told()).containsExactly("RESCAN /d all");
  }

  @Test
  void aLateReaderScansOnlyWhereRecordsAreLost() {
    ok(admin.put("/d/a/deep/f", 0644, 1), admin.put("/d/b/f", 0644, 1));
    ok(admin.mkdir("/d/c", 0755), admin.mkdir("/d/same", 0755), admin.mkdir("/import", 0755));
    Reader reader = follow("/d");
    Reader quiet = follow("/d/same");
    ok(admin.delete("/d/b/f"), admin.put("/d/c/new/f", 0644, 1), admin.chmod("/d/a/deep/f", 0600));
    ok(admin.run(_ -> new Operation.LimitChanges(100_000)));
    many("/import", 500);
    ok(admin.mkdir("/d/same/kept", 0755));
    assertThat(reader.told())
        .containsExactly(
            "RESCAN /d/b",
            "RESCAN /d/c",
            "RESCAN /d/a/deep",
            "RESCAN /d/c/new all",
            "CREATED /d/same/kept");
    assertThat(quiet.told()).containsExactly("CREATED /d/same/kept");
  }

  @Test
  void aLostAttributeOfTheFollowedDirectoryNeedsNoScan() {
    Reader reader = follow("/d");
    ok(admin.run(_ -> new Operation.LimitChanges(0)));
    ok(
        admin.change(
            "/d", PathChange.SetXattr.createOrReplace(Xattrs.NONE.with("user.a", new byte[1]))));
    assertThat(reader.told()).containsExactly("ATTRIBUTES /d");
  }

  @Test
  void aReaderSeesOnlyWhatItMayListAndScansWhatOpens() {
    ok(admin.mkdir("/d/private", 0700), admin.put("/d/shared/f", 0644, 1));
    Reader reader = new Reader(admin.user("bob"), "/d", Following.NOW);
    ok(admin.put("/d/private/secret/f", 0644, 1), admin.rename("/d/private/secret/f", "/d/g"));
    ok(admin.chmod("/d/shared", 0775));
    assertThat(reader.told())
        .containsExactly("CREATED /d/g", "WRITTEN /d/g 1", "ATTRIBUTES /d/shared");
    ok(admin.chmod("/d/private", 0755));
    assertThat(reader.told()).containsExactly("ATTRIBUTES /d/private", "RESCAN /d/private all");
    ok(admin.chmod("/d/private", 0700), admin.run(_ -> new Operation.LimitChanges(0)));
    ok(admin.mkdir("/d/private/secret/more", 0755));
    assertThat(reader.told()).containsExactly("RESCAN /d");
    assertThatThrownBy(() -> new Reader(reader.caller, "/d/private", Following.NOW))
        .hasMessageContaining("permission denied");
  }

  private void mark(StateClient caller, String file, long number, boolean ended) {
    var mark = new SmallFiles.WriterMark(id(file), number, ended);
    caller.batch(new SmallFiles.Batch(List.of(), List.of(), false, List.of(mark)));
  }

  private void endOldestSession() {
    SessionId session =
        admin.state.sessions().stream()
            .filter(one -> one.client().isPresent())
            .toList()
            .getFirst()
            .session();
    ok(admin.run(_ -> new Operation.EndSessions(admin.term, List.of(session), 0)));
  }

  private void many(String directory, int count) {
    var mkdir = PathChange.Mkdir.withoutParents(0755);
    assertThat(
            admin.batch(
                IntStream.range(0, count)
                    .mapToObj(i -> mkdir.at(path(directory + "/" + i)))
                    .toArray(PathChange.At[]::new)))
        .containsOnly("OK");
  }

  private FileId id(String file) {
    return admin.stat(file).id();
  }

  private Reader follow(String directory) {
    ok(admin.mkdir(directory, 0755));
    return new Reader(admin, directory, Following.NOW);
  }

  private static List<String> text(List<FileChange> changes) {
    List<String> lines = new ArrayList<>();
    for (FileChange change : changes) {
      StringBuilder line = new StringBuilder(change.kind().name());
      change.from().ifPresent(from -> line.append(' ').append(from));
      line.append(' ').append(change.path());
      line.append(change.kind() == Kind.RESCAN && change.subtree() ? " all" : "");
      change.lengthBytes().ifPresent(length -> line.append(' ').append(length));
      FileChange.Cause cause = change.details().cause();
      lines.add(line + (cause == FileChange.Cause.ORDINARY ? "" : " " + cause));
    }
    return lines;
  }
}
