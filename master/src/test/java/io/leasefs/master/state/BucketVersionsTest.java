package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Versioning.State;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.content.ErasurePolicies;
import io.leasefs.master.state.trash.Trash;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of versioned buckets. A file is known by its length, and "-" is a delete marker. */
class BucketVersionsTest {
  private static final PathChange UNLINK = new PathChange.Delete(false, true, true);
  private static final PathChange MARK = new PathChange.DeleteVersion(Optional.empty(), false);
  private static final PathChange REMOVE_TREE = new PathChange.Delete(true, true, false);

  private final StateClient admin = StateClient.adminAt(4);
  private final StateClient ann = admin.user("ann");
  private final StateClient bob = admin.user("bob");

  @BeforeEach
  void makeBucket() {
    ok(admin.mkdir("/b", 0777), admin.change("/b", state(State.ENABLED)));
  }

  @AfterEach
  void aCheckpointHasEverything() throws IOException {
    MetadataState loaded = admin.reloaded();
    loaded.invariant();
    assertThat(RandomStateTest.content(loaded.snapshot()))
        .isEqualTo(RandomStateTest.content(admin.state.snapshot()));
    if (admin.state.exists(path("/b"))) {
      assertThat(loaded.stat(path("/b"))).isEqualTo(admin.stat("/b"));
      assertThat(loaded.keyVersions(all("", ""), bob.identity)).isEqualTo(page(bob, all("", "")));
    }
  }

  @Test
  void anOldVersionFollowsTheErasurePolicyAboveItsKey() {
    var outer = new ErasurePolicy(ErasureScheme.parse("rs-3-2"), 0, 1);
    var inner = new ErasurePolicy(ErasureScheme.parse("rs-6-3"), 0, 1);
    ok(admin.mkdir("/b/d", 0777), put("/b/d/k", 1), put("/plain", 1));
    ChunkEntry version = firstChunk("/b/d/k");
    ChunkEntry trashed = firstChunk("/plain");
    ok(put("/b/d/k", 2), admin.delete("/plain"));
    ErasurePolicies policies = admin.state.erasurePolicies();
    assertThat(policies.of(version)).isEmpty();

    policies.set(FilePath.ROOT, Optional.of(outer));
    policies.set(path("/b/d"), Optional.of(inner));
    assertThat(policies.of(version)).contains(inner);
    assertThat(policies.of(trashed)).isEmpty();

    ok(admin.change("/b/d", REMOVE_TREE));
    assertThat(policies.of(version)).contains(outer);
  }

  @Test
  void aChunkThatAnOldVersionHasCodedMayStayCodedDespiteAClone() {
    var policy = new ErasurePolicy(ErasureScheme.parse("rs-3-2"), 0, 1);
    ok(put("/b/k", 1), admin.copy(CopyTree.Kind.CLONE, "/b/k", "/clone"), put("/b/k", 2));
    ChunkEntry shared = firstChunk("/clone");
    ErasurePolicies policies = admin.state.erasurePolicies();
    policies.set(path("/b"), Optional.of(policy));

    assertThat(policies.of(shared)).contains(policy);
    assertThat(policies.allow(shared, policy.scheme())).isTrue();
  }

  @Test
  void onlyTheOwnerOfATopLevelDirectorySetsAllowedStates() {
    var year = new DefaultRetention(RetentionMode.GOVERNANCE, 1, DefaultRetention.Unit.YEARS);
    var setDefault =
        new PathChange.SetVersioning(Optional.empty(), false, Optional.of(Optional.of(year)));
    ok(admin.mkdir("/b/d", 0755), admin.mkdir("/plain", 0755));
    assertThat(ann.change("/b", state(State.SUSPENDED))).isEqualTo("PERMISSION");
    assertThat(admin.change("/b/d", state(State.ENABLED))).isEqualTo("INVALID_ARGUMENT");
    assertThat(
            List.of(
                reason("/b", state(State.OFF)), reason("/b", setDefault), reason("/plain", lock())))
        .containsOnly("VERSIONING_STATE");
    ok(admin.change("/b", lock()));
    assertThat(reason("/b", state(State.SUSPENDED))).isEqualTo("VERSIONING_STATE");
    var reply = (OperationResult.Touched) apply("/b", setDefault).valueOrThrow();
    assertThat(reply.status().orElseThrow().versioning())
        .isEqualTo(new Versioning(State.ENABLED, true, Optional.of(year)));

    StateClient old = StateClient.adminAt(3);
    ok(old.mkdir("/b", 0755));
    assertThat(old.change("/b", state(State.ENABLED))).isNotEqualTo("OK");
  }

