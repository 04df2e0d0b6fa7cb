package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.tools.bench.Parallel;
import io.leasefs.tools.torture.Operation.IfExists;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;

/** Three clients publish under one name with the same condition, so that only one may succeed. */
final class PublishRaceWorkload implements Workload {
  static final String NAME = "publish-races";
  private static final int SMALL_BYTES = 8 << 10;

  /** Half of the races have a put of up to this size, which may need several chunks. */
  private static final int LARGE_BYTES = 3 * MIB / 2;

  private final LeaseFs second;
  private final LeaseFs third;

  PublishRaceWorkload(Clients clients) {
    this.second = clients.user(NAME);
    this.third = clients.user(NAME);
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("create-race", this::createIfAbsent),
        new Step("replace-race", this::replaceIfUnchanged));
  }

  private void createIfAbsent(CheckedDirectory directory) throws IOException, InterruptedException {
    String name = directory.newName();
    Operation.Put one =
        new Operation.Put(name, directory.randomContent(SMALL_BYTES), IfExists.FAIL);
    Operation.Put two = new Operation.Put(name, anyContent(directory), IfExists.FAIL);
    String source = directory.newFile(SMALL_BYTES);
    directory.record(
        Parallel.together(
            List.of(
                () -> directory.sendPut(directory.client(), one),
                () -> directory.sendPut(second, two),
                () -> directory.sendRename(third, source, name))));
  }

  /** Each candidate has an attribute that the old file lacks, so the model tells them apart. */
  private void replaceIfUnchanged(CheckedDirectory directory)
      throws IOException, InterruptedException {
    String name = directory.newFile(SMALL_BYTES);
    Xattrs tag = Xattrs.NONE.with("user.replaced", new byte[] {1});
    String source = directory.newFile(SMALL_BYTES);
    directory.change(
        new Operation.SetXattrs(source, tag),
        () -> third.setXattr(directory.path(source), "user.replaced", new byte[] {1}));
    PublishOptions options =
        PublishOptions.NONE
            .ifUnchanged(directory.client().stat(directory.path(name)))
            .withSkipTrash(true)
            .withXattrs(tag);
    Operation rename =
        new Operation.IfUnchanged(
            name, directory.content(name), new Operation.Rename(source, name, IfExists.DELETE));
    directory.record(
        Parallel.together(
            List.of(
                put(directory, directory.client(), name, anyContent(directory), options),
                put(directory, second, name, directory.randomContent(SMALL_BYTES), options),
                () ->
                    CheckedDirectory.send(
                        rename,
                        () ->
                            third.rename(
                                directory.path(source), directory.path(name), true, options)))));
  }

  private static Callable<Reply> put(
      CheckedDirectory directory,
      LeaseFs sender,
      String name,
      Content content,
      PublishOptions options) {
    Operation.Put put =
        new Operation.Put(name, content.withXattrs(options.xattrs()), IfExists.DELETE);
    Operation change = new Operation.IfUnchanged(name, directory.content(name), put);
    return () -> CheckedDirectory.send(change, () -> directory.upload(sender, put, options));
  }

  private static Content anyContent(CheckedDirectory directory) {
    return directory.randomContent(directory.random().nextBoolean() ? SMALL_BYTES : LARGE_BYTES);
  }
}
