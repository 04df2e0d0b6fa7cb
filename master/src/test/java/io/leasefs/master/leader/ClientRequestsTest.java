package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Client requests that name the wrong session or file. */
class ClientRequestsTest {
  private static final FilePath LOG = new FilePath("/log");
  private static final ClientId OTHER = new ClientId(8, 8);

  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void aClientRenewsOnlyItsOwnSession() {
    SessionId own = world.create("/log", 3).session();
    SessionId server =
        world.state.server(new ServerId("cs1")).orElseThrow().session().orElseThrow();

    assertThat(world.get(world.client.renew(world.clientId, own, Optional.empty()))).isPositive();
    assertThat(world.refusal(world.client.renew(OTHER, own, Optional.empty())))
        .isEqualTo(ErrorCode.UNKNOWN_SESSION);
    assertThat(world.refusal(world.client.renew(world.clientId, server, Optional.empty())))
        .isEqualTo(ErrorCode.UNKNOWN_SESSION);
  }

  @Test
  void aUserCannotEndALockSessionThatWasCreatedWithoutTls() {
    SessionId session =
        world.get(world.client.openLockSession("job", 60 * SECOND, true, Optional.empty()));

    Caller.runAs(
        Optional.of(new Identity("etl", Role.USER)),
        Optional.empty(),
        () ->
            assertThatThrownBy(() -> world.client.closeLockSession(session))
                .hasMessageContaining("belongs to the administrators"));
    world.get(
        Caller.callAs(
            Optional.of(new Identity("ops", Role.ADMIN)),
            Optional.empty(),
            () -> world.client.closeLockSession(session)));
    assertThat(world.state.locks().session(session)).isEmpty();
  }

  @Test
  void reopeningDoesNotFenceAnotherFileAtThePath() {
    FileId rotated = world.create("/log", 3).status().id();
    world.get(world.client.rename(world.request(), LOG, new FilePath("/log.1"), false));
    FileId current = world.create("/log", 3).status().id();

    assertThat(world.refusal(world.client.reopenForWrite(world.request(), LOG, 7, rotated)))
        .isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(world.state.file(current).orElseThrow().fenceFloor()).isZero();
    assertThat(
            world.get(world.client.reopenForWrite(world.request(), LOG, 0, current)).status().id())
        .isEqualTo(current);
  }

  @Test
  void aPermanentDeleteSealsOpenChunksAndFailsTheClose() {
    OpenFile open = world.create("/logs/today", 3);
    world.pass(SECOND);
    world.get(world.client.delete(world.request(), new FilePath("/logs"), true, true));

    assertThat(world.state.chunksAfter(new ChunkHandle(0), 100)).allMatch(ChunkEntry::isSealed);
    assertThat(
            world.refusal(
                world.client.close(
                    world.request(),
                    open.status().id(),
                    open.openNumber(),
                    Optional.empty(),
                    Optional.empty(),
                    false)))
        .isEqualTo(ErrorCode.NOT_FOUND);
  }

  @Test
  void emptyingTheWholeTrashIgnoresTheClock() {
    world.closed("/log");
    world.get(world.client.delete(world.request(), LOG, false, false));
    world.now -= SECOND;

    assertThat(world.get(world.client.emptyTrash(world.request(), 0))).isOne();
  }
}
