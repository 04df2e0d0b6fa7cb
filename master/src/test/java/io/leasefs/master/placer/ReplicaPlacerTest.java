package io.leasefs.master.placer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.cluster.SlowServers;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.SpaceNeed;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.state.MetadataState;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Placement on 1,000 servers, which are named by their numbers. */
class ReplicaPlacerTest {
  private static final int SERVERS = 1000;
  private static final long SECOND = 1_000_000_000;
  private static final long CHUNK = 64 << 20;
  private static final long DISK = 400 * CHUNK;

  private final ServerRegistry registry = new ServerRegistry();
  private final LeaseTerms terms = LeaseTerms.ofTtl(10 * SECOND);
  private final LeaseTable leases = new LeaseTable(terms);
  private final ChunksByServer streams = new ChunksByServer();
  private final long[] free = new long[SERVERS];
  private final int[] placed = new int[SERVERS];
  private final ServerView servers;
  private final ReplicaPlacer placer;
  private long now;

  /** Each look at a server reads the clock, so this measures the work. */
  private long clockReads;

  ReplicaPlacerTest() {
    Clock clock =
        new Clock() {
          @Override
          public long nanos() {
            clockReads++;
            return now;
          }

          @Override
          public long wallMillis() {
            return 0;
          }
        };
    MetadataState state = new MetadataState();
    StateReads reads =
        new StateReads() {
          @Override
          public <T> T read(Function<StateView, T> function) {
            return function.apply(state);
          }
        };
    ReplicaMap replicas = new ReplicaMap(Runnable::run);
    PauseDetector pauses = new PauseDetector(terms, 0);
    servers =
        new ServerView(registry, replicas, leases, new SlowServers(), pauses, reads, clock, terms);
    placer =
        new ReplicaPlacer(
            clock, reads, servers, registry, pauses, replicas, streams, new Random(1)::nextLong);
    Arrays.fill(free, DISK / 2);
  }

  @Test
  void equalServersFillEvenlyOnThreeRacksEach() {
    start(i -> "r" + i / 40);
    for (int i = 0; i < 5000; i++) {
      assertThat(racks(place())).doesNotHaveDuplicates();
    }
    assertThat(IntStream.of(placed).boxed()).allMatch(count -> count >= 12 && count <= 17);
    assertCheap(this::place);
  }

  @Test
  void emptyServersGetMoreButNotEverything() {
    Arrays.fill(free, 0, 50, DISK);
    start(i -> "r" + i % 25);
    IntStream.range(0, 1000).forEach(_ -> place());
    assertThat(IntStream.of(placed).limit(50).sum()).isBetween(3 * 150, 5 * 150);
  }

  @Test
  void busyServersAreAvoided() {
    start(_ -> "r");
    for (int i = 0; i < 250; i++) {
      streams.put(new ChunkHandle(i + 1), List.of(new Member(id(i), disk(i), new ReplicaId(1))));
    }
    IntStream.range(0, 500).forEach(_ -> place());
    assertThat(IntStream.of(placed).limit(250).sum()).isLessThan(30);
    assertCheap(this::place);
  }

  @Test
  void onlyServerOfASecondRackGetsEveryChunk() {
    start(i -> i == 617 ? "small" : "large");
    assertCheap(() -> assertThat(place()).contains(617));
  }

  @Test
  void smallThirdRackGetsAnEvenShare() {
    start(i -> i == 617 ? "small" : "r" + i % 2);
    for (int i = 0; i < 2000; i++) {
      assertThat(Set.copyOf(racks(place()))).hasSizeGreaterThan(1);
    }
    assertThat(placed[617]).isBetween(4, 8);
  }

  @Test
  void firstReplicaIsNearTheWriter() {
    start(i -> "r" + i / 10);
    Locality onHost = new Locality(List.of("host617"), "");
    assertCheap(() -> assertThat(place(Set.of(), onHost).getFirst()).isEqualTo(617));
    assertCheap(() -> assertThat(place(Set.of(id(617)), onHost).getFirst()).isBetween(610, 619));
    Locality onRack = new Locality(List.of("other"), "r7");
    assertCheap(() -> assertThat(place(Set.of(), onRack).getFirst()).isBetween(70, 79));
  }

  @Test
  void parityGoesToTheRackWithoutData() {
    start(i -> i >= 997 ? "small" : "r" + i % 2);
    Set<ServerId> data = ids(IntStream.range(0, 6));
    assertCheap(() ->
        assertThat(placer.chooseForParity(3, CHUNK, data))
            .extracting(Candidate::rack)
            .containsExactly("small", "small", "small"));
  }

  @Test
  void fullClusterRefusesCheaplyUntilAHeartbeatReportsRoom() {
    Arrays.fill(free, CHUNK - 1);
    start(i -> "r" + i / 40);
    assertRefusedCheaply(ErrorCode.NO_SPACE);
    free[617] = DISK;
    beat(617);
    assertCheap(() ->
        assertThat(placer.places(1, CHUNK, Set.of()))
            .extracting(Placement::server)
            .containsExactly(id(617)));
  }

