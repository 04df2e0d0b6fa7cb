package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.read.ChunkReads;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client has seen both chunks of a file open, and then another client changes the file. Each call
 * uses a new reader, or one that has a cached layout, and must see the change.
 *
 * <pre>
 * 0                 CHUNK       END
 * | 1 0 0 ...     0 | 1 0 ... 0 |
 *   fixed length      can grow
 * </pre>
 */
@NullMarked
class OpenChunkReadsScenariosTest {
  private static final int CHUNK = 1 << 20;
  private static final int END = CHUNK + 100;

  private final Script script = Script.withTtl(1, 4, 10 * SECOND);
  private final ClientEdges reading = edges(1);
  private final ClientEdges writing = edges(2);
  private final MasterRouter router = router(reading);
  private final ChunkReads reads = new ChunkReads(reading, router);
  private final FileId file;
  private final AsyncEditor editor;

  OpenChunkReadsScenariosTest() {
    script.pass(SECOND); // until the master knows of all disks
    var request =
        new CreateFile(FILE, true, 3, CHUNK, Durability.REPLICATED, 0644, false, Optional.empty());
    file =
        await(
                router(writing)
                    .change("create", (master, id) -> master.create(id, request, Locality.UNKNOWN)))
            .status()
            .id();
    editor = await(AsyncEditor.open(writing, router(writing), FILE, 0, 30 * SECOND));
    await(editor.write(0, ByteBuffer.allocate(CHUNK)));
    await(editor.write(CHUNK, ByteBuffer.allocate(END - CHUNK)));
    write(0, 1);
    write(CHUNK, 1);
    assertThat(length()).isEqualTo(END);
  }

  @AfterEach
  void close() {
    script.close();
  }

  @Test
  void openChunksNeedNoMaster() {
    script.cut(script.clientHost(1), script.world.masters().first());
    write(0, 2);
    write(END, 3);

    assertThat(byteAt(0)).isEqualTo(2);
    assertThat(byteAt(END)).isEqualTo(3);
    assertThat(byteAt(END + 1)).isEqualTo(-1);
    assertThat(await(reader().read(CHUNK - 1, ByteBuffer.allocate(1000)))).isEqualTo(102);
    assertThat(length()).isEqualTo(END + 1);
    assertThat(await(reader().lengthUpTo(10))).isEqualTo(10);
    assertThat(await(reader().findData(CHUNK))).contains(new DataRange(CHUNK, END + 1));
    assertThat(await(reader().findData(END + 1))).isEmpty();
  }

  @Test
  void readSeesAnOverwriteOfTheCopyAfterASnapshot() {
    await(
        router(writing)
            .change("snapshot", (master, id) -> master.createSnapshot(id, FilePath.ROOT, "s")));
    write(0, 2);

    assertThat(byteAt(0)).isEqualTo(2);
  }

  @Test
  void lengthIncludesANewHole() {
    await(editor.extend(END, 5 * CHUNK));

    assertThat(length()).isEqualTo(5 * CHUNK);
  }

  @Test
  void readSeesAPunchedHole() {
    await(editor.makeHole(new HoleChange.Punch(0, CHUNK)));

    assertThat(byteAt(0)).isZero();
  }

