package io.leasefs.common.model;

/**
 * A committed seal. It is identified by (handle, serial, length), regardless of later versions.
 *
 * @param serial serial of the SEAL mutation
 * @param lengthBytes the chunk's final length
 * @param checksum CRC32C of the whole content; 0 for a user who may write the file but not read it
 */
public record ChunkSeal(long serial, long lengthBytes, int checksum) {
  private static final long PLACEHOLDER_SERIAL = -1;

  /**
   * Stands in for the seal of a chunk whose length is fixed while its content can change. No
   * replica holds such a seal, so a client that takes it for a real one waits and reads no wrong
   * byte.
   */
  public static ChunkSeal placeholder(long lengthBytes) {
    return new ChunkSeal(PLACEHOLDER_SERIAL, lengthBytes, 0);
  }

  public boolean isPlaceholder() {
    return serial == PLACEHOLDER_SERIAL;
  }

  /** The seal as a user gets it who may not read the content. */
  public ChunkSeal withoutChecksum() {
    return new ChunkSeal(serial, lengthBytes, 0);
  }

  /** Whether a request with this seal means that one. It may lack the checksum. */
  public boolean names(ChunkSeal held) {
    return equals(held) || equals(held.withoutChecksum());
  }
}
