package io.leasefs.testkit;

import io.leasefs.common.model.ServerAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/**
 * Relays the connections between a mini-cluster's masters so that they can be cut. A cut is silent,
 * like lost packets, and clients and chunkservers still reach every master. Thread-safe.
 */
public final class RaftLinks implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 << 10;
  private static final long POLL_MILLIS = 10;

  private final Set<String> isolated = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Hosts hosts;

  /** Creates a relay for masters on these hosts. */
  public RaftLinks(Hosts hosts) {
    this.hosts = hosts;
  }

  /** Returns the configuration with its masters connected through this relay. */
  public MiniConfig connect(MiniConfig config) throws IOException {
    if (config.masters() == 1) {
      return config;
    }
    List<ServerAddress> ports = new ArrayList<>();
    List<String> names = config.masterNames();
    for (String name : names) {
      ports.add(hosts.address(name, FreePorts.next().port()));
    }
    Map<String, List<String>> flags = new HashMap<>(config.ownFlags());
    for (String name : names) {
      StringJoiner peers = new StringJoiner(",");
      for (int i = 0; i < names.size(); i++) {
        String peer = names.get(i);
        peers.add(
            (i + 1)
                + "="
                + (peer.equals(name) ? ports.get(i) : relay(Set.of(name, peer), ports.get(i))));
      }
      List<String> own = new ArrayList<>(flags.getOrDefault(name, List.of()));
      own.addAll(List.of("--peers", peers.toString()));
      flags.put(name, own);
    }
    return config.withOwnFlags(flags);
  }

  /** Cuts a master off from the other masters. */
  public void isolate(ServerChild master) {
    isolated.add(master.name());
  }

  public void reconnect(ServerChild master) {
    isolated.remove(master.name());
  }

  private ServerAddress relay(Set<String> ends, ServerAddress target) throws IOException {
    ServerSocket listener = new ServerSocket(0, 0, InetAddress.getAllByName(hosts.ownHost())[0]);
    threads.execute(() -> {
      try (listener) {
        while (true) {
          Socket caller = listener.accept();
          threads.execute(() -> serve(ends, caller, target));
        }
      } catch (IOException | RejectedExecutionException e) {
        // The relay was closed.
      }
    });
    return new ServerAddress(hosts.ownHost(), listener.getLocalPort());
  }

  private void serve(Set<String> ends, Socket caller, ServerAddress target) {
    try (caller;
        Socket callee = new Socket(InetAddress.getAllByName(target.host())[0], target.port())) {
      threads.execute(() -> copy(ends, callee, caller));
      copy(ends, caller, callee);
    } catch (IOException | RejectedExecutionException e) {
      // The target is down, which the caller sees as a closed connection.
    }
  }

  private void copy(Set<String> ends, Socket from, Socket to) {
    byte[] buffer = new byte[BUFFER_BYTES];
    try (to) {
      to.setTcpNoDelay(true);
      for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
        while (!Collections.disjoint(ends, isolated)) {
          Thread.sleep(POLL_MILLIS);
        }
        to.getOutputStream().write(buffer, 0, length);
      }
    } catch (IOException | InterruptedException e) {
      // Closing the socket passes the failure on.
    }
  }

  /** Interrupting a virtual thread closes the socket that it waits for. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
