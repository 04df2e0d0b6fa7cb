package io.leasefs.cli.command;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Quantities;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that give mounts a cache on a local disk. */
public final class DiskCacheOptions {
  private static final long MIN_BYTES = 1 << 20;

  @Option(
      names = "--cache-dir",
      paramLabel = "DIR",
      description = "Keep what has been read in this local directory, also after unmounting.")
  private @Nullable String directory;

  @Option(
      names = "--cache-size",
      paramLabel = "SIZE",
      description = "How much space --cache-dir may take, such as 500GiB.")
  private @Nullable String size;

  /** Checks the options, and returns the directory that they name, without touching it. */
  public Optional<CacheDirectory.Wanted> parse(Function<String, Path> localPaths) {
    if (directory == null && size == null) {
      return Optional.empty();
    }
    if (directory == null || size == null) {
      throw invalid(
          "--cache-dir and --cache-size need each other",
          "pass both, as in --cache-dir /nvme/leasefs --cache-size 500GiB");
    }
    long bytes = Quantities.parseSize(size);
    if (bytes < MIN_BYTES) {
      throw invalid("--cache-size must be at least 1MiB, not " + size);
    }
    return Optional.of(new CacheDirectory.Wanted(localPaths.apply(directory), bytes));
  }
}
