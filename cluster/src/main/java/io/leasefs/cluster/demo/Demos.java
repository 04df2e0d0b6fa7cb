package io.leasefs.cluster.demo;

import io.leasefs.client.LeaseFsConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Sets a demo up, runs it, keeps its evidence and judges. One thread. */
public final class Demos {
  private final Consumer<String> lines;
  private final @Nullable Path file;
  private final @Nullable Path evidence;

  /**
   * What all demos of one command share.
   *
   * @param lines receives the narration, from several threads
   * @param file local file to write and read back; null: a random one
   * @param evidence where to keep the evidence; null: nowhere
   */
  public Demos(Consumer<String> lines, @Nullable Path file, @Nullable Path evidence) {
    this.lines = lines;
    this.file = file;
    this.evidence = evidence;
  }

  /** A verdict and which demo it is of. */
  public record Judged(String demo, Verdict verdict) {}

  /** Judges kept evidence. */
  public static Judged judge(Path folder) throws IOException {
    Evidence read = new EvidenceFolder(folder).read();
    return new Judged(read.facts().demo(), Verdict.of(read));
  }

  /** On a cluster of its own: one master, four chunkservers. */
  public Verdict onOwn(Demo.Kind kind, DemoStage stage) throws IOException, InterruptedException {
    return run(new Demo(kind, new MiniDemoCluster(stage.cluster()), lines, file));
  }

  /** On a cluster that runs already. */
  public Verdict onRunning(Demo.Kind kind, LeaseFsConfig config, Optional<Path> folder)
      throws IOException, InterruptedException {
    try (RunningDemoCluster cluster = new RunningDemoCluster(config, folder, lines)) {
      return run(new Demo(kind, cluster, lines, file));
    }
  }

  private Verdict run(Demo demo) throws IOException, InterruptedException {
    Evidence gathered = demo.run();
    if (evidence != null) {
      new EvidenceFolder(evidence).write(gathered);
    }
    return Verdict.of(gathered);
  }
}
