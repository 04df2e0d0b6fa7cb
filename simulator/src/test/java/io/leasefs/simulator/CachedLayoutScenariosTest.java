package io.leasefs.simulator;

import static io.leasefs.simulator.Script.FILE;
import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.overwrite.AsyncEditor.Part;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Locality;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * An editor has cached the layout of the first of a file's two chunks, and then the file changes.
 */
@NullMarked
class CachedLayoutScenariosTest {
  private static final int CHUNK = 1 << 20;

  private final Script script = new Script(1, 3, Durability.REPLICATED, false);
  private final Client writer = new Client(1);
  private final Client other = new Client(2);
  private final AsyncEditor editor;
  private final AppendResult first;

  CachedLayoutScenariosTest() {
    script.pass(SECOND); // until the master knows of all disks
    MasterRouter creator = other.router();
    var request =
        new CreateFile(FILE, true, 3, CHUNK, Durability.REPLICATED, 0644, false, Optional.empty());
    var created =
        await(
            creator.change("create", (master, id) -> master.create(id, request, Locality.UNKNOWN)));
    await(
        creator.change(
            "close",
            (master, id) ->
                master.close(
                    id,
                    created.status().id(),
                    created.openNumber(),
                    Optional.empty(),
                    Optional.empty(),
                    true)));
    AsyncEditor filler = other.open(0);
    await(filler.write(0, ByteBuffer.allocate(CHUNK)));
    await(write(filler, CHUNK));
    await(filler.close());
    editor = writer.open(1);
    first = place(write(editor, 0));
  }

  @AfterEach
  void close() {
    script.close();
  }

  @Test
  void writesNeedNoMasterUntilTheEntryExpires() {
    script.cut(script.clientHost(1), script.world.masters().first());
    assertThat(place(write(editor, 100)).serial()).isEqualTo(first.serial() + 1);

    script.pass(SECOND);
    CompletableFuture<Part> late = write(editor, 100);
    script.pass(500 * MILLI);
    assertThat(late).isNotDone();
    script.heal();
    await(late);
  }

  @Test
  void chunkStaysOpenWhileItIsWrittenAndIsSealedAfterwards() {
    for (int i = 0; i < 30; i++) {
      script.pass(300 * MILLI);
      assertThat(place(write(editor, i)).version()).isEqualTo(first.version());
    }
    script.until(52 * SECOND, "the seal", () -> script.chunk(first.chunk()).isSealed());
  }

  @Test
  void writeEndsAtTheBoundaryOfTheCachedChunk() {
    assertThat(await(write(editor, CHUNK - 3)).bytes()).isEqualTo(3);
    assertThat(place(write(editor, CHUNK)).chunk()).isNotEqualTo(first.chunk());
  }

  @Test
  void writeAfterItsChunkWasRemovedGoesToANewChunk() {
    await(other.open(1).truncate(0));

    assertThat(place(write(editor, 0)).chunk()).isNotEqualTo(first.chunk());
  }

  @Test
  void writeAfterItsReplicasWereDeletedGoesToANewChunk() {
    AsyncEditor truncator = other.open(1);
    truncator.setSkipTrash(true);
    await(truncator.truncate(0));
    script.until(800 * MILLI, "the deletion", () -> !hasReplica(first.chunk()));

    assertThat(place(write(editor, 0)).chunk()).isNotEqualTo(first.chunk());
  }

  @Test
  void unansweredWriteToAChunkThatWasRemovedEarlierIsNotAcknowledged() {
    AsyncEditor truncator = other.open(1);
    truncator.setSkipTrash(true);
    script.pass(SECOND);
    await(write(editor, 0));
    script.cut(script.clientHost(1), script.primary(script.chunk(first.chunk())).host());
    await(truncator.truncate(0));

    assertThat(failure(write(editor, 0))).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }

  @Test
  void writePastAnEndThatAnotherClientSetIsRefused() {
    await(other.open(1).truncate(50));

    assertThat(failure(write(editor, 100))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(await(write(editor, 50)).bytes()).isEqualTo(10);
  }

  @Test
  void writePastAnEndThatTheEditorSetIsRefused() {
    await(editor.truncate(0));

    assertThat(failure(write(editor, 100))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void largerTokenFencesTheCachedChunk() {
    var _ = other.open(2);

    assertThat(failure(write(editor, 0))).isEqualTo(ErrorCode.FENCED);
  }

  @Test
  void writeAfterAPermanentDeleteFails() {
    await(other.router().change("delete", (master, id) -> master.delete(id, FILE, false, true)));

    assertThat(failure(write(editor, 0))).isEqualTo(ErrorCode.NOT_FOUND);
  }

  @Test
  void writeIsAppliedInANewVersionAfterThePrimaryIsKilled() {
    script.world.kill(script.primary(script.chunk(first.chunk())).host());

    assertThat(place(write(editor, 0)).version()).isGreaterThan(first.version());
  }

  private boolean hasReplica(ChunkHandle chunk) {
    return script.world.chunkServers().nodes().stream()
        .flatMap(node -> script.server(node).copies().stream())
        .anyMatch(copy -> copy.stored().handle().equals(chunk));
  }

  private static CompletableFuture<Part> write(AsyncEditor to, long offset) {
    return to.write(offset, ByteBuffer.allocate(10));
  }

  private AppendResult place(CompletableFuture<Part> write) {
    return await(write).place().orElseThrow();
  }

  private ErrorCode failure(CompletableFuture<Part> write) {
    script.until(20 * SECOND, "an answer", write::isDone);
    assertThat(write).isCompletedExceptionally();
    return Futures.failureOf(write.exceptionNow()).code();
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(20 * SECOND, "an answer", call::isDone);
    return call.join();
  }

  private final class Client {
    private final ClientEdges edges;

    Client(int host) {
      SimulatedProcess process = script.clientHost(host).begin();
      edges = new ClientEdges(process, process, process, script.world.clientNetwork(process));
    }

    MasterRouter router() {
      ClientId id = new ClientId(1, edges.random().nextLong());
      return new MasterRouter(
          script.world.masters().addresses(), id, edges, RetryPolicy.DEFAULT, 20 * SECOND);
    }

    AsyncEditor open(long token) {
      return await(AsyncEditor.open(edges, router(), FILE, token, 20 * SECOND));
    }
  }
}
