package io.leasefs.simulator.storm;

import static io.leasefs.simulator.world.Driver.MILLI;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.PlainClient;
import io.leasefs.simulator.world.Driver;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Stores the files of a run, changes them during the storm, and reads them after it. */
final class StormFiles {
  private static final FilePath CODED = FilePath.parse("/coded");
  private static final FilePath PLAIN = FilePath.parse("/plain");

  /** A packed replica, two blocks, and more than one message of a copy. */
  private static final List<Integer> SIZES = List.of(2_000, 2_000, 2_000, 70_000, 70_000, 270_000);

  private static final int OVERWRITE_BYTES = 500;
  private static final int MIN_FILES = 3;
  private static final byte[] NOISE = new byte[PlainClient.CHUNK_BYTES];

  static {
    new SplitMixRandom(0).nextBytes(NOISE);
  }

  private final Driver driver;
  private final StormPlan plan;
  private final Random random;
  private final PlainClient owner;
  private final List<StormFile> files = new ArrayList<>();
  private long acknowledged;

  StormFiles(Driver driver, StormPlan plan) {
    this.driver = driver;
    this.plan = plan;
    this.random = driver.random;
    this.owner = new PlainClient(driver.world, driver.newProcess(Driver.User.OWNER));
  }

  static CompletableFuture<?> setPolicy(ClientStack client, Optional<ErasureScheme> scheme) {
    var policy = scheme.map(one -> new ErasurePolicy(one, 0, 1));
    return client.router.askAdmin("policy", 0, admin -> admin.setErasurePolicy(CODED, policy));
  }

  /** The number of writes that were acknowledged. */
  long acknowledged() {
    return acknowledged;
  }

  /** Writes the files. Their stripes may still be forming when it returns. */
  void store() {
    int coded = plan.scheme().map(scheme -> scheme.data() * random.nextInt(1, 3)).orElse(0);
    int total = coded + random.nextInt(2, 5);
    for (int i = 0; i < total; i++) {
      write((i < coded ? CODED : PLAIN).child("f" + i));
    }
    if (random.nextInt(3) == 0) {
      takeSnapshot(driver.pick(files).path().parent());
    }
    if (plan.scheme().isPresent()) {
      driver.await("setting a policy", setPolicy(owner.stack, plan.scheme()));
      driver.pass(random.nextLong(1_500 * MILLI));
    }
  }

  private void write(FilePath path) {
    ByteBuffer content = newBytes(driver.pick(SIZES));
    AsyncAppender file = driver.await("creating " + path, owner.create(path));
    driver.await("writing " + path, file.appendCut(content.duplicate(), /* endsChunk= */ true));
    driver.await("closing " + path, file.close(Optional.empty(), /* endSession= */ false));
    files.add(new StormFile(path, content));
    acknowledged++;
  }

  private void takeSnapshot(FilePath directory) {
    driver.await(
        "a snapshot",
        owner.stack.router.change(
            "snapshot", (master, id) -> master.createSnapshot(id, directory, "s")));
    for (StormFile file : List.copyOf(files)) {
      if (file.path().parent().equals(directory)) {
        files.add(file.inSnapshot("s"));
      }
    }
  }

  boolean overwriteOne() {
    StormFile file = driver.pick(files);
    if (!file.isWritable()) {
      return false;
    }
    int offset = random.nextInt(file.length() - OVERWRITE_BYTES);
    ByteBuffer data = newBytes(OVERWRITE_BYTES);
    file.attempt(offset, data);
    Futures.ignore(
        owner.withEditor(
            file.path(), editor -> editor.write(offset, data).thenRun(() -> acknowledge(file))));
    return true;
  }

  private void acknowledge(StormFile file) {
    file.acknowledge();
    acknowledged++;
  }

  boolean deleteOne() {
    StormFile file = driver.pick(files);
    if (files.size() <= MIN_FILES || !file.isWritable() || random.nextInt(3) > 0) {
      return false;
    }
    files.remove(file);
    Futures.ignore(owner.deleteTree(file.path()));
    return true;
  }

  /** I8: a new client finds the acknowledged content in every file. */
  void verify() {
    PlainClient reader = new PlainClient(driver.world, driver.newProcess(Driver.User.NEWCOMER));
    for (StormFile file : files) {
      ByteBuffer content = driver.await("reading " + file.path(), reader.read(file.path()));
      driver.loop.evaluated("I8");
      driver.require("I8", file.mayHold(content), file.path() + " has wrong content");
    }
  }

  private ByteBuffer newBytes(int count) {
    return ByteBuffer.wrap(NOISE).slice(random.nextInt(NOISE.length - count), count);
  }
}
