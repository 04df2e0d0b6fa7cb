package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bounded cache of file descriptors: opens a file on first use and closes the least recently used
 * ones above the limit. A file with unsynced writes is synced before it is closed, because a later
 * descriptor might not see a write-back error. Thread-safe.
 */
public final class DescriptorCache {
  private static final Logger LOG = LoggerFactory.getLogger(DescriptorCache.class);

  /** How many of the oldest files are searched for one that can be closed without an fsync. */
  private static final int EVICTION_CANDIDATES = 64;

  private final Disk disk;
  private final int limit;

  /** The files that have a descriptor, least recently used first; guarded by itself. */
  private final Map<LazyFile, Boolean> open =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  /** Numbers the completed writes, so that a flush can record which ones it covers. */
  private final AtomicLong writes = new AtomicLong();

  /** Writes up to this number were made durable by {@link #forceAll}. */
  private final AtomicLong flushedThrough = new AtomicLong();

  /** The failure of an fsync during eviction, kept until {@link #forceAll} reports it. */
  private final AtomicReference<@Nullable IOException> evictionFailure = new AtomicReference<>();

  /** Whether {@link #forceAll} must fsync each written file to learn of errors. */
  private final boolean syncsEachFile;

  /**
   * The files written since the last flush, kept only if {@link #syncsEachFile}; guarded by itself.
   */
  private final Set<LazyFile> written = new LinkedHashSet<>();

  private final BiConsumer<String, IOException> onSyncFailure;

  /**
   * @param onSyncFailure gets the name of a file whose fsync has failed, if the cache started that
   *     fsync itself. It must not block, because the thread may be using any other file.
   */
  public DescriptorCache(Disk disk, int limit, BiConsumer<String, IOException> onSyncFailure) {
    this.onSyncFailure = onSyncFailure;
    this.disk = disk;
    this.limit = limit;
    this.syncsEachFile = !disk.forceAllReportsErrors();
  }

  /** Returns an existing file that is opened on first use. */
  public DiskFile lazy(String name) {
    return new LazyFile(name);
  }

  /** Opens a file, creating it if it is missing. */
  public DiskFile create(String name) throws IOException {
    DiskFile file = open(name, name, /* create= */ true);
    renamed(file);
    return file;
  }

  /** Opens a file that is about to be renamed. It cannot be evicted until {@link #renamed}. */
  public DiskFile open(String name, String laterName, boolean create) throws IOException {
    LazyFile file = new LazyFile(laterName);
    DiskFile handle = disk.open(name, create);
    synchronized (file) {
      file.handle = handle;
      file.users = 1;
    }
    return file;
  }

  /**
   * Returns a resource for try-with-resources that closes a file from {@link #open}, unless {@link
   * #renamed} has been called for it.
   */
  public Closeable closeUnlessRenamed(DiskFile file) {
    return () -> {
      if (!((LazyFile) file).renamed) {
        file.close();
      }
    };
  }

  /** Records that the file now has its final name, so that it can be evicted and reopened. */
  public void renamed(DiskFile file) {
    LazyFile lazy = (LazyFile) file;
    lazy.renamed = true;
    lazy.done();
    touch(lazy);
  }

  /** Closes a file whose content is either durable or no longer needed. */
  public static void closeQuietly(DiskFile file) {
    try {
      file.close();
    } catch (IOException e) {
      LOG.warn("close failed file={} error={}", file, e.getMessage());
    }
  }

  int count() {
    synchronized (open) {
      return open.size();
    }
  }

  /** Syncs the whole disk; files written before can then be closed without an fsync each. */
  public void forceAll() throws IOException {
    long through = writes.get();
    disk.forceAll();
    for (LazyFile file : takeWritten()) {
      file.syncIfOpen();
    }
    IOException failure = evictionFailure.getAndSet(null);
    if (failure != null) {
      throw failure;
    }
    flushedThrough.accumulateAndGet(through, Math::max);
  }

  private List<LazyFile> takeWritten() {
    synchronized (written) {
      List<LazyFile> taken = List.copyOf(written);
      written.clear();
      return taken;
    }
  }

  private void touch(LazyFile used) {
    LazyFile victim = null;
    synchronized (open) {
      open.put(used, true);
      if (open.size() > limit) {
        victim = chooseVictim(used);
        open.remove(victim);
      }
    }
    if (victim != null && !victim.evict()) {
      synchronized (open) {
        open.put(victim, true);
      }
    }
  }

  private @Nullable LazyFile chooseVictim(LazyFile used) {
    LazyFile oldestDirty = null;
    Iterator<LazyFile> oldest = open.keySet().iterator();
    for (int tries = 0; tries < EVICTION_CANDIDATES && oldest.hasNext(); tries++) {
      LazyFile candidate = oldest.next();
      if (candidate != used && candidate.isIdle()) {
        if (!candidate.isDirty()) {
          return candidate;
        }
        if (oldestDirty == null) {
          oldestDirty = candidate;
        }
      }
    }
    return oldestDirty;
  }

