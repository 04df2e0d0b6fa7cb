package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The streams to other chunkservers, one per peer, opened on first use. Requests use the stream
 * that this server opened, and replies use the stream that the peer opened. Messages keep their
 * order within each stream. A broken stream loses the messages in flight and is reported to the
 * {@link PeerInbox}.
 */
public final class Peers {
  private static final Logger logger = LoggerFactory.getLogger(Peers.class);

  /** How long to wait before reconnecting to an unreachable peer. */
  static final long RETRY_NANOS = 100_000_000;

  private final ServerId self;
  private final PeerConnector connector;
  private final Executor executor;
  private final Clock clock;
  private final PeerInbox inbox;
  private final FlightBudget budget;
  private final PayloadReferences payloads;
  private final long maxQueuedBytes;

  /**
   * The addresses of servers, learned from the master or from peers. A peer's information may be
   * older, so it replaces the master's only after that address has failed. Guarded by this.
   */
  private final Map<ServerId, KnownAddress> directory = new TreeMap<>();

  /** Incremented whenever an address changes. Guarded by this. */
  private long addressVersion;

  /** The streams that this server opened. Guarded by this. */
  private final Map<ServerId, Outbound> outbound = new HashMap<>();

  /** The newest stream that each peer opened. Guarded by this. */
  private final Map<ServerId, Inbound> inbound = new HashMap<>();

  /** When each unreachable peer may be tried again. Guarded by this. */
  private final Map<ServerId, Long> unreachableUntil = new HashMap<>();

  /** The peers for which a broken stream has been logged. */
  private final Set<ServerId> silent = new HashSet<>();

  /** Guarded by this. */
  private boolean closed;

  /**
   * Creates the set of streams, initially empty.
   *
   * @param executor reports broken streams; never runs on the sending thread, which may hold a
   *     replica's lock
   * @param maxQueuedBytes the limit of one peer's queue, above which its stream is treated as
   *     broken
   */
  public Peers(
      ServerId self,
      PeerConnector connector,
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
    this.budget = budget;
    this.payloads = payloads;
    this.maxQueuedBytes = maxQueuedBytes;
  }

  private record KnownAddress(ServerAddress address, boolean fromMaster) {}

  /** Records server addresses received from the master. */
  public void learn(Map<ServerId, ServerAddress> listening) {
    learn(listening, true);
  }

  private synchronized void learn(Map<ServerId, ServerAddress> listening, boolean fromMaster) {
    for (Map.Entry<ServerId, ServerAddress> each : listening.entrySet()) {
      KnownAddress before = directory.get(each.getKey());
      if (before != null && before.fromMaster && !fromMaster) {
        continue;
      }
      directory.put(each.getKey(), new KnownAddress(each.getValue(), fromMaster));
      if (before == null || !before.address.equals(each.getValue())) {
        unreachableUntil.remove(each.getKey());
        addressVersion++;
      }
    }
  }

  /** Returns a server's address, or null if it is unknown. */
  public synchronized @Nullable ServerAddress addressOf(ServerId server) {
    KnownAddress found = directory.get(server);
    return found == null ? null : found.address;
  }

  private synchronized Map<ServerId, ServerAddress> listening() {
    Map<ServerId, ServerAddress> all = new TreeMap<>();
    directory.forEach((server, found) -> all.put(server, found.address));
    return all;
  }

  /** Sends a message. An unreachable peer is reported asynchronously to the inbox. */
  public void send(ServerId to, PeerMessage message) {
    if (isAnswer(message)) {
      Inbound stream;
      synchronized (this) {
        stream = inbound.get(to);
      }
      // The reply is dropped if the peer's stream has closed. The peer then already treats its
      // request as lost.
      if (stream != null) {
        stream.answers.put(message);
      }
      return;
    }
    Outbound stream = streamTo(to);
    if (stream == null) {
      executor.execute(() -> inbox.undeliverable(to, message.chunk()));
    } else if (!stream.put(message)) {
      brokenOutbound(stream, "more than " + maxQueuedBytes + " bytes are queued");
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
      ServerAddress address = addressOf(to);
      stream = outbound.get(to);
      if (stream != null && (address == null || stream.address.equals(address))) {
        return stream;
      }
      Long until = unreachableUntil.get(to);
      if (closed || address == null || (until != null && clock.nanos() - until < 0)) {
        return null;
      }
      replaced = stream;
      stream = new Outbound(to, address);
      outbound.put(to, stream);
    }
    if (replaced != null) {
      replaced.close();
    }
    stream.open();
    return stream;
  }

  /** Accepts a stream that a peer opened. Replies are passed to {@code answers} one at a time. */
  public ChunkApi.PeerStream accept(Consumer<PeerMessage> answers, Consumer<String> broken) {
    return new Inbound(answers, broken);
  }

