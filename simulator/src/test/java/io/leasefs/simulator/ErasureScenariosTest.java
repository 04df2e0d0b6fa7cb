package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.read.ChunkReads;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.rules.ToleranceRules;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Six files of one chunk each, in two rs-3-2 stripes. */
@Tag("slow")
class ErasureScenariosTest {
  private static final ErasureScheme SCHEME = ErasureScheme.parse("rs-3-2");
  private static final FilePath ARCHIVE = new FilePath("/archive");
  private static final int FILES = 6;

  private final Map<FilePath, byte[]> files = new LinkedHashMap<>();
  private Script script;
  private boolean badBlocks;
  private ClientEdges edges;
  private MasterRouter router;

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void usageCountsTheParityAndSurvivesACheckpoint() throws Exception {
    convert(5);
    long length = files.values().stream().mapToLong(content -> content.length).sum();
    long parity = 2L * (length(5) + length(2));
    assertThat(status().erasure()).isEqualTo(new Erasure.Totals(2, 0, 0, length, parity, 0));
    assertThat(script.chunks()).hasSize(10).allMatch(chunk -> chunk.active().members().size() == 1);
    assertThat(await(router.askAdmin("chunk", 0, admin -> admin.chunk(chunk(0).handle()))).scheme())
        .contains(SCHEME);
    assertThat(status().stale()).isZero();

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Checkpoint.write(script.world.state().read(view -> (MetadataState) view), bytes);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray()));
    loaded.invariant();
    assertThat(loaded.usage(ARCHIVE).storedBytes())
        .isBetween(length + parity - FILES, length + parity);
    assertThat(loaded.stripes().totals(0, 0, 0)).isEqualTo(status().erasure());
    assertThat(loaded.erasurePolicies().list())
        .containsExactly(new Erasure.DirectoryPolicy(ARCHIVE, new ErasurePolicy(SCHEME, 0)));
  }

  @Test
  void aSchemeNeedsEnoughServersAndFilesNeedTheirAge() {
    write(5);
    assertThatThrownBy(() -> setPolicy(new ErasurePolicy(ErasureScheme.parse("rs-6-3"), 0)))
        .hasMessageContaining("rs-6-3 needs 9 chunkservers, and the cluster has 5");
    setPolicy(new ErasurePolicy(SCHEME, 10_000));
    script.pass(5 * SECOND);
    assertThat(status().erasure().stripes()).isZero();
    assertThat(status().erasure().waitingBytes()).isGreaterThan((long) FILES * length(0));
    script.pass(8 * SECOND);
    assertThat(status().erasure().stripes()).isEqualTo(2);
  }

  @Test
  void readsOverwritesAndSyncsSurviveTwoLossesWithNoServerToRebuildOn() {
    convert(5);
    kill(holder(0), holder(1));
    readAll();
    await(new FileSync(edges, router, 10 * SECOND, stat(1)).sync(Optional.empty()));
    script.pass(10 * SECOND);
    assertThat(status().erasure().degradedStripes()).isEqualTo(2);
    assertThat(status().unavailable()).isZero();
    assertThat(fsck())
        .hasSize(FILES)
        .allMatch(finding -> finding.what().contains("(3 of 5); each member needs its own"));

    overwrite(path(0), 1_000, new byte[] {1, 2, 3});
    readAll();
    assertThat(chunk(0).active().members()).hasSize(3);
  }

  @Test
  void aThirdLossIsAnErrorUntilAServerReturns() {
    convert(5);
    kill(holder(0), holder(1), holder(2));
    assertThatThrownBy(() -> read(path(0))).hasMessageContaining("no replica can be reached");
    assertThat(fsck().getFirst().severity()).isEqualTo(AdminApi.Severity.UNAVAILABLE);
    assertThat(fsck().getFirst().what())
        .containsPattern("stripe has lost too many members \\(on \\w+, \\w+, \\w+\\)");
    script.restart(holder(2));
    readAll();
  }

  @Test
  void survivorsAreReplicatedOnlyOnceTheLossesAreFinal() {
    convert(5);
    ChunkNode[] dead =
        script.world.chunkServers().nodes().stream()
            .filter(node -> node != holder(0))
            .limit(3)
            .toArray(ChunkNode[]::new);
    kill(dead);
    script.pass(20 * SECOND);
    assertThat(status().erasure().convertingStripes()).isZero();
    Stream.of(dead).forEach(node -> script.world.masters().drain(node, false));
    script.pass(5 * SECOND);
    assertThat(chunk(0).active().members()).hasSize(2);
  }

  @Test
  void survivorsAreReplicatedOnlyOnceTheyHaveRoom() {
    convert(5);
    leaveFree(3 << 20);
    ChunkNode[] dead =
        script.world.chunkServers().nodes().stream()
            .filter(node -> node != holder(0))
            .limit(3)
            .toArray(ChunkNode[]::new);
    kill(dead);
    Stream.of(dead).forEach(node -> script.world.masters().drain(node, false));
    script.pass(15 * SECOND);
    assertThat(status().stripesWithoutRoom()).isPositive();
    assertThat(chunk(0).active().members()).hasSize(1);
    leaveFree(1 << 30);
    script.pass(3 * SECOND);
    assertThat(chunk(0).active().members()).hasSize(2);
  }

  @Test
  void stripesWaitForDisksThatAreOutOfService() {
    convert(5);
    List<ChunkNode> failed = List.of(holder(0), holder(1), holder(2));
    for (ChunkNode node : failed) {
      node.host().process().stallDisk(60 * SECOND);
      script.world.disks().timeOut(node);
    }
    script.pass(15 * SECOND);
    assertThat(status().unavailable()).isPositive();
    assertThat(status().erasure().convertingStripes()).isZero();
  }

  @Test
  void lostMembersAreRebuiltAndCanServeTheNextRebuild() {
    convert(7);
    kill(holder(0), holder(1));
    script.pass(15 * SECOND);
    assertThat(status().underReplicated()).isZero();
    assertThat(status().erasure().degradedStripes()).isZero();
    kill(holder(2), holder(0));
    readAll();
  }

  @Test
  void anEncodingOutlastsItsTimeoutAtALowRate() {
    write(5);
    await(router.askAdmin("rate", 0, admin -> admin.setCopyRate(Optional.of(16L << 10))));
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(20 * SECOND);
    assertThat(status().erasure().stripes()).isZero();
    script.pass(45 * SECOND);
    assertThat(status().erasure().stripes()).isEqualTo(2);
  }

  @Test
  void anEncodingThatDoesNotEndLetsOtherStripesBeRemovedAndDissolved() {
    convert(5);
    await(router.askAdmin("rate", 0, admin -> admin.setCopyRate(Optional.of(1024L))));
    writeFiles(FILES, FILES + 3);
    script.pass(4 * SECOND);
    assertThat(status().erasure().convertingStripes()).isOne();

    Stream.of(0, 1, 2).forEach(this::delete);
    assertThat(script.chunks()).as("one stripe and the new files").hasSize(5 + 3);
    assertThat(status().erasure().convertingStripes()).isOne();

    Stream.of(4, 5).forEach(this::delete);
    assertThat(status().erasure().convertingStripes()).isEqualTo(2);
  }

  @Test
  void encodingAndRepairNeedNoSiteLease() {
    write(6);
    var mirrors = new RoutedMirrors(router);
    var round = new MirrorApi.Round(1, "round", 0);
    long lease = 6 * SECOND;
    await(
        router.change(
            "snapshot", (master, id) -> master.createSnapshot(id, ARCHIVE, round.snapshot())));
    var pair =
        new MirrorStep.Pair(
            "pair",
            MirrorApi.Role.SOURCE,
            new MirrorApi.Peer("dr", ARCHIVE),
            new MirrorApi.Settings(SECOND, lease));
    MirrorApi.State source = await(mirrors.pair(ARCHIVE, pair)).state();
    var grant =
        new MirrorStep.Grant(round, MirrorApi.Progress.NONE, lease, await(mirrors.tickets()), 0);
    await(mirrors.step(source, grant));
    script.pass(lease);

    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(4 * SECOND);
    assertThat(status().erasure().stripes()).isEqualTo(2);
    assertThatThrownBy(
            () -> await(new FileSync(edges, router, SECOND, stat(0)).sync(Optional.empty())))
        .hasMessageContaining("site lease");

    ChunkNode lost = holder(0);
    kill(lost);
    readAll();
    script.pass(15 * SECOND);
    assertThat(holder(0)).isNotSameAs(lost);
  }

  @Test
  void onlyAStripeWithoutRedundancyIgnoresTheRate() {
    convert(7);
    await(router.askAdmin("rate", 0, admin -> admin.setCopyRate(Optional.of(1024L))));
    ChunkNode lost = holder(0);
    kill(lost);
    script.pass(15 * SECOND);
    assertThat(holder(0)).isSameAs(lost);
    kill(holder(1));
    script.pass(5 * SECOND);
    assertThat(holder(0)).isNotSameAs(lost);
  }

  @Test
  void aMemberIsRebuiltOverSlowLinksWithoutRepeatedReads() {
    convert(6);
    Rates slow = new Rates(100_000, SECOND / 50, 1L << 30, 0);
    script.world.hosts().forEach(host -> host.setRates(slow));
    ChunkNode lost = holder(0);
    kill(lost);
    script.until(
        90 * SECOND,
        "both stripes",
        () ->
            script.chunks().stream()
                .allMatch(chunk -> chunk.active().memberAt(lost.id()).isEmpty()));
    assertThat(Collections.max(script.world.network().links().sentBytes().values()))
        .isLessThan(2L * SCHEME.data() * length(5) * 11 / 10);
  }

  @Test
  void anOverwriteOutlastsItsTimeoutWhileItsCopyProgresses() {
    convert(6);
    Rates slow = new Rates(length(5) / 8, SECOND / 50, 1L << 30, 0);
    script.world.hosts().forEach(host -> host.setRates(slow));
    AsyncEditor editor = await(AsyncEditor.open(edges, router, path(5), 0, 10 * SECOND));
    CompletableFuture<?> written = editor.write(0, ByteBuffer.allocate(1));
    script.pass(12 * SECOND);
    assertThat(written).isNotDone();
    script.until(90 * SECOND, "the write", written::isDone);
    assertThat(written).isCompleted();
  }

  @Test
  void aDegradedReadPassesAFrozenSource() {
    convert(5);
    kill(holder(0));
    script.pass(SECOND);
    holder(1).host().freeze();
    assertThat(read(path(0))).isEqualTo(files.get(path(0)));
  }

  @Test
  void aBadSectorIsReadAtOnceAndRepairedInPlace() throws Exception {
    convert(5);
    Member before = chunk(0).active().members().getFirst();
    holder(0).disk().breakSector(dataFile(0), 70_000);
    readAll();
    script.pass(5 * SECOND);
    assertThat(chunk(0).active().members()).containsExactly(before);
    assertThat(fsck()).isEmpty();
    kill(holder(1), holder(2));
    readAll();
  }

  @Test
  void aDrainPassesABadSector() throws Exception {
    convert(6);
    ChunkNode drained = holder(0);
    drained.disk().breakSector(dataFile(0), 70_000);
    script.world.masters().drain(drained, false);
    script.pass(10 * SECOND);
    assertThat(holder(0)).isNotSameAs(drained);
    readAll();
  }

  @Test
  void corruptMemberThatCannotBeRepairedIsStillKnownAfterARestart() throws Exception {
    badBlocks = true;
    convert(5);
    script.pass(20 * SECOND);
    ChunkNode node = holder(0);
    kill(holder(1), holder(2));
    corrupt(0, 1);
    var _ = script.server(node).inspect(chunk(0).handle(), true);
    script.pass(SECOND);

    kill(node);
    script.restart(node);
    // The first event after which it serves the replica, before any read can find the corruption.
    while (Optional.ofNullable(node.host().process())
        .map(process -> process.service(ChunkServer.class))
        .flatMap(server -> server.copy(chunk(0).handle()))
        .isEmpty()) {
      script.steps(1);
    }

    assertThat(script.report(node, chunk(0).handle()).mendable()).isTrue();
  }

  @Test
  void membersWithDifferentBadBlocksRepairEachOtherAfterALoss() throws Exception {
    badBlocks = true;
    convert(5);
    kill(holder(2));
    script.pass(10 * SECOND);
    byte[] second = files.get(path(1));
    corrupt(0, 5);
    corrupt(1, 1);
    assertThat(read(path(0))).isEqualTo(files.get(path(0)));
    script.pass(10 * SECOND);
    readAll();
    script.pass(5 * SECOND);
    assertThat(status().damaged()).isZero();
    assertThat(holder(1).disk().bytes(dataFile(1))).isEqualTo(second);
  }

  @Test
  void aReadCombinesBlocksThatCannotBeRepaired() throws Exception {
    badBlocks = true;
    convert(5);
    kill(holder(2));
    corrupt(0, 1);
    corrupt(1, 3);
    corrupt(0, 5);
    refuseRepair(0);
    refuseRepair(1);
    readAll();
  }

  @Test
  void aRebuildInPlaceKeepsTheOldMemberUntilItIsVerified() throws Exception {
    badBlocks = true;
    convert(5);
    kill(holder(2));
    Member before = chunk(0).active().members().getFirst();
    corrupt(0, 5);
    corrupt(1, 1);
    refuseRepair(0);
    assertThat(read(path(0))).isEqualTo(files.get(path(0)));
    script.until(60 * SECOND, "a new member", () -> !chunk(0).active().members().contains(before));
    assertThat(holder(0).id()).isEqualTo(before.server());
    assertThat(holder(0).disk().bytes(dataFile(0))).isEqualTo(files.get(path(0)));
    readAll();
  }

  @Test
  void aRebuildInPlaceKeepsTheOldMemberIfItsDiskFailsAtTheEnd() throws Exception {
    badBlocks = true;
    convert(5);
    kill(holder(2));
    ChunkNode node = holder(0);
    corrupt(0, 5);
    corrupt(1, 1);
    refuseRepair(0);
    assertThat(read(path(0))).isEqualTo(files.get(path(0)));
    String staged = new ChunkNames(chunk(0).handle()).stagedJournal();
    script.until(60 * SECOND, "a staged replica", () -> node.disk().exists(staged));

    script.world.disks().timeOut(node);
    script.pass(SECOND / 10);

    assertThat(node.disk().exists(dataFile(0))).isTrue();
  }

  /** With five servers, a member can be rebuilt only on another disk of its own server. */
  @Test
  void aMemberThatReturnsDuringItsRebuildInPlaceIsKept() {
    convert(5);
    ChunkNode node = holder(0);
    Member before = chunk(0).active().members().getFirst();
    await(script.world.disks().change(node, DiskChange.ADD, SecondDisk.PATH));
    node.stores().getFirst().health().fail("it does not respond");
    script.until(60 * SECOND, "a rebuild", () -> chunk(0).isReplaced(before));
    kill(node);
    script.restart(node);
    script.pass(10 * SECOND);
    assertThat(chunk(0).active().members()).containsExactly(before);
    assertThat(chunk(0).learners()).isEmpty();
    kill(holder(1), holder(2));
    readAll();
  }

  @Test
  void aReadPassesAHangingDiskAndABrokenLink() {
    convert(5);
    holder(0).host().process().stallDisk(60 * SECOND);
    assertThat(read(path(0))).isEqualTo(files.get(path(0)));
    script.cut(script.clientHost(2), holder(1).host());
    assertThat(read(path(1))).isEqualTo(files.get(path(1)));
  }

  @Test
  void aStripeSurvivesAPowerFailureOfAllServersAsItIsLogged() {
    write(5);
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.until(5 * SECOND, "two stripes", () -> script.chunks().size() == 10);
    script.world.chunkServers().nodes().forEach(script.world.power()::cut);
    script.world.startAll();
    script.pass(2 * SECOND);
    assertThat(fsck()).isEmpty();
    readAll();
  }

  @Test
  void aDrainMovesMembersOnlyToAServerWithoutOne() {
    convert(6);
    ServerId first = holder(0).id();
    script.world.masters().drain(holder(0), false);
    script.pass(5 * SECOND);
    assertThat(script.chunks()).noneMatch(chunk -> chunk.active().memberAt(first).isPresent());
    ChunkNode second = holder(0);
    script.world.masters().drain(second, false);
    script.pass(5 * SECOND);
    assertThat(holder(0)).isSameAs(second);
    assertThat(fsck().getFirst().what()).contains("draining", "each member needs its own");
  }

  @Test
  void aDeletedMemberIsKeptUntilItsStripeIsMostlyDeleted() {
    convert(5);
    delete(0);
    assertThat(script.chunks()).hasSize(10);
    kill(holder(1), holder(2));
    readAll();
    script.world.startAll();
    delete(1);
    assertThat(script.chunks()).hasSize(6);
    assertThat(chunk(2).active().members()).hasSize(3);
    assertThat(script.world.checks().convergence.ownerless()).isNull();
    readAll();
  }

  @Test
  void convertingBackWaitsForRoomAndIsCancelledByRestoringThePolicy() {
    convert(5);
    List<ChunkEntry> coded = script.chunks();
    leaveFree(3 << 20);
    setPolicy(null);
    script.pass(5 * SECOND);
    assertThat(status().stripesWithoutRoom()).isEqualTo(2);
    setPolicy(new ErasurePolicy(SCHEME, 0));
    leaveFree(1 << 30);
    assertThat(status().stripesWithoutRoom()).isZero();
    assertThat(script.chunks()).isEqualTo(coded);

    setPolicy(null);
    script.pass(5 * SECOND);
    assertThat(status().erasure()).isEqualTo(Erasure.Totals.NONE);
  }

  @Test
  void deletingFreesSpaceInAFullCluster() {
    convert(5);
    leaveFree(-(8 << 20));
    List.of(0, 1, 3, 4, 5).forEach(this::delete);
    assertThat(status().erasure().stripes()).isEqualTo(1);
    assertThat(status().erasure().convertingStripes()).isZero();

    leaveFree(3 << 20);
    script.pass(5 * SECOND);
    assertThat(script.chunks()).hasSize(1);
    readAll();
  }

  @Test
  void repairUsesTheReserveThatWritersLeave() {
    write(4);
    byte[] whole = new byte[(int) stat(0).chunkBytes()];
    files.put(path(0), whole);
    overwrite(path(0), 0, whole);
    script.pass(20 * SECOND);
    leaveFree(8 << 10);
    assertThatThrownBy(() -> overwrite(path(0), whole.length, new byte[1]))
        .hasMessageContaining("enough free disk space");
    ChunkNode lost = holder(1);
    kill(lost);
    long degraded = chunksOn(lost);
    script.until(30 * SECOND, "a repair", () -> chunksOn(lost) < degraded);
  }

  @Test
  void stripeToleratesAsManyLossesAsItHasSpareMembers() {
    convert(5);
    assertTolerance(2, 2);
    kill(holder(0));
    script.pass(4 * SECOND);
    assertTolerance(1, 1);
    assertThat(checkStop(holder(0).id(), holder(1).id())).isEmpty();
    assertThat(checkStop(holder(1).id(), holder(2).id()).orElseThrow()).contains("/archive/f");
  }

  private Optional<String> checkStop(ServerId... servers) {
    return await(router.askAdmin("check", 0, admin -> admin.checkStop(List.of(servers))));
  }

  /** The status must have these figures, and the disks must allow no higher ones. */
  private void assertTolerance(int servers, int racks) {
    ToleranceRules rules = new ToleranceRules(script.loop, script.world.checks().cluster);
    assertThat(status().tolerance()).contains(new Tolerance(servers, racks));
    assertThat(rules.counterexample(new Tolerance(servers, racks))).isEmpty();
    assertThat(rules.counterexample(new Tolerance(servers + 1, racks))).isPresent();
    assertThat(rules.counterexample(new Tolerance(servers, racks + 1))).isPresent();
  }

  private long chunksOn(ChunkNode node) {
    return script.chunks().stream()
        .filter(chunk -> chunk.isSealed() && chunk.active().memberAt(node.id()).isPresent())
        .count();
  }

  /** Leaves each disk this much more than the 64 MiB below which it is full. */
  private void leaveFree(long bytes) {
    for (ChunkNode node : script.world.chunkServers().nodes()) {
      node.disk()
          .setTotalBytes(node.disk().totalBytes() - node.disk().freeBytes() + (64 << 20) + bytes);
    }
    script.pass(3 * SECOND);
  }

  @Test
  void removingThePolicyReplicatesEvenDegradedStripes() {
    convert(5);
    kill(holder(0), holder(1));
    setPolicy(null);
    script.pass(20 * SECOND);
    assertThat(status().erasure()).isEqualTo(Erasure.Totals.NONE);
    assertThat(script.chunks())
        .hasSize(FILES)
        .allMatch(chunk -> chunk.active().members().size() == 3);
    readAll();
  }

  @Test
  void stripesSurviveTheLossOfARackAlsoAfterARebalanceAndARebuild() {
    start(12);
    List<ChunkNode> nodes = List.copyOf(script.world.chunkServers().nodes());
    List<List<ChunkNode>> racks =
        List.of(nodes.subList(0, 2), nodes.subList(2, 4), nodes.subList(4, 12));
    for (List<ChunkNode> rack : racks) {
      for (ChunkNode node : rack) {
        node.setRack("r" + racks.indexOf(rack));
        kill(node);
        script.restart(node);
      }
    }
    script.pass(5 * SECOND);
    writeFiles();
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(4 * SECOND);
    assertEachRackMayFail(racks);

    assertTolerance(2, 1);
    var request = new Rebalance.Request(Rebalance.Action.START, 1, 1 << 30);
    await(router.askAdmin("rebalance", 0, admin -> admin.rebalance(request)));
    script.pass(5 * SECOND);
    assertEachRackMayFail(racks);

    kill(nodes.getFirst());
    script.pass(20 * SECOND);
    assertThat(status().underReplicated()).isZero();
    assertEachRackMayFail(racks);
    kill(racks.getLast().toArray(ChunkNode[]::new));
    readAll();
  }

  @Test
  void rebuiltMembersAreCopiedToARackThatReturns() {
    List<List<ChunkNode>> racks = convertOnRacks();
    List<Member> unverified = membersOn(racks.getFirst());
    long replicas = status().replicas();
    kill(racks.getFirst().toArray(ChunkNode[]::new));
    script.pass(15 * SECOND);
    assertThat(status().misplaced().stripes()).isEqualTo(2);
    assertThat(fsck())
        .hasSize(FILES)
        .allMatch(one -> one.what().contains("stripe depends on rack"));

    racks.getFirst().forEach(script::restart);
    script.pass(12 * SECOND);

    assertEachRackMayFail(racks);
    assertThat(status().misplaced()).isEqualTo(AdminApi.Misplaced.NONE);
    assertThat(status().replicas()).isEqualTo(replicas);
    assertThat(membersOn(racks.getFirst())).doesNotContainAnyElementsOf(unverified);
    readAll();
  }

  @Test
  void aServerInMaintenanceTakesAMemberThatNoOtherCan() {
    convert(6);
    List<ChunkEntry> stripe =
        script.world.state().read(view -> view.stripes().members(chunk(0).handle()));
    List<ServerId> spare =
        script.world.chunkServers().nodes().stream()
            .map(ChunkNode::id)
            .filter(id -> stripe.stream().allMatch(one -> one.active().memberAt(id).isEmpty()))
            .toList();
    script.admin(admin -> admin.setMaintenance(spare, 600_000));

    kill(holder(0));
    script.pass(15 * SECOND);

    assertThat(spare).containsExactly(holder(0).id());
  }

  @Test
  void aReplicaThatDecayedWhileItsRackWasAwayIsNotReadmitted() throws IOException {
    badBlocks = true;
    start(6);
    script.setRacks("aaabbb");
    writeFiles();
    script.pass(SECOND);
    List<ChunkNode> rack = script.world.chunkServers().onRack("b");
    kill(rack.toArray(ChunkNode[]::new));
    List<Member> corrupt =
        membersOn(rack).stream().filter(chunk(5).active().members()::contains).toList();
    for (Member member : corrupt) {
      script.world.chunkServers().node(member.server()).disk().flipBit(dataFile(5), 0, 0);
    }
    script.pass(15 * SECOND);

    rack.forEach(script::restart);
    script.pass(12 * SECOND);

    assertThat(script.told("readmitted")).isEqualTo(FILES - 1);
    assertThat(chunk(5).active().members()).doesNotContainAnyElementsOf(corrupt);
    assertThat(status().misplaced()).isEqualTo(AdminApi.Misplaced.NONE);
  }

  @Test
  void aMemberThatWasAwayDoesNotReplaceTheRebuiltOne() {
    // The fullest rack has two members of some stripe, which is therefore rebuilt at once.
    List<ChunkNode> rack =
        Collections.max(convertOnRacks(), Comparator.comparingInt(one -> membersOn(one).size()));
    rack.forEach(script::stop);
    script.pass(8 * SECOND);
    List<Member> replaced =
        script.chunks().stream()
            .map(one -> one.active().members())
            .filter(members -> members.size() > 1)
            .map(List::getFirst)
            .toList();
    assertThat(replaced).isNotEmpty();

    rack.forEach(script::restart);
    script.pass(4 * SECOND);

    assertThat(membersOn(rack)).doesNotContainAnyElementsOf(replaced);
    readAll();
  }

  private List<Member> membersOn(List<ChunkNode> nodes) {
    return script.chunks().stream()
        .flatMap(one -> nodes.stream().flatMap(node -> one.active().memberAt(node.id()).stream()))
        .toList();
  }

  @Test
  void stripesRestWhileARackIsDrainedAndSpreadAgainAfterwards() {
    List<List<ChunkNode>> racks = convertOnRacks();
    racks.getFirst().forEach(node -> script.world.masters().drain(node, false));
    script.pass(8 * SECOND);
    List<ChunkEntry> drained = script.chunks();
    script.pass(5 * SECOND);
    assertThat(script.chunks()).isEqualTo(drained);
    assertThat(status().misplaced()).isEqualTo(AdminApi.Misplaced.NONE);

    racks.getFirst().forEach(node -> script.world.masters().drain(node, true));
    script.pass(8 * SECOND);
    assertEachRackMayFail(racks);
  }

  /** Its data is then copied anywhere, and a lost data chunk may need that parity. */
  @Test
  void parityMayBeReadmittedBesideDataOnceItsStripeDissolves() {
    convert(7);
    var state = script.world.state();
    ChunkEntry parity = state.read(view -> view.stripes().members(chunk(0).handle())).getLast();
    var server = holder(0).id();
    assertThat(state.<Boolean>read(view -> view.stripes().mayReadmit(parity, server))).isFalse();

    setPolicy(null);
    script.until(
        5 * SECOND,
        "the stripe dissolves",
        () -> state.read(view -> view.stripes().of(parity.handle())).orElseThrow().dissolving());

    assertThat(state.<Boolean>read(view -> view.stripes().mayReadmit(parity, server))).isTrue();
  }

  @Test
  void aStripeWaitsForStoppedServersUntilItHasNoRedundancy() {
    convert(7);
    List<ChunkEntry> before = script.chunks();
    script.stop(holder(0));
    script.pass(15 * SECOND);
    assertThat(script.chunks()).isEqualTo(before);

    script.stop(holder(1));
    script.pass(8 * SECOND);
    kill(holder(2));
    readAll();
  }

  private List<List<ChunkNode>> convertOnRacks() {
    start(8);
    script.setRacks("aabbbccc");
    writeFiles();
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(4 * SECOND);
    return Stream.of("a", "b", "c").map(script.world.chunkServers()::onRack).toList();
  }

  private void assertEachRackMayFail(List<List<ChunkNode>> racks) {
    for (ChunkEntry chunk : script.chunks()) {
      List<ChunkEntry> stripe =
          script.world.state().read(view -> view.stripes().members(chunk.handle()));
      assertThat(stripe).hasSize(SCHEME.width());
      for (List<ChunkNode> rack : racks) {
        assertThat(rack)
            .filteredOn(node ->
                stripe.stream().anyMatch(one -> one.active().memberAt(node.id()).isPresent()))
            .hasSizeLessThanOrEqualTo(SCHEME.parity());
      }
    }
  }

  private String dataFile(int file) {
    return new ChunkNames(chunk(file).handle()).data();
  }

  private void corrupt(int file, long block) throws IOException {
    holder(file).disk().flipBit(dataFile(file), block * Frame.PIECE, 0);
  }

  private void refuseRepair(int file) {
    String data = dataFile(file);
    holder(file)
        .disk()
        .setHook((operation, name) -> {
          if (operation == SimulatedDisk.Operation.WRITE && name.equals(data)) {
            throw new IOException("refused");
          }
        });
  }

  @Test
  void aRestoreRebuildsFromStripesThatItsBackupLacks() {
    write(5);
    MasterBackup backup = backup();
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(4 * SECOND);
    restore(backup, holder(0), holder(1));
    readAll();
    assertThat(chunk(0).active().members()).hasSize(3);
  }

  @Test
  void aRestoreAdoptsTheCopiesOfOverwrittenChunks() {
    convert(5);
    setPolicy(new ErasurePolicy(SCHEME, 3_600_000));
    MasterBackup backup = backup();
    overwriteAll();
    assertThat(status().erasure().stripes()).isZero();
    restore(backup);
    readAll();
    overwrite(path(0), 9, new byte[] {4});
    readAll();
  }

  @Test
  void aRestoreRebuildsACopyThatWasCodedAgainAndRepaired() {
    convert(6);
    MasterBackup backup = backup();
    overwriteAll();
    kill(holder(0));
    script.pass(20 * SECOND);
    assertThat(status().erasure().stripes()).isEqualTo(2);
    assertThat(status().erasure().degradedStripes()).isZero();
    restore(backup, holder(1));
    readAll();
  }

  private void overwriteAll() {
    files.keySet().forEach(path -> overwrite(path, 1_000, new byte[] {1, 2, 3}));
    script.pass(15 * SECOND);
  }

  private MasterBackup backup() {
    return new MasterBackup(
        script.world.state(), script.world.checks().newestTerm(), script.loop.steps());
  }

  /** The other servers restart, so that they report what their disks hold. */
  private void restore(MasterBackup backup, ChunkNode... lost) {
    kill(lost);
    script.world.chunkServers().nodes().stream()
        .filter(node -> node.host().process() != null)
        .forEach(node -> {
          kill(node);
          script.restart(node);
        });
    script.world.masters().restore(backup);
    script.pass(2 * script.world.terms().grantorValidityNanos());
    await(router.askAdmin("raise", 0, AdminApi::raiseGeneration));
    script.pass(20 * SECOND);
  }

  private void convert(int servers) {
    write(servers);
    setPolicy(new ErasurePolicy(SCHEME, 0));
    script.pass(4 * SECOND);
    assertThat(status().erasure().stripes()).isEqualTo(2);
  }

  private void write(int servers) {
    start(servers);
    writeFiles();
  }

  private void start(int servers) {
    script = badBlocks ? Script.withBadBlocks(1, servers) : new Script(1, servers);
    SimulatedProcess process = script.clientHost(2).begin();
    edges = new ClientEdges(process, process, process, script.world.clientNetwork(process));
    router =
        new MasterRouter(
            script.world.masters().addresses(),
            new ClientId(1, 1),
            edges,
            RetryPolicy.DEFAULT,
            10 * SECOND);
  }

  private void writeFiles() {
    await(router.change("mkdir", (master, id) -> master.mkdir(id, ARCHIVE, true, 0755)));
    writeFiles(0, FILES);
  }

  private void writeFiles(int first, int end) {
    for (int file = first; file < end; file++) {
      Script.Writer creator = script.writer(1, path(file), 0);
      creator.close();
      creator.kill();
      byte[] content = new byte[length(file)];
      new Random(file).nextBytes(content);
      files.put(path(file), content.clone());
      overwrite(path(file), 0, content);
    }
  }

  /** Some files end in the decoder's first slice and some in its second. */
  private static int length(int file) {
    return StripeDecoder.SLICE_BYTES + 10_001 * (file - 1);
  }

  private void overwrite(FilePath path, int offset, byte[] bytes) {
    AsyncEditor editor =
        await(AsyncEditor.open(edges, router.forSpareClient(), path, 0, 10 * SECOND));
    await(editor.write(offset, ByteBuffer.wrap(bytes)));
    await(editor.close());
    System.arraycopy(bytes, 0, files.get(path), offset, bytes.length);
  }

  private void delete(int file) {
    files.remove(path(file));
    await(router.change("delete", (master, id) -> master.delete(id, path(file), false, true)));
    script.pass(8 * SECOND);
  }

  private void readAll() {
    files.forEach((path, content) ->
        assertThat(Arrays.mismatch(read(path), content)).as(path.text()).isEqualTo(-1));
  }

  /** Reads in two parts, the second of which starts within a block. */
  private byte[] read(FilePath path) {
    var source =
        new AsyncReader.Source(
            edges,
            router,
            new LocationCache(1),
            new ChunkReads(edges, router),
            RetryPolicy.DEFAULT,
            SECOND,
            10 * SECOND,
            null);
    AsyncReader reader = await(AsyncReader.open(path, source, ReadMode.DEFAULT));
    ByteBuffer content = ByteBuffer.allocate(await(reader.length()).intValue());
    await(reader.read(0, content.limit(13)));
    await(reader.read(13, content.limit(content.capacity())));
    return content.array();
  }

  private void setPolicy(ErasurePolicy policy) {
    await(
        router.askAdmin(
            "policy", 0, admin -> admin.setErasurePolicy(ARCHIVE, Optional.ofNullable(policy))));
  }

  private AdminApi.ClusterStatus status() {
    return await(router.askAdmin("status", 0, AdminApi::status));
  }

  private List<AdminApi.Finding> fsck() {
    return await(router.askAdmin("fsck", 0, admin -> admin.check(FilePath.ROOT, "", 100)));
  }

  private void kill(ChunkNode... nodes) {
    Stream.of(nodes).map(ChunkNode::host).forEach(script.world::kill);
  }

  private static FilePath path(int file) {
    return ARCHIVE.child("f" + file);
  }

  private FileStatus stat(int file) {
    return script.world.state().read(view -> view.stat(path(file)));
  }

  private ChunkEntry chunk(int file) {
    FileId id = stat(file).id();
    return script.world.state().read(view -> view.chunkAt(id, 0)).orElseThrow();
  }

  private ChunkNode holder(int file) {
    return script.world.chunkServers().nodes().stream()
        .filter(node -> chunk(file).active().memberAt(node.id()).isPresent())
        .findFirst()
        .orElseThrow();
  }

  private <T> T await(CompletableFuture<T> reply) {
    script.until(20 * SECOND, "a reply", reply::isDone);
    return reply.join();
  }
}
