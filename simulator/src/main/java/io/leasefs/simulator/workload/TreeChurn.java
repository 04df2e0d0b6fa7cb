package io.leasefs.simulator.workload;

import static io.leasefs.simulator.runtime.SplitMixRandom.pick;
import static io.leasefs.simulator.runtime.SplitMixRandom.randomBytes;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.Resize;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.Xattrs;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Makes random changes of every kind below a directory. It uses few names, so that renames form
 * chains and cycles, and that files and directories replace each other. Many changes are refused.
 */
public final class TreeChurn {
  private static final List<String> NAMES = List.of("a", "b", "c", "d");

  /** Files are also moved and linked between the root and this directory. */
  private static final FilePath OUTSIDE = new FilePath("/outside");

  private static final int MAX_ENTRIES = 20;
  private static final int MAX_FILE_BYTES = 3 * PlainClient.CHUNK_BYTES;

  private final SimulatedWorld world;
  private final PlainClient client;
  private final FilePath root;
  private final Random random;

  /** What both directories held as the step began, according to a master. */
  private List<FileStatus> entries = List.of();

  public TreeChurn(SimulatedWorld world, PlainClient client, FilePath root, Random random) {
    this.world = world;
    this.client = client;
    this.root = root;
    this.random = random;
  }

  /** Attempts one change. */
  public CompletableFuture<?> step() {
    entries =
        world.read(view ->
            Stream.of(root, OUTSIDE).flatMap(top -> Trees.below(view, top).stream()).toList());
    List<FileStatus> files = entries.stream().filter(Trees::isFile).toList();
    if (files.isEmpty()) {
      return client
          .mkdirs(OUTSIDE)
          .thenCompose(_ -> client.mkdirs(root))
          .thenCompose(_ -> client.put(anyName(), newBytes()));
    }
    FileStatus file = pick(random, files);
    FilePath any = pick(random, entries).path();
    return switch (entries.size() > MAX_ENTRIES ? 0 : random.nextInt(20)) {
      case 0 -> change(any, new PathChange.Delete(true, random.nextBoolean(), false));
      case 1, 2 -> change(anyName(), new PathChange.Mkdir(false, 0750));
      case 3, 4 -> client.put(anyName(), newBytes());
      case 5, 6 -> change(any, anyRename());
      case 7 -> change(any, new PathChange.Whiteout(anyRename(), Optional.empty()));
      case 8 -> change(any, new PathChange.Exchange(pick(random, entries).path()));
      case 9, 10 -> change(anyName(), new PathChange.CreateLink(file.path()));
      case 11 -> change(anyName(), new PathChange.CreateSymlink(pick(random, NAMES)));
      case 12 -> change(anyName(), new PathChange.Restore());
      case 13 -> clone(any, anyName());
      case 14, 15 -> change(any, anyAttribute());
      default -> client.editAsMount(file.path(), open -> edit(open, file));
    };
  }

  private CompletableFuture<?> change(FilePath path, PathChange change) {
    note(path + " " + change);
    return client.change(path, change);
  }

  private CompletableFuture<?> clone(FilePath source, FilePath target) {
    note(source + " is cloned to " + target);
    return client.cloneTree(source, target, SnapshotApi.CloneMode.PRESERVE);
  }

  private PathChange anyRename() {
    return new PathChange.Rename(anyName(), RenameMode.OVERWRITE);
  }

  private PathChange anyAttribute() {
    String name = pick(random, NAMES);
    int value = random.nextInt(8);
    return switch (random.nextInt(5)) {
      case 0 ->
          new PathChange.SetAttributes(
              Optional.empty(), Optional.of(0700 + value), Optional.empty());
      case 1 -> new PathChange.SetOwner(Optional.of(name), Optional.of(pick(random, NAMES)));
      case 2 ->
          new PathChange.SetXattr(Xattrs.NONE.with("user." + name, new byte[value]), true, true);
      case 3 -> new PathChange.RemoveXattr("user." + name);
      default ->
          new PathChange.SetTimes(
              new ExactTimes(Optional.empty(), Optional.of(Instant.ofEpochSecond(1, value))));
    };
  }

  private CompletableFuture<?> edit(Descriptor open, FileStatus file) {
    long within = random.nextLong(file.lengthBytes() + 1);
    long anywhere = random.nextInt(MAX_FILE_BYTES);
    note(file.path() + " is edited");
    return switch (random.nextInt(12)) {
      case 0, 1 -> open.write(Descriptor.APPEND, newBytes());
      case 2 -> open.write(Descriptor.APPEND, randomBytes(random, SmallFiles.MAX_FILE_BYTES + 1));
      case 3, 4 -> open.resize(within, Resize.EXACTLY);
      case 5 -> open.resize(anywhere, Resize.EXACTLY);
      case 6 -> open.write(anywhere, newBytes());
      case 7 ->
          open.freeChunks(
              new HoleChange.Punch(random.nextBoolean() ? 0 : within, file.lengthBytes()));
      default -> open.write(within, newBytes());
    };
  }

  /** A name in an existing directory, which may be taken. */
  private FilePath anyName() {
    List<FilePath> directories = new ArrayList<>(List.of(root));
    entries.stream().filter(FileStatus::isDirectory).forEach(one -> directories.add(one.path()));
    return (random.nextInt(10) == 0 ? OUTSIDE : pick(random, directories))
        .child(pick(random, NAMES));
  }

  /** Half have the same length, so that only the content tells them apart. */
  private ByteBuffer newBytes() {
    return randomBytes(random, random.nextBoolean() ? 100 : random.nextInt(5_000));
  }

  private void note(String change) {
    Host host = client.process.host();
    host.loop().remember(() -> "CHURN " + host + " " + change);
  }
}
