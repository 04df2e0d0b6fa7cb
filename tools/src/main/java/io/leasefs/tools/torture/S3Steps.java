package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;
import static io.leasefs.tools.torture.SharedFiles.anyContent;
import static io.leasefs.tools.torture.SharedFiles.anyFile;

import io.leasefs.tools.torture.Change.IfExists;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.util.List;

/** The steps that use the S3 gateway. */
final class S3Steps {
  private static final int MIN_PART_BYTES = 5 * MIB;

  private final S3Interface s3;

  S3Steps(S3Interface s3) {
    this.s3 = s3;
  }

  List<Step> steps() {
    return List.of(
        new Step("s3-put", this::put),
        new Step("s3-multipart", this::putInParts),
        new Step("s3-copy", this::copy),
        new Step("s3-get", this::get),
        new Step("s3-delete", this::delete),
        new Step("s3-list", this::list));
  }

  private void put(CheckedDirectory directory) {
    String name = anyFile(directory);
    put(directory, name, IfExists.FAIL);
    put(directory, name, IfExists.DELETE);
  }

  private void put(CheckedDirectory directory, String name, IfExists ifExists) {
    // The gateway may close the connection if it refuses a large body before reading it.
    Content content =
        ifExists == IfExists.FAIL ? directory.randomContent(1 << 10) : anyContent(directory);
    directory.change(
        new Change.Put(name, content, ifExists),
        () -> s3.put(directory.path(name), content, ifExists != IfExists.FAIL));
  }

  /** The object is shortened afterwards, because every later step reads it several times. */
  private void putInParts(CheckedDirectory directory) throws InterruptedException {
    String name = directory.newName();
    Content first = Content.random(directory.random(), MIN_PART_BYTES);
    Content last = anyContent(directory);
    directory.change(
        new Change.Put(name, first.write(first.length(), last), IfExists.DELETE),
        () -> s3.putInParts(directory.path(name), List.of(first, last)));
    directory.verify();
    int length = directory.random().nextInt(MIB);
    directory.change(
        new Change.Truncate(name, length),
        () -> directory.client().truncate(directory.path(name), length));
  }

  private void copy(CheckedDirectory directory) {
    String source = anyFile(directory);
    String target = directory.newName();
    directory.change(
        new Change.Clone(source, target),
        () -> s3.copy(directory.path(source), directory.path(target)));
  }

  private void get(CheckedDirectory directory) throws IOException {
    String name = anyFile(directory);
    directory.checkRead(name, s3.read(directory.path(name)));
    SharedFiles.overwriteWithClient(directory, name);
    int offset = directory.random().nextInt(directory.length(name));
    Content range = s3.readFrom(directory.path(name), offset);
    directory.checkRead(name, directory.content(name).truncate(offset).write(offset, range));
  }

  private void delete(CheckedDirectory directory) {
    String name = anyFile(directory);
    directory.change(new Change.Delete(name, true), () -> s3.delete(directory.path(name)));
  }

  private void list(CheckedDirectory directory) throws InterruptedException {
    put(directory, directory.newName(), IfExists.FAIL);
    put(directory, directory.newName(), IfExists.FAIL);
    directory.verifyThrough(s3);
  }
}
