package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes that are applied within a site lease, and whose answers are due after its end. */
class LateAcknowledgementsTest {
  private static final long LEASE = 6 * SECOND;
  private static final FilePath DATA = new FilePath("/data");
  private static final FilePath INSIDE = DATA.child("f");
  private static final Round ROUND = new Round(1, "round", 0);

  @AutoClose private final Script script = new Script(1, 3);
  private final PlainClient client = new PlainClient(script.world, script.clientHost(3).begin());
  private final RoutedMirrors mirrors = new RoutedMirrors(client.router);
  private State source;

  @BeforeEach
  void pair() {
    await(client.mkdirs(DATA));
    await(
        client.router.change(
            "snapshot", (master, id) -> master.createSnapshot(id, DATA, ROUND.snapshot())));
    var pair =
        new MirrorStep.Pair("pair", Role.SOURCE, new Peer("dr", DATA), new Settings(SECOND, LEASE));
    source = await(mirrors.pair(DATA, pair)).state();
    grant();
  }

  @Test
  void aRetryIsAnsweredOnlyWhenTheLeaseIsBackAlsoByRestartedServers() {
    Script.Appended late = appendAndLoseTheAnswer(INSIDE);
    script.world.chunkServers().nodes().forEach(script::stop);
    script.heal();
    script.pass(3 * SECOND);
    assertThat(late.isAnswered()).isFalse();

    grant();
    script.until(3 * SECOND, "the acknowledgement", late::isAcknowledged);
    script.atRest();
  }

  @Test
  void theOutcomeStaysUnknownIfTheSourceBecomesTheStandby() {
    Script.Appended late = appendAndLoseTheAnswer(INSIDE);
    await(mirrors.step(source, new MirrorStep.Demote(2, Optional.of(ROUND), Progress.NONE)));

    script.until(30 * SECOND, "an answer", late::isAnswered);
    assertThat(late.failure).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }

  @Test
  void aPrimaryWithoutAMasterWithholdsWhatASlowChainCommitsLate() {
    Script.Writer writer = script.writer(1, INSIDE, 0);
    writer.appendAndWait(SECOND);
    ChunkEntry chunk = script.chunk();
    Host slow = script.secondaries(chunk).getLast().host();
    script.world.masters().hosts().forEach(Host::freeze);
    Script.Appended late = writer.append(100);
    script.until(SECOND, "the last replica", () -> serialAtTail(chunk) == 2);
    List<Host> paused = List.of(slow, script.primary(chunk).host(), script.clientHost(1));
    paused.forEach(Host::freeze);
    script.pass(LEASE);

    paused.forEach(Host::thaw);
    script.pass(6 * SECOND);
    assertThat(script.report(script.primary(chunk), chunk.handle()).committedSerial()).isEqualTo(2);
    assertThat(late.isAnswered()).isFalse();
  }

  @Test
  void aSyncWaitsForTheLease() {
    script.writer(1, INSIDE, 0).appendAndWait(SECOND);
    script.pass(LEASE);
    CompletableFuture<?> sync = client.sync(INSIDE);
    script.pass(2 * SECOND);
    assertThat(sync).isNotDone();

    grant();
    await(sync);
  }

  @Test
  void filesOutsideTheDirectoryAreNotAffected() {
    assertThat(appendAndLoseTheAnswer(Script.FILE).isAcknowledged()).isTrue();
    await(client.sync(Script.FILE));
    script.atRest(); // Closing the file seals its chunk, for which the primary needs a permit.
  }

  /** Returns when the lease has ended, and the writer has had time to retry. */
  private Script.Appended appendAndLoseTheAnswer(FilePath file) {
    Script.Writer writer = script.writer(1, file, 0);
    writer.appendAndWait(SECOND);
    for (ChunkNode node : script.world.chunkServers().nodes()) {
      script.world.network().cut(node.host(), script.clientHost(1));
    }
    Script.Appended late = writer.append(100);
    script.pass(LEASE);
    for (ChunkNode node : script.world.chunkServers().nodes()) {
      script.world.network().reset(node.host(), script.clientHost(1));
    }
    script.heal();
    script.pass(4 * SECOND);
    return late;
  }

  private long serialAtTail(ChunkEntry chunk) {
    ChunkNode tail = script.secondaries(chunk).getLast();
    return script.server(tail).copy(chunk.handle()).orElseThrow().core().durableSerial();
  }

  private void grant() {
    var grant = new MirrorStep.Grant(ROUND, Progress.NONE, LEASE, await(mirrors.tickets()), 0);
    await(mirrors.step(source, grant));
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(10 * SECOND, "an answer", call::isDone);
    return call.join();
  }
}
