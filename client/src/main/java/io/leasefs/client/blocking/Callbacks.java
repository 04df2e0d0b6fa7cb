package io.leasefs.client.blocking;

import com.google.common.reflect.Reflection;
import io.leasefs.client.edge.Futures;
import java.lang.reflect.InvocationTargetException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;

/**
 * Completes the futures that applications see, so that their callbacks never run on a network
 * thread.
 *
 * <p>One daemon thread completes them in order. If a callback waits for another such future, the
 * fork-join pool adds a thread, so the wait cannot deadlock. Library calls need no callback thread
 * to finish.
 */
public final class Callbacks implements Executor, AutoCloseable {
  private final ForkJoinPool pool =
      new ForkJoinPool(1, ThreadScheduler.CallbackThread::new, null, true);

  /** Keeps submission order, which the pool's per-submitter queues do not. */
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    try {
      pool.execute(() -> tasks.remove().run());
    } catch (RejectedExecutionException closed) {
      tasks.remove().run();
    }
  }

  /** Returns a future with the same outcome that completes on the callback thread. */
  public <T> CompletableFuture<T> deliver(CompletableFuture<T> internal) {
    return Futures.completeOn(this, internal);
  }

  /** Returns a view of the interface whose futures complete on the callback thread. */
  @SuppressWarnings("ReferenceEquality") // A view equals only itself.
  public <T> T wrap(Class<T> api, T target) {
    return Reflection.newProxy(
        api,
        (proxy, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return proxy == arguments[0];
          }
          try {
            Object result = method.invoke(target, arguments);
            return result instanceof CompletableFuture<?> future ? deliver(future) : result;
          } catch (InvocationTargetException failed) {
            throw failed.getTargetException();
          }
        });
  }

  public static boolean isCurrentThread() {
    return Thread.currentThread() instanceof ThreadScheduler.CallbackThread;
  }

  @Override
  public void close() {
    pool.shutdown();
  }
}