  @Test
  void aStoredReplyKeepsItsVersionIdAndLock() throws IOException {
    ok(admin.change("/b", lock()), put("/b/k", 0));
    var retention = new Retention(RetentionMode.GOVERNANCE, Instant.ofEpochMilli(9_000));
    ok(
        admin.change(
            "/b/k",
            new PathChange.SetRetention(Optional.empty(), Optional.of(retention), 0, false)));
    List<RequestId> sent = new ArrayList<>();
    OperationResult reply =
        admin.apply(call -> {
          sent.add(call.id());
          return new Operation.ChangePath(
              call, path("/b/k"), new PathChange.SetLegalHold(Optional.empty(), true), 0);
        });
    assertThat(((OperationResult.Touched) reply.valueOrThrow()).status().orElseThrow().objectLock())
        .isEqualTo(new ObjectLock(Optional.of(retention), true));
    assertThat(admin.reloaded().result(sent.getFirst())).contains(reply);
  }

  @Test
  void everyRemovalKeepsAVersion() {
    ok(put("/b/k", 1), put("/b/k", 2), admin.change("/b/k", UNLINK));
    ok(put("/b/k", 3), admin.change("/b/k", REMOVE_TREE), put("/b/k", 4), admin.delete("/b/k"));
    ok(put("/b/k", 5), put("/six", 6), admin.rename("/six", "/b/k"), put("/seven", 7));
    ok(admin.copy(CopyTree.Kind.CLONE_REPLACING, "/seven", "/b/k"), put("/eight", 8));
    ok(admin.change("/b/k", new PathChange.CopyVersion(0, path("/eight"), true, false)));
    ok(admin.overwrite("/b/k"), admin.change("/link", new PathChange.CreateSymlink("k")));
    ok(admin.rename("/link", "/b/k"));
    assertThat(chain("/b/k")).isEqualTo("- 0 8 7 6 5 - 4 - 3 - 2 1");
    assertThat(versions("/b/k"))
        .extracting(ObjectVersion::id)
        .doesNotHaveDuplicates()
        .doesNotContain(VersionId.NULL);
    assertThat(versions("/b/k"))
        .filteredOn(ObjectVersion::latest)
        .containsExactly(versions("/b/k").getFirst());
  }

  @Test
  void theTrashLeavesVersionsAlone() {
    ok(put("/b/k", 5), admin.change("/b/k", UNLINK), put("/other", 1), admin.delete("/other"));
    assertThat(trash()).containsExactly("/other");
    assertThat(admin.state.trashCount()).isEqualTo(1);
    assertThat(admin.state.namespace.evictions().count()).isZero();
    Versions.Store store = history(admin, Versions.Listing.TRASH, "/b/k").getFirst().store();
    assertThat(admin.change("/b/k", new PathChange.PurgeEntry(store.entry())))
        .isEqualTo("INVALID_ARGUMENT");
    ok(admin.run(_ -> new Operation.EvictVersions(List.of(store.entry()), true)));
    emptyTrash();
    assertThat(chain("/b/k")).isEqualTo("- 5");
    assertThat(admin.state.oldestTrashMillis()).isEmpty();
  }

  @Test
  void historyShowsAndRestoresVersionsButNoMarkers() {
    ok(put("/b/k", 5), admin.delete("/b/k"));
    List<Versions.Item> items = history(ann, Versions.Listing.TRASH, "/b/k");
    assertThat(items).singleElement().matches(item -> item.store().kept());
    assertThat(history(ann, Versions.Listing.TRASH_BELOW, "/b")).isEqualTo(items);
    ok(admin.restore("/b/k"));
    assertThat(chain("/b/k")).isEqualTo("5 -");
  }

  @Test
  void deletingTheLatestPromotesTheNextWithItsId() {
    ok(put("/b/k", 1), put("/b/k", 2), put("/b/k", 3), admin.change("/b/k", MARK));
    List<VersionId> ids = ids("/b/k");
    ok(purge("/b/k", ids.get(2)));
    assertThat(chain("/b/k")).isEqualTo("- 3 1");
    assertThat(reason("/b/k", deletion(ids.get(2)))).isEqualTo("NO_SUCH_VERSION");
    assertThat(reason("/b/other", deletion(ids.get(1)))).isEqualTo("NO_SUCH_VERSION");
    ok(purge("/b/k", ids.get(0)));
    assertThat(admin.stat("/b/k").versionId()).isEqualTo(ids.get(1));
    ok(purge("/b/k", ids.get(1)));
    assertThat(admin.stat("/b/k").versionId()).isEqualTo(ids.get(3));
    assertThat(admin.state.oldVersionCount()).isZero();
    assertThat(trash()).isEmpty();
  }

  @Test
  void aPromotionNeedsItsDirectoryAndAFreeName() {
    ok(put("/b/d/k", 1), admin.delete("/b/d"));
    emptyTrash();
    VersionId marker = ids("/b/d/k").getFirst();
    assertThat(reason("/b/d/k", deletion(marker))).isEqualTo("NO_PARENT");
    assertThat(chain("/b/d/k")).isEqualTo("- 1");

    ok(admin.mkdir("/b/d/k", 0755), purge("/b/d/k", marker));
    VersionId implied = ids("/b/d/k").getFirst();
    assertThat(implied.isImplied()).isTrue();
    assertThat(purge("/b/d/k", implied)).isEqualTo("ALREADY_EXISTS");
    ok(admin.delete("/b/d/k"), purge("/b/d/k", implied));
    assertThat(admin.stat("/b/d/k").lengthBytes()).isEqualTo(1);
  }

