package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.Rates;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files of one chunk lie on the first three servers, and the fourth is empty. */
class CopyScenariosTest {
  private static final int FILE_BYTES = 14 << 16;

  private final Script script = new Script(1, 4);
  private final List<ChunkNode> nodes = script.world.chunkServers().nodes();
  private final ChunkNode target = nodes.getLast();
  private final SimulatedProcess client = script.clientHost(2).begin();
  private final ClientEdges edges =
      new ClientEdges(client, client, client, script.world.clientNetwork(client));
  private final MasterRouter router =
      new MasterRouter(
          script.world.masters().addresses(),
          new ClientId(1, 1),
          edges,
          RetryPolicy.DEFAULT,
          10 * SECOND);

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  @Tag("slow")
  void aCopyKeepsToTheRateAndIsNeverRestarted() {
    write(1);
    setRate(1024);
    drain();
    script.pass(5 * SECOND);
    Member learner = script.chunk().learners().getFirst().member();

    script.pass(800 * SECOND);
    assertThat(copied()).isZero();
    script.pass(40 * SECOND);
    assertThat(script.chunk().active().members()).contains(learner);
  }

  @Test
  void aNewRateAppliesToRunningCopies() {
    write(3);
    setRate(1024);
    drain();
    script.pass(10 * SECOND);
    assertThat(copied()).isZero();

    setRate(8 << 20);
    script.until(2 * SECOND, "all copies", () -> copied() == 3);
  }

  @Test
  void aWithdrawnCopyIsDiscarded() {
    write(1);
    setRate(1024);
    setReplication(0, 4);
    script.pass(5 * SECOND);
    assertThat(target.disk().names()).anyMatch(name -> name.endsWith(".data"));

    setReplication(0, 3);
    script.pass(130 * SECOND);
    assertThat(target.disk().names()).noneMatch(name -> name.endsWith(".data"));
  }

  @Test
  void aRateAndItsResetOutliveTheMaster() {
    setRate(4096);
    assertThat(rateAfterRestart().bytesPerSecond()).isEqualTo(4096);

    // This server misses the reset, and tells the next leader the old rate.
    script.cut(target.host(), script.world.masters().first());
    await(router.askAdmin("reset", 0, admin -> admin.setCopyRate(Optional.empty())));
    assertThat(rateAfterRestart())
        .returns(false, Copies.Rate::overridden)
        .returns(Copies.Rate.DEFAULT.bytesPerSecond(), Copies.Rate::bytesPerSecond);
  }

  @Test
  void runningCopiesBecomeUrgentWhenOneReplicaIsLeft() {
    write(6);
    setRate(1024);
    script.world.kill(nodes.get(2).host());
    script.pass(15 * SECOND);
    assertThat(copied()).isZero();

    script.world.kill(nodes.get(1).host());
    script.until(5 * SECOND, "all copies", () -> copied() == 6);
  }

  @Test
  void aLastReplicaOvertakesCopiesThatFillTheBudget() {
    write(7);
    setReplication(6, 1);
    script.pass(3 * SECOND);
    setRate(1024);
    for (int file = 0; file < 6; file++) {
      setReplication(file, 4);
    }
    script.pass(SECOND);
    nodes.subList(0, 3).forEach(node -> script.world.masters().drain(node, false));
    script.pass(5 * SECOND);
    assertThat(script.chunk().learners()).isEmpty();

    setReplication(6, 2);
    script.until(
        3 * SECOND, "the copy", () -> script.chunk().active().memberAt(target.id()).isPresent());
    assertThat(copied()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"false, 5, 8", "true, 14, 26"})
  void copiesUseASlowLinkFullyOnlyWithoutClients(boolean clients, int minSeconds, int maxSeconds) {
    write(6);
    script.pass(10 * SECOND);
    if (clients) {
      script.world.masters().drain(target, false);
      script.pass(SECOND);
      script.writer(1).appendEvery(500 * MILLI, () -> true);
      script.pass(2 * SECOND);
      script.world.masters().drain(target, true);
    }
    Rates fast = new Rates(1L << 30, 20 * MILLI, 1L << 30, 0);
    script.world.hosts().forEach(host -> host.setRates(fast));
    target.host().setRates(fast.withLink(1 << 20));
    long begun = script.loop.now();
    for (int file = 0; file < 6; file++) {
      setReplication(file, 4);
    }

    script.until(60 * SECOND, "all copies", () -> copied() == 6);
    assertThat(script.loop.now() - begun).isBetween(minSeconds * SECOND, maxSeconds * SECOND);
  }

  @Test
  void anUnreachableSourceIsNoProgress() {
    write(1);
    ServerId first = script.chunk().active().members().getFirst().server();
    script.cut(target.host(), script.world.chunkServers().node(first).host());
    setReplication(0, 4);
    script.pass(5 * SECOND);
    assertThat(copied()).isZero();

    script.until(40 * SECOND, "a copy from the next source", () -> copied() == 1);
  }

  private void write(int files) {
    script.world.masters().drain(target, false);
    script.pass(SECOND);
    for (int file = 0; file < files; file++) {
      Script.Writer creator = script.writer(1, path(file), 0);
      creator.close();
      creator.kill();
      byte[] content = new byte[FILE_BYTES];
      new Random(file).nextBytes(content);
      AsyncEditor editor =
          await(AsyncEditor.open(edges, router.forSpareClient(), path(file), 0, 10 * SECOND));
      await(editor.write(0, ByteBuffer.wrap(content)));
      await(editor.close());
    }
    script.world.masters().drain(target, true);
    script.pass(5 * SECOND);
  }

  private void drain() {
    script.world.masters().drain(nodes.getFirst(), false);
  }

  private void setRate(long bytesPerSecond) {
    await(router.askAdmin("rate", 0, admin -> admin.setCopyRate(Optional.of(bytesPerSecond))));
    script.pass(SECOND);
  }

  private void setReplication(int file, int replicas) {
    var change =
        new MasterApi.Attributes(Optional.of(replicas), Optional.empty(), Optional.empty());
    await(router.change("setrep", (master, id) -> master.setAttributes(id, path(file), change)));
  }

  private Copies.Rate rateAfterRestart() {
    script.pass(SECOND);
    script.world.kill(script.world.masters().first());
    script.world.network().healAll();
    script.restartMaster();
    script.pass(3 * SECOND);
    return await(router.askAdmin("rate", 0, AdminApi::copyRate));
  }

  private long copied() {
    return script.chunks().stream()
        .filter(chunk -> chunk.active().memberAt(target.id()).isPresent())
        .count();
  }

  private static FilePath path(int file) {
    return new FilePath("/f" + file);
  }

  private <T> T await(CompletableFuture<T> reply) {
    script.until(20 * SECOND, "a reply", reply::isDone);
    return reply.join();
  }
}
