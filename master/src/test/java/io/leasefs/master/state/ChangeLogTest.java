package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the master records of changes, who may read it, and what it says about missing records. */
class ChangeLogTest {
  private static final PathChange.Delete UNLINK = PathChange.Delete.entryAsMount();
  private static final long EVER = -1;

  private StateClient admin = StateClient.adminAt(5);

  @AfterEach
  void checkpointHasTheRecords() throws IOException {
    Changes.Query all = query(EVER, id("/"));
    MetadataState reloaded = admin.reloaded();
    assertThat(reloaded.changes(all, admin.identity)).isEqualTo(read(admin, all));
    assertThat(reloaded.changeLogSize()).isEqualTo(admin.state.changeLogSize());
  }

  @Test
  void everyRouteOfANameIsRecorded() {
    ok(admin.put("/d/a", 0644, 5), admin.put("/d/b", 0644, 5), admin.rename("/d/a", "/d/b"));
    ok(link("/d/c", "/d/b"), admin.put("/d/e", 0644, 5));
    ok(admin.change("/d/c", new PathChange.Exchange(path("/d/e"))));
    ok(admin.delete("/d/e"), admin.restore("/d/e"), admin.concat("/d/b", "/d/c"));
    assertThat(told(admin, EVER, id("/d")))
        .containsExactly(
            "CREATED d",
            "CREATED a",
            "CREATED b",
            "REMOVED b",
            "MOVED a b",
            "CREATED c",
            "CREATED e",
            "MOVED c e",
            "MOVED e c",
            "REMOVED e",
            "CREATED e",
            "REMOVED c",
            "WRITTEN b",
            "WRITTEN e");
  }

  @Test
  void restoringASnapshotIsRecordedButTakingItIsNot() {
    ok(admin.put("/d/a", 0644, 5), admin.snapshot("/d", "s"), admin.put("/d/b", 0644, 5));
    ok(admin.copy(CopyTree.Kind.RESTORE, "/d/.snapshot/s", "/d"));
    assertThat(told(admin, EVER, id("/d")))
        .containsExactly(
            "CREATED d", "CREATED a", "CREATED b", "REMOVED a", "REMOVED b", "CREATED a");
    FileId old = read(admin, query(EVER, id("/d"))).changes().get(2).file();
    assertThat(names(admin, "/d", old)).containsExactly("/d/.before-restore/b");
  }

  @Test
  void theRemovalOfADirectoryTellsItsAccessUnlessItHadFurtherAttributes() {
    List<String> paths = List.of("/plain", "/" + Changes.IMPLICIT_MARK, "/s3.object", "/quota");
    paths.forEach(path -> ok(admin.mkdir(path, 0755)));
    for (String path : paths.subList(1, 3)) {
      Xattrs xattr = Xattrs.NONE.with(path.substring(1), new byte[0]);
      ok(admin.change(path, PathChange.SetXattr.createOrReplace(xattr)));
    }
    ok(admin.chown("/plain", "alice", "staff"), admin.setQuota("/quota", 1, 1));
    paths.forEach(path -> ok(admin.change(path, new PathChange.Delete(false, true, false))));
    assertThat(read(admin, query(EVER, id("/"))).changes())
        .filteredOn(change -> change.kind() == Changes.Kind.REMOVED)
        .extracting(Change::access)
        .containsExactly("0755 alice:staff", "0755 admin:(admin)", "", "");
  }

  @Test
  void aPutAppearsWhenItIsPublished() {
    String hidden = "/" + FilePath.HIDDEN_PREFIX + "1";
    ok(admin.create(hidden, 0644, false), admin.chmod(hidden, 0600), admin.rename(hidden, "/f"));
    assertThat(told(admin, EVER, id("/"))).containsExactly("CREATED f", "OPEN f");
  }

  @Test
  void aFileThatOnlyHasAMarkIsOpen() {
    ok(admin.put("/f", 0644, 1));
    for (boolean ended : List.of(false, true)) {
      var mark = new SmallFiles.WriterMark(id("/f"), 1, ended);
      admin.batch(new SmallFiles.Batch(List.of(), List.of(), false, List.of(mark)));
      assertThat(told(admin, 1_000_000, id("/"))).isEqualTo(ended ? List.of() : List.of("OPEN f"));
    }
  }

  @Test
  void anUndoneGroupLeavesNoRecord() {
    var mkdir = PathChange.Mkdir.withoutParents(0755);
    var group = new ChangeGroup(List.of(mkdir.at(path("/b")), mkdir.at(path("/missing/c"))));
    assertThat(admin.batch(mkdir.at(path("/a")), group))
        .containsExactly("OK", "NOT_FOUND", "NOT_FOUND");
    assertThat(told(admin, EVER, id("/"))).containsExactly("CREATED a");
  }

