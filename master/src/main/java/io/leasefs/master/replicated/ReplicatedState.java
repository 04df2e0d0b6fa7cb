package io.leasefs.master.replicated;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Ordinal;
import io.leasefs.master.log.Effects;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.format.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The replicated state behind a read-write lock. Only the log's apply thread changes it, through
 * the same path for live entries, catch-up and restart.
 *
 * <p>The state may change between two reads, so values that must be consistent are read together.
 * The class is not final, so that the simulator can pause tasks between reads.
 */
public class ReplicatedState {
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
  private final List<BiConsumer<StateView, Effects>> observers = new ArrayList<>();
  private MetadataState state = new MetadataState();

  /**
   * Shows the observer the effects of each entry, on every master. It runs under the write lock, so
   * no reader sees a change before it has, and it must be short. It gets {@link Effects#ALL_TABLES}
   * now, and whenever a checkpoint has replaced the state.
   */
  public void observe(BiConsumer<StateView, Effects> observer) {
    lock.writeLock().lock();
    try {
      observers.add(observer);
      observer.accept(state, Effects.ALL_TABLES);
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Runs a function under the read lock. It must be short and must not block. */
  public <R> R read(Function<? super StateView, ? extends R> reader) {
    lock.readLock().lock();
    try {
      return reader.apply(state);
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Ordinal of the last applied entry; 0 = none. */
  public long lastApplied() {
    return read(StateView::lastApplied);
  }

  /**
   * For log implementations: applies the entry at this index and notifies the observers. The
   * entry's ordinal uses the generation in effect before it is applied.
   */
  public Committed apply(long index, long term, Operation operation) {
    lock.writeLock().lock();
    try {
      long ordinal = state.nextOrdinal(index);
      OperationResult result = state.apply(ordinal, term, operation);
      notifyObservers(state.effects());
      return new Committed(ordinal, term, result, state.effects());
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void notifyObservers(Effects effects) {
    for (BiConsumer<StateView, Effects> observer : observers) {
      observer.accept(state, effects);
    }
  }

  /** For log implementations: advances past an entry that has no operation. */
  public void skip(long index) {
    lock.writeLock().lock();
    try {
      state.skip(Ordinal.of(state.generation(), index));
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** For log implementations: writes a checkpoint of the current state. */
  public void writeCheckpoint(OutputStream out) throws IOException {
    try (Snapshot snapshot = snapshot()) {
      snapshot.writeTo(out);
    }
  }

  /**
   * For log implementations: freezes the current state for a checkpoint. The caller must close the
   * result.
   */
  public Snapshot snapshot() {
    lock.writeLock().lock();
    try {
      return new Snapshot(state.snapshot(), state.featureLevel());
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** The state at one point of the log. Any thread may write it, once, while the log continues. */
  public final class Snapshot implements AutoCloseable {
    private final StateSnapshot content;
    private final FeatureLevel level;

    private Snapshot(StateSnapshot content, FeatureLevel level) {
      this.content = content;
      this.level = level;
    }

    /** Holds the read lock to encode one piece at a time, and never during I/O. */
    public void writeTo(OutputStream out) throws IOException {
      Checkpoint.write(level, this::next, out);
    }

    private byte[] next() {
      lock.readLock().lock();
      try {
        return content.next();
      } finally {
        lock.readLock().unlock();
      }
    }

    @Override
    public void close() {
      lock.writeLock().lock();
      try {
        content.close();
      } finally {
        lock.writeLock().unlock();
      }
    }
  }

  /**
   * For log implementations: replaces the state with a checkpoint. The heap need not have room for
   * two states, so the old one is dropped first and readers wait. If this fails, the state is empty
   * and the master must stop.
   */
  public void readCheckpoint(InputStream in) throws IOException {
    // At start-up there is nothing to drop, and status requests are answered meanwhile.
    MetadataState first = lastApplied() == 0 ? Checkpoint.read(in) : null;
    lock.writeLock().lock();
    try {
      state = new MetadataState();
      state = first != null ? first : Checkpoint.read(in);
      notifyObservers(Effects.ALL_TABLES);
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Throws if the state is inconsistent; for tests. */
  public void invariant() {
    lock.readLock().lock();
    try {
      state.invariant();
    } finally {
      lock.readLock().unlock();
    }
  }
}
