package io.leasefs.tools.torture;

import io.leasefs.client.FencedLock;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Passes a lock between two clients and checks that the former holder is fenced. */
final class LockWorkload implements Workload {
  static final String NAME = "locks";
  private static final String LOCK = "torture";
  private static final int WRITE_BYTES = 8 << 10;
  private static final Duration WAIT = Duration.ofSeconds(20);

  private final LeaseFs rival;
  private long lastToken;

  LockWorkload(Clients clients) {
    this.rival = clients.user(NAME);
  }

  @Override
  public List<Step> steps() {
    return List.of(new Step("lock", this::exclude), new Step("fencing", this::fence));
  }

  private void exclude(CheckedDirectory directory) {
    try (FencedLock lock = acquire(directory.client())) {
      Optional<FencedLock> second = rival.locks().tryAcquire(LOCK);
      Violation.unless(second.isEmpty() || !lock.isHeld(), "two clients hold the lock");
      second.ifPresent(FencedLock::close);
    }
  }

  private void fence(CheckedDirectory directory) {
    String name = directory.newFile(WRITE_BYTES);
    String path = directory.path(name);
    long oldToken;
    try (FencedLock lock = acquire(rival)) {
      oldToken = lock.token();
    }
    FileWriter stale = rival.append(path, oldToken);
    try {
      directory.append(name, stale, directory.randomContent(WRITE_BYTES));
      try (FencedLock lock = acquire(directory.client());
          FileWriter writer = directory.client().append(path, lock.token())) {
        directory.expectRefusal(
            "write with an old token",
            ErrorCode.FENCED,
            () -> {
              stale.write(directory.randomContent(WRITE_BYTES).buffer());
              stale.flush();
            });
        directory.append(name, writer, directory.randomContent(WRITE_BYTES));
      }
    } finally {
      stale.abort();
    }
    directory.expectRefusal(
        "truncate with an old token", ErrorCode.FENCED, () -> rival.truncate(path, 0, oldToken));
  }

  private FencedLock acquire(LeaseFs client) {
    FencedLock lock =
        client
            .locks()
            .tryAcquire(LOCK, LockOptions.DEFAULT, WAIT)
            .orElseThrow(() -> new LeaseFsException(ErrorCode.BUSY, "the lock is still held"));
    Violation.unless(
        lock.token() > lastToken, "token " + lock.token() + " was granted after " + lastToken);
    lastToken = lock.token();
    return lock;
  }
}
