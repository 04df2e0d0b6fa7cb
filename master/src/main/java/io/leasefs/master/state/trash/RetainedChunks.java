package io.leasefs.master.state.trash;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The chunks that have left their file, and the deleted files without a path that retain them. */
public final class RetainedChunks {
  /**
   * Where a retained chunk used to be.
   *
   * @param holder the deleted file that refers to it
   * @param written whether that file wrote the chunk, so that it may hold its writers' results
   * @param since the ordinal at which the chunk left the file
   */
  public record Retained(
      FileId holder,
      ChunkHandle chunk,
      ChunkReference from,
      long offset,
      boolean written,
      long since) {}

  /** By the id of the deleted file that refers to the chunk. */
  private final NavigableMap<Long, Retained> retained = new TreeMap<>();

  /** Present if the file exists only to retain a chunk. */
  public Optional<Retained> of(FileId file) {
    return Optional.ofNullable(retained.get(file.value()));
  }

  public void add(Retained kept) {
    retained.put(kept.holder.value(), kept);
  }

  public void forget(long file) {
    retained.remove(file);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(retained.values()),
        (sink, kept) -> {
          sink.number(kept.holder.value());
          sink.number(kept.chunk.value());
          sink.number(kept.from.file().value());
          sink.number(kept.from.index());
          sink.number(kept.offset);
          sink.flag(kept.written);
          sink.number(kept.since);
        });
  }

  public void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      long holder = source.number();
      retained.put(
          holder,
          new Retained(
              new FileId(holder),
              new ChunkHandle(source.number()),
              new ChunkReference(new FileId(source.number()), (int) source.number()),
              source.number(),
              source.flag(),
              source.number()));
    }
  }
}
