package io.leasefs.master.cache;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.cache.lease.Covers;
import io.leasefs.master.state.StateView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/** Decides which lookups are leased under {@link Covers}, and grants those. Reads no clock. */
final class CoverGrants {
  /** After a change has revoked a cover, others are likely to follow in the same directory. */
  private static final long PAUSE_NANOS = 60_000_000_000L;

  private static final int MAX_PAUSED = 1_024;

  /** Bounds the work for one page of a listing, which checks every name of every file. */
  private static final int MAX_NAMES = 16;

  private final CacheLeaseTable table;
  private final PendingWrites pending;

  /** When each cover may be granted again, the earliest first. */
  private final SequencedMap<FilePath, Long> pausedUntil = new LinkedHashMap<>();

  CoverGrants(CacheLeaseTable table, PendingWrites pending) {
    this.table = table;
    this.pending = pending;
  }

  /** Must be told of each operation before it revokes anything. */
  void beforeChange(WriteSet writes, long now) {
    for (FilePath cover : writes.covers) {
      if (table.isLeased(cover)) {
        pausedUntil.putLast(cover, now + PAUSE_NANOS);
        if (pausedUntil.size() > MAX_PAUSED) {
          pausedUntil.pollFirstEntry();
        }
      }
    }
  }

  /**
   * Returns the cover under which the holder may cache a path that no pending write can change. If
   * there is none, the path needs a lease of its own.
   */
  Optional<FilePath> grant(
      CacheHolder holder, StateView view, FilePath path, Optional<FileStatus> status, long now) {
    if (table.isGranted(holder, path)) {
      return Optional.empty();
    }
    Optional<FilePath> snapshot = view.snapshotAbove(path);
    if (snapshot.isPresent()) {
      return Covers.ofFiles(snapshot.get())
          .filter(cover -> view.isSettled(path) && grantCover(holder, view, cover, now));
    }
    if (status.isEmpty() || status.get().folder()) {
      return Optional.empty();
    }
    if (status.get().hasOtherNames()) {
      return Optional.of(Covers.ALL_LINKS)
          .filter(_ -> grantAllNames(holder, view, path, status.get(), now));
    }
    return Covers.ofFiles(path.parent())
        .filter(cover -> holder.hasManyLeases() || table.isGranted(holder, cover))
        .filter(cover -> view.isCacheable(path) && grantCover(holder, view, cover, now));
  }

  /**
   * A change through any name, or to a directory above it, changes the status under all names. So
   * does restoring a deleted name, which has no directory that could be covered.
   */
  private boolean grantAllNames(
      CacheHolder holder, StateView view, FilePath path, FileStatus file, long now) {
    if (file.details().links() > MAX_NAMES
        || !view.isSettled(path)
        || view.nameCount(path) != file.details().links()) {
      return false;
    }
    List<FilePath> names = view.paths(file.id());
    List<FilePath> covers =
        names.stream()
            .filter(name -> !pending.mayChange(view, name, Optional.of(file)))
            .flatMap(name -> Covers.ofLinks(name.parent()).stream())
            .toList();
    return covers.size() == names.size()
        && covers.stream().allMatch(cover -> grantCover(holder, view, cover, now))
        // One grant may have evicted another.
        && covers.stream().allMatch(cover -> table.isGranted(holder, cover));
  }

  private boolean grantCover(CacheHolder holder, StateView view, FilePath cover, long now) {
    return now - pausedUntil.getOrDefault(cover, now) >= 0
        && !pending.mayChange(view, cover, Optional.empty())
        && table.grant(holder, cover);
  }
}