  private interface Change {
    void applyTo(DiskFile file) throws IOException;
  }

  private final class LazyFile implements DiskFile {
    private final String name;
    private volatile boolean renamed;

    // Guarded by this.
    private @Nullable DiskFile handle;
    private int users;
    private long lastUnsyncedWrite;
    private boolean closed;

    /** Serializes fsyncs: the kernel reports an error to only one of two concurrent calls. */
    private final Object syncLock = new Object();

    /**
     * The first failed fsync, remembered even after the descriptor is closed; guarded by {@link
     * #syncLock}.
     */
    private @Nullable IOException syncFailure;

    LazyFile(String name) {
      this.name = name;
    }

    private DiskFile use() throws IOException {
      DiskFile used;
      synchronized (this) {
        if (closed) {
          throw new FileClosedException(name);
        }
        users++;
        used = handle;
        if (used == null) {
          try {
            used = disk.open(name, /* create= */ false);
          } catch (IOException | RuntimeException e) {
            users--;
            throw e;
          }
          handle = used;
        }
      }
      touch(this);
      return used;
    }

    private synchronized void done() {
      users--;
    }

    private synchronized boolean isClosed() {
      return closed;
    }

    private synchronized boolean isIdle() {
      return users == 0;
    }

    private synchronized boolean isDirty() {
      return lastUnsyncedWrite > flushedThrough.get();
    }

    /** Releases the descriptor; false if the file was used again in the meantime. */
    private boolean evict() {
      DiskFile dirty;
      synchronized (this) {
        dirty = isDirty() ? handle : null;
        users++;
      }
      try {
        if (dirty != null) {
          sync(dirty);
        }
      } catch (IOException e) {
        if (!isClosed()) {
          evictionFailure.set(e);
          onSyncFailure.accept(name, e);
        }
      } finally {
        done();
      }
      return closeIfIdle();
    }

    private synchronized boolean closeIfIdle() {
      DiskFile idle = handle;
      if (idle == null) {
        return true;
      }
      if (users > 0 || isDirty()) {
        return false;
      }
      handle = null;
      closeQuietly(idle);
      return true;
    }

    private void sync(DiskFile used) throws IOException {
      synchronized (syncLock) {
        synchronized (this) {
          lastUnsyncedWrite = 0;
        }
        if (syncFailure != null) {
          throw new IOException(name + ": an earlier fsync failed", syncFailure);
        }
        try {
          used.force();
        } catch (IOException e) {
          syncFailure = e;
          throw e;
        }
      }
    }

    /**
     * A file without a descriptor needs no fsync here: it was synced when it was evicted, or it is
     * closed, and then either deleted or synced by the recovery that opens it again.
     */
    private void syncIfOpen() throws IOException {
      DiskFile used;
      synchronized (this) {
        used = handle;
        users++;
      }
      try {
        if (used != null) {
          sync(used);
        }
      } catch (IOException e) {
        if (!isClosed()) {
          onSyncFailure.accept(name, e);
          throw e;
        }
      } finally {
        done();
      }
    }

    private void change(Change change) throws IOException {
      DiskFile used = use();
      try {
        change.applyTo(used);
      } finally {
        doneWriting();
      }
    }

    private synchronized void doneWriting() {
      if (syncsEachFile) {
        synchronized (written) {
          written.add(this);
        }
      }
      lastUnsyncedWrite = writes.incrementAndGet();
      users--;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      DiskFile used = use();
      try {
        return used.read(target, position);
      } finally {
        done();
      }
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      change(used -> used.write(source, position));
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      change(used -> used.write(sources, position));
    }

    @Override
    public void writeZeros(long position, long count) throws IOException {
      change(used -> used.writeZeros(position, count));
    }

    @Override
    public void writeUncached(ByteBuffer[] sources, long position) throws IOException {
      change(used -> used.writeUncached(sources, position));
    }

    @Override
    public long size() throws IOException {
      DiskFile used = use();
      try {
        return used.size();
      } finally {
        done();
      }
    }

    @Override
    public void truncate(long length) throws IOException {
      change(used -> used.truncate(length));
    }

    @Override
    public void force() throws IOException {
      DiskFile used = use();
      try {
        sync(used);
      } finally {
        done();
      }
    }

    @Override
    public void close() throws IOException {
      DiskFile used;
      synchronized (this) {
        closed = true;
        used = handle;
        handle = null;
      }
      synchronized (open) {
        open.remove(this);
      }
      synchronized (written) {
        written.remove(this);
      }
      if (used != null) {
        used.close();
      }
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
