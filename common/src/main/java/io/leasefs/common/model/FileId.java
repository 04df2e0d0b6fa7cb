package io.leasefs.common.model;

/**
 * Identifies a file or directory, and is never reused. It packs the cluster generation and a
 * counter like an {@link Ordinal}; the log index would not do, because one entry may create several
 * directories. Frames refer to files by id, so a rename does not affect writers.
 */
public record FileId(long value) implements Comparable<FileId> {
  public FileId {
    if (value < 0) {
      throw new IllegalArgumentException("negative FileId: " + value);
    }
  }

  @Override
  public int compareTo(FileId other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return Long.toString(value);
  }
}
