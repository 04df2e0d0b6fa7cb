package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The streams that peers have opened to this server, which also carry its replies. Thread-safe. */
final class InboundStreams {
  private final ServerId self;
  private final PeerInbox inbox;
  private final FlightBudget diskBudget;
  private final Lanes lanes;
  private final PayloadReferences payloads;
  private final BiConsumer<ServerId, Map<ServerId, ServerAddress>> introduced;

  /**
   * Each peer's streams; the last is the one on which it has sent most recently. Guarded by this.
   */
  private final Map<ServerId, LinkedHashSet<Inbound>> streams = new HashMap<>();

  InboundStreams(
      ServerId self,
      PeerInbox inbox,
      FlightBudget diskBudget,
      Lanes lanes,
      PayloadReferences payloads,
      BiConsumer<ServerId, Map<ServerId, ServerAddress>> introduced) {
    this.self = self;
    this.inbox = inbox;
    this.diskBudget = diskBudget;
    this.lanes = lanes;
    this.payloads = payloads;
    this.introduced = introduced;
  }

  ChunkApi.PeerStream accept(Consumer<PeerMessage> answers, Consumer<String> broken) {
    return new Inbound(answers, broken);
  }

  /** Sends a reply. It is lost if the stream has broken, and the peer then asks again. */
  void reply(ServerId to, PeerMessage message) {
    Inbound stream;
    synchronized (this) {
      LinkedHashSet<Inbound> open = streams.get(to);
      if (open == null) {
        return;
      }
      stream = open.getLast();
    }
    stream.oneAtATime.execute(() -> stream.answers.accept(message));
  }

  void reset(ServerId peer, String why) {
    List<Inbound> open;
    synchronized (this) {
      open = List.copyOf(streams.getOrDefault(peer, new LinkedHashSet<>()));
    }
    open.forEach(stream -> stream.reset(why));
  }

  private final class Inbound implements ChunkApi.PeerStream {
    private final Executor oneAtATime = new SerialExecutor(Runnable::run);
    private final Consumer<PeerMessage> answers;
    private final Consumer<String> broken;
    private volatile Runnable listener = () -> {};
    private final Runnable wake = this::notifyListener;

    /** The sending server; null until its first message has identified it. */
    private volatile @Nullable ServerId from;

    /** The budgets that the last message has drawn on. The next is read once they have room. */
    private volatile List<FlightBudget> needed = List.of();

    // Guarded by the enclosing object.
    private final Set<FlightBudget> subscribed = new LinkedHashSet<>();
    private int neededForLane = Lanes.CONTROL;
    private boolean closed;

    Inbound(Consumer<PeerMessage> answers, Consumer<String> broken) {
      this.answers = answers;
      this.broken = broken;
    }

    @Override
    public void introduce(ServerId sender, Map<ServerId, ServerAddress> listening) {
      synchronized (InboundStreams.this) {
        if (from == null) {
          from = sender;
          if (!closed) {
            streams.computeIfAbsent(sender, _ -> new LinkedHashSet<>()).addFirst(this);
          }
        }
      }
      introduced.accept(sender, listening);
    }

    @Override
    public void send(PeerMessage message) {
      ServerId sender = from;
      if (sender != null && admit(sender, message)) {
        inbox.message(sender, message);
        return;
      }
      payloads.discard(PeerPayloads.of(message));
      if (sender == null) {
        reset("the stream does not begin with an introduction");
      }
    }

    private boolean admit(ServerId sender, PeerMessage message) {
      synchronized (InboundStreams.this) {
        if (closed) {
          return false;
        }
        streams.computeIfAbsent(sender, _ -> new LinkedHashSet<>()).addLast(this);
        boolean hasPayload = PeerPayloads.of(message).hasRemaining();
        int lane = hasPayload ? Math.max(1, Lanes.of(message, self)) : Lanes.CONTROL;
        if (lane != neededForLane) {
          neededForLane = lane;
          needed = budgetsOf(lane);
          for (FlightBudget budget : needed) {
            if (subscribed.add(budget)) {
              budget.onOpen(wake);
            }
          }
        }
        return true;
      }
    }

    private List<FlightBudget> budgetsOf(int lane) {
      if (lane == Lanes.CONTROL) {
        return List.of();
      }
      return lane > 1 ? List.of(diskBudget, lanes.queued(lane - 1)) : List.of(diskBudget);
    }

    @Override
    public boolean isReady() {
      for (FlightBudget budget : needed) {
        if (!budget.isOpen()) {
          return false;
        }
      }
      return true;
    }

    @Override
    public void onReady(Runnable task) {
      listener = task;
    }

    private void notifyListener() {
      listener.run();
    }

    void reset(String why) {
      close();
      broken.accept(why);
    }

    @Override
    public void close() {
      synchronized (InboundStreams.this) {
        closed = true;
        subscribed.forEach(budget -> budget.forget(wake));
        LinkedHashSet<Inbound> open = streams.get(from);
        if (open != null && open.remove(this) && open.isEmpty()) {
          streams.remove(from);
        }
      }
    }
  }
}