  @Test
  void searchSkipsAPunchedHole() {
    await(editor.makeHole(new HoleChange.Punch(0, CHUNK)));

    assertThat(await(reader().findData(0))).contains(new DataRange(CHUNK, END));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, CHUNK, CHUNK + 50})
  void readEndsAtATruncation(int length) {
    await(editor.shorten(length));

    assertThat(byteAt(length)).isEqualTo(-1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, CHUNK, CHUNK + 50})
  void lengthEndsAtATruncation(int length) {
    await(editor.shorten(length));

    assertThat(await(reader().lengthUpTo(length + 10))).isEqualTo(length);
  }

  @Test
  void readSeesAnOverwriteAfterTheLeaseOfACutOffPrimary() {
    isolatePrimaryOf(script.chunk());
    write(CHUNK, 2);

    assertThat(byteAt(CHUNK)).isEqualTo(2);
  }

  @Test
  void lengthIncludesAnAppendAfterAnEarlySeal() {
    long end = appendAfterAnEarlySeal();

    assertThat(length()).isEqualTo(end);
  }

  @Test
  void readIncludesAnAppendAfterAnEarlySeal() {
    long end = appendAfterAnEarlySeal();

    assertThat(await(reader().read(CHUNK, ByteBuffer.allocate(1000)))).isEqualTo(end - CHUNK);
  }

  @Test
  void openReaderSeesAnAppendAfterAnEarlySeal() {
    AsyncReader reader = readerWithLayout();
    long end = appendAfterAnEarlySeal();

    assertThat(await(reader.read(END, ByteBuffer.allocate(1000)))).isEqualTo(end - END);
  }

  @Test
  void openReaderFindsTheEndWithoutTheMaster() {
    AsyncReader reader = readerWithLayout();
    script.cut(script.clientHost(1), script.world.masters().first());
    write(END, 3);

    assertThat(await(reader.read(END, ByteBuffer.allocate(1000)))).isOne();
    assertThat(await(reader.read(END + 1, ByteBuffer.allocate(1000)))).isEqualTo(-1);
  }

  @Test
  void silentPrimaryDelaysOneCallByASecond() {
    script.cut(script.clientHost(1), script.primary(script.chunk()).host());
    await(editor.extend(END, 5 * CHUNK));

    CompletableFuture<Long> length = reader().length();
    script.pass(1_100 * MILLI);

    assertThat(length).isCompletedWithValue(5L * CHUNK);
  }

  /** The old primary still has its lease afterwards, and the reader can still reach it. */
  private long appendAfterAnEarlySeal() {
    Script.Writer appender = script.writer(3);
    script.pass(100 * MILLI); // until the secondaries know that the overwrites are committed
    isolatePrimaryOf(script.chunk());
    Script.Appended record = appender.append(200);
    script.until(6 * SECOND, "the append", record::isAcknowledged);
    assertThat(script.chunks()).hasSize(3);
    return (long) END + Script.bytes(record).remaining();
  }

  private void isolatePrimaryOf(ChunkEntry chunk) {
    var primary = script.primary(chunk).host();
    script.cut(primary, script.world.masters().first());
    script.cut(primary, script.clientHost(2));
    script.cut(primary, script.clientHost(3));
    script.secondaries(chunk).forEach(secondary -> script.cut(primary, secondary.host()));
  }

  private void write(long offset, int value) {
    await(editor.write(offset, ByteBuffer.wrap(new byte[] {(byte) value})));
  }

  /** Returns -1 at the end of the file. */
  private int byteAt(long offset) {
    ByteBuffer target = ByteBuffer.allocate(1);
    return await(reader().read(offset, target)) < 0 ? -1 : target.get(0);
  }

  private long length() {
    return await(reader().length());
  }

  private AsyncReader reader() {
    return new AsyncReader(file, FILE, source(/* cachedNanos= */ 0), ReadMode.DEFAULT);
  }

  private AsyncReader readerWithLayout() {
    return await(AsyncReader.open(FILE, source(10 * SECOND), ReadMode.DEFAULT));
  }

  private AsyncReader.Source source(long cachedNanos) {
    return new AsyncReader.Source(
        reading,
        router,
        new LocationCache(1),
        reads,
        RetryPolicy.DEFAULT,
        cachedNanos,
        30 * SECOND,
        null);
  }

  private ClientEdges edges(int host) {
    SimulatedProcess process = script.clientHost(host).begin();
    return new ClientEdges(process, process, process, script.world.clientNetwork(process));
  }

  private MasterRouter router(ClientEdges edges) {
    ClientId id = new ClientId(1, edges.random().nextLong());
    return new MasterRouter(
        script.world.masters().addresses(), id, edges, RetryPolicy.DEFAULT, 30 * SECOND);
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(30 * SECOND, "an answer", call::isDone);
    return call.join();
  }
}
