package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Overwrites, truncates, appends to and concatenates onto one file of a few chunks. */
final class EditWorkload implements Workload {
  private static final Duration SEAL_LIMIT = Duration.ofSeconds(20);

  @Override
  public String name() {
    return "edits";
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("overwrite", this::overwrite),
        new Step("truncate", this::truncate),
        new Step("append", this::append),
        new Step("concat", this::concat));
  }

  private void overwrite(CheckedDirectory directory) throws IOException {
    String name = file(directory);
    int offset = directory.random().nextInt(directory.length(name) + 1);
    Content data = directory.randomContent(MIB);
    try (LeaseFsChannel channel = directory.client().newByteChannel(directory.path(name))) {
      directory.change(
          new Change.Write(name, offset, data), () -> channel.write(data.buffer(), offset));
    }
  }

  private void truncate(CheckedDirectory directory) {
    String name = file(directory);
    int length = directory.random().nextInt(directory.length(name) + 1);
    directory.change(
        new Change.Truncate(name, length),
        () -> directory.client().truncate(directory.path(name), length));
  }

  private void append(CheckedDirectory directory) {
    String name = file(directory);
    try (FileWriter writer = directory.client().append(directory.path(name))) {
      directory.append(name, writer, directory.randomContent(MIB));
    }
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
