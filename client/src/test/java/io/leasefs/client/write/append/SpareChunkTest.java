package io.leasefs.client.write.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.fake.Layouts;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stream of six parts of 1 MiB, whose first chunk holds four. */
class SpareChunkTest {
  private static final int MIB = 1 << 20;
  private static final ChunkSeal FULL = new ChunkSeal(4, 4 * MIB, 0);
  private static final ChunkLayout FIRST = chunk(0, 0, 1, 1);
  private static final ChunkLayout SPARE = chunk(1, 4 * MIB, 1, 2);

  private final WriteStream stream = new WriteStream();
  private final List<String> actions = new ArrayList<>();
  private final WriteCore<Integer> core =
      new WriteCore<>(
          Layouts.FILE,
          Durability.REPLICATED,
          new SessionId(42),
          1,
          0,
          WriteLimits.DEFAULT,
          Optional.of(FIRST),
          Optional.empty(),
          0);

  @BeforeEach
  void sendsAheadBeforeTheFirstChunkHasAnswered() {
    for (int part = 1; part <= 6; part++) {
      append(part);
    }
    assertThat(actions).containsOnlyOnce("AllocateSpare").hasSize(5);
    actions.clear();
    take(core.spareAllocated(FIRST.handle(), chunk(1, 0, 1, 2), Optional.empty(), 0));
    expect("send 5 after 0 to cs2", "send 6 after 5 to cs2");
  }

  @Test
  void writesCompleteOnlyOnceTheSpareIsInTheFile() {
    applied(SPARE, 5);
    expect();
    fillFirstChunk();
    append(7);
    expect("send 7 after 6 to cs2");
    attach(SPARE);
    expect("done 5 at 4");
    applied(SPARE, 6);
    expect("done 6 at 5");
  }

  @Test
  void writeThatWouldSealTheSpareWaitsUntilItIsInTheFile() {
    fillFirstChunk();
    append(7);
    append(8);
    expect("send 7 after 6 to cs2");
    attach(SPARE);
    expect("send 8 after 7 to cs2");
  }

  @Test
  void writesOfARefusedSpareGoToAnotherChunk() {
    applied(SPARE, 5);
    fillFirstChunk();
    take(core.attachAnswered(Optional.empty(), 0));
    expect("AddChunk");
    take(core.chunkAdded(chunk(2, 4 * MIB, 1, 3), Optional.empty(), 0));
    assertThat(actions).containsSubsequence("send 5 after 0 to cs3", "send 6 after 5 to cs3");
  }

  @Test
  void spareIsDroppedIfTheFirstChunkEndsEarly() {
    for (int part = 1; part <= 3; part++) {
      applied(FIRST, part);
    }
    actions.clear();
    take(
        core.layoutArrived(
            Layouts.chunk(
                0, 0, 4 * MIB, 2, 0, List.of(3), Optional.of(new ChunkSeal(4, 3 * MIB, 0))),
            0));
    answer(FIRST, 4, new FrameAnswer.NotApplied());
    expect("send 4 after 0 to cs3", "AddChunk");
  }

  @Test
  void unansweredWritesAreResentAfterABrokenStream() {
    applied(SPARE, 5);
    fillFirstChunk();
    take(core.broken(Layouts.address(2), true, 0));
    attach(SPARE);
    expect("done 5 at 4", "send 6 after 0 to cs2");
  }

  @Test
  void unansweredWritesAreResentToANewPrimary() {
    applied(SPARE, 5);
    fillFirstChunk();
    attach(chunk(1, 4 * MIB, 2, 3));
    expect("done 5 at 4", "send 6 after 0 to cs3");
  }

  @Test
  void writesGoNowhereElseUntilTheMasterHasAnswered() {
    fillFirstChunk();
    take(core.layoutArrived(chunk(0, 0, 2, 1), 0));
    take(core.sessionEnded(core.session(), 0));
    take(core.attachFailed(new LeaseFsException(ErrorCode.BUSY, "busy"), 0));
    take(core.tick(core.wakeAt()));
    expect("AttachSpare");
    take(core.tick(core.wakeAt()));
    expect("5 fails with OUTCOME_UNKNOWN", "6 fails with OUTCOME_UNKNOWN");
  }

  @Test
  void writesAreInDoubtIfTheMasterHasForgottenTheClient() {
    fillFirstChunk();
    take(core.attachFailed(new LeaseFsException(ErrorCode.UNKNOWN_SESSION, "forgotten"), 0));
    expect("5 fails with OUTCOME_UNKNOWN", "6 fails with OUTCOME_UNKNOWN");
  }

  private static ChunkLayout chunk(int index, long offset, long version, int primary) {
    return Layouts.chunk(
        index, offset, 4 * MIB, version, primary, List.of(1, 2, 3), Optional.empty());
  }

  private void append(int part) {
    take(
        core.append(
            part,
            ByteBuffer.allocate(MIB),
            Checksums.of(ByteBuffer.allocate(MIB), Frame.PIECE),
            false,
            stream,
            0));
  }

  private void attach(ChunkLayout layout) {
    take(core.attachAnswered(Optional.of(layout), 0));
    assertThat(actions.remove(0)).isEqualTo("AllocateSpare");
  }

  private void fillFirstChunk() {
    for (int part = 1; part <= 4; part++) {
      applied(FIRST, part);
    }
    expect("done 1 at 0", "done 2 at 1", "done 3 at 2", "done 4 at 3", "AttachSpare");
  }

  private void applied(ChunkLayout chunk, int part) {
    answer(
        chunk,
        part,
        new FrameAnswer.Applied(
            (part - 1L) % 4 * MIB, 1, part, part == 4 ? Optional.of(FULL) : Optional.empty()));
  }

  private void answer(ChunkLayout chunk, int part, FrameAnswer answer) {
    take(core.answered(new NamedAnswer(chunk.handle(), 42, part, answer), 0));
  }

  private void expect(String... expected) {
    assertThat(actions).containsExactly(expected);
    actions.clear();
  }

  private void take(List<WriteAction<Integer>> taken) {
    core.invariant();
    for (WriteAction<Integer> action : taken) {
      if (action instanceof WriteAction.Send<Integer> send) {
        actions.add(
            "send %d after %d to %s"
                .formatted(send.frame().sequence(), send.frame().after(), send.target().host()));
      } else if (action instanceof WriteAction.Completed<Integer> done) {
        actions.add("done " + done.tag() + " at " + done.result().orElseThrow().fileOffset() / MIB);
      } else if (action instanceof WriteAction.Failed<Integer> failed) {
        actions.add(failed.tag() + " fails with " + failed.failure().code());
      } else if (!(action instanceof WriteAction.Forget)) {
        actions.add(action.getClass().getSimpleName());
      }
    }
  }
}
