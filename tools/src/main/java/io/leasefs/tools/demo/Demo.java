package io.leasefs.tools.demo;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ServerId;
import io.leasefs.tools.evidence.Evidence;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.Evidence.Facts;
import io.leasefs.tools.evidence.Evidence.Found;
import io.leasefs.tools.evidence.ReadBack;
import io.leasefs.tools.evidence.RecordWriters;
import io.leasefs.tools.evidence.Story;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Injects a fault while clients write, reads everything back and gathers the evidence. Runs on the
 * caller's thread.
 */
public final class Demo {
  /** The fault to inject. */
  public enum Kind {
    /** The primary is killed. */
    FAILOVER,
    /** The primary is frozen past its lease and then resumed. */
    PAUSE,
    /** The primary is cut off from the master, but still reaches its secondaries. */
    PARTITION_MASTER,
    /** The primary is cut off from its secondaries, but all still reach the master. */
    PARTITION_PEERS,
    /** The primary is drained, so it hands over its leases. */
    DRAIN,
    /** A secondary is killed. */
    SECONDARY_KILLED,
    /** A secondary is frozen. */
    SECONDARY_FROZEN
  }

  private static final long SECOND = 1_000_000_000;
  private static final long MILLION = 1_000_000;
  private static final int APPEND_CLIENTS = 4;
  private static final int STAYING_CLIENTS = 2;

  /**
   * A client's pause after each answer. Without it, six clients and six servers saturate two cores,
   * and the measured gap is mostly scheduling delay.
   */
  private static final long REST_NANOS = 15 * MILLION;

  private static final int TRIES_FOR_ONE_PRIMARY = 20;
  private static final int REAL_FILE_BYTES = 8 << 20;

  private final Kind kind;
  private final DemoCluster cluster;
  private final LeaseFs client;
  private final ReadBack back;
  private final Consumer<String> lines;
  private final @Nullable Path file;
  private String directory = "";

  private Demo(Kind kind, DemoCluster cluster, Consumer<String> lines, @Nullable Path file) {
    this.kind = kind;
    this.cluster = cluster;
    this.client = LeaseFs.connect(cluster.clientConfig());
    this.back = new ReadBack(client);
    this.lines = lines;
    this.file = file;
  }

  /**
   * Runs a demo on its own cluster, and returns the evidence for a {@link Verdict}.
   *
   * @param file a local file to write and read back, or null for random content
   */
  public static Evidence onOwn(Kind kind, DemoStage stage, @Nullable Path file)
      throws IOException, InterruptedException {
    return new Demo(kind, new MiniDemoCluster(stage.cluster()), stage::say, file).run();
  }

  /**
   * Like {@link #onOwn}, on a cluster that is already running.
   *
   * @param lines receives the narration, from several threads
   */
  public static Evidence onRunning(
      Kind kind,
      LeaseFsConfig config,
      Optional<Path> directory,
      Consumer<String> lines,
      @Nullable Path file)
      throws IOException, InterruptedException {
    try (RunningDemoCluster cluster = new RunningDemoCluster(config, directory, lines)) {
      return new Demo(kind, cluster, lines, file).run();
    }
  }

  private Evidence run() throws IOException, InterruptedException {
    try (client) {
      return runWith(LeaseTerms.ofTtl(client.greeting().leaseTtlNanos()));
    }
  }

