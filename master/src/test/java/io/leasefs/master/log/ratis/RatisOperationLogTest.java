package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.log.OperationLog.Role;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("slow")
class RatisOperationLogTest {
  private static final ServerId SELF = new ServerId("m1");

  @TempDir private Path folder;

  private final LinkedBlockingQueue<String> fatal = new LinkedBlockingQueue<>();
  private final List<RatisOperationLog> open = new ArrayList<>();
  private ReplicatedState state = new ReplicatedState();
  private long sequence;

  @AfterEach
  void closeAll() {
    open.forEach(RatisOperationLog::close);
  }

  private RatisOperationLog open(long checkpointEvery) throws InterruptedException {
    RatisOperationLog log = openUnready(checkpointEvery);
    CountDownLatch ready = new CountDownLatch(1);
    log.onRole(role -> {
      if (role.ready()) {
        ready.countDown();
      }
    });
    assertThat(ready.await(20, TimeUnit.SECONDS)).as("ready").isTrue();
    return log;
  }

  private RatisOperationLog openUnready(long checkpointEvery) {
    state = new ReplicatedState();
    RatisSettings alone = RatisSettings.alone(SELF, folder);
    RatisOperationLog log =
        RatisOperationLog.open(
            new RatisSettings(SELF, folder, alone.peers(), checkpointEvery),
            state,
            (line, cause) -> fatal.add(line));
    open.add(log);
    return log;
  }

