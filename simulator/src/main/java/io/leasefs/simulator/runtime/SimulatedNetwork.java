package io.leasefs.simulator.runtime;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.edge.Scheduler.Cancellable;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network. Each direction between two hosts can be cut or clogged independently.
 * Calls are lost and duplicated, streams stall and break, and different streams are not ordered.
 * Payload takes time on the {@link Links} of hosts that have {@link Rates}.
 */
public final class SimulatedNetwork {
  /** The message name of a client's mutation. */
  public static final String FRAME = "frame";

  /** The message name of a primary's answer to a query for the committed length. */
  private static final String ANSWER = PeerMessage.CommittedAnswer.class.getSimpleName();

  private static final int ANSWERS_HELD_ONE_IN = 12;
  private static final int MAX_HELD_MILLIS = 700;

  private static final long MICRO = 1_000;
  private static final long MILLI = 1_000_000;

  /** One direction between two hosts. */
  private record Pair(Host from, Host to) {}

  private final EventLoop loop;
  private final Links links;
  private final long usualNanos;
  private final Map<String, Host> hosts = new TreeMap<>();
  private final Set<Pair> cuts = new LinkedHashSet<>();
  private final Set<Pair> refusals = new LinkedHashSet<>();
  private final Map<Pair, Long> slow = new LinkedHashMap<>();

  /** The messages held on each clogged link, in arrival order. */
  private final Map<Pair, List<Runnable>> clogged = new LinkedHashMap<>();

  /** The payload that servers' streams have delivered to their clients. */
  private final Map<Pair, Long> delivered = new LinkedHashMap<>();

  private final List<Line> lines = new ArrayList<>();

  /** The probability that a call's message is lost. A stream only stalls. */
  private double loss;

  /** The probability that a call is duplicated. */
  private double doubling;

  private final Set<Host> garbling = new HashSet<>();

  /** Whether a stream's messages may still arrive after its client side breaks. */
  private boolean lingers;

  /** How many streams are to break directly after their next frame. */
  private int framesToBreakBehind;

  /** The random source for delaying primaries' answers to secondaries; null if disabled. */
  private @Nullable Random holding;

  /** Receives the stream on which a server is about to list its leases. */
  private Consumer<Line> listing = line -> {};

  private long messages;

  /**
   * @param usualNanos the maximum delay of a message without faults
   */
  public SimulatedNetwork(EventLoop loop, long usualNanos) {
    this.loop = loop;
    this.usualNanos = usualNanos;
    this.links = new Links(loop);
  }

  public Links links() {
    return links;
  }

  public void add(Host host) {
    hosts.put(host.name(), host);
  }

  public void setRates(double newLoss, double newDoubling) {
    loss = newLoss;
    doubling = newDoubling;
  }

  /**
   * Occasionally stalls a stream at a primary's answer about the committed length.
   *
   * @param random a separate random source
   */
  public void holdAnswers(Random random) {
    holding = random;
  }

  /** Sets the listener for streams on which a server is about to list its leases. */
  public void onFullList(Consumer<Line> listener) {
    listing = listener;
  }

  /** Called before a heartbeat that lists all of its server's leases is sent. */
  public void listsLeases(Line line) {
    listing.accept(line);
  }

  /** Sets whether the server side of a broken stream keeps processing its messages for a while. */
  public void setLingers(boolean lingers) {
    this.lingers = lingers;
  }

  /** Returns whether messages may currently be duplicated. */
  public boolean doubles() {
    return doubling > 0;
  }

  /** Returns the true time. */
  public long now() {
    return loop.now();
  }

  public long messages() {
    return messages;
  }

  /** Returns a count that changes while payload arrives from a server, also within a message. */
  public long receivedBytes(Host at, ServerAddress server) {
    Pair way = new Pair(host(server), at);
    boolean flows = passes(way.from(), at) && !clogged.containsKey(way);
    return delivered.getOrDefault(way, 0L) + (flows ? links.partialBytes(way.from(), at) : 0);
  }

  /** The host at an address. */
  Host host(ServerAddress address) {
    Host host = hosts.get(address.host());
    if (host == null) {
      throw new IllegalArgumentException("no host " + address);
    }
    return host;
  }

  // ---- faults -------------------------------------------------------------------------------

