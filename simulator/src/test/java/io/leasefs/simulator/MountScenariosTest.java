package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.log.MasterBackup;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.ScriptedMount;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A live mount keeps its changes and locks. Delegations last 2 s, locks 4 s and timeouts 20 s. */
class MountScenariosTest {
  private final Script script = new Script(1, 3);
  private final ScriptedMount holder = mount(1);
  private final ScriptedMount other = mount(2);
  private final FileStatus directory = await(holder.mkdir(new FilePath("/d")));

  @BeforeEach
  void obtainDelegation() {
    await(save("first", 1));
    await(save("second", 1));
    script.pass(SECOND);
    assertThat(holder.delegated()).containsExactly(directory.path());
  }

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void recallWaitsForAFlushThatOutlastsTheLeaseAndTheWaitersTimeout() {
    holder.delayContent(15 * SECOND);
    await(save("early", 10));
    script.pass(SECOND);
    await(save("late", 20));
    CompletableFuture<FileStatus> lookup = other.stat(directory, "late");
    CompletableFuture<FileStatus> change = other.mkdir(new FilePath("/d/new"));
    script.pass(13_650 * MILLI);
    holder.delayContent(15 * SECOND); // for the second batch
    script.pass(10 * SECOND);
    assertThat(lookup).isNotDone();

    assertThat(await(lookup).lengthBytes()).isEqualTo(20);
    assertThat(await(change).isDirectory()).isTrue();
    assertThat(holder.losses).isEmpty();
  }

  @Test
  void holderShowsTheAclThatANewFileInherits() {
    await(
        holder.change(
            directory, new PathChange.SetAcl(Acl.parse("u::7,g::5,o::5,d:u:bob:6,d:o::0"))));
    await(save("new", 1));
    FileStatus shown = await(holder.stat(directory, "new"));
    assertThat(holder.delegated()).containsExactly(directory.path());

    assertThat(shown.acl()).isEqualTo(Acl.parse("u::6,u:bob:6,g::5,m::4,o::0"));
    assertThat(shown.mode()).isEqualTo(0640);
    assertThat(await(other.stat(directory, "new")).acl()).isEqualTo(shown.acl());
  }

  @Test
  void holderAppliesTheFileDefaultsThatAnotherClientSets() {
    var defaults = new FileDefaults(2, 3 << 20, Durability.SYNCED);
    await(other.change(directory, new PathChange.SetFileDefaults(defaults)));
    for (int i = 0; i < 60 && holder.delegated().isEmpty(); i++) {
      await(save("again" + i, 1));
      script.pass(SECOND);
    }
    await(save("new", 1));
    assertThat(holder.delegated()).containsExactly(directory.path());

    FileStatus file = await(other.stat(directory, "new"));
    assertThat(new FileDefaults(file.replication(), file.chunkBytes(), file.durability()))
        .isEqualTo(defaults);
  }

  @Test
  void defaultAclDoesNotLimitTheChmodOfAnUnsentFile() {
    await(holder.change(directory, new PathChange.SetAcl(Acl.parse("u::7,g::5,o::5,d:o::0"))));
    Descriptor open = await(holder.create(directory, "new", 1));
    var chmod = new PathChange.SetAttributes(Optional.empty(), Optional.of(0644), Optional.empty());
    await(holder.change(await(holder.stat(directory, "new")), chmod));
    await(open.release());

    assertThat(await(other.stat(directory, "new")).mode()).isEqualTo(0644);
  }

  @Test
  void unmountFinishesASlowFlush() {
    holder.delayContent(10 * SECOND);
    await(save("late", 20));

    await(holder.unmount());

    assertThat(await(other.stat(directory, "late")).lengthBytes()).isEqualTo(20);
  }

  @Test
  void unmountWithNothingToSendDoesNotWaitForAMaster() {
    FileStatus file = await(holder.stat(directory, "first"));
    Descriptor open = await(holder.openLocked(lock(holder, file), file));
    await(open.writeThrough(0, ByteBuffer.wrap(new byte[] {7})));
    script.world.kill(script.world.masters().first());

    CompletableFuture<?> unmounted = holder.unmount();
    script.pass(8 * SECOND);

    assertThat(unmounted).isCompleted();
    script.world.kill(script.clientHost(1));
    script.restartMaster();
    assertThat(await(other.read(file)).array()).containsExactly(7);
  }

  @Test
  void slowFlushContinuesAtANewLeader() {
    holder.delayContent(10 * SECOND);
    await(save("late", 20));
    script.world.kill(script.world.masters().first());
    script.restartMaster();

    assertThat(await(other.stat(directory, "late")).lengthBytes()).isEqualTo(20);
    assertThat(holder.losses).isEmpty();
  }

