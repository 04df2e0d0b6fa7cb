package io.leasefs.tools.torture;

import com.google.common.collect.Maps;
import io.leasefs.client.AtomicPut;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RestorePlan;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Problem;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Damages a small tree, restores it, and compares it with a copy. The tree lies beside the checked
 * directory, whose model has no subtrees. Nobody may empty the trash during a step.
 */
final class RestoreSteps {
  private static final int FILE_BYTES = 64 << 10;
  private static final List<String> FILES =
      List.of("/edited", "/replaced", "/truncated", "/one", "/other", "/d/kept", "/d/removed");

  private final LeaseFs admin;
  private final Upgrade upgrade;
  private final boolean oneMaster;
  private final long firstTerm;
  private final List<String> trees = new ArrayList<>();

  RestoreSteps(Clients clients, Upgrade upgrade, int masters) {
    this.admin = clients.admin();
    this.upgrade = upgrade;
    this.oneMaster = masters == 1;
    this.firstTerm = term();
  }

  /**
   * The masters' wall clocks differ by hours, so a later leader can pass through a period again. A
   * restore to such a time may be refused, or may name any path as inexact.
   */
  void restoreAt(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String top = newTree(directory);
    Map<String, Content> then = copy(client, top);
    Instant time = Instant.ofEpochMilli(client.mkdir(top + ".time").createdMillis());
    Thread.sleep(2);

    append(directory, top + "/edited");
    put(directory, top + "/replaced");
    client.truncate(top + "/truncated", 0);
    append(directory, top + "/truncated");
    client.exchange(top + "/one", top + "/other");
    client.rename(top + "/d", top + "/renamed", false);
    client.delete(top + "/renamed/removed");
    client.createLink(top + "/d", top + "/renamed/kept");
    put(directory, top + "/renamed/new");

    restore(
        client,
        top,
        then,
        Set.of(top + "/edited"),
        () -> client.history().planAt(top, time, top),
        () -> !oneMaster && term() != firstTerm);
  }

  /** Removes the tree name by name, as a mount does, just after another client removed a file. */
  void undoRemoval(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String top = newTree(directory);
    removeAsAMount(admin, top + "/d/removed");
    Map<String, Content> then = copy(client, top);
    new TreeSet<>(then.keySet()).reversed().forEach(path -> removeAsAMount(client, path));
    restore(
        client, top, then, Set.of(), () -> client.history().planUndelete(top, top), () -> false);
  }

  /** A fault may stop a restore, which must then work when it is run again. */
  private void restore(
      LeaseFs client,
      String top,
      Map<String, Content> then,
      Set<String> inexact,
      Supplier<RestorePlan> plan,
      BooleanSupplier mayBeAmbiguous)
      throws InterruptedException {
    Set<String> named = new TreeSet<>();
    // An attempt with an unknown outcome may have brought the whole directory back.
    Waiting.retryRun(
        () -> {
          named.clear();
          try {
            List<RestorePlan.Problem> problems = plan.get().apply();
            problems.forEach(problem -> named.add(problem.path()));
            if (!inexact.containsAll(named) && !hasEvicted() && !mayBeAmbiguous.getAsBoolean()) {
              throw new LeaseFsException(ErrorCode.TIMED_OUT, "not exact: " + problems);
            }
          } catch (LeaseFsException e) {
            if (e.code() != ErrorCode.NOT_FOUND || !mayBeAmbiguous.getAsBoolean()) {
              throw e;
            }
            named.add(top);
          }
        },
        ErrorCode.ALREADY_EXISTS);
    Map<String, Content> now = Waiting.retry(() -> copy(client, top));
    Predicate<String> unnamed =
        path -> named.stream().noneMatch(above -> (path + "/").startsWith(above + "/"));
    var difference =
        Maps.difference(Maps.filterKeys(then, unnamed::test), Maps.filterKeys(now, unnamed::test));
    Violation.unless(
        difference.areEqual(), "the restore named %s, but is %s".formatted(named, difference));
  }

  private long term() {
    return LeaseFs.join(admin.admin().status()).term();
  }

  /** Full disks can make the master evict what a restore needs. */
  private boolean hasEvicted() {
    return LeaseFs.join(admin.admin().status()).leaderProblems().stream()
        .anyMatch(problem -> problem.kind() == Problem.Kind.TRASH_EVICTED);
  }

  /** Each step has a new path, because a request of an interrupted one can still take effect. */
  private String newTree(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    while (!trees.isEmpty()) {
      CheckedDirectory.deleteTree(admin, trees.getLast());
      trees.removeLast();
    }
    String home = directory.root() + "." + directory.newName();
    trees.add(home);
    String top = home + "/tree";
    LeaseFs client = directory.client();
    client.mkdirs(top + "/d");
    FILES.forEach(name -> put(directory, top + name));
    client.createLink(top + "/link", top + "/d/kept");
    client.createSymlink(top + "/d/symlink", "kept");
    return top;
  }

  private static void removeAsAMount(LeaseFs client, String path) {
    var _ = client.apply(List.of(PathChange.Delete.entryAsMount().at(FilePath.parse(path))));
  }

  private static void put(CheckedDirectory directory, String path) {
    try (AtomicPut upload = directory.client().put(path, directory.options(), true)) {
      try {
        upload.writer().write(directory.randomContent(FILE_BYTES).buffer());
      } catch (LeaseFsException e) {
        throw upload.notPut(e);
      }
      var _ = upload.commit();
    }
  }

  private static void append(CheckedDirectory directory, String path) {
    try (FileWriter writer = directory.client().append(path)) {
      writer.write(directory.randomContent(FILE_BYTES).buffer());
    }
  }

  /** A directory is empty content, which no file of the tree has. */
  private static Map<String, Content> copy(LeaseFs client, String directory) {
    Map<String, Content> copy = new TreeMap<>(Map.of(directory, Content.EMPTY));
    for (FileStatus entry : client.entries(directory)) {
      String path = entry.path().text();
      copy.putAll(
          entry.isDirectory() ? copy(client, path) : Map.of(path, Observer.read(client, entry)));
    }
    return copy;
  }
}
