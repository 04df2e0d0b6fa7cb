package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning.State;
import io.leasefs.master.log.Operation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What is kept when a file changes in place. A content is known by its length. */
class FormerContentsTest {
  private final StateClient admin = StateClient.adminAt(5);
  private final StateClient ann = admin.user("ann");
  private final StateClient bob = admin.user("bob");

  @BeforeEach
  void makeDirectories() {
    ok(admin.mkdir("/d", 0777), admin.mkdir("/b", 0777), admin.change("/b", state(State.ENABLED)));
  }

  @AfterEach
  void aCheckpointHasEverything() throws IOException {
    MetadataState loaded = admin.reloaded();
    loaded.invariant();
    assertThat(RandomStateTest.content(loaded.snapshot()))
        .isEqualTo(RandomStateTest.content(admin.state.snapshot()));
    assertThat(loaded.keyVersions(listing("", Optional.empty()), admin.identity))
        .isEqualTo(admin.state.keyVersions(listing("", Optional.empty()), admin.identity));
  }

  @Test
  void anEmptiedFileKeepsItsIdAndLinksAndLeavesItsChunksInTheTrash() {
    ok(ann.put("/d/f", 0644, 5), ann.change("/d/g", link("/d/f")));
    FileStatus before = admin.stat("/d/f");
    List<ChunkHandle> chunks = chunks(before.id());

    ok(empty(ann, "/d/g"));

    assertThat(admin.stat("/d/f"))
        .extracting(FileStatus::id, FileStatus::lengthBytes, file -> file.details().links())
        .containsExactly(before.id(), 0L, 2);
    assertThat(trash(admin)).extracting(Trashed::path).containsExactly(path("/d/f"));
    FileId kept = trash(admin).getFirst().id();
    assertThat(chunks(kept)).isEqualTo(chunks);
    assertThat(admin.state.stat(kept).orElseThrow())
        .extracting(FileStatus::owner, FileStatus::mode, FileStatus::modifiedMillis)
        .containsExactly("ann", 0644, before.modifiedMillis());
  }

  @Test
  void nothingIsKeptOnRequestOrBeforeFinalizing() {
    ok(admin.put("/d/f", 0644, 5), admin.open("/d/f"), truncate(admin, "/d/f", true));
    assertThat(trash(admin)).isEmpty();

    StateClient old = StateClient.adminAt(4);
    ok(old.put("/f", 0644, 5), empty(old, "/f"));
    assertThat(trash(old)).isEmpty();
  }

  @Test
  void aTruncationWaitsUntilTheContentCanBeKept() {
    ok(admin.put("/d/f", 0644, 5), admin.open("/d/f"));
    FileId file = admin.stat("/d/f").id();
    ok(admin.run(call -> new Operation.Truncate(call, file, 3, false, 7)));

    assertThat(truncate(admin, "/d/f", false)).isEqualTo("BUSY");
    assertThat(admin.stat("/d/f").lengthBytes()).isEqualTo(3);
    ok(truncate(admin, "/d/f", true));
  }

  @Test
  void aFileOfManyChunksIsKept() {
    ok(admin.put("/d/f", 0644, 5), admin.open("/d/f"));
    FileId file = admin.stat("/d/f").id();
    long length = 20_000L * StateClient.CHUNK;
    ok(admin.run(call -> new Operation.MakeHole(call, file, new HoleChange.Extend(length), 7)));

    ok(truncate(admin, "/d/f", false));

    assertThat(trash(admin)).extracting(Trashed::lengthBytes).containsExactly(length);
  }

  @Test
  void appendsAreRefusedOnceTheirVersionsListTooManyChunks() {
    admin.checksEachStep = false;
    ok(admin.put("/b/log", 0644, 1));
    for (int i = 0; i < 1_000; i++) {
      ok(admin.put("/d/line", 0644, 1), admin.concat("/b/log", "/d/line"));
    }
    ok(admin.put("/d/line", 0644, 1));

    assertThat(List.of(admin.concat("/b/log", "/d/line"), admin.open("/b/log")))
        .containsOnly("QUOTA_EXCEEDED");
    assertThat(admin.state.oldVersionCount()).isEqualTo(1_000);
    ok(admin.rename("/d/line", "/b/log"), admin.open("/b/log"));
  }

  @Test
  void theIdOfAnEmptyFileNeverNamesItsLaterContent() {
    ok(admin.create("/b/k", 0666, false), close("/b/k"));
    VersionId created = admin.stat("/b/k").versionId();
    ok(admin.open("/b/k"), close("/b/k"));
    VersionId opened = admin.stat("/b/k").versionId();
    ok(admin.closeLate(admin.stat("/b/k").id(), 5));

    assertThat(List.of(created, opened, admin.stat("/b/k").versionId())).doesNotHaveDuplicates();
    assertThat(admin.state.oldVersionCount()).isZero();
  }

