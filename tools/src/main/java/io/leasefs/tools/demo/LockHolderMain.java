package io.leasefs.tools.demo;

import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.LeaseFsException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * The process that {@code demo lock} freezes. Its own arguments are the lock name, the path and the
 * TTL. It prints its token, then appends each input line without checking the lock, and prints the
 * result. At the end of the input it prints whether it holds the lock.
 */
public final class LockHolderMain {
  private LockHolderMain() {}

  public static void main(String[] arguments) {
    LeaseFs client = HolderProcess.connect(arguments[0], arguments[1]);
    FencedLock lock =
        client
            .locks()
            .acquire(arguments[2], LockOptions.DEFAULT.withTtl(Duration.parse(arguments[4])));
    RecordAppender file = client.recordAppender(arguments[3], lock.token());
    System.out.println(lock.token());
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      try {
        var _ = file.append(StandardCharsets.UTF_8.encode(line + "\n"));
        System.out.println("OK");
      } catch (LeaseFsException refused) {
        System.out.println(refused.code());
      }
    }
    System.out.println(lock.isHeld());
  }
}
