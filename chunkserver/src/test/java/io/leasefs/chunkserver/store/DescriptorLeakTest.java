package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** An operation that fails closes the files that it has opened. */
class DescriptorLeakTest {
  private static final ChunkSpec SPEC =
      new ChunkSpec(new ChunkHandle(0x51c), new FileId(7), 1 << 20, Durability.REPLICATED);

  private final StoreFixture fixture = new StoreFixture(1);
  private final Set<DiskFile> open = Collections.newSetFromMap(new IdentityHashMap<>());

  @Test
  void failedCreation() throws IOException {
    ChunkStore store = fixture.open(tracked(Disk.class, fixture.disk));
    int before = open.size();
    refuse(Operation.WRITE);

    assertThatThrownBy(() -> store.create(SPEC, new ReplicaId(1), Certainty.CERTAIN))
        .isInstanceOf(TransientDiskException.class);

    assertThat(open).hasSize(before);
  }

  @Test
  void failedRecovery() throws IOException {
    ChunkStore store = fixture.open(tracked(Disk.class, fixture.disk));
    StoredChunk chunk = store.create(SPEC, new ReplicaId(1), Certainty.CERTAIN);
    int before = open.size();
    refuse(Operation.READ);

    assertThatThrownBy(() -> store.reopen(chunk)).isInstanceOf(TransientDiskException.class);

    assertThat(open).hasSize(before);
  }

  private void refuse(Operation refused) {
    fixture.disk.setHook((operation, _) -> {
      if (operation == refused) {
        throw new TransientDiskException("refused");
      }
    });
  }

  /** Wraps a disk or a file, and records which files are open. */
  private <T> T tracked(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object result;
              try {
                result = method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
              if (target instanceof DiskFile file && method.getName().equals("close")) {
                open.remove(file);
              }
              if (result instanceof DiskFile file) {
                open.add(file);
                return tracked(DiskFile.class, file);
              }
              return result;
            }));
  }
}
