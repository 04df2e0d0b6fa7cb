package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClaim;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One client has written a record, and a second one edits or locks, or takes the file over. */
class SecondClientScenariosTest {
  private static final long MIB = 1 << 20;

  @AutoClose private final Script script = new Script(1, 3);
  private Writer first;
  private ClientEdges edges;
  private MasterRouter router;

  @BeforeEach
  void writeARecord() {
    script.pass(SECOND); // until the master knows of all disks
    first = script.writer(1);
    first.appendAndWait(5 * SECOND);
    SimulatedProcess process = script.clientHost(2).begin();
    edges = new ClientEdges(process, process, process, script.world.clientNetwork(process));
    router = router(new ClientId(1, 2));
  }

  @Test
  void truncationWithinAHoleKeepsThePartBeforeIt() {
    first.close();
    AsyncEditor editor = await(AsyncEditor.open(edges, router, FILE, 0, 20 * SECOND));
    await(editor.extend(editor.knownLength(), 5 * MIB));

    await(editor.shorten(3 * MIB + 7));

    assertThat(script.world.state().read(view -> view.stat(FILE)).lengthBytes())
        .isEqualTo(3 * MIB + 7);
  }

  @Test
  void punchTakesAChunkWithinItsRangeOutOfTheFile() {
    first.close();
    ChunkHandle written = script.chunk().handle();
    AsyncEditor editor = await(AsyncEditor.open(edges, router, FILE, 0, 20 * SECOND));
    await(editor.extend(editor.knownLength(), 5 * MIB));

    await(editor.makeHole(new HoleChange.Punch(0, 5 * MIB)));

    script.until(
        10 * SECOND,
        "the chunk is freed",
        () -> script.world.state().read(view -> view.chunk(written)).isEmpty());
  }

  @Test
  void concatKeepsEveryChunkOfItsSourcesInOrder() {
    List<FilePath> sources = List.of(FilePath.parse("/long"), FilePath.parse("/short"));
    first.close();
    Writer twoChunks = script.writer(3, sources.get(0), 0);
    for (int i = 0; i < 6; i++) {
      twoChunks.append(200_000);
    }
    script.until(10 * SECOND, "the appends", twoChunks::isAnswered);
    twoChunks.close();
    Writer oneChunk = script.writer(4, sources.get(1), 0);
    oneChunk.appendAndWait(5 * SECOND);
    oneChunk.close();
    script.pass(SECOND);
    List<ChunkHandle> written = script.chunks().stream().map(ChunkEntry::handle).toList();

    await(router.change("concat", (master, id) -> master.concat(id, FILE, sources)));

    assertThat(written).hasSizeGreaterThanOrEqualTo(4);
    assertThat(script.chunks()).extracting(ChunkEntry::handle).isEqualTo(written);
    assertThat(script.chunks()).extracting(ChunkEntry::index).doesNotHaveDuplicates().isSorted();
  }

  @Test
  void appenderContinuesAfterATruncationHasRemovedItsChunk() {
    AsyncEditor editor = await(AsyncEditor.open(edges, router, FILE, 0, 20 * SECOND));
    await(editor.shorten(0));

    assertThat(script.world.state().read(view -> view.stat(FILE)).lengthBytes()).isZero();
    first.appendAndWait(10 * SECOND);
  }

  @Test
  void exclusiveWriterDoesNotFollowTheChunkAfterItsLeaseWasRecovered() {
    first.close();
    OpenFiles files =
        new OpenFiles(
            edges, router, new ClientSession(edges, router), WriteLimits.DEFAULT, new SendRate());
    AsyncAppender exclusive = await(files.openExclusive(FILE));
    await(exclusive.append(script.records.submit(FILE, 9, 1, 300).bytes()));
    await(router(new ClientId(1, 3)).change("recover", (m, id) -> m.recoverLease(id, FILE)));
    script.pass(SECOND);
    script.writer(3).appendAndWait(10 * SECOND);

    var late = exclusive.append(script.records.submit(FILE, 9, 2, 300).bytes());
    script.until(30 * SECOND, "an answer", late::isDone);

    assertThat(late).isCompletedExceptionally();
    assertThat(Futures.failureOf(late.exceptionNow()).code()).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void lockHolderThatIsCutOffStopsWithinItsTtl() {
    LockClient.Settings settings = new LockClient.Settings("test", 5 * SECOND, false);
    LockClaim held = new LockClient(edges, router).claim("x", "", settings, 0);
    assertThat(await(held.granted())).isPositive();
    script.cut(script.clientHost(2), script.world.masters().first());

    script.pass(5 * SECOND);

    assertThat(held.isHeld()).isFalse();
  }

  private MasterRouter router(ClientId client) {
    return new MasterRouter(
        script.world.masters().addresses(), client, edges, RetryPolicy.DEFAULT, 20 * SECOND);
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(20 * SECOND, "a reply", call::isDone);
    return call.join();
  }
}