  @Test
  void aQuotaBlocksAPromotionButNotTheDeletion() {
    ok(put("/b/k", 9), put("/b/k", 1), admin.setQuota("/b", 5, Quota.UNLIMITED));
    ok(purge("/b/k", ids("/b/k").getFirst()));
    assertThat(chain("/b/k")).isEqualTo("- 9");
  }

  @Test
  void aSuspendedBucketHasOneNullVersion() {
    ok(put("/s/k", 1), admin.change("/s", state(State.ENABLED)), put("/s/k", 2));
    assertThat(ids("/s/k").getLast()).isEqualTo(VersionId.NULL);
    ok(admin.change("/s", state(State.SUSPENDED)), put("/s/k", 3));
    assertThat(chain("/s/k")).isEqualTo("3 2");
    ok(put("/s/k", 4), admin.change("/s/k", MARK), admin.change("/s/k", MARK));
    assertThat(chain("/s/k")).isEqualTo("- 2");
    assertThat(ids("/s/k").getFirst()).isEqualTo(VersionId.NULL);
    assertThat(admin.state.namespace.evictions().expendableBytes()).isEqualTo(1 + 3 + 4);
    ok(purge("/s/k", VersionId.NULL));
    assertThat(admin.stat("/s/k").lengthBytes()).isEqualTo(2);
  }

  @Test
  void aFailedGroupBringsBackTheNullVersion() {
    ok(put("/s/k", 1), admin.change("/s", state(State.ENABLED)), admin.delete("/s/k"));
    ok(admin.change("/s", state(State.SUSPENDED)), admin.change("/s/m", MARK));
    for (String key : List.of("/s/k", "/s/m")) {
      var create =
          new SmallFiles.Create(
              path(key), false, 1, StateClient.CHUNK, Durability.REPLICATED, 0644);
      assertThat(admin.batch(new ChangeGroup(List.of(create, UNLINK.at(path("/none"))))))
          .containsOnly("NOT_FOUND");
    }
    assertThat(List.of(chain("/s/k"), chain("/s/m"))).containsExactly("- 1", "-");
  }

  @Test
  void theOlderOfTwoNullVersionsGoesByItsFileId() {
    ok(put("/s/d/k", 1), put("/s/e/k", 2), admin.change("/s", state(State.ENABLED)));
    VersionId older = VersionId.of(admin.stat("/s/d/k").id());
    ok(admin.delete("/s/d"), admin.rename("/s/e", "/s/d"));
    assertThat(ids("/s/d/k")).startsWith(VersionId.NULL).endsWith(older);
    ok(admin.change("/s", state(State.SUSPENDED)), put("/s/d/k", 3));
    assertThat(chain("/s/d/k")).isEqualTo("3 - 1");
    assertThat(ids("/s/d/k")).endsWith(older);
  }

  @Test
  void aRenameInASuspendedBucketReplacesAnOldNullVersionOnlyWithAnother() {
    ok(put("/s/k", 1), admin.change("/s", state(State.ENABLED)), put("/s/k", 2), put("/s/l", 3));
    VersionId id = admin.stat("/s/l").versionId();
    ok(admin.change("/s", state(State.SUSPENDED)), admin.change("/s/l", rename("/s/k")));
    assertThat(ids("/s/k")).hasSize(3).startsWith(id).endsWith(VersionId.NULL);
    ok(put("/s/m", 4), admin.change("/s/m", rename("/s/k")));
    assertThat(chain("/s/k")).isEqualTo("4 3 2");
  }

  @Test
  void aRenameMovesOnlyTheCurrentVersion() {
    ok(put("/b/d/k", 1), put("/b/d/k", 2), put("/b/d/l", 3), put("/b/d/l", 4), put("/b/new", 5));
    VersionId id = admin.stat("/b/d/k").versionId();
    ok(
        admin.rename("/b/d/k", "/b/d/m"),
        admin.rename("/b/d", "/b/e"),
        admin.rename("/b/new", "/b/n"));
    assertThat(admin.stat("/b/e/m").versionId()).isEqualTo(id);
    assertThat(List.of(chain("/b/d/k"), chain("/b/d/l"), chain("/b/new")))
        .containsExactly("- 1", "- 3", "");
    assertThat(ids("/b/d/k").getFirst().isImplied()).isFalse();
    assertThat(ids("/b/d/l").getFirst().isImplied()).isTrue();
  }

