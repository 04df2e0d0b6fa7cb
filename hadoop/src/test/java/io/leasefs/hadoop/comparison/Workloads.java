package io.leasefs.hadoop.comparison;

import static io.leasefs.hadoop.comparison.Sample.Unit.MEBIBYTES;
import static io.leasefs.hadoop.comparison.Sample.Unit.OPERATIONS;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.hadoop.comparison.Cluster.Input;
import io.leasefs.hadoop.comparison.Cluster.Output;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/** The workloads. Each prepares its own files, outside the timed part, and checks its result. */
final class Workloads {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int PAGE = 4 * KIB;
  private static final int OVERWRITE_MEBIBYTES = 256;
  private static final Duration OVERWRITE_LIMIT = Duration.ofSeconds(10);
  private static final int RECORD_CLIENTS = 16;
  private static final int FILE_THREADS = 8;
  private static final int DIRECTORIES = 100;
  private static final int LISTINGS = 800;
  private static final String TREE = "/tree";

  /** Large files repeat these bytes. */
  private final byte[] content = new byte[8 * MIB];

  private final Options options;

  Workloads(Options options) {
    this.options = options;
    new Random(1).nextBytes(content);
  }

  List<Sample> run(String workload, Cluster cluster) throws Exception {
    return switch (workload) {
      case "w1" -> List.of(write(cluster, 1));
      case "w2" -> List.of(write(cluster, 4));
      case "r0" -> {
        var _ = write(cluster, 1);
        yield List.of(read(cluster, 1));
      }
      case "r1" -> List.of(read(cluster, 1));
      case "r2" -> List.of(read(cluster, 4));
      case "r3" -> List.of(readAtRandom(cluster));
      case "a1" -> List.of(append(cluster, 1, false));
      case "a4" -> List.of(append(cluster, 4, false));
      case "a1s" -> List.of(append(cluster, 1, true));
      case "a16" -> List.of(appendRecords((LeaseFsCluster) cluster));
      case "o1" -> List.of(overwrite((LeaseFsCluster) cluster));
      case "s1" -> smallFiles(cluster);
      case "m1" -> metadata(cluster);
      case "put" -> List.of(put(cluster));
      default -> throw new IllegalArgumentException(workload);
    };
  }

  private static String stream(int streams, int index) {
    return "/stream-" + index + "-of-" + streams;
  }

  private Sample write(Cluster cluster, int writers) throws Exception {
    int each = Math.ceilDiv(options.mebibytes(), writers);
    for (int i = 0; i < writers; i++) {
      deleteIfExists(cluster, stream(writers, i));
    }
    return Sample.measure(
        "write",
        MEBIBYTES,
        writers,
        thread -> {
          fill(cluster, stream(writers, thread), each);
          return each;
        });
  }

  private void fill(Cluster cluster, String path, int mebibytes) throws IOException {
    try (Output output = cluster.create(path)) {
      for (long i = 0; i < mebibytes; i++) {
        output.write(content, contentIndex(i * MIB), MIB);
      }
    }
  }

  private Sample read(Cluster cluster, int readers) throws Exception {
    int each = Math.ceilDiv(options.mebibytes(), readers);
    if (!cluster.exists(stream(readers, 0))) {
      var _ = write(cluster, readers);
    }
    return Sample.measure(
        "read",
        MEBIBYTES,
        readers,
        thread -> {
          readThrough(cluster, stream(readers, thread), new byte[MIB], (long) each * MIB);
          return each;
        });
  }

  private void readThrough(Cluster cluster, String path, byte[] buffer, long length)
      throws IOException {
    long offset = 0;
    try (Input input = cluster.open(path)) {
      for (int count; (count = input.read(buffer)) > 0; offset += count) {
        check(buffer[0] == content[contentIndex(offset)], path, "has wrong data");
      }
    }
    check(offset == length, path, "has the wrong length");
  }

