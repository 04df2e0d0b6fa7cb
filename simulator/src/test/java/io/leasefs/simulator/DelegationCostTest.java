package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.file.Descriptor;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.simulator.workload.ScriptedMount;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A write-back mount needs few requests beside readers, quotas and snapshots. */
class DelegationCostTest {
  private static final FilePath D = new FilePath("/d");
  private static final Set<String> AT_MASTER =
      Stream.of(MasterApi.class.getMethods()).map(Method::getName).collect(Collectors.toSet());

  private final Script script = new Script(1, 3);
  private final ScriptedMount holder = mount(1);
  private final ScriptedMount other = mount(2);
  private final FileStatus directory = await(other.mkdir(D));

  @AfterEach
  void stop() {
    script.close();
    assertThat(holder.losses).isEmpty();
  }

  @Test
  void filesFillAQuotaExactly() {
    setQuota(new Quota(1 << 20, 200));

    assertCheap(_ -> {});

    assertFails(holder.create(directory, "extra", 1), ErrorCode.QUOTA_EXCEEDED);
  }

  @Test
  void bytesFillAQuotaExactly() {
    setQuota(new Quota(2_000, 100));
    for (int i = 0; i < 20; i++) {
      await(save("f" + i));
    }

    assertFails(
        holder.create(directory, "extra", 1).thenCompose(Descriptor::close),
        ErrorCode.QUOTA_EXCEEDED);
    assertThat(await(other.router().ask("quota", master -> master.quota(D))).usedBytes())
        .isEqualTo(2_000);
  }

  @Test
  void creationWaitsForTheAllowanceOfASlowHolder() {
    FileStatus held = await(other.mkdir(D.child("held")));
    FileStatus beside = await(other.mkdir(D.child("beside")));
    setQuota(new Quota(2_000, 5));
    for (String name : List.of("first", "second")) {
      await(holder.create(held, name, 1).thenCompose(Descriptor::release));
    }
    script.pass(SECOND);
    holder.delayContent(17 * SECOND);
    await(holder.create(held, "late", 1).thenCompose(Descriptor::release));

    assertFails(other.create(beside, "extra", 1), ErrorCode.QUOTA_EXCEEDED);
  }

  @Test
  void readerSeesEveryFile() {
    assertCheap(files ->
        assertThat(await(other.router().ask("du", master -> master.usage(D))).files())
            .isEqualTo(files));
  }

  @Test
  void ownStatfsKeepsTheDelegation() {
    assertCheap(_ -> {
      await(holder.router().ask("statfs", master -> master.quota(D)));
      assertThat(holder.delegated()).containsExactly(D);
    });
  }

  @Test
  void ownChangesAtTheMasterDoNotLengthenThePause() {
    assertCheap(files -> {
      await(holder.mkdir(D.child("own" + files)));
      script.pass(100 * MILLI);
    });
  }

  @Test
  void snapshotsStayReachableAndKeepTheirDirectory() {
    FileStatus empty = await(other.mkdir(D.child("empty")));
    for (FilePath path : List.of(D, empty.path())) {
      await(
          other.router().change("snapshot", (master, id) -> master.createSnapshot(id, path, "s")));
    }

    assertCheap(_ -> {});

    assertThat(await(holder.stat(directory, ".snapshot")).isDirectory()).isTrue();
    assertThat(await(holder.stat(empty, ".snapshot")).isDirectory()).isTrue();
    assertFails(holder.remove(directory, "empty"), ErrorCode.NOT_EMPTY);
  }

  /** SQLite syncs its journal twice and its database once, and deletes the journal. */
  @Test
  void quotaAddsNoRequestToACommit() {
    List<String> unlimited = callsOfACommit("first");
    setQuota(new Quota(1 << 30, 1_000));
    script.pass(SECOND);

    assertThat(callsOfACommit("second"))
        .isEqualTo(unlimited)
        .filteredOn(AT_MASTER::contains)
        .hasSizeLessThanOrEqualTo(4);
  }

  /** The kernel closes a file before it releases it, so each one is marked as being written. */
  @Test
  void writersMarksAddFewRequestsToAnImport() {
    ScriptedMount mount =
        new ScriptedMount(
            script.world, script.clientHost(3).begin(), 30 * SECOND, /* writeBack= */ false);
    for (int number = -20; number < 200; number++) {
      if (number == 0) {
        mount.calls.clear();
      }
      Descriptor file = await(mount.create(directory, "f" + number, 100));
      await(file.close().thenCompose(_ -> file.release()));
      script.pass(MILLI);
    }
    assertThat(mount.calls).filteredOn("writeFiles"::equals).hasSizeBetween(200, 210);
  }

  private List<String> callsOfACommit(String name) {
    await(save(name + "-warm"));
    Descriptor database = await(holder.create(directory, name, 8_192));
    await(database.sync());
    holder.calls.clear();
    Descriptor journal = await(holder.create(directory, "journal", 8_192));
    await(journal.sync());
    for (Descriptor file : List.of(journal, database)) {
      await(file.write(0, ByteBuffer.allocate(12)).thenCompose(_ -> file.sync()));
      await(file.release());
    }
    await(holder.remove(directory, "journal"));
    script.pass(SECOND);
    return holder.calls.stream().filter(call -> !call.startsWith("renew")).toList();
  }

  /** Writes 200 files in five seconds. */
  private void assertCheap(IntConsumer everySecond) {
    for (int files = 1; files <= 200; files++) {
      await(save("f" + files));
      script.pass(25 * MILLI);
      if (files % 40 == 0) {
        everySecond.accept(files);
      }
    }
    script.pass(SECOND);
    assertThat(holder.calls).filteredOn(AT_MASTER::contains).hasSizeLessThanOrEqualTo(150);
  }

  private void assertFails(CompletableFuture<?> call, ErrorCode code) {
    assertThatThrownBy(() -> await(call))
        .cause()
        .isInstanceOfSatisfying(LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private void setQuota(Quota quota) {
    await(other.router().change("quota", (master, id) -> master.setQuota(id, D, quota)));
  }

  private CompletableFuture<Void> save(String name) {
    return holder.create(directory, name, 100).thenCompose(Descriptor::release);
  }

  private ScriptedMount mount(int host) {
    return new ScriptedMount(script.world, script.clientHost(host).begin());
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(40 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
