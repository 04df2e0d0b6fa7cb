package io.leasefs.tools.torture;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.tools.torture.Operation.IfExists;
import java.time.Duration;
import java.util.List;

/** Uses files by their ids, as a mount does: after a rename, and held after their deletion. */
final class FileIdWorkload implements Workload {
  private static final int FILE_BYTES = 16 << 10;

  /** How long a deleted file is kept, so that faults and garbage collection occur meanwhile. */
  private static final Duration KEEP = Duration.ofSeconds(2);

  @Override
  public List<Step> steps() {
    return List.of(new Step("by-id", this::changeById), new Step("held-file", this::readHeldFile));
  }

  private void changeById(CheckedDirectory directory) {
    LeaseFs client = directory.client();
    String original = directory.newFile(FILE_BYTES);
    String file = pathOf(idOf(directory, original));
    String leaf = directory.newName();
    String name = Tree.SUBDIRECTORY + "/" + leaf;
    String target = pathOf(idOf(directory, Tree.SUBDIRECTORY)) + "/" + leaf;
    directory.change(
        new Operation.Rename(original, name, IfExists.FAIL),
        () -> client.rename(file, target, false));
    // The id must not follow the old name to another file.
    directory.put(new Operation.Put(original, directory.randomContent(FILE_BYTES), IfExists.FAIL));

    try (FileWriter writer = client.append(file, 0)) {
      directory.append(name, writer, directory.randomContent(FILE_BYTES));
    }
    int length = directory.random().nextInt(directory.length(name) + 1);
    directory.change(new Operation.Truncate(name, length), () -> client.truncate(file, length));
    checkBytes(client, file, directory.content(name));
    byte[] value = {1};
    directory.change(
        new Operation.SetXattrs(name, Xattrs.NONE.with("user.id", value)),
        () -> client.setXattr(file, "user.id", value));
  }

  private void readHeldFile(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String name = directory.newFile(FILE_BYTES);
    Content content = directory.content(name);
    FileId id = idOf(directory, name);
    try {
      client.hold(id);
      if (directory.random().nextBoolean()) {
        directory.delete(name, true);
      } else {
        replacePermanently(directory, name);
      }
      Thread.sleep(KEEP);
      checkBytes(client, pathOf(id), content);
    } finally {
      Waiting.retryRun(() -> client.release(id));
    }
    Violation.unless(
        client.find(pathOf(id)).isEmpty(), "the deleted file " + name + " outlasts its hold");
  }

  private static void replacePermanently(CheckedDirectory directory, String name) {
    Operation.Put put =
        new Operation.Put(name, directory.randomContent(FILE_BYTES), IfExists.DELETE);
    directory.change(
        put,
        () -> directory.upload(directory.client(), put, PublishOptions.NONE.withSkipTrash(true)));
  }

  private static void checkBytes(LeaseFs client, String path, Content expected) {
    Content actual = Observer.readBytes(client, path);
    Violation.unless(actual.equals(expected), path + " has " + actual + ", expected " + expected);
  }

  private static FileId idOf(CheckedDirectory directory, String name) {
    return directory.client().stat(directory.path(name)).id();
  }

  private static String pathOf(FileId id) {
    return FilePath.ofId(id).text();
  }
}