  @Test
  void aDeletionCanRequireTheAgeOfAnOldFile() {
    ok(put("/b/k", 1), put("/b/k", 2), admin.change("/b/k", MARK));
    ObjectVersion oldest = versions("/b/k").getLast();
    long replaced = oldest.replacedMillis();

    assertThat(reason("/b/k", deletion(oldest.id(), replaced - 1, 0)))
        .isEqualTo("CONDITION_FAILED");
    // The latest marker does not count.
    assertThat(reason("/b/k", deletion(oldest.id(), replaced, 2))).isEqualTo("CONDITION_FAILED");
    ok(put("/b/k", 3));
    assertThat(reason("/b/k", deletion(oldest.id(), replaced, 3))).isEqualTo("CONDITION_FAILED");
    ok(admin.change("/b/k", deletion(oldest.id(), replaced, 2)));
    assertThat(chain("/b/k")).isEqualTo("3 - 2");
  }

  @Test
  void noCopyIsSuggestedThatWouldLoseAnErasureCodingPolicy() {
    var policy = Optional.of(new ErasurePolicy(new ErasureScheme(2, 2), 0, 1));
    ok(put("/b/d/cold/k", 1), put("/b/e/sub/k", 2), put("/tree/cold/k", 3));
    ok(admin.run(_ -> new Operation.SetErasurePolicy(path("/b/d/cold"), policy)));
    ok(admin.run(_ -> new Operation.SetErasurePolicy(path("/tree/cold"), policy)));

    assertThat(admin.rename("/b/d", "/d")).isEqualTo("FILE_IN_USE");
    assertThat(reason("/b/e", rename("/e"))).isEqualTo("MUST_COPY");
    ok(admin.rename("/b/d", "/b/renamed"), admin.change("/b", lock()));
    assertThat(admin.rename("/tree", "/b/tree")).isEqualTo("FILE_IN_USE");
  }

  @Test
  void nothingIsMovedOutOfABucket() {
    ok(put("/b/d/k", 1), put("/out", 2), put("/tree/f", 3), admin.mkdir("/b/empty", 0755));
    assertThat(
            List.of(
                reason("/b/d/k", rename("/k")),
                reason("/b/d", rename("/d")),
                reason("/b/d/k", rename("/b/.leasefs-s3-x")),
                reason("/out", new PathChange.Exchange(path("/b/d/k")))))
        .containsOnly("MUST_COPY");
    assertThat(admin.concat("/out", "/b/d/k")).isEqualTo("INVALID_ARGUMENT");
    assertThat(admin.rename("/b", "/c")).isEqualTo("PERMISSION");
    ok(admin.change("/b", lock()), admin.rename("/b/empty", "/b/other"));
    assertThat(List.of(reason("/b/d", rename("/b/e")), reason("/tree", rename("/b/e"))))
        .containsOnly("MUST_COPY");
  }

  @Test
  void stagedFilesAndCopiesElsewhereHaveNoVersions() {
    ok(put("/b/.leasefs-s3-x/part", 1), put("/b/.leasefs-s3-x/part", 2), put("/b/k", 3));
    assertThat(admin.state.oldVersionCount()).isZero();
    ok(admin.rename("/b/.leasefs-s3-x/part", "/b/d"), admin.snapshot("/b", "s"));
    ok(admin.copy(CopyTree.Kind.CLONE, "/b", "/c"), admin.copy(CopyTree.Kind.CLONE, "/c", "/b/c"));
    assertThat(List.of("/b/d", "/b/c/k"))
        .allMatch(key -> admin.stat(key).versionId().equals(VersionId.of(admin.stat(key).id())));
    assertThat(List.of("/c/k", "/b/.snapshot/s/k"))
        .allMatch(key -> admin.stat(key).versionId().isNull());
    assertThat(admin.stat("/c").versioning()).isEqualTo(Versioning.OFF);
    assertThat(admin.change("/b/.snapshot/s/k", MARK)).isEqualTo("PERMISSION");
  }

  @Test
  void aTreeIsDeletedFileByFileUpToOneStep() {
    ok(put("/b/d/e/k", 1), put("/b/d/l", 2), admin.create("/b/d/.leasefs-put-1", 0644, false));
    ok(admin.change("/b/d", REMOVE_TREE));
    assertThat(List.of(chain("/b/d/e/k"), chain("/b/d/l"))).containsExactly("- 1", "- 2");
    assertThat(trash()).containsExactly("/b/d", "/b/d/e");

    putMany("/b/large/", Trash.STEP);
    assertThat(reason("/b/large", REMOVE_TREE)).isEqualTo("TREE_TOO_LARGE");
    ok(admin.delete("/b/large/0"), admin.delete("/b/large"));
    assertThat(admin.state.oldVersionCount()).isEqualTo(4 + 2 * Trash.STEP);
  }

  @Test
  void aBucketIsDeletedOnlyWithoutVersions() {
    ok(put("/b/k", 1), admin.mkdir("/empty", 0755));
    assertThat(reason("/b", REMOVE_TREE)).isEqualTo("HAS_VERSIONS");
    ok(admin.delete("/b/k"));
    var overwrite = new PathChange.Rename(path("/b"), PathChange.Rename.Mode.OVERWRITE);
    assertThat(List.of(reason("/b", UNLINK), reason("/empty", overwrite)))
        .containsOnly("HAS_VERSIONS");
    ids("/b/k").forEach(id -> ok(purge("/b/k", id)));
    ok(put("/b/.leasefs-s3-x/part", 1), admin.delete("/b"), admin.restore("/b"));
    assertThat(admin.stat("/b").versioning()).isEqualTo(Versioning.OFF);
  }