  /** Closes the outbound streams and prevents new ones. */
  public void close() {
    Map<ServerId, Outbound> streams;
    synchronized (this) {
      closed = true;
      streams = new TreeMap<>(outbound);
      outbound.clear();
    }
    streams.values().forEach(Outbound::close);
  }

  private void brokenOutbound(Outbound stream, String why) {
    boolean again;
    synchronized (this) {
      if (!outbound.remove(stream.to, stream)) {
        return;
      }
      unreachableUntil.put(stream.to, clock.nanos() + RETRY_NANOS);
      again = !silent.add(stream.to) && !stream.heard;
      directory.computeIfPresent(
          stream.to, (server, found) -> new KnownAddress(found.address, false));
    }
    // A dead peer is retried several times a second, so log at INFO only once per outage.
    logger
        .atLevel(again ? Level.DEBUG : Level.INFO)
        .log("stream to peer broken peer={} address={} why=\"{}\"", stream.to, stream.address, why);
    stream.close();
    executor.execute(() -> inbox.broken(stream.to, why));
  }

  /** A stream that this server opened. */
  private final class Outbound {
    private final ServerId to;
    private final ServerAddress address;

    /** Null until the stream is open. */
    private volatile ChunkApi.@Nullable PeerStream stream;

    /** The peer has answered at least once. */
    private volatile boolean heard;

    /** The version of the address table last sent to the peer. Used only by the sending thread. */
    private long sentAddressVersion = -1;

    private final Outlet outlet;

    Outbound(ServerId to, ServerAddress address) {
      this.to = to;
      this.address = address;
      this.outlet = new Outlet(this::deliver, this::isReady, maxQueuedBytes, payloads);
    }

    void open() {
      ChunkApi.PeerStream opened =
          connector.connect(to, address).peer(this::answered, why -> brokenOutbound(this, why));
      opened.onReady(outlet::drain);
      stream = opened;
      outlet.drain();
    }

    private void answered(PeerMessage answer) {
      if (!heard) {
        heard = true;
      }
      inbox.message(to, answer);
    }

    boolean put(PeerMessage message) {
      return outlet.put(message);
    }

    private boolean isReady() {
      ChunkApi.PeerStream open = stream;
      return open != null && open.isReady();
    }

    private void deliver(PeerMessage message) {
      ChunkApi.PeerStream open = stream;
      if (open == null) {
        return;
      }
      long edition;
      synchronized (Peers.this) {
        edition = addressVersion;
      }
      if (edition != sentAddressVersion) {
        sentAddressVersion = edition;
        open.introduce(self, listening());
      }
      open.send(message);
    }

    void close() {
      outlet.close();
      ChunkApi.PeerStream open = stream;
      if (open != null) {
        open.close();
      }
    }
  }

  /** The receiving end of a stream that a peer opened. */
  private final class Inbound implements ChunkApi.PeerStream {
    private final Outlet answers;
    private final Consumer<String> brokenAnswers;

    /** The sending server; null until its first message has identified it. */
    private volatile @Nullable ServerId from;

    private volatile @Nullable Runnable listener;
    private volatile boolean over;

    Inbound(Consumer<PeerMessage> answers, Consumer<String> broken) {
      this.answers = new Outlet(answers, () -> true, maxQueuedBytes, payloads);
      this.brokenAnswers = broken;
    }

    @Override
    public void introduce(ServerId sender, Map<ServerId, ServerAddress> listening) {
      learn(listening, false);
      if (!sender.equals(from)) {
        from = sender;
        synchronized (Peers.this) {
          inbound.put(sender, this);
          unreachableUntil.remove(sender);
        }
      }
    }

    @Override
    public void send(PeerMessage message) {
      ServerId sender = from;
      if (sender != null && !over) {
        inbox.message(sender, message);
        return;
      }
      payloads.discard(PeerPayloads.of(message));
      if (sender == null) {
        close();
        brokenAnswers.accept("the stream does not begin with an introduction");
      }
    }

    @Override
    public boolean isReady() {
      return budget.isOpen();
    }

    @Override
    public void onReady(Runnable task) {
      listener = task;
      budget.onOpen(task);
    }

    @Override
    public void close() {
      if (over) {
        return;
      }
      over = true;
      answers.close();
      Runnable task = listener;
      if (task != null) {
        budget.forget(task);
      }
      ServerId sender = from;
      if (sender != null) {
        synchronized (Peers.this) {
          if (!inbound.remove(sender, this)) {
            return;
          }
        }
        executor.execute(() -> inbox.broken(sender, "it closed its stream"));
      }
    }
  }
}
