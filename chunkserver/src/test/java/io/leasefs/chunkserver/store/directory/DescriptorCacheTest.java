package io.leasefs.chunkserver.store.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DescriptorCacheTest {
  private final SimulatedDisk disk = new SimulatedDisk(1, 1 << 20);
  private final List<String> failed = new ArrayList<>();
  private final DescriptorCache files = new DescriptorCache(disk, 3, (name, _) -> failed.add(name));

  @Test
  void closesTheLeastRecentlyUsedCleanFilesAndOpensThemAgainWhenUsed() throws IOException {
    List<DiskFile> all = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      DiskFile file = files.create("f" + i);
      file.write(ByteBuffer.wrap(new byte[] {(byte) i}), 0);
      file.force();
      all.add(file);
    }
    assertThat(files.count()).isLessThanOrEqualTo(4);
    for (int i = 0; i < 8; i++) {
      ByteBuffer one = ByteBuffer.allocate(1);
      assertThat(all.get(i).read(one, 0)).isEqualTo(1);
      assertThat(one.get(0)).isEqualTo((byte) i);
      assertThat(files.count()).isLessThanOrEqualTo(4);
    }
  }

  @Test
  void syncsWrittenFilesBeforeClosingThemAndRemembersAFailure() throws IOException {
    disk.failForces("f0", 1);
    List<DiskFile> all = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      DiskFile file = files.create("f" + i);
      file.write(ByteBuffer.wrap(new byte[] {(byte) i}), 0);
      all.add(file);
    }
    assertThat(files.count()).isEqualTo(3);
    assertThat(disk.forcedLength("f1")).isEqualTo(1);
    assertThat(failed).containsExactly("f0");
    assertThatThrownBy(() -> all.get(0).force()).hasMessageContaining("earlier fsync failed");
    assertThatThrownBy(files::forceAll).isInstanceOf(IOException.class);
    all.get(0).close();
    assertThatThrownBy(() -> all.get(0).size()).hasMessageContaining("closed");
  }

  @Test
  void syncsEachWrittenFileWhereASyncOfTheDiskHidesErrors() throws IOException {
    DescriptorCache careful = new DescriptorCache(hidingErrors(), 3, (name, _) -> failed.add(name));
    DiskFile kept = careful.create("kept");
    DiskFile deleted = careful.create("deleted");
    kept.write(ByteBuffer.allocate(5), 0);
    deleted.write(ByteBuffer.allocate(5), 0);
    deleted.close();
    careful.forceAll();
    assertThat(disk.forcedLength("kept")).isEqualTo(5);

    disk.failForces("kept", 1);
    careful.forceAll();
    kept.write(ByteBuffer.allocate(5), 5);
    assertThatThrownBy(careful::forceAll).hasMessageContaining("Input/output error");
    assertThat(failed).containsExactly("kept");
  }

  /** The same disk, except that a sync of all of it succeeds and makes nothing durable. */
  private Disk hidingErrors() {
    return Reflection.newProxy(
        Disk.class,
        (_, method, arguments) ->
            switch (method.getName()) {
              case "forceAll" -> null;
              case "forceAllReportsErrors" -> false;
              default -> method.invoke(disk, arguments);
            });
  }

  @Test
  void needsNoFsyncToCloseFilesAfterTheWholeDiskWasSynced() throws IOException {
    for (int i = 0; i < 3; i++) {
      files.create("f" + i).write(ByteBuffer.allocate(1), 0);
    }
    files.forceAll();
    List<SimulatedDisk.Operation> seen = new ArrayList<>();
    disk.setHook((operation, name) -> seen.add(operation));
    var _ = files.create("g");
    assertThat(seen).containsExactly(SimulatedDisk.Operation.OPEN);
    assertThat(files.count()).isEqualTo(3);
  }
}
