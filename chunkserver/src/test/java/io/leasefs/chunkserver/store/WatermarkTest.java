package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Commit;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaAction.DiskAction;
import io.leasefs.chunkserver.replica.ReplicaAction.StorePromise;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.journal.JournalCodec;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a journal's watermark claims and preserves. */
class WatermarkTest {
  private static final ChunkHandle HANDLE = new ChunkHandle(0x51c);
  private static final String JOURNAL = "chunks/1c/51c.journal";

  private final StoreFixture fixture = new StoreFixture(1);
  private final ChunkModel model = new ChunkModel(new Random(1));
  private StoredChunk chunk;

  @BeforeEach
  void createReplica() throws IOException {
    ChunkStore store = fixture.open();
    ChunkSpec spec = new ChunkSpec(HANDLE, new FileId(7), 1 << 20, Durability.REPLICATED);
    var _ = store.create(spec, new ReplicaId(0x51c), Certainty.CERTAIN);
    chunk = fixture.chunk(store, HANDLE);
  }

  @Test
  void aPromiseSurvivesCorruptionOfAnyRecordAndAPowerCut() throws IOException {
    run(append(1, false));
    run(new StorePromise(2, 7));

    assertPromiseSurvivesCorruption(7);
  }

  @Test
  void aVersionStartKeepsItsPromiseLikewise() throws IOException {
    run(append(1, false));
    Mutation start;
    do {
      model.cutTo(1);
      start = model.next(false);
    } while (start.kind() != MutationKind.VERSION_START);
    run(new Append(2, start, true));

    assertPromiseSurvivesCorruption(start.version());
  }

  @Test
  void recoveryFsyncsAPromiseThatOnlyTheWatermarkHas() throws IOException {
    fixture.disk.dieAfter(1);
    run(new StorePromise(1, 7));
    fixture.disk.killProcess();
    try (DiskFile journal = fixture.disk.open(JOURNAL, false)) {
      journal.truncate(JournalCodec.RECORDS_AT); // as if no byte of the record had been written
    }

    assertThat(recover().promised()).isEqualTo(7);
    assertThat(fixture.disk.forcedLength(JOURNAL))
        .isEqualTo(fixture.disk.length(JOURNAL))
        .isGreaterThan(JournalCodec.RECORDS_AT);
  }

  @Test
  void anFsyncBeforeACompactionDoesNotCountForTheNewJournal() throws IOException {
    for (int id = 1; id <= 20; id++) {
      run(append(id, true));
    }
    run(new Commit(21, 20, model.length()), new Compact(22, model.snapshotAt(20)));
    run(append(23, true));
    long durable = fixture.disk.forcedLength(JOURNAL);
    chunk.queue().beginFlush(chunk.queue()::endFlush);
    run(append(24, false));
    run(append(25, false));

    assertThat(fixture.disk.forcedLength(JOURNAL)).isEqualTo(durable);
    var sectors = fixture.disk.peek(JOURNAL, JournalCodec.SECTOR, 2 * JournalCodec.SECTOR);
    assertThat(JournalCodec.readWatermarks(sectors).journalBytes()).isEqualTo(durable);
  }

  private void assertPromiseSurvivesCorruption(long version) throws IOException {
    assertThat(fixture.doneThrough()).isEqualTo(2);
    fixture.cutPower();
    var intact = fixture.disk.image();
    long length = fixture.disk.length(JOURNAL);
    for (long at = JournalCodec.RECORDS_AT; at < length; at += 13) {
      fixture.disk.restore(intact);
      fixture.disk.flipBit(JOURNAL, at, 0);

      ReplicaImage image = recover();
      assertThat(image.certainty()).as("byte %d", at).isEqualTo(Certainty.UNCERTAIN);
      assertThat(image.promised()).as("byte %d", at).isEqualTo(version);
    }
  }

  private Append append(long id, boolean force) {
    return new Append(id, model.add(MutationKind.APPEND, model.length(), new byte[10]), force);
  }

  private void run(DiskAction... actions) {
    fixture.submit(chunk, actions);
    fixture.runAll();
  }

  private ReplicaImage recover() throws IOException {
    return fixture.open().chunk(HANDLE).orElseThrow().image();
  }
}
