package io.leasefs.tools.bench;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Runs tasks on several threads. */
public final class Parallel {
  public interface Task<T> {
    T run(int number) throws IOException;
  }

  private Parallel() {}

  /** Returns the results in order, or throws the first failure. */
  public static <T> List<T> run(int threads, int count, Task<T> task)
      throws IOException, InterruptedException {
    List<Callable<T>> tasks =
        IntStream.range(0, count).<Callable<T>>mapToObj(i -> () -> task.run(i)).toList();
    return all(Executors.newFixedThreadPool(threads), tasks);
  }

  /** Starts all tasks at once and waits for all. Returns and throws as {@link #run} does. */
  public static <T> List<T> together(List<Callable<T>> tasks)
      throws IOException, InterruptedException {
    return all(Executors.newVirtualThreadPerTaskExecutor(), tasks);
  }

  private static <T> List<T> all(ExecutorService pool, List<Callable<T>> tasks)
      throws IOException, InterruptedException {
    try (pool) {
      List<T> results = new ArrayList<>();
      for (Future<T> result : pool.invokeAll(tasks)) {
        results.add(result.get());
      }
      return results;
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfUnchecked(cause);
      throw cause instanceof IOException failure ? failure : new IOException(cause);
    }
  }
}
