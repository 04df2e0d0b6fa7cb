package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;

import io.leasefs.common.model.FileId;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs the tasks for one file one after the other. Confined to the steps of a job. */
final class Turns {
  /** The newest task of each file that has one running. */
  private final Map<FileId, CompletableFuture<?>> running = new HashMap<>();

  /** A task runs even if the one before it has failed. */
  <T> CompletableFuture<T> run(FileId file, Supplier<CompletableFuture<T>> task) {
    CompletableFuture<T> mine =
        running.getOrDefault(file, done()).handle((_, _) -> true).thenCompose(_ -> task.get());
    running.put(file, mine);
    return mine.whenComplete((_, _) -> running.remove(file, mine));
  }
}
