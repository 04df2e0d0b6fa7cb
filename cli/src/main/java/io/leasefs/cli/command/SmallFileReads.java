package io.leasefs.cli.command;

import static io.leasefs.common.error.ErrorCode.INVALID_ARGUMENT;
import static io.leasefs.common.error.ErrorCode.LOG_SHORT;
import static io.leasefs.common.error.ErrorCode.NOT_A_DIRECTORY;
import static io.leasefs.common.error.ErrorCode.NOT_FOUND;
import static io.leasefs.common.error.ErrorCode.PERMISSION;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads small, closed files by the layouts in a page of their directory, without a request for
 * each. It takes no cache leases, so no writer waits for the command. Instead the bytes must match
 * the listed checksum, which makes them the whole file as it was when the page was fetched. An
 * empty result means that the file must be opened as usual. Blocks.
 */
public final class SmallFileReads {
  private static final int MIN_PAGE = 64;
  private static final int READABLE_BY_ALL = 0444;

  /** The ordinary lookup reports these if they apply to it. A read-only master lists no layouts. */
  private static final ErrorCode[] NO_PAGE = {
    NOT_FOUND, NOT_A_DIRECTORY, PERMISSION, INVALID_ARGUMENT, LOG_SHORT
  };

  private final BaseCommand command;
  private final Cache<FilePath, FileLayout> listed =
      CacheBuilder.newBuilder().maximumSize(8_192).expireAfterWrite(Duration.ofSeconds(10)).build();

  /** The calls of {@link #layout} since the last page. A command's first file needs no page. */
  private int uses;

  public SmallFileReads(BaseCommand command) {
    this.command = command;
  }

  /** Fetches the page that begins with this file, unless it is listed. For one thread only. */
  public Optional<FileLayout> layout(FilePath file) {
    if (uses > 0 && !file.isRoot() && !command.acceptsStaleLookups() && known(file).isEmpty()) {
      int limit = Math.clamp(4L * uses, MIN_PAGE, Caching.Listing.MAX_ENTRIES);
      uses = 0;
      Tolerated.get(
              () -> InternalAccess.lookups(command.client()).layoutsFrom(file, limit), NO_PAGE)
          .orElse(List.of())
          .forEach(layout -> listed.put(layout.status().path(), layout));
    }
    uses++;
    return known(file).filter(SmallFileReads::isFinal);
  }

  /** Reads a file if it is listed with this status. It fetches no page. Thread-safe. */
  public Optional<InputStream> read(FileStatus file) {
    return known(file.path())
        .filter(layout -> layout.status().equals(file) && isFinal(layout))
        .filter(_ -> file.lengthBytes() <= SmallFiles.MAX_FILE_BYTES && !file.isSparse())
        .flatMap(layout -> Tolerated.get(() -> verified(layout), NOT_FOUND, PERMISSION))
        .flatMap(content -> content);
  }

  /** Combines {@link #layout} and {@link #read(FileStatus)}. */
  public Optional<InputStream> read(FilePath file) {
    return layout(file).flatMap(layout -> read(layout.status()));
  }

  /** The CRC32C of a result of {@link #layout}. */
  public static int checksum(FileLayout layout) {
    return layout.chunks().isEmpty() ? 0 : layout.chunks().get(0).seal().orElseThrow().checksum();
  }

  private Optional<FileLayout> known(FilePath file) {
    return Optional.ofNullable(listed.getIfPresent(file));
  }

  /** The master lists a chunk only for a caller who may read it, but an empty file has none. */
  private static boolean isFinal(FileLayout layout) {
    FileStatus file = layout.status();
    boolean isPublic = (file.mode() & READABLE_BY_ALL) == READABLE_BY_ALL && file.acl().isEmpty();
    return layout.complete()
        && layout.chunks().size() <= 1
        && file.openWriters() == 0
        && (layout.chunks().isEmpty()
            ? isPublic && !file.isDirectory() && !file.isSymlink()
            : layout.chunks().get(0).withoutPlaceholder().seal().isPresent());
  }

  private Optional<InputStream> verified(FileLayout layout) {
    byte[] bytes = new byte[(int) layout.status().lengthBytes()];
    try (FileReader reader = command.client().open(layout)) {
      return reader.read(0, ByteBuffer.wrap(bytes)) == bytes.length
              && Crc32c.of(ByteBuffer.wrap(bytes)) == checksum(layout)
          ? Optional.of(new ByteArrayInputStream(bytes))
          : Optional.empty();
    }
  }
}
