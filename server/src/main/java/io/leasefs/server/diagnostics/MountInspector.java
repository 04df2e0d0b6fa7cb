package io.leasefs.server.diagnostics;

import io.leasefs.common.api.DiagnosticsApi.Mount;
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

  private final Map<Path, CompletableFuture<List<Mount>>> running = new ConcurrentHashMap<>();

  /** Blocks for up to {@value #WAIT_SECONDS} seconds. */
  List<Mount> inspect(List<Path> directories) {
    List<CompletableFuture<List<Mount>>> started =
        directories.stream()
            .map(path -> path.toAbsolutePath().normalize())
            .sorted()
            .map(path -> running.computeIfAbsent(path, this::start))
            .toList();
    return started.stream().flatMap(mounts -> mounts.join().stream()).toList();
  }

  private CompletableFuture<List<Mount>> start(Path directory) {
    return CompletableFuture.supplyAsync(
            () -> {
              try {
                return mounts(directory);
              } catch (IOException | UncheckedIOException e) {
                return List.of(Mount.failed(directory.toString(), e.toString()));
              } finally {
                running.remove(directory);
              }
            },
            Thread.ofPlatform().name("diagnostics-disk").daemon()::start)
        .completeOnTimeout(
            List.of(Mount.failed(directory.toString(), "no answer within " + WAIT_SECONDS + " s")),
            WAIT_SECONDS,
            TimeUnit.SECONDS);
  }

  /** A subdirectory, such as a master's log, may be on another file system. */
  private static List<Mount> mounts(Path directory) throws IOException {
    List<Path> paths = new ArrayList<>(List.of(directory));
    try (Stream<Path> entries = Files.list(directory)) {
      entries.filter(Files::isDirectory).sorted().forEach(paths::add);
    }
    MountTable table = MountTable.read();
    Map<String, Mount> byId = new LinkedHashMap<>();
    for (Path path : paths) {
      String id = MountTable.fileSystemId(path);
      if (!byId.containsKey(id)) {
        MountTable.Entry entry = table.holding(path);
        byId.put(
            id,
            new Mount(
                path.toString(),
                id,
                entry.type(),
                entry.options(),
                path.toFile().getUsableSpace(),
                path.toFile().getTotalSpace(),
                ""));
      }
    }
    return List.copyOf(byId.values());
  }
}
