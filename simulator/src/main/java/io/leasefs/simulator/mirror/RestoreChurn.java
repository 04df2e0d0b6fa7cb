package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;
import static io.leasefs.simulator.runtime.SplitMixRandom.randomBytes;

import io.leasefs.client.file.Descriptor;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.PlainClient;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Restores snapshots of a directory and clones its files, which brings back chunks that the standby
 * has. Also changes who may read the entries, often together with their content.
 */
final class RestoreChurn {
  static final String RESTORED = "/restored";

  /** This directory is in every snapshot, and nobody deletes it. */
  static final String KEPT = RESTORED + "/kept";

  private static final List<String> FILES = List.of("w", "x", "y", "z");
  private static final List<String> SNAPSHOTS = List.of("one", "two");
  private static final int[] RIGHTS = {0, 0, 1, 4, 5, 5};

  private final EventLoop loop;
  private final MirroredDirectory side;
  private final PlainClient client;
  private final Random random;
  private final FilePath directory;

  RestoreChurn(EventLoop loop, MirroredDirectory side, PlainClient client, Random random) {
    this.loop = loop;
    this.side = side;
    this.client = client;
    this.random = random;
    this.directory = side.resolve(RESTORED);
  }

  /** A mode that lets the owner do everything. */
  private PathChange anyMode() {
    int mode = 0700 | anyRights() << 3 | anyRights();
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }

  /** Replaces the access entries or, less often, the default entries. Some changes remove them. */
  private PathChange anyAcl(FileStatus entry) {
    Optional<List<AclEntry>> entries =
        Optional.of(random.nextInt(4) == 0 ? List.of() : anyEntries());
    return entry.isDirectory() && random.nextInt(3) == 0
        ? new PathChange.SetAcl(Optional.empty(), entries)
        : new PathChange.SetAcl(entries, Optional.empty());
  }

  private List<AclEntry> anyEntries() {
    return List.of(
        new AclEntry(Kind.OWNER, FileMode.ALL),
        new AclEntry(Kind.USER, pick(random, Users.NAMES), anyRights()),
        new AclEntry(Kind.OWNING_GROUP, anyRights()),
        new AclEntry(Kind.GROUP, pick(random, Users.NAMES), anyRights()),
        new AclEntry(Kind.MASK, anyMask()),
        new AclEntry(Kind.OTHER, anyRights()));
  }

  /** The union of two draws, so that most masks leave some rights in force. */
  private int anyMask() {
    int first = anyRights();
    return first | anyRights();
  }

  private int anyRights() {
    return RIGHTS[random.nextInt(RIGHTS.length)];
  }

  /** Attempts one change, or two that belong together. */
  CompletableFuture<?> step() {
    StoredTree tree = side.world().read(side::churned);
    if (tree.find(KEPT).isEmpty()) {
      return client.mkdirs(side.resolve(KEPT));
    }
    List<FileStatus> entries =
        tree.entries().values().stream().map(StoredTree.Entry::status).toList();
    List<FileStatus> files =
        entries.stream()
            .filter(one -> one.path().isWithin(directory) && one.chunkCount() > 0)
            .toList();
    if (files.stream().noneMatch(one -> one.lengthBytes() > SmallFiles.MAX_FILE_BYTES)) {
      return create(anyFile());
    }
    FilePath file = pick(random, files).path();
    String name = pick(random, SNAPSHOTS);
    boolean taken = side.world().read(view -> view.exists(SnapshotApi.path(directory, name)));
    return switch (random.nextInt(12)) {
      case 0 -> create(anyFile());
      case 1 -> snapshot(name);
      case 2, 3, 4 -> taken ? restore(name) : snapshot(name);
      case 5, 6 -> clone(file, anyFile());
      case 7 ->
          changeAccess(file)
              .thenCompose(_ -> write(file, random.nextBoolean() ? 0 : Descriptor.APPEND, 100));
      case 8 ->
          changeAccess(directory).thenCompose(_ -> client.put(anyFile(), randomBytes(random, 100)));
      case 9 -> changeAccess(side.path());
      default -> changeAccess(pick(random, entries).path());
    };
  }

  /** The file is too large to be sent as a small file. */
  private CompletableFuture<?> create(FilePath file) {
    note(file + " is created");
    return client
        .put(file, randomBytes(random, 100))
        .thenCompose(_ -> write(file, Descriptor.APPEND, SmallFiles.MAX_FILE_BYTES));
  }

  private CompletableFuture<?> write(FilePath file, long offset, int bytes) {
    note(file + " is written at " + offset);
    return client.editAsMount(file, open -> open.write(offset, randomBytes(random, bytes)));
  }

  private CompletableFuture<?> snapshot(String name) {
    note("snapshot " + name);
    return client
        .deleteTree(SnapshotApi.path(directory, name))
        .handle((_, _) -> true)
        .thenCompose(_ -> client.createSnapshot(directory, name));
  }

  private CompletableFuture<?> restore(String name) {
    note("restores " + name);
    return client
        .router
        .change("restore", (master, id) -> master.restoreSnapshot(id, directory, name))
        .thenRun(() -> loop.reached("MIRROR_SOURCE_RESTORES"));
  }

  private CompletableFuture<?> clone(FilePath source, FilePath target) {
    note(source + " is cloned to " + target);
    return client.cloneTree(source, target, SnapshotApi.CloneMode.REPLACE);
  }

  private CompletableFuture<?> changeAccess(FilePath path) {
    PathChange change =
        switch (random.nextInt(5)) {
          case 0 ->
              new PathChange.SetOwner(
                  Optional.of(pick(random, Users.NAMES)), Optional.of(pick(random, Users.NAMES)));
          case 1, 2 -> anyAcl(side.world().read(view -> view.stat(path)));
          default -> anyMode();
        };
    note(path + " " + change);
    return client.change(path, change);
  }

  private FilePath anyFile() {
    return directory.child(pick(random, FILES));
  }

  private void note(String change) {
    loop.remember(() -> "CHURN in " + side + ": " + change);
  }
}
