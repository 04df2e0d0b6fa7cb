package io.leasefs.tools.demo;

import io.leasefs.cli.output.Json;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileStatus;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Takes two snapshots under concurrent writers, and kills a primary during the second. Both must be
 * one instant, and must survive the overwriting and deletion of their source.
 */
public final class SnapshotDemo {
  private static final String DIRECTORY = "/project";
  private static final String DATA = DIRECTORY + "/data";
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int DATA_BYTES = 3 * CHUNK_BYTES + 1000;
  private static final int WRITES_BETWEEN_STEPS = 20;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** A snapshot, with its files as they were first read. */
  private record Taken(String name, String root, long nanos, Map<String, ByteBuffer> files) {}

  private final DemoStage stage;
  private final LeaseFs client;
  private final Checks checks = new Checks();
  private final byte[] data = new byte[DATA_BYTES];
  private String killed = "";

  public SnapshotDemo(DemoStage stage) {
    this.stage = stage;
    this.client = stage.connect();
  }

  public DemoResult run() throws IOException, InterruptedException {
    new Random(7).nextBytes(data);
    try (OutputStream out =
        client.newOutputStream(
            DATA, CreateOptions.DEFAULT.withParents(true).withChunkBytes(CHUNK_BYTES))) {
      out.write(data);
    }
    List<PairWriter> writers = new ArrayList<>();
    List<Taken> snapshots = new ArrayList<>();
    try {
      writers.add(
          PairWriter.start(stage.connect(), PairWriter.Mode.APPEND, DIRECTORY + "/log", checks));
      writers.add(
          PairWriter.start(
              stage.connect(), PairWriter.Mode.OVERWRITE, DIRECTORY + "/counter", checks));
      stage.say(
          "In " + DIRECTORY + ", one client appends to two files and another overwrites two.");
      stage.say("Each writes a number to its first file and then to its second.");
      awaitWrites(writers);
      snapshots.add(take("first", writers, Optional.empty()));
      awaitWrites(writers);
      snapshots.add(take("second", writers, Optional.of(primaryOf(writers.getFirst()))));
      awaitWrites(writers);
    } finally {
      writers.forEach(PairWriter::close);
    }
    Map<String, ByteBuffer> source = read(DIRECTORY);
    writers.forEach(writer ->
        image(writer, source, writer.acknowledged(), writer.started()).check(DIRECTORY, checks));

    stage.say("Overwriting and truncating the source.");
    overwriteSource();
    checkUnchanged(snapshots, "was overwritten");
    stage.say("Deleting the source permanently.");
    client.entries(DIRECTORY).forEach(file -> client.delete(file.path().text(), false, true));
    // Purging a file is what could release the chunks that it shares.
    checks.speed(await(() -> sourceIsPurged(snapshots)), "the deleted files were not purged");
    checkUnchanged(snapshots, "was deleted");

    stage.say("Deleting the snapshots.");
    snapshots.forEach(snapshot -> client.snapshots().delete(DIRECTORY, snapshot.name()));
    checks.speed(await(() -> chunksLeft() == 0), "chunks remain after everything was deleted");
    return result(snapshots, writers);
  }

  /** Takes a snapshot, during which the victim dies, and checks that it is one instant. */
  private Taken take(String name, List<PairWriter> writers, Optional<ServerChild> victim)
      throws IOException, InterruptedException {
    // Frozen first, the primary cannot seal its chunk before it is killed.
    victim.ifPresent(ServerChild::freeze);
    List<Long> before = writers.stream().map(PairWriter::acknowledged).toList();
    long began = System.nanoTime();
    CompletableFuture<FileStatus> creation =
        CompletableFuture.supplyAsync(
            () -> client.snapshots().create(DIRECTORY, name), Thread::startVirtualThread);
    if (victim.isPresent()) {
      Thread.sleep(200);
      victim.get().kill();
      killed = victim.get().name();
      stage.say("Killed the primary, " + killed + ", during snapshot '" + name + "'.");
    }
    String root = LeaseFs.join(creation).path().text();
    long nanos = System.nanoTime() - began;
    List<Long> after = writers.stream().map(PairWriter::started).toList();
    stage.say("Took " + root + " in " + DurationText.approximate(nanos) + ".");

    Map<String, ByteBuffer> files = read(root);
    checks.safety(ByteBuffer.wrap(data).equals(files.get(fileName(DATA))), root + ": data differs");
    for (int i = 0; i < writers.size(); i++) {
      PairWriter writer = writers.get(i);
      PairImage image = image(writer, files, before.get(i), after.get(i));
      image.check(root, checks);
      stage.say(
          "  %s ends at %d and %s at %d; %d was acknowledged before."
              .formatted(
                  fileName(writer.files().getFirst()),
                  image.first(),
                  fileName(writer.files().getLast()),
                  image.second(),
                  before.get(i)));
    }
    return new Taken(name, root, nanos, files);
  }

