package io.leasefs.cli.lock;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * A job for systems other than Linux, and for a JVM that the launcher did not start. It follows
 * parent links, so it misses a process whose parent ended before {@link #processes} was called.
 */
final class PortableJob extends Job {
  private final Set<ProcessHandle> known = ConcurrentHashMap.newKeySet();

  PortableJob(List<String> command, Path directory, long token) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(directory.toAbsolutePath().toFile()).inheritIO();
    Invocation.prepareEnvironment(builder.environment(), token);
    Process process = builder.start();
    known.add(process.toHandle());
    var _ =
        process
            .onExit()
            .thenAccept(exited -> exitCode.complete(exited.exitValue()))
            .thenCompose(_ -> knownProcessesEnded())
            .thenAccept(ended::complete);
  }

  private CompletableFuture<Void> knownProcessesEnded() {
    List<ProcessHandle> running = processes();
    return running.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : running.getFirst().onExit().thenCompose(_ -> knownProcessesEnded());
  }

  @Override
  List<ProcessHandle> processes() {
    known.removeIf(process -> !process.isAlive());
    List<ProcessHandle> all =
        known.stream()
            .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
            .distinct()
            .toList();
    known.addAll(all);
    return all;
  }
}
