package io.leasefs.chunkserver.volume;

import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.common.concurrent.SerialExecutor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Replaces small files on a volume's own threads, so that the caller outlasts a hanging disk. */
public final class DetachedWriter {
  private final DiskProgress progress;
  private final Executor writes;

  public DetachedWriter(DiskProgress progress, Executor threads) {
    this.progress = progress;
    this.writes = new SerialExecutor(threads);
  }

  /**
   * Blocks until the file is durable. If the disk hangs, it fails, and the write may follow later.
   */
  public void replace(String name, ByteBuffer content) throws IOException {
    progress.requireResponsive();
    FutureTask<Boolean> write =
        new FutureTask<>(
            () -> {
              WholeFile.replace(progress.watchedDisk(), name, content);
              return true;
            });
    writes.execute(write);
    while (true) {
      try {
        var _ = write.get(100, TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException e) {
        progress.requireResponsive();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
      } catch (InterruptedException e) {
        throw new IOException("interrupted while writing '" + name + "'", e);
      }
    }
  }
}
