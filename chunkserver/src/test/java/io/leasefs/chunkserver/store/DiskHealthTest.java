package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DiskHealth;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.DiskId;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class DiskHealthTest {
  @Test
  void aFailedQueryOfFreeSpaceIsNotReportedAsAFailedDisk() throws IOException {
    Disk real = new SimulatedDisk(1, 1L << 30);
    real.createFolder(ChunkNames.folder(255));
    AtomicBoolean refuse = new AtomicBoolean();
    Disk disk =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(),
                new Class<?>[] {Disk.class},
                (_, method, arguments) -> {
                  if (refuse.get()) {
                    throw new TransientDiskException("Too many open files");
                  }
                  return method.invoke(real, arguments);
                });
    DiskHealth health = new DiskHealth(disk, new DiskId("d1"));
    DiskReport before = health.report(false);

    refuse.set(true);

    assertThat(before.totalBytes()).isEqualTo(1L << 30);
    assertThat(health.report(false)).isEqualTo(before);
  }
}
