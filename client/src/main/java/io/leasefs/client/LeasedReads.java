package io.leasefs.client;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Internal;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The lookups that take cache leases even if the client's others do not. The S3 gateway uses them
 * for what it reads, so that the lookups of its writes leave no leases behind. Thread-safe.
 */
@Internal
public final class LeasedReads {
  private final MasterCalls masters;
  private final Function<String, FileReader> opener;

  /** Null for strict reads. */
  private final @Nullable MetadataCache cache;

  LeasedReads(
      MasterCalls masters, @Nullable MetadataCache cache, Function<String, FileReader> opener) {
    this.masters = masters;
    this.cache = cache;
    this.opener = opener;
  }

  /** Like {@link LeaseFs#open(String)}. */
  public FileReader open(String path) {
    return opener.apply(path);
  }

  /** The first page of a file's layout, if it is leased and the file has this status now. */
  public Optional<FileLayout> layoutIfUnchanged(FileStatus file) {
    return Optional.ofNullable(cache == null ? null : cache.cachedLayout(file.path(), file.id()))
        .filter(layout -> layout.status().equals(file));
  }

  /** A file's CRC32C, if it follows from {@link #layoutIfUnchanged}. */
  public Optional<Integer> checksum(FileStatus file) {
    FileLayout layout = layoutIfUnchanged(file).orElse(null);
    if (layout == null || !layout.complete()) {
      return Optional.empty();
    }
    int checksum = 0;
    for (ChunkLayout chunk : layout.chunks()) {
      ChunkSeal seal = chunk.withoutPlaceholder().seal().orElse(null);
      // Only the master knows whether a chunk without replicas is lost.
      if (seal == null || chunk.locations().isEmpty()) {
        return Optional.empty();
      }
      checksum = Crc32c.combine(checksum, seal.checksum(), seal.lengthBytes());
    }
    return Optional.of(checksum);
  }

  /** Like {@link LeaseFs#stat}, with the limits of {@link Caching#settingsOf}. */
  public FileStatus settings(String directory) {
    if (cache == null) {
      return masters.ask("stat", directory, MasterApi::stat);
    }
    masters.checkCluster();
    FilePath path = FilePath.parse(directory);
    return Tolerated.get(
            () -> Waits.join(cache.settings(path)),
            ErrorCode.NOT_FOUND,
            ErrorCode.NOT_A_DIRECTORY,
            ErrorCode.PERMISSION)
        .filter(found -> found.path().equals(path))
        .orElseGet(() -> Waits.join(cache.stat(path)));
  }
}