  /** Drops all messages in one direction. */
  public void cut(Host from, Host to) {
    cuts.add(new Pair(from, to));
  }

  /**
   * Refuses the connections that one host opens to another, as a firewall or an outdated DNS entry
   * does. Connections opened by the other host still carry messages in both directions.
   */
  public void refuse(Host from, Host to) {
    refusals.add(new Pair(from, to));
    reset(from, to);
  }

  private boolean isRefused(Host from, Host to) {
    return !refusals.isEmpty() && refusals.contains(new Pair(from, to));
  }

  public void heal(Host from, Host to) {
    cuts.remove(new Pair(from, to));
    refusals.remove(new Pair(from, to));
  }

  /** Runs the action for both directions between each of these hosts and each of those. */
  public static void bothWays(
      Collection<Host> these, Collection<Host> those, BiConsumer<Host, Host> action) {
    for (Host one : these) {
      for (Host other : those) {
        action.accept(one, other);
        action.accept(other, one);
      }
    }
  }

  /** Sets whether the stored data that this host fetches may be wrong, with checksums to match. */
  public void setGarbling(Host host, boolean on) {
    var _ = on ? garbling.add(host) : garbling.remove(host);
  }

  /** Draws whether the next part that this host fetches is wrong. */
  public boolean garbles(Host host) {
    return garbling.contains(host) && loop.random().nextBoolean();
  }

  /** Adds up to this much delay in one direction; 0 removes it. */
  public void slow(Host from, Host to, long nanos) {
    if (nanos == 0) {
      slow.remove(new Pair(from, to));
    } else {
      slow.put(new Pair(from, to), nanos);
    }
  }

  /** Holds all messages in one direction until {@link #unclog}. */
  public void clog(Host from, Host to) {
    clogged.putIfAbsent(new Pair(from, to), new ArrayList<>());
  }

  /**
   * Delivers all held messages at once.
   *
   * @param shuffled whether to reorder them; each stream keeps its own order
   */
  public void unclog(Host from, Host to, boolean shuffled) {
    List<Runnable> held = clogged.remove(new Pair(from, to));
    if (held == null) {
      return;
    }
    if (shuffled) {
      Collections.shuffle(held, loop.random());
    }
    long after = 0;
    for (Runnable arrival : held) {
      after += MICRO;
      loop.post(to, after, "arrive", arrival);
    }
  }

  /** Holds an arriving message if its link is clogged, and returns whether it did. */
  private boolean holds(Host from, Host to, Runnable arrival) {
    List<Runnable> held = clogged.isEmpty() ? null : clogged.get(new Pair(from, to));
    return held != null && held.add(arrival);
  }

  /** Returns whether the running task's process has died, so that its messages are dropped. */
  public boolean isEnding() {
    return loop.isEnding();
  }

  public void healAll() {
    cuts.clear();
    refusals.clear();
    slow.clear();
    garbling.clear();
    framesToBreakBehind = 0;
    holding = null;
    for (Pair way : List.copyOf(clogged.keySet())) {
      unclog(way.from(), way.to(), false);
    }
  }

  /**
   * Breaks the client side of the next stream that carries a frame, and delivers the frame late.
   */
  public void breakBehindFrame() {
    framesToBreakBehind++;
  }

  /** Resets all streams between two hosts, dropping their messages in flight. */
  public void reset(Host one, Host other) {
    for (Line line : List.copyOf(lines)) {
      Host from = line.client.host();
      if ((from == one && line.far == other) || (from == other && line.far == one)) {
        line.cut("reset by the network");
      }
    }
  }

  /** Ends a dead process's streams at the other side, by a reset or after a timeout. */
  public void gone(SimulatedProcess process, boolean answered) {
    for (Line line : List.copyOf(lines)) {
      if (line.client == process || line.server == process) {
        Host other = line.client == process ? line.far : line.client.host();
        boolean notified = answered && passes(process.host(), other);
        long after = notified ? delay(process.host(), other) : missedNanos();
        lines.remove(line);
        line.over(after, false, notified ? "reset by peer" : "keepalive timed out");
      }
    }
  }

  private long missedNanos() {
    return 500 * MILLI + loop.random().nextInt(4_000) * MILLI;
  }