  private Evidence runWith(LeaseTerms terms) throws IOException, InterruptedException {
    cluster.check();
    var status = LeaseFs.join(client.admin().status());
    directory = createDirectory();
    say(
        String.format(
            Locale.ROOT,
            "%d chunkservers are ready, and a lease lasts %.1f s. The demo's files go to %s.",
            status.nodesLive(),
            terms.ttlNanos() / 1e9,
            directory));
    Optional<DemoCluster.Rehearsal> rehearsal = cluster.rehearsal();
    if (rehearsal.isPresent()) {
      say("Warming up the servers.");
      new WarmUp(cluster.clientConfig(), client, directory + "/warm-up")
          .run(Bounds.of(kind, terms), rehearsal.get());
    }
    byte[] content = writeRealFile();
    AdminApi.LeaseStatus lease = createFiles();
    String chunk = lease.chunk().toString();
    String appendsChunk = lastChunk(appendsFile()).handle().toString();
    RecordWriters appends =
        new RecordWriters(
            cluster.clientConfig(), appendsFile(), APPEND_CLIENTS, true, false, REST_NANOS);
    RecordWriters staying =
        new RecordWriters(
            cluster.clientConfig(), stayingFile(), STAYING_CLIENTS, false, false, REST_NANOS);
    try (Story _ = new Story(client, Set.of(chunk, appendsChunk), lines)) {
      say(
          String.format(
              "%d clients append to %s (chunk %s). After a failure they continue in a new chunk.",
              APPEND_CLIENTS, appendsFile(), appendsChunk));
      say(
          String.format(
              "%d clients append to %s (chunk %s). They wait for that chunk's next primary.",
              STAYING_CLIENTS, stayingFile(), chunk));
      say(lease.holder() + " holds both leases, so it is the primary of both chunks.");
      awaitAcknowledgements(appends, staying, System.nanoTime(), 2 * SECOND, () -> {});
      if (WarmUp.needsFullSpeed(Bounds.of(kind, terms))) {
        WarmUp.awaitSteadyRate(() -> appends.count() + staying.count());
      }
      String victim = victim(lease);
      long hit = System.nanoTime();
      hit(victim, terms);
      long limit = terms.grantorValidityNanos() + 2 * terms.heartbeatNanos();
      NewChunkReporter reporter = new NewChunkReporter(appends, appendsChunk);
      awaitAcknowledgements(appends, staying, hit + limit(terms), limit + 10 * SECOND, reporter);
      heal(victim, hit, terms);
      List<Acknowledged> acknowledged = new ArrayList<>(appends.stop());
      acknowledged.addAll(staying.stop());
      for (RecordWriters writers : List.of(appends, staying)) {
        for (String failure : writers.failures()) {
          say("A client failed: " + failure);
        }
      }
      say("Reading every record back and comparing the replicas.");
      compareRealFile(content);
      List<Found> found = new ArrayList<>(back.records(appendsFile()));
      found.addAll(back.records(stayingFile()));
      List<Copy> copies = new ArrayList<>(copies(appendsFile()));
      copies.addAll(copies(stayingFile()));
      copies.addAll(copies(plainFile()));
      return new Evidence(
          facts(chunk, victim, hit, terms),
          acknowledged,
          List.of(),
          found,
          copies,
          cluster.recordedEvents());
    } finally {
      List<Acknowledged> _ = appends.stop();
      List<Acknowledged> _ = staying.stop();
    }
  }

  /** Reports when appends move to a new chunk. */
  private final class NewChunkReporter implements Runnable {
    private final RecordWriters appends;
    private String chunk;

    NewChunkReporter(RecordWriters appends, String chunk) {
      this.appends = appends;
      this.chunk = chunk;
    }

    @Override
    public void run() {
      String newest = appends.newestChunk();
      if (newest.isEmpty() || newest.equals(chunk)) {
        return;
      }
      String at =
          Optional.of(lastChunk(appendsFile()))
              .filter(last -> last.handle().toString().equals(newest))
              .flatMap(ChunkLayout::primary)
              .map(primary -> ", whose primary is " + primary.member().server())
              .orElse("");
      say("Appends continue in the new chunk " + newest + at + ".");
      chunk = newest;
    }
  }

  private void say(String line) {
    lines.accept(line);
  }

  /** Returns how long after the fault an acknowledgement proves that the cluster has recovered. */
  private long limit(LeaseTerms terms) {
    return switch (kind) {
      case FAILOVER, PAUSE -> terms.heartbeatNanos();
      // The primary keeps serving until its lease expires.
      case PARTITION_MASTER -> terms.grantorValidityNanos();
      case PARTITION_PEERS, SECONDARY_FROZEN -> 2 * LeaseTerms.WRITE_TIMEOUT_NANOS;
      case DRAIN, SECONDARY_KILLED -> SECOND;
    };
  }

