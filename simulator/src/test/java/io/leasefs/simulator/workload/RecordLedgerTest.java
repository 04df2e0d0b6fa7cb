package io.leasefs.simulator.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** How the content of a restored file is judged when it ends inside a record. */
class RecordLedgerTest {
  private static final FilePath FILE = FilePath.ROOT.child("shared");

  private final EventLoop loop = new EventLoop(1, null);
  private final RecordLedger ledger = new RecordLedger(loop);
  private final RecordLedger.Entry record = ledger.submit(FILE, 1, 1, 100);

  @Test
  void aFailedReadMayStopInsideARecord() {
    for (int length = 0; length <= record.length(); length++) {
      ledger.checkRestored(FILE, record.bytes().limit(length), false);
    }

    assertThat(loop.violation()).isNull();
  }

  @Test
  void aCompleteReadMayNot() {
    ledger.checkRestored(FILE, record.bytes().limit(60), true);

    assertThat(loop.violation()).isNotNull();
  }

  @Test
  void everyByteOfAFailedReadMustMatch() {
    ByteBuffer content = ByteBuffer.allocate(60).put(record.bytes().limit(60)).flip();
    content.put(59, (byte) ~content.get(59));

    ledger.checkRestored(FILE, content, false);

    assertThat(loop.violation()).isNotNull();
  }

  @Test
  void aPartialRecordMustBeWhereItWasAcknowledged() {
    ledger.acknowledgedAsWholeFile(record);
    ByteBuffer twice = ByteBuffer.allocate(160).put(record.bytes()).put(record.bytes().limit(60));

    ledger.checkRestored(FILE, twice.flip(), false);

    assertThat(loop.violation()).isNotNull();
  }
}
