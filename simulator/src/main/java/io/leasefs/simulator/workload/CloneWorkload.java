package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One client that overwrites, appends to, truncates and deletes its own files while they share
 * chunks with snapshots and with each other. After a failed step the state of its directory is in
 * doubt, so it continues in a new one.
 */
public final class CloneWorkload extends SteppedWorkload {
  static final FilePath ROOT = new FilePath("/cloned");

  private static final int STEPS = 9;
  private static final int CELLS = 3;
  private static final int ALTERNATING_WRITES = 5;

  /** Long enough for the replicas of a freed chunk to be deleted. */
  private static final long MAX_STALL_NANOS = 3_000_000_000L;

  private final SimulatedWorld world;
  private final SnapshotRules rules;
  private final CellVersions cells;
  private final Copies copies;
  private final List<FileStatus> files = new ArrayList<>();
  private final List<SnapshotRules.Copy> snapshots = new ArrayList<>();
  private FilePath directory = ROOT;
  private boolean inDoubt;

  public CloneWorkload(
      SimulatedWorld world, ClientStack client, SnapshotRules rules, Random random) {
    super(SnapshotRules.NAME, client, random, STEPS, Set.of());
    this.world = world;
    this.rules = rules;
    this.cells = rules.cells;
    this.copies = new Copies(client, rules);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    directory = ROOT.child(newName());
    files.clear();
    snapshots.clear();
    return watched(client.mkdirs(directory).thenCompose(_ -> put()).thenCompose(_ -> put()));
  }

  @Override
  protected CompletableFuture<?> step() {
    if (inDoubt) {
      return prepare();
    }
    FileStatus file = pick(files);
    return watched(
        switch (random.nextInt(snapshots.isEmpty() ? 12 : 15)) {
          case 0, 1 ->
              CompletableFuture.allOf(alternateWrites(), shortPause().thenCompose(_ -> snapshot()));
          case 2, 3 -> cloneAndWrite(file);
          case 4 -> client.edit(file.path(), editor -> overwrite(editor, anyIndex(file)));
          case 5, 6 -> snapshot().thenCompose(_ -> truncate(file));
          case 7, 8 -> append(file);
          case 9 -> writeWithStaleLayout(file);
          case 10, 11 -> snapshot().thenCompose(_ -> replace(file));
          case 12 -> restore(pick(snapshots));
          default -> readAndDelete(snapshots.remove(random.nextInt(snapshots.size())));
        });
  }

  private CompletableFuture<?> watched(CompletableFuture<?> step) {
    return step.thenCompose(_ -> copies.readWritable(pick(files)))
        .whenComplete((_, failure) -> {
          inDoubt = failure != null;
          if (failure != null) {
            client.gaveUpOpening(Futures.failureOf(failure));
          }
        });
  }

  private CompletableFuture<?> put() {
    ByteBuffer content = cells.newContent(CELLS);
    var create = client.smallFile(directory.child(newName()));
    return smallFiles
        .put(create, content.duplicate(), false, Optional.empty())
        .thenAccept(file -> add(file, content));
  }

  private void add(FileStatus file, ByteBuffer content) {
    cells.add(file.id(), content);
    files.add(file);
  }

  private CompletableFuture<?> replace(FileStatus file) {
    files.remove(file);
    return client.deleteTree(file.path()).thenCompose(_ -> put());
  }

  private CompletableFuture<?> snapshot() {
    return copies.snapshot(directory, newName()).thenAccept(snapshots::add);
  }

  private CompletableFuture<?> readAndDelete(SnapshotRules.Copy snapshot) {
    return copies.read(snapshot.files()).thenCompose(_ -> copies.delete(snapshot));
  }

  /** Writes to both files, so that the second write finds a chunk that is no longer shared. */
  private CompletableFuture<?> cloneAndWrite(FileStatus source) {
    return copies
        .writableClone(source.path(), directory.child(newName()))
        .thenCompose(clone -> {
          add(clone, cells.content(source.id()));
          int index = anyIndex(source);
          List<FileStatus> both = new ArrayList<>(List.of(source, clone));
          Collections.shuffle(both, random);
          return client
              .edit(both.getFirst().path(), editor -> overwrite(editor, index))
              .thenCompose(
                  _ -> client.edit(both.getLast().path(), editor -> overwrite(editor, index)));
        });
  }

