package io.leasefs.tools.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasefs.cli.output.Json;
import io.leasefs.common.text.Printable;
import io.leasefs.fuse.fs.ClusterFileSystem;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Random;

/** Measures a mount with the workloads w1 and r1, scattered writes, and tar, find and rm. */
public final class MountBench implements AutoCloseable {
  private static final int FILE_BYTES = 4096;
  private static final int FILES_PER_DIRECTORY = 100;
  private static final int STATS = 10_000;
  private static final int PAGE_BYTES = 8192;
  private static final int SCATTERED_WRITES = 400;

  /** How many times longer the sparse file is than the file of w1. */
  private static final int SPARSE_FACTOR = 8;

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private final int mebibytes;
  private final int files;
  private final Results results;
  private final Path scratch = Files.createTempDirectory("leasefs-bench-");

  public MountBench(int mebibytes, int files, Results results) throws IOException {
    this.mebibytes = mebibytes;
    this.files = files;
    this.results = results;
  }

  public void measureClient(Target client) throws IOException, InterruptedException {
    measureTransfers("Java client", client);
  }

  public void measureDirectory(String target, Path parent)
      throws IOException, InterruptedException {
    measureTransfers(target, new DirectoryTarget(parent));
    Path archive = archive();
    Path directory = Files.createDirectory(parent.resolve(scratch.getFileName()));
    try {
      measureScatteredWrites(target, directory.resolve("image"));
      measure(target, "unpack", () -> execute(directory, "tar", "-xf", archive.toString()));
      measure(target, "find", () -> execute(directory, "find", "tree"));
      measure(target, "delete", () -> execute(directory, "rm", "-r", "tree"));
    } finally {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }

  /** The first pass fills the holes, so that the second one measures overwrites. */
  private void measureScatteredWrites(String target, Path image)
      throws IOException, InterruptedException {
    long length = ((long) mebibytes << 20) * SPARSE_FACTOR;
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(length);
    }
    Work pass = () -> writePages(image, length / PAGE_BYTES);
    pass.run();
    report(target, "scatter", SCATTERED_WRITES / seconds(pass), "writes/s");
  }

  /** Writes and syncs the same random pages in every call. */
  private static void writePages(Path image, long pages) throws IOException {
    Random random = new Random(1);
    byte[] page = new byte[PAGE_BYTES];
    random.nextBytes(page);
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      for (int i = 0; i < SCATTERED_WRITES; i++) {
        file.seek(random.nextLong(pages) * PAGE_BYTES);
        file.write(page);
        file.getChannel().force(false);
      }
    }
  }

  public void measureRepeatedStat(Path directory) throws IOException, InterruptedException {
    Path file = Files.write(directory.resolve(scratch.getFileName()), new byte[FILE_BYTES]);
    Work stats =
        () -> {
          for (int i = 0; i < STATS; i++) {
            var _ = Files.size(file);
          }
        };
    try {
      stats.run();
      long before = lookups(file);
      report("mount", "stat", STATS / seconds(stats), "calls/s");
      report("mount", "stat RPCs", (double) (lookups(file) - before), "in all");
    } finally {
      Files.delete(file);
    }
  }

  private static long lookups(Path file) throws IOException {
    String attribute = ClusterFileSystem.LOOKUPS_XATTR.replaceFirst("\\.", ":");
    return Long.parseLong(new String((byte[]) Files.getAttribute(file, attribute), UTF_8));
  }

  /** Reports the second of two rounds. */
  private void measureTransfers(String name, Target target)
      throws IOException, InterruptedException {
    try (Bench bench = new Bench(target, Meter.LOCAL, mebibytes, 1, 1)) {
      var _ = bench.run("r1");
      double write = bench.run("w1").getFirst().mebibytesPerSecond();
      report(name, "write", write, "MiB/s");
      if (target instanceof DirectoryTarget directory) {
        // Otherwise the read may measure only the kernel's page cache.
        Path file = directory.resolve(bench.sequential(1, 0)).toAbsolutePath();
        execute(scratch, "dd", "if=" + file, "iflag=nocache", "count=0", "status=none");
      }
      double read = bench.run("r1").getFirst().mebibytesPerSecond();
      report(name, "read", read, "MiB/s");
    }
  }

  private void measure(String target, String workload, Work work)
      throws IOException, InterruptedException {
    report(target, workload, seconds(work), "s");
  }

  private void report(String target, String workload, double value, String unit) {
    results.accept(
        Json.object("target", target, "workload", workload, "value", value, "unit", unit),
        String.format(
            Locale.ROOT, "%-12s %10.2f %-8s %s", workload, value, unit, Printable.of(target)));
  }

  private Path archive() throws IOException, InterruptedException {
    Path archive = scratch.resolve("tree.tar");
    if (!Files.exists(archive)) {
      Random random = new Random(1);
      byte[] content = new byte[FILE_BYTES];
      for (int i = 0; i < files; i++) {
        Path directory =
            Files.createDirectories(scratch.resolve("tree/" + i / FILES_PER_DIRECTORY));
        random.nextBytes(content);
        Files.write(directory.resolve("f" + i), content);
      }
      execute(scratch, "tar", "-cf", archive.toString(), "tree");
    }
    return archive;
  }

  private static double seconds(Work work) throws IOException, InterruptedException {
    long start = System.nanoTime();
    work.run();
    return (System.nanoTime() - start) / 1e9;
  }

  private static void execute(Path directory, String... command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (process.waitFor() != 0) {
      throw new IOException("'" + String.join(" ", command) + "' failed in " + directory);
    }
  }

  @Override
  public void close() throws IOException {
    MoreFiles.deleteRecursively(scratch, RecursiveDeleteOption.ALLOW_INSECURE);
  }
}
