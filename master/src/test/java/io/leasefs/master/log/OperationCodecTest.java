package io.leasefs.master.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.state.MetadataState;
import io.leasefs.proto.v1.OperationProto;
import io.leasefs.proto.v1.OperationProto.OperationCase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class OperationCodecTest {
  @Test
  void everyOperationComesBackUnchanged() {
    Set<String> seen = new TreeSet<>();
    for (int seed = 100; seed < 112; seed++) {
      MetadataState state = new MetadataState();
      RandomOperations random = new RandomOperations(new Random(seed), state);
      for (int step = 1; step <= 1500; step++) {
        Operation operation = random.next();
        assertThat(OperationCodec.decode(OperationCodec.encode(operation))).isEqualTo(operation);
        state.apply(state.nextOrdinal(step), 3, operation);
        seen.add(operation.getClass().getSimpleName());
      }
    }
    assertThat(seen).hasSize(RandomOperations.kinds(Operation.class).size());
  }

  @Test
  void variantsThatAnOlderMasterWouldMisapplyHaveTheirOwnTags() throws Exception {
    var call = new Operation.ClientCall(new RequestId(new ClientId(1, 1), 1, 1, 0), 60, 0);
    FilePath path = FilePath.parse("/a");
    Map<Operation, OperationCase> tags =
        Map.of(
            new Operation.Concat(call, path, List.of(path), 0, false), OperationCase.CONCAT,
            new Operation.Concat(call, path, List.of(path), 0, true), OperationCase.COUNTED_CONCAT,
            new Operation.OpenForWrite(call, path, 0, 0, Optional.empty()),
                OperationCase.OPEN_FOR_WRITE,
            new Operation.OpenForWrite(call, path, 0, 0, Optional.of(new FileId(1))),
                OperationCase.REOPEN_FOR_WRITE,
            new Operation.RaiseGeneration(1, 0), OperationCase.RAISE_GENERATION,
            new Operation.RaiseGeneration(1, 7), OperationCase.TIMED_RAISE_GENERATION);
    for (var expected : tags.entrySet()) {
      var encoded = OperationCodec.encode(expected.getKey());
      assertThat(OperationProto.parseFrom(encoded).getOperationCase())
          .isEqualTo(expected.getValue());
      assertThat(OperationCodec.decode(encoded)).isEqualTo(expected.getKey());
    }
  }

  @Test
  void unknownTagIsAnErrorAndNeverSkipped() {
    byte[] tagOfTheFuture = {(byte) 0xca, 0x3e, 0x00};
    assertThatThrownBy(() -> OperationCodec.decode(tagOfTheFuture))
        .isInstanceOf(LeaseFsException.class)
        .hasMessageContaining("its type is unknown to this version");
  }

  @Test
  void bytesThatAreNoMessageAreAnError() {
    assertThatThrownBy(() -> OperationCodec.decode(new byte[] {0x0a, 0x7f}))
        .isInstanceOf(LeaseFsException.class);
  }
}
