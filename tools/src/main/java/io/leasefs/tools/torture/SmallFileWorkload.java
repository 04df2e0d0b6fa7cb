package io.leasefs.tools.torture;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileStatus;
import io.leasefs.tools.torture.Operation.IfExists;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Writes batches of small files and deletes most of them, so that packs are compacted. */
final class SmallFileWorkload implements Workload {
  /** Each file with an unknown outcome doubles the model's states. */
  private static final int BATCH = 8;

  private static final int SURVIVORS = 2;

  @Override
  public List<Step> steps() {
    return List.of(new Step("small-files", this::writeAndDelete));
  }

  private void writeAndDelete(CheckedDirectory directory) throws InterruptedException {
    Map<Operation.Put, CompletableFuture<FileStatus>> puts = new LinkedHashMap<>();
    try (BulkWriter writer = directory.client().bulkWriter()) {
      for (int i = 0; i < BATCH; i++) {
        String name = directory.newName();
        Content content = directory.randomContent(BulkWriter.MAX_FILE_BYTES);
        puts.put(
            new Operation.Put(name, content, IfExists.FAIL),
            writer.put(directory.path(name), content.buffer(), directory.options()));
      }
    }
    List<Reply> replies = new ArrayList<>();
    puts.forEach(
        (put, result) -> replies.add(CheckedDirectory.send(put, () -> LeaseFs.join(result))));
    directory.recordIndependent(replies);
    directory.verify();
    puts.keySet().stream().skip(SURVIVORS).forEach(put -> directory.delete(put.name(), true));
  }
}
