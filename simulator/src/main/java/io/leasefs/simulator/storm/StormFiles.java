package io.leasefs.simulator.storm;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ChunkHandle;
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
  static final List<FilePath> DIRECTORIES = List.of(CODED, PLAIN);

  private final Driver driver;
  private final List<StormFile> files = new ArrayList<>();
  private final List<StormFile> inTrash = new ArrayList<>();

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

  /** The files outside snapshots that have this chunk. */
  List<StormFile> having(ChunkHandle chunk) {
    return driver.world.read(view ->
        live().stream()
            .filter(file -> view.exists(file.path()))
            .filter(
                file -> view.file(view.lookUp(file.path())).orElseThrow().chunks().contains(chunk))
            .toList());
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
        copies.put(
            file, file.beginCopy(snapshot.child(file.path().name()), /* toSnapshot= */ true));
      }
    }
    return request.thenRun(() -> {
      copies.keySet().retainAll(files);
      copies.values().forEach(copy -> files.add(copy.get()));
    });
  }

  void addToTrash(StormFile file) {
    inTrash.add(file);
  }

  /** I8: a read that succeeds returns the content of a file that has not changed meanwhile. */
  boolean readInBackground() {
    StormFile file = driver.pick(files);
    if (!file.isSettled()) {
      return false;
    }
    int attempts = file.attempts();
    Futures.ignore(
        newReader()
            .read(file.path())
            .thenAccept(content -> {
              if (driver.loop.evaluates("I8", files.contains(file) && file.attempts() == attempts)
                  && !file.mayHold(content)) {
                driver.loop.violated("I8", file.path() + " is read with wrong content");
              }
            }));
    return true;
  }

  private PlainClient newReader() {
    return new PlainClient(driver.world, driver.newProcess(Driver.User.NEWCOMER));
  }

  /** I8: a new client finds the acknowledged content in every file, and in the trash. */
  void verify() {
    PlainClient reader = newReader();
    while (!inTrash.isEmpty()) {
      StormFile file = inTrash.removeLast();
      driver.await(
          "restoring " + file.path(), reader.change(file.path(), new PathChange.Restore()));
      files.add(file);
    }
    for (StormFile file : files) {
      ByteBuffer content = driver.await("reading " + file.path(), reader.read(file.path()));
      driver.loop.evaluated("I8");
      driver.require("I8", file.mayHold(content), file.path() + " has wrong content");
    }
  }
}