  /** Returns whether messages pass in this direction. */
  public boolean passes(Host from, Host to) {
    return cuts.isEmpty() || !cuts.contains(new Pair(from, to));
  }

  private boolean lost() {
    return loss > 0 && loop.random().nextDouble() < loss;
  }

  /** Draws whether a stream stalls to retransmit a lost packet. */
  private boolean falters() {
    return loss > 0 && loop.random().nextDouble() < loss / 10;
  }

  private long delay(Host from, Host to) {
    Random random = loop.random();
    long usual = 40 * MICRO + (long) (random.nextDouble() * usualNanos);
    long late = random.nextInt(100) == 0 ? random.nextInt(60) * MILLI : 0;
    Long slower = slow.isEmpty() ? null : slow.get(new Pair(from, to));
    return usual
        + late
        + links.queueNanos(from, to)
        + (slower == null ? 0 : (long) (random.nextDouble() * slower));
  }

  // ---- calls --------------------------------------------------------------------------------

  /** The server-side handler of a call. */
  public interface Served<S, T> extends Function<S, CompletableFuture<T>> {}

  /** Transmits the payload of a call, which is made when the result completes. */
  public CompletableFuture<Boolean> upload(
      SimulatedProcess from, ServerAddress address, String what, int bytes) {
    Host to = host(address);
    if (!Links.areLimited(from.host(), to)) {
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> sent = new CompletableFuture<>();
    var _ =
        links.transfer(
            from.host(),
            to,
            what,
            bytes,
            () -> {
              var _ = loop.post(from, 0, "uploaded", () -> sent.complete(true));
            });
    return sent;
  }

  /** Makes a unary call with a deadline. */
  public <S, T> CompletableFuture<T> call(
      SimulatedProcess from,
      ServerAddress address,
      Class<S> service,
      String what,
      long timeoutNanos,
      Served<S, T> served) {
    return call(from, address, service, what, timeoutNanos, () -> false, served);
  }

  /**
   * Makes a call that only a failure detector limits. Its deadline stands for the broken connection
   * after a lost message, so on limited links it is extended while the server works.
   */
  public <S, T> CompletableFuture<T> monitoredCall(
      SimulatedProcess from,
      ServerAddress address,
      Class<S> service,
      String what,
      long timeoutNanos,
      Served<S, T> served) {
    Host to = host(address);
    if (!Links.areLimited(from.host(), to)) {
      return call(from, address, service, what, timeoutNanos, served);
    }
    ServedCall work = new ServedCall(loop, to);
    return call(
        from,
        address,
        service,
        what,
        timeoutNanos,
        work::isUnderWay,
        (S server) -> work.track(served.apply(server)));
  }

  private <S, T> CompletableFuture<T> call(
      SimulatedProcess from,
      ServerAddress address,
      Class<S> service,
      String what,
      long timeoutNanos,
      BooleanSupplier extended,
      Served<S, T> served) {
    loop.pass(from.host(), PausePoint.BEFORE_SEND, what, "");
    Host to = host(address);
    CompletableFuture<T> answer = new CompletableFuture<>();
    setDeadline(from, address, what, timeoutNanos, extended, answer);
    int copies = doubling > 0 && loop.random().nextDouble() < doubling ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      if (passes(from.host(), to) && !lost()) {
        long late = i == 0 ? 0 : loop.random().nextInt(1_000) * MILLI;
        loop.post(
            to,
            delay(from.host(), to) + late,
            what,
            () -> arrived(from, to, address, service, what, served, answer));
      }
    }
    loop.pass(from.host(), PausePoint.AFTER_SEND, what, "");
    return answer;
  }

  private void setDeadline(
      SimulatedProcess from,
      ServerAddress address,
      String what,
      long nanos,
      BooleanSupplier extended,
      CompletableFuture<?> answer) {
    Cancellable deadline =
        loop.post(
            from,
            nanos,
            "timeout " + what,
            () -> {
              if (extended.getAsBoolean()) {
                loop.reached("SLOW_CALL " + what);
                setDeadline(from, address, what, ServedCall.ANSWER_NANOS, extended, answer);
              } else {
                var _ =
                    answer.completeExceptionally(
                        new LeaseFsException(
                            ErrorCode.TIMED_OUT, address + " has not answered " + what));
              }
            });
    var _ = answer.whenComplete((value, failure) -> deadline.cancel());
  }

