package io.leasefs.master.term;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.List;

/** Tells listeners which chunks have to be looked at again. Control loop only. */
public final class ChunkUpdates {
  /** Receives the announcements. */
  public interface Listener {
    void changed(ChunkHandle chunk, boolean urgent);
  }

  private final List<Listener> listeners = new ArrayList<>();

  /** Announces that a chunk was created, updated or removed in the log, or can now proceed. */
  public void announce(ChunkHandle chunk) {
    tell(chunk, /* urgent= */ true);
  }

  /**
   * Like {@link #announce}, for a frequent change that rarely calls for any work, and can wait a
   * second.
   */
  public void announceRoutine(ChunkHandle chunk) {
    tell(chunk, /* urgent= */ false);
  }

  private void tell(ChunkHandle chunk, boolean urgent) {
    if (!chunk.isHole()) {
      listeners.forEach(listener -> listener.changed(chunk, urgent));
    }
  }

  public void listen(Listener listener) {
    listeners.add(listener);
  }
}
