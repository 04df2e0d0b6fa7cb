package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Small files of every kind. All are synced, so they must also survive a power failure. */
public final class StoredFiles {
  private static final int FILE_BYTES = 2_000;
  private static final int CHUNK_BYTES = 1 << 20;
  private static final FilePath CODED = FilePath.parse("/coded");
  private static final FilePath HOME = FilePath.parse("/home");

  /** A file with the content that was written to {@code source}, which differs in a snapshot. */
  public record Entry(FileId id, FilePath path, FilePath source) {}

  private final SimulatedWorld world;
  private final BulkClient owner;
  private final List<Entry> entries = new ArrayList<>();
  private final List<Entry> open = new ArrayList<>();

  /** Null while it is in use. */
  private @Nullable AsyncEditor idleEditor;

  private int written;

  public StoredFiles(SimulatedWorld world, ClientStack owner) {
    this.world = world;
    this.owner = new BulkClient(owner, world.checks().load);
  }

  public List<Entry> entries() {
    return List.copyOf(entries);
  }

  /** The files that their first writer never closes. */
  public List<Entry> leftOpen() {
    return List.copyOf(open);
  }

  /** Writes a streamed file and a small one below a quota, and takes a snapshot of them. */
  public CompletableFuture<?> addClosedFiles() {
    ClientStack client = owner.stack;
    FilePath streamed = HOME.child("streamed");
    FilePath small = HOME.child("small");
    FilePath copy = SnapshotApi.path(HOME, "first").child(streamed.name());
    Quota quota = new Quota(64L * CHUNK_BYTES, 1_000);
    return client
        .mkdirs(HOME)
        .thenCompose(
            _ -> client.router.change("quota", (master, id) -> master.setQuota(id, HOME, quota)))
        .thenCompose(_ -> write(client, streamed))
        .thenCompose(_ -> owner.put(small, FILE_BYTES))
        .thenCompose(_ -> syncAndAdd(client, small, small))
        .thenCompose(_ -> client.createSnapshot(HOME, "first"))
        .thenCompose(_ -> syncAndAdd(client, copy, streamed));
  }

  public CompletableFuture<?> scheduleSnapshots(SnapshotSchedule schedule) {
    return owner.stack.router.change(
        "schedule", (master, id) -> master.setSnapshotSchedule(id, HOME, Optional.of(schedule)));
  }

  /** Writes enough files for one stripe, which the master then forms in the background. */
  public CompletableFuture<?> addCodedFiles(ErasureScheme scheme) {
    ClientStack client = owner.stack;
    var policy = Optional.of(new ErasurePolicy(scheme, 0, 1));
    return BulkClient.repeat(scheme.data(), 1, i -> write(client, CODED.child("file" + i)))
        .thenCompose(_ -> client.setErasurePolicy(CODED, policy));
  }

  /** Leaves one file open for appending, and another for overwriting. */
  public CompletableFuture<?> addOpenFiles() {
    ClientStack client = owner.stack;
    FilePath log = FilePath.parse("/log");
    FilePath database = FilePath.parse("/database");
    return owner
        .create(log, CHUNK_BYTES)
        .thenCompose(file -> file.append(BulkClient.content(log, 0, FILE_BYTES)))
        .thenCompose(_ -> syncAndAdd(client, log, log))
        .thenAccept(open::add)
        .thenCompose(_ -> write(client, database))
        .thenAccept(open::add)
        .thenCompose(_ -> client.openEditor(database))
        .thenCompose(editor -> overwrite(editor).thenRun(() -> idleEditor = editor));
  }

  /** Begins another overwrite of the open file, unless the last one has not succeeded. */
  public void keepWriting() {
    AsyncEditor editor = idleEditor;
    if (editor != null && owner.stack.process.isAlive()) {
      idleEditor = null;
      Futures.ignore(overwrite(editor).thenRun(() -> idleEditor = editor));
    }
  }

  /** Opens a file, overwrites a part and closes it. */
  public CompletableFuture<?> edit(ClientStack client, Entry file) {
    return client.edit(file.path(), StoredFiles::overwrite);
  }

  /** Writes the bytes that the file has already, so that its readers know what to expect. */
  private static CompletableFuture<?> overwrite(AsyncEditor editor) {
    return editor
        .write(0, BulkClient.content(editor.path(), 0, FILE_BYTES / 4))
        .thenCompose(_ -> editor.sync());
  }

  public CompletableFuture<Entry> writeNewFile(ClientStack client) {
    return write(client, FilePath.parse("/new" + written++));
  }

  /** The file must stay readable there. */
  public CompletableFuture<?> moveToTrash(ClientStack client, Entry file) {
    return client.router.change(
        "delete", (master, id) -> master.delete(id, file.path(), false, false));
  }

  public CompletableFuture<?> read(ClientStack client, Entry file) {
    return client
        .readAll(file.id(), file.path())
        .thenAccept(found -> {
          if (!found.equals(BulkClient.content(file.source(), 0, FILE_BYTES))) {
            client.violated(
                "I8", file.path() + " has wrong content of " + found.remaining() + " bytes");
          }
        });
  }

  private CompletableFuture<Entry> write(ClientStack client, FilePath path) {
    return new BulkClient(client, world.checks().load)
        .writeFile(path, FILE_BYTES, CHUNK_BYTES, FILE_BYTES)
        .thenCompose(_ -> syncAndAdd(client, path, path));
  }

  private CompletableFuture<Entry> syncAndAdd(ClientStack client, FilePath path, FilePath source) {
    return client
        .router
        .ask("stat", master -> master.stat(path))
        .thenCompose(file ->
            new FileSync(client.edges, client.router, ClientStack.TIMEOUT_NANOS, file)
                .sync(Optional.empty())
                .thenApply(_ -> {
                  entries.add(new Entry(file.id(), path, source));
                  return entries.getLast();
                }));
  }
}
