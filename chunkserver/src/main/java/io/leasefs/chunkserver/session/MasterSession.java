package io.leasefs.chunkserver.session;

import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.events.EventSink;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Executes the actions of {@link SessionCore}: it manages the streams to the masters, the {@link
 * ServerRecord} and timers. Everything runs on one serial executor; any thread may call {@link
 * #post}.
 */
public final class MasterSession {
  private static final Logger logger = LoggerFactory.getLogger(MasterSession.class);

  private final ServerId self;
  private final SessionCore core;
  private final ServerRecord record;
  private final IncarnationStore store;
  private final SessionQueue executor;
  private final Executor diskExecutor;
  private final Scheduler scheduler;
  private final Clock clock;
  private final RandomSource random;
  private final ClusterConnector masters;
  private final SessionListener listener;
  private final Supplier<Copies.Report> copies;
  private final Consumer<Copies.Rate> copyRate;
  private final EventSink events;

  private final Map<ServerAddress, ClusterApi> connected = new HashMap<>();
  private ClusterApi.@Nullable HeartbeatStream stream;
  private long streamConnection;
  private Scheduler.@Nullable Cancellable timer;
  private String lastWarning = "";

  /**
   * Whether the master has responded on the latest connection. If not, the next attempt is logged
   * only at DEBUG. Initially true, so that the first attempt is logged at INFO.
   */
  private boolean responded = true;

  /** The incarnation of the latest registration attempt. */
  private long registering;

  private volatile boolean storingLevel;
  private volatile int heldLeases;
  private volatile boolean leaderAnswers;
  private volatile Optional<ClusterApi> leader = Optional.empty();
  private volatile Optional<ClusterApi> masterOfStripes = Optional.empty();

  /**
   * Creates a session.
   *
   * @param store persists the incarnation
   * @param executor a serial executor used only by the session; its tasks must not block
   * @param diskExecutor a serial executor for writing the server's record
   */
  public MasterSession(
      ServerId self,
      SessionCore core,
      ServerRecord record,
      IncarnationStore store,
      Executor executor,
      Executor diskExecutor,
      Scheduler scheduler,
      Clock clock,
      RandomSource random,
      ClusterConnector masters,
      SessionListener listener,
      Supplier<Copies.Report> copies,
      Consumer<Copies.Rate> copyRate,
      EventSink events) {
    this.self = self;
    this.core = core;
    this.record = record;
    this.store = store;
    this.executor = new SessionQueue(executor);
    this.diskExecutor = diskExecutor;
    this.scheduler = scheduler;
    this.clock = clock;
    this.random = random;
    this.masters = masters;
    this.listener = listener;
    this.copies = copies;
    this.copyRate = copyRate;
    this.events = events;
  }

  /** Submits an event. May be called from any thread; does not block. */
  public void post(SessionEvent event) {
    boolean deferred =
        event instanceof SessionEvent.Told(HeartbeatUpdate.Created created)
            && executor.tryDefer(() -> core.replicaCreated(created));
    if (!deferred) {
      executor.execute(() -> step(event));
    }
  }

  /**
   * Returns the time, on this server's clock, at which all leases of the session expire. It is
   * defined even if there is no lease. Thread-safe.
   */
  public long leaseEndNanos() {
    return core.leaseEndNanos();
  }

  /** See {@link SessionCore#permitEndNanos}. Thread-safe. */
  public long permitEndNanos() {
    return core.permitEndNanos();
  }

  /**
   * The leases that would be valid if the clock showed a time {@code nanos} earlier. Call on the
   * session's executor, or while that is idle.
   */
  public List<Heartbeat.HeldLease> leasesValidAgo(long nanos) {
    return core.validLeases(clock.nanos() - nanos);
  }

  /** The number of leases held after the last step. Thread-safe. */
  public int heldLeases() {
    return heldLeases;
  }

  /** Whether the leader currently answers this server's heartbeats. Thread-safe. */
  public boolean isConnected() {
    return leaderAnswers;
  }

  /** The last master to renew the session. Thread-safe. */
  public Optional<ClusterApi> leader() {
    return leader;
  }

  /** The last master to renew the session, if it uses erasure coding. Thread-safe. */
  public Optional<ClusterApi> masterOfStripes() {
    return masterOfStripes;
  }

  private void step(SessionEvent event) {
    for (SessionAction action : core.step(event, clock.nanos())) {
      execute(action);
    }
    heldLeases = core.heldLeases();
    leaderAnswers = core.leaderAnswers();
  }

  private void execute(SessionAction action) {
    switch (action) {
      case SessionAction.RaiseIncarnation raise -> raiseIncarnation(raise);
      case SessionAction.StoreTerm store -> storeTerm(store.term());
      case SessionAction.StoreOrdinal store -> storeOrdinal(store.ordinal());
      case SessionAction.Register register -> register(register);
      case SessionAction.Joined joined -> joined(joined);
      case SessionAction.Connect connect -> connect(connect);
      case SessionAction.Disconnect disconnect -> disconnect(disconnect.connection());
      case SessionAction.Send send -> send(send);
      case SessionAction.Granted granted -> granted(granted);
      case SessionAction.Over over -> over(over);
      case SessionAction.Renewed renewed -> renewed(renewed);
      case SessionAction.SessionsDead dead ->
          listener.sessionsDead(dead.watermark(), dead.living());
      case SessionAction.Obey obey -> listener.obey(obey.command());
      case SessionAction.WakeAt wake -> wakeAt(wake.nanos());
      case SessionAction.PauseSeen pause -> pauseSeen(pause.forNanos());
      case SessionAction.Warn warning -> warn(warning.what());
      case SessionAction.GiveUp refused ->
          listener.refused(new LeaseFsException(refused.code(), refused.why(), refused.hint()));
      case SessionAction.Stopped stopped -> listener.stopped(stopped.givenBack());
    }
  }

  // ---- disk ----------------------------------------------------------------------------------

  private void raiseIncarnation(SessionAction.RaiseIncarnation raise) {
    diskExecutor.execute(() -> {
      try {
        if (raise.restoring()) {
          store.markOpenReplicasFailed();
        }
        long incarnation = store.raiseIncarnation(raise.by());
        post(new SessionEvent.IncarnationRaised(incarnation, nonce(), store.lineage()));
      } catch (IOException e) {
        notStored(e);
      }
    });
  }

  private long nonce() {
    long nonce;
    do {
      nonce = random.nextLong();
    } while (nonce == 0);
    return nonce;
  }

  private void storeTerm(long term) {
    diskExecutor.execute(() -> {
      try {
        record.storeTerm(term);
        post(new SessionEvent.TermStored(term));
      } catch (IOException e) {
        notStored(e);
      }
    });
  }

  private void storeOrdinal(long ordinal) {
    diskExecutor.execute(() -> {
      try {
        record.storeOrdinal(ordinal);
      } catch (IOException e) {
        logger.warn("the newest ordinal cannot be written reason=\"{}\"", e.toString());
      }
    });
  }

  /** After a failure, the next heartbeat tries again. */
  private void storeFeatureLevel(FeatureLevel level) {
    if (storingLevel || level.equals(record.featureLevel())) {
      return;
    }
    storingLevel = true;
    diskExecutor.execute(() -> {
      try {
        record.storeFeatureLevel(level);
      } catch (IOException e) {
        executor.execute(() -> warn("the feature level cannot be stored: " + e));
      } finally {
        storingLevel = false;
      }
    });
  }

  private void notStored(IOException e) {
    logger.error("the server's record cannot be written reason=\"{}\"", e.toString());
    post(new SessionEvent.NotStored(e.toString()));
  }

  // ---- masters -------------------------------------------------------------------------------

  private ClusterApi master(ServerAddress address) {
    return connected.computeIfAbsent(address, masters::connect);
  }

  private void register(SessionAction.Register register) {
    // Masters may be down for a long time, so only the first attempt is logged at INFO.
    boolean first = register.request().incarnation() != registering;
    registering = register.request().incarnation();
    logger
        .atLevel(first ? Level.INFO : Level.DEBUG)
        .log("registering master={} incarnation={}", register.master(), registering);
    var _ =
        master(register.master())
            .register(register.request())
            .whenComplete((response, failure) ->
                post(
                    failure == null
                        ? new SessionEvent.Registered(register.attempt(), response)
                        : SessionEvent.RegistrationFailed.of(register.attempt(), failure)));
  }

  private void joined(SessionAction.Joined joined) {
    lastWarning = "";
    logger.info(
        "registered cluster={} session={} ttlMillis={}",
        joined.clusterId(),
        joined.session(),
        joined.terms().ttlNanos() / 1_000_000);
    diskExecutor.execute(() -> {
      try {
        record.storeCluster(joined.clusterId());
        store.confirmIncarnation();
      } catch (IOException e) {
        logger.error("the registration cannot be stored reason=\"{}\"", e.toString());
      }
    });
    listener.joined(joined.clusterId(), joined.session(), joined.terms());
  }

  private void connect(SessionAction.Connect connect) {
    closeStream();
    long connection = connect.connection();
    streamConnection = connection;
    // Masters may be down for a long time, so log at INFO only for the first connection and after
    // one that worked.
    logger
        .atLevel(responded ? Level.INFO : Level.DEBUG)
        .log("heartbeat stream opened master={} connection={}", connect.master(), connection);
    responded = false;
    stream =
        master(connect.master())
            .heartbeat(
                response -> executor.execute(() -> answered(connect, response)),
                why -> executor.execute(() -> broken(connection, why)));
  }

  private void answered(SessionAction.Connect from, Heartbeat.Response response) {
    long connection = from.connection();
    if (response.ttlNanos() > 0 && connection == streamConnection) {
      leader = Optional.of(master(from.master()));
      masterOfStripes = leader.filter(_ -> response.usesErasureCoding());
      copyRate.accept(response.copyRate());
      storeFeatureLevel(response.featureLevel());
    }
    if (!responded && connection == streamConnection) {
      responded = true;
      logger.info("heartbeats are answered connection={}", connection);
    }
    step(new SessionEvent.Answered(connection, response));
  }

  private void broken(long connection, String why) {
    // If there is no stream, this server has closed it itself.
    if (responded && connection == streamConnection && stream != null) {
      logger.warn("heartbeat stream failed connection={} reason=\"{}\"", connection, why);
    }
    step(new SessionEvent.Broken(connection, why));
  }

  private void disconnect(long connection) {
    if (connection == streamConnection) {
      closeStream();
    }
  }

  private void closeStream() {
    ClusterApi.HeartbeatStream open = stream;
    stream = null;
    if (open != null) {
      open.close();
    }
  }

  private void send(SessionAction.Send send) {
    ClusterApi.HeartbeatStream open = stream;
    if (open != null && send.connection() == streamConnection) {
      open.send(send.request().withCopies(copies.get()));
    }
  }

  // ---- leases --------------------------------------------------------------------------------

  private void granted(SessionAction.Granted granted) {
    events.record(
        EventKind.HOLDER_GRANTED,
        Optional.of(self),
        Optional.of(granted.grant().handle()),
        granted.grant().version(),
        Map.of(
            "leftNanos",
            String.valueOf(granted.leftNanos()),
            "token",
            String.valueOf(granted.grant().token())));
    listener.granted(granted.grant(), granted.lease());
  }

  private void renewed(SessionAction.Renewed renewed) {
    record(
        EventKind.HOLDER_RENEWED,
        Map.of(
            "leftNanos",
            String.valueOf(renewed.leftNanos()),
            "leases",
            String.valueOf(renewed.leases())));
  }

  private void over(SessionAction.Over over) {
    Heartbeat.LeaseName lease = over.lease();
    events.record(
        EventKind.HOLDER_ENDED,
        Optional.of(self),
        Optional.<ChunkHandle>of(lease.chunk()),
        lease.version(),
        Map.of("why", over.why()));
    listener.over(lease);
  }

  // ---- timers and warnings -------------------------------------------------------------------

  private void wakeAt(long nanos) {
    Scheduler.Cancellable pending = timer;
    if (pending != null) {
      pending.cancel();
    }
    timer =
        nanos == Long.MAX_VALUE
            ? null
            : scheduler.after(
                Math.max(0, nanos - clock.nanos()), () -> post(new SessionEvent.Woken()));
  }

  private void pauseSeen(long forNanos) {
    logger.warn("pause seen millis={}", forNanos / 1_000_000);
    record(EventKind.PAUSE_SEEN, Map.of("pauseNanos", String.valueOf(forNanos)));
  }

  private void record(EventKind kind, Map<String, String> fields) {
    events.record(kind, Optional.of(self), Optional.empty(), 0, fields);
  }

  private void warn(String message) {
    // Masters may be down for a long time, so a repeated warning is logged only once.
    if (!message.equals(lastWarning)) {
      lastWarning = message;
      logger.warn("session: {}", message);
    }
  }
}
