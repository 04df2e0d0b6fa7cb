package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Locality;
import io.leasefs.master.leader.World.FakeServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OverloadTest {
  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void heartbeatIsAnsweredAheadOfAFullRequestQueue() {
    FakeServer server = world.server("cs1");
    int answered = server.responses.size();
    List<CompletableFuture<Integer>> requests = new ArrayList<>();
    for (int i = 0; i <= world.settings.limits().maxPending(); i++) {
      requests.add(world.loop.ask(_ -> server.responses.size()));
    }
    server.send();

    assertThat(world.refusal(requests.getLast())).isEqualTo(ErrorCode.BUSY);
    assertThat(world.get(requests.getFirst())).isEqualTo(answered + 1);
    assertThat(world.get(world.operator.nodes())).hasSize(3);
  }

  @Test
  void expiredAndCancelledRequestsAreNotLogged() {
    var expired = mkdir("/expired");
    world.stall(6 * SECOND);
    mkdir("/cancelled").cancel(false);

    assertThat(world.refusal(expired)).isEqualTo(ErrorCode.BUSY);
    assertThat(world.state.directoryCount()).isZero();
  }

  @Test
  void serversGetAGracePeriodAfterAPauseOfTheMaster() {
    ChunkHandle chunk = world.create("/before", 3).last().orElseThrow().handle();
    world.servers.values().forEach(FakeServer::freeze);
    world.stall(15 * SECOND);
    world.pass(SECOND);

    assertThat(world.create("/after", 3).last().orElseThrow().locations()).hasSize(3);
    assertThat(world.chunk(chunk).pending()).isEmpty();

    world.server("cs1").thaw();
    world.pass(2 * SECOND);
    assertThat(world.state.servers())
        .filteredOn(server -> server.session().isPresent())
        .extracting(server -> server.server().name())
        .containsExactly("cs1");
  }

  @Test
  void streamThatIsClosedDuringAPauseOfTheMasterIsNoSignOfACrash() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    world.stall(5 * SECOND);
    primaryOf(chunk).kill();

    assertSealedOnlyOnceThePrimaryStaysSilent(chunk);
  }

  @Test
  void streamThatIsClosedWhileTheMasterIsSlowIsNoSignOfACrash() {
    ChunkHandle chunk = world.create("/f", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    runSlowTasks(5 * SECOND);
    primaryOf(chunk).kill();

    assertSealedOnlyOnceThePrimaryStaysSilent(chunk);
  }

  @Test
  void slowMasterEndsNoSessionOfServersWhoseHeartbeatsItHasNotSeenYet() {
    world.servers.values().forEach(FakeServer::freeze);
    runSlowTasks(15 * SECOND);
    world.pass(SECOND);
    world.servers.values().forEach(FakeServer::thaw);
    world.pass(5 * SECOND);

    assertThat(world.events)
        .extracting(event -> event.kind())
        .doesNotContain(EventKind.SESSION_ENDED, EventKind.SERVER_SILENT);
  }

  /** Keeps the control loop busy without a pause, while no timer gets its turn. */
  private void runSlowTasks(long nanos) {
    for (long passed = 0; passed < nanos; passed += SECOND / 2) {
      world.stall(SECOND / 2);
      var _ = world.loop.urgently((_, reply) -> reply.complete(true));
      world.settle();
    }
  }

  private FakeServer primaryOf(ChunkHandle chunk) {
    return world.server(world.chunk(chunk).active().primary().orElseThrow().name());
  }

  private void assertSealedOnlyOnceThePrimaryStaysSilent(ChunkHandle chunk) {
    world.get(world.client.reportSilent(chunk, 1, false));
    world.pass(SECOND);
    assertThat(world.chunk(chunk).pending()).isEmpty();
    assertThat(world.chunk(chunk).seal()).isEmpty();

    world.pass(2 * SECOND);
    assertThat(world.chunk(chunk).seal()).isPresent();
  }

  @Test
  void newLeaderAsksClientsToRetryUntilServersReconnect() {
    world.log.lead();

    assertThat(
            world.refusal(
                world.client.reserveChunks(world.request(), 1, 3, List.of(), Locality.UNKNOWN)))
        .isEqualTo(ErrorCode.STARTING);
  }

  @Test
  void fullHeapRefusesNewFilesButNotReadsOrDeletes() {
    world.closed("/old");
    FilePath old = FilePath.parse("/old");
    world.heapNearlyFull = true;

    assertThat(world.refusal(mkdir("/new"))).isEqualTo(ErrorCode.NO_SPACE);
    assertThatThrownBy(() -> world.create("/new", 3)).hasMessageContaining("heap is nearly full");
    assertThat(world.get(world.client.layout(old, 0, 1)).chunks()).hasSize(1);
    world.get(world.client.delete(world.request(), old, false, true));
    world.pass(2 * SECOND);
    assertThat(world.state.chunkCount()).isZero();
  }

  @Test
  void waitingWriterIsNotSentBackToThePrimaryDuringARecovery() {
    ChunkHandle chunk = world.create("/slow", 3).last().orElseThrow().handle();
    world.pass(SECOND);
    var active = world.chunk(chunk).active();
    world.servers.values().forEach(server -> server.answersRecover = false);
    world
        .server(active.primary().orElseThrow().name())
        .blame(chunk, active.version(), world.server(active.members().getLast().server().name()));

    var layout = world.get(world.client.chunkLayout(chunk, active.version(), SECOND / 2));

    assertThat(world.chunk(chunk).pending()).isPresent();
    assertThat(world.chunk(chunk).active()).isEqualTo(active);
    assertThat(layout.primary()).isEmpty();
  }

  @Test
  void leasesAreListedInPages() {
    List<ChunkHandle> chunks = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      chunks.add(world.create("/" + i, 3).last().orElseThrow().handle());
    }

    assertThat(world.get(world.operator.leases(Optional.empty(), chunks.getFirst(), 2)))
        .extracting(LeaseStatus::chunk)
        .isEqualTo(chunks.subList(1, 3));
  }

  private CompletableFuture<FileStatus> mkdir(String path) {
    return world.client.mkdir(world.request(), FilePath.parse(path), false, 0755);
  }
}
