package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationCodec;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entry 0 is Ratis' own, entry 1 founds the cluster, and each later one creates a directory. */
class OfflineReplayTest {
  @TempDir private Path folder;
  @TempDir private Path elsewhere;

  @Test
  void backupHasTheCheckpointAndEveryLaterEntry() throws IOException {
    checkpoint(1, 4);
    closedSegment(3, 6);
    openSegment(7, 9);
    assertThat(replayTo(1, 9).damage()).isEmpty();
  }

  @Test
  void tornAppendIsLeftOut() throws IOException {
    cutLastByte(openSegment(0, 5));
    assertThat(replayTo(1, 4).damage()).isEmpty();
  }

  @Test
  void checkpointsThatAnInstallationMovedAsideAreFound() throws IOException {
    Path checkpoints = checkpoint(1, 4).getParent();
    Files.move(checkpoints, checkpoints.resolveSibling("sm.tmp20270101"));
    openSegment(5, 6);
    assertThat(replayTo(1, 6).damage()).isEmpty();
  }

  @Test
  void installedCheckpointSupersedesTheLogOfAnEarlierTerm() throws IOException {
    checkpoint(2, 6);
    for (int last : new int[] {3, 9}) {
      openSegment(0, last);
      assertThat(replayTo(2, 6).damage()).isEmpty();
    }
  }

  @Test
  void corruptCheckpointIsDamageUnlessTheLogReplacesIt() throws IOException {
    checkpoint(1, 3);
    cutLastByte(checkpoint(1, 6));
    openSegment(4, 5);
    assertThat(replayTo(1, 5).damage().orElseThrow()).contains("snapshot.1_6");
    openSegment(4, 8);
    assertThat(replayTo(1, 8).damage()).isEmpty();
  }

  @Test
  void corruptEntryIsDamageUnlessACheckpointCoversIt() throws IOException {
    corruptEntry(openSegment(0, 8), 5);
    assertThat(replayTo(1, 4).damage().orElseThrow()).contains("log entry 5 is damaged");
    checkpoint(1, 5);
    assertThat(replayTo(1, 8).damage()).isEmpty();
  }

  @Test
  void corruptLastEntryIsDamage() throws IOException {
    corruptEntry(openSegment(0, 5), 5);
    assertThat(replayTo(1, 4).damage()).isPresent();
  }

  @Test
  void shortOrMissingSegmentIsDamage() throws IOException {
    cutLastByte(closedSegment(0, 4));
    assertThat(replayTo(1, 3).damage()).isPresent();
    closedSegment(0, 4);
    openSegment(7, 6);
    assertThat(replayTo(1, 4).damage()).isPresent();
  }

  @Test
  void directoryWithoutMetadataIsRefused() throws IOException {
    assertThatThrownBy(() -> OfflineReplay.of(folder)).hasMessageContaining("holds no metadata");
    assertThat(folder).isEmptyDirectory();
    openSegment(5, 6);
    assertThatThrownBy(() -> OfflineReplay.of(folder)).hasMessageContaining("log entry 0");
  }

  /** Checks that the backup has exactly the state at this entry, and that no file has changed. */
  private OfflineReplay replayTo(long term, int index) throws IOException {
    List<String> before = listing();
    OfflineReplay replay = OfflineReplay.of(folder);
    Path file = elsewhere.resolve("backup");
    replay.writeBackup(file);
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    assertThat(Backups.extract(file, content))
        .extracting(Backup::term, Backup::index)
        .containsExactly(term, (long) index);
    assertThat(content.toByteArray()).isEqualTo(stateAt(index));
    assertThat(listing()).isEqualTo(before);
    return replay;
  }

  private List<String> listing() throws IOException {
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths
          .map(Path::toFile)
          .map(f -> f + " " + f.length() + " " + f.lastModified())
          .toList();
    }
  }

  private static Operation operation(int index) {
    if (index == 1) {
      return new Operation.FoundCluster("c1", 0, FeatureLevel.NEWEST);
    }
    return new Operation.ChangePath(
        new Operation.ClientCall(new RequestId(new ClientId(1, 2), index, index, 0), 60, 0),
        new FilePath("/directory" + index),
        new PathChange.Mkdir(false, 0755),
        7);
  }

  private static byte[] stateAt(int last) throws IOException {
    ReplicatedState state = new ReplicatedState();
    for (int index = 1; index <= last; index++) {
      state.apply(index, 1, operation(index));
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    state.writeCheckpoint(out);
    return out.toByteArray();
  }

  private Path checkpoint(long term, int index) throws IOException {
    Path directory = Files.createDirectories(LogDirectory.checkpoints(folder));
    return Files.write(directory.resolve("snapshot." + term + "_" + index), stateAt(index));
  }

  private Path closedSegment(int first, int last) throws IOException {
    return segment("log_" + first + "-" + last, first, last);
  }

  private Path openSegment(int first, int last) throws IOException {
    return segment("log_inprogress_" + first, first, last);
  }

  private Path segment(String name, int first, int last) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes("RaftLog1".getBytes(StandardCharsets.US_ASCII));
    for (int index = first; index <= last; index++) {
      LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
      if (index > 0) {
        entry
            .getStateMachineLogEntryBuilder()
            .setLogData(ByteString.copyFrom(OperationCodec.encode(operation(index))));
      }
      ByteArrayOutputStream frame = new ByteArrayOutputStream();
      entry.build().writeDelimitedTo(frame);
      CRC32C crc = new CRC32C();
      crc.update(frame.toByteArray());
      frame.writeTo(out);
      out.writeBytes(ByteBuffer.allocate(4).putInt((int) crc.getValue()).array());
    }
    return Files.write(
        Files.createDirectories(LogDirectory.current(folder)).resolve(name), out.toByteArray());
  }

  private static void cutLastByte(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(bytes, bytes.length - 1));
  }

  private static void corruptEntry(Path segment, int index) throws IOException {
    String bytes = Files.readString(segment, StandardCharsets.ISO_8859_1);
    Files.writeString(
        segment,
        bytes.replace("/directory" + index, "/Directory" + index),
        StandardCharsets.ISO_8859_1);
  }
}
