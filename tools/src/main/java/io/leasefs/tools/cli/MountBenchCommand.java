package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.primitives.Ints;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.tools.bench.ClientTarget;
import io.leasefs.tools.bench.MountBench;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench mount}. */
@Command(
    name = "mount",
    description = "Measure a mount against the Java client and other file systems.",
    footer =
        """

        Writes and reads one large file. Overwrites 400 random pages of 8 KiB in a sparse file of
        eight times that size, with a sync after each. Then unpacks, lists and removes a tree with
        tar, find and rm. DIR must be in a mount of the current cluster.

        Examples:
          leasefs bench mount ~/leasefs
          leasefs bench mount ~/leasefs --compare /mnt/other --size 256MiB --json
        """)
public final class MountBenchCommand extends BaseCommand {
  @Parameters(paramLabel = "DIR", description = "A writable directory in a mount.")
  private String mounted = "";

  @Option(names = "--compare", paramLabel = "DIR", description = "Also measure this directory.")
  private List<String> others = new ArrayList<>();

  @Option(names = "--size", paramLabel = "SIZE", description = "Of the file. Default: 1GiB.")
  private String size = "1GiB";

  @Option(names = "--files", paramLabel = "N", description = "In the tree. Default: 10000.")
  private int files = 10_000;

  @Override
  protected int run() throws IOException, InterruptedException {
    long mebibytes = Quantities.parseSize(size) >> 20;
    if (mebibytes < 1 || files < 1) {
      throw invalid("--size must be at least 1MiB, and --files at least 1");
    }
    Path directory = localPath(mounted);
    if (!Files.getFileStore(directory).type().equals("fuse.leasefs")) {
      throw invalid(mounted + ": is not in a mount", "see 'leasefs mount --help'");
    }
    try (MountBench bench = new MountBench(Ints.saturatedCast(mebibytes), files, out()::event)) {
      bench.measureClient(
          new ClientTarget(client(), () -> LeaseFs.connect(settings().clientConfig()), 0));
      bench.measureDirectory("mount", directory);
      bench.measureRepeatedStat(directory);
      for (String other : others) {
        bench.measureDirectory(other, localPath(other));
      }
    }
    return ExitCode.DONE;
  }

  @Override
  protected LeaseFsConfig clientConfig(LeaseFsConfig defaults) {
    return defaults.withShortLived(false);
  }
}
