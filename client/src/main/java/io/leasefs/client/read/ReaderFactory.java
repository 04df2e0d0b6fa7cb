package io.leasefs.client.read;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import org.jspecify.annotations.Nullable;

/** Creates the readers of one client, which share its caches. Thread-safe. */
public final class ReaderFactory {
  private static final int CACHED_FILES = 10_000;

  private final ClientEdges edges;
  private final MasterCalls masters;
  private final @Nullable MetadataCache metadata;
  private final ReadMode defaultMode;
  private final long timeoutNanos;
  private final ChunkReads chunkReads;
  private final @Nullable SiblingPrefetcher prefetcher;
  private final LocationCache locations;

  public ReaderFactory(
      ClientEdges edges,
      MasterCalls masters,
      @Nullable MetadataCache metadata,
      ReadMode defaultMode,
      long timeoutNanos) {
    this.edges = edges;
    this.locations = new LocationCache(CACHED_FILES, edges.memory());
    this.masters = masters;
    this.metadata = metadata;
    this.defaultMode = defaultMode;
    this.timeoutNanos = timeoutNanos;
    this.chunkReads = new ChunkReads(edges, masters.router());
    this.prefetcher =
        metadata == null ? null : new SiblingPrefetcher(metadata, chunkReads.prefetched());
  }

  public AsyncReader open(String path, ReadMode mode) {
    AsyncReader reader = open(path, mode, metadata(mode));
    if (prefetcher != null && mode != ReadMode.STRICT) {
      reader.openedAs().ifPresent(prefetcher::opened);
    }
    return reader;
  }

  /** Opens a file with another cache than that of the other readers, or with none. */
  public AsyncReader open(String path, ReadMode mode, @Nullable MetadataCache cache) {
    masters.beforeRequest();
    return Waits.join(
        AsyncReader.open(FilePath.parse(path), source(mode, timeoutNanos, cache), mode));
  }

  /** Returns a reader that starts with a new layout. */
  public AsyncReader byId(FileId file, FilePath path) {
    locations.forget(file);
    return new AsyncReader(file, path, source(currentMode(), timeoutNanos), currentMode());
  }

  /** Returns a reader that asks the master for the layout in every call. */
  public AsyncReader uncached(FileId file, FilePath path) {
    return new AsyncReader(file, path, uncachedSource(), currentMode());
  }

  public FileExtents extents(FileLayout layout) {
    FileStatus file = layout.status();
    return new FileExtents(
        layout,
        new AsyncReader(file.id(), file.path(), source(defaultMode, timeoutNanos), defaultMode));
  }

  /** Changes are checked against these lengths, so they must not be stale. */
  public FileLengths lengths() {
    return new FileLengths(timeout -> source(currentMode(), timeout), currentMode(), timeoutNanos);
  }

  /** Drops the cached layout of a file that this client has changed. */
  public void forget(FileId file) {
    locations.forget(file);
  }

  /** The configured read mode, but never STALE_OK. */
  public ReadMode currentMode() {
    return defaultMode == ReadMode.STRICT ? ReadMode.STRICT : ReadMode.DEFAULT;
  }

  /** Strict reads must not depend on clocks, and leases do. */
  public @Nullable MetadataCache metadata(ReadMode mode) {
    return mode == ReadMode.STRICT ? null : metadata;
  }

  public AsyncReader.Source uncachedSource() {
    return new AsyncReader.Source(
        edges,
        masters.router(),
        new LocationCache(1),
        chunkReads,
        RetryPolicy.DEFAULT,
        0,
        timeoutNanos,
        /* metadata= */ null);
  }

  private AsyncReader.Source source(ReadMode mode, long timeoutNanos) {
    return source(mode, timeoutNanos, metadata(mode));
  }

  private AsyncReader.Source source(
      ReadMode mode, long timeoutNanos, @Nullable MetadataCache cache) {
    long cachedNanos = mode == ReadMode.STRICT ? 0 : masters.greeting().leaseTtlNanos();
    return new AsyncReader.Source(
        edges,
        masters.router(),
        locations,
        chunkReads,
        RetryPolicy.DEFAULT,
        cachedNanos,
        timeoutNanos,
        cache);
  }
}
