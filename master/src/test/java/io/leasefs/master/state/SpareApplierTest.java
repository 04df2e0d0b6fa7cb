package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.CHUNK;
import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.state.session.SpareTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SpareApplierTest {
  private static final String PATH = "/q/f";
  private static final ChunkSeal FULL = new ChunkSeal(4, CHUNK, 0);

  private final StateClient client = StateClient.admin().withCurrentRules();
  private final MetadataState state = client.state;
  private final Operation.Placement place = client.places.getFirst();
  private FileId file;
  private ChunkHandle first;
  private ChunkHandle spare;

  @BeforeEach
  void openFileWithASpare() {
    ok(client.create(PATH, 0644, true), client.setQuota("/q", 1L << 30, -1));
    file = client.stat(PATH).id();
    first = chunks().getFirst();
    spare = ((Added) client.apply(this::allocation).valueOrThrow()).chunk();
  }

  @Test
  void spareIsInNoFileAndNoQuotaUntilItIsAttached() {
    assertThat(chunks()).containsExactly(first);
    assertThat(state.chunk(spare)).isEmpty();
    assertThat(state.quota(path("/q")).usedBytes()).isEqualTo(CHUNK);
    var leased = state.spare(spare).orElseThrow().chunk();

    assertThat(attach()).isEqualTo(new Added(spare, 1, true));
    assertThat(attach()).isEqualTo(new Added(spare, 1, false));

    assertThat(chunks()).containsExactly(first, spare);
    assertThat(state.chunk(first).orElseThrow().seal()).contains(FULL);
    assertThat(state.chunk(spare)).contains(leased);
    assertThat(state.quota(path("/q")).usedBytes()).isEqualTo(2L * CHUNK);
    assertThat(state.spares()).isEmpty();
  }

  @Test
  void checkpointKeepsIt() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Checkpoint.write(state, bytes);
    assertThat(Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray())).spare(spare))
        .isPresent()
        .isEqualTo(state.spare(spare));
  }

  @Test
  void refusalByAQuotaIsFinal() {
    ok(client.setQuota("/q", CHUNK + 10, -1));
    assertRefused();
    assertThat(client.run(this::allocation)).isEqualTo("QUOTA_EXCEEDED");
    ok(client.setQuota("/q", -1, -1));
    assertRefused();
  }

  @Test
  void refusedAfterAnotherChunkWasAdded() {
    ok(
        client.run(
            call -> new Operation.AddChunk(call, file, 0, Optional.of(FULL), client.places, 0, 0)));
    assertRefused();
  }

  @Test
  void refusedUnderANewerToken() {
    ok(client.run(call -> new Operation.OpenForWrite(call, path(PATH), 7, 0, Optional.empty())));
    assertRefused();
  }

  @Test
  void refusedForALaterOpeningOfTheSameSession() {
    long opening = state.file(file).orElseThrow().openings().getFirst().openNumber();
    ok(
        client.run(call ->
            new Operation.CloseFile(
                call,
                file,
                opening,
                Optional.empty(),
                Optional.empty(),
                false,
                0,
                Optional.empty())),
        client.open(PATH));
    assertRefused();
  }

  @Test
  void anotherUserCanNeitherAttachNorRevokeIt() {
    assertThat(client.user("other").run(this::attachment)).isEqualTo("PERMISSION");
    assertThat(attach()).isEqualTo(new Added(spare, 1, true));
  }

  @Test
  void replicasAreKeptUntilItsLeaseHasEnded() {
    var lease = new Operation.LeaseId(spare, 1, place.session());
    ok(client.run(_ -> new Operation.RevokeLease(lease)));
    assertThat(state.reservation(spare, place.server())).isEqualTo(Reservations.Status.ACTIVE);
    ok(client.run(_ -> new Operation.EndLeases(1, List.of(lease))));
    assertThat(state.reservation(spare, place.server())).isEqualTo(Reservations.Status.ENDED);
    assertRefused();
  }

  @Test
  void restoreQuarantinesItBecauseTheLostLogMayHaveAttachedIt() {
    ok(client.run(_ -> new Operation.RaiseGeneration(state.generation() + 1, 1)));
    assertThat(state.reservation(spare, place.server())).isEqualTo(Reservations.Status.NONE);
  }

  @Test
  void spareThatWasAttachedAndCutOffIsNotReportedAsRefused() {
    ok(
        client.run(this::attachment),
        client.run(_ -> new Operation.SealChunk(spare, 1, FULL, List.of(), 0, 1, 0)),
        client.run(call -> new Operation.Truncate(call, file, CHUNK, false, 0)));
    assertThat(client.run(this::attachment)).isEqualTo("NOT_FOUND");
  }

  @Test
  void oneWriterHasALimitedNumber() {
    for (int i = 1; i < SpareTable.MAX_PER_WRITER; i++) {
      ok(client.run(this::allocation));
    }
    assertThat(client.run(this::allocation)).isEqualTo("INVALID_ARGUMENT");
  }

  private void assertRefused() {
    assertThat(attach()).isEqualTo(OperationResult.Done.DONE);
    assertThat(chunks()).doesNotContain(spare);
  }

  private List<ChunkHandle> chunks() {
    return state.file(file).orElseThrow().chunks();
  }

  private OperationResult.Value attach() {
    return client.apply(this::attachment).valueOrThrow();
  }

  private Operation allocation(Operation.ClientCall call) {
    return new Operation.AllocateSpare(call, file, first, client.places);
  }

  private Operation attachment(Operation.ClientCall call) {
    return new Operation.AttachSpare(call, file, spare, FULL, true, 0);
  }
}
