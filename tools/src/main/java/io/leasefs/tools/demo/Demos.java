package io.leasefs.tools.demo;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.tools.evidence.Evidence;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sets up a demo, runs it, saves its evidence and checks it. Not thread-safe. */
public final class Demos {
  private final Consumer<String> lines;
  private final @Nullable Path file;
  private final @Nullable Path evidence;

  /**
   * Takes the options that all demos of one command share.
   *
   * @param lines receives the narration, from several threads
   * @param file a local file to write and read back, or null for random content
   * @param evidence the directory in which to save the evidence, or null
   */
  public Demos(Consumer<String> lines, @Nullable Path file, @Nullable Path evidence) {
    this.lines = lines;
    this.file = file;
    this.evidence = evidence;
  }

  /** A demo's name and its verdict. */
  public record Judged(String demo, Verdict verdict) {}

  /** Checks saved evidence. */
  public static Judged judge(Path directory) throws IOException {
    Evidence read = new EvidenceDirectory(directory).read();
    return new Judged(read.facts().demo(), Verdict.of(read));
  }

  /** Runs a demo on its own cluster. */
  public Verdict onOwn(Demo.Kind kind, DemoStage stage) throws IOException, InterruptedException {
    return run(new Demo(kind, new MiniDemoCluster(stage.cluster()), lines, file));
  }

  /** Runs a demo on a cluster that is already running. */
  public Verdict onRunning(Demo.Kind kind, LeaseFsConfig config, Optional<Path> directory)
      throws IOException, InterruptedException {
    try (RunningDemoCluster cluster = new RunningDemoCluster(config, directory, lines)) {
      return run(new Demo(kind, cluster, lines, file));
    }
  }

  private Verdict run(Demo demo) throws IOException, InterruptedException {
    Evidence gathered = demo.run();
    if (evidence != null) {
      new EvidenceDirectory(evidence).write(gathered);
    }
    return Verdict.of(gathered);
  }
}
