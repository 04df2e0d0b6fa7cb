package io.leasefs.client.read;

import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Notices when the small files of a directory are opened in the order of its listing, and fetches
 * the next ones in one batch. It uses only leased layouts, so it makes no lookup. Thread-safe.
 */
final class SiblingPrefetcher {
  private static final int BATCH_FILES = 32;

  /** A program that skips more entries than this is not reading in order. */
  private static final int MAX_GAP = 4;

  private static final int MAX_DIRECTORIES = 64;

  private final MetadataCache metadata;
  private final PrefetchedChunks prefetched;

  /** The name that was last opened in each recent directory. Guarded by this. */
  private final Map<FilePath, String> lastOpened = new LinkedHashMap<>(16, 0.75f, true);

  /** Whether the last small file had been prefetched. Guarded by this. */
  private boolean predicted;

  SiblingPrefetcher(MetadataCache metadata, PrefetchedChunks prefetched) {
    this.metadata = metadata;
    this.prefetched = prefetched;
  }

  /** Blocks while it fetches a batch, which begins with this file. */
  void opened(FileStatus file) {
    Optional<ChunkLayout> chunk = smallChunk(file);
    if (chunk.isEmpty() || !startsBatch(file, prefetched.contains(chunk.get()))) {
      return;
    }
    List<ChunkLayout> batch = new ArrayList<>(List.of(chunk.get()));
    for (FileStatus next :
        metadata.cachedNames(file.path().parent(), file.path().name(), BATCH_FILES - 1)) {
      smallChunk(next).filter(one -> !prefetched.contains(one)).ifPresent(batch::add);
    }
    if (batch.size() > 1) {
      prefetched.fetch(batch);
    }
  }

  /** A program that has read one directory in order is expected to do so in the next. */
  private synchronized boolean startsBatch(FileStatus file, boolean fetched) {
    FilePath directory = file.path().parent();
    String previous = lastOpened.put(directory, file.path().name());
    if (lastOpened.size() > MAX_DIRECTORIES) {
      lastOpened.remove(lastOpened.keySet().iterator().next());
    }
    boolean scanning = predicted;
    predicted = fetched;
    return !fetched
        && ((previous != null && follows(file, previous)) || (scanning && follows(file, "")));
  }

  private boolean follows(FileStatus file, String name) {
    return metadata.cachedNames(file.path().parent(), name, MAX_GAP).stream()
        .anyMatch(entry -> entry.id().equals(file.id()));
  }

  private Optional<ChunkLayout> smallChunk(FileStatus file) {
    return Optional.ofNullable(metadata.cachedLayout(file.path(), file.id()))
        .filter(FileLayout::complete)
        .filter(layout -> layout.chunks().size() == 1)
        .map(layout -> layout.chunks().get(0))
        .filter(PrefetchedChunks::accepts);
  }
}
