package io.leasefs.chunkserver.store;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The paths of a replica's files, such as {@code chunks/5c/51c.data} and {@code
 * chunks/5c/51c.journal}. The handle's last two hex digits select one of 256 directories.
 */
record ChunkNames(ChunkHandle handle) {
  static final String ROOT = "chunks";
  static final String JOURNAL = ".journal";
  static final String DATA = ".data";

  /** Suffix of a temporary file that is renamed when complete. */
  static final String NEW = ".new";

  /** Suffix of the marker that a failed write or fsync leaves. The replica must not be trusted. */
  static final String FAILED = ".failed";

  static String folder(int index) {
    return ROOT + "/" + HexFormat.of().toHexDigits((byte) index);
  }

  String folder() {
    return folder((int) (handle.value() & 0xff));
  }

  String data() {
    return base() + DATA;
  }

  String journal() {
    return base() + JOURNAL;
  }

  String failed() {
    return base() + FAILED;
  }

  /** Durably creates the failure marker, so that the replica is not trusted after a restart. */
  void markFailed(Disk disk) throws IOException {
    disk.open(failed(), true).close();
    disk.forceFolder(folder());
  }

  private String base() {
    return folder() + "/" + Long.toHexString(handle.value());
  }

  /** Parses the chunk handle from a journal's file name. */
  static Optional<ChunkHandle> ofJournal(String name) {
    if (!name.endsWith(JOURNAL)) {
      return Optional.empty();
    }
    try {
      String digits = name.substring(0, name.length() - JOURNAL.length());
      return Optional.of(new ChunkHandle(Long.parseUnsignedLong(digits, 16)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
