package io.leasefs.simulator;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.mirror.tree.TreeTransfer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a transfer sends and keeps, and what the comparison of trees finds. */
class TreeTransferTest {
  private static final int CHUNK = 128 << 10;

  @AutoClose private final TransferScript script = new TransferScript(1);
  private final ScriptedTree source = script.source;
  private final ScriptedTree standby = script.standby;

  @Test
  void renamesAndLinksSendNoData() {
    source.mkdirs("outer/inner");
    source.mkdirs("deleted");
    List.of("a", "b", "c", "outer/inner/f", "deleted/f").forEach(name -> source.put(name, 100));
    assertThat(script.round().bytesSent()).isEqualTo(500);

    source.rename("a", "t");
    source.rename("b", "a");
    source.rename("c", "b");
    source.rename("t", "c");
    source.rename("outer/inner", "inner");
    source.rename("outer", "inner/outer");
    source.mkdirs("new");
    source.rename("deleted/f", "new/f");
    source.delete("deleted");
    source.link("inner/f", "deleted");

    assertThat(script.round().transfer.totals()).isEqualTo(new TreeTransfer.Totals(0, 0, 6, 6, 1));
  }

  @Test
  void onlyChangedChunksAreSentEvenAfterARename() {
    source.create("f", 5, CHUNK);
    script.round();

    source.rename("f", "g");
    source.link("g", "h");
    source.write("g", CHUNK + 5, 1);
    assertThat(script.round().bytesSent()).isEqualTo(CHUNK);

    source.resize("g", 4 * CHUNK);
    assertThat(script.round().bytesSent()).isZero();

    source.write("g", Descriptor.APPEND, 10);
    assertThat(script.round().bytesSent()).isEqualTo(10);
  }

  @Test
  void aRestoreCostsWhatItChanged() {
    for (int i = 0; i < 100; i++) {
      source.mkdirs("d" + i % 20 + "/below");
      source.put("d" + i % 20 + "/below/f" + i, 10);
    }
    source.create("large", 5, CHUNK);
    source.link("large", "link");
    String good = source.snapshot();
    source.write("large", CHUNK, 1);
    script.round();
    Map<String, FileStatus> before = standby.entries();

    source.restore(good);
    TransferScript.Run run = script.round();

    assertThat(run.bytesSent()).isEqualTo(CHUNK);
    assertThat(run.calls).isLessThan(60);
    standby.entries().forEach((name, now) -> assertThat(now.id()).isEqualTo(before.get(name).id()));
  }

  @Test
  void clonesAndConcatenationsSendOnlyTheirNewChunks() {
    List.of("a", "b", "c").forEach(name -> source.create(name, 3, CHUNK));
    script.round();

    source.cloneTo("a", "changed", CloneMode.CREATE);
    source.write("changed", CHUNK, 1);
    source.resize("changed", 2 * CHUNK);
    source.create("joined", 1, CHUNK);
    source.create("between", 1, CHUNK);
    source.concat("joined", "b", "between", "c");
    assertThat(script.round().bytesSent()).isEqualTo(3 * CHUNK);

    source.create("m", 3, CHUNK);
    source.cloneTo("m", "earlier", CloneMode.CREATE);
    source.write("earlier", 0, 1);
    source.cloneTo("earlier", "zlater", CloneMode.CREATE);
    source.concat("a", "joined");
    assertThat(script.round().bytesSent()).isEqualTo(4 * CHUNK);

    source.create("twice", 3, CHUNK);
    source.cloneTo("twice", "half", CloneMode.CREATE);
    source.concat("twice", "half");
    assertThat(script.round().bytesSent()).isEqualTo(3 * CHUNK);
  }

  @Test
  void chunksThatCannotBeClonedAreCopiedWithinTheStandby() {
    List.of("head", "tail").forEach(name -> source.create(name, 3, CHUNK));
    source.cloneTo("tail", "kept", CloneMode.CREATE);
    source.concat("head", "tail");
    assertThat(script.round().bytesSent()).isEqualTo(6 * CHUNK);

    source.rename("kept", "tail");
    String apart = source.snapshot();
    source.delete("tail");
    script.round();
    source.restore(apart);
    source.write("tail", CHUNK, 1);
    assertThat(script.round().bytesSent()).isEqualTo(CHUNK);
  }

