package io.leasefs.cluster;

import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.cli.command.Streams;
import io.leasefs.cli.context.ContextFile;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.master.MasterMain;
import io.leasefs.server.start.ServerProcess;
import io.leasefs.testkit.TemporaryFolders;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The training run for the AOT caches. {@code bin/leasefs} runs it with {@code -XX:AOTCacheOutput},
 * so that the JVM records the classes that typical servers and commands load, and later runs start
 * from the cache.
 *
 * <p>{@code servers} runs a whole cluster in this JVM, in a temporary directory. It prints the
 * master's address, runs a workload that includes lease hand-overs, and exits when its standard
 * input is closed. {@code short ADDRESS} and {@code data ADDRESS} run the metadata and data
 * commands against that cluster. Their output is discarded, and a failed command only makes the
 * cache less complete.
 */
public final class StartupRehearsalMain {
  private static final String HOST = "127.0.0.1:0";
  private static final int CHUNK_SERVERS = 4;
  private static final int ROUNDS = 12;
  private static final byte[] RECORDS = "a record\n".repeat(2_000).getBytes(StandardCharsets.UTF_8);
  private static final byte[] CONTENT = new byte[3 << 20];

  private StartupRehearsalMain() {}

  public static void main(String[] arguments) throws Exception {
    switch (arguments[0]) {
      case "servers" -> servers();
      case "short" -> Commands.at(arguments[1]).look();
      case "data" -> Commands.at(arguments[1]).move();
      default -> throw new IllegalArgumentException(arguments[0]);
    }
    System.exit(0);
  }

  private static void servers() throws Exception {
    Path folder = Files.createTempDirectory("leasefs-rehearsal");
    List<ServerProcess> running = new ArrayList<>();
    try {
      List<String> master = new ArrayList<>(List.of("--id", "1", "--listen", HOST));
      master.addAll(List.of("--data", folder.resolve("master").toString()));
      running.add(MasterMain.within(master));
      String address = String.valueOf(running.getFirst().facts().get("address"));
      for (int i = 1; i <= CHUNK_SERVERS; i++) {
        List<String> flags = new ArrayList<>(List.of("--name", "cs" + i, "--rack", "r" + i % 2));
        flags.addAll(List.of("--data", folder.resolve("cs" + i).toString(), "--listen", HOST));
        flags.addAll(List.of("--master", address));
        if (i % 2 == 0) {
          flags.add("--allow-faults"); // The requests of a mini-cluster pass through this code.
        }
        running.add(ChunkServerMain.within(flags));
      }
      Commands commands = Commands.at(address);
      commands.run("wait", "--for", "nodes=" + CHUNK_SERVERS, "--timeout", "20s");
      commands.move();
      commands.handOver();
      commands.run(
          "bench",
          "s3",
          "--objects=50",
          "--threads=4",
          "--warm-up=0s",
          "--duration=200ms",
          "--rows=get-4k,head,get-1m,put-4k,list-keys,delete,copy");
      scrape(running.getLast());
      System.err.println("unpacked files: " + RehearsalLoad.run(address));
      System.out.println(address);
      System.out.flush();
      while (System.in.read() >= 0) {
        // Only the end of the input matters.
      }
    } finally {
      running.reversed().forEach(ServerProcess::close);
      TemporaryFolders.remove(folder);
    }
  }

  private static void scrape(ServerProcess server) throws IOException {
    URI metrics = URI.create("http://" + server.facts().get("admin") + "/metrics");
    try (InputStream body = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      body.readAllBytes();
    }
  }

  /** Runs CLI commands in this JVM and discards their output. */
  private record Commands(String master, Path context) {
    /** Selects the master through a context file, as users do. */
    static Commands at(String master) throws IOException {
      Path file = Files.createTempFile("leasefs-rehearsal", ".yaml");
      file.toFile().deleteOnExit();
      ContextFile.lockOf(file).toFile().deleteOnExit();
      var context =
          new ContextFile.Context(List.of(master), "", Optional.empty(), Optional.empty());
      ContextFile.read(file).update(empty -> empty.with("rehearsal", context, true));
      return new Commands(master, file);
    }

    /** Runs the metadata and status commands. */
    void look() {
      run("version");
      run("--help");
      run("ls", "--help");
      run("ls", "/");
      run("ls", "-l", "/");
      run("--json", "ls", "/");
      for (String command : List.of("stat", "tree", "du", "df")) {
        run(command, "/");
      }
      run("--json", "stat", "/rehearsal/records");
      run("mkdir", "-p", "/rehearsal/folder");
      run("mv", "/rehearsal/folder", "/rehearsal/other");
      run("rm", "-r", "/rehearsal/other");
      run("test", "-e", "/rehearsal");
      run("head", "/rehearsal/records");
      run("status");
      run("--json", "status");
      run("why", "/rehearsal/records");
      run("events");
      run("lease", "ls");
      run("lease", "get", "/rehearsal/records");
      run("chunk", "ls", "/rehearsal/records");
      run("node", "ls");
      run("trash", "ls");
      run("context", "ls");
      run("ls", "/no/such/path");
      run("ls", "--no-such-option");
    }

    /** Runs the commands that transfer data. */
    void move() throws Exception {
      Path folder = Files.createTempDirectory("leasefs-rehearsal");
      try {
        String there = "/rehearsal/" + ProcessHandle.current().pid();
        Path source = Files.createDirectories(folder.resolve("source"));
        Files.write(source.resolve("content"), CONTENT);
        for (int i = 0; i < ROUNDS; i++) {
          Files.write(source.resolve("small" + i), RECORDS);
        }
        run("mkdir", "-p", there);
        run("put", source.resolve("content").toString(), there + "/content");
        run("put", "-r", source.toString(), there + "/folder");
        run(CONTENT, "put", "-", there + "/piped");
        run(RECORDS, "append", "-", there + "/piped");
        run(RECORDS, "record", "--create", "--per-line", "-", "/rehearsal/records");
        run("cat", there + "/content");
        run("get", there + "/content", folder.resolve("back").toString());
        run("get", "-r", there + "/folder", folder.resolve("folder").toString());
        run("cp", there + "/content", there + "/copy");
        run("checksum", there + "/content");
        run("fsck", there);
      } finally {
        TemporaryFolders.remove(folder);
      }
    }

    /** Moves leases between servers during appends, as a drain or a failure would. */
    void handOver() {
      try (LeaseFs files = LeaseFs.connect(LeaseFsConfig.of(List.of(ServerAddress.parse(master))));
          RecordAppender records = files.recordAppender("/rehearsal/records")) {
        for (int i = 0; i < ROUNDS; i++) {
          String server = "cs" + (1 + i % CHUNK_SERVERS);
          records.append(ByteBuffer.wrap(RECORDS));
          run("node", "drain", server, "--yes");
          for (int j = 0; j < ROUNDS; j++) {
            records.append(ByteBuffer.wrap(RECORDS));
          }
          run("node", "undrain", server);
        }
      }
    }

    void run(String... words) {
      run(new byte[0], words);
    }

    void run(byte[] input, String... words) {
      InputStream in = new ByteArrayInputStream(input);
      PrintStream err =
          new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
      OutputStream out = OutputStream.nullOutputStream();
      Map<String, String> environment = Map.of("LEASEFS_CONFIG", context.toString());
      int exitCode =
          LeaseFsMain.cli(new Streams(in, out, err, false, false, false, environment, Path.of("")))
              .run(words);
      System.err.println(exitCode + " " + Arrays.toString(words));
    }
  }
}