  @Test
  void belowLevelFiveQuotasAlsoRefuseDeletions() {
    ok(put("/b/d/k", 5), put("/b/d/k", 6), put("/b/l", 1), put("/b/l", 1));
    ok(
        admin.change(
            "/b", new PathChange.SetQuota(new Quota(Quota.UNLIMITED, Quota.UNLIMITED, 11))));
    assertThat(
            List.of(
                put("/b/d/k", 7),
                admin.change("/b/d/k", UNLINK),
                admin.change("/b/d", REMOVE_TREE)))
        .containsOnly("QUOTA_EXCEEDED");
    ok(admin.setQuota("/b", Quota.UNLIMITED, 3));
    assertThat(List.of(admin.delete("/b/l"), admin.delete("/b/d"), admin.rename("/b/l", "/b/d/k")))
        .containsOnly("QUOTA_EXCEEDED");
    ok(admin.change("/b/none", MARK));
    assertThat(
            List.of(
                admin.change("/b/none", MARK),
                admin.copy(CopyTree.Kind.CLONE_REPLACING, "/b/l", "/b/d/k")))
        .containsOnly("QUOTA_EXCEEDED");
    assertThat(List.of(chain("/b/d/k"), chain("/b/l"))).containsExactly("6 5", "1 1");
  }

  @Test
  void eachNameOfALookupHasItsOwnAnswer() {
    ok(ann.mkdir("/b/private", 0700), put("/b/private/k", 1), put("/b/k", 2), put("/b/k", 3));
    ok(put("/b/gone", 4), admin.delete("/b/gone"));
    List<KeyVersions.Name> names = new ArrayList<>();
    for (String key : List.of("private/k", "private", "k", "k/none", "gone")) {
      names.add(new KeyVersions.Name(path("/b/" + key), Optional.empty()));
    }
    names.add(new KeyVersions.Name(path("/b/k"), Optional.of(ids("/b/k").getLast())));

    assertThat(page(bob, KeyVersions.Query.findAll(names)).found())
        .extracting(found ->
            found
                .version()
                .map(it -> it.marker() ? "-" : "" + it.status().lengthBytes())
                .orElse(found.denial().isEmpty() ? "none" : "denied"))
        .containsExactly("denied", "0", "3", "none", "-", "2");
  }

  @Test
  void aFileWithHardLinksIsOneVersionOfAKey() {
    PathChange link = new PathChange.CreateLink(path("/f"));
    ok(
        put("/f", 5),
        admin.change("/b/k", link),
        admin.change("/b/k", UNLINK),
        admin.change("/b/k", link));
    assertThat(chain("/b/k")).isEqualTo("5 -");
    ok(admin.change("/b/k", UNLINK), admin.change("/f", REMOVE_TREE));
    emptyTrash();
    assertThat(chain("/b/k")).isEqualTo("- 5 -");
    ok(purge("/b/k", ids("/b/k").getFirst()));
    assertThat(admin.stat("/b/k").lengthBytes()).isEqualTo(5);
  }

  @Test
  void onlyAHolderWritesToAnOldVersionAndNobodyToAMarker() {
    ok(
        admin.put("/b/k", 0666, 5),
        ann.change("/b/k", new PathChange.Hold(true)),
        admin.delete("/b/k"));
    FileId marker = versions("/b/k").getFirst().status().id();
    String old = FilePath.ofId(versions("/b/k").getLast().status().id()).text();
    assertThat(
            List.of(
                bob.open(old),
                admin.open(old),
                admin.open(FilePath.ofId(marker).text()),
                admin.closeLate(marker, 1)))
        .containsOnly("NOT_FOUND");
    ok(ann.open(old));
  }

  @Test
  void aVersionThatHasBeenOldForAMinuteGetsNoNewHolder() {
    ok(admin.put("/b/k", 0666, 5), admin.delete("/b/k"));
    ObjectVersion old = versions("/b/k").getLast();
    FilePath byId = FilePath.ofId(old.status().id());
    long late = old.replacedMillis() + 60_001;
    for (PathChange hold : List.of(new PathChange.Hold(true), new PathChange.HoldOpen())) {
      assertThat(bob.apply(call -> new Operation.ChangePath(call, byId, hold, late)))
          .isInstanceOf(OperationResult.Rejected.class);
    }
    assertThat(bob.open(byId.text())).isEqualTo("NOT_FOUND");

    for (long millis : List.of(late - 1, late)) {
      assertThat(
              ann.apply(
                  call -> new Operation.ChangePath(call, byId, new PathChange.HoldOpen(), millis)))
          .isInstanceOf(OperationResult.Applied.class);
    }
    ok(ann.open(byId.text()));
  }