  @Test
  void aDirectoryStaysAtItsPathWhenTheSourceRenamesAndReplacesIt() {
    source.mkdirs("db/logs");
    source.create("db/table", 3, CHUNK);
    script.round();
    FileId directory = standby.stat("db").id();
    String complete = standby.snapshot();

    source.rename("db", "stolen");
    source.mkdirs("db");
    assertThat(script.round().bytesSent()).isZero();
    assertThat(standby.stat("db").id()).isEqualTo(directory);

    script.rollbackTo(complete).finish();
    assertThat(standby.stat("db").id()).isEqualTo(directory);
  }

  @Test
  void filesThatAreSentAgainKeepTheirLinksAndAreSentOnce() {
    source.mkdirs("d");
    source.create("d/f", 3, CHUNK);
    source.link("d/f", "link");
    source.create("slow", 6, CHUNK);
    script.round();
    standby.write("link", 0, 10);
    source.rename("d", "moved");
    script.again = List.of("d/f", "slow", "d", "none", "slow/none");
    script.bytesPerSecond = 8 * CHUNK;
    TransferScript.Job job = script.nextRound();

    TransferScript.Run first = job.start();
    first.runUntil(() -> first.transfer.totals().files() > 0);
    first.kill();

    assertThat(job.finish().bytesSent()).isBetween(1L, 6L * CHUNK);
    script.assertEqual();
  }

  @Test
  void aRunWithNothingLeftToSendAgainRemovesTheStagingDirectory() {
    source.create("f", 3, CHUNK);
    script.round();
    script.again = List.of("f");
    script.bytesPerSecond = CHUNK;
    TransferScript.Job job = script.nextRound();
    TransferScript.Run first = job.start();
    first.runUntil(() -> first.bytesSent() > 0);
    first.cancel();

    script.again = List.of();
    job.finish();

    script.assertEqual();
  }

  @Test
  void aDirectoryGetsItsTimeBackAlthoughItsFileNoLongerCountsAsLost() {
    source.mkdirs("d");
    source.put("d/f", 100);

    replaceAndThenTrust("d/f");
  }

  @Test
  void hardLinksAreJoinedAgainAlthoughTheirFileNoLongerCountsAsLost() {
    source.put("f", 100);
    source.link("f", "g");

    replaceAndThenTrust("f");
  }

  /** The chunkserver of a lost file returns after the first run has replaced one of its names. */
  private void replaceAndThenTrust(String file) {
    script.round();
    FilePath path = ScriptedTree.path(file);
    FileId old = standby.stat(file).id();
    script.again = List.of(file);
    TransferScript.Job job = script.nextRound();
    TransferScript.Run first = job.start();
    first.runUntil(() ->
        script
            .sites
            .dr
            .world
            .state()
            .read(view -> view.exists(path) && !view.stat(path).id().equals(old)));
    first.kill();

    script.again = List.of();
    assertThat(job.finish().bytesSent()).isZero();
    script.assertEqual();
  }

  /** A mirror may die after the transfer has deleted its notes, and before it logs the round. */
  @Test
  void aLostFileIsNotSentAgainByARunThatFollowsAFinishedOne() {
    mirrorFilesAndCallThemLost();
    TransferScript.Job job = script.nextRound();
    TransferScript.Run first = job.start();
    first.runUntil(() -> false);
    assertThat(first.bytesSent()).isEqualTo(3 * CHUNK + 100);

    assertThat(job.finish().bytesSent()).isZero();
    script.assertEqual();
  }

  @Test
  void aLostFileThatAnAbandonedRoundHasReplacedIsNotSentAgain() {
    mirrorFilesAndCallThemLost();
    Optional<String> logged = script.base;
    var lost = standby.chunks(script.copyOfBase.orElseThrow()).keySet();
    script.nextRound().start().runUntil(() -> false);
    script.earlier = Optional.of(standby.snapshot());
    script.rollbackTo(script.copyOfBase.orElseThrow()).finish();
    script.base = logged;

    assertThat(script.round().bytesSent()).isZero();
    assertThat(standby.chunks(script.copyOfBase.orElseThrow()).keySet())
        .doesNotContainAnyElementsOf(lost);
  }

  private void mirrorFilesAndCallThemLost() {
    source.create("large", 3, CHUNK);
    source.link("large", "link");
    source.put("small", 100);
    script.round();
    script.again = List.of("large", "small");
  }

