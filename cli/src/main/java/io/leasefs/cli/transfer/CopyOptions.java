package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.output.Quantities;
import io.leasefs.common.text.Printable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of put, get, cp and sync that select files and limit the load. */
final class CopyOptions {
  private static final int DEFAULT_TRANSFERS = 8;
  private static final int MAX_TRANSFERS = 32;

  @Option(
      names = "--include",
      paramLabel = "GLOB",
      description = "In a tree, copy only matching files and the contents of matching directories.")
  private List<String> includes = new ArrayList<>();

  @Option(
      names = "--exclude",
      paramLabel = "GLOB",
      description =
          "In a tree, skip matching entries. A GLOB with a '/' matches the path below SRC.")
  private List<String> excludes = new ArrayList<>();

  @Option(
      names = "--bwlimit",
      paramLabel = "SIZE",
      description = "Copy at most this much per second, such as 10MiB. Default: no limit.")
  private String bandwidth = "0";

  @Option(
      names = "--transfers",
      paramLabel = "N",
      description = "Files copied at once, 1 to 32. Default: 8.")
  private int transfers = DEFAULT_TRANSFERS;

  private @Nullable Throttle throttle;

  TreeFilter filter() {
    return new TreeFilter(includes, excludes);
  }

  /** One for the whole command, so that the limit holds across its sources. */
  Throttle throttle() {
    if (throttle == null) {
      throttle = new Throttle(Quantities.parseSize(bandwidth));
    }
    return throttle;
  }

  int transfers() {
    if (transfers < 1 || transfers > MAX_TRANSFERS) {
      throw invalid("--transfers: " + transfers + " is out of range", "give 1 to " + MAX_TRANSFERS);
    }
    return transfers;
  }

  /** These options as they would be typed, each after a space; empty if none was given. */
  String typed() {
    StringBuilder text = new StringBuilder();
    includes.forEach(glob -> text.append(" --include ").append(Printable.shellWord(glob)));
    excludes.forEach(glob -> text.append(" --exclude ").append(Printable.shellWord(glob)));
    return text
        + (bandwidth.equals("0") ? "" : " --bwlimit " + Printable.shellWord(bandwidth))
        + (transfers == DEFAULT_TRANSFERS ? "" : " --transfers " + transfers);
  }
}