  private <S, T> void arrived(
      SimulatedProcess from,
      Host to,
      ServerAddress address,
      Class<S> service,
      String what,
      Served<S, T> served,
      CompletableFuture<T> answer) {
    if (holds(from.host(), to, () -> arrived(from, to, address, service, what, served, answer))) {
      return;
    }
    messages++;
    SimulatedProcess process = to.process();
    S found = process == null ? null : process.service(service);
    if (found == null || isRefused(from.host(), to)) {
      if (process != null || to.isPowered()) {
        LeaseFsException refused =
            new LeaseFsException(ErrorCode.UNREACHABLE, address + ": connection refused");
        back(to, from, what, () -> answer.completeExceptionally(refused));
      }
      return;
    }
    CompletableFuture<T> result;
    try {
      result = served.apply(found);
    } catch (LeaseFsException refused) {
      back(to, from, what, () -> answer.completeExceptionally(refused));
      return;
    }
    var _ =
        result.whenComplete((value, failure) -> {
          if (loop.isEnding()) {
            return;
          }
          if (failure == null) {
            back(to, from, what, () -> answer.complete(value));
          } else {
            LeaseFsException error = wireError(to, what, failure);
            back(to, from, what, () -> answer.completeExceptionally(error));
          }
        });
  }

  /** Converts a failure to what the client receives. An internal or foreign exception is a bug. */
  private LeaseFsException wireError(Host at, String what, Throwable failure) {
    Throwable cause = Causes.unwrap(failure);
    if (cause instanceof LeaseFsException known && known.code() != ErrorCode.INTERNAL) {
      loop.mix(known.code().name().hashCode());
      loop.remember(
          () -> at + " answers " + what + " with " + known.code() + ": " + known.getMessage());
      return new LeaseFsException(
          known.code(), known.reason(), String.valueOf(known.getMessage()), known.hint(), null);
    }
    loop.violated("BUG", at + " answered " + what + " with " + cause);
    return new LeaseFsException(ErrorCode.INTERNAL, String.valueOf(cause));
  }

  private void back(Host from, SimulatedProcess to, String what, Runnable task) {
    loop.pass(from, PausePoint.BEFORE_SEND, "answer", what);
    if (passes(from, to.host()) && !lost()) {
      var _ =
          loop.post(to, delay(from, to.host()), "answer " + what, () -> deliver(from, to, task));
    }
    loop.pass(from, PausePoint.AFTER_SEND, "answer", what);
  }

  private void deliver(Host from, SimulatedProcess to, Runnable task) {
    if (!holds(from, to.host(), () -> ifAlive(to, task))) {
      task.run();
    }
  }

  /** Drops a held message if its process has died since. */
  private static void ifAlive(SimulatedProcess to, Runnable task) {
    if (to.isAlive()) {
      task.run();
    }
  }

  // ---- streams ------------------------------------------------------------------------------

  /** The server's side of a stream, once it has been accepted. */
  public record Accepted<E>(E end, Runnable close) {}

  /** A stream from a process to the server at an address. */
  public final class Line {
    private final SimulatedProcess client;
    private final Host far;
    private final String what;
    private final Direction down;
    private final Direction up;
    private final Consumer<String> clientBroken;
    private @Nullable SimulatedProcess server;
    private @Nullable Runnable serverBroken;
    private boolean ended;

    /** Whether the client side has broken while the server side still receives what was sent. */
    private boolean lingering;

    private Line(SimulatedProcess client, Host far, String what, Consumer<String> clientBroken) {
      this.client = client;
      this.far = far;
      this.what = what;
      this.clientBroken = clientBroken;
      this.down = new Direction(this, client.host(), far);
      this.up = new Direction(this, far, client.host());
    }

    public Host far() {
      return far;
    }

    /** Delays all messages to the server, including new ones, until this much time has passed. */
    public void holdDown(long nanos) {
      down.heldUntil = Math.max(down.heldUntil, loop.now() + nanos);
    }

    public boolean isEnded() {
      return ended;
    }

    public Direction toServer() {
      return down;
    }

    public Direction toClient() {
      return up;
    }

    /** Sends a message without payload from the server to the client. */
    public void up(String message, Runnable task) {
      up.put(message, 0, task);
    }