  private Facts facts(String chunk, String victim, long hit, LeaseTerms terms) {
    Bounds bounds = Bounds.of(kind, terms);
    return new Facts(
        kind.name().toLowerCase(Locale.ROOT),
        chunk,
        victim,
        hit,
        terms.ttlNanos(),
        terms.heartbeatNanos(),
        terms.grantorValidityNanos(),
        bounds.gapNanos(),
        bounds.appendGapNanos(),
        bounds.newPrimary());
  }

  /** Creates a directory that did not exist, so that no file of a user is touched. */
  private String createDirectory() {
    for (int i = 1; ; i++) {
      String path = i == 1 ? "/demo" : "/demo-" + i;
      if (Tolerated.run(() -> client.mkdir(path, false, 0755), ErrorCode.ALREADY_EXISTS)) {
        return path;
      }
    }
  }

  private String appendsFile() {
    return directory + Evidence.APPENDS;
  }

  private String stayingFile() {
    return directory + Evidence.STAYING;
  }

  private String plainFile() {
    return directory + "/file";
  }

  private byte[] writeRealFile() throws IOException {
    byte[] content = file == null ? new byte[REAL_FILE_BYTES] : Files.readAllBytes(file);
    if (file == null) {
      new Random(7).nextBytes(content);
    }
    try (FileWriter writer = client.create(plainFile())) {
      writer.write(content);
    }
    say("Wrote " + content.length + " bytes to " + plainFile() + ".");
    return content;
  }

