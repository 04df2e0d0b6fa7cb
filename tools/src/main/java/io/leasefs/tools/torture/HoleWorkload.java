package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.FileHandle;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Extends files, fills their holes behind a clone, and punches new ones. */
final class HoleWorkload implements Workload {
  @Override
  public List<Step> steps() {
    return List.of(new Step("extend", this::extend), new Step("punch-hole", this::punch));
  }

  private void extend(CheckedDirectory directory) throws IOException {
    String name = directory.newFile(MIB / 8);
    int length = directory.length(name) + 1 + directory.random().nextInt(2 * MIB);
    directory.change(
        new Operation.Extend(name, length),
        () -> directory.client().extend(directory.path(name), length));
    String copy = directory.newName();
    directory.clone(name, copy);
    directory.overwrite(name, MIB / 16);
    checkHolesAreZeros(directory, name);
  }

  /** The range begins with a chunk, so that a failure leaves a prefix of it zeroed. */
  private void punch(CheckedDirectory directory) {
    String name = directory.newFile(2 * MIB);
    Content zeros = Content.EMPTY.truncate(directory.random().nextInt(directory.length(name) + 1));
    LeaseFs client = directory.client();
    try (FileHandle file = client.handles().open(client.stat(directory.path(name)))) {
      directory.change(
          new Operation.Write(name, 0, zeros), () -> file.punchHole(0, zeros.length()));
    }
    checkHolesAreZeros(directory, name);
  }

  private static void checkHolesAreZeros(CheckedDirectory directory, String name) {
    try (FileReader reader = directory.client().open(directory.path(name))) {
      byte[] bytes = new byte[(int) reader.length()];
      for (var data = reader.findData(0);
          data.isPresent();
          data = reader.findData(data.get().end())) {
        int start = (int) data.get().start();
        reader.readFully(start, ByteBuffer.wrap(bytes, start, (int) data.get().end() - start));
      }
      directory.checkRead(name, new Content(bytes));
    }
  }
}
