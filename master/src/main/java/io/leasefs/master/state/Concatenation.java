package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.ChunkList;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.FormerContents;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Joins closed files in one step by moving their chunks (protocol, section 8). No data is copied.
 */
public final class Concatenation {
  private static final int MAX_SOURCES = 10_000;

  /** At three bytes each, the paths fit in one logged operation. */
  private static final int MAX_PATH_CHARS = 1_000_000;

  private Concatenation() {}

  /** Refuses a request that is too large to log. */
  public static void checkSize(List<FilePath> sources) {
    if (sources.size() > MAX_SOURCES
        || sources.stream().mapToLong(path -> path.text().length()).sum() > MAX_PATH_CHARS) {
      throw invalid(
          "concat takes at most "
              + MAX_SOURCES
              + " sources with "
              + MAX_PATH_CHARS
              + " characters of paths; use several calls");
    }
  }

  /** Returns the target. */
  static Inode.File apply(
      Namespace namespace, ChunkTable chunks, Operation.Concat operation, long ordinal) {
    Inode.File target = requireClosed(namespace, chunks, operation.target());
    Set<Inode.File> sources = checkSources(namespace, chunks, operation, target);
    namespace.quotas.checkConcat(target, sources);
    // Such a source becomes an old version, and only shares its chunks with the target.
    Set<Inode.File> versions = new LinkedHashSet<>();
    for (Inode.File source : sources) {
      if (namespace.has(Feature.KEPT_CONTENT) && namespace.buckets.bucketOf(source) != null) {
        namespace.references.checkSharers(source, () -> namespace.lookup.pathOf(source));
        versions.add(source);
      }
    }
    String user = operation.call().user();
    namespace.formerContents.beforeConcat(
        FormerContents.Change.of(target, user, ordinal, operation.wallMillis()), versions);
    FileId id = new FileId(target.id);
    int index = target.chunks.size();
    LongStream.Builder added = LongStream.builder();
    for (Inode.File source : sources) {
      namespace.links.evictNames(source);
      namespace.purges.collapse(source);
      for (int i = 0; i < source.chunks.size(); i++) {
        long handle = source.chunks.value(i);
        added.add(handle);
        ChunkEntry chunk = chunks.get(new ChunkHandle(handle));
        ChunkReference from = new ChunkReference(new FileId(source.id), i);
        if (versions.contains(source)) {
          chunks.share(chunk.handle(), new ChunkReference(id, index++));
          continue;
        }
        if (!from.equals(chunk.owner())) {
          chunks.release(chunk.handle(), from);
          chunks.share(chunk.handle(), new ChunkReference(id, index++));
          continue;
        }
        // Removing it first takes its bytes out of the totals of the source's directories.
        chunks.remove(chunk.handle());
        long lastVersion =
            operation.countsMoves() ? chunk.lastVersionAfterMove() : chunk.lastVersion();
        chunks.put(chunk.movedTo(id, index++, lastVersion));
      }
      if (source.attributes.sparse()) {
        namespace.inodes.markSparse(target);
      }
      if (versions.contains(source)) {
        namespace.versions.removeChecked(source, user, operation.wallMillis());
        continue;
      }
      namespace.tree.setChunks(source, ChunkList.empty());
      Inode.Directory parent = Objects.requireNonNull(source.parent);
      namespace.edit(parent).setModified(operation.wallMillis());
      namespace.changes.leaving(source, operation.wallMillis());
      // At once, so that a reader of the source gets an error instead of an empty file.
      namespace.purges.purge(source);
    }
    namespace.tree.setChunks(target, target.chunks.plus(added.build().toArray()));
    namespace.edit(target).setModified(operation.wallMillis());
    namespace.changes.written(target, operation.wallMillis());
    return target;
  }

  private static Set<Inode.File> checkSources(
      Namespace namespace, ChunkTable chunks, Operation.Concat operation, Inode.File target) {
    if (operation.sources().isEmpty()) {
      throw invalid(operation.target() + ": concat needs at least one source");
    }
    Set<Inode.File> sources = new LinkedHashSet<>();
    for (FilePath path : operation.sources()) {
      Inode.File source = requireClosed(namespace, chunks, path);
      if (source == target || !sources.add(source)) {
        throw invalid(path + ": is named twice in one concat");
      }
      namespace.versions.checkMove(namespace.lookup.requireEntry(path), path, operation.target());
      if (namespace.links.hasSeveralKeptNames(source)) {
        throw invalid(path + ": has hard links, which would lose their content");
      }
      if (source.durability().ofChunks() != target.durability().ofChunks()) {
        throw invalid(path + ": its durability differs from that of " + operation.target());
      }
      if (source.chunkBytes() > target.chunkBytes()) {
        throw invalid(path + ": its chunk size is larger than that of " + operation.target());
      }
    }
    return sources;
  }

  private static Inode.File requireClosed(Namespace namespace, ChunkTable chunks, FilePath path) {
    Inode.File file = namespace.lookup.requireRegularFile(namespace.lookup.entryPath(path));
    FileId id = new FileId(file.id);
    namespace.writers.checkNoWriter(path, id);
    if (namespace.writers.fenceFloor(id) > 0) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.FENCED, "has a fencing token and cannot be concatenated");
    }
    for (ChunkHandle handle : chunks.inUse(id)) {
      ChunkEntry chunk = chunks.get(handle);
      if (!chunk.hasFinalLength() || chunk.hasFixedLength()) {
        throw LeaseFsException.at(path.text(), ErrorCode.BUSY, "is still being closed");
      }
    }
    return file;
  }
}