  @Test
  void keptContentIsExpendableAndFitsAnyQuota() {
    ok(admin.put("/d/f", 0644, 5), retainAtMost("/d", 1), empty(admin, "/d/f"));

    long entry = admin.state.oldestTrash(Long.MAX_VALUE, Optional.empty(), 1).getFirst().ordinal();
    ok(admin.run(_ -> new Operation.EvictVersions(List.of(entry), /* anyKind= */ false)));
    assertThat(trash(admin)).isEmpty();
  }

  @Test
  void aWriterGainsNoRightToReadAndLearnsNoOtherName() {
    ok(ann.put("/d/f", 0622, 5), empty(bob, "/d/f"));
    FileId kept = trash(bob).getFirst().id();
    assertThat(List.of(ann.access().mayRead(kept), bob.access().mayRead(kept)))
        .containsExactly(true, false);

    ok(ann.mkdir("/d/private", 0700), ann.put("/d/private/secret", 0666, 5));
    ok(ann.change("/d/shared", link("/d/private/secret")), empty(bob, "/d/shared"));
    assertThat(trash(bob)).extracting(Trashed::path).containsExactly(path("/d/f"));
  }

  @Test
  void theOldVersionTakesOverTheIdAndTheFileGetsANewOne() {
    ok(admin.put("/b/k", 0644, 5));
    FileStatus before = admin.stat("/b/k");

    ok(empty(admin, "/b/k"));

    assertThat(chain("k")).isEqualTo("0 5");
    assertThat(admin.stat("/b/k").id()).isEqualTo(before.id());
    assertThat(ids("k").getLast()).isEqualTo(before.versionId());
    assertThat(trash(admin)).isEmpty();

    ok(purge("/b/k", before.versionId()));
    assertThat(purge("/b/k", before.versionId())).isEqualTo("NOT_FOUND");
    assertThat(admin.stat("/b/k").id()).isEqualTo(before.id());
  }

  @Test
  void aListingContinuesAfterADeletedVersionOfAFileThatWasWrittenInPlace() {
    ok(admin.put("/b/k", 0644, 5));
    for (int i = 0; i < 3; i++) {
      ok(admin.open("/b/k"), close("/b/k"));
    }
    List<VersionId> ids = ids("k");
    ok(purge("/b/k", ids.get(1)));

    assertThat(
            admin
                .state
                .keyVersions(listing("k", Optional.of(ids.get(1))), admin.identity)
                .versions())
        .extracting(ObjectVersion::id)
        .isEqualTo(ids.subList(2, 4));
  }

  @Test
  void aSecondWriterJoinsTheVersionButCannotEmptyItWithoutATrace() {
    ok(admin.create("/b/k", 0666, false), close("/b/k"), admin.open("/b/k"), close("/b/k"));
    FileId file = admin.stat("/b/k").id();
    ok(admin.closeLate(file, 5), ann.open("/b/k"), bob.open("/b/k"));
    assertThat(chain("k")).isEqualTo("5 5");

    ok(purge("/b/k", ids("k").getLast()), truncate(bob, "/b/k", true));
    assertThat(chain("k")).isEqualTo("0 5");
  }

  @Test
  void anUploadedEmptyFileIsAVersionToo() {
    ok(admin.put("/b/k", 0644, 0), admin.open("/b/k"));
    assertThat(chain("k")).isEqualTo("0 0");
  }

  @Test
  void aFileFromBeforeVersioningLeavesTheNullVersion() {
    ok(admin.put("/d/k", 0644, 5), admin.change("/d", state(State.ENABLED)), empty(admin, "/d/k"));

    assertThat(admin.stat("/d/k").versionId().isNull()).isFalse();
    assertThat(find("/d/k", VersionId.NULL).status().lengthBytes()).isEqualTo(5);
  }

  @Test
  void aSuspendedBucketKeepsNamedVersionsAndTrashesTheNullVersion() {
    ok(admin.put("/b/k", 0644, 5), admin.change("/b", state(State.SUSPENDED)));
    ok(admin.put("/b/null", 0644, 6), empty(admin, "/b/k"), empty(admin, "/b/null"));

    assertThat(chain("k")).isEqualTo("0 5");
    assertThat(trash(admin)).extracting(Trashed::lengthBytes).containsExactly(6L);
  }

