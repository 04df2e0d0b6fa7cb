package io.leasefs.tools.torture;

import static io.leasefs.tools.torture.FinishingWriter.Result.FILES;
import static io.leasefs.tools.torture.FinishingWriter.Result.ONE_OPEN_FILE;
import static io.leasefs.tools.torture.FinishingWriter.Result.WHOLE_FILES;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Cuts the power of all servers while every interface writes with default settings, and checks that
 * each write that was reported as finished is there afterwards.
 */
final class PowerCut {
  private static final int LEAST_WRITES = 4;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private final MiniCluster cluster;
  private final String root;
  private final Tally tally;
  private final List<FinishingWriter> writers = new ArrayList<>();

  /** {@code root} is an unused path in a bucket. */
  PowerCut(MiniCluster cluster, String root, Tally tally) {
    this.cluster = cluster;
    this.root = root;
    this.tally = tally;
  }

  /**
   * Returns when the servers run again. It reports lost writes to the tally.
   *
   * @param disk holds the cluster's directory, on which only the servers have files open
   */
  void run(ScratchDisk disk, boolean withMounts) throws IOException, InterruptedException {
    Map<FinishingWriter, Integer> finished = new LinkedHashMap<>();
    List<Thread> threads = new ArrayList<>();
    Clients clients = new Clients(cluster);
    Frontends frontends = new Frontends(cluster, clients.config(Frontends.USER));
    try {
      frontends.start(withMounts);
      addWriters(clients.user(Frontends.USER), frontends);
      writers.forEach(
          writer -> threads.add(Thread.ofPlatform().name("power cut").daemon().start(writer)));
      awaitWrites();
      disk.cutPower(() -> writers.forEach(writer -> finished.put(writer, writer.finished())));
      cluster.servers().forEach(ServerChild::kill);
      threads.forEach(Thread::interrupt);
      frontends.kill();
      List<String> afterBoot = disk.boot();
      cluster.servers().forEach(server -> server.prefixCommand(afterBoot));
      cluster.restartAll();
      try (LeaseFs client = cluster.connect()) {
        finished.forEach((writer, count) -> verify(client, writer, count));
      }
    } finally {
      threads.forEach(Thread::interrupt);
      closeInterrupted(frontends::close);
      closeInterrupted(clients::close);
    }
  }

  private static void closeInterrupted(Runnable close) {
    try {
      close.run();
    } catch (LeaseFsException | UncheckedIOException expected) {
      // The files that were open at the cut report their unfinished writes.
    }
  }

  private void awaitWrites() throws InterruptedException {
    var _ =
        Waiting.until(
            LIMIT,
            () ->
                writers.stream()
                    .allMatch(one -> one.finished() >= LEAST_WRITES || one.failure().isPresent()));
    for (FinishingWriter writer : writers) {
      Violation.unless(
          writer.finished() >= LEAST_WRITES && writer.failure().isEmpty(),
          "the writer of "
              + writer.directory()
              + writer.failure().map(e -> " failed: " + e).orElse(" is too slow"));
    }
  }

  private void verify(LeaseFs client, FinishingWriter writer, int count) {
    try {
      writer.verify(client, count);
      tally.add("finished-before-power-cut", count);
    } catch (LeaseFsException | Violation e) {
      tally.fail("after the power cut: " + e.getMessage());
    }
  }

  private void addWriters(LeaseFs client, Frontends frontends) {
    Function<String, String> directory = name -> client.mkdirs(root + "/" + name).path().text();
    add(directory.apply("upload"), WHOLE_FILES, (path, data) -> upload(client, path, data));
    add(directory.apply("java-close"), FILES, (path, data) -> create(client, path, data));
    addOpen(directory.apply("java-sync"), client::create, PowerCut::writeAndSync);
    addOpen(directory.apply("records"), path -> openLog(client, path), PowerCut::append);

    S3Interface s3 = frontends.s3Interface();
    add(directory.apply("s3-put"), WHOLE_FILES, (path, data) -> s3.put(path, data, true));
    add(
        directory.apply("s3-parts"),
        WHOLE_FILES,
        (path, data) -> s3.putInParts(path, List.of(data)));

    List<FileInterface> interfaces = new ArrayList<>(frontends.mountInterfaces());
    interfaces.add(frontends.nioInterface());
    for (FileInterface via : interfaces) {
      String name = via.name();
      add(directory.apply(name + "-close"), FILES, (path, data) -> create(via, path, data));
      add(directory.apply(name + "-overwrite"), FILES, (path, data) -> overwrite(via, path, data));
      add(directory.apply(name + "-rename"), WHOLE_FILES, (path, data) -> save(via, path, data));
      addOpen(
          directory.apply(name + "-fsync"),
          path -> via.open(path, CREATE_NEW, WRITE),
          PowerCut::writeAndSync);
    }
  }

  private void add(
      String directory, FinishingWriter.Result result, BiConsumer<String, Content> write) {
    writers.add(new FinishingWriter(directory, result, write));
  }

  /** The file is opened by the first write, and is still open at the cut. */
  private <T> void addOpen(
      String directory, Function<String, T> open, BiConsumer<T, Content> write) {
    Map<String, T> opened = new LinkedHashMap<>();
    add(
        directory,
        ONE_OPEN_FILE,
        (path, data) -> write.accept(opened.computeIfAbsent(path, open), data));
  }

  private static void upload(LeaseFs client, String path, Content data) {
    try (AtomicPut put = client.put(path, CreateOptions.DEFAULT, false)) {
      put.writer().write(data.buffer());
      var _ = put.commit();
    }
  }

  private static void create(LeaseFs client, String path, Content data) {
    try (FileWriter writer = client.create(path)) {
      writer.write(data.buffer());
    }
  }

  private static RecordAppender openLog(LeaseFs client, String path) {
    client.create(path).close();
    return client.recordAppender(path);
  }

  private static void append(RecordAppender log, Content data) {
    var _ = log.append(data.buffer());
  }

  private static void writeAndSync(FileWriter writer, Content data) {
    writer.write(data.buffer());
    writer.sync();
  }

  private static void writeAndSync(FileInterface.Handle file, Content data) {
    file.write(data);
    file.sync();
  }

  private static void create(FileInterface via, String path, Content data) {
    try (FileInterface.Handle file = via.open(path, CREATE_NEW, WRITE)) {
      file.write(data);
    }
  }

  private static void overwrite(FileInterface via, String path, Content data) {
    create(via, path, new Content(new byte[data.length()]));
    try (FileInterface.Handle file = via.open(path, WRITE)) {
      file.write(data);
    }
  }

  /** Saves a file as an editor does. */
  private static void save(FileInterface via, String path, Content data) {
    create(via, path + ".new", data);
    via.rename(path + ".new", path);
  }
}
