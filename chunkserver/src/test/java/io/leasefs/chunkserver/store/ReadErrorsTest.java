package io.leasefs.chunkserver.store;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.chunkserver.read.ReadFailure;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.disk.LocalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reader gets one plain line, and only the server's log names the file. */
class ReadErrorsTest {
  private final StoreFixture fixture = new StoreFixture(1);

  @Test
  void missingDataFile(@TempDir Path root) throws IOException {
    ReplicaContent replica = retired(fixture.open(new LocalDisk(root)));
    String data = new ChunkNames(replica.handle()).data();
    Files.delete(root.resolve(data));
    IOException cause = catchThrowableOfType(IOException.class, () -> Samples.read(replica));
    List<String> logged = new ArrayList<>();

    assertThat(ReadFailure.of(replica, cause, logged::add))
        .hasMessage("chunk 0x1 cannot be read here: a file is missing from the server's disk");
    assertThat(logged).singleElement().asString().contains(data);
  }

  @Test
  void truncatedDataFile(@TempDir Path root) throws IOException {
    ReplicaContent replica = retired(fixture.open(new LocalDisk(root)));
    Files.write(root.resolve(new ChunkNames(replica.handle()).data()), new byte[10]);

    assertThatThrownBy(() -> Samples.read(replica))
        .hasMessage(
            "chunk 0x1 is corrupt on this server: a file on the server's disk is too short");
  }

  @Test
  void badSector() throws IOException {
    ReplicaContent replica = retired(fixture.open());
    fixture.disk.breakSector(new ChunkNames(replica.handle()).data(), 0);

    assertThatThrownBy(() -> Samples.read(replica))
        .hasMessage("chunk 0x1 is corrupt on this server: the server's disk reports an I/O error");
  }

  @Test
  void flippedBit() throws IOException {
    ReplicaContent replica = Samples.install(fixture.open(), Samples.chunk(1, 300_000), 1);
    String data = new ChunkNames(replica.handle()).data();
    fixture.disk.flipBit(data, 70_000, 0);

    var failure = catchThrowableOfType(LeaseFsException.class, () -> Samples.read(replica));

    assertThat(failure)
        .hasMessage(
            "chunk 0x1 is corrupt on this server: the stored data does not match its checksum");
    assertThat(DiskErrors.detail(failure)).isEqualTo(data + ": block 1 does not match");
  }

  private ReplicaContent retired(ChunkStore store) throws IOException {
    StoredChunk chunk = Samples.install(store, Samples.chunk(1, 300_000), 1);
    var entry = store.pack(chunk, chunk.image());
    fixture.runAll();
    store.retire(chunk, entry.resultNow());
    return requireNonNull(store.sealed(chunk.handle()));
  }
}