  @Test
  void clonesThatAreSentAgainShareTheirChunksAgain() {
    source.create("b", 3, CHUNK);
    List.of("a", "c").forEach(name -> source.cloneTo("b", name, CloneMode.CREATE));
    script.round();
    script.again = List.of("a", "b", "c");

    assertThat(script.round().bytesSent()).isEqualTo(3 * CHUNK);
  }

  @Test
  void aRewrittenChunkThatLooksTheSameIsSentOnceForAllNames() {
    source.create("f", 3, CHUNK);
    source.link("f", "g");
    source.edit("f", file -> file.write(0, ByteBuffer.allocate(1)));
    source.setModified("f", Instant.EPOCH);
    script.round();
    source.edit("f", file -> file.write(0, ByteBuffer.allocate(1)));
    source.setModified("f", Instant.EPOCH);

    assertThat(script.round().bytesSent()).isEqualTo(CHUNK);
  }

  @Test
  void aFileThatBecomesUnreadableKeepsItsPreviousVersionClosed() {
    source.mkdirs("private");
    source.setMode("private", 0700);
    source.create("private/f", 5, CHUNK);
    script.round();
    ByteBuffer previous = script.sites.await(standby.client.read(ScriptedTree.path("private/f")));
    source.write("private/f", 0, 1);
    source.write("private/f", 2 * CHUNK, 1);
    source.rename("private/f", "public");
    source.put("empty", 0);
    script.bytesPerSecond = CHUNK;
    TransferScript.Job job = script.nextRound();
    TransferScript.Run first = job.start();
    first.runUntil(() -> first.bytesSent() >= CHUNK);
    first.cancel();
    Script site = script.sites.main;
    site.world.chunkServers().nodes().forEach(node -> site.world.kill(node.host()));

    assertThat(job.finish().transfer.skipped()).containsExactly("public");

    assertThat(standby.entries()).containsOnlyKeys("", "private", "public", "empty");
    assertThat(standby.stat("public").mode()).isZero();
    assertThat(script.sites.await(standby.client.read(ScriptedTree.path("public"))))
        .isEqualTo(previous);
    site.heal();
    script.bytesPerSecond = 0;
    assertThat(script.round().transfer.skipped()).isEmpty();
  }

  @Test
  void aPreviousVersionThatReturnsDoesNotKeepTheModeOfTheNewOne() {
    source.create("f", 3, CHUNK);
    source.setMode("f", 0600);
    script.round();
    FilePath file = ScriptedTree.path("f");
    ByteBuffer previous = script.sites.await(standby.client.read(file));
    // The copy keeps an old chunk, so the second run cannot take it for a replacement.
    source.write("f", Descriptor.APPEND, 100);
    source.setMode("f", 0644);
    TransferScript.Job job = script.nextRound();
    TransferScript.Run first = job.start();
    first.runUntil(() -> first.transfer.totals().files() > 0);
    first.kill();
    assertThat(standby.stat("f").mode()).isEqualTo(0644);
    script.again = List.of("f");
    Script site = script.sites.main;
    site.world.chunkServers().nodes().forEach(node -> site.world.kill(node.host()));

    assertThat(job.finish().transfer.skipped()).containsExactly("f");

    assertThat(script.sites.await(standby.client.read(file))).isEqualTo(previous);
    assertThat(standby.stat("f").mode()).isEqualTo(0600);
    site.heal();
    assertThat(script.round().transfer.skipped()).isEmpty();
  }

  @Test
  void aRunFailsIfTooManyFilesAreUnreadable() {
    for (int i = 0; i <= TreeTransfer.MAX_SKIPPED; i++) {
      source.put("f" + i, 10);
    }
    TransferScript.Job job = script.nextRound();
    Script site = script.sites.main;
    site.world.chunkServers().nodes().forEach(node -> site.world.kill(node.host()));

    assertThat(script.sites.failureOf(job.start().result))
        .hasMessageContaining("copying to /data/f");
  }

  @Test
  void theSourceCannotLowerTheReplicationOfACopy() {
    source.put("f", 100);
    script.round();
    int replicas = standby.stat("f").replication();

    source.change(
        "f", new PathChange.SetAttributes(Optional.of(2), Optional.empty(), Optional.empty()));
    script.round();
    source.write("f", 0, 10);
    script.round();

    assertThat(standby.stat("f").replication()).isEqualTo(replicas).isGreaterThan(2);
  }

