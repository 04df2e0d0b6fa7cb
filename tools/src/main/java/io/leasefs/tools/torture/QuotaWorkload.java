package io.leasefs.tools.torture;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.Quota;
import io.leasefs.tools.torture.Change.IfExists;
import java.util.List;

/**
 * Fills a quota exactly, tries to exceed it by put, rename and concat, and frees it again. It uses
 * only small files, which count at their length.
 */
final class QuotaWorkload implements Workload {
  private static final int FILE_BYTES = 16 << 10;

  private final LeaseFs admin;

  QuotaWorkload(Clients clients) {
    this.admin = clients.admin();
  }

  @Override
  public String name() {
    return "quotas";
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("byte-quota", this::limitBytes), new Step("file-quota", this::limitFiles));
  }

  private void limitBytes(CheckedDirectory directory) throws InterruptedException {
    Content last = directory.randomContent(FILE_BYTES);
    long maxBytes = directory.expected().subdirectoryBytes() + last.length();
    fillAndExceed(directory, new Quota(maxBytes, Quota.UNLIMITED), last);
  }

  private void limitFiles(CheckedDirectory directory) throws InterruptedException {
    long maxFiles = directory.expected().subdirectoryFiles() + 1;
    fillAndExceed(
        directory, new Quota(Quota.UNLIMITED, maxFiles), directory.randomContent(FILE_BYTES));
  }

  private void fillAndExceed(CheckedDirectory directory, Quota quota, Content last)
      throws InterruptedException {
    directory.change(
        new Change.SetQuota(quota), () -> admin.setQuota(directory.path(Tree.SUBDIRECTORY), quota));
    String inside = directory.newSubdirectoryName();
    String outside = directory.newName();
    String extra = directory.newSubdirectoryName();
    put(directory, inside, last);
    put(directory, outside, Content.random(directory.random(), 1));
    put(directory, extra, Content.random(directory.random(), 1));
    directory.change(
        new Change.Rename(outside, extra, IfExists.FAIL),
        () -> directory.client().rename(directory.path(outside), directory.path(extra), false));
    directory.concat(inside, List.of(outside));
    directory.verify();
    directory.delete(inside, true);
    put(directory, extra, last);
  }

  private static void put(CheckedDirectory directory, String name, Content content) {
    try (BulkWriter writer = directory.client().bulkWriter()) {
      directory.change(
          new Change.Put(name, content, IfExists.FAIL),
          () ->
              LeaseFs.join(
                  writer.put(directory.path(name), content.buffer(), CheckedDirectory.OPTIONS)));
    }
  }
}
