package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;
import static io.leasefs.tools.torture.SharedFiles.anyContent;
import static io.leasefs.tools.torture.SharedFiles.anyFile;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.s3.protocol.Tags;
import io.leasefs.tools.torture.Operation.IfExists;
import io.leasefs.tools.torture.Workload.Step;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The steps that use the S3 gateway. */
final class S3Steps {
  private static final int MIN_PART_BYTES = 5 * MIB;
  private static final Duration EXPIRY_LIMIT = Duration.ofMinutes(3);
  private static final Tags EXPIRING = Tags.ofHeader("expire=now");
  private static final String LIFECYCLE =
      """
      <LifecycleConfiguration><Rule><ID>torture</ID><Status>Enabled</Status>
      <Filter><And><Prefix>expiring/</Prefix><Tag><Key>expire</Key><Value>now</Value></Tag></And></Filter>
      <Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>\
      """;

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
        new Step("s3-list", this::list),
        new Step("s3-delete-if", this::deleteIfMatch),
        new Step("s3-tags", this::tag),
        new Step("s3-expire", this::expire),
        new Step("s3-delete-batch", this::deleteBatch));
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
        new Operation.Put(name, content, ifExists),
        () -> s3.put(directory.path(name), content, ifExists != IfExists.FAIL));
  }

  /** The object is shortened afterwards, because every later step reads it several times. */
  private void putInParts(CheckedDirectory directory) throws InterruptedException {
    String name = directory.newName();
    Content first = Content.random(directory.random(), MIN_PART_BYTES);
    Content last = anyContent(directory);
    directory.change(
        new Operation.Put(name, first.write(first.length(), last), IfExists.DELETE),
        () -> s3.putInParts(directory.path(name), List.of(first, last)));
    directory.verify();
    int length = directory.random().nextInt(MIB);
    directory.change(
        new Operation.Truncate(name, length),
        () -> directory.client().truncate(directory.path(name), length));
  }

  private void copy(CheckedDirectory directory) {
    String source = anyFile(directory);
    String target = directory.newName();
    directory.change(
        new Operation.Clone(source, target),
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
    directory.change(new Operation.Delete(name, true), () -> s3.delete(directory.path(name)));
  }

  /** The new object is too large for a pack, but the gateway still stores it in one piece. */
  private void deleteBatch(CheckedDirectory directory) throws InterruptedException {
    List<String> names = List.of(anyFile(directory), directory.newName());
    int length = directory.random().nextInt(SmallFiles.MAX_FILE_BYTES, SmallFiles.MAX_PUT_BYTES);
    Content content = Content.random(directory.random(), length + 1);
    directory.change(
        new Operation.Put(names.getLast(), content, IfExists.DELETE),
        () -> s3.put(directory.path(names.getLast()), content, true));
    directory.verify();
    Map<String, LeaseFsException> errors =
        s3.deleteAll(names.stream().map(directory::path).toList());
    directory.recordIndependent(
        names.stream()
            .map(name ->
                new Reply(
                    new Operation.Delete(name, true),
                    Optional.ofNullable(errors.get(directory.path(name)))))
            .toList());
  }

  private void deleteIfMatch(CheckedDirectory directory) {
    String name = anyFile(directory);
    String path = directory.path(name);
    String stale = s3.etag(path);
    // A new length gives a new ETag.
    Content content = Content.random(directory.random(), directory.length(name) % MIB + 1);
    directory.change(
        new Operation.Put(name, content, IfExists.DELETE), () -> s3.put(path, content, true));
    directory.expectRefusal(
        "a delete of " + name + " with an old ETag",
        ErrorCode.ALREADY_EXISTS,
        () -> s3.deleteIfMatch(path, stale));
    String current = s3.etag(path);
    directory.change(new Operation.Delete(name, true), () -> s3.deleteIfMatch(path, current));
  }

  /** The file is new, so that no earlier request can still change it. */
  private void tag(CheckedDirectory directory) {
    String path = directory.path(directory.newFile(1 << 10));
    Tags tags = Tags.ofHeader("number=" + directory.random().nextInt());
    s3.setTags(path, tags);
    Tags read = s3.tags(path);
    Violation.unless(read.equals(tags), path + " has " + read + " instead of " + tags);
  }

  /**
   * Replaces an expired object while the gateway may be deleting it. The objects lie outside the
   * model's directory, since they can disappear after an abandoned step.
   */
  private void expire(CheckedDirectory directory) throws InterruptedException {
    String bucket = directory.root().substring(0, directory.root().indexOf('/', 1));
    String prefix = bucket + "/expiring/" + Long.toHexString(directory.random().nextLong());
    String replaced = prefix + "-a";
    String expired = prefix + "-b";
    Content newer = directory.randomContent(1 << 10);
    s3.putTagged(replaced, Content.EMPTY, EXPIRING);
    s3.configure(bucket, "lifecycle", LIFECYCLE);
    s3.put(replaced, newer, true);
    s3.putTagged(expired, Content.EMPTY, EXPIRING);
    Violation.unless(
        Waiting.until(EXPIRY_LIMIT, () -> find(expired).isEmpty()),
        expired + " has not expired within " + EXPIRY_LIMIT.toSeconds() + " s");
    Violation.unless(
        find(replaced).equals(Optional.of(newer)),
        replaced + " was lost to the expiry of an older object");
    s3.delete(replaced);
  }

  private Optional<Content> find(String path) {
    return Tolerated.get(() -> s3.read(path), ErrorCode.NOT_FOUND);
  }

  private void list(CheckedDirectory directory) throws InterruptedException {
    put(directory, directory.newName(), IfExists.FAIL);
    put(directory, directory.newName(), IfExists.FAIL);
    directory.verifyThrough(s3);
  }
}