  @Test
  void aChangeOfAFileIsRecordedBelowEachOfItsNames() {
    ok(admin.put("/a/f", 0644, 0), admin.mkdir("/b", 0755), link("/b/g", "/a/f"));
    admin.wallMillis = 5;
    ok(admin.closeLate(id("/a/f"), 3));
    assertThat(told(admin, 4, id("/b"))).containsExactly("WRITTEN g");
    assertThat(told(admin, 5, id("/b"))).isEmpty();
  }

  @Test
  void theMarkOfARestoreIsAnAttributeWithoutARecord() {
    ok(admin.mkdir("/d", 0755));
    for (String name : List.of(Changes.RESTORE_MARK, "user.colour")) {
      ok(
          admin.change(
              "/d", PathChange.SetXattr.createOrReplace(Xattrs.NONE.with(name, new byte[1]))));
    }
    assertThat(told(admin, EVER, id("/d"))).containsExactly("CREATED d", "ATTRIBUTES d");
  }

  @Test
  void theMarkOfAGatewayHasARecordOnlyIfItHidesTheDirectory() {
    Xattrs mark = Xattrs.NONE.with(Changes.IMPLICIT_MARK, new byte[1]);
    ok(admin.mkdir("/d", 0755));
    ok(admin.mkdir("/d/e", 0755));
    ok(admin.change("/d", PathChange.SetXattr.createOrReplace(mark)));
    ok(admin.change("/d/e", PathChange.SetXattr.createOrReplace(mark)));
    assertThat(told(admin, EVER, id("/d")))
        .containsExactly("CREATED d", "CREATED e", "ATTRIBUTES e");
  }

  @Test
  void aRecordStaysBelowTheDirectoriesOfItsTime() {
    ok(admin.put("/a/sub/f", 0644, 1), admin.mkdir("/b", 0755), admin.rename("/a/sub", "/b/sub"));
    ok(admin.delete("/b/sub/f"));
    assertThat(told(admin, EVER, id("/a"))).endsWith("CREATED f", "MOVED sub sub");
    assertThat(told(admin, EVER, id("/b")))
        .containsExactly("CREATED b", "MOVED sub sub", "REMOVED f");
  }

  @Test
  void removalsAreSelectedByTheirProcess() {
    ok(admin.put("/d/journal", 0644, 1), admin.put("/d/db", 0644, 1));
    FileId directory = id("/d");
    admin.batch(UNLINK.by(7).at(path("/d/journal")), UNLINK.by(8).at(path("/d/db")));
    ok(admin.change("/d", UNLINK.by(8)));
    Change last = read(admin, query(EVER, directory)).changes().getLast();
    var ofCommand =
        new Changes.Query(FilePath.ROOT, List.of(directory), "", EVER, last.command(), "");
    assertThat(text(read(admin, ofCommand))).containsExactly("REMOVED db", "REMOVED d");
    ok(admin.change("/d", new PathChange.RestoreEntry(last.entry(), false)));
  }

  @Test
  void aBulkImportEvictsNoRemoval() {
    ok(admin.put("/old/f", 0644, 1), admin.mkdir("/new", 0755), admin.mkdir("/quiet", 0755));
    admin.wallMillis = 10;
    admin.batch(UNLINK.at(path("/old/f")));
    ok(admin.run(_ -> new Operation.LimitChanges(100_000)));
    admin.wallMillis = 20;
    many("/new", 1_000, PathChange.Mkdir.withoutParents(0755));
    assertThat(admin.state.changeLogSize().neededBytes()).isLessThanOrEqualTo(100_000);
    assertThat(told(admin, 5, id("/old"))).containsExactly("REMOVED f");
    assertThat(read(admin, query(5, id("/"), id("/old"), id("/new"), id("/quiet"))).incomplete())
        .containsExactly(id("/"), id("/new"));
    assertThat(read(admin, query(20, id("/"))).incomplete()).isEmpty();
  }

  @Test
  void aCommandThatHasLostRecordsSaysSo() {
    ok(admin.mkdir("/d", 0755), admin.put("/f", 0644, 1));
    many("/d", 600, PathChange.Mkdir.withoutParents(0755));
    ok(admin.run(_ -> new Operation.LimitChanges(100_000)));
    many("/d", 600, UNLINK.by(1));
    ok(admin.change("/f", UNLINK.by(2)));
    List<Change> removals =
        read(admin, query(EVER, id("/"))).changes().stream()
            .filter(change -> change.kind() == Kind.REMOVED)
            .toList();
    assertThat(removals.getFirst().partial()).isTrue();
    assertThat(removals.getLast().partial()).isFalse();
  }

