package io.leasefs.master.state.inode;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import java.util.IdentityHashMap;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Keeps a {@link FileIndex} for each file with many chunks, and builds one on demand for the
 * others. The indexes follow from the files and the chunk table, so they are not in checkpoints.
 *
 * <p>An index takes about four bytes per chunk. Loading a checkpoint rebuilds the indexes.
 */
public final class FileIndexTable {
  private static final int MIN_CHUNKS = 6;

  private final NavigableMap<Long, FileIndex> byFile = new TreeMap<>();
  private final ChunkTable chunks;

  FileIndexTable(ChunkTable chunks) {
    this.chunks = chunks;
  }

  FileIndex of(Inode.File file) {
    FileIndex kept = isLarge(file) ? byFile.get(file.id) : null;
    return kept != null ? kept : count(file);
  }

  void usageChanged(ChunkHandle chunk, ChunkReference position, Usage change) {
    FileIndex index = byFile.get(position.file().value());
    if (index != null) {
      index.add(position.index(), chunk.isHole(), change);
    }
  }

  /** Called before the chunk table reports each chunk of a file that had none. */
  void beginCounting(Inode.File file) {
    if (isLarge(file)) {
      byFile.put(file.id, new FileIndex(file));
    }
  }

  /** Called when the file has a new list of chunks, and the chunk table agrees with it. */
  void listChanged(Inode.File file) {
    if (isLarge(file)) {
      byFile.computeIfAbsent(file.id, _ -> count(file)).trim();
    } else {
      byFile.remove(file.id);
    }
  }

  /** Like {@link #listChanged}, if the chunk table has not reported the changes in a range. */
  void recount(Inode.File file, int from, int to) {
    FileIndex index = byFile.get(file.id);
    if (index != null) {
      index.recount(from, to, i -> usageAt(file, i));
    }
    listChanged(file);
  }

  /** Indexes the files of a checkpoint. A snapshot or clone takes its lengths from its source. */
  public void build(InodeTable inodes) {
    IdentityHashMap<ChunkList, FileIndex> byList = new IdentityHashMap<>();
    inodes.forEach(inode -> {
      if (inode instanceof Inode.File file && isLarge(file)) {
        FileIndex source = byList.get(file.chunks);
        FileIndex index = source == null ? count(file) : countCopy(file, source);
        byList.put(file.chunks, index);
        byFile.put(file.id, index);
      }
    });
  }

  private FileIndex count(Inode.File file) {
    FileIndex index = new FileIndex(file);
    index.recount(0, file.chunks.size(), i -> usageAt(file, i));
    return index;
  }

  private FileIndex countCopy(Inode.File file, FileIndex source) {
    FileIndex index = new FileIndex(file);
    index.recount(
        0,
        file.chunks.size(),
        i ->
            chunks.isOwner(file.chunks.get(i), file.position(i))
                ? chunks.usage(file.chunks.get(i))
                : ChunkTable.usage(source.length(i), 0));
    return index;
  }

  private Usage usageAt(Inode.File file, int index) {
    return chunks.usage(file.chunks.get(index), file.position(index));
  }

  private static boolean isLarge(Inode.File file) {
    return file.chunks.size() >= MIN_CHUNKS;
  }

  public boolean isCorrect(Inode.File file) {
    FileIndex kept = byFile.get(file.id);
    return kept == null ? !isLarge(file) : isLarge(file) && kept.agreesWith(count(file));
  }
}
