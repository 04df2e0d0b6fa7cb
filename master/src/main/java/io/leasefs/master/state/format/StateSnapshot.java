package io.leasefs.master.state.format;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The state at one point of the log, encoded piece by piece while later operations are applied.
 *
 * <p>Taking a snapshot encodes the small tables and copies references to the immutable pages of the
 * large ones. An inode that changes before it has been encoded is copied first.
 *
 * <p>{@link #next} counts as a read of the state. Taking and closing a snapshot count as writes.
 */
public final class StateSnapshot implements AutoCloseable {
  private static final int PIECE_BYTES = 32 << 10;

  /** Encodes one more item; returns false if there was none left. */
  private interface Section {
    boolean writeNext(StateSink sink);
  }

  private final Deque<Section> sections = new ArrayDeque<>();
  private final List<Runnable> releases = new ArrayList<>();
  private final StateSink sink = new StateSink();

  public StateSnapshot() {}

  /** The next piece of checkpoint content; empty at the end. */
  public byte[] next() {
    while (!sections.isEmpty() && sink.size() < PIECE_BYTES) {
      if (!sections.getFirst().writeNext(sink)) {
        sections.removeFirst();
      }
    }
    return sink.drain();
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
  }

  /** Adds a small section, encoding it now. */
  public void add(Consumer<StateSink> writer) {
    writer.accept(sink);
    addEach(List.of(sink.drain()), StateSink::raw);
  }

  /** Adds a large section, to be encoded later. The list must not change. */
  public <T> void addEach(List<T> items, BiConsumer<StateSink, T> writer) {
    Iterator<T> left = items.iterator();
    sections.add(to -> {
      if (!left.hasNext()) {
        return false;
      }
      writer.accept(to, left.next());
      return true;
    });
  }

  /** Like {@link #addEach}, preceded by the number of items. */
  public <T> void addList(List<T> items, BiConsumer<StateSink, T> writer) {
    add(to -> to.number(items.size()));
    addEach(items, writer);
  }

  /** Adds a copy of the map, in the form of {@link StateSink#pairs}. */
  public void addPairs(Map<Long, Long> values) {
    List<Map.Entry<Long, Long>> pairs = new ArrayList<>(values.size());
    values.forEach((key, value) -> pairs.add(Map.entry(key, value)));
    addList(
        pairs,
        (to, pair) -> {
          to.number(pair.getKey());
          to.number(pair.getValue());
        });
  }

  public void onClose(Runnable release) {
    releases.add(release);
  }
}
