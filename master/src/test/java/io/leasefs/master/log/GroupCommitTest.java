package io.leasefs.master.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.proto.v1.OperationBatchProto;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class GroupCommitTest {
  private final List<GroupCommit.Batch> sent = new ArrayList<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final GroupCommit log =
      new GroupCommit(
          sent::add,
          () -> 0,
          (_, task) -> {
            timers.add(task);
            return () -> timers.remove(task);
          });

  private static Operation operation(int number) {
    return new Operation.RaiseGeneration(number, 0);
  }

  private CompletableFuture<Committed> append(int number) {
    return log.append(OperationCodec.encode(operation(number)));
  }

  private static ErrorCode failure(CompletableFuture<Committed> result) {
    return ((LeaseFsException) result.exceptionNow()).code();
  }

  @Test
  void operationsThatWaitShareTheNextEntry() {
    var results = List.of(append(1), append(2), append(3));
    assertThat(sent).hasSize(1);
    sent.getFirst().committed();
    timers.removeFirst().run();
    assertThat(sent)
        .extracting(batch -> LogEntryCodec.decode(batch.encode()))
        .containsExactly(List.of(operation(1)), List.of(operation(2), operation(3)));
    Committed second =
        new Committed(2, 1, new OperationResult.Applied(OperationResult.Done.DONE), Effects.NONE);
    sent.getLast().applied(0, second);
    assertThat(results.get(1)).isCompletedWithValue(second);
    assertThat(results.get(2)).isNotDone();
  }

  @Test
  void loneClientNeverWaits() {
    for (int i = 1; i <= 5; i++) {
      var _ = append(i);
      assertThat(sent).hasSize(i);
      sent.getLast().committed();
    }
  }

  @Test
  void concurrentClientsEndUpInOneEntry() {
    var _ = List.of(append(1), append(2), append(3));
    sent.getLast().committed();
    var _ = append(4);
    sent.getLast().committed();
    var _ = List.of(append(5), append(6), append(7));
    assertThat(sent)
        .extracting(batch -> LogEntryCodec.decode(batch.encode()).size())
        .containsExactly(1, 3, 3);
    assertThat(timers).isEmpty();
  }

  @Test
  void waitsThatTimeOutBecomeRare() {
    var _ = append(0);
    int waits = 0;
    for (int i = 1; i <= 500; i++) {
      var _ = append(i);
      sent.getLast().committed();
      if (!timers.isEmpty()) {
        waits++;
        timers.removeFirst().run();
      }
    }
    assertThat(sent).hasSize(501);
    assertThat(waits).isBetween(1, 15);
  }

  @Test
  void stoppingSendsWhatWaits() {
    var _ = List.of(append(1), append(2));
    sent.getLast().committed();
    log.stopWaiting();
    assertThat(sent).hasSize(2);
  }

  @Test
  void onlyOperationsThatWereSentHaveAnUnknownOutcome() {
    var results = List.of(append(1), append(2));
    sent.getFirst().fail(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "deposed"));
    assertThat(results)
        .extracting(GroupCommitTest::failure)
        .containsExactly(ErrorCode.OUTCOME_UNKNOWN, ErrorCode.NOT_LEADER);

    var _ = List.of(append(3), append(4));
    sent.getFirst().committed();
    assertThat(sent).as("a late commit releases nothing").hasSize(2);
    assertThat(LogEntryCodec.decode(sent.getLast().encode())).containsExactly(operation(3));
  }

  @Test
  void entriesAndTheQueueAreBounded() {
    assertThat(failure(log.append(new byte[GroupCommit.MAX_OPERATION_BYTES + 1])))
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    byte[] large = new byte[GroupCommit.MAX_BATCH_BYTES];
    for (int i = 0; i <= GroupCommit.MAX_QUEUED_BYTES / large.length; i++) {
      assertThat(log.append(large)).isNotDone();
    }
    assertThat(failure(log.append(large))).isEqualTo(ErrorCode.BUSY);
    sent.getFirst().committed();
    assertThat(sent.getLast().encode().length).isLessThan(2 * large.length);
    assertThat(log.append(large)).isNotDone();
  }

  @Test
  void anEntryHasTheBytesOfItsProtobufMessage() {
    List<byte[]> operations = List.of(OperationCodec.encode(operation(7)), new byte[300]);
    OperationBatchProto.Builder batch = OperationBatchProto.newBuilder();
    operations.forEach(bytes -> batch.addOperations(ByteString.copyFrom(bytes)));
    assertThat(LogEntryCodec.encode(operations)).isEqualTo(batch.build().toByteArray());
  }

  @Test
  void anEntryOfOneBareOperationIsStillRead() {
    assertThat(LogEntryCodec.decode(OperationCodec.encode(operation(7))))
        .containsExactly(operation(7));
  }
}
