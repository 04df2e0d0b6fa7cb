package io.leasefs.client;

import com.google.common.collect.Lists;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.common.api.SmallFiles;
import java.util.List;

/** Sends changes to the master in batches, in which each succeeds or fails by itself. */
record ChangeBatches(MasterCalls masters) {
  /** Splits changes into batches that the master accepts. */
  static List<List<SmallFiles.Change>> split(List<SmallFiles.Change> changes) {
    int longest = changes.stream().mapToInt(SmallFiles.Change::pathChars).max().orElse(1);
    return Lists.partition(
        changes, Math.min(SmallFiles.MAX_BATCH, SmallFiles.MAX_BATCH_PATH_CHARS / longest));
  }

  /** Sends one batch, and returns the outcome of each change. */
  List<SmallFiles.Outcome> send(String what, List<SmallFiles.Change> changes) {
    masters.beforeRequest();
    SmallFiles.Batch batch = SmallFiles.Batch.of(changes);
    return Waits.change(masters.router().writeFiles(what, batch)).outcomes();
  }
}
