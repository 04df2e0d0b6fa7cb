package io.leasefs.common.api;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/** The messages with which a client gets the CRC32C of many files at once. */
@Internal
public final class Checksums {
  /** The most files in one answer. */
  public static final int MAX_FILES = 1_000;

  /** The most chunks that the master examines for one answer, and thus of one file. */
  public static final int MAX_CHUNKS = 16_384;

  private Checksums() {}

  /** A file as a lookup has shown it. */
  @Internal
  public record Seen(FileId file, long changedMillis, long contentVersion) {
    public static Seen of(FileStatus status) {
      return new Seen(
          status.id(), status.details().changedMillis(), status.details().contentVersion());
    }
  }

  /** The files whose checksums are wanted. */
  @Internal
  public record Request(List<Seen> files) {
    public Request {
      files = List.copyOf(files);
    }
  }

  /**
   * The answer for the first files of a request, and for at least one.
   *
   * @param checksums empty for a file that has changed since it was seen, that is being written,
   *     that has too many chunks, or that the caller may not read
   */
  @Internal
  public record Page(List<Optional<Integer>> checksums) {
    public Page {
      checksums = List.copyOf(checksums);
    }
  }
}
