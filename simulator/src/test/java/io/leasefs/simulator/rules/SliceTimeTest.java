package io.leasefs.simulator.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.MetadataState;
import org.junit.jupiter.api.Test;

class SliceTimeTest {
  private long now;
  private final SliceTime time = new SliceTime(() -> now, 100);

  @Test
  void countsOnlyTheTimeInWhichACopyOfTheRootMakesProgress() {
    apply(0, new Operation.StageCopy(copy("/")), 2);
    apply(60, new Operation.StageCopy(copy("/")), 2);
    assertThat(time.nanos()).isEqualTo(60);
    apply(5_000, new Operation.StageCopy(copy("/")), 2);
    apply(50, new Operation.StageCopy(copy("/")), 0);
    apply(50, copy("/"), 0);
    apply(50, new Operation.StageCopy(copy("/other")), 2);
    apply(50, new Operation.StageCopy(copy("/other")), 2);
    apply(50, new Operation.DropStagedCopy(), 0);
    assertThat(time.nanos()).isEqualTo(160);
  }

  @Test
  void aCopyThatStartsAgainLosesItsTime() {
    apply(0, new Operation.StageCopy(copy("/")), 2);
    apply(60, new Operation.StageCopy(copy("/")), 2);
    apply(60, new Operation.DropStagedCopy(), 0);
    apply(60, new Operation.StageCopy(copy("/")), 2);
    assertThat(time.nanos()).isZero();
  }

  private void apply(long afterNanos, Operation operation, long copied) {
    now += afterNanos;
    time.applied(
        operation,
        new OperationResult.Applied(new OperationResult.Counted(copied)),
        new MetadataState());
  }

  private static CopyTree copy(String source) {
    var call = new Operation.ClientCall(new RequestId(new ClientId(1, 1), 1, 1, 0), 1, 1);
    FilePath path = FilePath.parse(source);
    return new CopyTree(
        call, CopyTree.Kind.SNAPSHOT, path, path.child(".snapshot").child("s"), 2, 0);
  }
}
