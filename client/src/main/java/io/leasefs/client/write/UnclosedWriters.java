package io.leasefs.client.write;

import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.error.LeaseFsException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The writers of one client that are still open, so that closing the client can finish them. */
public final class UnclosedWriters {
  private final Map<Object, Runnable> closers = new LinkedHashMap<>();

  public synchronized void add(Object writer, Runnable closer) {
    closers.put(writer, closer);
  }

  public synchronized void remove(Object writer) {
    closers.remove(writer);
  }

  private synchronized List<Runnable> takeAll() {
    List<Runnable> all = List.copyOf(closers.values());
    closers.clear();
    return all;
  }

  /**
   * Closes every writer and throws the first failure, with later ones suppressed.
   *
   * @param disconnect run when the master does not answer, so that the remaining writers fail at
   *     once instead of each waiting for the timeout
   */
  public void closeAll(Runnable disconnect) {
    LeaseFsException first = null;
    for (Runnable closer : takeAll()) {
      try {
        closer.run();
      } catch (LeaseFsException failure) {
        if (first == null) {
          first = failure;
        } else {
          first.addSuppressed(failure);
        }
        if (masterIsDown(failure)) {
          disconnect.run();
        }
      }
    }
    if (first != null) {
      throw first;
    }
  }

  private static boolean masterIsDown(Throwable failure) {
    return (failure instanceof LeaseFsException known && MasterRouter.isUnanswered(known))
        || Arrays.stream(failure.getSuppressed()).anyMatch(UnclosedWriters::masterIsDown);
  }
}
