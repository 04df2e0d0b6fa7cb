package io.leasefs.master.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replays random operations that release 786f821c generated and applied. Each line of a log holds
 * an operation in hex, its outcome, the last ordinal and the tree that the release had afterwards.
 */
class ReleasedLogTest {
  private static final long TERM = 3;
  private static final int CHECKPOINT_INTERVAL = 400;

  @ParameterizedTest
  @ValueSource(strings = {"plain", "users"})
  void replaysToTheSameOutcomesAndTreeAcrossCheckpoints(String name) throws IOException {
    MetadataState state = new MetadataState();
    List<String> lines = read("/released-log-" + name + ".tsv.gz");
    assertThat(lines).hasSize(2000);
    for (int i = 0; i < lines.size(); i++) {
      String[] columns = lines.get(i).split("\t", 2);
      var operation = OperationCodec.decode(HexFormat.of().parseHex(columns[0]));
      OperationResult result = state.apply(state.nextOrdinal(i + 1), TERM, operation);
      assertThat(describe(result, state))
          .as("entry %d: %s", i + 1, operation)
          .isEqualTo(columns[1]);
      if (i % CHECKPOINT_INTERVAL == 0) {
        state = restarted(state);
      }
    }
    state.invariant();
  }

  /** A master may take a checkpoint before it reaches the entry that raises the level. */
  private static MetadataState restarted(MetadataState state) throws IOException {
    var checkpoint = new ByteArrayOutputStream();
    Checkpoint.write(state, checkpoint);
    MetadataState loaded = Checkpoint.read(new ByteArrayInputStream(checkpoint.toByteArray()));
    assertThat(loaded.featureLevel()).isEqualTo(FeatureLevel.INITIAL);
    return loaded;
  }

  private static List<String> read(String resource) throws IOException {
    try (InputStream in =
        new GZIPInputStream(ReleasedLogTest.class.getResourceAsStream(resource))) {
      return new String(in.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private static String describe(OperationResult result, MetadataState state) {
    StringBuilder text = new StringBuilder(outcome(result) + "\t" + state.lastApplied() + "\t");
    describe(state, state.stat(FilePath.ROOT), text);
    state.trash(Optional.empty()).forEach(entry -> text.append(" trash:" + entry.id().value()));
    return text.toString();
  }

  private static void describe(MetadataState state, FileStatus file, StringBuilder text) {
    text.append(
        List.of(
            file.path().text(),
            file.id().value(),
            file.lengthBytes(),
            file.chunkCount(),
            file.replication(),
            file.mode(),
            file.owner(),
            file.group(),
            file.modifiedMillis(),
            file.openWriters()));
    if (file.isDirectory()) {
      state.list(file.path(), "", 100).forEach(child -> describe(state, child, text));
    }
  }

  private static String outcome(OperationResult result) {
    if (result instanceof OperationResult.Rejected rejected) {
      return rejected.code().name();
    }
    return result.valueOrThrow() instanceof OperationResult.FilesWritten batch
        ? batch.results().stream().map(ReleasedLogTest::outcome).toList().toString()
        : "OK";
  }
}
