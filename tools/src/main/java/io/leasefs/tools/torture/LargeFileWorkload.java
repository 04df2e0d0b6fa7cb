package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileHandle;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.PublishOptions;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Uses a file of many chunks as a database does. One handle overwrites and syncs scattered pages,
 * while snapshots are taken and deleted. Half of the file begins as a hole. Its directory sets its
 * chunk size.
 */
final class LargeFileWorkload implements Workload {
  private static final int CHUNK_BYTES = 2 * MIB;
  private static final int FILE_BYTES = 8 * CHUNK_BYTES;
  private static final int PAGE_BYTES = 8 << 10;
  private static final int WRITES = 12;

  @Override
  public List<Step> steps() {
    return List.of(new Step("scatter-under-snapshots", this::scatterUnderSnapshots));
  }

  private void scatterUnderSnapshots(CheckedDirectory directory) throws InterruptedException {
    LeaseFs client = directory.client();
    String name = newImage(directory);
    String second;
    try (FileHandle file = client.handles().open(client.stat(directory.path(name)))) {
      file.keepOpen(false);
      writePages(directory, name, file);
      String first = directory.snapshot();
      writePages(directory, name, file);
      second = directory.snapshot();
      writePages(directory, name, file);
      directory.verify();
      // The remaining copies must not depend on the chunks from which they were made.
      directory.change(
          new Operation.DeleteSnapshot(first),
          () -> client.snapshots().delete(directory.root(), first));
      writePages(directory, name, file);
      checkThroughWriter(directory, name, file);
    }
    directory.verify();
    directory.change(
        new Operation.RestoreSnapshot(second),
        () -> client.snapshots().restore(directory.root(), second));
  }

  private String newImage(CheckedDirectory directory) {
    String name = directory.newName();
    String path = directory.path(name);
    LeaseFs client = directory.client();
    var _ = client.setFileDefaults(directory.root(), FileDefaults.NONE.withChunkBytes(CHUNK_BYTES));
    Content data = Content.random(directory.random(), FILE_BYTES / 2);
    var put = new Operation.Put(name, data, Operation.IfExists.FAIL);
    directory.change(
        put, () -> directory.upload(client, put, CreateOptions.DEFAULT, PublishOptions.NONE));
    directory.change(new Operation.Extend(name, FILE_BYTES), () -> client.extend(path, FILE_BYTES));
    long chunkBytes = client.stat(path).chunkBytes();
    Violation.unless(
        chunkBytes == CHUNK_BYTES,
        name + " has chunks of " + chunkBytes + " bytes, unlike its directory");
    return name;
  }

  private static void writePages(CheckedDirectory directory, String name, FileHandle file) {
    RandomGenerator random = directory.random();
    for (int i = 0; i < WRITES; i++) {
      int offset = random.nextInt(FILE_BYTES / PAGE_BYTES) * PAGE_BYTES;
      Content page = Content.random(random, PAGE_BYTES);
      directory.change(
          new Operation.Write(name, offset, page),
          () -> {
            file.write(offset, page.buffer());
            file.sync();
          });
    }
  }

  /** The writer reads with the layout that it has kept through its copies on write. */
  private static void checkThroughWriter(CheckedDirectory directory, String name, FileHandle file) {
    byte[] bytes = new byte[FILE_BYTES];
    int read = file.read(0, ByteBuffer.wrap(bytes));
    directory.checkRead(name, new Content(bytes).truncate(Math.max(read, 0)));
  }
}