  @Test
  void smallFilesTravelInBatchesAndUnchangedOnesCostNothing() {
    for (int i = 0; i < 200; i++) {
      source.mkdirs("d" + i % 10);
      source.put("d" + i % 10 + "/f" + i, 10);
    }
    assertThat(script.round().loggedRequests).isLessThan(50);

    source.put("d3/f3", 20);
    source.rename("d4", "moved");
    assertThat(script.round().calls).isLessThan(40);

    TransferScript.Run idle = script.round();
    assertThat(idle.calls).isLessThan(10);
    assertThat(idle.loggedRequests).isZero();
  }

  @Test
  void fewChangesInManyDirectoriesAreMadeAtOnce() {
    int directories = 60;
    for (int i = 0; i < directories; i++) {
      source.mkdirs("d" + i);
    }
    script.round();
    for (int i = 0; i < directories; i++) {
      source.put("d" + i + "/f", 0);
    }

    assertThat(script.round().mostPendingCalls).isGreaterThanOrEqualTo(directories);
  }

  @Test
  void aShortLogWithManyChunksIsNotSentAgain() {
    source.create("log", 20, 10);
    script.round();

    source.write("log", Descriptor.APPEND, 10);

    assertThat(script.round().bytesSent()).isEqualTo(10);
  }

  @Test
  void filesWithVeryManyChunksAreCopiedInTurn() {
    for (int i = 0; i < 4; i++) {
      source.put("f" + i, 0);
      source.resize("f" + i, 20_000 * source.stat("f" + i).chunkBytes());
    }

    assertThat(script.nextRound().finish().mostPendingCalls).isLessThan(4);
    assertThat(script.mismatches(false)).isEmpty();
  }

  @Test
  void holesAreNotSent() {
    source.put("sparse", 0);
    source.resize("sparse", 1L << 30);
    source.write("sparse", (500 << 20) + 300_000, 10);

    assertThat(script.nextRound().finish().bytesSent()).isBetween(10L, 128L << 10);

    assertThat(standby.stat("sparse").details().holeBytes()).hasValue(1023L << 20);
    assertThat(script.mismatches(true)).isEmpty();
  }

  @Test
  void aKilledRunContinuesWithinAFileAtTheLimitedRate() {
    source.put("finished", CHUNK);
    source.create("large", 16, CHUNK);
    script.bytesPerSecond = 2 * CHUNK;
    TransferScript.Job job = script.nextRound();
    long start = script.sites.main.loop.now();

    TransferScript.Run first = job.start();
    first.runUntil(() -> first.bytesSent() >= 12 * CHUNK);
    assertThat((script.sites.main.loop.now() - start) / Script.MILLI).isBetween(5_900L, 6_500L);
    assertThat(first.transfer.totals().bytesLeft()).isEqualTo(5 * CHUNK);
    first.kill();

    assertThat(job.finish().bytesSent()).isBetween(5L * CHUNK, 6L * CHUNK);
    script.assertEqual();
  }

  @Test
  void cancellingDoesNotWaitForTheRateLimit() {
    source.create("f", 3, CHUNK);
    script.bytesPerSecond = 1;
    TransferScript.Run run = script.nextRound().start();
    script.sites.main.pass(Script.SECOND);

    run.transfer.cancel();

    assertThat(script.sites.failureOf(run.result).code()).isEqualTo(ErrorCode.BUSY);
    assertThat(standby.entries().values()).allMatch(file -> file.openWriters() == 0);
  }

  @Test
  void aCopyWithAWrongChecksumIsRebuiltUnderAllItsNames() {
    source.create("f", 3, CHUNK);
    source.link("f", "g");
    script.round();
    standby.write("f", 0, 10);

    source.write("f", CHUNK, 10);

    assertThat(script.round().bytesSent()).isEqualTo(CHUNK + CHUNK);
  }

  @Test
  void aChangeThatKeepsTimeLengthAndChecksumIsSent() {
    source.put("f", 0);
    writePageWithItsChecksum();
    script.round();

    writePageWithItsChecksum();

    assertThat(script.mismatches(false)).isEmpty();
    assertThat(script.mismatches(true)).containsExactly("f CONTENT");
    script.round();
  }

  private void writePageWithItsChecksum() {
    ByteBuffer page = source.bytes(100).order(ByteOrder.LITTLE_ENDIAN);
    page.putInt(96, Crc32c.of(page.slice(0, 96)));
    source.edit("f", file -> file.write(0, page));
    source.setModified("f", Instant.EPOCH);
  }

