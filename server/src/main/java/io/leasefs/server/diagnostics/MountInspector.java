package io.leasefs.server.diagnostics;

import io.leasefs.proto.v1.DataMountProto;
import io.leasefs.server.disk.MountTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Examines the file systems of data directories. A hanging one blocks one thread. Thread-safe. */
final class MountInspector {
  private static final long WAIT_SECONDS = 5;

  private final Map<Path, CompletableFuture<List<DataMountProto>>> running =
      new ConcurrentHashMap<>();

  /** Blocks for up to {@value #WAIT_SECONDS} seconds. */
  List<DataMountProto> inspect(List<Path> directories) {
    List<CompletableFuture<List<DataMountProto>>> started =
        directories.stream()
            .map(path -> path.toAbsolutePath().normalize())
            .sorted()
            .map(path -> running.computeIfAbsent(path, this::start))
            .toList();
    return started.stream().flatMap(mounts -> mounts.join().stream()).toList();
  }

  private CompletableFuture<List<DataMountProto>> start(Path directory) {
    return CompletableFuture.supplyAsync(
            () -> {
              try {
                return mounts(directory);
              } catch (IOException | UncheckedIOException e) {
                return List.of(failed(directory, e.toString()));
              } finally {
                running.remove(directory);
              }
            },
            Thread.ofPlatform().name("diagnostics-disk").daemon()::start)
        .completeOnTimeout(
            List.of(failed(directory, "no answer within " + WAIT_SECONDS + " s")),
            WAIT_SECONDS,
            TimeUnit.SECONDS);
  }

  private static DataMountProto failed(Path directory, String failure) {
    return DataMountProto.newBuilder().setPath(directory.toString()).setFailure(failure).build();
  }

  /** A subdirectory, such as a master's log, may be on another file system. */
  private static List<DataMountProto> mounts(Path directory) throws IOException {
    List<Path> paths = new ArrayList<>(List.of(directory));
    try (Stream<Path> entries = Files.list(directory)) {
      entries.filter(Files::isDirectory).sorted().forEach(paths::add);
    }
    MountTable table = MountTable.read();
    Map<String, DataMountProto> byId = new LinkedHashMap<>();
    for (Path path : paths) {
      String id = MountTable.fileSystemId(path);
      if (!byId.containsKey(id)) {
        MountTable.Entry entry = table.holding(path);
        byId.put(
            id,
            DataMountProto.newBuilder()
                .setPath(path.toString())
                .setId(id)
                .setType(entry.type())
                .addAllOptions(entry.options())
                .setFreeBytes(path.toFile().getUsableSpace())
                .setTotalBytes(path.toFile().getTotalSpace())
                .build());
      }
    }
    return List.copyOf(byId.values());
  }
}
