package io.leasefs.simulator.workload;

import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.List;
import java.util.Optional;

/**
 * The log entry that empties a file puts its chunks in the trash. This is checked at that entry,
 * because the trash may be emptied at any later time.
 */
final class ContentRules implements Checks.LogObserver {
  static final String NAME = "CONTENTS";

  private final EventLoop loop;
  private Optional<FileId> watched = Optional.empty();
  private List<ChunkHandle> chunks = List.of();
  private boolean keepsContent;
  private boolean replacing;
  private Optional<FileId> kept = Optional.empty();

  ContentRules(EventLoop loop) {
    this.loop = loop;
  }

  /** Whether the log is known to have reached the feature level that keeps content. */
  boolean keepsContent() {
    return keepsContent;
  }

  /** Call before the file gets its first content. */
  void watch(FileId file) {
    watched = Optional.of(file);
    chunks = List.of();
    replacing = false;
  }

  /** Call when the master has all of the file's content, and before it is emptied. */
  void expectReplacement() {
    replacing = true;
    kept = Optional.empty();
  }

  /** The file in the trash that the last replacement has made. */
  Optional<FileId> kept() {
    return kept;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    keepsContent = view.featureLevel().has(Feature.KEPT_CONTENT);
    List<ChunkHandle> before = chunks;
    chunks = watched.map(file -> chunksOf(file, view)).orElse(List.of());
    boolean mayEmpty =
        operation instanceof Operation.Truncate || operation instanceof Operation.WriteFiles;
    if (!replacing || !mayEmpty || before.isEmpty() || chunks.contains(before.getFirst())) {
      return;
    }
    replacing = false;
    loop.evaluated(NAME);
    kept =
        view.trash(Optional.empty()).stream()
            .map(Trashed::id)
            .filter(file -> chunksOf(file, view).equals(before))
            .findFirst();
    if (kept.isEmpty()) {
      loop.violated(NAME, operation + " empties a file, and the trash lacks " + before);
    }
  }

  private static List<ChunkHandle> chunksOf(FileId file, StateView view) {
    return view.file(file).map(FileEntry::chunks).orElse(List.of());
  }
}