  /** A snapshot that is not one instant has a write but lacks the previous one. */
  private CompletableFuture<?> alternateWrites() {
    return client.edit(
        files.getFirst().path(),
        first ->
            client.edit(
                files.getLast().path(), last -> alternate(first, last, ALTERNATING_WRITES)));
  }

  private CompletableFuture<?> alternate(AsyncEditor next, AsyncEditor other, int writes) {
    return writes == 0
        ? CompletableFuture.completedFuture(true)
        : overwrite(next, random.nextInt(cells.length(next.file()) + 1))
            .thenCompose(_ -> alternate(other, next, writes - 1));
  }

  /**
   * One editor learns late which chunk to write to. By then another editor has replaced that chunk
   * with a copy, and the snapshot that shared it is gone.
   */
  private CompletableFuture<?> writeWithStaleLayout(FileStatus file) {
    if (cells.length(file.id()) < 2) {
      return append(file);
    }
    HeldLayout held = new HeldLayout();
    return new ClientStack(
            world, client.process, held.watch(world.clientNetwork(client.process)), client.process)
        .edit(
            file.path(),
            editor -> {
              CompletableFuture<?> late = overwrite(editor, 0);
              return CompletableFuture.allOf(
                  late,
                  CompletableFuture.anyOf(held.arrived(), late)
                      .thenCompose(_ -> copies.snapshot(directory, newName()))
                      .thenCompose(snapshot ->
                          client
                              .edit(file.path(), other -> overwrite(other, 1))
                              .thenCompose(_ -> copies.delete(snapshot)))
                      .thenCompose(_ -> pause(MAX_STALL_NANOS))
                      .whenComplete((_, _) -> held.release()));
            });
  }

  /** Appends before and after a snapshot, with one appender. */
  private CompletableFuture<?> append(FileStatus file) {
    return client
        .openFiles
        .openForWrite(file.path(), 0)
        .thenCompose(appender ->
            ClientStack.andFinally(
                appendCell(appender)
                    .thenCompose(_ -> CompletableFuture.allOf(snapshot(), appendCell(appender)))
                    .thenCompose(_ -> appendCell(appender)),
                _ -> appender.close(Optional.empty(), false)));
  }

  private CompletableFuture<?> appendCell(AsyncAppender appender) {
    FileId file = appender.status().id();
    CellVersions.Edit change = cells.write(file, cells.length(file));
    return appender.append(change.bytes()).thenRun(change::acknowledged);
  }

  private CompletableFuture<?> overwrite(AsyncEditor editor, int index) {
    CellVersions.Edit change = cells.write(editor.file(), index);
    return editor
        .write((long) index * CellVersions.CELL_BYTES, change.bytes())
        .thenRun(change::acknowledged);
  }

  private CompletableFuture<?> truncate(FileStatus file) {
    int length = anyIndex(file);
    return client.edit(
        file.path(),
        editor -> {
          CellVersions.Edit change = cells.truncate(file.id(), length);
          return editor
              .truncate((long) length * CellVersions.CELL_BYTES)
              .thenRun(change::acknowledged);
        });
  }

  /** The restored files are new, and must begin with the content of the snapshot's. */
  private CompletableFuture<?> restore(SnapshotRules.Copy snapshot) {
    FilePath restored = directory;
    String name = snapshot.target.name();
    return copies
        .read(snapshot.files())
        .thenCompose(_ ->
            client.router.change(
                "restore " + name, (master, id) -> master.restoreSnapshot(id, restored, name)))
        .thenCompose(_ -> client.router.ask("list", master -> master.list(restored, "", 1_000)))
        .thenAccept(entries -> adopt(entries, snapshot.files()));
  }

  private void adopt(List<FileStatus> restored, List<FileStatus> saved) {
    if (!names(restored).equals(names(saved))) {
      rules.violated(directory + " is restored as " + names(restored) + ", not " + names(saved));
      return;
    }
    files.clear();
    for (int i = 0; i < restored.size(); i++) {
      add(restored.get(i), rules.contentOf(saved.get(i)));
    }
  }

  private static List<String> names(List<FileStatus> files) {
    return files.stream().map(file -> file.path().name()).toList();
  }

  private int anyIndex(FileStatus file) {
    return random.nextInt(Math.max(1, cells.length(file.id())));
  }

  private CompletableFuture<?> shortPause() {
    return pause(40 * client.swarm.wireNanos());
  }
}
