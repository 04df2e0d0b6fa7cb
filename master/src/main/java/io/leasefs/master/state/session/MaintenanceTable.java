package io.leasefs.master.state.session;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.Map;
import java.util.TreeMap;

/** The latest maintenance of each chunkserver, unless an operator has ended it. It may be over. */
public final class MaintenanceTable {
  /** A period that starts at a Unix time. */
  public record Window(long startMillis, long durationMillis) {}

  private final Map<ServerId, Window> windows = new TreeMap<>();

  /** Returns a copy. */
  public Map<ServerId, Window> all() {
    return new TreeMap<>(windows);
  }

  /** An empty window ends the server's maintenance. */
  public void set(ServerId server, Window window) {
    if (window.durationMillis() > 0) {
      windows.put(server, window);
    } else {
      remove(server);
    }
  }

  void remove(ServerId server) {
    windows.remove(server);
  }

  public void write(StateSink sink) {
    sink.number(windows.size());
    windows.forEach((server, window) -> {
      sink.text(server.name());
      sink.number(window.startMillis());
      sink.number(window.durationMillis());
    });
  }

  public void read(StateSource source) {
    source.repeatSince(
        11, () -> set(new ServerId(source.text()), new Window(source.number(), source.number())));
  }
}
