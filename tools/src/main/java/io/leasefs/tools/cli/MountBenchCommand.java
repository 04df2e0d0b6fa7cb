package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.tools.bench.Results;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs bench mount}. */
@Command(
    name = "mount",
    description = "Time tar, find and rm on a tree in an existing mount.",
    footer = {
      "",
      "Examples:",
      "  leasefs bench mount ~/leasefs",
      "  leasefs bench mount ~/leasefs --files 1000 --json"
    })
final class MountBenchCommand extends BaseCommand {
  @Parameters(paramLabel = "DIR", description = "A writable directory.")
  private String mounted = "";

  @Option(names = "--files", paramLabel = "N", description = "In the tree. Default: 10000.")
  private int files = 10_000;

  @Override
  protected int run() throws IOException, InterruptedException {
    if (files < 1) {
      throw invalid("--files must be at least 1");
    }
    Path target = Files.createTempDirectory(localPath(mounted), "leasefs-bench-");
    Path scratch = Files.createTempDirectory("leasefs-bench-").toAbsolutePath();
    try {
      for (int i = 0; i < files; i++) {
        Path directory = Files.createDirectories(scratch.resolve("tree/" + i / 100));
        Files.write(directory.resolve("f" + i), new byte[4096]);
      }
      String archive = scratch.resolve("tree.tar").toString();
      double _ = seconds(scratch, "tar", "-cf", archive, "tree");
      Results results = out()::event;
      results.figure("unpack", "tar -x", seconds(target, "tar", "-xf", archive), "s");
      results.figure("find", "find", seconds(target, "find", "tree"), "s");
      results.figure("delete", "rm -r", seconds(target, "rm", "-r", "tree"), "s");
    } finally {
      MoreFiles.deleteRecursively(scratch, RecursiveDeleteOption.ALLOW_INSECURE);
      MoreFiles.deleteRecursively(target, RecursiveDeleteOption.ALLOW_INSECURE);
    }
    return ExitCode.DONE;
  }

  private static double seconds(Path directory, String... command)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile()).inheritIO();
    long start = System.nanoTime();
    if (builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start().waitFor() != 0) {
      throw new IOException("'" + String.join(" ", command) + "' failed in " + directory);
    }
    return (System.nanoTime() - start) / 1e9;
  }
}
