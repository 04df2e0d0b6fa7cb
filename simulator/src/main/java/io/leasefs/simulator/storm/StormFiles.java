package io.leasefs.simulator.storm;

import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The files that must be readable after the storm. */
final class StormFiles {
  static final FilePath CODED = FilePath.parse("/coded");
  static final FilePath PLAIN = FilePath.parse("/plain");

  private final Driver driver;
  private final List<StormFile> files = new ArrayList<>();

  StormFiles(Driver driver) {
    this.driver = driver;
  }

  void add(StormFile file) {
    files.add(file);
  }

  /** The files outside snapshots. */
  List<StormFile> live() {
    return files.stream().filter(file -> !file.isInSnapshot()).toList();
  }

  /** Call it before a request to delete this file or snapshot. */
  void forget(FilePath path) {
    files.removeIf(file -> file.path().equals(path) || file.path().parent().equals(path));
  }

  /** Adds the files of a snapshot, if the request for it succeeds. */
  CompletableFuture<?> addSnapshot(FilePath snapshot, CompletableFuture<?> request) {
    FilePath directory = snapshot.parent().parent();
    Map<StormFile, Supplier<StormFile>> copies = new LinkedHashMap<>();
    for (StormFile file : files) {
      if (file.path().parent().equals(directory)) {
        copies.put(file, file.beginSnapshot(snapshot));
      }
    }
    return request.thenRun(
        () -> {
          copies.keySet().retainAll(files);
          copies.values().forEach(copy -> files.add(copy.get()));
        });
  }

  /** I8: a new client finds the acknowledged content in every file. */
  void verify() {
    PlainClient reader = new PlainClient(driver.world, driver.newProcess(Driver.User.NEWCOMER));
    for (StormFile file : files) {
      ByteBuffer content = driver.await("reading " + file.path(), reader.read(file.path()));
      driver.loop.evaluated("I8");
      driver.require("I8", file.mayHold(content), file.path() + " has wrong content");
    }
  }
}
