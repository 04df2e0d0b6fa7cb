package io.leasefs.simulator.world;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.volume.KnownDisks;
import io.leasefs.chunkserver.volume.VolumeHost;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.DiskId;
import io.leasefs.server.events.EventSink;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Opens the data directories of one chunkserver process. */
record SimulatedVolumes(ChunkNode node, SimulatedProcess process, Executor diskPool)
    implements VolumeHost {
  /**
   * Opens the first directory and, if it has been added, the second.
   *
   * @param opened sees the directories before any duplicate replica is deleted
   */
  VolumeSet openAll(EventSink events, Consumer<List<ChunkStore>> opened) throws IOException {
    List<ChunkStore> stores = new ArrayList<>(List.of(open(ChunkNode.FIRST_DISK)));
    List<String> copies =
        node.disk.exists(KnownDisks.FILE)
            ? List.of(new String(node.disk.bytes(KnownDisks.FILE), StandardCharsets.UTF_8))
            : List.of();
    KnownDisks known =
        new KnownDisks(copies, List.of(ChunkNode.FIRST_DISK))
            .opened(ChunkNode.FIRST_DISK, stores.getFirst().diskId());
    for (String path : known.added()) {
      try {
        stores.add(open(path));
      } catch (IOException e) {
        if (!node.broken.containsKey(path)) {
          throw e;
        }
        process.host().loop().note(node.id + " starts without " + path);
      }
    }
    opened.accept(stores);
    return new VolumeSet(stores, known, this, process, events);
  }

  @Override
  public ChunkStore open(String path) throws IOException {
    return ChunkStore.open(
        new ChunkStore.Dependencies(
            disk(path),
            node.id,
            diskPool,
            tasks -> tasks.forEach(Runnable::run),
            process,
            process,
            process,
            node.bootId(),
            100,
            4,
            diskPool));
  }

  /** A simulated path never gets another disk while its server runs. */
  @Override
  public ChunkStore openExisting(String path, DiskId disk) throws IOException {
    return open(path);
  }

  Disk disk(String path) {
    return path.equals(SecondDisk.PATH) ? new SecondDisk(node.disk) : node.disk;
  }
}
