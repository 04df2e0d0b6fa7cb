package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.RenameMode;
import io.leasefs.tools.torture.Change.IfExists;
import java.time.Duration;
import java.util.List;

/** Renames files, also with a timeout so short that faults leave outcomes unknown. */
final class RenameWorkload implements Workload {
  private static final int FILE_BYTES = 32 << 10;
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  private final LeaseFs impatient;

  RenameWorkload(Clients clients) {
    this.impatient = clients.user(name(), config -> config.withTimeout(SHORT_TIMEOUT));
  }

  @Override
  public String name() {
    return "renames";
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("rename", this::move),
        new Step("rename-overwrite", this::overwrite),
        new Step("short-timeout", this::withShortTimeout));
  }

  private void move(CheckedDirectory directory) {
    String from = directory.newFile(FILE_BYTES);
    String to = directory.newSubdirectoryName();
    rename(directory, directory.client(), from, to);
    rename(directory, directory.client(), from, directory.newName());
  }

  private void overwrite(CheckedDirectory directory) {
    String from = directory.newFile(FILE_BYTES);
    String to = directory.newFile(FILE_BYTES);
    rename(directory, directory.client(), from, to);
    directory.change(
        new Change.Rename(from, to, IfExists.DELETE),
        () ->
            directory
                .client()
                .rename(directory.path(from), directory.path(to), RenameMode.OVERWRITE));
  }

  private void withShortTimeout(CheckedDirectory directory) {
    String name = directory.newName();
    Change.Put put = new Change.Put(name, directory.randomContent(FILE_BYTES), IfExists.FAIL);
    directory.record(List.of(directory.sendPut(impatient, put)));
    rename(directory, impatient, name, directory.newSubdirectoryName());
  }

  private static void rename(CheckedDirectory directory, LeaseFs client, String from, String to) {
    directory.change(
        new Change.Rename(from, to, IfExists.FAIL),
        () -> client.rename(directory.path(from), directory.path(to), false));
  }
}