  @Test
  void pagesHaveEachRecordOnce() {
    ok(admin.mkdir("/d", 0755));
    many("/d", 3_000, PathChange.Mkdir.withoutParents(0755));
    Changes.Query query = query(EVER, id("/d"));
    Changes.Page first = read(admin, query);
    Changes.Page second = read(admin, query.at(first.next().orElseThrow()));
    assertThat(second.next()).isEmpty();
    assertThat(Stream.concat(text(first).stream(), text(second).stream()))
        .hasSize(3_001)
        .doesNotHaveDuplicates();
  }

  @Test
  void theTimeBeforeTheUpgradeIsIncomplete() {
    admin = StateClient.adminAt(4);
    admin.wallMillis = 100;
    ok(admin.put("/f", 0644, 1));
    assertThat(read(admin, query(200, id("/"))).incomplete()).isNotEmpty();
    admin.raiseLevel(5);
    assertThat(told(admin, EVER, id("/"))).isEmpty();
    assertThat(read(admin, query(99, id("/"))).incomplete()).isNotEmpty();
    assertThat(read(admin, query(100, id("/"))).incomplete()).isEmpty();
  }

  @Test
  void thePeriodThatABackupLacksIsIncomplete() {
    admin.wallMillis = 100;
    ok(admin.put("/f", 0644, 1), admin.run(_ -> new Operation.RaiseGeneration(1, 500)));
    assertThat(
            Stream.of(50, 300, 500)
                .map(time -> read(admin, query(time, id("/"))).incomplete().size()))
        .containsExactly(0, 1, 0);
  }

  @Test
  void theTimesThatAClockHasRepeatedAreIncomplete() {
    long hour = 3_600_000;
    for (long time : List.of(5 * hour, 2 * hour, 6 * hour)) {
      admin.wallMillis = time;
      ok(admin.put("/f", 0644, 1));
    }
    assertThat(
            Stream.of(hour, 3 * hour, 6 * hour - 1, 6 * hour)
                .map(time -> read(admin, query(time, id("/"))).incomplete().size()))
        .containsExactly(0, 1, 1, 0);
  }

  @Test
  void theTimesThatANewLeaderRepeatsAreIncompleteHoweverFewTheyAre() {
    admin.wallMillis = 100_000;
    ok(admin.put("/before", 0644, 1));
    admin.term = 2;
    for (long time : List.of(60_000L, 101_000L)) {
      admin.wallMillis = time;
      ok(admin.put("/after", 0644, 1));
    }
    assertThat(
            Stream.of(59_999, 60_000, 80_000, 101_000)
                .map(time -> read(admin, query(time, id("/"))).incomplete().size()))
        .containsExactly(0, 1, 1, 0);
  }

  @Test
  void aRequestThatHasWaitedAtItsLeaderLeavesNoGap() {
    for (long time : List.of(100_000L, 90_000L, 101_000L)) {
      admin.wallMillis = time;
      ok(admin.put("/f", 0644, 1));
    }
    assertThat(read(admin, query(95_000, id("/"))).incomplete()).isEmpty();
  }

  @Test
  void aClockThatStepsBackALittleDatesNoChangeBeforeAnEarlierOne() {
    admin.wallMillis = 100_000;
    ok(admin.put("/d/e", 0644, 1));
    admin.wallMillis = 70_000;
    ok(admin.put("/d/f", 0644, 1));
    assertThat(told(admin, 85_000, id("/"))).containsExactly("CREATED d", "CREATED e", "CREATED f");
    assertThat(told(admin, 100_000, id("/"))).isEmpty();
    ok(admin.snapshot("/d", "s"));
    assertThat(admin.stat("/d/.snapshot/s").createdMillis()).isEqualTo(100_000);
  }

  @Test
  void aFileIsIncompleteIfItHasLostARecordFromAfterAStepBack() {
    ok(admin.put("/f", 0644, 0), admin.put("/quiet", 0644, 0));
    admin.wallMillis = 100_000;
    ok(admin.put("/other", 0644, 1));
    admin.wallMillis = 70_000;
    ok(admin.closeLate(id("/f"), 1));
    assertThat(told(admin, 85_000, id("/f"))).containsExactly("WRITTEN f");
    ok(admin.run(_ -> new Operation.LimitChanges(0)));
    assertThat(read(admin, query(85_000, id("/f"), id("/quiet"))).incomplete())
        .containsExactly(id("/f"));
  }

