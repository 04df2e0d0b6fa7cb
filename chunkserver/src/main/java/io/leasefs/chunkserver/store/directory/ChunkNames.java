package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The paths of a replica's files, such as {@code chunks/5c/51c.data} and {@code
 * chunks/5c/51c.journal}. The handle's last two hex digits select one of 256 directories.
 */
public record ChunkNames(ChunkHandle handle) {
  public static final String ROOT = "chunks";
  public static final String JOURNAL = ".journal";
  public static final String DATA = ".data";

  /** Suffix of a temporary file that is renamed when complete. */
  public static final String NEW = ".new";

  /** Suffix of the marker that a failed write or fsync leaves. The replica must not be trusted. */
  public static final String FAILED = ".failed";

  /** Suffix of the marker of a copy that lacks blocks, so that it is not taken for intact. */
  public static final String PARTIAL = ".partial";

  /** Suffix of a quarantined data file: one that no journal or pack record describes. */
  public static final String ORPHAN = ".orphan";

  /** Suffix of the marker beside a data file that is still being copied. */
  public static final String COPYING = ".copy" + NEW;

  /** Suffix of the complete journal of a replica that is about to replace another. */
  public static final String STAGED = ".staged" + NEW;

  public static String folder(int index) {
    return ROOT + "/" + HexFormat.of().toHexDigits((byte) index);
  }

  public String folder() {
    return folder((int) (handle.value() & 0xff));
  }

  public String data() {
    return base() + DATA;
  }

  public String journal() {
    return base() + JOURNAL;
  }

  public String stagedJournal() {
    return base() + STAGED;
  }

  public String orphan() {
    return base() + ORPHAN;
  }

  public String copying() {
    return base() + COPYING;
  }

  public String partial() {
    return base() + PARTIAL;
  }

  public String failed() {
    return base() + FAILED;
  }

  /** Durably creates the failure marker, so that the replica is not trusted after a restart. */
  public void markFailed(Disk disk) throws IOException {
    disk.open(failed(), /* create= */ true).close();
    disk.forceFolder(folder());
  }

  private String base() {
    return folder() + "/" + Long.toHexString(handle.value());
  }

  /** Parses the chunk handle from the path of a journal or data file. */
  public static Optional<ChunkHandle> ofPath(String path) {
    return ofJournal(path.substring(path.lastIndexOf('/') + 1).replace(DATA, JOURNAL));
  }

  /** Parses the chunk handle from a journal's file name. */
  public static Optional<ChunkHandle> ofJournal(String name) {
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
