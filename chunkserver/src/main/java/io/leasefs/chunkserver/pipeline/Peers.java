package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.PeerRate;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.StreamEnd;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.FailureDetector;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The streams to other chunkservers, opened on first use. Requests use the {@link Lanes} that this
 * server opened, and replies use a stream that the peer opened. If a lane breaks or the peer fails,
 * all its lanes are closed, and the loss of their messages is reported to the {@link PeerInbox}.
 */
public final class Peers {
  private static final Logger logger = LoggerFactory.getLogger(Peers.class);

  /** How long to wait before reconnecting to an unreachable peer. */
  static final long RETRY_NANOS = 100_000_000;

  /** How long a peer is watched after a message. A replica that waits for it asks again sooner. */
  private static final long WATCH_NANOS = 1_000_000_000L;

  private static final int IDLE_SECONDS = 15;

  /** In a large cluster, idle lanes from all peers would use up a server's data connections. */
  private static final int MAX_KEPT_PEERS = 64;

  private final ServerId self;
  private final PeerConnector connector;
  private final Executor executor;
  private final Clock clock;
  private final PeerInbox inbox;
  private final FailureDetector detector;
  private final Lanes lanes;
  private final ForwardMeter meter;
  private final InboundStreams inbound;
  private final PayloadReferences payloads;
  private final long maxQueuedBytes;

  /**
   * The addresses of servers, learned from the master or from peers. A peer's information may be
   * older, so it replaces the master's only after that address has failed. Guarded by this.
   */
  private final Map<ServerId, KnownAddress> directory = new TreeMap<>();

  /** Incremented whenever an address changes, under this object's lock. */
  private final AtomicLong addressVersion = new AtomicLong();

  /** The streams that this server opened. Guarded by this. */
  private final Map<ServerId, Outbound> outbound = new HashMap<>();

  /** When each unreachable peer may be tried again. Guarded by this. */
  private final Map<ServerId, Retry> unreachableUntil = new HashMap<>();

  /** The peers for which a broken stream has been logged. */
  private final Set<ServerId> silent = new HashSet<>();

  /**
   * Creates the set of streams, initially empty.
   *
   * @param executor reports broken streams; never runs on the sending thread, which may hold a
   *     replica's lock
   * @param maxQueuedBytes the limit of one lane's queue, above which it is treated as broken;
   *     back-pressure begins at a quarter of it
   */
  public Peers(
      ServerId self,
      PeerConnector connector,
      FailureDetector detector,
      Executor executor,
      Clock clock,
      PeerInbox inbox,
      FlightBudget budget,
      PayloadReferences payloads,
      long maxQueuedBytes) {
    this.self = self;
    this.connector = connector;
    this.executor = executor;
    this.clock = clock;
    this.inbox = inbox;
    this.detector = detector;
    this.meter = new ForwardMeter(clock.nanos());
    this.lanes = new Lanes(maxQueuedBytes / 4);
    this.inbound = new InboundStreams(self, inbox, budget, lanes, payloads, this::introduced);
    this.payloads = payloads;
    this.maxQueuedBytes = maxQueuedBytes;
  }

  private record KnownAddress(ServerAddress address, boolean fromMaster) {}

  /**
   * When to connect again. Every failed attempt is reported to all replicas, so a server with many
   * waits longer for a peer that keeps failing, unless the master has named that peer since.
   */
  private record Retry(long ifNamedNanos, long otherwiseNanos) {
    boolean isDue(KnownAddress peer, long now) {
      return now - (peer.fromMaster ? ifNamedNanos : otherwiseNanos) >= 0;
    }
  }

  /** Records server addresses received from the master. */
  public void learn(Map<ServerId, ServerAddress> listening) {
    learn(listening, /* fromMaster= */ true);
  }

  private synchronized void introduced(ServerId peer, Map<ServerId, ServerAddress> listening) {
    learn(listening, /* fromMaster= */ false);
    unreachableUntil.remove(peer);
  }

  private synchronized void learn(Map<ServerId, ServerAddress> listening, boolean fromMaster) {
    for (Map.Entry<ServerId, ServerAddress> each : listening.entrySet()) {
      KnownAddress before = directory.get(each.getKey());
      if (before != null && before.fromMaster && !fromMaster) {
        continue;
      }
      directory.put(each.getKey(), new KnownAddress(each.getValue(), fromMaster));
      if (fromMaster
          && !each.getKey().equals(self)
          && !new KnownAddress(each.getValue(), /* fromMaster= */ true).equals(before)) {
        executor.execute(() ->
            detector.greet(each.getValue(), connector.connect(each.getKey(), each.getValue())));
      }
      if (before == null || !before.address.equals(each.getValue())) {
        unreachableUntil.remove(each.getKey());
        addressVersion.incrementAndGet();
      }
    }
  }

  /** Returns a server's address, or null if it is unknown. */
  public synchronized @Nullable ServerAddress addressOf(ServerId server) {
    KnownAddress found = directory.get(server);
    return found == null ? null : found.address;
  }

