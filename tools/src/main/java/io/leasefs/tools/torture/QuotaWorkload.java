package io.leasefs.tools.torture;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Quota;
import io.leasefs.tools.torture.Operation.IfExists;
import java.util.List;

/**
 * Fills a quota exactly, tries to exceed it by put, rename and concat, and frees it again. It also
 * reaches the limit on retained bytes.
 */
final class QuotaWorkload implements Workload {
  private static final int FILE_BYTES = 16 << 10;

  private final LeaseFs admin;

  QuotaWorkload(Clients clients) {
    this.admin = clients.admin();
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("byte-quota", this::limitBytes),
        new Step("file-quota", this::limitFiles),
        new Step("append-quota", this::fillByAppending),
        new Step("retained-quota", this::limitRetainedBytes));
  }

  /** An append that fits is accepted, although the room is far less than a chunk. */
  private void fillByAppending(CheckedDirectory directory) {
    Content data = directory.randomContent(FILE_BYTES);
    long maxBytes = directory.expected().subdirectoryBytes() + data.length();
    setQuota(directory, new Quota(maxBytes, Quota.UNLIMITED));
    String name = directory.newSubdirectoryName();
    put(directory, name, Content.EMPTY);
    directory.append(name, data);
    put(directory, directory.newSubdirectoryName(), Content.random(directory.random(), 1));
  }

  /** A file fits in neither the trash nor a snapshot until the limit is raised by one byte. */
  private void limitRetainedBytes(CheckedDirectory directory) {
    LeaseFs client = directory.client();
    Content content = directory.randomContent(FILE_BYTES);
    String name = directory.newSubdirectoryName();
    setQuota(directory, Quota.NONE.withMaxRetainedBytes(content.length() - 1));
    put(directory, name, content);
    directory.delete(name, false);
    directory.expectRefusal(
        "snapshot above the limit",
        ErrorCode.QUOTA_EXCEEDED,
        () -> client.snapshots().create(directory.path(Tree.SUBDIRECTORY), "refused"));
    setQuota(directory, Quota.NONE.withMaxRetainedBytes(content.length()));
    try {
      directory.delete(name, false);
    } finally {
      directory.trashMayBeEmptied();
    }
    directory.change(new Operation.Restore(name), () -> client.restore(directory.path(name)));
  }

  private void setQuota(CheckedDirectory directory, Quota quota) {
    directory.change(
        new Operation.SetQuota(quota),
        () -> admin.setQuota(directory.path(Tree.SUBDIRECTORY), quota));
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
    setQuota(directory, quota);
    String inside = directory.newSubdirectoryName();
    String outside = directory.newName();
    String extra = directory.newSubdirectoryName();
    put(directory, inside, last);
    put(directory, outside, Content.random(directory.random(), 1));
    put(directory, extra, Content.random(directory.random(), 1));
    directory.rename(outside, extra);
    directory.concat(inside, List.of(outside));
    directory.verify();
    directory.delete(inside, true);
    put(directory, extra, last);
  }

  private static void put(CheckedDirectory directory, String name, Content content) {
    try (BulkWriter writer = directory.client().bulkWriter()) {
      directory.change(
          new Operation.Put(name, content, IfExists.FAIL),
          () ->
              LeaseFs.join(
                  writer.put(directory.path(name), content.buffer(), directory.options())));
    }
  }
}
