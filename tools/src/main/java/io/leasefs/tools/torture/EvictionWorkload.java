package io.leasefs.tools.torture;

import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;

import io.leasefs.client.FencedLock;
import io.leasefs.client.FileWriter;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.LockOptions;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.proto.v1.EvictClientRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/** Evicts a client that holds a lock and writes a file, and checks that it can do neither. */
final class EvictionWorkload implements Workload {
  static final String NAME = "eviction";
  private static final String LOCK = "evicted";
  private static final int WRITE_BYTES = 8 << 10;
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_NANOS = 2_000_000_000L;

  private final LeaseFs admin;
  private final LeaseFsConfig config;
  private final Upgrade upgrade;

  EvictionWorkload(Clients clients, Upgrade upgrade) {
    this.admin = clients.admin();
    this.config = clients.config(NAME);
    this.upgrade = upgrade;
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("evict", this::evictWriter));
  }

  private void evictWriter(CheckedDirectory directory) throws InterruptedException {
    upgrade.finish();
    String name = directory.newFile(WRITE_BYTES);
    try (LeaseFs victim = LeaseFs.connect(config)) {
      FencedLock lock =
          victim
              .locks()
              .tryAcquire(LOCK, LockOptions.DEFAULT, LIMIT)
              .orElseThrow(() -> new LeaseFsException(ErrorCode.BUSY, "the lock is still held"));
      FileWriter writer = victim.append(directory.path(name), lock.token());
      try {
        directory.append(name, writer, directory.randomContent(WRITE_BYTES));
        evict(ClientKey.of(InternalAccess.files(victim).router().client()));
        Violation.unless(!lock.isHeld(), "an evicted client holds its lock");
        directory.expectRefusal(
            "write of an evicted client",
            ErrorCode.FENCED,
            () -> {
              writer.write(ByteBuffer.allocate(WRITE_BYTES));
              writer.flush();
            });
      } finally {
        writer.abort();
      }
      directory.expectRefusal(
          "truncate by an evicted client",
          ErrorCode.FENCED,
          () -> victim.truncate(directory.path(name), 0, lock.token()));
    }
  }

  private void evict(ClientKey client) throws InterruptedException {
    var request =
        EvictClientRequest.newBuilder().setClient(client.toString()).setWaitNanos(POLL_NANOS);
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (request.getKnown() != EVICTION_STAGE_DONE) {
      if (System.nanoTime() - deadline > 0) {
        throw new LeaseFsException(
            ErrorCode.TIMED_OUT, "the eviction still waits for " + request.getKnown());
      }
      request.setKnown(
          Waiting.retry(() -> LeaseFs.join(admin.admin().evictClient(request.build()))).getStage());
    }
  }
}
