package io.leasefs.tools.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.demo.DemoStage;
import java.io.IOException;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The options and the narration that all demos share. */
abstract class NarratedCommand extends BaseCommand {
  @Option(
      names = "--ttl",
      paramLabel = "DURATION",
      description = "Lease duration of the demo's own cluster. Default: 10s.")
  private String ttl = "10s";

  @Option(names = "--keep", description = "Keep the cluster's directory.")
  private boolean keep;

  @Option(names = "--secure", description = "Use mutual TLS, with a CA of its own.")
  private boolean secure;

  private final long beganNanos = System.nanoTime();

  int chunkServers() {
    return DemoStage.NODES;
  }

  /** Adjusts the demo's own cluster before it starts. */
  MiniConfig configure(MiniConfig config) {
    return config;
  }

  final DemoStage startStage() throws IOException, InterruptedException {
    long ttlNanos = LeaseTimes.parse("--ttl", ttl);
    return new DemoStage(
        configure(DemoStage.config(ttlNanos, keep, chunkServers()).withSecure(secure)),
        ttlNanos,
        this::say);
  }

  final synchronized void say(String sentence) {
    if (!out().isJson()) {
      out()
          .line(
              String.format(
                  Locale.ROOT, "[%5.1fs] %s", (System.nanoTime() - beganNanos) / 1e9, sentence));
      out().flush();
    } else if (!quiet()) {
      streams().err().println(sentence);
    }
  }
}