  @Test
  void aVersionIsSeenByThoseWhoCouldAndCanListItsDirectory() {
    ok(ann.mkdir("/b/open", 0755), ann.put("/b/open/k", 0644, 1), ann.put("/b/open/own", 0600, 2));
    ok(ann.mkdir("/b/secret", 0711), ann.put("/b/secret/k", 0644, 3));
    List<FileId> files =
        List.of("/b/open/k", "/b/open/own", "/b/secret/k").stream()
            .map(key -> admin.stat(key).id())
            .toList();
    ok(
        ann.delete("/b/open/k"),
        ann.delete("/b/open/own"),
        ann.delete("/b/secret/k"),
        ann.chmod("/b/secret", 0755));
    assertThat(files).map(bob.access()::mayRead).containsExactly(true, false, false);
    assertThat(page(bob, all("", "")).versions()).hasSize(4);
    assertThat(page(bob, all("", "/")).prefixes()).containsExactly("open/");
    assertThat(page(bob, Query.find(path("/b/secret/k"), Optional.empty())).versions()).isEmpty();
    assertThat(history(bob, Versions.Listing.TRASH, "/b/secret/k")).isEmpty();

    ok(ann.chmod("/b/open", 0711), ann.rename("/b/open", "/b/moved"));
    assertThat(page(bob, all("", "")).versions()).isEmpty();
    ok(ann.chmod("/b/moved", 0755), ann.delete("/b/moved"));
    emptyTrash();
    assertThat(bob.access().mayRead(files.getFirst())).isTrue();
    ok(admin.chmod("/b", 0700));
    assertThat(bob.access().mayRead(files.getFirst())).isFalse();
    assertThatThrownBy(() -> page(bob, all("", ""))).hasMessageContaining("permission denied");
    ok(admin.chmod("/b", 0755));
  }

  @Test
  void removalsRevealNoNameFromADirectoryThatCannotBeListed() {
    admin.raiseLevel(5);
    for (String top : List.of("/b/home", "/b/former")) {
      ok(
          ann.mkdir(top, 0711),
          ann.mkdir(top + "/hidden", 0755),
          ann.put(top + "/hidden/k", 0644, 1));
    }
    ok(ann.delete("/b/home/hidden/k"), ann.delete("/b/former"));
    emptyTrash();

    assertThat(page(bob, all("", "")).versions()).isEmpty();
    assertThat(page(bob, all("former/", "/")).prefixes()).isEmpty();
    for (String top : List.of("/", "/b", "/b/home", "/b/former")) {
      assertThat(history(bob, Versions.Listing.TRASH_BELOW, top)).as(top).isEmpty();
    }
    assertThat(page(ann, all("", "")).versions()).hasSize(4);
    // Whoever knows the name could also list the directory before its removal.
    assertThat(page(bob, all("former/hidden/", "")).versions()).hasSize(2);
    assertThat(history(bob, Versions.Listing.TRASH_BELOW, "/b/home/hidden")).hasSize(1);
  }

  @Test
  void anEntryArrivesWhenItOrADirectoryAboveItIsMoved() throws IOException {
    admin.raiseLevel(5);
    ok(put("/b/d/k", 1), put("/b/other", 1));
    ok(changeAt(5_000, "/b/d", rename("/b/e")), changeAt(7_000, "/b/other", rename("/b/e/other")));
    assertThat(admin.stat("/b/e/k").details().arrivedMillis()).isEqualTo(5_000);
    assertThat(admin.reloaded().stat(path("/b/e/other")).details().arrivedMillis())
        .isEqualTo(7_000);

    ok(changeAt(8_000, "/b/e/k", UNLINK));
    assertThat(versions("/b/e/k").getLast().status().details().arrivedMillis()).isEqualTo(5_000);

    ok(
        put("/plain", 1),
        admin.delete("/plain"),
        changeAt(9_000, "/plain", new PathChange.Restore()));
    assertThat(admin.stat("/plain").details().arrivedMillis()).isEqualTo(9_000);
  }

  @Test
  void movingADirectoryDoesNotChangeItsSnapshots() {
    admin.raiseLevel(5);
    ok(
        put("/plain/k", 1),
        admin.snapshot("/plain", "s"),
        changeAt(5_000, "/plain", rename("/moved")));
    assertThat(admin.stat("/moved/k").details().arrivedMillis()).isEqualTo(5_000);
    assertThat(admin.stat("/moved/.snapshot/s/k").details().arrivedMillis()).isZero();
  }

  @Test
  void levelFourRecordsNoArrival() {
    ok(put("/b/k", 1), changeAt(5_000, "/b/k", rename("/b/l")));
    assertThat(admin.stat("/b/l").details().arrivedMillis()).isZero();
  }

  private String changeAt(long millis, String at, PathChange change) {
    return admin.run(call -> new Operation.ChangePath(call, path(at), change, millis));
  }

