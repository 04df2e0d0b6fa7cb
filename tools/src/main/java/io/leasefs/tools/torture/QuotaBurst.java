package io.leasefs.tools.torture;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Quota;
import io.leasefs.tools.torture.FileInterface.Handle;

/**
 * Has a mount write under a quota, and a client take the remaining room beside its delegation. The
 * client must get exactly what the mount has left, unless the mount reports a loss.
 */
final class QuotaBurst {
  private static final int FILES = 24;
  private static final int FILE_BYTES = 1 << 10;

  private final FileInterface mount;
  private final LeaseFs admin;

  QuotaBurst(FileInterface mount, LeaseFs admin) {
    this.mount = mount;
    this.admin = admin;
  }

  void run(CheckedDirectory beside) throws InterruptedException {
    LeaseFs client = beside.client();
    String root = beside.root() + "-quota-" + beside.newName();
    String home = root + "/mount";
    Content content = Content.random(beside.random(), FILE_BYTES);
    int written = FILES - 1 - beside.random().nextInt(FILES / 3);
    try {
      var _ = client.mkdirs(home);
      admin.setQuota(
          root,
          beside.random().nextBoolean()
              ? new Quota((long) FILES * FILE_BYTES, Quota.UNLIMITED)
              : new Quota(Quota.UNLIMITED, FILES + 1));
      try (Handle directory = mount.open(home, READ)) {
        for (int i = 0; i < written; i++) {
          try (Handle file = mount.open(home + "/" + i, CREATE_NEW, WRITE)) {
            file.write(content);
          }
        }
        int total = written;
        while (total <= FILES && tryPut(client, root + "/" + total, content, beside.options())) {
          total++;
        }
        directory.sync(); // Fails if the mount has been killed or has lost changes.
        Violation.unless(
            total == FILES, root + " has room for " + FILES + " files, but took " + total);
      }
    } finally {
      CheckedDirectory.deleteTree(client, root);
    }
  }

  private static boolean tryPut(
      LeaseFs client, String path, Content content, CreateOptions options) {
    try (BulkWriter writer = client.bulkWriter()) {
      return Tolerated.get(
              () -> LeaseFs.join(writer.put(path, content.buffer(), options)),
              ErrorCode.QUOTA_EXCEEDED)
          .isPresent();
    }
  }
}
