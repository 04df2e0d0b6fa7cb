package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.volume.KnownDisks;
import io.leasefs.chunkserver.volume.VolumeHost;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.util.List;

/** Combines volumes that operators cannot change. */
public final class FixedVolumes {
  private FixedVolumes() {}

  public static VolumeSet of(List<ChunkStore> volumes, RandomSource random) throws IOException {
    VolumeHost host =
        _ -> {
          throw LeaseFsException.invalid("this server cannot open directories");
        };
    KnownDisks none = new KnownDisks(List.of(), List.of());
    return new VolumeSet(volumes, none, host, random, (_, _, _, _, _) -> {});
  }
}
