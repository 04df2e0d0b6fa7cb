package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Streams;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.OperationLog;
import io.leasefs.master.replicated.ReplicatedState;
import io.leasefs.master.state.StateView;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three logs on loopback. */
@Tag("slow")
@Timeout(120)
class RatisGroupTest {
  @TempDir private Path directory;

  private final TreeMap<ServerId, ServerAddress> peers = new TreeMap<>();
  private final List<RatisOperationLog> logs = new CopyOnWriteArrayList<>();
  private final List<String> fatal = new CopyOnWriteArrayList<>();
  private Founding founding = Founding.ALLOWED;
  private final Map<String, String> clusters = new ConcurrentHashMap<>();
  private int port = 18_000;
  private Duration electionTimeout = RatisSettings.DEFAULT_ELECTION_TIMEOUT;
  private long checkpointEvery = 10;

  @BeforeEach
  void chooseAddresses() throws IOException {
    for (String name : List.of("a", "b", "c")) {
      peers.put(new ServerId(name), nextFreeAddress());
    }
  }

  @AfterEach
  void closeAll() {
    logs.forEach(RatisOperationLog::close);
    logs.clear();
  }

  /** A port below the ephemeral range, so that no connection takes it while its master is down. */
  private ServerAddress nextFreeAddress() throws IOException {
    while (true) {
      try (ServerSocket free = new ServerSocket(++port, 1, InetAddress.getLoopbackAddress())) {
        return new ServerAddress("127.0.0.1", free.getLocalPort());
      } catch (BindException inUse) {
        assertThat(port).isLessThan(20_000);
      }
    }
  }

  @Test
  void survivorRestoresOncePerLossAndTheOthersJoinIt() throws Exception {
    ReplicatedState before = new ReplicatedState();
    before.apply(1, 3, new Operation.FoundCluster("c1", 0, FeatureLevel.NEWEST));
    Path backup = directory.resolve("backup");
    Backups.write(before, TermIndex.valueOf(3, 1), backup);
    RatisSettings survivor = settings("c");
    Backups.restore(backup, survivor.self(), survivor.folder());
    founding = new Founding(Optional.empty(), true, Optional::empty);
    var others = List.of(openLater("a"), openLater("b"));
    GroupRestore.fromOwnLog(survivor);
    long restored = OfflineReplay.of(survivor.folder()).index();
    GroupRestore.fromOwnLog(survivor);
    GroupRestore.fromFile(survivor, backup);
    assertThat(OfflineReplay.of(survivor.folder()).index()).isEqualTo(restored);
    assertThat(survivor.folder()).isDirectoryContaining("glob:**/before-restore-*");
    open("c");
    others.forEach(CompletableFuture::join);
    awaitThreeVoters();

    // The same master, after it has lost its disk while the setting was still present.
    close("c");
    Path empty = directory.resolve("empty");
    GroupRestore.fromFile(
        new RatisSettings(survivor.self(), empty, peers, checkpointEvery), backup);
    assertThat(LogDirectory.hasLog(empty)).isFalse();

    // The others lose their disks again, and the survivor has not restarted in between.
    logs.forEach(RatisOperationLog::close);
    logs.clear();
    FileUtils.deleteFully(directory.resolve("a"));
    FileUtils.deleteFully(directory.resolve("b"));
    others = List.of(openLater("a"), openLater("b"));
    long logged = OfflineReplay.of(survivor.folder()).index();
    GroupRestore.fromOwnLog(survivor);
    assertThat(OfflineReplay.of(survivor.folder()).index()).isGreaterThan(logged);
    open("c");
    others.forEach(CompletableFuture::join);
  }

