package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class BootstrapTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final int MAX_CONNECTIONS = 16;

  private final Queue<Socket> connections = new ConcurrentLinkedQueue<>();

  @Test
  void aSingleMasterWithoutALogWaitsUntilNothingObjects(@TempDir Path folder) throws IOException {
    ServerId self = new ServerId("a");
    var peers = new TreeMap<>(Map.of(self, new ServerAddress("127.0.0.1", 0)));
    RatisSettings settings = new RatisSettings(self, folder, peers, 100);
    Queue<Optional<String>> answers =
        new ArrayDeque<>(List.of(Optional.of("cs1 is silent"), Optional.empty()));
    Founding founding = new Founding(Optional.empty(), false, answers::remove);

    Bootstrap.decide(settings, true, founding);
    assertThat(answers).hasSize(2);
    Bootstrap.decide(settings, false, founding);
    assertThat(answers).isEmpty();
  }

  /** The other masters keep reconnecting while one restarts. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("slow")
  void connectionsThatArriveMeanwhileDoNotBlockTheStart(@TempDir Path folder) throws Exception {
    int port = portBelowTheEphemeralRange();
    ServerId self = new ServerId("a");
    var peers =
        new TreeMap<>(
            Map.of(
                self,
                new ServerAddress("127.0.0.1", port),
                new ServerId("b"),
                new ServerAddress("127.0.0.1", 0)));
    RatisSettings settings = new RatisSettings(self, folder, peers, 100);
    Thread peer = Thread.ofPlatform().daemon().start(() -> connectUntilInterrupted(port));
    try {
      for (int start = 0; start < 100; start++) {
        assertThat(Bootstrap.decide(settings, true, Founding.ALLOWED).addresses()).isEqualTo(peers);
        for (Socket open; (open = connections.poll()) != null; ) {
          open.close();
        }
      }
    } finally {
      peer.interrupt();
      peer.join();
    }
  }

  private void connectUntilInterrupted(int port) {
    while (!Thread.currentThread().isInterrupted()) {
      try {
        if (connections.size() < MAX_CONNECTIONS) {
          connections.add(new Socket(LOOPBACK, port));
        } else {
          LockSupport.parkNanos(100_000);
        }
      } catch (IOException refused) {
        Thread.onSpinWait();
      }
    }
  }

  private static int portBelowTheEphemeralRange() throws IOException {
    for (int port = 17_000; ; port++) {
      try (var _ = new ServerSocket(port, 1, LOOPBACK)) {
        return port;
      } catch (IOException inUse) {
        if (port == 17_999) {
          throw inUse;
        }
      }
    }
  }
}