  /** The servers that the receiver of this message may have to reach, apart from its sender. */
  private static List<Member> chainOf(PeerMessage message) {
    if (message instanceof PeerMessage.Forward forward) {
      return forward.chain();
    }
    return message instanceof PeerMessage.PromiseQuery query ? query.chain() : List.of();
  }

  /** Sends a message. An unreachable peer is reported asynchronously to the inbox. */
  public void send(ServerId to, PeerMessage message) {
    if (isAnswer(message)) {
      inbound.reply(to, message);
      return;
    }
    Outbound stream = streamTo(to);
    if (stream == null) {
      executor.execute(() -> inbox.undeliverable(to, message.chunk()));
    } else if (!stream.put(message)) {
      brokenOutbound(stream, "more than " + maxQueuedBytes + " bytes are queued", RETRY_NANOS);
      executor.execute(() -> inbox.undeliverable(to, message.chunk()));
    }
  }

  private static boolean isAnswer(PeerMessage message) {
    return switch (message) {
      case PeerMessage.ChainProgress progress -> true;
      case PeerMessage.Reconciled reconciled -> true;
      case PeerMessage.ReconcileRefused refused -> true;
      case PeerMessage.RecoveryProgress progress -> true;
      case PeerMessage.CommittedAnswer answer -> true;
      case PeerMessage.PromiseAnswer answer -> true;
      case PeerMessage.Forward forward -> false;
      case PeerMessage.Committed committed -> false;
      case PeerMessage.Reconcile reconcile -> false;
      case PeerMessage.Recovery recovery -> false;
      case PeerMessage.CommittedQuery query -> false;
      case PeerMessage.PromiseQuery query -> false;
    };
  }

  /** Returns the stream to a peer, opening it if necessary; null if the peer is unreachable. */
  private @Nullable Outbound streamTo(ServerId to) {
    Outbound stream;
    Outbound replaced = null;
    synchronized (this) {
      stream = outbound.get(to);
      if (stream != null && stream.hasCurrentAddress()) {
        stream.used = true;
        return stream;
      }
      KnownAddress known = directory.get(to);
      Retry retry = unreachableUntil.get(to);
      if (known == null || (retry != null && !retry.isDue(known, clock.nanos()))) {
        return null;
      }
      replaced = stream;
      stream = new Outbound(to, known.address);
      outbound.put(to, stream);
    }
    if (replaced != null) {
      replaced.abort();
      executor.execute(() -> inbox.broken(to, "its address has changed"));
    }
    return stream;
  }

  /** Accepts a stream that a peer opened. Replies are passed to {@code answers} one at a time. */
  public ChunkApi.PeerStream accept(Consumer<PeerMessage> answers, Consumer<String> broken) {
    return inbound.accept(answers, broken);
  }

  /** Breaks the streams that a peer has opened, so that it sends what is unacknowledged again. */
  public void reset(ServerId peer, String why) {
    inbound.reset(peer, why);
  }

  /**
   * Replaces the lanes to each idle peer by one control lane, which still breaks if the peer
   * restarts. That is a new stream, because older releases reply only on the newest. With many
   * peers, idle ones keep no lane. Call it once a second.
   */
  public void closeIdle() {
    Map<ServerId, Outbound> idle = new TreeMap<>();
    boolean crowded;
    synchronized (this) {
      crowded = outbound.size() > MAX_KEPT_PEERS;
      for (Outbound stream : outbound.values()) {
        stream.idleSeconds = stream.used ? 0 : stream.idleSeconds + 1;
        stream.used = false;
        if (stream.idleSeconds >= IDLE_SECONDS && (crowded || stream.open.size() > 1)) {
          idle.put(stream.to, stream);
        }
      }
      outbound.keySet().removeAll(idle.keySet());
    }
    for (Outbound stream : idle.values()) {
      stream.abort();
      Outbound fresh = crowded ? null : streamTo(stream.to);
      if (fresh != null) {
        var _ = fresh.lane(Lanes.CONTROL);
      }
    }
  }

  /** Returns the peers' rates since the last call that returned any. */
  public List<PeerRate> rates() {
    return meter.report(clock.nanos());
  }

  private void brokenOutbound(Outbound stream, String why, long retryNanos) {
    boolean again;
    synchronized (this) {
      if (!outbound.remove(stream.to, stream)) {
        return;
      }
      again = !silent.add(stream.to) && stream.lastAnswer == null;
      long now = clock.nanos();
      long pause = Math.max(retryNanos, again ? RetryPace.pauseNanos(inbox.replicas()) : 0);
      unreachableUntil.put(stream.to, new Retry(now + retryNanos, now + pause));
      directory.computeIfPresent(
          stream.to, (server, found) -> new KnownAddress(found.address, /* fromMaster= */ false));
    }
    // A dead peer is retried several times a second, so log at INFO only once per outage.
    logger
        .atLevel(again ? Level.DEBUG : Level.INFO)
        .log("stream to peer broken peer={} address={} why=\"{}\"", stream.to, stream.address, why);
    stream.abort();
    executor.execute(() -> inbox.broken(stream.to, why));
  }

