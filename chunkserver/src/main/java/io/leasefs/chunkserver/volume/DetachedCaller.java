package io.leasefs.chunkserver.volume;

import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.common.concurrent.SerialExecutor;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs calls in order on a volume's own threads, so that the caller outlasts a hanging disk. */
public final class DetachedCaller {
  private final DiskProgress progress;
  private final Executor calls;

  public DetachedCaller(DiskProgress progress, Executor threads) {
    this.progress = progress;
    this.calls = new SerialExecutor(threads);
  }

  /** Blocks until the call returns. If the disk hangs, it fails, and the call may follow later. */
  public void call(DiskCall call) throws IOException {
    progress.requireResponsive();
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          progress.run(call);
          return true;
        });
    calls.execute(task);
    while (true) {
      try {
        var _ = task.get(100, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException e) {
        progress.requireResponsive();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof RuntimeException unchecked) {
          throw unchecked;
        }
        throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
      } catch (InterruptedException e) {
        throw new IOException("interrupted while waiting for a disk", e);
      }
    }
  }
}