  @Test
  void aVersionThatReturnsToAMoreOpenDirectoryBecomesPrivate() {
    ok(ann.mkdir("/b/secret", 0700), ann.put("/b/secret/k", 0644, 1), ann.delete("/b/secret"));
    ok(ann.mkdir("/b/secret", 0755));

    ok(ann.change("/b/secret/k", deletion(ids("/b/secret/k").getFirst())));

    assertThat(ann.stat("/b/secret/k").mode()).isEqualTo(0600);
  }

  @Test
  void deletingAVersionNeedsThePermissionToDeleteAtItsPath() {
    ok(ann.mkdir("/b/d", 0755), ann.put("/b/d/k", 0644, 1), ann.put("/b/d/k", 0644, 2));
    PathChange old = deletion(ids("/b/d/k").getLast());
    assertThat(
            List.of(
                bob.change("/b/d/k", old),
                bob.change("/b/d/k", MARK),
                bob.change("/b/d/x/y", MARK)))
        .containsOnly("PERMISSION");
    ok(ann.chmod("/b/d", 01777));
    assertThat(List.of(bob.change("/b/d/k", old), bob.change("/b/d/k", MARK)))
        .containsOnly("PERMISSION");
    ok(bob.rename("/b/d", "/b/aside"), bob.mkdir("/b/d", 0777));
    assertThat(bob.change("/b/d/k", old)).isEqualTo("PERMISSION");
    ok(ann.change("/b/d/k", old));
  }

  @Test
  void aListingIsInByteOrderWhateverItsPages() {
    List<String> keys = List.of("a-", "a/x", "a/y/z", "a0", "\uffee", "\ud83d\ude00");
    for (String key : keys.reversed()) {
      ok(put("/b/" + key, 1), put("/b/" + key, 2));
    }
    ok(put("/b/plain", 1), admin.delete("/b/a0"), admin.rename("/b/a/y", "/b/a/w"));
    List<ObjectVersion> whole = page(admin, all("", "")).versions();
    assertThat(whole.stream().map(BucketVersionsTest::key).distinct()).isEqualTo(keys);
    assertThat(whole).hasSize(13);
    assertThat(pages(admin, all("", ""), 1).stream().flatMap(page -> page.versions().stream()))
        .isEqualTo(whole);
    for (int i = 0; i < whole.size(); i++) {
      Query rest =
          Query.list(path("/b"), "", "", key(whole.get(i)), Optional.of(whole.get(i).id()), 100);
      assertThat(page(admin, rest).versions()).isEqualTo(whole.subList(i + 1, whole.size()));
    }
    assertThat(pages(admin, all("a", "/"), 1).stream().flatMap(page -> page.prefixes().stream()))
        .containsExactly("a/");
    Page after = page(admin, Query.list(path("/b"), "a", "/", "a/", Optional.empty(), 100));
    assertThat(after.prefixes()).isEmpty();
    assertThat(after.versions()).map(BucketVersionsTest::key).containsExactly("a0", "a0", "a0");
  }

  @Test
  void aListingContinuesAfterADeletedVersion() {
    ok(put("/b/k", 1), put("/b/k", 2), put("/b/k", 3));
    Page first = page(admin, all("", "").continued("", 2));
    ok(purge("/b/k", first.versions().getLast().id()));
    assertThat(page(admin, all("", "").continued(first.next().orElseThrow(), 9)).versions())
        .map(one -> one.status().lengthBytes())
        .containsExactly(1L);
    assertThatThrownBy(() -> page(admin, all("", "").continued("x", 1)))
        .hasMessageContaining("not a cursor");
  }

  @Test
  void theIdOfADeletedVersionStillMarksItsPosition() {
    ok(put("/b/k", 1), put("/b/k", 2), put("/b/k", 3), put("/b/k", 4), put("/b/k", 5));
    List<VersionId> ids = ids("/b/k");
    ok(purge("/b/k", ids.get(2)));
    assertThat(lengthsAfter(ids.get(2))).containsExactly(2L, 1L);
    ok(purge("/b/k", ids.get(0)));
    assertThat(lengthsAfter(ids.get(0))).containsExactly(4L, 2L, 1L);
    assertThat(lengthsAfter(VersionId.impliedAbove(ids.get(3).file().orElseThrow())))
        .containsExactly(2L, 1L);
    ok(purge("/b/k", ids.get(4)));
    assertThat(lengthsAfter(ids.get(4))).isEmpty();
    assertThatThrownBy(() -> lengthsAfter(VersionId.NULL)).hasMessageContaining("has been deleted");
  }

  private List<Long> lengthsAfter(VersionId id) {
    return page(admin, Query.list(path("/b"), "", "", "k", Optional.of(id), 9)).versions().stream()
        .map(one -> one.status().lengthBytes())
        .toList();
  }

