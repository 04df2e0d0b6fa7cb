package io.leasefs.master.service;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Put;
import java.util.Optional;

/**
 * Prepares the creation of files for the log. It fills in the cluster's defaults, and records which
 * settings the caller has chosen. The directory's defaults replace the others when the entry is
 * applied, because earlier entries may still change which directory that is.
 */
record NewFiles(int defaultReplication, long defaultChunkBytes) {
  Create prepare(Create create) {
    Choices choices =
        create
            .choices()
            .orElseGet(
                () -> Choices.of(create.replication(), create.chunkBytes(), create.durability()));
    return create
        .withDefaults(defaultReplication, defaultChunkBytes)
        .withChoices(choices.equals(Choices.ALL) ? Optional.empty() : Optional.of(choices));
  }

  Put prepare(Put put) {
    return new Put(
        prepare(put.file()), put.content(), put.replace(), put.modifiedMillis(), put.options());
  }
}
