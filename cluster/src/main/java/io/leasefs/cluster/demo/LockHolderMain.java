package io.leasefs.cluster.demo;

import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * The process that {@code demo lock} freezes. Arguments: master address, lock name, path and TTL.
 * It prints its token, then appends each input line without checking the lock, and prints the
 * result. At the end of the input it prints whether it holds the lock.
 */
public final class LockHolderMain {
  private LockHolderMain() {}

  public static void main(String[] arguments) throws IOException {
    LeaseFs client = LeaseFs.connect(LeaseFsConfig.of(List.of(ServerAddress.parse(arguments[0]))));
    var _ = client.greeting();
    FencedLock lock =
        client
            .locks()
            .acquire(arguments[1], LockOptions.DEFAULT.withTtl(Duration.parse(arguments[3])));
    RecordAppender file = client.recordAppender(arguments[2], lock.token());
    System.out.println(lock.token());
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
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
