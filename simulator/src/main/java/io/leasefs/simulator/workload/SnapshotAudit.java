package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.simulator.rules.ClusterView;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The checks of snapshots and clones at the end of a run, when nothing is written any more. */
public final class SnapshotAudit {
  private static final long RETRY_NANOS = 200_000_000;

  private final SimulatedWorld world;
  private final SnapshotRules rules;
  private final ClientStack client;
  private final Copies copies;

  public SnapshotAudit(SimulatedWorld world, SnapshotRules rules, ClientStack client) {
    this.world = world;
    this.rules = rules;
    this.client = client;
    this.copies = new Copies(client, rules);
  }

  /** Begins to remove the schedule of the root, if there is one. */
  public static void endSchedule(SimulatedWorld world, ClientStack client) {
    if (world.read(Copies::hasSchedule)) {
      Futures.ignore(Copies.unschedule(client));
    }
  }

  /** Reads every file of every copy and of the {@link CloneWorkload}s, until that succeeds. */
  public void read(Runnable done) {
    List<CompletableFuture<?>> reads = new ArrayList<>();
    if (world.read(Copies::hasSchedule)) {
      reads.add(Copies.unschedule(client));
    }
    // Concurrently, because there may be hundreds of files and a round trip may take 0.1 s.
    rules
        .kept()
        .forEach(copy -> copy.files().forEach(file -> reads.add(copies.read(List.of(file)))));
    for (FileStatus file : world.read(view -> Trees.below(view, CloneWorkload.ROOT))) {
      if (!file.isDirectory()) {
        reads.add(copies.readWritable(file));
      }
    }
    Futures.onDone(
        CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new)),
        _ -> done.run(),
        _ -> client.process.after(RETRY_NANOS, () -> read(done)));
  }

  /** Deletes all copies that must still exist, so that their chunks have to be freed. */
  public void deleteCopies(Runnable done) {
    Futures.onDone(Futures.forAll(rules.kept(), this::delete), _ -> done.run(), _ -> {});
  }

  /** Retries until the copy is gone. It may be within another copy that is being deleted. */
  private CompletableFuture<Void> delete(SnapshotRules.Copy copy) {
    return Futures.ignoreErrors(copies.delete(copy), ErrorCode.NOT_FOUND)
        .exceptionallyCompose(
            _ -> client.process.sleep(RETRY_NANOS).thenCompose(_ -> delete(copy)));
  }

  /**
   * I17: describes a chunk that is below the replication goal of a file that has it, or whose
   * references differ from those files. A chunk must be freed with its last reference.
   */
  public static Optional<String> difference(StateView view) {
    for (FileStatus file : Trees.everything(view)) {
      List<ChunkHandle> handles = Trees.chunks(view, file);
      for (int i = 0; i < handles.size(); i++) {
        if (handles.get(i).isHole()) {
          continue;
        }
        ChunkEntry chunk = view.chunk(handles.get(i)).orElse(null);
        String name = "chunk " + handles.get(i) + " of " + file.path();
        var position = new ChunkReference(view.references().storedId(file.id()), i);
        if (chunk == null || !view.references().of(chunk).contains(position)) {
          return Optional.of(name + " lacks that reference: " + chunk);
        }
        if (chunk.isSealed()
            && chunk.active().members().size() < file.replication()
            && view.stripes().of(chunk.handle()).isEmpty()) {
          return Optional.of(name + " is not repaired: " + chunk);
        }
      }
    }
    return ClusterView.chunksIn(view).stream()
        .filter(
            chunk -> !view.references().of(chunk).stream().allMatch(one -> holds(view, one, chunk)))
        .map(chunk -> chunk + " has stale references: " + view.references().of(chunk))
        .findFirst();
  }

  private static boolean holds(StateView view, ChunkReference reference, ChunkEntry chunk) {
    List<ChunkHandle> handles =
        view.file(reference.file()).map(FileEntry::chunks).orElse(List.of());
    return reference.index() < handles.size()
        && handles.get(reference.index()).equals(chunk.handle());
  }
}
