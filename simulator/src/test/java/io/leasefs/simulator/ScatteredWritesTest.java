package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.workload.ScriptedMount;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mount has written to each chunk of a large file, and all those chunks are open and idle. */
@NullMarked
@Tag("slow")
class ScatteredWritesTest {
  private static final int CHUNKS = 200;

  private final Script script = Script.withTtl(1, 4, 10 * SECOND);
  private final ScriptedMount mount = mount(1);
  private final FileStatus directory = await(mount.mkdir(new FilePath("/d")));
  private final FileStatus file;
  private Descriptor writer;

  ScatteredWritesTest() {
    // A request for a delegation is refused while an earlier change is still being applied.
    for (int i = 0; i < 3; i++) {
      await(mount.create(directory, "early" + i, 1).thenCompose(Descriptor::release));
      script.pass(SECOND / 2);
    }
    writer = await(mount.create(directory, "image"));
    file = await(mount.stat(directory, "image"));
    await(writer.resize(CHUNKS * file.chunkBytes(), Resize.EXACTLY));
    writeEachChunk();
    script.pass(5 * SECOND);
    assertThat(openChunks()).isEqualTo(CHUNKS);
  }

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void writerThatComesBackLogsNothing() {
    long logged = lastApplied();

    writeEachChunk();

    assertThat(lastApplied()).isEqualTo(logged);
  }

  @Test
  void writerThatComesBackNeedsNoMasterUnderItsDelegation() {
    script.cut(script.clientHost(1), script.world.masters().first());

    within(SECOND / 2, writer.writeThrough(file.chunkBytes(), ByteBuffer.allocate(1)));
    within(SECOND / 2, writer.sync());
  }

  @Test
  void oldLayoutIsNotUsedAfterAnotherClientHasRemovedItsChunk() {
    ChunkNode primary =
        script.primary(
            script.chunks().stream().filter(chunk -> chunk.index() == 1).findFirst().orElseThrow());
    ScriptedMount discarding = mount(2);
    discarding.skipTrash();
    Descriptor other = await(discarding.open(file));
    await(other.resize(0, Resize.EXACTLY));
    await(other.resize(CHUNKS * file.chunkBytes(), Resize.EXACTLY));
    script.world.kill(primary.host());

    // At the old primary, this write would get no answer, and its outcome would be unknown.
    CompletableFuture<Void> write = writer.writeThrough(file.chunkBytes(), ByteBuffer.allocate(1));
    script.until(40 * SECOND, "an answer", write::isDone);
    assertThat(write).isCompleted();
  }

  @Test
  void writeWithAnOldLayoutGoesToACopyAfterTheMountsOwnSnapshot() {
    await(
        mount
            .router()
            .change("snapshot", (master, id) -> master.createSnapshot(id, directory.path(), "s")));
    int chunks = script.chunks().size();

    write(1);

    assertThat(script.chunks()).hasSize(chunks + 1);
  }

  @Test
  void delegationKeepsTheChunksOpenBetweenTwoPrograms() {
    await(writer.close());
    await(writer.release());
    script.pass(3 * SECOND);
    long logged = lastApplied();
    writer = await(mount.open(file));

    writeEachChunk();

    assertThat(lastApplied()).isEqualTo(logged);
    await(writer.close());
    await(writer.release());
    awaitSeals(11 * SECOND);
  }

  @Test
  void anotherClientEndsThatAndSeesAClosedFile() {
    await(writer.close());
    await(writer.release());

    FileStatus seen = within(SECOND, mount(2).stat(directory, "image"));

    assertThat(seen.openWriters()).isZero();
    assertThat(seen.lengthBytes()).isEqualTo(CHUNKS * file.chunkBytes());
    awaitSeals(SECOND);
    assertThat(await(mount(3).stat(directory, "image")).modifiedMillis())
        .isEqualTo(seen.modifiedMillis());
  }

  @Test
  void chunksThatTheWriterHasLeftAreSealed() {
    for (int second = 0; second < 50; second += 2) {
      write(0);
      script.pass(2 * SECOND);
    }

    assertThat(openChunks()).as("the first, and the last because it can grow").isEqualTo(2);
  }

  @Test
  void snapshotTakesLessThanASecond() {
    within(
        SECOND,
        mount(2)
            .router()
            .change("snapshot", (master, id) -> master.createSnapshot(id, directory.path(), "s")));

    assertThat(openChunks()).isZero();
  }