  @Test
  void namesStayHiddenIfTheirDirectoryWasOrIsClosed() {
    StateClient bob = admin.user("bob");
    ok(
        admin.mkdir("/was", 0700),
        admin.put("/was/secret", 0644, 1),
        admin.rename("/was/secret", "/f"));
    ok(admin.chmod("/was", 0755), admin.put("/is/secret", 0644, 1), admin.chmod("/is", 0700));
    Changes.Page page = read(bob, query(EVER, id("/")));
    assertThat(text(page)).contains("MOVED f").noneMatch(line -> line.contains("secret"));
    assertThat(page.hidden()).containsExactly(id("/was"), id("/is"));
    assertThat(told(bob, EVER, id("/f"), id("/is/secret"))).containsExactly("MOVED f");
    assertThat(names(bob, "/is/secret", id("/is/secret"))).isEmpty();
  }

  @Test
  void aDirectoryThatCanOnlyBeSearchedShowsOnlyTheNameThatIsAskedFor() {
    StateClient bob = admin.user("bob");
    ok(admin.mkdir("/home", 0711), admin.put("/home/secret/f", 0644, 1));
    ok(admin.chown("/home/secret/f", "bob", "bob"), admin.mkdir("/home/bob", 0755));
    FileId file = id("/home/secret/f");
    ok(admin.delete("/home/secret/f"));
    assertThat(told(bob, EVER, id("/"))).containsExactly("CREATED home");
    var named = new Changes.Query(FilePath.ROOT, List.of(id("/home")), "bob", EVER, 0, "");
    assertThat(text(read(bob, named))).containsExactly("CREATED bob");
    assertThat(names(bob, "/", file, id("/home/secret"))).isEmpty();
    assertThat(names(bob, "/home/secret", file)).containsExactly("/home/secret/f");
    var below = new Versions.Query(Versions.Listing.TRASH_BELOW, path("/home"), 0, "");
    assertThat(admin.state.versions(below, bob.identity).items()).isEmpty();
  }

  @Test
  void aFileIsFoundByIdUnderAllItsNames() {
    ok(admin.put("/a/b/f", 0644, 1), link("/g", "/a/b/f"), link("/h", "/g"));
    FileId file = id("/g");
    FileId parent = id("/a/b");
    ok(admin.delete("/a"), admin.delete("/h"));
    var query = new Versions.Query(Versions.Listing.NAMES, FilePath.ROOT, 0, "", List.of(file));
    assertThat(admin.state.versions(query, admin.identity).items())
        .map(item -> item.store().root() + " " + item.node().orElseThrow().parent())
        .containsExactly("/a " + parent.value(), "/ 0", "/h 0");
    assertThat(names(admin, "/", file)).containsExactly("/a/b/f", "/g", "/h");
  }

  private void many(String directory, int count, PathChange change) {
    for (int from = 0; from < count; from += 500) {
      assertThat(
              admin.batch(
                  IntStream.range(from, Math.min(count, from + 500))
                      .mapToObj(i -> change.at(path(directory + "/" + i)))
                      .toArray(PathChange.At[]::new)))
          .containsOnly("OK");
    }
  }

  private String link(String name, String existing) {
    return admin.change(name, new PathChange.CreateLink(path(existing)));
  }

  private FileId id(String path) {
    return admin.stat(path).id();
  }

  private static Changes.Query query(long sinceMillis, FileId... ids) {
    return new Changes.Query(FilePath.ROOT, List.of(ids), "", sinceMillis, 0, "");
  }

  private static Changes.Page read(StateClient caller, Changes.Query query) {
    return caller.state.changes(query, caller.identity);
  }

  private static List<String> told(StateClient caller, long sinceMillis, FileId... ids) {
    return text(read(caller, query(sinceMillis, ids)));
  }

  private static List<String> text(Changes.Page page) {
    List<String> lines = new ArrayList<>();
    for (Change change : page.changes()) {
      lines.add(change.kind() + text(change.from()) + text(change.to()));
    }
    return lines;
  }

  private static String text(Optional<Changes.Name> name) {
    return name.map(one -> " " + one.name()).orElse("");
  }

  private static List<String> names(StateClient caller, String given, FileId... ids) {
    var query = new Versions.Query(Versions.Listing.NAMES, path(given), 0, "", List.of(ids));
    return caller.state.versions(query, caller.identity).items().stream()
        .map(item -> item.node().orElseThrow().status().path().text())
        .toList();
  }
}
