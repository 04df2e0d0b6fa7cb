package io.leasefs.tools.bench;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.bench.Meter.Step;
import io.leasefs.tools.bench.Target.Input;
import io.leasefs.tools.bench.Target.Output;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The workloads, on any {@link Target}. Their files are in a new directory, which {@link #close}
 * removes. Not thread-safe; workloads start their own threads.
 */
public final class Bench implements Closeable {
  /**
   * The workloads that run unless others are named, with writes before the reads of their files.
   */
  public static final List<String> DEFAULT =
      List.of("w1", "w2", "r1", "r2", "r3", "a1", "a4", "a16", "s1", "m1");

  /** The workloads that run only when named. */
  public static final List<String> OPTIONAL = List.of("a1s", "o1");

  private static final int PIECE = 1 << 20;
  private static final int PREAD = 64 << 10;
  private static final int APPEND = 1 << 10;
  private static final int SMALL = 4 << 10;
  private static final int DIRECTORIES = 100;
  private static final int FILE_THREADS = 8;
  private static final int RECORD_CLIENTS = 16;

  private final String base = "/bench-" + UUID.randomUUID();
  private final String tree = base + "/meta";

  /** Large files repeat these bytes. */
  private final byte[] pattern = new byte[8 * PIECE];

  private final Target target;
  private final Meter meter;
  private final int mebibytes;
  private final int operations;
  private final int files;
  private final int replicas;

  /**
   * Creates a benchmark.
   *
   * @param mebibytes the total size of sequential writes and reads
   * @param operations the number of positional reads, appends and overwrites
   * @param files the number of small and empty files
   */
  public Bench(Target target, Meter meter, int mebibytes, int operations, int files) {
    this.target = target;
    this.meter = meter;
    this.mebibytes = mebibytes;
    this.operations = operations;
    this.files = files;
    this.replicas = target instanceof ClientTarget client ? client.replication() : 1;
    new Random(42).nextBytes(pattern);
  }

  /** Runs one workload and returns a result for each of its operations. */
  public List<BenchResult> run(String workload) throws IOException, InterruptedException {
    target.mkdirs(base);
    return switch (workload) {
      case "w1" -> List.of(write(1));
      case "w2" -> List.of(write(4));
      case "r1" -> List.of(read(1));
      case "r2" -> List.of(read(4));
      case "r3" -> List.of(readAtRandom());
      case "a1" -> List.of(append(1, false));
      case "a4" -> List.of(append(4, false));
      case "a1s" -> List.of(append(1, true));
      case "a16" -> List.of(appendRecords());
      case "o1" -> List.of(overwrite());
      case "s1" -> smallFiles();
      case "m1" -> metadata();
      default -> throw new IllegalArgumentException("no workload named " + workload);
    };
  }

  @Override
  public void close() throws IOException {
    deleteIfExists(base);
  }

  /** Returns the path of one of the files of a sequential workload. */
  String sequential(int threads, int thread) {
    return base + "/seq" + threads + "." + thread;
  }

  private BenchResult write(int writers) throws IOException, InterruptedException {
    for (int i = 0; i < writers; i++) {
      deleteIfExists(sequential(writers, i));
    }
    return meter.measure(
        "write",
        writers,
        mebibytes / writers,
        PIECE,
        replicas,
        (thread, loop) -> {
          try (Output output = target.create(sequential(writers, thread))) {
            loop.repeat(
                number -> output.write(pattern, patternIndex((long) number * PIECE), PIECE));
          }
        });
  }

  private void writeIfMissing(int writers) throws IOException, InterruptedException {
    if (!target.exists(sequential(writers, 0))) {
      var _ = write(writers);
    }
  }

  private BenchResult read(int readers) throws IOException, InterruptedException {
    writeIfMissing(readers);
    return meter.measure(
        "read",
        readers,
        mebibytes / readers,
        PIECE,
        1,
        (thread, loop) -> {
          String path = sequential(readers, thread);
          byte[] piece = new byte[PIECE];
          try (Input input = target.open(path)) {
            loop.repeat(number -> {
              for (int filled = 0, count; filled < PIECE; filled += count) {
                count = input.read(piece, filled, PIECE - filled);
                check(count >= 0, path, "is too short");
              }
              checkContent(path, (long) number * PIECE, piece);
            });
          }
        });
  }

  private BenchResult readAtRandom() throws IOException, InterruptedException {
    writeIfMissing(1);
    String path = sequential(1, 0);
    Random random = new Random(11);
    byte[] piece = new byte[PREAD];
    return meter.measure(
        "pread64k",
        1,
        operations,
        PREAD,
        1,
        (_, loop) -> {
          try (Input input = target.open(path)) {
            loop.repeat(_ -> {
              long offset = random.nextLong((long) mebibytes * PIECE - PREAD);
              input.readFully(offset, piece);
              checkContent(path, offset, piece);
            });
          }
        });
  }

  private BenchResult append(int writers, boolean sync) throws IOException, InterruptedException {
    BenchResult result =
        meter.measure(
            sync ? "append1k+sync" : "append1k+flush",
            writers,
            operations,
            APPEND,
            replicas,
            (thread, loop) -> {
              try (Output output = target.create(base + "/log" + thread)) {
                loop.repeat(number -> {
                  output.write(pattern, number & 0xfff, APPEND);
                  output.flush(sync);
                });
              }
            });
    for (int i = 0; i < writers; i++) {
      checkLengthAndDelete(base + "/log" + i, result.bytes() / writers);
    }
    return result;
  }

  /** Appends as much as a4, to one file. Each client has its own connections and session. */
  private BenchResult appendRecords() throws IOException, InterruptedException {
    String path = base + "/records";
    target.createEmpty(path);
    List<LeaseFs> clients = new ArrayList<>();
    try {
      List<RecordAppender> appenders = new ArrayList<>();
      for (int i = 0; i < RECORD_CLIENTS; i++) {
        clients.add(leaseFs().newClient().get());
        appenders.add(clients.getLast().recordAppender(path));
      }
      BenchResult result =
          meter.measure(
              "record1k",
              RECORD_CLIENTS,
              Math.max(1, operations / 4),
              APPEND,
              replicas,
              (thread, loop) ->
                  loop.repeat(n ->
                      appenders.get(thread).append(ByteBuffer.wrap(pattern, n & 0xfff, APPEND))));
      appenders.forEach(RecordAppender::close);
      checkLengthAndDelete(path, result.bytes());
      return result;
    } finally {
      clients.forEach(LeaseFs::close);
    }
  }

  /** Writes the bytes that the file already has, so that the read workloads can still check it. */
  private BenchResult overwrite() throws IOException, InterruptedException {
    writeIfMissing(1);
    Random random = new Random(11);
    try (LeaseFsChannel channel = leaseFs().client().newByteChannel(sequential(1, 0))) {
      Step step =
          _ -> {
            long offset = random.nextLong((long) mebibytes * PIECE / SMALL) * SMALL;
            channel.write(ByteBuffer.wrap(pattern, patternIndex(offset), SMALL), offset);
          };
      return meter.measure(
          "overwrite4k", 1, operations, SMALL, replicas, (_, loop) -> loop.repeat(step));
    }
  }

  private ClientTarget leaseFs() {
    checkArgument(target instanceof ClientTarget, "only the Java client has this operation");
    return (ClientTarget) target;
  }

  private List<BenchResult> smallFiles() throws IOException, InterruptedException {
    Step write =
        number -> {
          try (Output output = target.create(file(number))) {
            output.write(pattern, number & 0xfff, SMALL);
          }
        };
    ThreadLocal<byte[]> buffers = ThreadLocal.withInitial(() -> new byte[SMALL]);
    Step read =
        number -> {
          try (Input input = target.open(file(number))) {
            input.readFully(0, buffers.get());
            checkContent(tree, number & 0xfff, buffers.get());
          }
        };
    createTree();
    int each = files / FILE_THREADS;
    return List.of(
        inParallel("write4k", each, SMALL, replicas, write),
        inParallel("read4k", each, SMALL, 1, read));
  }

  private List<BenchResult> metadata() throws IOException, InterruptedException {
    createTree();
    int each = files / FILE_THREADS;
    Step stat = _ -> target.length(file(ThreadLocalRandom.current().nextInt(each * FILE_THREADS)));
    return List.of(
        inParallel("create", each, 0, 1, n -> target.createEmpty(file(n))),
        inParallel("stat", 5 * each, 0, 1, stat),
        inParallel("list100", Math.max(1, each / 12), 0, 1, n -> target.countEntries(directory(n))),
        inParallel("rename", each, 0, 1, n -> target.rename(file(n), file(n) + "r")),
        inParallel("delete", each, 0, 1, n -> target.delete(file(n) + "r")));
  }

  /** Measures steps that are numbered across all threads. */
  private BenchResult inParallel(String what, int each, int bytes, int copies, Step step)
      throws IOException, InterruptedException {
    return meter.measure(
        what,
        FILE_THREADS,
        each,
        bytes,
        copies,
        (thread, loop) -> loop.repeat(number -> step.run(number * FILE_THREADS + thread)));
  }

  private void createTree() throws IOException {
    deleteIfExists(tree);
    for (int i = 0; i < DIRECTORIES; i++) {
      target.mkdirs(directory(i));
    }
  }

  private String directory(int number) {
    return tree + "/d" + number % DIRECTORIES;
  }

  private String file(int number) {
    return directory(number) + "/f" + number;
  }

  private int patternIndex(long offset) {
    return (int) (offset % pattern.length);
  }

  private void deleteIfExists(String path) throws IOException {
    if (target.exists(path)) {
      target.delete(path);
    }
  }

  private void checkContent(String path, long offset, byte[] read) {
    check(read[0] == pattern[patternIndex(offset)], path, "has wrong data");
  }

  private void checkLengthAndDelete(String path, long length) throws IOException {
    long stored = target.length(path);
    check(stored == length, path, "has " + stored + " bytes instead of " + length);
    target.delete(path);
  }

  private static void check(boolean condition, String path, String problem) {
    if (!condition) {
      throw new LeaseFsException(ErrorCode.CORRUPT, path + ": " + problem);
    }
  }
}
