package io.leasefs.tools.torture;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.tools.torture.Operation.IfExists;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Uses extended attributes, times, symbolic links and conditional puts. */
final class AttributeWorkload implements Workload {
  private static final int FILE_BYTES = 32 << 10;
  private static final int VALUE_BYTES = 200;

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("xattr", this::setAndRemove),
        new Step("set-time", this::setTimeWhileOpen),
        new Step("symlink", this::link),
        new Step("conditional-put", this::putIfUnchanged));
  }

  private void setAndRemove(CheckedDirectory directory) throws IOException {
    String name = directory.newFile(FILE_BYTES);
    setXattr(directory, name, "user.kept");
    setXattr(directory, name, "user.removed");
    var _ = directory.snapshot();
    setXattr(directory, name, "user.kept");
    directory.overwrite(name, FILE_BYTES);
    removeXattr(directory, name, "user.removed");
    removeXattr(directory, name, "user.removed");
  }

  /** The master seals the writer's chunk for this. The writer must be able to go on. */
  private void setTimeWhileOpen(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    String path = directory.path(name);
    LeaseFs client = directory.client();
    try (FileWriter writer = client.append(path)) {
      directory.append(name, writer, directory.randomContent(FILE_BYTES));
      var _ = client.setTimes(path, new ExactTimes(Optional.empty(), Optional.of(Instant.EPOCH)));
      directory.append(name, writer, directory.randomContent(FILE_BYTES));
      Violation.unless(
          !client.stat(path).details().timeSetSinceWrite(),
          name + " keeps a time that was set before its last write");
    }
  }

  private static void setXattr(CheckedDirectory directory, String name, String key) {
    byte[] value = randomValue(directory);
    directory.change(
        new Operation.SetXattrs(name, Xattrs.NONE.with(key, value)),
        () -> directory.client().setXattr(directory.path(name), key, value));
  }

  private static void removeXattr(CheckedDirectory directory, String name, String key) {
    directory.change(
        new Operation.RemoveXattr(name, key),
        () -> directory.client().removeXattr(directory.path(name), key));
  }

  private void link(CheckedDirectory directory) {
    String name = directory.newName();
    String moved = directory.newSubdirectoryName();
    createLink(directory, name);
    createLink(directory, name);
    directory.rename(name, moved);
  }

  private static void createLink(CheckedDirectory directory, String name) {
    String target = "../" + directory.newName();
    directory.change(
        new Operation.Put(name, Content.link(target), IfExists.FAIL),
        () -> directory.client().createSymlink(directory.path(name), target));
  }

  /** Only the first put that names a version succeeds, and none after an overwrite. */
  private void putIfUnchanged(CheckedDirectory directory) throws IOException {
    String name = directory.newFile(FILE_BYTES);
    FileStatus first = directory.client().stat(directory.path(name));
    Xattrs tag = Xattrs.NONE.with("user.tag", randomValue(directory));
    Operation.Put put =
        new Operation.Put(
            name, directory.randomContent(FILE_BYTES).withXattrs(tag), IfExists.DELETE);
    directory.change(put, ifUnchanged(directory, put, first));
    directory.expectRefusal(
        "second put", ErrorCode.ALREADY_EXISTS, ifUnchanged(directory, put, first));
    FileStatus second = directory.client().stat(directory.path(name));
    directory.overwrite(name, 1);
    directory.expectRefusal(
        "put after an overwrite", ErrorCode.ALREADY_EXISTS, ifUnchanged(directory, put, second));
  }

  private static CheckedDirectory.Request ifUnchanged(
      CheckedDirectory directory, Operation.Put put, FileStatus expected) {
    PublishOptions options =
        PublishOptions.NONE
            .ifUnchanged(expected)
            .withSkipTrash(true)
            .withXattrs(put.content().xattrs());
    return () -> directory.upload(directory.client(), put, options);
  }

  private static byte[] randomValue(CheckedDirectory directory) {
    byte[] value = new byte[directory.random().nextInt(VALUE_BYTES)];
    directory.random().nextBytes(value);
    return value;
  }
}
