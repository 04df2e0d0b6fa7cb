package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationResult;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A state with Ann's bucket {@code /b}, which has object lock, and the directory {@code /out}. */
final class LockedBucket {
  static final long NOW = 1_000_000;

  final StateClient admin = StateClient.adminAt(FeatureLevel.NEWEST.number());
  final StateClient ann = admin.user("ann");
  final StateClient bob = admin.user("bob");
  final MetadataState state = admin.state;

  LockedBucket() {
    List.of(admin, ann, bob).forEach(client -> client.wallMillis = NOW);
    ok(admin.mkdir("/out", 0777));
    addBucket("/b", "ann");
  }

  void addBucket(String bucket, String owner) {
    ok(admin.mkdir(bucket, 0777), admin.chown(bucket, owner, owner));
    ok(change(admin, bucket, enableLock(Optional.empty())));
  }

  static PathChange enableLock(Optional<DefaultRetention> defaults) {
    return new PathChange.SetVersioning(
        Optional.of(Versioning.State.ENABLED), true, Optional.of(defaults));
  }

  static Optional<Retention> retention(RetentionMode mode, long seconds) {
    return Optional.of(new Retention(mode, Instant.ofEpochMilli(NOW + 1_000 * seconds)));
  }

  static SmallFiles.Create newFile(String path) {
    return new SmallFiles.Create(
        path(path), true, 1, StateClient.CHUNK, Durability.REPLICATED, 0666);
  }

  static Optional<SmallFiles.Content> content(StateClient client) {
    var reserved =
        (OperationResult.Reserved)
            client
                .apply(call -> new Operation.ReserveChunks(call, 1, client.places))
                .valueOrThrow();
    return Optional.of(new SmallFiles.Content(new ChunkHandle(reserved.firstChunk()), 10, 0));
  }

  static String put(StateClient client, String path, PublishOptions options) {
    var put = new SmallFiles.Put(newFile(path), content(client), true, Optional.empty(), options);
    return outcome(client, call -> batch(call, put));
  }

  static String change(StateClient client, String path, PathChange change) {
    return outcome(client, call -> batch(call, change.at(path(path))));
  }

  static Operation batch(ClientCall call, SmallFiles.Change change) {
    var batch = new SmallFiles.Batch(List.of(change), List.of(), false);
    return new Operation.WriteFiles(call, batch, "", NOW, call.term());
  }

  /** "OK", or else the reason for the rejection, or its code if it has no reason. */
  static String outcome(StateClient client, Function<ClientCall, Operation> operation) {
    OperationResult result = client.apply(operation);
    if (result.isApplied() && result.valueOrThrow() instanceof OperationResult.FilesWritten batch) {
      result = batch.results().getLast();
    }
    return result instanceof OperationResult.Rejected no
        ? (no.reason() == ErrorReason.UNSPECIFIED ? no.code() : no.reason()).name()
        : "OK";
  }

  /** Starts the new locks, and then lets this much time pass on the logged clock. */
  void pass(long millis) {
    for (long step : new long[] {0, millis}) {
      long reading = state.lockClock().millis() + step;
      ok(admin.run(_ -> new Operation.AdvanceLockClock(1, reading, state.lastApplied())));
    }
  }
}
