package io.leasefs.tools.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Quantities;
import io.leasefs.tools.bench.LockBench;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs bench locks}. */
@Command(
    name = "locks",
    description = "Measure lock hand-overs, or the master's CPU time with held locks.",
    footer = {
      "",
      "Examples:",
      "  leasefs bench locks --etcd /usr/bin/etcd",
      "  leasefs bench locks --held 10000"
    })
final class LockBenchCommand extends BaseCommand {
  @Option(
      names = "--etcd",
      paramLabel = "PROGRAM",
      description = "Also start and measure this etcd.")
  private Optional<Path> etcd = Optional.empty();

  @Option(
      names = "--held",
      paramLabel = "N",
      description = "Hold this many locks and measure CPU time instead.")
  private Optional<Integer> held = Optional.empty();

  @Option(
      names = "--clients",
      paramLabel = "N",
      description = "Clients, each with its own connection. Default: 8.")
  private int clients = 8;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      description = "Length of the warm-up, and of the measurement. Default: 18s.")
  private String duration = "18s";

  @Override
  protected int run() throws Exception {
    Duration time = Duration.ofNanos(Quantities.parseDuration(duration));
    require(clients >= 2 && clients <= 1_000, "--clients must be 2 to 1000");
    require(time.toSeconds() >= 1, "--duration must be at least 1s");
    require(held.orElse(1) >= 1 && held.orElse(1) <= 100_000, "--held must be 1 to 100000");
    require(held.isEmpty() || etcd.isEmpty(), "--held cannot be combined with --etcd");
    etcd.ifPresent(program ->
        require(Files.isExecutable(program), "--etcd: " + program + " is not an executable file"));
    LockBench bench = new LockBench(clients, time, out()::event);
    if (held.isPresent()) {
      bench.held(held.get());
    } else {
      bench.handOvers(etcd);
    }
    return ExitCode.DONE;
  }

  private void require(boolean valid, String message) {
    if (!valid) {
      throw usageError(message);
    }
  }
}