  @Test
  void masterOfAnotherClusterGivesNoVoteAndTakesNoEntry() throws Exception {
    clusters.putAll(Map.of("a", "ours", "b", "ours", "c", "theirs"));
    electionTimeout = Duration.ofSeconds(1);
    openAll();
    mkdir(1);
    mkdir(2);

    var vote =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8("a"))
                    .setReplyId(ByteString.copyFromUtf8("c"))
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(RatisOperationLog.GROUP)))
            .setCandidateTerm(100)
            .build();
    assertThatThrownBy(() -> log("a").division().getRaftServer().getServerRpc().requestVote(vote))
        .hasMessageContaining("belongs to another cluster than ours");
    assertThat(log("c").division().getInfo().getCurrentTerm()).isZero();
    assertThat(log("c").division().getRaftLog().getLastEntryTermIndex()).isNull();
  }

  @Test
  void emptyRestorerWaitsUntilAPeerWithoutALeaderIsEmptied() throws Exception {
    ReplicatedState before = new ReplicatedState();
    before.apply(1, 3, new Operation.FoundCluster("c1", 0, FeatureLevel.NEWEST));
    Path backup = directory.resolve("backup");
    Backups.write(before, TermIndex.valueOf(3, 1), backup);
    peers.remove(new ServerId("b"));
    ServerId other = new ServerId("a");
    AtomicInteger answers = new AtomicInteger();
    var address = new InetSocketAddress(peers.get(other).host(), peers.get(other).port());
    var peer =
        new PeerService(
                other,
                _ ->
                    PeerStatus.starting(
                        other, PeerStatus.Phase.STARTING, answers.incrementAndGet() < 4))
            .addTo(NettyServerBuilder.forAddress(address))
            .build()
            .start();
    try {
      GroupRestore.fromFile(settings("c"), backup);
    } finally {
      peer.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
    }
    assertThat(answers).hasValueGreaterThan(3);
    assertThat(LogDirectory.hasLog(settings("c").folder())).isTrue();
  }

  @Test
  void wipedMasterWaitsForALeaderAndCatchesUpFromACheckpoint() throws Exception {
    int made = 0;
    openAll();
    mkdir(++made);
    awaitThreeVoters();
    closeAll();
    // A new term starts a new segment. Once the first is purged, the log alone cannot fill a peer.
    openAll();
    while (logs.stream().anyMatch(log -> log.division().getRaftLog().getStartIndex() <= 0)) {
      mkdir(++made);
    }
    closeAll();
    FileUtils.deleteFully(directory.resolve("c"));

    // With one peer, the wiped master would complete a quorum that may lack committed entries.
    ReplicatedState first = open("a");
    CompletableFuture<ReplicatedState> wiped = openLater("c");
    assertThatThrownBy(() -> wiped.get(1500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    assertThat(logs.getFirst().role().leading()).isFalse();
    open("b");
    ReplicatedState late = wiped.get();
    awaitThreeVoters();
    long last = mkdir(++made);
    while (late.lastApplied() < last || first.lastApplied() < last) {
      Thread.sleep(20);
    }
    assertThat(logs)
        .anyMatch(log ->
            log.division().getId().toString().equals("c")
                && log.division().getRaftLog().getSnapshotIndex() > 0);
    assertThat(late.<Long>read(StateView::directoryCount)).isEqualTo(made);
    assertThat(late.<Object>read(StateView::sessions)).isEqualTo(first.read(StateView::sessions));
    late.invariant();
    assertThat(fatal).isEmpty();
  }

  @Test
  void appenderIsWokenOnlyWhenItHasSomethingToSend() throws Exception {
    checkpointEvery = Long.MAX_VALUE;
    openAll();
    mkdir(1);
    awaitThreeVoters();
    RatisOperationLog leader = lead("a");
    List<LogAppender> appenders = appenders(leader);
    long before = appenders.stream().mapToLong(LogAppender::getCallId).sum();
    long start = System.nanoTime();

    int entries = 200;
    for (int i = 0; i < entries; i++) {
      leader.append(new Operation.Barrier()).get();
    }

    // An appender takes a call id whenever it wakes and finds the follower behind.
    long turns = appenders.stream().mapToLong(LogAppender::getCallId).sum() - before;
    long heartbeats = 1 + Duration.ofNanos(System.nanoTime() - start).toMillis() / 100;
    assertThat(turns).isBetween((long) entries, appenders.size() * (2L * entries + heartbeats));
  }

  @Test
  void followerThatGetsBatchesReceivesTheLastEntryAndCanCompleteAMajority() throws Exception {
    openAll();
    mkdir(1);
    awaitThreeVoters();
    RatisOperationLog leader = lead("a");
    for (String lost : List.of("b", "c")) {
      for (int i = 0; i < 50; i++) {
        leader.append(new Operation.Barrier()).get();
      }
      awaitThreeVoters();

      var closing = CompletableFuture.runAsync(() -> close(lost), Thread::startVirtualThread);
      for (int i = 0; i < 50 || !closing.isDone(); i++) {
        leader.append(new Operation.Barrier()).get();
      }
      open(lost);
      awaitThreeVoters();
    }

    assertThat(logs).allMatch(log -> log.lastApplied() == leader.lastApplied());
    assertThat(fatal).isEmpty();
  }

  private static List<LogAppender> appenders(RatisOperationLog leader)
      throws ReflectiveOperationException {
    Object state =
        ((AtomicReference<?>) field(field(leader.division(), "role"), "leaderState")).get();
    return Streams.stream((Iterable<?>) field(Objects.requireNonNull(state), "senders"))
        .map(LogAppender.class::cast)
        .toList();
  }

  @Test
  void leaderReplacesACorruptCheckpointEvenWithoutAQuorum() throws Exception {
    RatisOperationLog leader = leaveOneBehind();
    Backup backup = leader.group().api(Endpoints::internal).createBackup().join();
    assertThat(leader.division().getRaftLog().getStartIndex()).isPositive();
    close("b");
    flipAByte(file("a", "snapshot." + backup.term() + "_" + backup.index()));
    assertCatchesUp();
  }

  @Test
  void leaderSendsACheckpointInsteadOfACorruptSegment() throws Exception {
    RatisOperationLog leader = leaveOneBehind();
    // Ratis reads a closed segment again only after it has dropped it from its cache.
    Object cache = field(leader.division().getRaftLog(), "cache");
    for (Object segment : (Iterable<?>) field(field(cache, "closedSegments"), "segments")) {
      ((Map<?, ?>) field(segment, "entryCache")).clear();
    }
    for (Path file : LogDirectory.files(directory.resolve("a"))) {
      if (file.getFileName().toString().matches("log_\\d+-\\d+")) {
        flipAByte(file);
      }
    }
    assertCatchesUp();
  }

  @Test
  void deadLeaderIsReplacedAndTheLastMasterStepsDownWithoutWaitingForTheTimeout() throws Exception {
    electionTimeout = Duration.ofHours(1);
    openAll();
    logs.forEach(log -> log.group().reportClock(System::currentTimeMillis));
    mkdir(1);
    awaitThreeVoters();
    lead("a");
    while (log("b").peerWallMillis().size() < 2) {
      Thread.sleep(20);
    }
    awaitThreeVoters();
    close("a");
    mkdir(2);
    RatisOperationLog last = lead("b");
    close("c");
    while (last.role().leading()) {
      Thread.sleep(20);
    }
    assertThat(last.group().redirect(Endpoints::internal)).hasMessageContaining("no quorum");
    while (!last.peerWallMillis().isEmpty()) {
      Thread.sleep(20);
    }
    assertThat(last.lastPeerWallMillis()).as("the clocks of the dead masters").hasSize(2);
  }

  @Test
  void leaderWhoseLogHangsStepsDown() throws Exception {
    openAll();
    mkdir(1);
    awaitThreeVoters();
    RatisOperationLog leader = lead("a");
    // Ratis' writer takes this monitor after each fsync.
    synchronized (field(field(leader.division().getRaftLog(), "fileLogWorker"), "writeTasks")) {
      mkdir(2);
      mkdir(3);
      mkdir(4);
      assertThat(leader.role().leading()).isFalse();
    }
    awaitThreeVoters();
    assertThat(fatal).isEmpty();
  }

  @Test
  void leaderWhoseEventFileHangsStepsDown() throws Exception {
    openAll();
    mkdir(1);
    awaitThreeVoters();
    RatisOperationLog leader = lead("a");
    CompletableFuture<Boolean> replaced = new CompletableFuture<>();
    leader.onRole(role -> {
      if (!role.leading()) {
        replaced.complete(true);
      }
    });
    leader.group().watchWrite(replaced.orTimeout(60, TimeUnit.SECONDS)::join);
    mkdir(2);
    assertThat(leader.role().leading()).isFalse();
  }

  @Test
  void leaderThatIsStillApplyingItsLogIsReplacedWithoutWaitingForTheTimeout() throws Exception {
    electionTimeout = Duration.ofHours(1);
    openAll();
    mkdir(1);
    awaitThreeVoters();
    lead("a");
    RatisOperationLog slow = log("c");
    SlowState state = (SlowState) field(slow, "state");
    CountDownLatch done = new CountDownLatch(1);
    // The master makes progress, so its disk does not seem to hang.
    state.afterApply =
        () -> {
          var _ = Uninterruptibles.awaitUninterruptibly(done, Duration.ofMillis(400));
        };
    try {
      int made = 1;
      long last = 0;
      while (last - state.lastApplied() < 200) {
        last = mkdir(++made);
      }
      close("b");
      AtomicBoolean elected = new AtomicBoolean();
      slow.onRole(role -> elected.compareAndSet(false, role.leading()));
      while (!elected.get()) {
        transferTo("c");
      }
      mkdir(++made);
      assertThat(state.lastApplied()).isLessThan(last);
    } finally {
      done.countDown();
    }
    assertThat(fatal).isEmpty();
  }

  /** Stops c, and returns a as the leader of a later term, which closes the segment c lacks. */
  private RatisOperationLog leaveOneBehind() throws InterruptedException {
    checkpointEvery = Long.MAX_VALUE;
    openAll();
    mkdir(1);
    awaitThreeVoters();
    lead("b");
    close("c");
    mkdir(2);
    RatisOperationLog leader = lead("a");
    mkdir(3);
    return leader;
  }

  private void assertCatchesUp() throws InterruptedException {
    ReplicatedState late = open("c");
    long last = mkdir(4);
    while (late.lastApplied() < last && fatal.isEmpty()) {
      Thread.sleep(20);
    }
    assertThat(fatal).isEmpty();
    assertThat(late.<Long>read(StateView::directoryCount)).isEqualTo(4);
  }

  private RatisOperationLog lead(String name) throws InterruptedException {
    while (!log(name).role().ready()) {
      transferTo(name);
    }
    return log(name);
  }

  private void transferTo(String name) throws InterruptedException {
    for (RatisOperationLog log : logs) {
      log.group()
          .api(Endpoints::internal)
          .transferLeader(new ServerId(name))
          .exceptionally(_ -> null)
          .join();
    }
    Thread.sleep(20);
  }

  private RatisOperationLog log(String name) {
    return logs.stream()
        .filter(log -> log.division().getId().toString().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private void close(String name) {
    RatisOperationLog log = log(name);
    logs.remove(log);
    log.close();
  }

  private Path file(String master, String name) throws IOException {
    return LogDirectory.files(directory.resolve(master)).stream()
        .filter(file -> file.endsWith(name))
        .findFirst()
        .orElseThrow();
  }

  private static void flipAByte(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 0x10;
    Files.write(file, bytes);
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }

  private void openAll() {
    List.of(openLater("a"), openLater("b"), openLater("c")).forEach(CompletableFuture::join);
  }

  private void awaitThreeVoters() throws InterruptedException {
    for (RatisOperationLog log : logs) {
      while (log.group().api(Endpoints::internal).list().join().stream()
              .filter(master -> master.isUp() && master.lagEntries() == 0)
              .count()
          < 3) {
        Thread.sleep(20);
      }
    }
  }

  private CompletableFuture<ReplicatedState> openLater(String name) {
    return CompletableFuture.supplyAsync(() -> open(name), Thread::startVirtualThread);
  }

  private RatisSettings settings(String name) {
    return new RatisSettings(new ServerId(name), directory.resolve(name), peers, checkpointEvery)
        .withElectionTimeout(electionTimeout);
  }

  /** Can hold up the apply thread without holding the state's lock. */
  private static final class SlowState extends ReplicatedState {
    volatile Runnable afterApply = () -> {};

    @Override
    public OperationLog.Committed apply(long index, long term, Operation operation) {
      OperationLog.Committed committed = super.apply(index, term, operation);
      afterApply.run();
      return committed;
    }
  }

  private ReplicatedState open(String name) {
    ReplicatedState state = new SlowState();
    logs.add(
        RatisOperationLog.open(
            settings(name),
            founding,
            Optional.ofNullable(clusters.get(name)),
            state,
            (line, cause) -> fatal.add(line)));
    return state;
  }

  /** Tries each log until the leader applies the request; returns its ordinal. */
  private long mkdir(int number) throws InterruptedException {
    ClientCall call = new ClientCall(new RequestId(new ClientId(1, number), 1, 1, 0), 60, 0);
    Operation mkdir =
        new Operation.ChangePath(
            call, new FilePath("/d" + number), new PathChange.Mkdir(false, 0755), 7);
    for (int attempt = 0; ; attempt++) {
      try {
        return logs.get(attempt % logs.size()).append(mkdir).get().ordinal();
      } catch (ExecutionException notLeader) {
        Thread.sleep(20);
      }
    }
  }
}
