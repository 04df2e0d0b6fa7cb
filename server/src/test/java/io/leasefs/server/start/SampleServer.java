package io.leasefs.server.start;

import io.leasefs.server.admin.AdminServer;
import io.leasefs.server.admin.Health;
import io.leasefs.server.config.ConfigKey;
import io.leasefs.server.threads.TimerThread;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** A server with nothing to serve, run as a process of its own by {@link ServerProcessTest}. */
final class SampleServer {
  private static final ConfigKey<Boolean> CRASH = ConfigKey.onOff("crash", "throw an Error");

  private SampleServer() {}

  public static void main(String[] arguments) {
    ServerProcess.run(
        "sample",
        List.of(arguments),
        List.of(ServerKeys.DATA, ServerKeys.ADMIN, ServerKeys.ALLOW_FAULTS, CRASH),
        SampleServer::start);
  }

  private static void start(ServerProcess process) {
    DataDirectory folder =
        DataDirectory.open(
            process.config().get(ServerKeys.DATA), "sample", "one", Optional.empty());
    process.onStop("folder", folder);
    AdminServer admin = process.startAdmin(List.of());
    process.reportHealth(() -> new Health(true, "serving", Map.of()));
    if (process.config().get(CRASH)) {
      var _ =
          new TimerThread("timer")
              .after(
                  0,
                  () -> {
                    throw new OutOfMemoryError("no direct memory");
                  });
    }
    if (process.config().get(ServerKeys.ALLOW_FAULTS)) {
      process.onStop(
          "stubborn",
          () -> {
            throw new IllegalStateException("will not stop");
          });
    }
    CountDownLatch stopped = new CountDownLatch(1);
    Thread worker = new Thread(() -> await(stopped), "worker");
    worker.start();
    process.onStop("worker", stopped::countDown);
    System.err.println(
        "dns "
            + Security.getProperty("networkaddress.cache.ttl")
            + " "
            + Security.getProperty("networkaddress.cache.negative.ttl"));
    process.ready(Map.of("admin", admin.address()));
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
