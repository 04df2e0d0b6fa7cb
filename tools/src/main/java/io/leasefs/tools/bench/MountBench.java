package io.leasefs.tools.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.fuse.fs.ClusterFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Consumer;

/** The workloads of {@code bench mount}. Each transfer runs twice, and the second is reported. */
public final class MountBench implements AutoCloseable {
  private static final int BLOCK_BYTES = 1 << 20;
  private static final int FILE_BYTES = 4096;
  private static final int FILES_PER_DIRECTORY = 100;
  private static final int STATS = 10_000;

  public record Result(String target, String workload, double value, String unit) {}

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private interface Sink {
    void write(ByteBuffer block) throws IOException;
  }

  private interface Source {
    int read(ByteBuffer block) throws IOException;
  }

  private final long blocks;
  private final int files;
  private final Consumer<Result> results;
  private final byte[] content = new byte[BLOCK_BYTES];
  private final Path scratch = Files.createTempDirectory("leasefs-bench-");

  public MountBench(long mebibytes, int files, Consumer<Result> results) throws IOException {
    this.blocks = mebibytes;
    this.files = files;
    this.results = results;
    new Random(1).nextBytes(content);
  }

  public void measureClient(LeaseFs fs) throws IOException, InterruptedException {
    String path = "/" + scratch.getFileName();
    measureTransfers(
        "Java client",
        () -> {
          try (FileWriter writer = fs.create(path)) {
            writeAll(writer::write);
          }
        },
        () -> {
          try (FileReader reader = fs.open(path)) {
            readAll(reader::read);
          }
        },
        () -> fs.delete(path, false, true));
  }

  public void measureDirectory(String target, Path parent)
      throws IOException, InterruptedException {
    Path archive = archive();
    Path directory = Files.createDirectory(parent.resolve(scratch.getFileName()));
    Path file = directory.resolve("large");
    try {
      measureTransfers(
          target,
          () -> {
            try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
              writeAll(channel::write);
            }
          },
          () -> {
            // Otherwise the read may measure only the kernel's page cache.
            execute(directory, "dd", "if=large", "iflag=nocache", "count=0", "status=none");
            try (FileChannel channel = FileChannel.open(file)) {
              readAll(channel::read);
            }
          },
          () -> Files.delete(file));
      measure(target, "unpack", () -> execute(directory, "tar", "-xf", archive.toString()));
      measure(target, "find", () -> execute(directory, "find", "tree"));
      measure(target, "delete", () -> execute(directory, "rm", "-r", "tree"));
    } finally {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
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
      results.accept(new Result("mount", "stat", STATS / seconds(stats), "calls/s"));
      results.accept(new Result("mount", "stat RPCs", (double) (lookups(file) - before), "in all"));
    } finally {
      Files.delete(file);
    }
  }

  private static long lookups(Path file) throws IOException {
    String attribute = ClusterFileSystem.LOOKUPS_XATTR.replaceFirst("\\.", ":");
    return Long.parseLong(new String((byte[]) Files.getAttribute(file, attribute), UTF_8));
  }

  private void measureTransfers(String target, Work write, Work read, Work delete)
      throws IOException, InterruptedException {
    write.run();
    read.run();
    delete.run();
    results.accept(new Result(target, "write", blocks / seconds(write), "MiB/s"));
    results.accept(new Result(target, "read", blocks / seconds(read), "MiB/s"));
    delete.run();
  }

  private void measure(String target, String workload, Work work)
      throws IOException, InterruptedException {
    results.accept(new Result(target, workload, seconds(work), "s"));
  }

  private void writeAll(Sink sink) throws IOException {
    ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES).put(content);
    for (long i = 0; i < blocks; i++) {
      for (block.clear(); block.hasRemaining(); ) {
        sink.write(block);
      }
    }
  }

  private void readAll(Source source) throws IOException {
    ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES);
    long total = 0;
    for (int count = 0; count >= 0; count = source.read(block.clear())) {
      total += count;
    }
    if (total != blocks * BLOCK_BYTES) {
      throw new IOException("read " + total + " of " + blocks * BLOCK_BYTES + " bytes");
    }
  }

  private Path archive() throws IOException, InterruptedException {
    Path archive = scratch.resolve("tree.tar");
    if (!Files.exists(archive)) {
      for (int i = 0; i < files; i++) {
        Path directory =
            Files.createDirectories(scratch.resolve("tree/" + i / FILES_PER_DIRECTORY));
        int from = i % (BLOCK_BYTES - FILE_BYTES);
        Files.write(
            directory.resolve("f" + i), Arrays.copyOfRange(content, from, from + FILE_BYTES));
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
