package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.Change;
import io.leasefs.common.api.SmallFiles.Close;
import io.leasefs.common.api.SmallFiles.Content;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.FilesWritten;
import io.leasefs.master.log.OperationResult.Registered;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.state.session.Reservations.Status;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SmallFileApplierTest {
  private static final ServerId FIRST = new ServerId("cs1");
  private static final long TERM = 3;

  private final MetadataState state = new MetadataState();
  private final List<Placement> places = List.of(register("cs1", 1), register("cs2", 1));
  private long sequence;

  @Test
  void putCommitsASealedChunkUnderItsReservedIds() {
    Reserved reserved = reserve(1);
    assertThat(write(put("/d/a", reserved, 3))).containsExactly("OK");
    ChunkEntry chunk = state.chunk(handle(reserved, 3)).orElseThrow();
    assertThat(chunk.seal()).contains(new ChunkSeal(1, 10, 77));
    assertThat(chunk.lease()).isEmpty();
    assertThat(chunk.active().members()).hasSize(2);
    FileStatus file = stat("/d/a");
    assertThat(file.id().value()).isEqualTo(reserved.firstFile() + 3);
    assertThat(file.modifiedMillis()).isEqualTo(42);
    assertThat(file.openWriters()).isZero();
    assertThat(state.lastApplied()).isGreaterThan(handle(reserved, 7).value());
  }

  @Test
  void aLargePutNeedsItsFeatureLevel() {
    Reserved reserved = reserve(1);
    int most = SmallFiles.MAX_PUT_BYTES;
    apply(new Operation.RaiseFeatureLevel(FeatureLevel.OLDEST));
    assertThat(write(putOf(SmallFiles.MAX_FILE_BYTES + 1, reserved)))
        .containsExactly("INVALID_ARGUMENT");
    apply(new Operation.RaiseFeatureLevel(Feature.LARGE_PUTS.level()));
    assertThat(write(putOf(most + 1, reserved), putOf(most, reserved)))
        .containsExactly("INVALID_ARGUMENT", "OK");
  }

  private static Put putOf(int bytes, Reserved reserved) {
    var content = Optional.of(new Content(handle(reserved, 0), bytes, 77));
    return new Put(create("/large"), content, true, Optional.empty(), PublishOptions.NONE);
  }

  @Test
  void eachChangeFailsAlone() {
    Reserved reserved = reserve(1);
    assertThat(
            write(
                put("/a", reserved, 0),
                create("/a"),
                put("/a/b", reserved, 1),
                put("/twice", reserved, 0),
                put("/outside", reserved, 8),
                put("/foreign", reserve(2), 0),
                put("/c", reserved, 2)))
        .containsExactly(
            "OK",
            "ALREADY_EXISTS",
            "NOT_A_DIRECTORY",
            "INVALID_ARGUMENT",
            "STALE_VERSION",
            "STALE_VERSION",
            "OK");
    assertThat(state.fileCount()).isEqualTo(2);
    assertThat(state.chunkCount()).isEqualTo(2);
  }

  @Test
  void repeatedBatchAppliesOnceAndEveryReplacedFileReachesTheTrash() {
    Reserved reserved = reserve(1);
    Operation batch =
        batch(
            "", List.of(), put("/a", reserved, 0), put("/a", reserved, 1), put("/a", reserved, 2));
    OperationResult first = apply(batch);
    assertThat(apply(batch)).isEqualTo(first);
    assertThat(state.trashCount()).isEqualTo(2);
  }

  @Test
  void replicaIsGarbageOnlyOnceItCannotBeCommitted() {
    Reserved released = reserve(1);
    Reserved expired = reserve(1);
    apply(batch("", List.of(handle(released, 0))));
    assertThat(state.reservation(handle(released, 7), FIRST)).isEqualTo(Status.ENDED);
    assertThat(state.reservation(handle(released, 7), new ServerId("cs9"))).isEqualTo(Status.NONE);
    assertThat(state.reservation(handle(expired, 0), FIRST)).isEqualTo(Status.ACTIVE);
    assertThat(write(put("/a", released, 7))).containsExactly("STALE_VERSION");

    apply(new Operation.EndSessions(TERM, List.of(expired.session()), 0));
    assertThat(state.reservation(handle(expired, 0), FIRST)).isEqualTo(Status.ENDED);
    assertThat(write(put("/a", expired, 0))).containsExactly("STALE_VERSION");
  }

  @Test
  void afterALogRollbackNoReservedReplicaIsGarbage() {
    Reserved reserved = reserve(1);
    apply(new Operation.RaiseGeneration(1, 0));
    apply(new Operation.EndSessions(TERM, List.of(reserved.session()), 0));
    assertThat(state.reservation(handle(reserved, 0), FIRST)).isEqualTo(Status.NONE);
  }

  @Test
  void sessionHoldsABoundedNumberOfReservations() {
    Reserved oldest = reserve(1);
    for (int i = 0; i < Reservations.MAX_PER_SESSION; i++) {
      reserve(1);
    }
    assertThat(state.reservation(handle(oldest, 0), FIRST)).isEqualTo(Status.ENDED);
  }

  @Test
  void drainedOrRestartedServerInvalidatesTheReservation() {
    Reserved reserved = reserve(1);
    apply(new Operation.DrainServer(FIRST, false));
    assertThat(write(put("/a", reserved, 0))).containsExactly("STALE_VERSION");
    apply(new Operation.DrainServer(FIRST, true));
    assertThat(write(put("/a", reserved, 1))).containsExactly("OK");
    register("cs2", 2);
    assertThat(write(put("/b", reserved, 2))).containsExactly("STALE_VERSION");
  }

  @Test
  void drainingServerAcceptsCommitsFromLevelTwoUnlessItIsEmpty() {
    Reserved reserved = reserve(1);
    assertThat(write(put("/a", reserved, 0))).containsExactly("OK");
    apply(new Operation.DrainServer(FIRST, false));
    assertThat(write(put("/b", reserved, 1))).containsExactly("STALE_VERSION");
    apply(new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST));
    assertThat(write(put("/b", reserved, 2))).containsExactly("OK");

    var elsewhere = List.of(places.getLast(), register("cs3", 1));
    Reserved second =
        (Reserved) apply(new Operation.ReserveChunks(call(1), 8, elsewhere)).valueOrThrow();
    apply(new Operation.DrainServer(new ServerId("cs3"), false));
    assertThat(write(put("/c", second, 0))).containsExactly("STALE_VERSION");
  }

  @Test
  void oneReplicaIsNotEnough() {
    Reserved single =
        (Reserved)
            apply(new Operation.ReserveChunks(call(1), 8, places.subList(0, 1))).valueOrThrow();
    assertThat(write(put("/a", single, 0))).containsExactly("TOO_FEW_SERVERS");
  }

  @Test
  void fencedWriterCannotAttachContent() {
    Close close = createForClose("/a");
    var other =
        (OperationResult.Opened)
            apply(new Operation.OpenForWrite(call(2), new FilePath("/a"), 5, 0, Optional.empty()))
                .valueOrThrow();
    apply(new Operation.EndSessions(TERM, List.of(other.session()), 0));
    assertThat(write(close)).containsExactly("NOT_EMPTY");
    assertThat(stat("/a").chunkCount()).isZero();
  }

  @Test
  void fullHeapRefusesNewFilesButStillCloses() {
    Close close = createForClose("/a");
    assertThat(codes(batch("full", List.of(), create("/b"), close)))
        .containsExactly("NO_SPACE", "OK");
    assertThat(stat("/a").lengthBytes()).isEqualTo(10);
  }

  private Close createForClose(String path) {
    var created = (FilesWritten) apply(batch("", List.of(), create(path))).valueOrThrow();
    return new Close(
        stat(path).id(),
        created.openNumber(),
        content(reserve(1), 0),
        Optional.empty(),
        /* exclusive= */ false,
        Optional.empty());
  }

  private FileStatus stat(String path) {
    return state.stat(new FilePath(path));
  }

  private static Create create(String path) {
    return new Create(new FilePath(path), true, 3, 1 << 20, Durability.REPLICATED, 0644);
  }

  private static Put put(String path, Reserved reserved, int index) {
    return new Put(
        create(path), content(reserved, index), true, Optional.of(42L), PublishOptions.NONE);
  }

  private static Optional<Content> content(Reserved reserved, int index) {
    return Optional.of(new Content(handle(reserved, index), 10, 77));
  }

  private static ChunkHandle handle(Reserved reserved, int index) {
    return new ChunkHandle(reserved.firstChunk() + index);
  }

  private Reserved reserve(int client) {
    return (Reserved) apply(new Operation.ReserveChunks(call(client), 8, places)).valueOrThrow();
  }

  private List<String> write(Change... changes) {
    return codes(batch("", List.of(), changes));
  }

  private List<String> codes(Operation batch) {
    return ((FilesWritten) apply(batch).valueOrThrow())
        .results().stream()
            .map(result -> result instanceof Rejected rejected ? rejected.code().name() : "OK")
            .toList();
  }

  private Operation batch(String noSpace, List<ChunkHandle> released, Change... changes) {
    return new Operation.WriteFiles(
        call(1), new Batch(List.of(changes), released, false), noSpace, 1_000, TERM);
  }

  private ClientCall call(int client) {
    sequence++;
    return new ClientCall(new RequestId(new ClientId(0, client), sequence, sequence, 0), 1_000, 0);
  }

  private Placement register(String name, long incarnation) {
    ServerId server = new ServerId(name);
    DiskId disk = new DiskId(name);
    ServerAddress address = new ServerAddress(name, 1);
    var registered =
        (Registered)
            apply(
                    new Operation.RegisterServer(
                        server,
                        new Endpoints(address, address),
                        "rack",
                        incarnation,
                        incarnation,
                        Lineage.UNKNOWN,
                        "boot",
                        1_000,
                        List.of(disk),
                        0))
                .valueOrThrow();
    return new Placement(server, disk, incarnation, registered.session());
  }

  private OperationResult apply(Operation operation) {
    OperationResult result = state.apply(state.nextOrdinal(1), TERM, operation);
    state.invariant();
    return result;
  }
}