    /** Closes the client side. The server sees the close after all earlier messages. */
    public void close() {
      down.put(
          "close " + what,
          0,
          () -> {
            done();
            Runnable listener = serverBroken;
            if (listener != null) {
              listener.run();
            }
          });
    }

    /** Closes the client side, and discards what it has not transmitted. */
    public void abort() {
      cut("closed: by this side");
    }

    /** Completes the stream after the server's last message. */
    public void done() {
      lines.remove(this);
      ended = true;
      up.unsent.clear();
      down.unsent.clear();
    }

    /** Breaks the stream. Both sides detect that independently. */
    public void cut(String why) {
      lines.remove(this);
      over(loop.random().nextInt(2_000) * MICRO, false, why);
    }

    /** Breaks the client side, and delivers its messages in flight late. */
    private void breakLate() {
      lines.remove(this);
      over(loop.random().nextInt(2_000) * MICRO, true, "keepalive timed out");
    }

    private void over(long afterNanos, boolean late, String why) {
      if (ended) {
        return;
      }
      ended = true;
      var _ = loop.post(client, afterNanos, "broken " + what, () -> clientBroken.accept(why));
      SimulatedProcess serving = server;
      Runnable listener = serverBroken;
      if (serving != null && listener != null) {
        lingering = late || (lingers && loop.random().nextBoolean());
        long later = lingering ? loop.random().nextInt(4_000) * MILLI : 0;
        down.holdBack(later, late);
        var _ =
            loop.post(
                serving,
                afterNanos + later,
                "broken " + what,
                () -> {
                  lingering = false;
                  down.unsent.clear();
                  listener.run();
                });
      }
      up.unsent.clear();
      if (!lingering) {
        down.unsent.clear();
      }
    }
  }

  /** One direction of a stream. Messages arrive in order or not at all. */
  public final class Direction {
    private record Message(long due, String what, int bytes, Runnable task) {}

    private final Line line;
    private final Host from;
    private final Host to;
    private final List<Message> queue = new ArrayList<>();
    private final SendQueue unsent;
    private @Nullable Runnable readyListener;
    private BooleanSupplier receiverIsReady = () -> true;
    private boolean awaitsReceiver;
    private long last;
    private long stalledSince = -1;
    private long heldUntil;
    private long stallLimitNanos;

    private Direction(Line line, Host from, Host to) {
      this.line = line;
      this.from = from;
      this.to = to;
      this.unsent = new SendQueue(links, from, to, this::notifySender);
    }

    /** Returns whether the send buffer has room. */
    public boolean isReady() {
      return !line.ended && unsent.isReady();
    }

    /** Sets the task that runs in the sender's process when the send buffer has room again. */
    public void onReady(Runnable task) {
      readyListener = task;
    }

    /** Schedules the task of {@link #onReady}. */
    public void notifySender() {
      SimulatedProcess sender = this == line.down ? line.client : line.server;
      if (sender != null && readyListener != null) {
        var _ = loop.post(sender, 0, "ready", readyListener);
      }
    }

    /** Stops delivery whenever the receiver is not ready, until it calls {@link #resume}. */
    public void deliverWhile(BooleanSupplier isReady) {
      receiverIsReady = isReady;
    }

    public void resume() {
      if (awaitsReceiver) {
        awaitsReceiver = false;
        pump(0);
      }
    }

    /** Sends a message with this much payload. The task runs at the receiver. */
    public void put(String what, int bytes, Runnable task) {
      loop.pass(from, PausePoint.BEFORE_SEND, what, "");
      if (line.ended) {
        return;
      }
      Random held = holding;
      if (held != null && what.equals(ANSWER) && held.nextInt(ANSWERS_HELD_ONE_IN) == 0) {
        heldUntil = Math.max(heldUntil, loop.now() + held.nextInt(MAX_HELD_MILLIS) * MILLI);
      }
      unsent.add(what, bytes, () -> transmitted(what, bytes, task));
      if (framesToBreakBehind > 0 && what.equals(FRAME) && line.serverBroken != null) {
        framesToBreakBehind--;
        line.breakLate();
      }
      loop.pass(from, PausePoint.AFTER_SEND, what, "");
    }