  private Sample readAtRandom(Cluster cluster) throws Exception {
    var _ = read(cluster, 1); // Creates the file if necessary, and loads the page cache.
    String path = stream(1, 0);
    byte[] buffer = new byte[64 * KIB];
    long limit = cluster.length(path) - buffer.length;
    SplittableRandom random = new SplittableRandom(1);
    try (Input input = cluster.open(path)) {
      return repeat(
          "read 64 KiB",
          1,
          options.operations(),
          (_, _) -> {
            long offset = random.nextLong(limit);
            input.readFully(offset, buffer);
            check(buffer[0] == content[contentIndex(offset)], path, "has wrong data");
          });
    }
  }

  private Sample append(Cluster cluster, int writers, boolean sync) throws Exception {
    int each = sync ? Math.ceilDiv(options.operations(), 2) : options.operations();
    List<Output> outputs = new ArrayList<>();
    for (int i = 0; i < writers; i++) {
      outputs.add(cluster.create("/log-" + i));
    }
    Sample sample =
        repeat(
            sync ? "append, fsync" : "append, flush",
            writers,
            writers * each,
            (thread, number) -> {
              Output output = outputs.get(thread);
              output.write(content, number % MIB, KIB);
              if (sync) {
                output.sync();
              } else {
                output.flush();
              }
            });
    for (int i = 0; i < writers; i++) {
      outputs.get(i).close();
      checkLengthAndDelete(cluster, "/log-" + i, (long) each * KIB);
    }
    return sample;
  }

  /** Appends as much as a4, to one file. Each client has its own connections and session. */
  private Sample appendRecords(LeaseFsCluster cluster) throws Exception {
    String path = "/records";
    int records = 4 * options.operations();
    cluster.create(path).close();
    List<LeaseFs> clients = new ArrayList<>();
    List<RecordAppender> appenders = new ArrayList<>();
    for (int i = 0; i < RECORD_CLIENTS; i++) {
      clients.add(cluster.connect());
      appenders.add(clients.getLast().recordAppender(path));
    }
    Sample sample =
        repeat(
            "append record",
            RECORD_CLIENTS,
            records,
            (thread, number) -> {
              var _ = appenders.get(thread).append(ByteBuffer.wrap(content, number % MIB, KIB));
            });
    appenders.forEach(RecordAppender::close);
    clients.forEach(LeaseFs::close);
    checkLengthAndDelete(cluster, path, (long) records * KIB);
    return sample;
  }

  /** Ends early at a time limit, because some versions manage under 100 writes a second. */
  private Sample overwrite(LeaseFsCluster cluster) throws Exception {
    String path = "/overwritten";
    int mebibytes = Math.min(OVERWRITE_MEBIBYTES, options.mebibytes());
    if (!cluster.exists(path)) {
      fill(cluster, path, mebibytes);
    }
    SplittableRandom random = new SplittableRandom();
    int[] sources = new int[mebibytes * MIB / PAGE];
    Arrays.fill(sources, -1);
    try (LeaseFsChannel channel = cluster.client().newByteChannel(path)) {
      Sample sample =
          Sample.measure(
              "overwrite",
              OPERATIONS,
              1,
              _ -> {
                long start = System.nanoTime();
                int done = 0;
                do {
                  int page = random.nextInt(sources.length);
                  sources[page] = random.nextInt(MIB);
                  channel.write(ByteBuffer.wrap(content, sources[page], PAGE), (long) page * PAGE);
                } while (++done < options.operations()
                    && System.nanoTime() - start < OVERWRITE_LIMIT.toNanos());
                return done;
              });
      checkPages(cluster, path, sources);
      return sample;
    }
  }

  /** Each source is the index in the content that its page must equal, or -1 to skip the page. */
  private void checkPages(Cluster cluster, String path, int[] sources) throws IOException {
    byte[] buffer = new byte[PAGE];
    try (Input input = cluster.open(path)) {
      for (int page = 0; page < sources.length; page++) {
        int source = sources[page];
        if (source >= 0) {
          input.readFully((long) page * PAGE, buffer);
          check(
              Arrays.equals(buffer, 0, PAGE, content, source, source + PAGE), path, "lost a write");
        }
      }
    }
  }

