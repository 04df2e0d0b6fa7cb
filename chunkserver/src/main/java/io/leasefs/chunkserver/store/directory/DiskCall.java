package io.leasefs.chunkserver.store.directory;

import java.io.IOException;
import java.util.concurrent.CompletionException;

/** Work that blocks on a disk. */
public interface DiskCall {
  void run() throws IOException;

  /** Adapts a call to a stage of a future, which then fails with the call's exception. */
  static Runnable asStage(DiskCall call) {
    return () -> {
      try {
        call.run();
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    };
  }
}
