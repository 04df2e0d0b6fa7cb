package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.MapDifference;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.Snapshots;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Takes, locks, restores and deletes snapshots, and changes files that share chunks. */
final class SnapshotWorkload implements Workload {
  private static final int FILE_BYTES = 2 * MIB;
  private static final int SMALL_FILE_BYTES = 16 << 10;
  private static final Duration LOCK = Duration.ofSeconds(2);

  private final LeaseFs admin;
  private final Upgrade upgrade;

  SnapshotWorkload(Clients clients, Upgrade upgrade) {
    this.admin = clients.admin();
    this.upgrade = upgrade;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("snapshot-append", this::whileAppending),
        new Step("snapshot-overwrite", this::overwriteAndDiff),
        new Step("snapshot-restore", this::deleteAndRestore),
        new Step("snapshot-lock", this::lockAndDelete),
        new Step("clone", this::cloneAndChange),
        new Step("clone-preserving", this::cloneAsAdministrator));
  }

  private void whileAppending(CheckedDirectory directory) {
    String name = directory.newFile(SMALL_FILE_BYTES);
    try (FileWriter writer = directory.client().append(directory.path(name))) {
      directory.append(name, writer, directory.randomContent(MIB / 4));
      var _ = directory.snapshot();
      directory.append(name, writer, directory.randomContent(MIB / 4));
    }
  }

  private void overwriteAndDiff(CheckedDirectory directory)
      throws IOException, InterruptedException {
    String name = directory.newFile(FILE_BYTES);
    String snapshot = directory.snapshot();
    directory.overwrite(name, MIB / 4);
    directory.truncate(name);
    var _ = directory.newFile(SMALL_FILE_BYTES);
    checkDiff(directory, snapshot);
    directory.verify();
    directory.change(
        new Operation.DeleteSnapshot(snapshot),
        () -> directory.client().snapshots().delete(directory.root(), snapshot));
  }

  /** A file whose content is the same may still count as modified, by its time or its chunks. */
  private static void checkDiff(CheckedDirectory directory, String snapshot) {
    Tree tree = directory.expected();
    MapDifference<String, Content> expected =
        Maps.difference(tree.snapshot(snapshot), tree.files());
    SetMultimap<Difference.Kind, String> actual = HashMultimap.create();
    try (Stream<Difference> diff =
        directory.client().snapshots().diff(directory.root(), snapshot)) {
      diff.filter(each -> !each.directory()).forEach(each -> actual.put(each.kind(), each.path()));
    }
    Violation.unless(
        actual.get(Difference.Kind.CREATED).equals(expected.entriesOnlyOnRight().keySet())
            && actual.get(Difference.Kind.DELETED).equals(expected.entriesOnlyOnLeft().keySet())
            && actual
                .get(Difference.Kind.MODIFIED)
                .containsAll(expected.entriesDiffering().keySet()),
        "the diff is " + actual + ", expected " + expected);
  }

  private void deleteAndRestore(CheckedDirectory directory) throws InterruptedException {
    Snapshots snapshots = directory.client().snapshots();
    String name = directory.newFile(MIB / 2);
    String snapshot = directory.snapshot();
    String renamed = directory.newName();
    directory.delete(name, true);
    checkDiff(directory, snapshot);
    directory.change(
        new Operation.RenameSnapshot(snapshot, renamed),
        () -> snapshots.rename(directory.root(), snapshot, renamed));
    String saved = directory.path(SnapshotApi.DIRECTORY_NAME + "/" + renamed + "/" + name);
    directory.expectRefusal(
        "truncate " + saved, ErrorCode.PERMISSION, () -> directory.client().truncate(saved, 0));
    directory.verify();
    directory.change(
        new Operation.RestoreSnapshot(renamed), () -> snapshots.restore(directory.root(), renamed));
  }

  /** An administrator keeps trying to delete a locked snapshot, which must work only afterwards. */
  private void lockAndDelete(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    var _ = directory.newFile(SMALL_FILE_BYTES);
    String snapshot = directory.snapshot();
    long began = System.nanoTime();
    directory.client().snapshots().lock(directory.root(), snapshot, LOCK);
    CheckedDirectory.deleteSnapshot(admin, directory.root(), snapshot);
    Duration lasted = Duration.ofNanos(System.nanoTime() - began);
    Violation.unless(lasted.compareTo(LOCK) >= 0, "a lock of " + LOCK + " ended after " + lasted);
    directory.record(List.of(new Reply(new Operation.DeleteSnapshot(snapshot), Optional.empty())));
  }

  private void cloneAndChange(CheckedDirectory directory) throws IOException, InterruptedException {
    String source =
        directory.newFile(directory.random().nextBoolean() ? FILE_BYTES : SMALL_FILE_BYTES);
    String target = directory.newSubdirectoryName();
    directory.clone(source, target);
    directory.overwrite(target, MIB / 4);
    directory.verify();
    directory.overwrite(source, MIB / 4);
    directory.truncate(target);
    directory.verify();
    directory.delete(directory.random().nextBoolean() ? source : target, true);
  }

  /** The CSI driver copies volumes like this. The owner must still be able to write to the copy. */
  private void cloneAsAdministrator(CheckedDirectory directory)
      throws IOException, InterruptedException {
    upgrade.finish();
    String source = directory.newFile(SMALL_FILE_BYTES);
    String target = directory.newName();
    directory.change(
        new Operation.Clone(source, target),
        () ->
            admin.clone(
                directory.path(source), directory.path(target), SnapshotApi.CloneMode.PRESERVE));
    FileStatus original = admin.stat(directory.path(source));
    FileStatus copy = admin.stat(directory.path(target));
    Violation.unless(
        copy.owner().equals(original.owner()) && copy.modifiedMillis() == original.modifiedMillis(),
        copy + " does not have the owner and time of " + original);
    directory.overwrite(target, SMALL_FILE_BYTES);
  }
}
