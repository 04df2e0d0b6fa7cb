package io.leasefs.tools.demo;

import io.leasefs.client.FencedLock;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.LockOptions;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.LeaseFsException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The process that {@code demo lock} freezes. Arguments: master address, lock name, path, TTL, and
 * the directory of admin's certificate (empty for plaintext). It prints its token, then appends
 * each input line without checking the lock, and prints the result. At the end of the input it
 * prints whether it holds the lock.
 */
public final class LockHolderMain {
  private LockHolderMain() {}

  public static void main(String[] arguments) throws IOException {
    LeaseFsConfig config = LeaseFsConfig.of(arguments[0]);
    if (!arguments[4].isEmpty()) {
      config = config.withCredentials(Credentials.in(Path.of(arguments[4]), "admin"));
    }
    LeaseFs client = LeaseFs.connect(config);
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
