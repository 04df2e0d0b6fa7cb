package io.leasefs.tools.demo;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.tools.evidence.RecordWriters;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Exercises new servers on a scratch file, so that a demo does not measure class loading. */
final class WarmUp {
  private static final long SECOND = 1_000_000_000;
  private static final int MAX_STEP_SECONDS = 15;
  private static final int CLIENTS = 4;
  private static final int RECORDS_PER_PRIMARY = 100;
  private static final int DRAINS = 3;

  /** A reconfiguration runs most of its code once, so it takes many to get that code compiled. */
  private static final int ROTATIONS_PER_DRAIN = 12;

  private final LeaseFsConfig config;
  private final LeaseFs client;
  private final String path;

  WarmUp(LeaseFsConfig config, LeaseFs client, String path) {
    this.config = config;
    this.client = client;
    this.path = path;
  }

  /** Whether the limit is so short that the code must be compiled too, which takes longer. */
  static boolean needsFullSpeed(Bounds bounds) {
    return bounds.appendGapNanos() < SECOND;
  }

  void run(Bounds bounds, DemoCluster.Rehearsal rehearsal) throws InterruptedException {
    CreateOptions options =
        needsFullSpeed(bounds)
            ? CreateOptions.DEFAULT
            : CreateOptions.DEFAULT.withReplication(LeaseFs.join(client.admin().nodes()).size());
    FileWriter open = client.createWithChunk(path, options);
    RecordWriters writers = new RecordWriters(config, path, CLIENTS, false, false, 0);
    try {
      awaitRecords(writers, 0);
      if (needsFullSpeed(bounds)) {
        rehearseFailures(writers, rehearsal);
      } else {
        rotatePrimary(writers);
      }
    } finally {
      var _ = writers.stop();
      open.abort();
      client.delete(path, false, true);
    }
  }

  /** Makes each secondary the primary once, unless it drops out of the configuration first. */
  private void rotatePrimary(RecordWriters writers) throws InterruptedException {
    for (ServerId next : secondaries()) {
      ChunkLayout chunk = chunk();
      long version = chunk.configuration().version();
      try {
        LeaseFs.join(client.admin().moveLease(chunk.handle(), version, Optional.of(next)));
        awaitRecords(writers, version);
      } catch (LeaseFsException e) {
        if (e.code() != ErrorCode.INVALID_ARGUMENT && e.code() != ErrorCode.BUSY) {
          throw e;
        }
      }
    }
  }

  private void rehearseFailures(RecordWriters writers, DemoCluster.Rehearsal rehearsal)
      throws InterruptedException {
    rehearsal.killAndRestart(secondaries().getFirst().name());
    for (int i = 0; i < DRAINS; i++) {
      for (int rotation = 0; rotation < ROTATIONS_PER_DRAIN; rotation++) {
        rotatePrimary(writers);
      }
      Configuration before = chunk().configuration();
      ServerId primary = before.members().getFirst().server();
      LeaseFs.join(client.admin().drain(primary, false));
      awaitRecords(writers, before.version());
      // A drain pauses writes twice: for the handover, and when the replacement replica joins.
      await(() ->
          chunk().configuration().members().stream().noneMatch(m -> m.server().equals(primary)));
      LeaseFs.join(client.admin().drain(primary, true));
    }
  }

  private ChunkLayout chunk() {
    return client.layout(path).chunks().getLast();
  }

  private List<ServerId> secondaries() {
    return chunk().configuration().members().stream().skip(1).map(Member::server).toList();
  }

  private void awaitRecords(RecordWriters writers, long afterVersion) throws InterruptedException {
    await(() -> chunk().configuration().version() > afterVersion && chunk().primary().isPresent());
    int target = writers.count() + RECORDS_PER_PRIMARY;
    await(() -> writers.count() >= target);
  }

  /** Gives up silently: an incomplete warm-up only makes the demo's limits harder to meet. */
  private static void await(BooleanSupplier done) throws InterruptedException {
    long deadline = System.nanoTime() + MAX_STEP_SECONDS * SECOND;
    while (!done.getAsBoolean() && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  /** Waits until the count grows at most 10 % faster than in the second before. */
  static void awaitSteadyRate(IntSupplier count) throws InterruptedException {
    int before = 0;
    for (int second = 0; second < MAX_STEP_SECONDS; second++) {
      int start = count.getAsInt();
      TimeUnit.SECONDS.sleep(1);
      int rate = count.getAsInt() - start;
      if (before > 0 && rate <= before * 11 / 10) {
        return;
      }
      before = rate;
    }
  }
}
