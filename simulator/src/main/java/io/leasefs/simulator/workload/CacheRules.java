package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.world.SimulatedMasters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * I15: whenever a client could answer from its cache, the answer equals the newest logged state.
 */
public final class CacheRules {
  private final EventLoop loop;
  private final Map<FilePath, Optional<FileStatus>> logged = new TreeMap<>();
  private final Map<FilePath, List<FileStatus>> listed = new TreeMap<>();
  private final List<CacheWorkload> clients = new ArrayList<>();
  private long newestOrdinal;

  public CacheRules(EventLoop loop, SimulatedMasters masters) {
    this.loop = loop;
    masters.onApply(this::applied);
  }

  void watch(CacheWorkload client) {
    clients.add(client);
  }

  /** Called by every master for every operation; only the first to apply it counts. */
  private void applied(StateView view) {
    if (clients.isEmpty() || view.lastApplied() <= newestOrdinal) {
      return;
    }
    newestOrdinal = view.lastApplied();
    for (FilePath path : CacheWorkload.READ) {
      Optional<FileStatus> status =
          view.exists(path)
              ? Optional.of(Trees.withXattrs(view, view.stat(path)))
              : Optional.empty();
      List<FileStatus> entries =
          status.filter(FileStatus::isDirectory).isPresent()
              ? view.list(path, "", CacheWorkload.MAX_LISTED).stream()
                  .map(entry -> Trees.withXattrs(view, entry))
                  .toList()
              : List.of();
      boolean relisted = !entries.equals(listed.put(path, entries));
      if (!status.equals(logged.put(path, status)) || relisted) {
        clients.forEach(client -> client.verify(path));
      }
    }
  }

  /** Checks the first page of a directory. */
  void listed(Host host, FilePath path, int limit, List<FileStatus> cached) {
    compare(host, path, cached, firstEntries(path, limit));
  }

  /** Checks the paths and ids of as many of a directory's entries as are cached. */
  void named(Host host, FilePath path, List<FileStatus> cached) {
    compare(host, path, names(cached), names(firstEntries(path, cached.size())));
  }

  private List<FileStatus> firstEntries(FilePath path, int limit) {
    return listed.getOrDefault(path, List.of()).stream().limit(limit).toList();
  }

  private static List<String> names(List<FileStatus> entries) {
    return entries.stream().map(entry -> entry.path() + "=" + entry.id()).toList();
  }

  private <T> void compare(Host host, FilePath path, List<T> cached, List<T> newest) {
    if (!cached.equals(newest)) {
      loop.violated(
          "I15", host + " lists " + path + " as " + cached + ", but the log has " + newest);
    }
  }

  void answered(Host host, FilePath path, Optional<FileStatus> cached) {
    loop.evaluated("I15");
    if (!cached.equals(logged.get(path))) {
      loop.violated(
          "I15",
          host + " caches " + path + " as " + cached + ", but the log has " + logged.get(path));
    }
  }
}