  @Test
  void peersOfAStartThatLoggedNothingAreForgotten() throws Exception {
    RatisSettings settings = RatisSettings.alone(SELF, folder);
    var mistaken = Map.of(SELF, settings.listen(), new ServerId("typo"), settings.listen());
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(folder.toFile()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, TimeDuration.ONE_MINUTE);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, TimeDuration.ONE_DAY);
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    try (RaftServer first =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf(SELF.name()))
            .setGroup(RaftGroup.valueOf(RatisOperationLog.GROUP, LocalMember.raftPeers(mistaken)))
            .setProperties(properties)
            .setStateMachine(new BaseStateMachine())
            .build()) {
      first.start();
    }

    assertThat(open(1000).alone()).isTrue();
  }

  /** As Ratis tells it: whoever believed that the log is damaged would put an older one back. */
  @Test
  void fullDiskIsNotReportedAsCorruption() {
    LeaseFsException refusal =
        StartupChecks.refusal(
            RatisSettings.alone(SELF, folder),
            new IOException(
                new IOException("Failed to load Storage Directory " + folder + ": NO_SPACE")));
    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal.hint()).contains("needs no restore");
  }

  private Operation mkdir(String path) {
    sequence++;
    ClientCall call =
        new ClientCall(
            new RequestId(new ClientId(1, 2), sequence, sequence, state.lastApplied()), 60, 0);
    return new Operation.ChangePath(call, new FilePath(path), new PathChange.Mkdir(false, 0755), 7);
  }

  private static Committed get(CompletableFuture<Committed> future) throws Exception {
    return future.get(20, TimeUnit.SECONDS);
  }

  private byte[] checkpoint() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    state.writeCheckpoint(out);
    return out.toByteArray();
  }

  private Path only(String pattern) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files
          .filter(f -> f.getFileName().toString().matches(pattern))
          .max(Path::compareTo)
          .orElseThrow();
    }
  }

  private static void flip(Path file, long at) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) at] ^= 0x10;
    Files.write(file, bytes);
  }

  @Test
  void appliesInTheOrderOfTheCallsAndSurvivesARestart() throws Exception {
    RatisOperationLog log = open(1_000_000);
    List<CompletableFuture<Committed>> answers = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      answers.add(log.append(mkdir("/d" + i)));
    }
    long last = 0;
    for (CompletableFuture<Committed> answer : answers) {
      Committed committed = get(answer);
      assertThat(committed.result().isApplied()).isTrue();
      assertThat(committed.ordinal()).isGreaterThan(last);
      assertThat(committed.term()).isEqualTo(log.role().term());
      last = committed.ordinal();
    }
    assertThat(get(log.append(mkdir("/d7"))).result())
        .isInstanceOfSatisfying(
            Rejected.class, r -> assertThat(r.code()).isEqualTo(ErrorCode.ALREADY_EXISTS));
    long term = log.role().term();
    log.close();

    RatisOperationLog again = open(1_000_000);
    assertThat(again.role().term()).isGreaterThan(term);
    assertThat(state.<Long>read(view -> view.directoryCount())).isEqualTo(200);
    assertThat(get(again.append(mkdir("/after"))).ordinal()).isGreaterThan(last);
    state.invariant();
  }

  @Test
  void killedWithoutACheckpointItReplaysTheWholeLog() throws Exception {
    RatisOperationLog log = open(1_000_000);
    for (int i = 0; i < 50; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    Path copy = folder.resolveSibling(folder.getFileName() + "-copy");
    copyFolder(folder, copy);
    byte[] before = checkpoint();
    log.close();
    folder = copy;
    open(1_000_000);
    assertThat(state.<Long>read(view -> view.directoryCount())).isEqualTo(50);
    byte[] after = checkpoint();
    assertThat(after).hasSameSizeAs(before);
    deleteFolder(copy);
  }

  private static void copyFolder(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        if (!file.getFileName().toString().equals("in_use.lock")) {
          Files.copy(file, to.resolve(from.relativize(file).toString()));
        }
      }
    }
  }

  private static void deleteFolder(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : (Iterable<Path>) files.sorted((a, b) -> b.compareTo(a))::iterator) {
        Files.delete(file);
      }
    }
  }

  @Test
  void checkpointsReplaceTheLogAndTwoAreKept() throws Exception {
    RatisOperationLog log = open(100);
    for (int i = 0; i < 1000; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    log.close();
    try (Stream<Path> files = Files.walk(folder)) {
      assertThat(files.filter(f -> f.getFileName().toString().matches("snapshot\\.\\d+_\\d+")))
          .hasSize(2);
    }
    open(100);
    assertThat(state.<Long>read(view -> view.directoryCount())).isEqualTo(1000);
    state.invariant();
  }

  @Test
  void refusesToStartOnADamagedCheckpointAndSaysWhatToDo() throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    log.close();
    Path file = only("snapshot\\.\\d+_\\d+");
    flip(file, Files.size(file) / 2);
    assertThatThrownBy(() -> openUnready(1_000_000))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> {
              assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
              assertThat(e).hasMessageContaining(folder.toString());
              assertThat(e).hasMessageContaining("checkpoint");
              assertThat(e.hint()).contains("restore this directory from a backup");
            });
  }

  /** Leaves two checkpoints with a closed segment between them, and corrupts the newer one. */
  private void corruptTheSecondCheckpoint() throws Exception {
    for (String path : List.of("/a", "/b", "/c")) {
      try (RatisOperationLog log = open(1_000_000)) {
        get(log.append(mkdir(path)));
        if (path.equals("/b")) {
          log.division().close(); // writes no checkpoint
        }
      }
    }
    flip(only("snapshot.3_.*"), 30);
  }

  @Test
  void corruptCheckpointIsReplacedByThePreviousOneAndTheLog() throws Exception {
    corruptTheSecondCheckpoint();
    open(1_000_000);
    assertThat(state.<Long>read(StateView::directoryCount)).isEqualTo(3);
    assertThat(only("corrupt")).isNotEmptyFile();
  }

  @Test
  void previousCheckpointIsNotUsedWithoutTheEntriesAfterIt() throws Exception {
    corruptTheSecondCheckpoint();
    for (Path segment : LogExtent.read(folder).segments()) {
      Files.delete(segment);
    }
    assertThatThrownBy(() -> openUnready(1_000_000)).hasMessageContaining("damaged checkpoint");
  }

  @Test
  void logThatEndsBeforeAnInstalledCheckpointAcceptsAppends() throws Exception {
    RatisOperationLog log = open(1_000_000);
    Path segment = only("log_inprogress_0");
    byte[] old = Files.readAllBytes(segment);
    get(log.append(mkdir("/a")));
    log.close();
    Files.write(segment, old);
    var peers = new TreeMap<>(RatisSettings.alone(SELF, folder).peers());
    peers.put(new ServerId("m2"), new ServerAddress("127.0.0.1", 0));
    RatisOperationLog.recover(new RatisSettings(SELF, folder, peers, 100));
    get(open(1_000_000).append(mkdir("/b")));
    assertThat(state.<Long>read(StateView::directoryCount)).isEqualTo(2);
  }

  @Test
  void checkpointsThatAnInstallationMovedAsideAreMovedBack() throws Exception {
    open(1_000_000).close();
    Path checkpoint = only("snapshot.*");
    Files.move(only("sm"), only("sm").resolveSibling("sm.tmp20260101-000000_000"));
    RatisOperationLog.recover(RatisSettings.alone(SELF, folder));
    assertThat(checkpoint).exists();
  }

  @Test
  void directoryIsSyncedForTheStartTheOwnVoteAndTheSegmentOnly() throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    get(log.append(mkdir("/b")));
    assertThat(((LogStateMachine) log.division().getStateMachine()).directory().count())
        .isEqualTo(3);
  }

  @Test
  void theOpenSegmentGrowsInWholeStepsAndKeepsItsEntries() throws Exception {
    RatisOperationLog log = open(1_000_000);
    Path segment = only("log_inprogress_0");
    String missing = ("/" + "x".repeat(200)).repeat(15);
    int before = TornTail.entries(Files.readAllBytes(segment)).orElseThrow();
    int appended = 0;
    while (Files.size(segment) == Preallocation.STEP_BYTES) {
      get(log.append(mkdir(missing)));
      appended++;
    }
    assertThat(segment).hasSize(2L * Preallocation.STEP_BYTES);
    assertThat(TornTail.entries(Files.readAllBytes(segment))).hasValue(before + appended);
  }

  @Test
  void preallocationAddsOnlyZerosAfterAnUnevenEnd() throws Exception {
    byte[] entries = {1, 2, 3};
    Path segment = Files.write(folder.resolve("log_inprogress_5"), entries);
    Preallocation.complete(segment, entries.length);
    assertThat(segment).hasBinaryContent(Arrays.copyOf(entries, Preallocation.STEP_BYTES));
  }

  @Test
  void directoryIsSyncedForANewSegmentOfTheSameName() throws Exception {
    try (DirectorySync directory = new DirectorySync(folder)) {
      for (int i = 1; i <= 2; i++) {
        Path segment = Files.createFile(folder.resolve("log_inprogress_5"));
        directory.syncIfSegmentIsNew();
        assertThat(directory.count()).isEqualTo(i);
        Files.delete(segment);
      }
    }
  }

  @Test
  void refusesToStartWithoutTheCheckpointThatTheLogGoesOnFrom() throws Exception {
    RatisOperationLog log = open(100);
    get(log.append(mkdir("/a")));
    log.close();
    RatisOperationLog again = open(100); // begins a new segment, and the old one goes
    for (int i = 0; i < 200; i++) {
      get(again.append(mkdir("/d" + i)));
    }
    again.close();
    assertThat(only("log_(inprogress_)?\\d+(-\\d+)?")).asString().doesNotContain("_0");
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(f -> f.toString().contains("snapshot.")).toList()) {
        Files.delete(file);
      }
    }
    assertThatThrownBy(() -> openUnready(100))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> {
              assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
              assertThat(e).hasMessageContaining("no checkpoint covers the earlier entries");
              assertThat(e.hint()).contains("restore this directory from a backup");
            });
  }

  @Test
  void refusesToStartOnADamagedLog() throws Exception {
    RatisOperationLog log = open(1_000_000);
    for (int i = 0; i < 50; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    Path copy = folder.resolveSibling(folder.getFileName() + "-damaged");
    copyFolder(folder, copy);
    log.close();
    folder = copy;
    flip(only("log_inprogress_\\d+"), 2_000);
    assertThatThrownBy(() -> openUnready(1_000_000))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> {
              assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
              assertThat(e).hasMessageContaining(folder.toString());
            });
    deleteFolder(copy);
  }

  /** A copy of a running log's folder, whose last entry is large. */
  private Path copyWithALargeLastEntry() throws Exception {
    RatisOperationLog log = open(1_000_000);
    for (int i = 0; i < 20; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    get(log.append(mkdir("/" + "large".repeat(40) + ("/" + "x".repeat(200)).repeat(15))));
    Path copy = folder.resolveSibling(folder.getFileName() + "-cut");
    copyFolder(folder, copy);
    log.close();
    folder = copy;
    return copy;
  }

  private static int lastByte(byte[] bytes) {
    int last = bytes.length - 1;
    while (bytes[last] == 0) {
      last--;
    }
    return last;
  }

  @Test
  void tornLastEntryIsCutOffAndTheLogGoesOn() throws Exception {
    Path copy = copyWithALargeLastEntry();
    Path segment = only("log_inprogress_\\d+");
    byte[] bytes = Files.readAllBytes(segment);
    int sector = lastByte(bytes) / 512 * 512;
    Arrays.fill(bytes, sector, bytes.length, (byte) 0);
    Files.write(segment, bytes);

    TornTail.cut(folder);
    assertThat(Files.size(segment)).isLessThan(sector);
    RatisOperationLog again = open(1_000_000);
    assertThat(state.<Long>read(view -> view.directoryCount())).isEqualTo(20);
    assertThat(get(again.append(mkdir("/after"))).result().isApplied()).isTrue();
    again.close();
    open(1_000_000);
    assertThat(state.<Long>read(view -> view.directoryCount())).isEqualTo(21);
    deleteFolder(copy);
  }

  @Test
  void damageBeforeValidEntriesIsRefusedAndLeftAsItIs() throws Exception {
    Path copy = copyWithALargeLastEntry();
    Path segment = only("log_inprogress_\\d+");
    byte[] bytes = Files.readAllBytes(segment);
    Arrays.fill(bytes, 512, 1024, (byte) 0);
    Files.write(segment, bytes);
    assertThatThrownBy(() -> RatisOperationLog.recover(RatisSettings.alone(SELF, folder)))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> {
              assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT);
              assertThat(e).hasMessageContaining(segment.toString());
              assertThat(e).hasMessageContaining("valid entries follow");
              assertThat(e.hint()).contains("nothing was changed");
            });
    assertThat(Files.readAllBytes(segment)).isEqualTo(bytes);
    deleteFolder(copy);
  }

  @Test
  void wholeLogIsWrittenAgainUnchanged() throws Exception {
    Path copy = copyWithALargeLastEntry();
    Path segment = only("log_inprogress_\\d+");
    byte[] bytes = Files.readAllBytes(segment);
    Files.setLastModifiedTime(segment, FileTime.fromMillis(0));
    TornTail.cut(folder);
    assertThat(Files.readAllBytes(segment)).isEqualTo(bytes);
    assertThat(Files.getLastModifiedTime(segment).toMillis()).isPositive();
    deleteFolder(copy);
  }

  @Test
  void anEntryThatCannotBeUnderstoodIsFatal() throws Exception {
    RatisOperationLog log = open(1_000_000);
    CompletableFuture<Committed> unknown = log.submit(new byte[] {(byte) 0xca, 0x3e, 0x00});
    assertThat(fatal.poll(20, TimeUnit.SECONDS)).contains("cannot be applied");
    assertThatThrownBy(() -> get(unknown))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN));
  }

  @Test
  void leadsAloneAndSaysSo() throws Exception {
    RatisOperationLog log = open(1_000_000);
    Role role = log.role();
    assertThat(role.leading()).isTrue();
    assertThat(role.leader()).contains(SELF);
    assertThat(log.alone()).isTrue();
    Committed barrier = get(log.barrier());
    assertThat(barrier.term()).isEqualTo(role.term());
    assertThat(log.lastApplied()).isGreaterThanOrEqualTo(barrier.ordinal());
  }

  @Test
  void directoryInUseIsRefused() throws Exception {
    open(1_000_000);
    assertThatThrownBy(() -> openUnready(1_000_000))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> {
              assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
              assertThat(e).hasMessageContaining("in use");
            });
  }

  @Test
  void afterCloseItTakesNothing() throws Exception {
    RatisOperationLog log = open(1_000_000);
    log.close();
    assertThatThrownBy(() -> get(log.append(mkdir("/late"))))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(LeaseFsException.class);
  }

  @Test
  void refusesToStartOnALogThatWasCutBelowItsCheckpoint() throws Exception {
    RatisOperationLog log = open(1_000_000);
    for (int i = 0; i < 20; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    log.close();
    Path newest = only("log_inprogress_\\d+");
    int insideAnEntry = Files.readString(newest, StandardCharsets.ISO_8859_1).indexOf("/d3") + 1;
    Files.write(newest, Arrays.copyOf(Files.readAllBytes(newest), insideAnEntry));
    TornTail.cut(folder);
    assertThatThrownBy(() -> openUnready(1_000_000))
        .hasMessageContaining("is cut off before entry")
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
  }

  @Test
  void batchesReplayWithTheSameOrdinals(@TempDir Path other) throws Exception {
    RatisOperationLog log = open(1_000_000);
    // Holding the read lock stalls the log, so that operations must queue.
    List<CompletableFuture<Committed>> results = new ArrayList<>();
    var _ =
        state.read(view -> {
          for (int i = 0; i < 100; i++) {
            ClientCall call = new ClientCall(new RequestId(new ClientId(2, i), 1, 1, 0), 60, 0);
            results.add(
                log.append(
                    new Operation.ChangePath(
                        call, new FilePath("/d" + i), new PathChange.Mkdir(false, 0755), 7)));
          }
          return results;
        });
    get(results.getLast());
    assertThat(log.division().getRaftLog().getNextIndex()).isLessThanOrEqualTo(4);
    byte[] before = checkpoint();
    copyFolder(folder, other.resolve("log"));
    log.close();
    folder = other.resolve("log");
    open(1_000_000).close();
    assertThat(checkpoint()).isEqualTo(before);
    assertThat(fatal).isEmpty();
  }

  @Test
  void badDigestsAndPartialCheckpointsAreIgnored() throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    log.close();
    Path file = only("snapshot\\.\\d+_\\d+");
    Path digest = Files.writeString(Path.of(file + ".md5"), "");
    Path partial = Files.writeString(file.resolveSibling("snapshot.1_999.tmp"), "LEASE");
    open(1_000_000).close();
    open(1_000_000).close();
    assertThat(state.<Long>read(StateView::directoryCount)).isEqualTo(1);
    assertThat(digest).doesNotExist();
    assertThat(partial).doesNotExist();
  }

  @Test
  void keepsServingAndLosesNothingIfCheckpointsFail() throws Exception {
    RatisOperationLog log = open(10);
    Path checkpoints = only("sm");
    Files.delete(checkpoints);
    Files.createFile(checkpoints);
    for (int i = 0; i < 25; i++) {
      get(log.append(mkdir("/d" + i)));
    }
    log.close();
    assertThat(fatal).isEmpty();
    Files.delete(checkpoints);
    open(10);
    assertThat(state.<Long>read(StateView::directoryCount)).isEqualTo(25);
  }

  @Test
  void corruptCheckpointFromALeaderIsRefusedBeforeAnythingIsDeleted() throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    log.group().api(Endpoints::internal).createBackup().join();
    Path own = only("snapshot\\.\\d+_\\d+");
    byte[] corrupt = checkpoint();
    corrupt[corrupt.length / 2] ^= 1;
    assertThat(Status.fromThrowable(install(log, corrupt)).getCode())
        .isEqualTo(Status.Code.DATA_LOSS);
    assertThat(own).exists();
    assertThat(fatal).isEmpty();
  }

  /** Sends a checkpoint as a leader that does not verify it would; returns the stream's error. */
  private static Throwable install(RatisOperationLog log, byte[] checkpoint) throws Exception {
    InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder();
    request
        .setLeaderTerm(9)
        .getServerRequestBuilder()
        .setRequestorId(ByteString.copyFromUtf8("m2"))
        .setReplyId(ByteString.copyFromUtf8(SELF.name()))
        .getRaftGroupIdBuilder()
        .setId(RatisOperationLog.GROUP.toByteString());
    request
        .getSnapshotChunkBuilder()
        .setRequestId(new UUID(1, 2).toString())
        .setTermIndex(TermIndex.valueOf(9, 99).toProto())
        .setDone(true)
        .addFileChunksBuilder()
        .setFilename("sm/snapshot.9_99")
        .setData(ByteString.copyFrom(checkpoint))
        .setFileDigest(ByteString.copyFrom(MessageDigest.getInstance("MD5").digest(checkpoint)))
        .setDone(true);
    int port = log.division().getRaftServer().getServerRpc().getInetSocketAddress().getPort();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try {
      return catchThrowable(() ->
          ClientCalls.blockingUnaryCall(
              channel,
              RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(),
              CallOptions.DEFAULT,
              request.build()));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void backupReplacesACheckpointThatChangedOnDisk() throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    LogStateMachine machine = (LogStateMachine) log.division().getStateMachine();
    CheckpointFile corrupt = machine.requestCheckpoint().join();
    flip(corrupt.path(), corrupt.bytes() / 2);
    Iterator<Supplier<CompletableFuture<CheckpointFile>>> attempts =
        List.<Supplier<CompletableFuture<CheckpointFile>>>of(
                () -> CompletableFuture.completedFuture(corrupt), machine::requestCheckpoint)
            .iterator();
    Backup backup = Backups.create(() -> attempts.next().get());
    ByteBuffer content = log.group().api(Endpoints::internal).readBackup(backup, 0).join();
    assertThat(content).isEqualTo(ByteBuffer.wrap(checkpoint()));
  }

  @Test
  void backupRestoredIntoALinkedDirectoryAwaitsAGeneration(@TempDir Path other) throws Exception {
    RatisOperationLog log = open(1_000_000);
    get(log.append(mkdir("/a")));
    Backup backup = log.group().api(Endpoints::internal).createBackup().join();
    Path file = Files.write(other.resolve("backup"), backup.header());
    Files.write(file, Files.readAllBytes(only("snapshot\\.\\d+_\\d+")), StandardOpenOption.APPEND);
    Path disk = other.resolve("disk");
    Files.createDirectories(disk.resolve("lost+found"));
    Path link = Files.createSymbolicLink(other.resolve("log"), disk);
    Backups.restore(file, SELF, link);
    assertThat(link).isSymbolicLink();
    assertThat(StartupChecks.checkComplete(RatisSettings.alone(SELF, disk))).isTrue();

    assertThat(state.<Boolean>read(view -> view.restores().awaitsGeneration())).isFalse();
    folder = link;
    open(1_000_000);
    assertThat(state.<Boolean>read(view -> view.restores().awaitsGeneration())).isTrue();
  }

  @Test
  void ratisClosingItselfIsFatal() throws Exception {
    open(1_000_000).division().close();
    assertThat(fatal).containsExactly("the operation log has stopped");
  }

  @Test
  void peersDoNotChangeTheLoggedGroup() throws Exception {
    open(1_000_000).close();
    TreeMap<ServerId, ServerAddress> peers =
        new TreeMap<>(RatisSettings.alone(SELF, folder).peers());
    peers.put(new ServerId("m2"), new ServerAddress("127.0.0.1", 0));
    Logger checks = (Logger) LoggerFactory.getLogger(StartupChecks.class);
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    warnings.start();
    checks.addAppender(warnings);
    try (RatisOperationLog log =
        RatisOperationLog.open(
            new RatisSettings(SELF, folder, peers, 100),
            new ReplicatedState(),
            (line, cause) -> fatal.add(line))) {
      assertThat(log.alone()).isTrue();
    } finally {
      checks.detachAppender(warnings);
    }
    assertThat(warnings.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .singleElement()
        .asString()
        .startsWith("m2 is in --peers but not a member; add it with 'leasefs masters add m2=");
    assertThat(open(1_000_000).alone()).isTrue();
    assertThat(fatal).isEmpty();
  }

  @Test
  void limitsAndPermissionsAreNotReportedAsCorruption() {
    assertThat(List.of(new AccessDeniedException("raft-meta"), new OutOfMemoryError("heap")))
        .extracting(cause ->
            StartupChecks.refusal(RatisSettings.alone(SELF, folder), new IOException(cause)).code())
        .containsExactly(ErrorCode.PERMISSION, ErrorCode.BUSY);
  }
}