  private void compareRealFile(byte[] content) throws IOException {
    try (FileReader reader = client.open(plainFile())) {
      byte[] back = reader.stream().readAllBytes();
      if (!Arrays.equals(content, back)) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT, plainFile() + ": the data read back differs from the data written");
      }
    }
  }

  /**
   * Creates two files whose open chunks have the same primary, so that one fault affects both. The
   * master spreads primaries, so unsuitable files stay open to steer the next one elsewhere.
   */
  private AdminApi.LeaseStatus createFiles() {
    FileWriter stayingWriter = client.createWithChunk(stayingFile(), CreateOptions.DEFAULT);
    openFiles.add(stayingWriter); // kept open: closing would seal the chunk
    AdminApi.LeaseStatus staying = leaseOf(stayingFile());
    List<FileWriter> tries = new ArrayList<>();
    try {
      for (int i = 0; i < TRIES_FOR_ONE_PRIMARY; i++) {
        String path = directory + "/try-" + i;
        FileWriter writer = client.createWithChunk(path, CreateOptions.DEFAULT);
        if (leaseOf(path).holder().equals(staying.holder())) {
          openFiles.add(writer);
          var _ = client.rename(path, appendsFile(), false);
          return staying;
        }
        tries.add(writer);
      }
    } finally {
      for (int i = 0; i < tries.size(); i++) {
        tries.get(i).abort();
        client.delete(directory + "/try-" + i, false, true);
      }
    }
    throw new LeaseFsException(
        ErrorCode.TIMED_OUT,
        "no two chunks with the same primary after " + TRIES_FOR_ONE_PRIMARY + " tries");
  }

  private ChunkLayout lastChunk(String path) {
    return client.layout(path).chunks().getLast();
  }

  private AdminApi.LeaseStatus leaseOf(String path) {
    ChunkHandle handle = lastChunk(path).handle();
    return LeaseFs.join(client.admin().chunk(handle))
        .lease()
        .orElseThrow(() ->
            new LeaseFsException(ErrorCode.NOT_PRIMARY, path + ": no server holds its lease"));
  }

  private final List<FileWriter> openFiles = new ArrayList<>();

  private String victim(AdminApi.LeaseStatus lease) {
    AdminApi.LeaseStatus now =
        LeaseFs.join(client.admin().chunk(lease.chunk())).lease().orElse(lease);
    if (kind != Kind.SECONDARY_KILLED && kind != Kind.SECONDARY_FROZEN) {
      return now.holder().name();
    }
    // Prefer a secondary of both chunks, so that both files are affected.
    List<String> members = secondaries(stayingFile(), now.holder().name());
    members.retainAll(secondaries(appendsFile(), now.holder().name()));
    if (members.isEmpty()) {
      members = secondaries(stayingFile(), now.holder().name());
    }
    return members.get(0);
  }

  private List<String> secondaries(String path, String primary) {
    List<String> names = new ArrayList<>();
    lastChunk(path).configuration().members().forEach(m -> names.add(m.server().name()));
    names.remove(primary);
    return names;
  }

  private void hit(String victim, LeaseTerms terms) {
    switch (kind) {
      case FAILOVER, SECONDARY_KILLED -> {
        say("Killing " + victim + " with SIGKILL.");
        cluster.kill(victim);
      }
      case PAUSE -> {
        say("Freezing " + victim + " with SIGSTOP.");
        cluster.freeze(victim, terms.grantorValidityNanos() + SECOND);
      }
      case SECONDARY_FROZEN -> {
        say("Freezing " + victim + " with SIGSTOP.");
        cluster.freeze(victim, limit(terms) + SECOND);
      }
      case PARTITION_MASTER -> {
        say("Cutting " + victim + " off from the master.");
        fault(victim, "cut", List.of("master", "both"));
      }
      case PARTITION_PEERS -> {
        say("Cutting " + victim + " off from its secondaries.");
        Set<String> peers = new TreeSet<>(secondaries(stayingFile(), victim));
        peers.addAll(secondaries(appendsFile(), victim));
        for (String peer : peers) {
          fault(victim, "cut", List.of(peer, "both"));
        }
      }
      case DRAIN -> {
        say("Draining " + victim + ".");
        LeaseFs.join(client.admin().drain(new ServerId(victim), false));
      }
    }
  }

  private void heal(String victim, long hit, LeaseTerms terms) throws InterruptedException {
    switch (kind) {
      case PAUSE -> {
        long past = hit + terms.grantorValidityNanos() + SECOND - System.nanoTime();
        NANOSECONDS.sleep(Math.max(0, past));
        cluster.thaw(victim);
        say("Resuming " + victim + ". Its lease has expired, so it must refuse writes.");
        NANOSECONDS.sleep(2 * SECOND); // time to refuse its queued writes
      }
      case SECONDARY_FROZEN -> {
        cluster.thaw(victim);
        say("Resuming " + victim + ".");
        NANOSECONDS.sleep(SECOND);
      }
      case PARTITION_MASTER, PARTITION_PEERS -> {
        say("Restoring the network.");
        fault(victim, "heal", List.of());
        NANOSECONDS.sleep(SECOND);
      }
      case DRAIN -> LeaseFs.join(client.admin().drain(new ServerId(victim), true));
      case FAILOVER, SECONDARY_KILLED -> {}
    }
  }

  private void fault(String server, String command, List<String> arguments) {
    for (AdminApi.NodeStatus node : LeaseFs.join(client.admin().nodes())) {
      if (node.server().name().equals(server)) {
        LeaseFs.join(client.chunkServer(node.address()).fault(command, arguments));
      }
    }
  }

  /**
   * Waits until both files have an acknowledgement after {@code from}, and then one more second.
   *
   * @param poll called repeatedly while waiting
   */
  private static void awaitAcknowledgements(
      RecordWriters appends, RecordWriters staying, long from, long limitNanos, Runnable poll)
      throws InterruptedException {
    long deadline = System.nanoTime() + limitNanos + 2 * SECOND;
    while (System.nanoTime() < deadline
        && (appends.newestAcknowledgementNanos() <= from
            || staying.newestAcknowledgementNanos() <= from)) {
      poll.run();
      NANOSECONDS.sleep(20 * MILLION);
    }
    poll.run();
    NANOSECONDS.sleep(SECOND);
    poll.run();
  }

  /** Closes the open files and reads every replica directly from its server. */
  private List<Copy> copies(String path) {
    openFiles.forEach(FileWriter::close);
    openFiles.clear();
    return back.copies(path);
  }
}
