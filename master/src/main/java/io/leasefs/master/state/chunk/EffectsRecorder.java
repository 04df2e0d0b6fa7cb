package io.leasefs.master.state.chunk;

import com.google.common.collect.Lists;
import com.google.common.primitives.Longs;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.log.Effects;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Collects the {@link Effects} of the operation that is being applied. Every master pays for this,
 * also during replay, so a report only appends a number to an array.
 */
public final class EffectsRecorder {
  private final Ids changed = new Ids();
  private final Ids routine = new Ids();
  private final Ids freed = new Ids();
  private final Ids files = new Ids();

  public void changed(ChunkHandle chunk) {
    if (!chunk.isHole()) {
      changed.add(chunk.value());
    }
  }

  public void routine(ChunkHandle chunk) {
    if (!chunk.isHole()) {
      routine.add(chunk.value());
    }
  }

  void freed(ChunkHandle chunk) {
    freed.add(chunk.value());
  }

  public void file(FileId file) {
    files.add(file.value());
  }

  /** Returns what was reported since the previous call, together with these two parts. */
  public Effects take(List<ChunkHandle> toSeal, Set<Effects.Table> tables) {
    return new Effects(
        changed.take(ChunkHandle::new),
        routine.take(ChunkHandle::new),
        freed.take(ChunkHandle::new),
        toSeal,
        files.take(FileId::new),
        tables);
  }

  private static final class Ids {
    private static final long[] EMPTY = {};

    private long[] values = EMPTY;
    private int size;

    void add(long id) {
      if (size == 0 || values[size - 1] != id) {
        values = Longs.ensureCapacity(values, size + 1, size + 1);
        values[size++] = id;
      }
    }

    <T> List<T> take(LongFunction<T> wrap) {
      if (size == 0) {
        return List.of();
      }
      List<Long> taken = Longs.asList(values).subList(0, size);
      values = EMPTY;
      size = 0;
      return Lists.transform(taken, wrap::apply);
    }
  }
}
