package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.Workload.Step;
import java.time.Duration;
import java.util.List;

/** Overwrites, truncates, appends to and concatenates onto one file of a few chunks. */
final class EditWorkload implements Workload {
  private static final Duration SEAL_LIMIT = Duration.ofSeconds(20);

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("overwrite", directory -> directory.overwrite(file(directory), MIB)),
        new Step("truncate", directory -> directory.truncate(file(directory))),
        new Step("append", this::append),
        new Step("concat", this::concat));
  }

  private void append(CheckedDirectory directory) {
    String name = file(directory);
    directory.append(name, directory.randomContent(MIB));
  }

  private void concat(CheckedDirectory directory) throws InterruptedException {
    String name = file(directory);
    List<String> sources = List.of(directory.newFile(MIB), directory.newFile(MIB / 8));
    Observer observer = directory.observer(directory.client());
    if (!Waiting.until(SEAL_LIMIT, () -> observer.isSealed(name))) {
      throw new LeaseFsException(ErrorCode.BUSY, directory.path(name) + ": is not sealed yet");
    }
    directory.concat(name, sources);
  }

  private static String file(CheckedDirectory directory) {
    return directory.expected().files().keySet().stream()
        .findFirst()
        .orElseGet(() -> directory.newFile(3 * MIB));
  }
}
