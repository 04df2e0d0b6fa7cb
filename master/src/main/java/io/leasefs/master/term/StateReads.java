package io.leasefs.master.term;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the replicated state under its read lock. Reads must be short and must not block. */
public interface StateReads {
  /**
   * Returns the function's result. The view is valid only during the call. Two reads may see
   * different states.
   */
  <T> T read(Function<StateView, T> reads);

  default @Nullable ChunkEntry chunk(ChunkHandle chunk) {
    return read(view -> view.chunk(chunk)).orElse(null);
  }

  /**
   * The file that decides how a chunk is kept, also if the chunk has changed its owner since the
   * entry was read.
   */
  default Optional<FileEntry> file(ChunkEntry entry) {
    return read(view -> view.stripes().keeper(view.chunk(entry.handle()).orElse(entry)));
  }

  /** The stripe that has this member. */
  default Optional<Stripe> stripe(ChunkHandle member) {
    return read(view -> view.stripes().of(member));
  }

  /** Whether a file needs its own copy of the chunk in order to change it. */
  default boolean isImmutable(ChunkEntry entry) {
    return read(view -> view.references().isImmutable(entry));
  }

  /** Whether all files with the chunk are permanently deleted, and no stripe needs it. */
  default boolean isDeleted(ChunkEntry entry) {
    Optional<FileEntry> file = file(entry);
    return file.isEmpty() || file.get().place() == FileEntry.Place.DELETING;
  }
}
