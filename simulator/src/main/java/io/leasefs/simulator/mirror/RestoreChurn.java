package io.leasefs.simulator.mirror;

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
import java.nio.ByteBuffer;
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
        new AclEntry(Kind.USER, pick(Users.NAMES), anyRights()),
        new AclEntry(Kind.OWNING_GROUP, anyRights()),
        new AclEntry(Kind.GROUP, pick(Users.NAMES), anyRights()),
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
    StoredTree tree = side.world().state().read(side::churned);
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
    FilePath file = pick(files).path();
    String name = pick(SNAPSHOTS);
    boolean taken =
        side.world().state().read(view -> view.exists(SnapshotApi.path(directory, name)));
    return switch (random.nextInt(12)) {
      case 0 -> create(anyFile());
      case 1 -> snapshot(name);
      case 2, 3, 4 -> taken ? restore(name) : snapshot(name);
      case 5, 6 -> clone(file, anyFile());
      case 7 ->
          changeAccess(file)
              .thenCompose(_ -> write(file, random.nextBoolean() ? 0 : Descriptor.APPEND, 100));
      case 8 -> changeAccess(directory).thenCompose(_ -> client.put(anyFile(), newBytes(100)));
      case 9 -> changeAccess(side.path());
      default -> changeAccess(pick(entries).path());
    };
  }

  /** The file is too large to be sent as a small file. */
  private CompletableFuture<?> create(FilePath file) {
    note(file + " is created");
    return client
        .put(file, newBytes(100))
        .thenCompose(_ -> write(file, Descriptor.APPEND, SmallFiles.MAX_FILE_BYTES));
  }

  private CompletableFuture<?> write(FilePath file, long offset, int bytes) {
    note(file + " is written at " + offset);
    return client.edit(file, open -> open.write(offset, newBytes(bytes)));
  }

  private CompletableFuture<?> snapshot(String name) {
    note("snapshot " + name);
    return client
        .deleteTree(SnapshotApi.path(directory, name))
        .handle((_, _) -> true)
        .thenCompose(_ ->
            client.stack.router.change(
                "snapshot", (master, id) -> master.createSnapshot(id, directory, name)));
  }

  private CompletableFuture<?> restore(String name) {
    note("restores " + name);
    return client
        .stack
        .router
        .change("restore", (master, id) -> master.restoreSnapshot(id, directory, name))
        .thenRun(() -> loop.reached("MIRROR_SOURCE_RESTORES"));
  }

  private CompletableFuture<?> clone(FilePath source, FilePath target) {
    note(source + " is cloned to " + target);
    return client.stack.router.change(
        "clone",
        (master, id) -> master.cloneTree(id, source, target, SnapshotApi.CloneMode.REPLACE));
  }

  private CompletableFuture<?> changeAccess(FilePath path) {
    PathChange change =
        switch (random.nextInt(5)) {
          case 0 ->
              new PathChange.SetOwner(
                  Optional.of(pick(Users.NAMES)), Optional.of(pick(Users.NAMES)));
          case 1, 2 -> anyAcl(side.world().state().read(view -> view.stat(path)));
          default -> anyMode();
        };
    note(path + " " + change);
    return client.change(path, change);
  }

  private FilePath anyFile() {
    return directory.child(pick(FILES));
  }

  private ByteBuffer newBytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void note(String change) {
    loop.remember(() -> "CHURN in " + side + ": " + change);
  }
}