  @Test
  void snapshotOnSlowDisksWaitsWhileChunksAreBeingSealed() {
    Rates slow = new Rates(1L << 30, SECOND / 10, 1L << 30, SECOND / 20);
    script.world.chunkServers().nodes().forEach(node -> node.host().setRates(slow));
    long start = script.loop.now();

    await(
        mount(2)
            .router()
            .change("snapshot", (master, id) -> master.createSnapshot(id, directory.path(), "s")));

    assertThat(script.loop.now() - start)
        .as("longer than one seal may take")
        .isGreaterThan(13 * SECOND);
  }

  @Test
  void deletionOfTheDirectorySealsAllChunksWithinASecond() {
    within(
        SECOND,
        mount(2)
            .router()
            .change("delete", (master, id) -> master.delete(id, directory.path(), true, true)));

    assertThat(openChunks()).isZero();
  }

  @Test
  void truncationTakesLessThanASecond() {
    within(SECOND, writer.resize(0, Resize.EXACTLY));

    assertThat(openChunks()).isZero();
  }

  @Test
  void deletionSealsAllChunksWithinASecond() {
    within(
        SECOND,
        mount(2)
            .router()
            .change("delete", (master, id) -> master.delete(id, file.path(), false, true)));

    assertThat(openChunks()).isZero();
  }

  @Test
  void quotaNeedsNoRoomForThem() {
    Quota quota = new Quota(CHUNKS * file.chunkBytes() + (1 << 20), 100);
    await(
        mount(2)
            .router()
            .change("quota", (master, id) -> master.setQuota(id, directory.path(), quota)));

    await(await(mount.create(directory, "other", 1000)).sync());

    assertThat(openChunks()).isGreaterThanOrEqualTo(CHUNKS - 1);
  }

  @Test
  void chunksOfAFailedServerAreSealedLongBeforeItsLeasesExpire() {
    ChunkNode failed = script.world.chunkServers().nodes().getFirst();
    script.world.kill(failed.host());

    script.until(4 * SECOND, "the seals", () -> openAt(failed).isEmpty());

    assertThat(openChunks()).as("the others stay open").isPositive();
    within(11 * SECOND, writer.writeThrough(0, ByteBuffer.allocate(1)));
    writeEachChunk();
  }

  @Test
  void drainSealsTheChunksOfThatServer() {
    ChunkNode drained = script.world.chunkServers().nodes().getFirst();
    script.admin(admin -> admin.drain(drained.id(), false));

    script.until(2 * SECOND, "the seals", () -> openAt(drained).isEmpty());
  }

  @Test
  void newLeaderKeepsThemOpen() {
    List<Long> versions = versions();
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    within(3 * SECOND, writer.writeThrough(0, ByteBuffer.allocate(1)));
    script.pass(5 * SECOND);

    writeEachChunk();

    assertThat(versions()).isEqualTo(versions);
  }

  private void writeEachChunk() {
    for (int chunk = 0; chunk < CHUNKS; chunk++) {
      write(chunk);
    }
  }

  private void write(int chunk) {
    await(writer.write(chunk * file.chunkBytes(), ByteBuffer.wrap(new byte[] {1, 2, 3})));
    await(writer.sync());
  }

  private void awaitSeals(long nanos) {
    script.until(nanos, "the seals", () -> openChunks() == 0);
  }

  private int openChunks() {
    return script.world.state().read(view -> view.leases().size());
  }

  private List<ChunkEntry> openAt(ChunkNode node) {
    return script.chunks().stream()
        .filter(chunk -> chunk.hasFixedLength() && chunk.active().memberAt(node.id()).isPresent())
        .toList();
  }

  private List<Long> versions() {
    return script.chunks().stream().map(ChunkEntry::lastVersion).toList();
  }

  private long lastApplied() {
    return script.world.state().read(StateView::lastApplied);
  }

  private ScriptedMount mount(int host) {
    return new ScriptedMount(script.world, script.clientHost(host).begin());
  }

  private <T> T await(CompletableFuture<T> future) {
    return within(40 * SECOND, future);
  }

  private <T> T within(long nanos, CompletableFuture<T> future) {
    script.until(nanos, "an answer", future::isDone);
    return future.join();
  }
}
