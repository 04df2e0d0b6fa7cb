package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors name the user's path once, and neither a file id nor the temporary name of a put. */
class ErrorPathsTest {
  private static final CreateOptions OPTIONS =
      CreateOptions.DEFAULT.withReplication(1).withParents(true);

  /** The message depends on whether the master has purged the file yet. */
  private static final String GONE = "(has been deleted|no longer exists|no such file)";

  private static InProcessCluster cluster;

  @AutoClose private final LeaseFs files = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void openWithAnOldToken() {
    var _ = files.touch("/fenced", OPTIONS, 0);
    files.append("/fenced", 5).close();
    assertThatThrownBy(() -> files.append("/fenced", 4)).hasMessage("/fenced: token 4 is below 5");
    assertThatThrownBy(() -> files.appendExclusive("/fenced"))
        .hasMessage("/fenced: token 0 is below 5");
  }

  @Test
  void writeToADeletedFile() {
    FileWriter writer = files.create("/written", OPTIONS);
    files.delete("/written", false, true);
    writer.write(1);
    assertThatThrownBy(writer::flush).hasMessageMatching("/written: " + GONE);
    writer.abort();
  }

  @Test
  void closeOfADeletedSmallFile() {
    FileWriter writer = files.create("/small", OPTIONS);
    files.delete("/small", false, true);
    writer.write(1);
    assertThatThrownBy(writer::close).hasMessageMatching("/small: " + GONE);
  }

  @Test
  void editOfADeletedFile() throws Exception {
    var _ = files.touch("/edited", OPTIONS, 0);
    LeaseFsChannel channel = files.newByteChannel("/edited");
    var _ = channel.write(ByteBuffer.allocate(10));
    files.delete("/edited", false, true);
    assertThatThrownBy(() -> channel.write(ByteBuffer.allocate(1)))
        .hasMessageMatching("/edited: " + GONE);
    closeDeleted(channel, "/edited");
  }

  @Test
  void truncationOfADeletedFile() throws Exception {
    var _ = files.touch("/truncated", OPTIONS, 0);
    LeaseFsChannel channel = files.newByteChannel("/truncated");
    var _ = channel.write(ByteBuffer.allocate(10));
    files.delete("/truncated", false, true);
    assertThatThrownBy(() -> channel.truncate(1)).hasMessageMatching("/truncated: " + GONE);
    closeDeleted(channel, "/truncated");
  }

  /** The close fails if the file has been purged by now. */
  private static void closeDeleted(LeaseFsChannel channel, String path) {
    try {
      channel.close();
    } catch (IOException purged) {
      assertThat(purged).hasMessageMatching(path + ": " + GONE);
    }
  }

  @Test
  void putIntoADeletedDirectory() {
    try (AtomicPut put = files.put("/directory/f", OPTIONS, false)) {
      files.delete("/directory", true, true);
      put.writer().write(1);
      assertThatThrownBy(put.writer()::flush).hasMessageMatching("/directory/f: " + GONE);
      assertThatThrownBy(put::commit)
          .hasMessageMatching("/directory/f: upload failed, nothing was stored: " + GONE);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3_000_000})
  void putThatExpectsAMissingFileIsNotTakenForDiscarded(int bytes) {
    FileStatus old = files.touch("/expected/f", OPTIONS, 0);
    try (AtomicPut put = files.put("/expected/f", OPTIONS, true)) {
      files.delete("/expected/f", false, true);
      put.writer().write(ByteBuffer.allocate(bytes));
      assertThatThrownBy(() -> put.commit(Optional.empty(), PublishOptions.NONE.ifUnchanged(old)))
          .hasFieldOrPropertyWithValue("code", ErrorCode.NOT_FOUND);
    }
  }

  /** The master deletes the hidden file in the same way when the client's session expires. */
  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "3000000, false", "3000000, true"})
  void putWhoseHiddenFileWasDiscardedMayBeRepeated(int bytes, boolean flushedBefore) {
    try (AtomicPut put = files.put("/discarded/f", OPTIONS, false)) {
      if (flushedBefore) {
        put.writer().write(1);
        put.writer().flush();
      }
      files.delete(FilePath.ofId(put.writer().status().id()).text(), false, true);
      assertThatThrownBy(
              () -> {
                put.writer().write(ByteBuffer.allocate(bytes));
                var _ = put.commit();
              })
          .hasFieldOrPropertyWithValue("code", ErrorCode.TIMED_OUT)
          .hasMessageStartingWith("/discarded/f: ")
          .hasMessageContaining("the master has discarded the unfinished file");
    }
    assertThat(files.exists("/discarded/f")).isFalse();
  }
}
