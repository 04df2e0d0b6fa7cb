package io.leasefs.master.service;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.api.SmallFiles.Put;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import java.util.Optional;

/**
 * Prepares the creation of files for the log. It fills in the cluster's defaults, and records which
 * settings the caller has chosen. The directory's defaults replace the others when the entry is
 * applied, because earlier entries may still change which directory that is.
 *
 * <p>Older clients do not say what their callers have chosen. Their batches of small files and
 * their Hadoop file system fill in the cluster's defaults, so these values count as no choice
 * there.
 */
record NewFiles(int defaultReplication, long defaultChunkBytes, FeatureLevel level) {
  Create prepare(Create create) {
    return prepare(create, create.choices().orElseGet(() -> guess(create, create.exclusive())));
  }

  Put prepare(Put put) {
    Choices guessed = guess(put.file(), true);
    // An older client cannot be asked to store the content again with other settings.
    Choices possible =
        put.content().isEmpty() ? guessed : new Choices(guessed.replication(), true, true);
    Create file = prepare(put.file(), put.file().choices().orElse(possible));
    return new Put(file, put.content(), put.replace(), put.modifiedMillis(), put.options());
  }

  private Create prepare(Create create, Choices choices) {
    boolean logged = level.has(Feature.FILE_DEFAULTS) && !choices.equals(Choices.ALL);
    return create
        .withDefaults(defaultReplication, defaultChunkBytes)
        .withChoices(logged ? Optional.of(choices) : Optional.empty());
  }

  private Choices guess(Create create, boolean mayBeFilledIn) {
    if (create.replication() == 0 || create.chunkBytes() == 0) {
      return new Choices(
          create.replication() != 0,
          create.chunkBytes() != 0,
          create.durability() == Durability.SYNCED);
    }
    return mayBeFilledIn
        ? new Choices(
            create.replication() != defaultReplication,
            create.chunkBytes() != defaultChunkBytes,
            create.durability() == Durability.SYNCED)
        : Choices.ALL;
  }
}
