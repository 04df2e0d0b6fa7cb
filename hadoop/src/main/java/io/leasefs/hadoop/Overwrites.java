package io.leasefs.hadoop;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.copy.PreparedEntries;
import io.leasefs.client.copy.Replacement;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileMode;
import java.util.Optional;

/** Creates files that may replace others, without opening them to more users. Blocks. */
final class Overwrites {
  /** What Hadoop passes if its caller names no permission. */
  private static final int DEFAULT_MODE = 0666;

  private Overwrites() {}

  /** Most programs allow an overwrite and create new files, which still takes only one request. */
  static FileWriter create(LeaseFs client, String path, CreateOptions options) {
    if (FileMode.beforeUmask(options.creationMode()) != DEFAULT_MODE) {
      return client.createExclusive(path, options, true);
    }
    return Tolerated.get(
            () -> client.createExclusive(path, options, false),
            ErrorCode.ALREADY_EXISTS,
            ErrorCode.QUOTA_EXCEEDED)
        .orElseGet(() -> replace(client, path, options));
  }

  private static FileWriter replace(LeaseFs client, String path, CreateOptions options) {
    Optional<Replacement> limit =
        client
            .find(path)
            .filter(old -> !old.isDirectory() && !old.isSymlink())
            .flatMap(old ->
                Replacement.of(
                    options.creationMode(),
                    Acl.NONE,
                    old,
                    client.stat(old.path().parent().text())));
    if (limit.isEmpty()) {
      return client.createExclusive(path, options, true);
    }
    FileWriter writer =
        client.createExclusive(path, options.withMode(limit.get().creationMode()), true);
    try {
      new PreparedEntries(client, limit.get().settings()).change(writer.status());
      return writer;
    } catch (RuntimeException failure) {
      try (writer) {
        throw failure;
      }
    }
  }
}
