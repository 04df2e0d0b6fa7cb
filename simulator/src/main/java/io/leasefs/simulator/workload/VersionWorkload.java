package io.leasefs.simulator.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.Swarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One client that removes and replaces its own small files, and restores, copies and purges their
 * versions in the trash. After a failed step the state of its directory is in doubt, so it
 * continues in a new one.
 */
public final class VersionWorkload extends SteppedWorkload {
  private static final String NAME = "VERSIONS";
  private static final int STEPS = 16;
  private static final FilePath ROOT = new FilePath("/versions");
  private static final List<String> NAMES = List.of("a", "b");

  private record File(FileId id, FilePath path, String content) {}

  private record Entry(long ordinal, File file, boolean mayVanish) {}

  /** A step of the wall clock can be longer than the trash keeps an entry. */
  private final boolean mayExpire;

  private final Map<String, File> present = new TreeMap<>();

  /** The files that may be in the trash, and whether each is expendable and so may be missing. */
  private final Map<FileId, Boolean> removed = new TreeMap<>();

  private final Map<FileId, File> files = new TreeMap<>();
  private FilePath directory = ROOT;
  private boolean inDoubt;

  public VersionWorkload(ClientStack client, Random random) {
    super(NAME, client, random, STEPS, Set.of());
    this.mayExpire = client.swarm.faults().contains(Swarm.Fault.WALL_STEP);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    directory = ROOT.child(newName());
    present.clear();
    removed.clear();
    files.clear();
    FilePath path = anyPath();
    return watched(
        client.mkdirs(directory).thenCompose(_ -> put(path)).thenCompose(_ -> put(path)));
  }

  @Override
  protected CompletableFuture<?> step() {
    return inDoubt ? prepare() : watched(trash().thenCompose(this::act).thenCompose(_ -> read()));
  }

  private CompletableFuture<?> watched(CompletableFuture<?> step) {
    return step.whenComplete((_, failure) -> inDoubt = failure != null);
  }

  private CompletableFuture<?> act(List<Entry> trash) {
    FilePath path = anyPath();
    return switch (random.nextInt(trash.isEmpty() ? 3 : 9)) {
      case 0 -> put(path);
      case 1, 2 -> present.containsKey(path.name()) ? remove(path) : put(path);
      case 3, 4 -> restore(pick(trash));
      case 5, 6 -> copy(pick(trash), path);
      case 7 -> purge(pick(trash));
      default -> copy(trash.getFirst(), path).thenCompose(_ -> purge(trash.getFirst()));
    };
  }

  private CompletableFuture<?> put(FilePath path) {
    String content = newName().repeat(1 + random.nextInt(20));
    return smallFiles
        .put(client.smallFile(path), UTF_8.encode(content), true, Optional.empty())
        .thenAccept(status -> add(new File(status.id(), path, content)));
  }

  private CompletableFuture<?> remove(FilePath path) {
    boolean asMount = random.nextBoolean();
    PathChange delete =
        asMount ? DelegationClient.removing(false) : new PathChange.Delete(false, false, false);
    return change(
        path,
        delete,
        false,
        _ -> removed.put(requireNonNull(present.remove(path.name())).id(), asMount));
  }

  private CompletableFuture<?> restore(Entry entry) {
    File file = entry.file();
    CompletableFuture<?> free =
        present.containsKey(file.path().name()) ? remove(file.path()) : Futures.done();
    return free.thenCompose(_ ->
        change(
            file.path(),
            new PathChange.RestoreEntry(entry.ordinal(), random.nextBoolean()),
            entry.mayVanish(),
            _ -> {
              removed.remove(file.id());
              add(file);
            }));
  }

  private CompletableFuture<?> copy(Entry entry, FilePath target) {
    File file = entry.file();
    return change(
        target,
        new PathChange.CopyVersion(entry.ordinal(), file.path(), true, random.nextBoolean()),
        entry.mayVanish(),
        status -> add(new File(status.id(), target, file.content())));
  }

  private CompletableFuture<?> purge(Entry entry) {
    return change(
        entry.file().path(),
        new PathChange.PurgeEntry(entry.ordinal()),
        entry.mayVanish(),
        _ -> removed.remove(entry.file().id()));
  }

  private void add(File file) {
    files.put(file.id(), file);
    File replaced = present.put(file.path().name(), file);
    if (replaced != null) {
      removed.put(replaced.id(), false);
    }
  }

  private CompletableFuture<?> change(
      FilePath path, PathChange change, boolean mayVanish, Consumer<FileStatus> applied) {
    var batch = new SmallFiles.Batch(List.of(change.at(path)), List.of(), false);
    return client
        .router
        .writeFiles("change " + path, batch)
        .thenAccept(result -> {
          SmallFiles.Outcome outcome = result.outcomes().getFirst();
          if (outcome instanceof SmallFiles.Succeeded done) {
            loop.reached(NAME + " " + change.getClass().getSimpleName());
            applied.accept(done.status());
          } else if (outcome instanceof SmallFiles.Failed failure
              && !(mayVanish && failure.code() == ErrorCode.NOT_FOUND)) {
            throw failure.toException();
          }
        });
  }

  /** Lists the directory's trash entries, and compares them with the model. */
  private CompletableFuture<List<Entry>> trash() {
    return list("", new ArrayList<>())
        .thenApply(items -> {
          Map<FileId, Boolean> missing = new TreeMap<>(removed);
          List<Entry> entries = new ArrayList<>();
          for (Versions.Item item : items) {
            FileId id = item.node().orElseThrow().status().id();
            File file = files.get(id);
            Boolean expendable = missing.remove(id);
            if (file == null || expendable == null || !file.path().equals(item.store().root())) {
              client.violated(NAME, "the trash should not have " + item);
            } else {
              entries.add(new Entry(item.store().entry(), file, expendable || mayExpire));
            }
          }
          if (!mayExpire && missing.containsValue(false)) {
            client.violated(NAME, "the trash of " + directory + " lacks " + missing.keySet());
          }
          return entries;
        });
  }

  private CompletableFuture<List<Versions.Item>> list(String cursor, List<Versions.Item> items) {
    var query = new Versions.Query(Versions.Listing.TRASH_BELOW, directory, 0, cursor);
    return client
        .router
        .ask("versions of " + directory, master -> master.listVersions(query))
        .thenCompose(page -> {
          items.addAll(page.items());
          return page.next()
              .map(next -> list(next, items))
              .orElseGet(() -> CompletableFuture.completedFuture(items));
        });
  }

  private CompletableFuture<?> read() {
    return Futures.forAll(present.values(), this::read);
  }

  private CompletableFuture<?> read(File file) {
    return client
        .stat(file.path())
        .thenCompose(status ->
            client
                .readAll(status.id(), file.path())
                .thenAccept(bytes -> check(file, status, UTF_8.decode(bytes).toString())));
  }

  private void check(File file, FileStatus status, String content) {
    loop.evaluated(NAME);
    if (!file.equals(new File(status.id(), file.path(), content))) {
      client.violated(NAME, "expected " + file + ", but " + status.id() + " has " + content);
    }
  }

  private FilePath anyPath() {
    return directory.child(pick(NAMES));
  }
}
