package io.leasefs.tools.hdfs;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.tools.bench.ClientTarget;
import io.leasefs.tools.bench.Target;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/**
 * The process on a client host. An input line starts a {@link Load}, the next one stops it, and the
 * answer is the number of bytes moved.
 */
final class LoadClient {
  static final String ANSWER = "bytes ";

  /**
   * The command to write this client's part of the file set, followed by its MiB. It ends by
   * itself.
   */
  static final String FILL = "FILL ";

  /** How much of each file of the set is read. */
  static final int READ_MIB = 64;

  static final String OUTPUT = "/output";
  static final String RECORDS = OUTPUT + "/records";
  static final int MIB = 1 << 20;
  private static final int REGION_MIB = 4;
  private static final int RECORD_BYTES = 64 << 10;
  private static final int RECORDS_IN_FLIGHT = 16;

  private final BufferedReader commands =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
  private final byte[] content = new byte[MIB];
  private final SplittableRandom random;
  private final Target target;
  private final int number;

  private LoadClient(Target target, int number) {
    this.target = target;
    this.number = number;
    this.random = new SplittableRandom(number);
    new Random(0).nextBytes(content);
  }

  /** The arguments are this client's number and, for HDFS, its configuration file. */
  public static void main(String[] arguments) {
    try {
      new LoadClient(
              arguments.length > 1 ? hdfs(arguments[1]) : leaseFs(), Integer.parseInt(arguments[0]))
          .serve();
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  static ClientTarget leaseFs() {
    Supplier<LeaseFs> connect =
        () -> LeaseFs.connect(LeaseFsConfig.of(System.getenv("LEASEFS_MASTER")));
    return new ClientTarget(connect.get(), connect, Options.REPLICAS);
  }

  private static Target hdfs(String siteFile) throws IOException {
    Configuration configuration = new Configuration();
    configuration.addResource(new Path(siteFile));
    return new HdfsTarget(FileSystem.newInstance(configuration));
  }

  static String setFile(int number) {
    return "/set" + number;
  }

  private void serve() throws IOException {
    System.out.println(ANSWER + 0);
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      if (!line.isEmpty()) {
        System.out.println(ANSWER + run(line));
      }
    }
  }

  private long run(String command) throws IOException {
    if (command.startsWith(FILL)) {
      return write(setFile(number), Long.parseLong(command.substring(FILL.length())));
    }
    return switch (Load.valueOf(command)) {
      case READS -> read();
      case WRITES -> write(OUTPUT + "/" + number, Long.MAX_VALUE);
      case APPENDS -> append(((ClientTarget) target).client());
    };
  }

  private long read() throws IOException {
    byte[] region = new byte[REGION_MIB * MIB];
    long bytes = 0;
    for (; !commands.ready(); bytes += region.length) {
      String path = setFile(random.nextInt(Options.number("servers")));
      try (Target.Input input = target.open(path)) {
        input.readFully(random.nextLong(READ_MIB / REGION_MIB) * region.length, region);
      }
      for (int at = 0; at < region.length; at += MIB) {
        if (!Arrays.equals(region, at, at + MIB, content, 0, MIB)) {
          throw new IOException(path + " has wrong content");
        }
      }
    }
    return bytes;
  }

  private long write(String path, long maxMebibytes) throws IOException {
    long written = 0;
    try (Target.Output output = target.create(path)) {
      for (; written < maxMebibytes && !commands.ready(); written++) {
        output.write(content, 0, MIB);
      }
    }
    return written * MIB;
  }

  private long append(LeaseFs client) throws IOException {
    ArrayDeque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
    long bytes = 0;
    try (RecordAppender appender = client.recordAppender(RECORDS)) {
      for (; !commands.ready(); bytes += RECORD_BYTES) {
        inFlight.add(appender.appendAsync(ByteBuffer.wrap(content, 0, RECORD_BYTES)));
        if (inFlight.size() == RECORDS_IN_FLIGHT) {
          inFlight.remove().join();
        }
      }
      inFlight.forEach(CompletableFuture::join);
    }
    return bytes;
  }
}
