package io.leasefs.tools.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReplicaStatus;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.testkit.ServerChild;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Several clients overwrite one region while its primary is killed. Replaying their writes in the
 * order that the primaries reported must give the content of every replica.
 */
public final class ConcurrentDemo {
  private static final String PATH = "/region";
  private static final int CLIENTS = 3;
  private static final int WRITES_EACH = 6;
  private static final int WRITES = CLIENTS * WRITES_EACH;

  /** Each write starts at its own offset and is this long, so all of them overlap. */
  private static final int WRITE_BYTES = WRITES;

  private static final int REGION_BYTES = WRITES + WRITE_BYTES - 1;

  private record Write(
      int client, char letter, AppendResult place, long sentNanos, long doneNanos) {}

  private final DemoStage stage;
  private final List<Write> writes = new CopyOnWriteArrayList<>();
  private final Checks checks = new Checks();
  private final CountDownLatch started = new CountDownLatch(CLIENTS);
  private final CountDownLatch frozen = new CountDownLatch(1);

  public ConcurrentDemo(DemoStage stage) {
    this.stage = stage;
  }

  public DemoResult run() throws Exception {
    LeaseFs fs = stage.connect();
    byte[] expected = ".".repeat(REGION_BYTES).getBytes(US_ASCII);
    try (var out = fs.newOutputStream(PATH)) {
      out.write(expected);
    }
    stage.say(
        "%s clients overwrite the same %s bytes of %s, %s times each."
            .formatted(CLIENTS, REGION_BYTES, PATH, WRITES_EACH));
    String killed = writeThroughFailover(fs);
    stage.say("All " + writes.size() + " writes are acknowledged.");

    writes.sort(Comparator.comparingLong(write -> write.place.serial()));
    StringBuilder table = new StringBuilder("\nSERIAL  VERSION  CLIENT  REGION AFTER THE WRITE\n");
    List<Map<String, Object>> order = new ArrayList<>();
    for (Write write : writes) {
      AppendResult place = write.place;
      int offset = (int) place.fileOffset();
      Arrays.fill(expected, offset, offset + WRITE_BYTES, (byte) write.letter);
      table.append(
          String.format(
              Locale.ROOT,
              "%6d  %7d  %6d  %s\n",
              place.serial(),
              place.version(),
              write.client,
              new String(expected, US_ASCII)));
      order.add(
          new TreeMap<>(
              Map.of(
                  "serial", place.serial(),
                  "version", place.version(),
                  "client", write.client,
                  "offset", offset,
                  "letter", String.valueOf(write.letter))));
    }
    checkOrder();
    byte[] found;
    try (InputStream in = fs.newInputStream(PATH)) {
      found = in.readAllBytes();
    }
    checks.safety(Arrays.equals(found, expected), "the file differs from the replayed writes");
    List<String> replicas = matchingReplicas(fs, expected);
    String content = new String(found, US_ASCII);
    table.append(
        String.format(
            "%-25s%s\n\nReplicas that match: %s",
            "read back", content, String.join(", ", replicas)));
    return new DemoResult(
        table.toString(),
        new TreeMap<>(
            Map.of(
                "killed", killed,
                "order", order,
                "content", content,
                "matchingReplicas", replicas)),
        checks.failures());
  }

  private String writeThroughFailover(LeaseFs fs) throws Exception {
    try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
      List<Future<?>> clients = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        int client = i;
        clients.add(
            threads.submit(() -> {
              write(client);
              return null;
            }));
      }
      ServerChild primary;
      try {
        started.await();
        primary = stage.primaryOf(fs.layout(PATH).chunks().getFirst());
        // Stopping it first leaves every client with an unanswered write when it dies.
        primary.freeze();
      } finally {
        frozen.countDown();
      }
      Thread.sleep(200);
      primary.kill();
      stage.say(
          "Killed the primary, "
              + primary.name()
              + ", with writes in flight. Its lease must expire before another replica takes over.");
      for (Future<?> client : clients) {
        client.get();
      }
      return primary.name();
    }
  }

  private void write(int client) throws IOException, InterruptedException {
    try (LeaseFsChannel channel = stage.connect().newByteChannel(PATH)) {
      for (int round = 0; round < WRITES_EACH; round++) {
        if (round == WRITES_EACH / 2) {
          started.countDown();
          frozen.await();
        }
        int offset = round * CLIENTS + client;
        char letter = (char) ('a' + offset);
        long sent = System.nanoTime();
        channel.write(US_ASCII.encode(String.valueOf(letter).repeat(WRITE_BYTES)), offset);
        writes.add(
            new Write(
                client + 1, letter, channel.lastWrite().orElseThrow(), sent, System.nanoTime()));
      }
    } finally {
      started.countDown();
    }
  }

  private void checkOrder() {
    for (int i = 0; i < writes.size(); i++) {
      Write write = writes.get(i);
      for (Write later : writes.subList(i + 1, writes.size())) {
        checks.safety(
            write.place.serial() != later.place.serial(),
            "two writes have serial " + write.place.serial());
        checks.safety(
            later.doneNanos - write.sentNanos > 0,
            "write %s finished before %s began, but is ordered after it"
                .formatted(later.letter, write.letter));
      }
    }
    checks.safety(
        writes.getFirst().place.version() < writes.getLast().place.version(),
        "no write was ordered by a new primary");
  }

  private List<String> matchingReplicas(LeaseFs fs, byte[] expected) throws InterruptedException {
    ChunkLayout chunk = fs.layout(PATH).chunks().getFirst();
    List<String> matching = new ArrayList<>();
    for (Location location : chunk.locations()) {
      ChunkApi server = fs.chunkServer(location.address());
      ReplicaStatus status = LeaseFs.join(server.inspect(chunk.handle(), true));
      // A secondary learns of the last commit a moment after the client.
      for (int i = 0; i < 100 && status.report().seal().isEmpty(); i++) {
        Thread.sleep(50);
        status = LeaseFs.join(server.inspect(chunk.handle(), true));
      }
      String name = location.member().server().name();
      boolean matches =
          status.badBlocks().isEmpty() && status.checksum() == Crc32c.of(ByteBuffer.wrap(expected));
      checks.safety(matches, "the replica on " + name + " differs from the replayed writes");
      if (matches) {
        matching.add(name);
      }
    }
    checks.safety(matching.size() >= 2, "fewer than two replicas match");
    return matching;
  }
}
