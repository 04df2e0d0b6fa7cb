package io.leasefs.chunkserver.volume;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FeatureLevel;
import java.io.IOException;

/** The machine's side of the data directories. Any thread; calls block on the disk. */
public interface VolumeHost {
  /** Locks and opens a directory, and formats it if it is empty. */
  ChunkStore open(String path) throws IOException;

  /** Opens a directory that could not be opened at start, only if it has this disk. */
  default ChunkStore openExisting(String path, DiskId disk) throws IOException {
    throw new IOException("this server cannot open directories");
  }

  /** Releases a directory, so that its disk can be unmounted. */
  default void close(ChunkStore volume) throws IOException {
    volume.stopClean();
  }

  /** Durably marks a directory so that releases without this level refuse it, if it has a mark. */
  default void raiseFormat(ChunkStore volume, FeatureLevel level) throws IOException {}

  /** Runs a call. A host with threads stops waiting, and throws, once the disk is unresponsive. */
  default void call(ChunkStore volume, DiskCall call) throws IOException {
    call.run();
  }
}