  /** The lanes to one peer. */
  private final class Outbound {
    private final ServerId to;
    private final ServerAddress address;
    private final ChunkApi server;
    private final FailureDetector.Watch watch;
    private final Map<Integer, Lane> open = new ConcurrentHashMap<>();
    private final long openedNanos = clock.nanos();
    private volatile boolean ended;
    private volatile boolean used;

    // Guarded by the enclosing object.
    private int idleSeconds;
    private long checkedAddressVersion = -1;

    private volatile @Nullable PeerMessage lastAnswer;

    Outbound(ServerId to, ServerAddress address) {
      this.to = to;
      this.address = address;
      this.server = connector.connect(to, address);
      this.watch =
          detector.watch(
              address,
              server,
              why -> brokenOutbound(this, StreamEnd.TIMEOUT.describe(why), RETRY_NANOS));
    }

    boolean hasCurrentAddress() {
      if (checkedAddressVersion != addressVersion.get() && !address.equals(addressOf(to))) {
        return false;
      }
      checkedAddressVersion = addressVersion.get();
      return true;
    }

    boolean put(PeerMessage message) {
      watch.waitFor(WATCH_NANOS);
      if (message instanceof PeerMessage.Forward forward
          && PeerRate.isMeasured(forward.mutation())) {
        meter.sent(to, forward.chunk(), forward.mutation(), clock.nanos());
      }
      if (message instanceof PeerMessage.Reconcile) {
        // Recovery starts over, so the peer would ignore the earlier messages.
        open.values().forEach(lane -> lane.outlet.drop(message.chunk()));
      }
      return lane(Lanes.of(message, to)).outlet.put(message);
    }

    Lane lane(int number) {
      Lane lane = open.computeIfAbsent(number, Lane::new);
      if (!lane.connecting.getAndSet(true)) {
        lane.connected(server.peer(this::answered, this::laneBroken));
        if (ended) {
          lane.abort();
        }
      }
      return lane;
    }

    /**
     * One reset of a working stream does not show that the peer is unreachable. A pause would make
     * the recovery that follows drop the peer's replicas without trying to reach it.
     */
    private void laneBroken(String why) {
      boolean worked = lastAnswer != null && clock.nanos() - openedNanos >= RETRY_NANOS;
      brokenOutbound(this, why, worked ? 0 : RETRY_NANOS);
    }

    private void answered(PeerMessage answer) {
      used = true;
      // A member repeats its report even if nothing reaches it.
      if (!answer.equals(lastAnswer)) {
        lastAnswer = answer;
        watch.progressed();
      }
      if (answer instanceof PeerMessage.ChainProgress progress) {
        meter.heard(to, progress, clock.nanos());
      }
      inbox.message(to, answer);
    }

    void abort() {
      ended = true;
      meter.broken(to);
      watch.close();
      open.values().forEach(Lane::abort);
    }
  }

  /** A stream that this server opened. */
  private final class Lane {
    private final AtomicBoolean connecting = new AtomicBoolean();
    private final Outlet outlet;

    /** Null until the stream is open. */
    private volatile ChunkApi.@Nullable PeerStream stream;

    /**
     * The servers whose addresses this lane has carried since the last change of any address. Used
     * only by the sending thread.
     */
    private final Set<ServerId> introduced = new HashSet<>();

    private long sentAddressVersion = -1;
    private List<Member> lastChain = List.of();

    Lane(int number) {
      outlet =
          new Outlet(this::deliver, this::isReady, maxQueuedBytes, lanes.queued(number), payloads);
    }

    void connected(ChunkApi.PeerStream opened) {
      opened.onReady(outlet::drain);
      opened.introduce(self, unsentAddresses(List.of()));
      stream = opened;
    }

    private boolean isReady() {
      ChunkApi.PeerStream open = stream;
      return open != null && open.isReady();
    }

    private void deliver(PeerMessage message) {
      ChunkApi.PeerStream open = Objects.requireNonNull(stream);
      List<Member> chain = chainOf(message);
      if (sentAddressVersion != addressVersion.get() || !Objects.equals(chain, lastChain)) {
        lastChain = chain;
        Map<ServerId, ServerAddress> unsent = unsentAddresses(chain);
        if (!unsent.isEmpty()) {
          open.introduce(self, unsent);
        }
      }
      open.send(message);
    }

    private Map<ServerId, ServerAddress> unsentAddresses(List<Member> chain) {
      Map<ServerId, ServerAddress> unsent = new TreeMap<>();
      synchronized (Peers.this) {
        if (sentAddressVersion != addressVersion.get()) {
          sentAddressVersion = addressVersion.get();
          introduced.clear();
          addIfUnsent(self, unsent);
        }
        for (Member member : chain) {
          addIfUnsent(member.server(), unsent);
        }
      }
      return unsent;
    }

    private void addIfUnsent(ServerId server, Map<ServerId, ServerAddress> unsent) {
      ServerAddress address = introduced.add(server) ? addressOf(server) : null;
      if (address != null) {
        unsent.put(server, address);
      }
    }

    void abort() {
      outlet.close();
      ChunkApi.PeerStream open = stream;
      if (open != null) {
        open.abort();
      }
    }
  }
}