  @Test
  void closesBlockAfterAMebibyteUntilTheRateIsKnown() {
    assertThat(callsUntilBlocked(number -> save("f" + number, 200_000))).isEqualTo(5);
  }

  @Test
  void filesThatStayOpenCountTowardsTheLimit() {
    assertThat(callsUntilBlocked(number -> holder.create(directory, "f" + number, 200_000)))
        .isEqualTo(26);
  }

  private int callsUntilBlocked(IntFunction<CompletableFuture<?>> call) {
    holder.delayContent(SECOND);
    for (int number = 0; ; number++) {
      CompletableFuture<?> result = call.apply(number);
      script.pass(10 * MILLI);
      if (!result.isDone()) {
        await(result);
        return number;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lockOutlastsAnOutageOfTheMaster(boolean delegated) {
    FileStatus file = delegated ? await(holder.stat(directory, "second")) : recalledFile();
    RangeSession locks = lock(holder, file);
    script.world.kill(script.world.masters().first());
    script.pass(5 * SECOND);
    CompletableFuture<Void> certain = holder.whenLocksAreCertain(locks);
    script.pass(60 * SECOND);
    assertThat(certain).isNotDone();
    assertThat(locks.isValid()).isFalse();

    script.restartMaster();
    await(certain);

    assertThat(locks.isValid()).isTrue();
    assertThat(await(other.tryLock(await(other.openLocks()), file))).isFalse();
  }

  @Test
  void callsThatNeedNoLockDoNotWaitForTheDoubtToEnd() {
    FileStatus file = await(holder.stat(directory, "second"));
    RangeSession locks = lock(holder, file);
    Descriptor open = await(holder.openLocked(locks, file));
    script.world.kill(script.world.masters().first());
    script.pass(5 * SECOND);

    await(open.close());
    await(open.file().share());
    CompletableFuture<FileStatus> lookup = holder.stat(directory, "first");
    script.pass(25 * SECOND);

    assertThat(lookup).isCompletedExceptionally();
    assertThat(locks.isLost()).isFalse();
  }

  @Test
  void doubtEndsAfterFiveMinutes() {
    RangeSession locks = lock(holder, await(holder.stat(directory, "second")));
    script.world.kill(script.world.masters().first());
    script.pass(295 * SECOND);
    assertThat(locks.isLost()).isFalse();

    await(holder.whenLocksAreCertain(locks));

    assertThat(locks.isLost()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Descriptor.APPEND})
  void writeThatIsDueInDoubtIsSentIfTheLockWasKept(long offset) {
    FileStatus file = recalledFile();
    Descriptor open = await(holder.openLocked(lock(holder, file), file));
    script.world.kill(script.world.masters().first());
    script.pass(5 * SECOND);
    await(open.write(offset, ByteBuffer.wrap(new byte[] {7})));
    script.pass(40 * SECOND);
    script.restartMaster();

    await(open.release());

    assertThat(await(other.read(file)).array()).endsWith(7);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Descriptor.APPEND})
  void writeThatIsDueInDoubtIsDiscardedIfTheLockHasPassedOn(long offset) {
    FileStatus file = recalledFile();
    RangeSession locks = lock(holder, file);
    Descriptor open = await(holder.openLocked(locks, file));
    await(open.writeThrough(offset, ByteBuffer.allocate(1)));
    holder.cutOffFromMasters(8 * SECOND);
    script.pass(5 * SECOND);
    lock(other, file);

    CompletableFuture<Void> late = open.writeThrough(offset, ByteBuffer.wrap(new byte[] {7}));
    script.pass(5 * SECOND);

    assertThat(late).isCompletedExceptionally();
    assertThat(locks.isLost()).isTrue();
    assertThat(await(other.read(file)).array()).containsOnly(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writeInFlightOfAFrozenHolderDoesNotOverwriteTheNextHolder(boolean delegated) {
    await(save("large", 300_000));
    FileStatus file = delegated ? await(holder.stat(directory, "large")) : recalledFile();
    CompletableFuture<Void> late = freezeWithWriteInFlight(file);
    assertThat(holder.delegated()).hasSize(delegated ? 1 : 0);
    Descriptor next = await(other.open(file));
    await(next.writeThrough(0, ByteBuffer.allocate(1)));
    script.pass(5 * SECOND);
    RangeSession nextLocks = lock(other, file);
    await(next.writeThrough(0, ByteBuffer.wrap(new byte[] {9})));

    script.heal();
    script.pass(5 * SECOND);

    assertThat(await(other.read(file)).array()).startsWith(9);
    assertThat(late).isCompletedExceptionally();

    nextLocks.close();
    script.pass(SECOND);
    Descriptor again = await(holder.openLocked(lock(holder, file), file));
    await(again.writeThrough(0, ByteBuffer.wrap(new byte[] {8})));
    assertThat(await(other.read(file)).array()).startsWith(8);
  }

  @Test
  void lockOfAFrozenHolderPassesOnOnlyOnceThePrimaryRefusesItsWrites() {
    FileStatus file = recalledFile();
    await(await(other.open(file)).writeThrough(0, ByteBuffer.allocate(1)));
    RangeSession nextLocks = await(other.openLocks());
    var _ = freezeWithWriteInFlight(file);
    script.until(
        10 * SECOND,
        "the expiry of the lock",
        () -> script.world.state().read(view -> view.locks().ranges().count()) == 0);
    Host master = script.world.masters().first();
    chunkServerHosts().forEach(server -> script.world.network().clog(master, server));

    CompletableFuture<Boolean> granted = other.tryLock(nextLocks, file);
    script.pass(500 * MILLI);

    assertThat(granted).isNotDone();
    script.heal();
    assertThat(await(granted)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void fenceLetsWritesToUnlockedFilesContinue(boolean removed) {
    var _ = lock(holder, await(holder.stat(directory, "second")));
    await(save("large", 300_000));
    FileStatus file = await(holder.stat(directory, "large"));
    Descriptor open = await(holder.open(file));
    if (removed) {
      holder.skipTrash();
      await(holder.removeOpen(directory, file));
    }
    await(open.writeThrough(0, ByteBuffer.allocate(1)));
    script.clientHost(1).freeze();
    script.pass(6 * SECOND);
    script.heal();

    await(open.writeThrough(0, ByteBuffer.wrap(new byte[] {7})));

    assertThat(await(holder.read(open)).array()).startsWith(7);
  }

  /** The holder locks the file, and freezes with a write of 7 in its socket. */
  private CompletableFuture<Void> freezeWithWriteInFlight(FileStatus file) {
    Descriptor open = await(holder.openLocked(lock(holder, file), file));
    await(open.writeThrough(0, ByteBuffer.allocate(1)));
    await(open.writeThrough(0, ByteBuffer.allocate(1)));
    Host host = script.clientHost(1);
    chunkServerHosts().forEach(server -> script.world.network().clog(host, server));
    CompletableFuture<Void> late = open.writeThrough(0, ByteBuffer.wrap(new byte[] {7}));
    script.pass(50 * MILLI);
    assertThat(late).isNotDone();
    host.freeze();
    return late;
  }

  private List<Host> chunkServerHosts() {
    return script.world.hosts().stream()
        .filter(host -> host.role() == Host.Role.CHUNKSERVER)
        .toList();
  }

  private FileStatus recalledFile() {
    await(other.mkdir(directory.path()));
    return await(other.stat(directory, "second"));
  }

  private RangeSession lock(ScriptedMount mount, FileStatus file) {
    RangeSession locks = await(mount.openLocks());
    assertThat(await(mount.tryLock(locks, file))).isTrue();
    return locks;
  }

  @Test
  void restoreAdoptsARewriteAndHasItReported() {
    Descriptor file = await(holder.create(directory, "rewritten", 10));
    await(file.sync());
    var backup =
        new MasterBackup(
            script.world.state(), script.world.checks().newestTerm(), script.loop.steps());
    await(file.write(10, ByteBuffer.allocate(5)).thenCompose(_ -> file.release()));
    await(holder.unmount());
    script.pass(5 * SECOND);

    script.world.masters().restore(backup);
    script.pass(2 * script.world.terms().grantorValidityNanos());
    script.world.kill(script.clientHost(1));
    var operator = new ClientStack(script.world, script.clientHost(1).begin());
    await(operator.router.askAdmin("raise", 0, AdminApi::raiseGeneration));
    script.pass(10 * SECOND);

    FileId id = file.file().id();
    assertThat(script.world.state().read(view -> view.stat(id)).orElseThrow().lengthBytes())
        .isEqualTo(15);
    List<AdminApi.Finding> findings =
        await(
            operator.router.askAdmin(
                "fsck", 0, admin -> admin.check(directory.path().child("rewritten"), "", 9)));
    assertThat(findings)
        .extracting(AdminApi.Finding::severity)
        .containsExactly(AdminApi.Severity.DAMAGED);
  }

  private CompletableFuture<Void> save(String name, int bytes) {
    return holder.create(directory, name, bytes).thenCompose(Descriptor::release);
  }

  private ScriptedMount mount(int host) {
    return new ScriptedMount(script.world, script.clientHost(host).begin());
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(40 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
