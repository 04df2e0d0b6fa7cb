package io.leasefs.master.state;

import static io.leasefs.master.state.StateClient.ok;
import static io.leasefs.master.state.StateClient.path;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.Operation.CopyTree.Kind;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.inode.FileEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares shared snapshots with full copies of their sources, under random changes. */
class SnapshotModelTest {
  private static final int MAX_ENTRIES = 50;
  private static final int MAX_SNAPSHOTS = 7;

  /** What a copy must keep of one entry, its change time, and the id that it has itself. */
  private record Entry(String content, long changedMillis, long id, boolean directory) {}

  /** By relative path, the entries of the source at the time and those of the snapshot. */
  private record Taken(FileId directory, Map<String, Entry> source, Map<String, Entry> copy) {}

  private final StateClient admin = StateClient.admin();
  private final MetadataState state = admin.state;
  private final Map<FileId, Taken> taken = new LinkedHashMap<>();
  private final Map<Long, FileId> snapshotOfId = new HashMap<>();
  private final Random random = new Random();
  private long copies;

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("seeds", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void snapshotsEqualTheirSourcesAndFreeEverything(int seed) throws IOException {
    random.setSeed(seed);
    ok(admin.run(_ -> new Operation.RaiseFeatureLevel(FeatureLevel.NEWEST)));
    ok(admin.mkdir("/a/b/c", 0755), admin.mkdir("/b", 0755));
    for (int round = 0; round < 20; round++) {
      byte[] before = content(state.snapshot());
      StateSnapshot running = state.snapshot();
      for (int step = 0; step < 20; step++) {
        step();
      }
      assertThat(content(running)).isEqualTo(before);
      MetadataState loaded = reloaded();
      taken.forEach((root, one) -> check(loaded, root, one));
      taken.forEach((root, one) -> check(state, root, one));
      checkComparisons();
    }
    assertThat(snapshotOfId).isNotEmpty();
    List.copyOf(taken.keySet()).forEach(this::deleteSnapshot);
    state.list(FilePath.ROOT, "", 100).forEach(one -> ok(admin.delete(one.path().text())));
    ok(admin.run(_ -> new Operation.EmptyTrash(Optional.empty(), Long.MAX_VALUE)));
    while (state.hasLeftovers() || !state.purgeable(1).isEmpty()) {
      purge(100);
    }
    assertThat(state.chunkCount()).isZero();
    assertThat(state.inodeCount()).isEqualTo(1);
  }

  // ---------------------------------------------------------------- changes

  private void step() {
    admin.wallMillis++;
    Map<String, Entry> all = read(state, FilePath.ROOT);
    List<String> directories = new ArrayList<>(List.of(""));
    all.keySet().stream().filter(one -> all.get(one).directory).forEach(directories::add);
    String fresh = pick(directories) + "/" + (char) ('a' + random.nextInt(4));
    String any = all.isEmpty() ? fresh : pick(List.copyOf(all.keySet()));
    switch (all.size() > MAX_ENTRIES ? random.nextInt(4) : random.nextInt(30)) {
      case 0 -> change(any, new PathChange.Delete(true, random.nextBoolean(), false));
      case 1 -> purge(1 + random.nextInt(20));
      case 2 -> anySnapshot().ifPresent(this::deleteSnapshot);
      case 3, 4, 5, 6 -> change(any, new PathChange.Rename(path(fresh), true));
      case 7, 8, 9 -> {
        if (!state.snapshots().hasStagedCopy()) { // A paused batch would throw.
          admin.put(fresh, 0644, random.nextInt(9));
        }
      }
      case 10, 11, 12 -> change(fresh, new PathChange.Mkdir(false, 0755));
      case 13, 14, 15 -> change(fresh, new PathChange.CreateLink(path(any)));
      case 16 -> change(any, new PathChange.Exchange(path(fresh)));
      case 17 -> admin.chmod(any, random.nextInt(0777));
      case 18 -> admin.concat(any, fresh);
      case 19 -> admin.create(fresh + "/" + FilePath.HIDDEN_PREFIX + "put", 0644, false);
      case 20 ->
          state.trash(Optional.empty()).stream()
              .limit(1)
              .forEach(one -> admin.restore(one.path().text()));
      case 21 -> admin.run(_ -> new Operation.EmptyTrash(Optional.empty(), admin.wallMillis - 20));
      case 22 -> anySnapshot().ifPresent(root -> copyOut(root, path(fresh)));
      case 23 -> admin.copy(Kind.CLONE, any, fresh);
      case 24 -> snapshot(path("/" + pick(directories).replaceFirst("/", "")));
      default -> snapshot(anySnapshot().map(this::directoryOf).orElse(path("/a")));
    }
  }

  private void change(String path, PathChange change) {
    admin.run(call -> new Operation.ChangePath(call, path(path), change, admin.wallMillis));
  }

  private void purge(int limit) {
    ok(admin.run(_ -> new Operation.PurgeFiles(state.purgeable(limit))));
  }

  private void snapshot(FilePath directory) {
    FilePath target = SnapshotApi.path(directory, "s" + copies);
    if (copy(Kind.SNAPSHOT, directory, target)) {
      FileId root = state.lookUp(target);
      Taken one = new Taken(state.lookUp(directory), read(state, directory), read(state, target));
      assertThat(contents(one.copy)).isEqualTo(contents(one.source));
      one.copy.forEach((name, entry) ->
          assertThat(entry.changedMillis).isEqualTo(one.source.get(name).changedMillis));
      for (Entry entry : one.copy.values()) {
        assertThat(snapshotOfId.computeIfAbsent(entry.id, _ -> root)).isEqualTo(root);
      }
      taken.put(root, one);
    }
    if (taken.size() > MAX_SNAPSHOTS) {
      anySnapshot().ifPresent(this::deleteSnapshot);
    }
  }

  /** Restores a snapshot, or clones one of its entries. */
  private void copyOut(FileId root, FilePath fresh) {
    List<String> entries = List.copyOf(taken.get(root).copy.keySet());
    boolean restore = entries.isEmpty() || random.nextBoolean();
    FilePath source = path(pathOf(root) + (restore ? "" : pick(entries)));
    FilePath target = restore ? directoryOf(root) : fresh;
    long now = admin.wallMillis;
    if (copy(restore ? Kind.RESTORE : Kind.CLONE_PRESERVING, source, target)
        && state.stat(source).isDirectory()) {
      assertThat(contents(read(state, target))).isEqualTo(contents(read(state, source)));
      assertThat(read(state, target).values()).allMatch(entry -> entry.changedMillis == now);
    }
  }

  /** Copies at once or in slices, between which other things happen. It may give up. */
  private boolean copy(Kind kind, FilePath source, FilePath target) {
    var call = new Operation.ClientCall(new RequestId(new ClientId(9, ++copies), 1, 1, 0), 1000, 0);
    int slice = random.nextBoolean() ? 1000 : 1 + random.nextInt(3);
    CopyTree copy = new CopyTree(call, kind, source, target, slice, admin.wallMillis);
    boolean staging = slice < 1000 && !state.snapshots().hasStagedCopy();
    for (int left = random.nextInt(12); staging && left > 0; left--) {
      if (admin.apply(_ -> new Operation.StageCopy(copy)) instanceof OperationResult.Applied
          && state.snapshots().hasStagedCopy()
          && random.nextInt(4) == 0) {
        step();
      }
    }
    boolean done = admin.run(_ -> copy).equals("OK");
    if (staging) {
      ok(admin.run(_ -> new Operation.DropStagedCopy()));
    }
    return done;
  }

  private void deleteSnapshot(FileId root) {
    ok(admin.run(call -> new Operation.DeleteSnapshot(call, pathOf(root), 0)));
    for (Entry entry : taken.remove(root).copy.values()) {
      assertThat(state.stat(new FileId(entry.id))).isEmpty();
    }
  }

  // ---------------------------------------------------------------- checks

  private void check(MetadataState in, FileId root, Taken expected) {
    FilePath top = pathOf(root);
    assertThat(read(in, top)).isEqualTo(expected.copy);
    expected.copy.forEach((name, entry) -> {
      List<FilePath> names = in.paths(new FileId(entry.id));
      FileStatus status = in.stat(FilePath.ofId(new FileId(entry.id)));
      assertThat(names)
          .contains(path(top + name), status.path())
          .hasSize(entry.directory ? 1 : status.details().links());
    });
  }

  /** A snapshot and the reported differences must give any other state of its directory. */
  private void checkComparisons() {
    taken.forEach((from, before) -> {
      FilePath directory = directoryOf(from);
      assertThat(rebuild(from, directory, "", "")).isEqualTo(read(state, directory));
      taken.forEach((to, after) -> {
        if (after.directory.equals(before.directory)) {
          assertThat(rebuild(from, pathOf(to), "", "")).isEqualTo(after.source);
        }
      });
    });
  }

  /** The entries below {@code at}, from those below {@code was} and the differences. */
  private Map<String, Entry> rebuild(FileId from, FilePath to, String was, String at) {
    Map<String, Entry> tree = new TreeMap<>();
    Map<String, Entry> before = taken.get(from).source;
    before.keySet().stream()
        .filter(name -> name.startsWith(was + "/"))
        .forEach(name -> tree.put(at + name.substring(was.length()), before.get(name)));
    FilePath directory = directoryOf(from);
    DirectoryComparison page =
        state
            .snapshots()
            .compare(
                admin.access(),
                directory,
                pathOf(from).name(),
                to.equals(directory) ? Optional.empty() : Optional.of(to.name()),
                at.replaceFirst("/", ""),
                "");
    for (DirectoryComparison.Pair pair : page.pairs()) {
      String name = at + "/" + pair.name();
      assertThat(pair.before().map(DirectoryComparison.Side::origin))
          .isEqualTo(Optional.ofNullable(tree.remove(name)).map(Entry::id));
      tree.keySet().removeIf(below -> below.startsWith(name + "/"));
      for (DirectoryComparison.Side side : pair.after().stream().toList()) {
        tree.put(name, entry(state, side.status(), side.origin()));
        Optional<String> earlier =
            side.counterpart().map(one -> relative(pathOf(from), one.path()));
        assertThat(earlier.map(before::get).map(Entry::id))
            .isEqualTo(
                before.values().stream()
                    .map(Entry::id)
                    .filter(id -> id == side.origin())
                    .findAny());
        if (side.status().isDirectory()) {
          tree.putAll(rebuild(from, to, earlier.orElse("nowhere"), name));
        }
      }
    }
    return tree;
  }

  private static Map<String, Entry> read(MetadataState in, FilePath top) {
    Map<String, Entry> tree = new TreeMap<>();
    List<FileStatus> todo = new ArrayList<>(in.list(top, "", 100));
    while (!todo.isEmpty()) {
      FileStatus status = todo.removeLast();
      tree.put(relative(top, status.path()), entry(in, status, status.id().value()));
      if (status.isDirectory()) {
        todo.addAll(in.list(status.path(), "", 100));
      }
    }
    return tree;
  }

  private static Entry entry(MetadataState in, FileStatus status, long id) {
    List<Object> content =
        List.of(
            status.mode(),
            status.lengthBytes(),
            status.chunkCount(),
            status.modifiedMillis(),
            in.file(status.id()).map(FileEntry::chunks));
    return new Entry(
        content.toString(), status.details().changedMillis(), id, status.isDirectory());
  }

  /** Replaces each id by the first name that has it, which shows the hard links. */
  private static Map<String, String> contents(Map<String, Entry> tree) {
    Map<Long, String> firstNames = new HashMap<>();
    Map<String, String> contents = new TreeMap<>();
    tree.forEach((name, one) ->
        contents.put(name, one.content + firstNames.computeIfAbsent(one.id, _ -> name)));
    return contents;
  }

  private MetadataState reloaded() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(out.toByteArray()));
    loaded.invariant();
    assertThat(content(loaded.snapshot())).isEqualTo(content(state.snapshot()));
    return loaded;
  }

  private static byte[] content(StateSnapshot checkpoint) {
    try (checkpoint) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      for (byte[] piece = checkpoint.next(); piece.length > 0; piece = checkpoint.next()) {
        out.writeBytes(piece);
      }
      return out.toByteArray();
    }
  }

  private static String relative(FilePath top, FilePath path) {
    return path.text().substring(top.isRoot() ? 0 : top.text().length());
  }

  private FilePath pathOf(FileId id) {
    return state.path(id).orElseThrow();
  }

  private FilePath directoryOf(FileId snapshot) {
    return pathOf(snapshot).parent().parent();
  }

  private Optional<FileId> anySnapshot() {
    return taken.isEmpty() ? Optional.empty() : Optional.of(pick(List.copyOf(taken.keySet())));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
