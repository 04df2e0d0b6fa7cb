package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the writers in a source see of a site lease that is granted once. */
class SiteLeaseWritersTest {
  private static final long LEASE = 12 * SECOND;

  @AutoClose private final Script script = Script.withThreeMasters(1, 3);
  private final PlainClient client = new PlainClient(script.world, script.clientHost(3).begin());
  private final RoutedMirrors mirrors = new RoutedMirrors(client.router);
  private long endNanos;

  @BeforeEach
  void grantTheLease() {
    var pair =
        new MirrorStep.Pair(
            "pair", Role.SOURCE, new Peer("dr", FilePath.ROOT), new Settings(SECOND, LEASE));
    State paired = await(mirrors.pair(FilePath.ROOT, pair)).state();
    List<Ticket> tickets = await(mirrors.tickets());
    endNanos = script.loop.now() + LEASE;
    await(mirrors.step(paired, new MirrorStep.Restrict(LEASE, tickets)));
  }

  @Test
  void appendsContinueUnderANewLeaderAndFailDefinitelyAfterTheLease() {
    Script.Writer writer = script.writer(1);
    script.world.kill(script.world.masters().leader());
    script.pass(6 * SECOND);
    writer.appendAndWait(SECOND);
    await(client.mkdirs(new FilePath("/d")));

    script.pass(endNanos - script.loop.now());
    Script.Appended late = writer.append(100);
    script.until(5 * SECOND, "an answer", late::isAnswered);

    assertThat(late.failure).isEqualTo(ErrorCode.PERMISSION);
    script.heal();
    script.atRest();
  }

  @Test
  void nothingIsAcknowledgedAfterTheLeaseIfTheMastersPauseJustBeforeIt() {
    Script.Writer writer = script.writer(1);
    writer.appendEvery(100 * MILLI, () -> script.loop.now() < endNanos + 4 * SECOND);
    script.pass(endNanos - script.loop.now() - 2_100 * MILLI);
    script.world.masters().hosts().forEach(Host::freeze);
    script.pass(3 * SECOND);
    script.heal();
    script.pass(15 * SECOND);

    assertThat(writer.all)
        .filteredOn(Script.Appended::isAcknowledged)
        .isNotEmpty()
        .allMatch(one -> one.answeredAt < endNanos);
    script.atRest();
  }

  @Test
  void anOpenFileCannotBeOverwrittenAfterTheLeaseButCanBeReadAndSnapshotted() {
    await(client.put(Script.FILE, ByteBuffer.allocate(100)));
    CompletableFuture<Void> expired = new CompletableFuture<>();
    CompletableFuture<?> edit =
        client.editAsMount(
            Script.FILE,
            file ->
                file.write(0, ByteBuffer.wrap(new byte[] {1}))
                    .thenCompose(_ -> expired)
                    .thenCompose(_ -> file.write(0, ByteBuffer.wrap(new byte[] {2}))));
    script.pass(endNanos - script.loop.now() - 1_400 * MILLI);
    expired.complete(null);
    script.until(5 * SECOND, "an answer", edit::isDone);

    assertThat(Futures.failureOf(edit.exceptionNow()).reason())
        .isEqualTo(ErrorReason.READ_ONLY_MIRROR);
    await(
        client.router.change(
            "snapshot", (master, id) -> master.createSnapshot(id, FilePath.ROOT, "s")));
    assertThat(await(client.read(Script.FILE)).get()).isEqualTo((byte) 1);
  }

  private <T> T await(CompletableFuture<T> call) {
    script.until(10 * SECOND, "an answer", call::isDone);
    return call.join();
  }
}
