package io.leasefs.console;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;

/**
 * A file or directory as the page shows it.
 *
 * @param totals of a directory, if the caller may see them
 */
record Entry(
    FilePath path,
    boolean folder,
    Optional<String> linkTarget,
    long lengthBytes,
    boolean lengthIncomplete,
    int openWriters,
    int chunkCount,
    int replication,
    Durability durability,
    long modifiedMillis,
    String mode,
    Optional<String> acl,
    String owner,
    String group,
    Optional<Totals> totals,
    Optional<Quotas.Limit> quota) {

  record Totals(long files, long lengthBytes, boolean lengthIncomplete) {
    static Totals of(Usage usage) {
      return new Totals(usage.files(), usage.lengthBytes(), usage.lengthIncomplete());
    }
  }

  static Entry of(FileStatus file) {
    return of(file, Optional.empty(), Optional.empty());
  }

  static Entry of(FileStatus file, Optional<Totals> totals, Optional<Quotas.Limit> quota) {
    return new Entry(
        file.path(),
        file.folder(),
        file.details().linkTarget(),
        file.lengthBytes(),
        file.lengthIncomplete(),
        file.openWriters(),
        file.chunkCount(),
        file.replication(),
        file.durability(),
        file.modifiedMillis(),
        FileMode.format(file.mode()),
        Optional.of(file.acl().toString()).filter(text -> !text.isEmpty()),
        FileStatus.displayName(file.owner()),
        FileStatus.displayName(file.group()),
        totals,
        quota);
  }
}
