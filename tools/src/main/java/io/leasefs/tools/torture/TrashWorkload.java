package io.leasefs.tools.torture;

import io.leasefs.client.History;
import io.leasefs.tools.torture.Operation.IfExists;
import java.util.List;

/** Deletes, replaces, restores and purges. No other workload may empty the shared trash. */
final class TrashWorkload implements Workload {
  private static final int FILE_BYTES = 512 << 10;

  private final RestoreSteps restores;

  TrashWorkload(RestoreSteps restores) {
    this.restores = restores;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("trash-restore", this::deleteAndRestore),
        new Step("put-replace", this::replace),
        new Step("trash-purge", this::purge),
        new Step("trash-restore-entry", this::restoreEntry),
        new Step("trash-purge-entry", this::purgeEntry),
        new Step("restore-at", restores::restoreAt),
        new Step("restore-tree", restores::undoRemoval));
  }

  private void deleteAndRestore(CheckedDirectory directory) throws InterruptedException {
    String name = directory.newFile(FILE_BYTES);
    directory.delete(name, false);
    directory.verify();
    restore(directory, name);
  }

  private void replace(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    directory.put(new Operation.Put(name, directory.randomContent(FILE_BYTES), IfExists.TRASH));
    restore(directory, name);
  }

  private void purge(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    directory.delete(name, false);
    directory.change(new Operation.EmptyTrash(), () -> directory.client().emptyTrash(0));
    restore(directory, name);
  }

  private void restoreEntry(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    String path = directory.path(name);
    directory.delete(name, false);
    directory.change(
        new Operation.Restore(name),
        () -> {
          var problems = directory.client().history().planUndelete(path, path).apply();
          Violation.unless(problems.isEmpty(), "the restore is not exact: " + problems);
        });
  }

  private void purgeEntry(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    directory.delete(name, false);
    History history = directory.client().history();
    directory.change(
        new Operation.PurgeEntry(name), () -> history.purge(history.trash(directory.path(name))));
    restore(directory, name);
  }

  private static void restore(CheckedDirectory directory, String name) {
    directory.change(
        new Operation.Restore(name), () -> directory.client().restore(directory.path(name)));
  }
}
