package io.leasefs.master.state;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.FileIndex;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.FormerContents;
import java.util.OptionalLong;

/**
 * Shortens a file in one step (protocol, section 8). Chunks past the new end are removed. The chunk
 * that holds the new end gets a fixed length, and its replicas are trimmed to it later.
 */
public final class Truncation {
  private Truncation() {}

  /** Whether a chunk may be shortened or removed: no primary can change or serve it. */
  public static boolean isQuiescent(ChunkEntry chunk) {
    return chunk.isSealed() && chunk.lease().isEmpty() && chunk.pending().isEmpty();
  }

  /** The chunk with the last byte that is kept. Empty chunks at the new end come after it. */
  static int firstAffected(FileIndex index, long lengthBytes) {
    return lengthBytes <= 0 ? 0 : index.indexAt(lengthBytes - 1);
  }

  static void apply(
      Namespace namespace,
      ChunkTable chunks,
      Inode.File file,
      Operation.Truncate operation,
      long ordinal) {
    long length = operation.lengthBytes();
    FileIndex index = namespace.tree.index(file);
    int first = firstAffected(index, length);
    int removed = 0;
    ChunkEntry shortened = null;
    long end = index.offset(first);
    long keptZeros = 0;
    for (int i = first; i < file.chunks.size(); i++) {
      if (end >= length && chunks.findActive(file.chunks.get(i)) == null) {
        // A hole or a packed chunk is quiescent, so its record need not be read.
        end += index.length(i);
        removed++;
        continue;
      }
      ChunkEntry chunk = chunks.get(file.chunks.get(i));
      long start = end;
      end += chunk.loggedLength().orElse(0);
      if (start < length && end <= length && chunk.loggedLength().isPresent()) {
        continue;
      }
      if (!isQuiescent(chunk)) {
        throw new LeaseFsException(
            ErrorCode.BUSY, "chunk " + chunk.handle() + " is still being written");
      }
      if (start < length && chunk.isHole()) {
        removed++;
        keptZeros = length - start;
      } else if (start < length && chunks.isImmutable(chunk)) {
        throw new LeaseFsException(
            ErrorCode.BUSY, "chunk " + chunk.handle() + " is shared and has not been copied yet");
      } else if (start < length) {
        shortened = chunk.withFixedLength(OptionalLong.of(length - start));
      } else {
        removed++;
      }
    }
    if (length < 0 || length > end) {
      throw LeaseFsException.at(
          namespace.lookup.pathOf(file).text(),
          ErrorCode.INVALID_ARGUMENT,
          "cannot truncate to " + length + " bytes: the file has " + end);
    }
    // Retained chunks record their offsets, so they leave before an earlier chunk is shortened.
    if (length == 0 && removed > 0) {
      // Sealing a chunk for this truncation has given the file a provisional time.
      ModificationTimes.Times before = new ModificationTimes(namespace).settled(file);
      namespace.formerContents.empty(
          new FormerContents.Change(
              file,
              before.modifiedMillis(),
              before.changedMillis(),
              operation.call().user(),
              ordinal,
              operation.wallMillis()),
          operation.skipTrash());
    } else if (removed > 0) {
      namespace.references.truncate(file, file.chunks.size() - removed, ordinal);
    }
    if (removed > 0) {
      namespace.writers.markTruncated(operation.file());
    }
    if (keptZeros > 0) {
      namespace.references.addHoles(file, keptZeros);
    }
    if (shortened != null) {
      chunks.put(shortened);
    }
    if (length < end) {
      new ModificationTimes(namespace).contentChanged(file, operation.wallMillis());
    }
  }
}