  @Test
  void findsTheOnlyServersThatAreNotExcluded() {
    start(i -> "r" + i / 40);
    Set<ServerId> others = ids(IntStream.range(0, SERVERS).filter(i -> i % 400 != 7));
    assertCheap(() -> assertThat(place(others, Locality.UNKNOWN)).containsOnly(7, 407, 807));
  }

  @Test
  void silentServersAreVisitedOnlyOnce() {
    start(_ -> "r");
    place();
    now += 5 * SECOND;
    IntStream.of(7, 407, 807).forEach(this::beat);
    assertCheap(() -> assertThat(place()).containsOnly(7, 407, 807));
  }

  @Test
  void samplesAndCountsAgreeWithAScanWhileServersChange() {
    Arrays.fill(free, 0);
    start(_ -> "r");
    Random random = new Random(2);
    for (int step = 0; step < 200; step++) {
      int server = 100 * random.nextInt(10);
      free[server] = random.nextInt(4) * CHUNK;
      register(server, "r" + random.nextInt(4), random.nextInt(4) == 0);
      long bytes = (1 + random.nextInt(3)) * CHUNK;
      assertThat(placer.sample(3, SpaceNeed.outside(SpaceReserve.WRITES, bytes)))
          .extracting(Candidate::server)
          .containsExactlyInAnyOrderElementsOf(placer.writable(bytes));
      assertThat(servers.drainingCount())
          .isEqualTo(servers.where(ServerStatus::isDraining).size())
          .isEqualTo(SERVERS - servers.inServiceCount());
    }
  }

  @Test
  void silentServersAreAwaitedForTwoMinutes() {
    start(_ -> "r");
    now += 119 * SECOND;
    assertRefusedCheaply(ErrorCode.STARTING);
    now += SECOND;
    assertRefusedCheaply(ErrorCode.TOO_FEW_SERVERS);
  }

  @Test
  void clusterIsFullOnlyIfItsSilentServersWouldNotHelp() {
    Arrays.fill(free, 2, SERVERS, 0);
    start(_ -> "r");
    now += 5 * SECOND;
    IntStream.range(1, 500).forEach(this::beat);
    assertRefusedCheaply(ErrorCode.STARTING);
    free[1] = 0;
    beat(1);
    assertRefusedCheaply(ErrorCode.NO_SPACE);
  }

  @Test
  void silentServersAreNotAwaitedIfTheyWouldBeTooFew() {
    register(0, "r", false);
    register(1, "r", true);
    now += 5 * SECOND;
    assertRefusedCheaply(ErrorCode.TOO_FEW_SERVERS);
  }

  private void assertRefusedCheaply(ErrorCode code) {
    assertCheap(() ->
        assertThatThrownBy(this::place)
            .isInstanceOfSatisfying(
                LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(code)));
  }

  /** The first call may build a pool. A scan would read the clock 3,000 times. */
  private void assertCheap(Runnable placement) {
    placement.run();
    clockReads = 0;
    IntStream.range(0, 100).forEach(_ -> placement.run());
    assertThat(clockReads / 100).isLessThan(80);
  }

  private void start(IntFunction<String> rack) {
    IntStream.range(0, SERVERS).forEach(i -> register(i, rack.apply(i), false));
  }

  private void register(int server, String rack, boolean draining) {
    SessionId session = new SessionId(server + 1);
    leases.open(session, terms.ttlNanos(), now);
    Endpoints endpoints = Endpoints.of(new ServerAddress("Host" + server + ".example", 1));
    registry.sync(
        new ServerEntry(
            id(server),
            endpoints,
            rack,
            1,
            1,
            "boot",
            List.of(disk(server)),
            Optional.of(session),
            draining,
            0),
        now);
    beat(server);
  }

  private void beat(int server) {
    registry.heard(
        id(server),
        now,
        List.of(
            new DiskReport(disk(server), free[server], DISK, false, false, DiskDetails.UNKNOWN)));
  }

  private List<Integer> place() {
    return place(Set.of(), Locality.UNKNOWN);
  }

  private List<Integer> place(Set<ServerId> without, Locality writer) {
    List<Integer> chain =
        placer.places(3, CHUNK, without, writer).stream()
            .map(one -> Integer.valueOf(one.server().name()))
            .toList();
    assertThat(Set.copyOf(chain)).hasSize(3);
    chain.forEach(server -> placed[server]++);
    return chain;
  }

  private List<String> racks(List<Integer> chain) {
    return chain.stream().map(server -> placer.rack(id(server))).toList();
  }

  private static Set<ServerId> ids(IntStream numbers) {
    return Set.copyOf(numbers.mapToObj(ReplicaPlacerTest::id).toList());
  }

  private static ServerId id(int server) {
    return new ServerId(Integer.toString(server));
  }

  private static DiskId disk(int server) {
    return new DiskId("disk" + server);
  }
}
