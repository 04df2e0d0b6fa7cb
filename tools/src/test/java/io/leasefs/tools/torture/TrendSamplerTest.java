package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.CheckedDirectory.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FileInputStream;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class TrendSamplerTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  @TempDir Path cluster;

  /** Holds 200 MiB of heap until its input ends. */
  static final class Child {
    public static void main(String[] arguments) throws IOException {
      byte[] held = new byte[200 << 20];
      System.out.println("ready");
      try {
        var _ = System.in.read();
      } finally {
        Reference.reachabilityFence(held);
      }
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void samplesAJvmWithALargeHeapAndForgetsItWhenItEnds() throws Exception {
    write("log/s3.log");
    Process child = start(Child.class);
    Map<String, OptionalLong> pids = new HashMap<>(Map.of("s3", OptionalLong.of(child.pid())));
    List<String> log = new ArrayList<>();
    TrendSampler sampler = new TrendSampler(cluster, Duration.ofHours(1), () -> pids, log::add);
    try {
      assertThat(child.inputReader().readLine()).isEqualTo("ready");
      sampler.poll(0, true);
      sampler.poll(MINUTE, false);
      sampler.poll(2 * MINUTE - 1, true);
      sampler.poll(2 * MINUTE, true);
    } finally {
      child.destroy();
    }

    assertThat(log).isEmpty();
    assertThat(sampler.report().processes().get("s3"))
        .hasEntrySatisfying(Resource.HEAP, it -> assertThat(it.peak()).isBetween(200.0, 210.0))
        .hasEntrySatisfying(Resource.NATIVE, it -> assertThat(it.peak()).isBetween(1.0, 199.0))
        .hasEntrySatisfying(Resource.THREADS, it -> assertThat(it.peak()).isGreaterThan(5))
        .containsEntry(Resource.OUTPUT, new Trend(1, List.of(), 1));
    assertThat(cluster.resolve("log/s3.samples")).content().contains("pid=" + child.pid(), "[B");

    pids.put("s3", OptionalLong.empty());
    sampler.poll(3 * MINUTE, true);
    assertThat(sampler.report().processes()).containsEntry("s3", Map.of());
  }

  /** Opens 100 more descriptors for each byte of its input. */
  static final class Opener {
    public static void main(String[] arguments) throws IOException {
      List<FileInputStream> held = new ArrayList<>();
      System.out.println("ready");
      while (System.in.read() >= 0) {
        for (int i = 0; i < 100; i++) {
          held.add(new FileInputStream("/dev/null"));
        }
        System.out.println(held.size());
      }
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void sampleHasTheMeanOfTheDescriptorsSinceTheLastOne() throws Exception {
    write("log/s3.log");
    Process child = start(Opener.class);
    Map<String, OptionalLong> pids = Map.of("s3", OptionalLong.of(child.pid()));
    TrendSampler sampler = new TrendSampler(cluster, Duration.ofHours(1), () -> pids, _ -> {});
    try {
      assertThat(child.inputReader().readLine()).isEqualTo("ready");
      for (int second = 0; second < 3; second++) {
        sampler.poll(second * MINUTE / 60, true);
      }
      child.getOutputStream().write(1);
      child.getOutputStream().flush();
      assertThat(child.inputReader().readLine()).isEqualTo("100");

      sampler.poll(MINUTE, true);
      assertThat(descriptorPeak(sampler)).as("one count of four has them").isBetween(25.0, 45.0);
      sampler.poll(2 * MINUTE, true);
      assertThat(descriptorPeak(sampler)).isBetween(100.0, 120.0);
    } finally {
      child.destroy();
    }
  }

  private static double descriptorPeak(TrendSampler sampler) {
    return sampler.report().processes().get("s3").get(Resource.DESCRIPTORS).peak();
  }

  @Test
  void logsAreAddedUpOverTheDisksOfOneProcess() throws IOException {
    write("log/master.log", "master/log/g/current/log_1-9", "master/log/g/sm/snapshot.1_9");
    write("master/audit.jsonl", "master/audit.jsonl.1", "master2/audit.jsonl");
    write("log/cs1.log", "cs1/events.jsonl", "cs1/chunks/1c/51c.data");
    write("cs1/chunks/1c/51c.journal", "cs1-disk7/chunks/1d/51d.journal");

    assertThat(LogSizes.of(cluster, "master"))
        .isEqualTo(Map.of(Resource.OUTPUT, 1.0, Resource.RAFT_LOG, 2.0, Resource.AUDIT, 2.0));
    assertThat(LogSizes.of(cluster, "cs1"))
        .isEqualTo(Map.of(Resource.OUTPUT, 1.0, Resource.EVENTS, 1.0, Resource.JOURNALS, 2.0));
  }

  @Test
  void histogramLeavesOutFillersAndMustBeWhole() throws IOException {
    List<String> lines =
        List.of(
            "   1:            10           9000  [Ljdk.internal.vm.FillerElement; (java.base@25)",
            "   2:            20            480  java.lang.String (java.base@25)",
            "Total            30           9480");
    assertThat(HeapHistogram.parse(lines).liveBytes()).isEqualTo(480);
    assertThatThrownBy(() -> HeapHistogram.parse(lines.subList(0, 2)))
        .isInstanceOf(IOException.class);
  }

  private static Process start(Class<?> main) throws Exception {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx6g",
            "-Xlog:disable",
            "-cp",
            Path.of(main.getProtectionDomain().getCodeSource().getLocation().toURI()).toString(),
            main.getName())
        .start();
  }

  private void write(String... paths) throws IOException {
    for (String path : paths) {
      Files.createDirectories(cluster.resolve(path).getParent());
      Files.write(cluster.resolve(path), new byte[MIB]);
    }
  }
}