  @Test
  void aFirstCopyKeepsFinishedFilesButNotTheirOldLinks() {
    source.put("a", 100);
    source.put("b", 100);
    source.link("a", "extra");
    script.round();
    source.delete("extra");
    source.link("b", "extra");

    script.base = Optional.empty();

    assertThat(script.round().bytesSent()).isZero();
  }

  @Test
  void s3MetadataIsValidOnTheCopyExactlyIfItIsOnTheOriginal() {
    for (String name : List.of("valid", "outdated")) {
      source.create(name, 3, CHUNK);
      source.setXattr(name, "s3.object", "content=0/" + 3 * CHUNK + "\netag=1");
    }
    for (int round = 0; round < 2; round++) {
      source.write("outdated", 0, 1);
      source.write("valid", 0, 1);
      source.setXattr("valid", "s3.object", validMetadata(source.stat("valid")));

      script.nextRound().finish();

      assertThat(hasValidMetadata(standby.stat("valid"))).isTrue();
      assertThat(hasValidMetadata(standby.stat("outdated"))).isFalse();
      assertThat(script.mismatches(false)).isEmpty();
    }
  }

  private static String validMetadata(FileStatus file) {
    return "content=" + file.details().contentVersion() + "/" + file.lengthBytes() + "\netag=1";
  }

  private static boolean hasValidMetadata(FileStatus file) {
    byte[] stored = file.details().xattrs().get("s3.object").orElseThrow();
    return new String(stored, ISO_8859_1).equals(validMetadata(file));
  }

  @Test
  @Tag("slow")
  void aFileKeepsTheMostNamesThatItCanHave() {
    source.mkdirs("d");
    source.put("d/0", 10);
    for (int i = 1; i < PathChange.CreateLink.MAX_NAMES; i++) {
      source.link("d/0", "d/" + i);
    }

    assertThat(script.round().bytesSent()).isEqualTo(10);
  }

  @Test
  void aStandbyThatHasFilledItsQuotaCanBeRolledBack() {
    source.create("f", 3, CHUNK);
    script.round();
    String complete = standby.snapshot();
    List<String> expected = standby.describe();
    standby.write("f", 0, 1);
    standby.put("new", 0);
    TransferScript.Job rollback = script.rollbackTo(complete);
    standby.change("", new PathChange.SetQuota(new Quota(3 * CHUNK, 2)));

    assertThat(rollback.finish().bytesSent()).isZero();

    assertThat(standby.describe()).isEqualTo(expected);
  }

  @Test
  void aCopyWithAFencingTokenIsReplaced() {
    source.create("f", 3, CHUNK);
    script.round();
    AsyncEditor fenced =
        script.sites.await(
            AsyncEditor.open(
                standby.files.edges(),
                standby.files.router().forSpareClient(),
                ScriptedTree.path("f"),
                7,
                Script.SECOND));
    script.sites.await(fenced.close());

    source.write("f", 0, 1);

    assertThat(script.round().bytesSent()).isEqualTo(CHUNK);
  }

  @Test
  void theComparisonNamesEachKindOfDifference() {
    List.of("deleted", "type", "content", "owner", "mode", "read", "xattr", "links")
        .forEach(name -> source.put(name, 10));
    source.change("symlink", new PathChange.CreateSymlink("here"));
    script.round();

    source.put("new", 0);
    source.delete("deleted");
    source.delete("type");
    source.mkdirs("type");
    source.write("content", 0, 10);
    source.change("owner", new PathChange.SetOwner(Optional.empty(), Optional.of("staff")));
    source.setMode("mode", 0600);
    var accessed = new ExactTimes(Optional.of(Instant.ofEpochSecond(1, 1)), Optional.empty());
    source.change("read", new PathChange.SetTimes(accessed));
    source.setXattr("xattr", "user.x", "1");
    source.link("links", "type/link");
    source.delete("symlink");
    source.change("symlink", new PathChange.CreateSymlink("there"));

    assertThat(script.mismatches(false))
        .containsExactlyInAnyOrder(
            ". TIMES",
            "new MISSING",
            "deleted EXTRA",
            "type TYPE",
            "content CONTENT",
            "content TIMES",
            "owner OWNER",
            "mode MODE",
            "read TIMES",
            "xattr XATTRS",
            "links HARD_LINKS",
            "symlink LINK_TARGET",
            "symlink TIMES");
    script.round();
  }
}
