package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client streams a file as its exclusive writer, and has a delegation session. */
class ExpiredOpeningsTest {
  private static final FilePath FILE = new FilePath("/d/stream");

  private final World world = World.with("cs1", "cs2", "cs3");
  private final long validity = world.terms.grantorValidityNanos();
  private DelegationHolder holder;
  private FileId file;
  private long opening;
  private ChunkHandle chunk;

  @BeforeEach
  void stream() {
    world.writeSmallFiles(List.of("/d/other"));
    holder = new DelegationHolder(world, 1);
    var create = new SmallFiles.Create(FILE, false, 3, 0, Durability.REPLICATED, 0644);
    var batch = new SmallFiles.Batch(List.of(create.asExclusive(false)), List.of(), false);
    opening = world.get(world.client.writeFiles(holder.request(), batch)).openNumber();
    file = world.state.lookUp(FILE);
    chunk =
        world
            .get(
                world.client.addChunk(
                    holder.request(), file, -1, Optional.empty(), 0, Locality.UNKNOWN))
            .layout()
            .handle();
  }

  @Test
  void anotherWriterGetsTheFileOnceTheSessionHasExpired() {
    world.pass(validity - MILLIS);
    assertThat(world.refusal(open())).isEqualTo(ErrorCode.FILE_IN_USE);
    long version = world.chunk(chunk).active().version();
    world.pass(MILLIS);

    world.get(open());

    assertThat(world.refusal(world.client.getOpening(file, opening))).isEqualTo(ErrorCode.FENCED);
    assertThat(world.chunk(chunk).active().version()).isGreaterThan(version);
  }

  @Test
  void writerThatWaitsForTheRecallGetsTheFileWithoutARetry() {
    holder.holding("/d");
    CompletableFuture<OpenFile> other = world.client.openExclusive(world.request(), FILE);

    world.pass(validity + World.SECOND);

    assertThat(other).isCompleted();
  }

  @Test
  void concatenationTakesTheFileToo() {
    world.pass(validity);

    world.get(world.client.concat(world.request(), new FilePath("/d/other"), List.of(FILE)));

    assertThat(world.state.exists(FILE)).isFalse();
  }

  @Test
  void pausedClientKeepsAFileThatNobodyWanted() {
    world.pass(2 * validity);
    world.get(world.client.getOpening(file, opening));

    var _ = new DelegationHolder(world, 1);
    world.log.follow(new Operation.EndExpiredOpenings(List.of(file)));

    assertThat(world.refusal(open())).isEqualTo(ErrorCode.FILE_IN_USE);
  }

  @Test
  void closingTheSessionLeavesTheOpening() {
    holder.close();
    world.pass(2 * validity);

    assertThat(world.refusal(open())).isEqualTo(ErrorCode.FILE_IN_USE);
  }

  @Test
  void expiryOfAnOlderSessionOrOfAnotherClientLeavesTheOpening() {
    var _ = new DelegationHolder(world, 2);
    world.pass(validity / 2);
    var _ = new DelegationHolder(world, 1);
    world.pass(validity / 2 + MILLIS);

    assertThat(world.state.cacheSessions()).hasSize(1);
    assertThat(world.refusal(open())).isEqualTo(ErrorCode.FILE_IN_USE);
  }

  @Test
  void expirySurvivesACheckpointAndAFailover() throws IOException {
    world.pass(validity);
    var bytes = new ByteArrayOutputStream();
    Checkpoint.write(world.state, bytes);
    world.log.lead();

    assertThat(
            Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray())).hasExpiredOpening(file))
        .isTrue();
    world.get(open());
    assertThat(world.refusal(world.client.getOpening(file, opening))).isEqualTo(ErrorCode.FENCED);
  }

  private CompletableFuture<OpenFile> open() {
    return world.client.openForWrite(world.request(), FILE, 0);
  }
}
