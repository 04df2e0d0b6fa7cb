package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.tools.torture.Operation.IfExists;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Links, exchanges and renames files, also with a timeout so short that faults leave outcomes
 * unknown.
 */
final class RenameWorkload implements Workload {
  static final String NAME = "renames";
  private static final int FILE_BYTES = 32 << 10;
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  private final LeaseFs impatient;

  RenameWorkload(Clients clients) {
    this.impatient = clients.user(NAME, config -> config.withTimeout(SHORT_TIMEOUT));
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("rename", this::move),
        new Step("rename-overwrite", this::overwrite),
        new Step("hard-link", this::link),
        new Step("exchange", this::exchange),
        new Step("whiteout", this::whiteout),
        new Step("short-timeout", this::withShortTimeout));
  }

  private void move(CheckedDirectory directory) {
    String from = directory.newFile(FILE_BYTES);
    String to = directory.newSubdirectoryName();
    directory.rename(from, to);
    directory.rename(from, directory.newName());
  }

  private void overwrite(CheckedDirectory directory) {
    String from = directory.newFile(FILE_BYTES);
    String to = directory.newFile(FILE_BYTES);
    directory.rename(from, to);
    directory.change(
        new Operation.Rename(from, to, IfExists.DELETE),
        () ->
            directory
                .client()
                .rename(directory.path(from), directory.path(to), RenameMode.OVERWRITE));
  }

  private void link(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String first = directory.newFile(FILE_BYTES);
    String second = directory.newSubdirectoryName();
    directory.change(
        new Operation.Link(second, first),
        () -> client.createLink(directory.path(second), directory.path(first)));
    int length = directory.random().nextInt(directory.length(first) + 1);
    directory.change(
        new Operation.Both(
            new Operation.Truncate(first, length), new Operation.Truncate(second, length)),
        () -> client.truncate(directory.path(second), length));
    if (directory.random().nextBoolean()) {
      directory.verify();
      directory.delete(first, true);
    }
  }

  private void exchange(CheckedDirectory directory) {
    String name = directory.newFile(FILE_BYTES);
    String other = directory.newFile(FILE_BYTES);
    directory.change(
        new Operation.Exchange(name, other),
        () -> directory.client().exchange(directory.path(name), directory.path(other)));
  }

  private void whiteout(CheckedDirectory directory) {
    String from = directory.newFile(FILE_BYTES);
    String to = directory.newSubdirectoryName();
    var move = new PathChange.Rename(FilePath.parse(directory.path(to)), false);
    PathChange.At change =
        new PathChange.Whiteout(move, Optional.empty()).at(FilePath.parse(directory.path(from)));
    Content left = Content.EMPTY.withXattrs(SpecialFile.WHITEOUT.toXattrs());
    directory.change(
        new Operation.Both(
            new Operation.Rename(from, to, IfExists.FAIL),
            new Operation.Put(from, left, IfExists.FAIL)),
        () -> directory.client().apply(List.of(change)));
  }

  private void withShortTimeout(CheckedDirectory directory) {
    String name = directory.newName();
    Operation.Put put = new Operation.Put(name, directory.randomContent(FILE_BYTES), IfExists.FAIL);
    directory.record(List.of(directory.sendPut(impatient, put)));
    directory.record(
        List.of(directory.sendRename(impatient, name, directory.newSubdirectoryName())));
  }
}
