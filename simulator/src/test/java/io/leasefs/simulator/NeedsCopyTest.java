package io.leasefs.simulator;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.append.OpenFiles;
import io.leasefs.client.write.frame.SendRate;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk.Operation;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.RecordLedger;
import io.leasefs.simulator.workload.SimulatedClient;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Three servers, real cores of master, chunkserver and client. One has been away and has an old
 * copy; of the other two one loses power, and with it records that the last one has compacted.
 */
class NeedsCopyTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;
  private static final FilePath FILE = FilePath.parse("/f");
  private static final int RECORD_BYTES = 24;
  private static final int WINDOW = 48;

  private static final Swarm THREE =
      new Swarm(
          3,
          1,
          3,
          Durability.REPLICATED,
          SECOND,
          15 * SECOND,
          SECOND,
          EnumSet.noneOf(Swarm.Fault.class),
          SECOND,
          0,
          0,
          MILLI / 10,
          MILLI,
          1 << 12,
          true,
          true,
          3,
          false,
          /* files= */ 0,
          /* readsOneIn= */ 15,
          /* lingers= */ false,
          /* clocksOpposed= */ false,
          /* heartbeatNanos= */ SECOND / 10,
          LeaseTerms.ofTtl(SECOND).driftPpm());

  private final Logger all = (Logger) LoggerFactory.getLogger("io.leasefs");
  private final Logger changes =
      (Logger) LoggerFactory.getLogger("io.leasefs.master.reconfig.FailureReports");
  private final ListAppender<ILoggingEvent> told = new ListAppender<>();

  private EventLoop loop = new EventLoop(0, null);
  private SimulatedWorld world = new SimulatedWorld(loop, THREE, 1);
  private RecordLedger records = new RecordLedger(loop);
  private @Nullable AsyncAppender appender;
  private boolean writing;
  private int underWay;
  private int submitted;

  /** When the newest record that is acknowledged was submitted. */
  private long newestSubmitted;

  @BeforeEach
  void listen() {
    all.setLevel(Level.OFF);
    changes.setLevel(Level.INFO);
    changes.setAdditive(false);
    told.start();
    changes.addAppender(told);
  }

  @AfterEach
  void speakAgain() {
    changes.detachAppender(told);
    changes.setAdditive(true);
    changes.setLevel(null);
    all.setLevel(null);
  }

  private void begin(long seed) {
    loop = new EventLoop(seed, null);
    world = new SimulatedWorld(loop, THREE, 1);
    records = new RecordLedger(loop);
    appender = null;
    writing = false;
    underWay = 0;
    submitted = 0;
    newestSubmitted = 0;
    world.startAll();
    passUntil(10 * SECOND, "three servers", () -> live() == 3);
    pass(2 * SECOND);
    SimulatedProcess process = world.clientHosts().get(0).begin();
    ClientEdges edges = new ClientEdges(process, process, process, world.clientNetwork(process));
    MasterRouter router =
        new MasterRouter(
            world.masters().addresses(),
            new ClientId(1, seed),
            edges,
            RetryPolicy.DEFAULT,
            60 * SECOND);
    OpenFiles files =
        new OpenFiles(
            edges, router, new ClientSession(edges, router), WriteLimits.DEFAULT, new SendRate());
    Futures.onDone(
        files.create(
            new CreateFile(
                FILE, true, 3, 64 << 20, Durability.REPLICATED, 0644, true, Optional.empty())),
        made -> appender = made,
        failure -> loop.violated("TEST", String.valueOf(failure)));
    passUntil(5 * SECOND, "the file", () -> appender != null);
  }

  @Test
  @Tag("slow")
  void changeEndsWhenTheJournalDoesNotReachBack() {
    int needed = 0;
    for (long seed = 1; seed <= 6; seed++) {
      told.list.clear();
      run(seed);
      needed += told.list.stream().anyMatch(NeedsCopyTest::saysThatACopyIsNeeded) ? 1 : 0;
    }
    // Chance decides how much of what was not forced a power cut takes.
    assertThat(needed).isGreaterThan(1);
  }

  private static boolean saysThatACopyIsNeeded(ILoggingEvent event) {
    return event.getFormattedMessage().startsWith("target failed")
        && event.getFormattedMessage().contains("failure=NEEDS_COPY");
  }

  private void run(long seed) {
    begin(seed);
    writing = true;
    pump();
    passUntil(5 * SECOND, "the first records", () -> records.acknowledged() > 100);
    ServerId holder = chunk().lease().orElseThrow().server();
    List<ChunkNode> others =
        world.chunkServers().nodes().stream().filter(node -> !node.id().equals(holder)).toList();
    ChunkNode away = others.get(0);
    ChunkNode forgets = others.get(1);
    world.kill(away.host());
    passUntil(5 * SECOND, "two members", () -> chunk().active().members().size() == 2);
    int[] compactions = {0};
    world
        .chunkServers()
        .node(holder)
        .disk()
        .setHook((operation, name) -> {
          if (operation == Operation.RENAME && name.contains(".journal")) {
            compactions[0]++;
          }
        });
    passUntil(60 * SECOND, "a compacted journal", () -> compactions[0] > 0);

    world.power().cut(forgets);
    pass(50 * MILLI);
    world.chunkServers().start(forgets);
    passUntil(5 * SECOND, "a change", () -> chunk().pending().isPresent());
    world.chunkServers().start(away);
    long returned = loop.now();

    passUntil(
        world.terms().grantorValidityNanos() + 5 * SECOND,
        "records that are written again",
        () -> newestSubmitted > returned);
    passUntil(
        30 * SECOND,
        "three members",
        () -> chunk().active().members().size() == 3 && chunk().pending().isEmpty());
    writing = false;
    passUntil(10 * SECOND, "all answers", () -> underWay == 0);
    boolean[] read = {false};
    SimulatedProcess process = requireNonNull(world.clientHosts().get(0).process());
    new SimulatedClient(world, process, records, 99, false, null)
        .read(FILE, ReadMode.STRICT, true, () -> read[0] = true);
    passUntil(30 * SECOND, "the file's content", () -> read[0]);
    passUntil(
        5 * SECOND,
        "equal copies",
        () ->
            world.checks().convergence.difference(chunk().handle(), chunk().active().members())
                == null);
    world.checks().all();
    assertThat(loop.violation()).isNull();
    assertThat(records.refused()).isZero();
  }

  // ------------------------------------------------------------------ small parts

  private void pump() {
    AsyncAppender to = requireNonNull(appender);
    while (writing && underWay < WINDOW) {
      RecordLedger.Entry record = records.submit(FILE, 1, ++submitted, RECORD_BYTES);
      long at = loop.now();
      underWay++;
      Futures.onDone(
          to.append(record.bytes()),
          written -> {
            underWay--;
            newestSubmitted = Math.max(newestSubmitted, at);
            records.acknowledged(record, written.result().orElseThrow());
            pump();
          },
          failure -> {
            underWay--;
            records.failed(record, failure.code());
            pump();
          });
    }
  }

  private ChunkEntry chunk() {
    List<ChunkEntry> entries = world.state().read(view -> view.chunksAfter(new ChunkHandle(0), 10));
    return entries.get(0);
  }

  private long live() {
    return world.state().read(view -> view.servers()).stream()
        .filter(server -> server.session().isPresent())
        .count();
  }

  private void pass(long nanos) {
    long limit = loop.now() + nanos;
    while (loop.violation() == null && loop.step(limit)) {
      // on
    }
    assertThat(loop.violation()).isNull();
  }

  private void passUntil(long nanos, String what, BooleanSupplier condition) {
    long limit = loop.now() + nanos;
    while (loop.violation() == null && !condition.getAsBoolean() && loop.step(limit)) {
      // on
    }
    assertThat(loop.violation()).isNull();
    assertThat(condition.getAsBoolean()).as(what + " within " + nanos / MILLI + " ms").isTrue();
  }
}