  @Test
  void aWriteThroughAHardLinkChangesNoVersionOfAnyKey() {
    ok(admin.put("/d/f", 0644, 5));
    for (String key : List.of("/b/k", "/b/l", "/b/old")) {
      ok(admin.change(key, link("/d/f")));
    }
    VersionId id = admin.stat("/b/k").versionId();

    ok(admin.delete("/b/old"), empty(admin, "/d/f"));

    assertThat(List.of(chain("k"), chain("l"), chain("old"))).containsExactly("0 5", "0 5", "- 5");
    assertThat(List.of("/b/k", "/b/l", "/b/old"))
        .allMatch(key -> find(key, id).status().lengthBytes() == 5);
  }

  @Test
  void aHolderOfARemovedFileDoesNotChangeItsOldVersion() {
    ok(admin.put("/b/k", 0644, 5), admin.change("/b/k", new PathChange.Hold(true)));
    String byId = FilePath.ofId(admin.stat("/b/k").id()).text();

    ok(admin.delete("/b/k"), empty(admin, byId));

    assertThat(chain("k")).isEqualTo("- 5");
  }

  @Test
  void aConcatKeepsItsTargetAndItsSource() {
    ok(admin.put("/b/k", 0644, 5), admin.put("/b/s", 0644, 6), admin.concat("/b/k", "/b/s"));

    assertThat(List.of(chain("k"), chain("s"))).containsExactly("11 5", "- 6");
  }

  @Test
  void aChangeIsRefusedWholeIfItsVersionsDoNotFit() {
    ok(admin.put("/b/k", 0644, 5), admin.put("/b/s", 0644, 6), retainAtMost("/b", 10));
    assertThat(admin.concat("/b/k", "/b/s")).isEqualTo("QUOTA_EXCEEDED");
    ok(retainAtMost("/b", 4));
    assertThat(admin.open("/b/k")).isEqualTo("QUOTA_EXCEEDED");

    assertThat(admin.state.oldVersionCount()).isZero();
    assertThat(admin.stat("/b/k").openWriters()).isZero();
  }

  private static String empty(StateClient writer, String file) {
    String opened = writer.open(file);
    return opened.equals("OK") ? truncate(writer, file, false) : opened;
  }

  private static String truncate(StateClient writer, String file, boolean skipTrash) {
    FileId id = writer.stat(file).id();
    return writer.run(call -> new Operation.Truncate(call, id, 0, skipTrash, 7));
  }

  private String close(String file) {
    FileId id = admin.stat(file).id();
    long opening = admin.state.file(id).orElseThrow().openings().getFirst().openNumber();
    return admin.run(call ->
        new Operation.CloseFile(
            call, id, opening, Optional.empty(), Optional.empty(), false, 0, Optional.empty()));
  }

  private String retainAtMost(String directory, long bytes) {
    return admin.change(directory, new PathChange.SetQuota(Quota.NONE.withMaxRetainedBytes(bytes)));
  }

  private String purge(String key, VersionId id) {
    return admin.change(key, new PathChange.DeleteVersion(Optional.of(id), false));
  }

  private static PathChange link(String existing) {
    return new PathChange.CreateLink(path(existing));
  }

  private static PathChange state(State state) {
    return new PathChange.SetVersioning(Optional.of(state), false, Optional.empty());
  }

  private List<ChunkHandle> chunks(FileId file) {
    return admin.state.file(file).orElseThrow().chunks();
  }

  private static List<Trashed> trash(StateClient caller) {
    return caller.state.trash(caller.identity);
  }

  private static Query listing(String afterKey, Optional<VersionId> after) {
    return Query.list(path("/b"), "", "", afterKey, after, 100);
  }

  private ObjectVersion find(String key, VersionId id) {
    return admin
        .state
        .keyVersions(Query.find(path(key), Optional.of(id)), admin.identity)
        .versions()
        .getFirst();
  }

  /** Newest first. Also checks that a lookup finds each listed version. */
  private List<ObjectVersion> versions(String key) {
    Query query = Query.list(path("/b"), key, "", "", Optional.empty(), 100);
    List<ObjectVersion> listed = admin.state.keyVersions(query, admin.identity).versions();
    listed.forEach(one -> assertThat(find("/b/" + key, one.id())).isEqualTo(one));
    return listed;
  }

  private List<VersionId> ids(String key) {
    return versions(key).stream().map(ObjectVersion::id).toList();
  }

  /** The lengths of a key's versions, with "-" for a delete marker. */
  private String chain(String key) {
    return String.join(
        " ",
        versions(key).stream()
            .map(one -> one.marker() ? "-" : Long.toString(one.status().lengthBytes()))
            .toList());
  }
}
