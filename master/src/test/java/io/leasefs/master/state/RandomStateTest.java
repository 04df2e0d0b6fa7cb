package io.leasefs.master.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.RandomOperations;
import io.leasefs.master.replicated.Checkpoint;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.session.ServerEntry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RandomStateTest {
  private static final int STEPS = 1500;
  private static final long TERM = 3;

  private record Run(MetadataState state, List<Operation> done, List<OperationResult> results) {}

  private static OperationResult apply(MetadataState state, int step, Operation operation) {
    return state.apply(state.nextOrdinal(step + 1), TERM, operation);
  }

  private static byte[] bytes(MetadataState state) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Checkpoint.write(state, out);
    return out.toByteArray();
  }

  private static Run run(int seed) {
    MetadataState state = new MetadataState();
    RandomOperations random = new RandomOperations(new Random(seed), state);
    Run run = new Run(state, new ArrayList<>(), new ArrayList<>());
    for (int step = 0; step < STEPS; step++) {
      Operation operation = random.next();
      OperationResult result;
      try {
        result = apply(state, step, operation);
        state.invariant();
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed + " step " + step + ": " + operation, e);
      }
      run.done.add(operation);
      run.results.add(result);
    }
    return run;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  @Tag("slow")
  void replayAndCheckpointGiveTheSameStateAndResults(int seed) throws IOException {
    Run run = run(seed);
    MetadataState replayed = new MetadataState();
    Random random = new Random(seed);
    for (int step = 0; step < STEPS; step++) {
      if (random.nextInt(100) == 0) {
        byte[] before = bytes(replayed);
        replayed = Checkpoint.read(new ByteArrayInputStream(before));
        replayed.invariant();
        assertThat(bytes(replayed)).isEqualTo(before);
      }
      assertThat(apply(replayed, step, run.done.get(step)))
          .as("step %d", step)
          .isEqualTo(run.results.get(step));
    }
    assertThat(bytes(replayed)).isEqualTo(bytes(run.state));
  }

  /** As written by the last program of that format: a cluster with one server. */
  @Test
  void checkpointOfFormatOneIsStillRead() throws IOException {
    String written =
        "4c4541534546534300000001000000337b8e645404046331000002026102680202680202720a6408"
            + "626f6f74020264020400000204140202610a00000000da070000000000000000000000af9b08cf0000000000000033";
    MetadataState state =
        Checkpoint.read(new ByteArrayInputStream(HexFormat.of().parseHex(written)));
    assertThat(state.servers())
        .singleElement()
        .extracting(ServerEntry::nonce, ServerEntry::bootId)
        .containsExactly(50L, "boot");
  }

  @Test
  @Tag("slow")
  void theseRunsApplyEveryKindOfOperation() {
    Set<String> applied = new TreeSet<>();
    for (int seed = 1; seed <= 24; seed++) {
      Run run = run(seed);
      for (int step = 0; step < STEPS; step++) {
        OperationResult result = run.results.get(step);
        if (run.done.get(step) instanceof Operation.RefuseRequest refusal
            ? result.equals(refusal.result())
            : result.isApplied()) {
          applied.add(run.done.get(step).getClass().getSimpleName());
        }
      }
    }
    Set<String> all = new TreeSet<>();
    for (Class<?> kind : RandomOperations.kinds(Operation.class)) {
      all.add(kind.getSimpleName());
    }
    assertThat(applied).isEqualTo(all);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  @Tag("slow")
  void aRejectionChangesNothingButSessionsAndHistory(int seed) throws IOException {
    MetadataState state = new MetadataState();
    RandomOperations random = new RandomOperations(new Random(seed), state);
    for (int step = 0; step < STEPS; step++) {
      Operation operation = random.next();
      byte[] before = treeAndChunks(state);
      FeatureLevel level = state.featureLevel();
      // The one call that upgrades the rules does so whatever becomes of its request.
      if (!apply(state, step, operation).isApplied() && state.featureLevel().equals(level)) {
        assertThat(treeAndChunks(state)).as("%s", operation).isEqualTo(before);
      }
    }
  }

  private static byte[] treeAndChunks(MetadataState state) {
    StateSnapshot snapshot = new StateSnapshot();
    state.captureTreeAndChunks(snapshot);
    return content(snapshot);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  @Tag("slow")
  void noOperationChangesAnEarlierSnapshot(int seed) {
    MetadataState state = new MetadataState();
    RandomOperations random = new RandomOperations(new Random(seed), state);
    for (int step = 0; step < STEPS; step++) {
      byte[] expected = content(state.snapshot());
      StateSnapshot snapshot = state.snapshot();
      Operation operation = random.next();
      apply(state, step, operation);
      assertThat(content(snapshot)).as("%s", operation).isEqualTo(expected);
    }
  }

  static byte[] content(StateSnapshot snapshot) {
    try (snapshot) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      for (byte[] piece = snapshot.next(); piece.length > 0; piece = snapshot.next()) {
        out.writeBytes(piece);
      }
      return out.toByteArray();
    }
  }
}
