package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.tools.torture.Operation.IfExists;
import java.util.List;

/** Writes streams whose frames are large enough for {@code O_DIRECT}, and reopens files. */
final class StreamWorkload implements Workload {
  @Override
  public List<Step> steps() {
    return List.of(new Step("stream", this::stream), new Step("reopen", this::reopen));
  }

  private void stream(CheckedDirectory directory) {
    String name = directory.newName();
    String path = directory.path(name);
    CreateOptions options = directory.chunkSizes().options(4 * MIB);
    directory.change(
        new Operation.Put(name, Content.EMPTY, IfExists.FAIL),
        () -> directory.client().create(path, options).close());
    int length = directory.random().nextInt(5 * MIB, 7 * MIB);
    directory.append(name, Content.random(directory.random(), length));
  }

  private void reopen(CheckedDirectory directory) throws InterruptedException {
    String name = directory.newFile(MIB);
    try (FileWriter writer = directory.client().append(directory.path(name))) {
      directory.append(name, writer, directory.randomContent(MIB));
      directory.verify();
    }
  }
}