  private static String directory(int number) {
    return TREE + "/" + number % DIRECTORIES;
  }

  private static String file(int number) {
    return directory(number) + "/" + number;
  }

  private static void createTree(Cluster cluster) throws IOException {
    for (int i = 0; i < DIRECTORIES; i++) {
      cluster.mkdirs(directory(i));
    }
  }

  private List<Sample> smallFiles(Cluster cluster) throws Exception {
    createTree(cluster);
    Step write =
        (_, number) -> {
          try (Output output = cluster.create(file(number))) {
            output.write(content, 0, PAGE);
          }
        };
    Step read = (_, number) -> readThrough(cluster, file(number), new byte[PAGE], PAGE);
    List<Sample> samples =
        List.of(
            repeat("write 4 KiB", FILE_THREADS, options.files(), write),
            repeat("read 4 KiB", FILE_THREADS, options.files(), read));
    cluster.delete(TREE);
    return samples;
  }

  private List<Sample> metadata(Cluster cluster) throws Exception {
    int files = options.files();
    createTree(cluster);
    Step create = (_, number) -> cluster.create(file(number)).close();
    Step stat = (_, number) -> check(cluster.length(file(number % files)) == 0, TREE, "has data");
    Step list =
        (_, number) -> {
          int expected = Math.ceilDiv(files - number % DIRECTORIES, DIRECTORIES);
          check(cluster.countEntries(directory(number)) == expected, TREE, "has wrong entries");
        };
    Step rename = (_, number) -> cluster.rename(file(number), file(number) + ".old");
    Step delete = (_, number) -> cluster.delete(file(number) + ".old");
    List<Sample> samples =
        List.of(
            repeat("create", FILE_THREADS, files, create),
            repeat("stat", FILE_THREADS, 5 * files, stat),
            repeat("list", FILE_THREADS, LISTINGS, list),
            repeat("rename", FILE_THREADS, files, rename),
            repeat("delete", FILE_THREADS, files, delete));
    cluster.delete(TREE);
    return samples;
  }

  private Sample put(Cluster cluster) throws Exception {
    int mebibytes = options.putMebibytes();
    Path source = options.scratch().resolve("put-source");
    if (!Files.exists(source)) {
      try (OutputStream output = Files.newOutputStream(source)) {
        for (long i = 0; i < mebibytes; i++) {
          output.write(content, contentIndex(i * MIB), MIB);
        }
      }
    }
    Sample sample =
        Sample.measure(
            "whole command",
            MEBIBYTES,
            1,
            _ -> {
              cluster.put(source, "/put");
              return mebibytes;
            });
    checkLengthAndDelete(cluster, "/put", Files.size(source));
    return sample;
  }

  private interface Step {
    void run(int thread, int number) throws IOException;
  }

  /** Times the steps numbered 0 to count - 1, divided evenly among the threads. */
  private static Sample repeat(String operation, int threads, int count, Step step)
      throws Exception {
    return Sample.measure(
        operation,
        OPERATIONS,
        threads,
        thread -> {
          int done = 0;
          for (int number = thread; number < count; number += threads, done++) {
            step.run(thread, number);
          }
          return done;
        });
  }

  private int contentIndex(long offset) {
    return (int) (offset % content.length);
  }

  private static void deleteIfExists(Cluster cluster, String path) throws IOException {
    if (cluster.exists(path)) {
      cluster.delete(path);
    }
  }

  private static void checkLengthAndDelete(Cluster cluster, String path, long length)
      throws IOException {
    check(cluster.length(path) == length, path, "has the wrong length");
    cluster.delete(path);
  }

  private static void check(boolean condition, String path, String problem) throws IOException {
    if (!condition) {
      throw new IOException(path + " " + problem);
    }
  }
}
