package io.leasefs.master.replicated;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Ordinal;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.format.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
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
  private final List<ApplyListener> listeners = new CopyOnWriteArrayList<>();
  private Consumer<StateView> serverObserver = _ -> {};
  private Consumer<StateView> mirrorObserver = _ -> {};
  private MetadataState state = new MetadataState();

  /** Called after each entry is applied, on the apply thread and without the lock. */
  public interface ApplyListener {
    /** An entry was applied. Must not block, or wait for an append. */
    void applied(long ordinal, long term, Operation operation, OperationResult result);

    /** A checkpoint replaced the whole state, so anything derived from the old one is invalid. */
    default void replaced() {}
  }

  public void listen(ApplyListener listener) {
    listeners.add(listener);
  }

  /**
   * Shows the state to the observer now, and whenever a chunkserver may have come or gone. It runs
   * under the write lock, so no reader sees such a change before it has. It must not block.
   */
  public void observeServers(Consumer<StateView> observer) {
    lock.writeLock().lock();
    try {
      serverObserver = observer;
      observer.accept(state);
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Like {@link #observeServers}, for changes to the records of mirrored directories. */
  public void observeMirrors(Consumer<StateView> observer) {
    lock.writeLock().lock();
    try {
      mirrorObserver = observer;
      observer.accept(state);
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
   * For log implementations: applies the entry at this index and notifies the listeners. The
   * entry's ordinal uses the generation in effect before it is applied.
   */
  public Committed apply(long index, long term, Operation operation) {
    long ordinal;
    OperationResult result;
    List<ChunkHandle> freed;
    List<ChunkHandle> toSeal;
    lock.writeLock().lock();
    try {
      ordinal = state.nextOrdinal(index);
      result = state.apply(ordinal, term, operation);
      freed = state.freedChunks();
      toSeal = state.chunksToSeal();
      if (affectsServers(operation)) {
        serverObserver.accept(state);
      }
      if (operation instanceof Operation.MirrorOperation
          || operation instanceof Operation.RaiseGeneration) {
        mirrorObserver.accept(state);
      }
    } finally {
      lock.writeLock().unlock();
    }
    for (ApplyListener listener : listeners) {
      listener.applied(ordinal, term, operation, result);
    }
    return new Committed(ordinal, term, result, freed, toSeal);
  }

  private static boolean affectsServers(Operation operation) {
    return operation instanceof Operation.RegisterServer
        || operation instanceof Operation.RecordStop
        || operation instanceof Operation.EndSessions
        || operation instanceof Operation.RemoveServer
        || operation instanceof Operation.RaiseGeneration;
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
      serverObserver.accept(state);
      mirrorObserver.accept(state);
    } finally {
      lock.writeLock().unlock();
    }
    for (ApplyListener listener : listeners) {
      listener.replaced();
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