  @Test
  void aPageDoesBoundedWorkAndItsCursorNamesNothingHidden() {
    String secret = "/b/secret" + ("/" + "x".repeat(250)).repeat(4) + "/";
    ok(admin.mkdir("/b/secret", 0700), admin.change("/b/z", MARK));
    putMany(secret, 300);
    ok(admin.delete("/b/secret"));
    List<Page> pages = pages(bob, all("", "/"), 1_000);
    assertThat(pages).hasSizeGreaterThan(1);
    assertThat(pages.toString()).doesNotContain("secret").contains("/b/z");
    // A common prefix is skipped, and a listing of current files has nothing to skip.
    assertThat(pages(admin, all("", "/"), 1_000)).hasSize(1);
    assertThat(admin.state.namespace.lookup.requireDirectory(path("/b")).children).isEmpty();
  }

  private void putMany(String prefix, int count) {
    SmallFiles.Change[] puts =
        IntStream.range(0, count)
            .mapToObj(i ->
                new SmallFiles.Create(
                    path(prefix + i), true, 1, StateClient.CHUNK, Durability.REPLICATED, 0644))
            .map(file ->
                new SmallFiles.Put(
                    file, Optional.empty(), true, Optional.empty(), PublishOptions.NONE))
            .toArray(SmallFiles.Change[]::new);
    for (int from = 0; from < count; from += 100) {
      assertThat(admin.batch(Arrays.copyOfRange(puts, from, from + 100))).containsOnly("OK");
    }
  }

  private void emptyTrash() {
    ok(admin.run(_ -> new Operation.EmptyTrash(Optional.empty(), Long.MAX_VALUE)));
    while (!admin.state.purgeable(100).isEmpty()) {
      ok(admin.run(_ -> new Operation.PurgeFiles(admin.state.purgeable(100))));
    }
  }

  private String put(String key, int length) {
    return admin.put(key, 0644, length);
  }

  private ChunkEntry firstChunk(String path) {
    return admin
        .state
        .chunkAt(admin.stat(path).id(), 0)
        .flatMap(position -> admin.state.chunk(position.handle()))
        .orElseThrow();
  }

  private String purge(String key, VersionId id) {
    return admin.change(key, deletion(id));
  }

  private OperationResult apply(String at, PathChange change) {
    return admin.apply(call -> new Operation.ChangePath(call, path(at), change, 0));
  }

  private String reason(String at, PathChange change) {
    return apply(at, change) instanceof OperationResult.Rejected no ? no.reason().name() : "OK";
  }

  private static PathChange deletion(VersionId id) {
    return new PathChange.DeleteVersion(Optional.of(id), false);
  }

  private static PathChange deletion(VersionId id, long replacedMillis, int minNewer) {
    var age = new PathChange.DeleteVersion.Age(replacedMillis, minNewer);
    return new PathChange.DeleteVersion(Optional.of(id), false, true, Optional.of(age));
  }

  private static PathChange rename(String target) {
    return new PathChange.Rename(path(target), true);
  }

  private static PathChange state(State state) {
    return new PathChange.SetVersioning(Optional.of(state), false, Optional.empty());
  }

  private static PathChange lock() {
    return new PathChange.SetVersioning(Optional.empty(), true, Optional.empty());
  }

  private static Query all(String prefix, String delimiter) {
    return Query.list(path("/b"), prefix, delimiter, "", Optional.empty(), 1_000);
  }

  private static Page page(StateClient caller, Query query) {
    return caller.state.keyVersions(query, caller.identity);
  }

  private static List<Page> pages(StateClient caller, Query query, int limit) {
    List<Page> pages = new ArrayList<>();
    for (Optional<String> next = Optional.of(""); next.isPresent(); next = pages.getLast().next()) {
      pages.add(page(caller, query.continued(next.get(), limit)));
    }
    return pages;
  }

  private static String key(ObjectVersion version) {
    return version.status().path().text().substring("/b/".length());
  }

  /** Also checks that a lookup finds each listed version. */
  private List<ObjectVersion> versions(String key) {
    Query query =
        Query.list(path(key.substring(0, 2)), key.substring(3), "", "", Optional.empty(), 100);
    List<ObjectVersion> listed = page(admin, query).versions();
    for (ObjectVersion one : listed) {
      assertThat(page(admin, Query.find(path(key), Optional.of(one.id()))).versions())
          .containsExactly(one);
    }
    return listed;
  }

  private List<VersionId> ids(String key) {
    return versions(key).stream().map(ObjectVersion::id).toList();
  }

  private String chain(String key) {
    return String.join(
        " ",
        versions(key).stream()
            .map(one -> one.marker() ? "-" : Long.toString(one.status().lengthBytes()))
            .toList());
  }

  private List<String> trash() {
    return admin.state.trash(Optional.empty()).stream().map(entry -> entry.path().text()).toList();
  }

  private static List<Versions.Item> history(
      StateClient caller, Versions.Listing listing, String at) {
    return caller
        .state
        .versions(new Versions.Query(listing, path(at), 0, ""), caller.identity)
        .items();
  }
}