    private void transmitted(String what, int bytes, Runnable task) {
      last = Math.max(last + 1, loop.now() + delay(from, to));
      queue.add(new Message(last, what, bytes, task));
      if (queue.size() == 1) {
        pump(last - loop.now());
      }
    }

    /** Delays the messages in flight. */
    void holdBack(long maxNanos, boolean surely) {
      if (maxNanos > 0 && (surely || loop.random().nextBoolean())) {
        heldUntil = loop.now() + (long) (loop.random().nextDouble() * maxNanos);
      }
    }

    private void pump(long delayNanos) {
      // Posted to the host, because the serving process is unknown until the stream arrives.
      loop.post(to, delayNanos, "arrive", this::arrive);
    }

    private void arrive() {
      if ((line.ended && !(line.lingering && to == line.far))
          || queue.isEmpty()
          || holds(from, to, this::arrive)) {
        return;
      }
      if (loop.now() < heldUntil) {
        pump(heldUntil - loop.now());
        return;
      }
      if (!passes(from, to) || falters()) {
        stalled();
        return;
      }
      stalledSince = -1;
      SimulatedProcess receiver = to == line.far ? accepting() : line.client;
      if (receiver == null || !receiver.isAlive()) {
        return;
      }
      // Set first, because the task may pause inside the check and miss a call of resume.
      awaitsReceiver = true;
      if (!receiverIsReady.getAsBoolean() || !awaitsReceiver) {
        return;
      }
      awaitsReceiver = false;
      Message message = queue.removeFirst();
      messages++;
      loop.mix(message.what().hashCode());
      if (!queue.isEmpty()) {
        pump(queue.getFirst().due() - loop.now());
      }
      if (this == line.up && message.bytes() > 0) {
        delivered.merge(new Pair(from, to), (long) message.bytes(), Long::sum);
      }
      unsent.consumed(message.bytes());
      message.task().run();
    }

    /** Returns the server process, or refuses the stream and returns null if none is running. */
    private @Nullable SimulatedProcess accepting() {
      if (line.server != null) {
        return line.server;
      }
      SimulatedProcess here = line.far.process();
      if (here == null) {
        lines.remove(line);
        line.over(
            line.far.isPowered() ? delay(line.far, line.client.host()) : missedNanos(),
            false,
            line.far.isPowered() ? "reset: connection refused" : "no route");
        return null;
      }
      line.server = here;
      return here;
    }

    private void stalled() {
      long now = loop.now();
      if (stalledSince < 0) {
        stalledSince = now;
        stallLimitNanos = missedNanos();
      }
      if (line.ended) {
        pump(20 * MILLI + loop.random().nextInt(180) * MILLI); // still lingering
        return;
      }
      if (now - stalledSince > stallLimitNanos) {
        line.cut("keepalive timed out");
      } else {
        pump(20 * MILLI + loop.random().nextInt(180) * MILLI);
      }
    }
  }

  /** Opens a stream. Its first message binds it to the server process. */
  public <S, E> Stream<E> open(
      SimulatedProcess from,
      ServerAddress address,
      Class<S> service,
      String what,
      Consumer<String> broken,
      Function<Line, Function<S, Accepted<E>>> accept) {
    Host to = host(address);
    Line line = new Line(from, to, what, broken);
    lines.add(line);
    Stream<E> stream = new Stream<>(line);
    Function<S, Accepted<E>> accepts = accept.apply(line);
    line.down.put(
        "open " + what,
        0,
        () -> {
          SimulatedProcess serving = line.server;
          S found = serving == null ? null : serving.service(service);
          if (found == null || isRefused(from.host(), to)) {
            line.cut("reset: connection refused");
            return;
          }
          Accepted<E> accepted = accepts.apply(found);
          stream.end = accepted.end();
          line.serverBroken = accepted.close();
        });
    return stream;
  }

  /** The client side of a stream. Its messages reach the server side in order. */
  public static final class Stream<E> {
    private final Line line;
    private @Nullable E end;

    private Stream(Line line) {
      this.line = line;
    }

    public Line line() {
      return line;
    }

    public void send(String message, Consumer<E> task) {
      send(message, 0, task);
    }

    public void send(String message, int payloadBytes, Consumer<E> task) {
      line.down.put(
          message,
          payloadBytes,
          () -> {
            E open = end;
            if (open != null) {
              task.accept(open);
            }
          });
    }
  }
}
