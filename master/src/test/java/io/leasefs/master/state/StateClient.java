package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.access.FileAccess;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Applies one user's operations to a state. Each returns "OK" or the name of its error code. */
final class StateClient {
  static final int CHUNK = 1 << 20;

  final MetadataState state;
  final List<Placement> places;
  final Optional<Identity> identity;

  /** The time of its batches. */
  long wallMillis;

  /** Whether the state's invariant is checked after each operation. */
  boolean checksEachStep = true;

  long term = 1;

  private long sequence;

  private StateClient(MetadataState state, List<Placement> places, Identity identity) {
    this.state = state;
    this.places = places;
    this.identity = Optional.of(identity);
  }

  /** The administrator of a new state with one chunkserver. */
  static StateClient admin() {
    MetadataState state = new MetadataState();
    ServerId server = new ServerId("cs1");
    DiskId disk = new DiskId("disk");
    ServerAddress address = new ServerAddress("cs1", 1);
    Operation register =
        new Operation.RegisterServer(
            server,
            new Endpoints(address, address),
            "rack",
            1,
            1,
            Lineage.UNKNOWN,
            "boot",
            1_000,
            List.of(disk),
            0);
    var registered = (OperationResult.Registered) state.apply(1, 1, register).valueOrThrow();
    return new StateClient(
        state,
        List.of(new Placement(server, disk, 1, registered.session())),
        new Identity("admin", Role.ADMIN));
  }

  /** The same, at a feature level. */
  static StateClient adminAt(int level) {
    StateClient admin = admin().withCurrentRules();
    admin.raiseLevel(level);
    return admin;
  }

  void raiseLevel(int level) {
    ok(run(_ -> new Operation.RaiseFeatureLevel(new FeatureLevel(level))));
  }

  /** The state after a checkpoint has been written and read. */
  MetadataState reloaded() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    return Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
  }

  StateClient user(String name, String... groups) {
    return new StateClient(state, places, new Identity(name, Role.USER, List.of(groups)));
  }

  FileAccess access() {
    return state.access(identity);
  }

  FileStatus stat(String path) {
    return state.stat(path(path));
  }

  String mkdir(String path, int mode) {
    return run(
        call -> new Operation.ChangePath(call, path(path), new PathChange.Mkdir(true, mode), 0));
  }

  String create(String path, int mode, boolean withChunk) {
    return run(call ->
        new Operation.CreateFile(
            call,
            path(path),
            true,
            1,
            CHUNK,
            Durability.REPLICATED,
            mode,
            Optional.empty(),
            withChunk ? places : List.of(),
            0,
            term));
  }

  String put(String path, int mode, int length) {
    return write(
        new SmallFiles.Put(
            newFile(path, mode), content(length), true, Optional.empty(), PublishOptions.NONE));
  }

  String overwrite(String path) {
    return write(newFile(path, 0644).asExclusive(true));
  }

  String open(String path) {
    return run(call -> new Operation.OpenForWrite(call, path(path), 0, 0, Optional.empty()));
  }

  /** Closes a file whose opening has ended, adding this much content. */
  String closeLate(FileId file, int length) {
    return write(
        new SmallFiles.Close(
            file, 1, content(length), Optional.empty(), /* exclusive= */ false, Optional.empty()));
  }

  String rename(String from, String to) {
    return run(call ->
        new Operation.ChangePath(call, path(from), new PathChange.Rename(path(to), true), 0));
  }

  String concat(String target, String source) {
    return run(call -> new Operation.Concat(call, path(target), List.of(path(source)), 0, true));
  }

  String delete(String path) {
    return run(call ->
        new Operation.ChangePath(call, path(path), new PathChange.Delete(true, false, false), 0));
  }

  String restore(String path) {
    return run(call -> new Operation.ChangePath(call, path(path), new PathChange.Restore(), 0));
  }

  String chmod(String path, int mode) {
    return run(call ->
        new Operation.ChangePath(
            call,
            path(path),
            new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty()),
            0));
  }

  String chown(String path, String owner, String group) {
    return run(call ->
        new Operation.ChangePath(
            call, path(path), new PathChange.SetOwner(Optional.of(owner), Optional.of(group)), 0));
  }

  String setQuota(String path, long bytes, long files) {
    return run(call ->
        new Operation.ChangePath(
            call, path(path), new PathChange.SetQuota(new Quota(bytes, files)), 0));
  }

  /** Logs the call with which a leader of this release upgrades the rules. */
  StateClient withCurrentRules() {
    ok(
        run(call ->
            new Operation.ChangePath(
                new ClientCall(call.id(), 1_000, term, identity, true, true),
                FilePath.ROOT,
                new PathChange.Mkdir(true, 0755),
                0)));
    return this;
  }

  String snapshot(String directory, String name) {
    return copy(CopyTree.Kind.SNAPSHOT, directory, directory + "/.snapshot/" + name);
  }

  String copy(CopyTree.Kind kind, String source, String target) {
    return run(call -> new CopyTree(call, kind, path(source), path(target), Integer.MAX_VALUE, 0));
  }

  String change(String path, PathChange change) {
    return run(call -> new Operation.ChangePath(call, path(path), change, 0));
  }

  String run(Function<ClientCall, Operation> operation) {
    return code(apply(operation));
  }

  static FilePath path(String text) {
    return new FilePath(text);
  }

  private static SmallFiles.Create newFile(String path, int mode) {
    return new SmallFiles.Create(path(path), true, 1, CHUNK, Durability.REPLICATED, mode);
  }

  private Optional<SmallFiles.Content> content(int length) {
    if (length == 0) {
      return Optional.empty();
    }
    var reserved =
        (OperationResult.Reserved)
            apply(call -> new Operation.ReserveChunks(call, 1, places)).valueOrThrow();
    return Optional.of(new SmallFiles.Content(new ChunkHandle(reserved.firstChunk()), length, 0));
  }

  private String write(SmallFiles.Change change) {
    return batch(change).getFirst();
  }

  /** Returns the outcome of each change, and of each member of a group. */
  List<String> batch(SmallFiles.Change... changes) {
    return batch(SmallFiles.Batch.of(List.of(changes)));
  }

  List<String> batch(SmallFiles.Batch batch) {
    var written =
        (OperationResult.FilesWritten)
            apply(call -> new Operation.WriteFiles(call, batch, "", wallMillis, term))
                .valueOrThrow();
    return written.results().stream().map(StateClient::code).toList();
  }

  OperationResult apply(Function<ClientCall, Operation> operation) {
    sequence++;
    RequestId id =
        new RequestId(
            new ClientId(0, identity.orElseThrow().name().hashCode()), sequence, sequence, 0);
    OperationResult result =
        state.apply(
            state.nextOrdinal(1),
            term,
            operation.apply(new ClientCall(id, 1_000, term, identity, false, false)));
    if (checksEachStep) {
      state.invariant();
    }
    return result;
  }

  private static String code(OperationResult result) {
    return result instanceof OperationResult.Rejected rejected ? rejected.code().name() : "OK";
  }

  static void ok(String... results) {
    assertThat(results).containsOnly("OK");
  }
}
