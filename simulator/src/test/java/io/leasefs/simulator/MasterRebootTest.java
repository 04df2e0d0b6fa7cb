package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.workload.ScriptedMount;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Programs on a mount with the default timeout only wait while the only master reboots. */
class MasterRebootTest {
  private static final long TIMEOUT = 300 * SECOND;
  private static final int RECORD = 100;

  @AutoClose private final Script script = Script.withTtl(1, 3, 10 * SECOND);
  private final List<Program> programs = new ArrayList<>();
  private boolean stopping;

  /** Repeats a step until the test stops it, or the step fails. */
  private final class Program {
    final String name;
    final IntFunction<CompletableFuture<?>> step;
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    int steps;

    Program(String name, IntFunction<CompletableFuture<?>> step) {
      this.name = name;
      this.step = step;
      programs.add(this);
      next();
    }

    private void next() {
      if (stopping) {
        ended.complete(null);
        return;
      }
      var _ =
          step.apply(steps)
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  ended.completeExceptionally(new AssertionError(name, failure));
                } else {
                  steps++;
                  requireNonNull(script.clientHost(1).process()).after(700 * MILLI, this::next);
                }
              });
    }
  }

  @ParameterizedTest
  @CsvSource({"45, false, 0, 3", "240, true, 1, 705"})
  @Tag("slow")
  void programsLoseNothing(int seconds, boolean writeBack, int chunkServers, int millis) {
    ScriptedMount mount = mount(1, TIMEOUT, writeBack);
    ScriptedMount other = mount(2, TIMEOUT, false);
    mount.skipTrash();
    FileStatus shared = await(other.mkdir(new FilePath("/shared")));
    FileStatus own = await(mount.mkdir(new FilePath("/own")));
    FileStatus log = save(other, shared, "log");
    FileStatus table = save(other, shared, "table");
    FileStatus temporary = save(other, shared, "temporary");
    save(mount, own, "first");
    FileStatus lockFile = save(mount, own, "lock");

    RangeSession locks = await(mount.openLocks());
    assertThat(await(mount.tryLock(locks, table))).isTrue();
    assertThat(await(mount.tryLock(locks, lockFile))).isTrue();
    Descriptor appended = await(mount.open(log));
    Descriptor overwritten = await(mount.openLocked(locks, table));
    Descriptor unlinked = await(mount.open(temporary));
    await(mount.removeOpen(shared, temporary));
    Descriptor streamed = await(mount.create(own, "stream"));
    List<Program> writers =
        List.of(
            new Program("append", n -> commit(appended, Descriptor.APPEND, n)),
            new Program("write under a lock", n -> commit(overwritten, (long) n * RECORD, n)),
            new Program("write to a removed file", n -> commit(unlinked, (long) n * RECORD, n)),
            new Program("buffered write", n -> streamed.write((long) n * RECORD, record(n))));
    Program creator = new Program("create", n -> create(mount, own, "new" + n, record(n)));
    Program large =
        new Program(
            "create a large file",
            n -> create(mount, own, "large" + n, ByteBuffer.allocate(300_000)));
    script.pass(2 * SECOND + millis * MILLI);
    assertThat(mount.delegated()).contains(own.path());
    Descriptor unsent = await(mount.create(own, "unsent", RECORD));

    reboot(seconds, chunkServers);

    for (FileStatus locked : List.of(table, lockFile)) {
      assertThat(await(other.tryLock(await(other.openLocks()), locked))).isFalse();
    }
    script.pass(30 * SECOND); // Every session would have expired by now.
    stopping = true;
    programs.forEach(program -> await(program.ended));
    assertThat(locks.isValid()).isTrue();
    assertThat(await(mount.read(unlinked))).isEqualTo(records(writers.get(2)));
    for (Descriptor open : List.of(appended, overwritten, unlinked, streamed, unsent)) {
      await(open.sync().thenCompose(_ -> open.release()));
    }
    await(mount.unmount());
    assertThat(mount.losses).isEmpty();
    assertThat(read(other, shared, "log")).isEqualTo(records(writers.get(0)));
    assertThat(read(other, shared, "table")).isEqualTo(records(writers.get(1)));
    assertThat(read(other, own, "stream")).isEqualTo(records(writers.get(3)));
    assertThat(read(other, own, "unsent").remaining()).isEqualTo(RECORD);
    for (int n = 0; n < creator.steps; n++) {
      assertThat(read(other, own, "new" + n)).isEqualTo(record(n));
    }
    for (int n = 0; n < large.steps; n++) {
      assertThat(await(other.stat(own, "large" + n)).lengthBytes()).isEqualTo(300_000);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "45, true, 0, 0", "45, true, 3, 101", "45, false, 1, 108", "45, false, 3, 115",
    "240, false, 0, 104", "240, false, 3, 111", "240, true, 0, 120", "285, false, 0, 130"
  })
  void programsLoseNothingAtOtherMoments(
      int seconds, boolean writeBack, int chunkServers, int millis) {
    programsLoseNothing(seconds, writeBack, chunkServers, millis);
  }

  /**
   * The new master holds the mkdir back until the delayed changes have arrived. The opens use up
   * the request ids that may follow an unanswered one.
   */
  @Test
  void waitingChangesDoNotHoldUpDelayedChanges() {
    ScriptedMount mount = mount(1, TIMEOUT, true);
    FileStatus own = await(mount.mkdir(new FilePath("/own")));
    List<Descriptor> logs = new ArrayList<>();
    ScriptedMount other = mount(2, TIMEOUT, false);
    FileStatus shared = await(other.mkdir(new FilePath("/shared")));
    List<FileStatus> files = new ArrayList<>();
    for (int n = 0; n < 70; n++) {
      files.add(save(other, shared, "log" + n));
    }
    await(other.unmount());
    files.forEach(file -> logs.add(await(mount.open(file))));
    save(mount, own, "first");
    save(mount, own, "second");
    await(mount.sync(own));
    List<CompletableFuture<?>> calls = new ArrayList<>();
    script.world.kill(script.world.masters().first());
    assertThat(mount.delegated()).contains(own.path());
    calls.add(mount.mkdir(new FilePath("/other")));
    logs.forEach(log -> calls.add(log.writeThrough(Descriptor.APPEND, record(0))));
    script.pass(100 * MILLI);
    for (int n = 0; n < 2_000; n++) { // Nearly a full journal.
      await(create(mount, own, "unsent" + n, record(n)));
    }
    script.pass(45 * SECOND);
    script.restartMaster();

    calls.forEach(this::await);
    await(mount.unmount());
    assertThat(mount.losses).isEmpty();
    assertThat(read(mount(3, TIMEOUT, false), own, "unsent1999")).isEqualTo(record(1999));
  }

  @Test
  void outageDoesNotCountAsAWaitForAnExclusiveWriter() {
    ScriptedMount mount = mount(1, TIMEOUT, false);
    ScriptedMount other = mount(2, TIMEOUT, false);
    FileStatus file = save(other, await(other.mkdir(new FilePath("/d"))), "f");
    AsyncAppender exclusive = await(other.openExclusive(file));
    Descriptor waiting = await(mount.open(file));
    CompletableFuture<?> write = waiting.writeThrough(0, record(0));
    script.pass(SECOND);

    reboot(240, 0);
    script.pass(15 * SECOND);

    assertThat(write).isNotDone();
    await(exclusive.closeWritten(Optional.empty(), Optional.empty()));
    await(write);
  }

  @Test
  void locksOutlastAnOutageThatALongerTimeoutCovers() {
    ScriptedMount mount = mount(1, 2 * TIMEOUT, false);
    FileStatus file = save(mount, await(mount.mkdir(new FilePath("/d"))), "f");
    RangeSession locks = await(mount.openLocks());
    assertThat(await(mount.tryLock(locks, file))).isTrue();

    reboot(400, 0);
    await(mount.whenLocksAreCertain(locks));

    assertThat(locks.isValid()).isTrue();
  }

  /** The chunkservers share the master's machine, and start a little later than it. */
  private void reboot(int seconds, int chunkServers) {
    List<ChunkNode> beside = script.world.chunkServers().nodes().subList(0, chunkServers);
    script.world.kill(script.world.masters().first());
    beside.forEach(node -> script.world.kill(node.host()));
    script.pass(seconds * SECOND);
    script.restartMaster();
    script.pass(3 * SECOND);
    beside.forEach(script::restart);
  }

  private static CompletableFuture<?> commit(Descriptor file, long offset, int number) {
    return file.write(offset, record(number)).thenCompose(_ -> file.sync());
  }

  private static CompletableFuture<?> create(
      ScriptedMount mount, FileStatus directory, String name, ByteBuffer content) {
    return mount
        .create(directory, name)
        .thenCompose(file -> file.write(0, content).thenCompose(_ -> file.release()));
  }

  private FileStatus save(ScriptedMount mount, FileStatus directory, String name) {
    await(mount.create(directory, name).thenCompose(Descriptor::release));
    return await(mount.stat(directory, name));
  }

  private ByteBuffer read(ScriptedMount mount, FileStatus directory, String name) {
    return await(mount.stat(directory, name).thenCompose(mount::read));
  }

  private static ByteBuffer record(int number) {
    byte[] bytes = new byte[RECORD];
    Arrays.fill(bytes, (byte) (number + 1));
    return ByteBuffer.wrap(bytes);
  }

  private static ByteBuffer records(Program writer) {
    assertThat(writer.steps).as(writer.name).isGreaterThan(20);
    ByteBuffer all = ByteBuffer.allocate(writer.steps * RECORD);
    for (int n = 0; n < writer.steps; n++) {
      all.put(record(n));
    }
    return all.flip();
  }

  private ScriptedMount mount(int host, long timeoutNanos, boolean writeBack) {
    return new ScriptedMount(
        script.world, script.clientHost(host).begin(), timeoutNanos, writeBack);
  }

  private <T> T await(CompletableFuture<T> future) {
    script.until(60 * SECOND, "an answer", future::isDone);
    return future.join();
  }
}
