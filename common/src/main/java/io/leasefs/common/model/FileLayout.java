package io.leasefs.common.model;

import java.util.List;

/**
 * A file's chunks, or a part of them.
 *
 * @param file the file
 * @param status as logged; each chunk counts with the length at which it was last sealed
 * @param chunks in order, without gaps
 * @param complete whether the list ends with the file's last chunk
 */
public record FileLayout(
    FileId file, FileStatus status, List<ChunkLayout> chunks, boolean complete) {
  public FileLayout {
    chunks = List.copyOf(chunks);
  }

  /** The chunks that have replicas. */
  public List<ChunkLayout> storedChunks() {
    return chunks.stream().filter(chunk -> !chunk.isHole()).toList();
  }

  /**
   * Where the next part begins, if this one is neither empty nor complete. Such a part never ends
   * with a hole.
   */
  public int nextIndex() {
    return chunks.get(chunks.size() - 1).index() + 1;
  }

  /** Returns this layout under another of the file's names. */
  public FileLayout withPath(FilePath path) {
    return status.path().equals(path)
        ? this
        : new FileLayout(file, status.withPath(path), chunks, complete);
  }
}