  private static PairImage image(
      PairWriter writer, Map<String, ByteBuffer> files, long before, long after) {
    List<Long> numbers =
        writer.files().stream()
            .map(path -> files.getOrDefault(fileName(path), ByteBuffer.allocate(0)))
            .map(content -> PairWriter.lastNumber(writer.mode(), content))
            .toList();
    return new PairImage(numbers.getFirst(), numbers.getLast(), before, after);
  }

  private ServerChild primaryOf(PairWriter writer) {
    return stage.primaryOf(client.layout(writer.files().getFirst()).chunks().getLast());
  }

  private void overwriteSource() throws IOException {
    byte[] expected = Arrays.copyOf(data, DATA_BYTES - 500);
    Arrays.fill(expected, CHUNK_BYTES / 2, 3 * CHUNK_BYTES / 2, (byte) 0);
    try (LeaseFsChannel channel = client.newByteChannel(DATA)) {
      channel.write(ByteBuffer.allocate(CHUNK_BYTES), CHUNK_BYTES / 2);
      channel.truncate(expected.length);
    }
    checks.safety(
        ByteBuffer.wrap(expected).equals(content(DATA)), DATA + ": an overwrite was lost");
  }

  private void checkUnchanged(List<Taken> snapshots, String event) throws IOException {
    for (Taken snapshot : snapshots) {
      boolean same = read(snapshot.root()).equals(snapshot.files());
      checks.safety(same, "snapshot '" + snapshot.name() + "' changed when its source " + event);
      stage.say("  Snapshot '" + snapshot.name() + (same ? "' is unchanged." : "' has CHANGED."));
    }
  }

  /** Whether the master has freed the chunks that only the source had. */
  private boolean sourceIsPurged(List<Taken> snapshots) {
    return chunksLeft()
        <= snapshots.stream()
            .flatMap(snapshot ->
                snapshot.files().keySet().stream().map(name -> snapshot.root() + "/" + name))
            .flatMap(path -> client.layout(path).chunks().stream())
            .map(ChunkLayout::handle)
            .distinct()
            .count();
  }

  private long chunksLeft() {
    return LeaseFs.join(client.admin().status()).chunks();
  }

  private void awaitWrites(List<PairWriter> writers) throws InterruptedException {
    for (PairWriter writer : writers) {
      long target = writer.acknowledged() + WRITES_BETWEEN_STEPS;
      checks.speed(
          await(() -> writer.acknowledged() >= target || !writer.isRunning()),
          "the writer of " + writer.files().getFirst() + " made no progress");
    }
  }

  private static boolean await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      Thread.sleep(50);
    }
    return true;
  }

  private Map<String, ByteBuffer> read(String directory) throws IOException {
    Map<String, ByteBuffer> files = new TreeMap<>();
    for (FileStatus file : client.entries(directory)) {
      files.put(file.path().name(), content(file.path().text()));
    }
    return files;
  }

  private ByteBuffer content(String path) throws IOException {
    try (InputStream in = client.newInputStream(path)) {
      return ByteBuffer.wrap(in.readAllBytes());
    }
  }

  private static String fileName(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private DemoResult result(List<Taken> snapshots, List<PairWriter> writers) {
    long writes = writers.stream().mapToLong(writer -> 2 * writer.acknowledged()).sum();
    long healthy = snapshots.getFirst().nanos() / 1_000_000;
    long failover = snapshots.getLast().nanos() / 1_000_000;
    long left = chunksLeft();
    return new DemoResult(
        "writes %d   snapshot %d ms   with a dead primary %d ms   chunks left %d"
            .formatted(writes, healthy, failover, left),
        Json.object(
            "killed", killed,
            "acknowledged", writes,
            "snapshotMillis", healthy,
            "failoverSnapshotMillis", failover,
            "chunksLeft", left),
        checks.failures());
  }
}
