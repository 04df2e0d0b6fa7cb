package io.leasefs.tools.demo;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.tools.evidence.Checks;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Converts a tree to rs-3-2, kills two servers, reads everything, and waits for the rebuild. */
public final class ErasureDemo {
  private static final ErasureScheme SCHEME = new ErasureScheme(3, 2);

  /** The survivors can hold a whole stripe. */
  public static final int CHUNK_SERVERS = SCHEME.width() + SCHEME.parity();

  private static final String DIRECTORY = "/archive";
  private static final int FILES = 4 * SCHEME.data();
  private static final int FILE_BYTES = 2 << 20;
  private static final long PATIENCE_NANOS = 60_000_000_000L;

  private final DemoStage stage;
  private final LeaseFs client;
  private final Checks checks = new Checks();

  public ErasureDemo(DemoStage stage) {
    this.stage = stage;
    this.client = stage.connect();
  }

  public DemoResult run() throws IOException, InterruptedException {
    for (int file = 0; file < FILES; file++) {
      try (OutputStream out =
          client.newOutputStream(path(file), CreateOptions.DEFAULT.withParents(true))) {
        out.write(content(file));
      }
    }
    long length = (long) FILES * FILE_BYTES;
    long replicated = client.usage(DIRECTORY).storedBytes();
    stage.say(
        "Wrote %s to %s. Its replicas take %s."
            .formatted(Quantities.human(length), DIRECTORY, Quantities.human(replicated)));

    LeaseFs.join(
        client
            .admin()
            .setErasurePolicy(
                FilePath.parse(DIRECTORY), Optional.of(new ErasurePolicy(SCHEME, 0))));
    await(
        "the conversion", status -> status.erasure().dataBytes() == length && status.stale() == 0);
    long coded = status().erasure().storedBytes();
    checks.safety(coded * SCHEME.data() <= length * SCHEME.width(), "the stripes are too large");
    stage.say("Converted it to " + SCHEME + ". It now takes " + Quantities.human(coded) + ".");

    List<String> killed = killServersWithData();
    stage.say(
        "Killed " + String.join(" and ", killed) + ", which had the only replicas of some chunks.");
    readAll();
    stage.say("Read every file. The other servers reconstructed the missing chunks.");

    await(
        "the rebuild",
        status ->
            status.nodesDead() == killed.size()
                && status.reportsIn()
                && status.underReplicated() == 0);
    checks.speed(holders().noneMatch(killed::contains), "a chunk is still on a killed server");
    readAll();
    stage.say("Read every file again after the rebuild.");
    return new DemoResult(
        "%s took %s replicated and %s coded."
            .formatted(
                Quantities.human(length), Quantities.human(replicated), Quantities.human(coded)),
        Json.object(
            "lengthBytes", length,
            "replicatedBytes", replicated,
            "codedBytes", coded,
            "killed", killed),
        checks.failures());
  }

  private List<String> killServersWithData() {
    List<String> names = holders().distinct().limit(SCHEME.parity()).toList();
    names.forEach(name -> stage.cluster().chunkServer(name).orElseThrow().kill());
    return names;
  }

  private Stream<String> holders() {
    return IntStream.range(0, FILES)
        .boxed()
        .flatMap(file -> client.layout(path(file)).chunks().stream())
        .flatMap(chunk -> chunk.configuration().members().stream())
        .map(member -> member.server().name());
  }

  private void readAll() throws IOException {
    for (int file = 0; file < FILES; file++) {
      try (FileReader reader = client.open(path(file))) {
        checks.safety(
            Arrays.equals(reader.stream().readAllBytes(), content(file)),
            path(file) + " has wrong content");
      }
    }
  }

  /** A stripe that still has redundancy waits four lease times for its server to return. */
  private void await(String what, Predicate<ClusterStatus> isDone) throws InterruptedException {
    long deadline = System.nanoTime() + PATIENCE_NANOS + 5 * stage.terms().ttlNanos();
    long degraded = 0;
    ClusterStatus status = status();
    for (; !isDone.test(status) && System.nanoTime() < deadline; status = status()) {
      if (status.erasure().degradedStripes() != degraded) {
        degraded = status.erasure().degradedStripes();
        stage.say("Degraded stripes: " + degraded + " of " + status.erasure().stripes() + ".");
      }
      Thread.sleep(200);
    }
    checks.speed(isDone.test(status), what + " did not finish");
  }

  private ClusterStatus status() {
    return LeaseFs.join(client.admin().status());
  }

  private static String path(int file) {
    return DIRECTORY + "/file" + file;
  }

  private static byte[] content(int file) {
    byte[] content = new byte[FILE_BYTES];
    new SplittableRandom(file).nextBytes(content);
    return content;
  }
}
