package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * The chunks that a large truncation or hole has taken from their file, and whose records still
 * name that file. Later log entries free them a few at a time.
 */
final class DetachedChunks {
  /** The sorted handles of one truncation or hole. Those before {@code from} are done. */
  private static final class Batch {
    final long[] handles;
    final int from;

    Batch(long[] handles, int from) {
      this.handles = handles;
      this.from = from;
    }
  }

  private final Deque<Batch> batches = new ArrayDeque<>();

  boolean isEmpty() {
    return batches.isEmpty();
  }

  boolean contains(ChunkHandle chunk) {
    for (Batch batch : batches) {
      if (Arrays.binarySearch(batch.handles, batch.from, batch.handles.length, chunk.value())
          >= 0) {
        return true;
      }
    }
    return false;
  }

  /** Takes over the array. */
  void add(long[] handles) {
    if (handles.length > 0) {
      Arrays.sort(handles);
      batches.add(new Batch(handles, 0));
    }
  }

  /** Passes up to {@code limit} chunks to the action and then removes them; returns how many. */
  int remove(int limit, Consumer<ChunkHandle> action) {
    Batch batch = batches.peekFirst();
    if (batch == null) {
      return 0;
    }
    int end = Math.min(batch.handles.length, batch.from + limit);
    Arrays.stream(batch.handles, batch.from, end).mapToObj(ChunkHandle::new).forEach(action);
    batches.removeFirst();
    if (end < batch.handles.length) {
      batches.addFirst(new Batch(batch.handles, end));
    }
    return end - batch.from;
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(batches),
        (sink, batch) -> {
          sink.number(batch.handles.length - batch.from);
          Arrays.stream(batch.handles, batch.from, batch.handles.length).forEach(sink::number);
        });
  }

  void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      LongStream.Builder handles = LongStream.builder();
      source.numbers(handles);
      add(handles.build().toArray());
    }
  }
}
