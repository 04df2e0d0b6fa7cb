package io.leasefs.client.meta;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.peer.WaitTimer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request to the leading master and retries according to {@link ErrorCode.Reaction},
 * until it is answered or times out. A change keeps its {@link RequestId} across attempts, so it
 * takes effect once.
 *
 * <p>Thread-safe; never blocks.
 */
public final class MasterRouter {
  /**
   * After this long without an answer, the request goes to the next master. It must exceed the time
   * for which a master delays an open until the chunk is writable, or no attempt would succeed.
   */
  private static final long ATTEMPT_NANOS = 5_000_000_000L;

  /**
   * The same limit for a request with a wait time, counted from the end of that wait. It is shorter
   * because a writer or reader is stalled meanwhile, and retrying is cheap.
   */
  private static final long LATE_NANOS = 1_500_000_000L;

  /**
   * Pauses stop growing after this many failures if there are several masters, because elections
   * are short. The same holds after an attempt that timed out, which has already waited longer than
   * any pause.
   */
  private static final int SHORT_BACK_OFFS = 4;

  /** With this many requests under way, they may be waiting for each other at the master. */
  private static final int MANY_REQUESTS = RequestIds.WINDOW;

  private static final int MAX_SPARE_IDS = 1024;

  private static final Set<ErrorCode> NO_REPLY =
      Set.of(ErrorCode.TIMED_OUT, ErrorCode.UNREACHABLE, ErrorCode.OUTCOME_UNKNOWN);

  private final KnownMasters known;
  private final ClientStanding standing;
  private final List<ServerAddress> masters;
  private final ClientId client;
  private final ClientEdges edges;
  private final RetryPolicy policy;
  private final long timeoutNanos;
  private final RequestIds ids;
  private final LeaderClock leaderClock;
  private final BlockingQueue<RequestIds> spareIds = new LinkedBlockingQueue<>(MAX_SPARE_IDS);
  private final AtomicInteger underWay = new AtomicInteger();
  private volatile ServerAddress current;
  private volatile boolean closed;
  private volatile boolean everAnswered;

  /** The limit on the requests that begin before any has succeeded. */
  private volatile long firstTimeoutNanos;

  /** When the leading master last answered any request, if only with a refusal. */
  private volatile long heardNanos = Long.MIN_VALUE;

  /** When a master last gave the result of a change, or reported that one makes progress. */
  private volatile long changeAnsweredNanos = Long.MIN_VALUE;

  private volatile @Nullable MasterRouter parent;
  private volatile Patience patience = Patience.UNTIL_THE_LIMIT;
  private volatile Supplier<@Nullable CacheSession> cacheSession = () -> null;
  private volatile Supplier<ClientDescription> description = () -> ClientDescription.UNKNOWN;
  private volatile Runnable leaderFound = () -> {};

  /** Whether no leader has answered yet, or since an attempt last failed to reach one. */
  private volatile boolean seeksLeader = true;

  private @Nullable CompletableFuture<Greeting> greeting;

  /**
   * Creates a router.
   *
   * @param masters at least one; the first is tried first
   * @param timeoutNanos the limit on one request with all its attempts
   */
  public MasterRouter(
      List<ServerAddress> masters,
      ClientId client,
      ClientEdges edges,
      RetryPolicy policy,
      long timeoutNanos) {
    this(
        new KnownMasters(masters),
        new ClientStanding(),
        new RequestIds(client),
        edges,
        policy,
        timeoutNanos);
  }

  private MasterRouter(
      KnownMasters known,
      ClientStanding standing,
      RequestIds ids,
      ClientEdges edges,
      RetryPolicy policy,
      long timeoutNanos) {
    this.known = known;
    this.standing = standing;
    this.masters = known.listed();
    this.client = ids.client();
    this.edges = edges;
    this.policy = policy;
    this.timeoutNanos = timeoutNanos;
    this.firstTimeoutNanos = timeoutNanos;
    this.ids = ids;
    this.leaderClock = new LeaderClock(edges.clock());
    this.current = masters.get(0);
  }

  public LeaderClock leaderClock() {
    return leaderClock;
  }

  /** A router to the same masters under another identity. Closing this one closes it too. */
  public MasterRouter forClient(ClientId other) {
    return child(new RequestIds(other));
  }

  /**
   * Like {@link #forClient}, with an id that is not in use. Ids are reused after {@link #release},
   * because the master remembers each for minutes. They begin like this router's id, so that their
   * writes do not recall its delegations.
   */
  public MasterRouter forSpareClient() {
    RequestIds spare = spareIds.poll();
    return spare != null
        ? child(spare)
        : forClient(new ClientId(client.high(), edges.random().nextLong()));
  }

  /**
   * Closes this router and lets its parent reuse the id. Call it at most once, and only if nothing
   * has been written in the id's current session.
   */
  public void release() {
    close();
    MasterRouter owner = parent;
    // An unanswered change could take effect in the next user's session.
    if (owner != null && ids.isIdle()) {
      boolean unused = owner.spareIds.offer(ids);
    }
  }

  private MasterRouter child(RequestIds other) {
    MasterRouter child = new MasterRouter(known, standing, other, edges, policy, timeoutNanos);
    child.current = current;
    child.patience = patience;
    child.description = description;
    child.everAnswered = everAnswered;
    child.parent = this;
    return child;
  }

  private boolean isClosed() {
    MasterRouter owner = parent;
    return closed || (owner != null && owner.isClosed());
  }

  /** Returns the id by which the masters know this client. */
  public ClientId client() {
    return client;
  }

  /** Returns the limit on one request with all its attempts. */
  public long timeoutNanos() {
    return timeoutNanos;
  }

  /**
   * Shortens the timeout until a request has succeeded, so that a client that waits long in an
   * outage still notices a wrong address soon.
   */
  public void limitFirstContact(Duration limit) {
    firstTimeoutNanos = Math.min(timeoutNanos, TimeUnit.NANOSECONDS.convert(limit));
  }

  /**
   * Returns the cluster's id and defaults, which are cached. Fails if the cluster is too old for
   * this client, and so does every change; see {@link OldClusters}.
   */
  public CompletableFuture<Greeting> greeting() {
    CompletableFuture<Greeting> asked;
    synchronized (this) {
      if (greeting != null && !greeting.isCompletedExceptionally()) {
        return greeting;
      }
      asked = new CompletableFuture<>();
      greeting = asked;
    }
    Futures.pass(currentGreeting().thenApply(OldClusters::refuse), asked);
    return asked;
  }

  /** Asks a master, because the feature level may have risen. It accepts a cluster of any age. */
  public CompletableFuture<Greeting> currentGreeting() {
    // Its time is mostly that of connecting, which must not make an idle client look active.
    return poll("the cluster", 0, this::greet)
        .thenApply(told -> {
          checkCluster(told.clusterId());
          return told;
        });
  }

  /** Refuses any other cluster. By default, the client belongs to the first that answers. */
  public void expectCluster(String id) {
    standing.clusterId.set(id);
  }

  void checkCluster(String named) {
    standing.checkCluster(current, named);
  }

  /**
   * Completes with the reason when this client has been evicted, or has met another cluster. Only a
   * new client can then make changes. Dependent actions must not block.
   */
  public CompletableFuture<LeaseFsException> unusable() {
    return standing.unusable;
  }

  private CompletableFuture<Greeting> greet(MasterApi master) {
    return master.greet(client, edges.locality(), description());
  }

  /** Sets what the greetings say about this client. */
  public void describeAs(Supplier<ClientDescription> current) {
    description = current;
  }

  ClientDescription description() {
    return description.get();
  }

  /** Takes the addresses of the group's present members from its leader. */
  void learn(List<ServerAddress> group) {
    known.learn(group);
  }

  /** Sets who is told of the first answer, and of each that may be from a new leader. */
  void whenLeaderFound(Runnable listener) {
    leaderFound = listener;
  }

  /**
   * Returns where this client is, for a choice among these replicas. The rack of its host comes
   * with the greeting, which is requested only if racks matter, and is not waited for.
   */
  public Locality locality(List<Location> choices) {
    Locality own = edges.locality();
    if (own.hostNames().isEmpty()
        || choices.stream().allMatch(one -> one.rack().equals(choices.get(0).rack()))) {
      return own;
    }
    String rack =
        greeting().handle((told, failure) -> failure == null ? told.clientRack() : "").getNow("");
    return rack.isEmpty() ? own : own.withRack(rack);
  }

  /** Sends a request that is safe to repeat. */
  public <T> CompletableFuture<T> ask(
      String what, Function<MasterApi, CompletableFuture<T>> question) {
    return ask(what, 0, question);
  }

  /**
   * Sends a request that the master may delay.
   *
   * @param waitNanos the longest delay
   */
  public <T> CompletableFuture<T> ask(
      String what, long waitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    return ask(what, waitNanos, new QueueTime(), question);
  }

  /** Like {@link #ask}, and measures how long the request is queued at the master. */
  public <T> CompletableFuture<T> ask(
      String what,
      long waitNanos,
      QueueTime queueTime,
      Function<MasterApi, CompletableFuture<T>> question) {
    return start(question(what, waitNanos, queueTime, question).timed());
  }

  /**
   * Like {@link #ask}, for a renewal or a wait for a lock. Its time does not count as a wait for
   * the master.
   */
  public <T> CompletableFuture<T> poll(
      String what, long waitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    return start(question(what, waitNanos, new QueueTime(), question));
  }

  private <T> Request<T> question(
      String what,
      long waitNanos,
      QueueTime queueTime,
      Function<MasterApi, CompletableFuture<T>> question) {
    return new Request<>(
        what, waitNanos, a -> question.apply(edges.network().master(a)), Set.of(), queueTime);
  }

  private static <T> CompletableFuture<T> start(Request<T> request) {
    request.next();
    return request.result;
  }

  /** Returns what counts this client's work. */
  public ActivityMeter activity() {
    return edges.activity();
  }

  /** Whether this client has so many requests under way that it should send no needless ones. */
  public boolean hasManyRequests() {
    return underWay.get() >= MANY_REQUESTS;
  }

  /**
   * Returns how long to wait between two checks of a stalled chunk. If a thousand writers each
   * checked every second, the master would have no time for the failovers that they wait for. The
   * interval therefore grows with the number of requests under way, up to a quarter of the timeout.
   */
  public long pollNanos(long usualNanos) {
    long stretched = usualNanos * (underWay.get() / MANY_REQUESTS);
    return Math.max(usualNanos, Math.min(stretched, timeoutNanos / 4));
  }

  /** Asks each listed master but the presumed leader once, and returns the timely answers. */
  <T> CompletableFuture<List<T>> askOthers(
      long limitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    ServerAddress leader = current;
    List<CompletableFuture<Optional<T>>> answers =
        masters.stream()
            .filter(master -> !master.equals(leader))
            .map(master -> askOnce(master, limitNanos, question))
            .toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> answers.stream().flatMap(one -> one.join().stream()).toList());
  }

  /** Asks the presumed leader once. The result is empty unless it answers in time. */
  <T> CompletableFuture<Optional<T>> askLeaderOnce(
      long limitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    return askOnce(current, limitNanos, question);
  }

  /** Like {@link #ask}, for a request whose failures must not be reported to the user. */
  <T> CompletableFuture<T> askQuietly(
      String what, Function<MasterApi, CompletableFuture<T>> question) {
    MasterRouter quiet = child(ids);
    quiet.patience = Patience.UNTIL_THE_LIMIT;
    ServerAddress presumed = current;
    return quiet
        .poll(what, 0, question)
        .thenApply(answer -> {
          if (current.equals(presumed)) {
            current = quiet.current;
          }
          return answer;
        });
  }

  private <T> CompletableFuture<Optional<T>> askOnce(
      ServerAddress master, long limitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    CompletableFuture<Optional<T>> answer =
        CompletableFuture.completedFuture(master)
            .thenCompose(address -> question.apply(edges.network().master(address)))
            .handle((value, failure) -> Optional.ofNullable(value));
    Scheduler.Cancellable timer =
        edges.scheduler().after(limitNanos, () -> answer.complete(Optional.empty()));
    return answer.whenComplete((value, failure) -> timer.cancel());
  }

  /** A reply, and the time at which the successful attempt was sent. */
  public record Timed<T>(T reply, SendTime requested) {}

  /** Asks for a lease or its renewal. */
  public <T> CompletableFuture<Timed<T>> askTimed(
      String what, long waitNanos, Function<MasterApi, CompletableFuture<T>> question) {
    return poll(
        what,
        waitNanos,
        master -> {
          SendTime sent = SendTime.now(edges.clock());
          return question.apply(master).thenApply(reply -> new Timed<>(reply, sent));
        });
  }

  /** Sends an administrative request that is safe to repeat. */
  public <T> CompletableFuture<T> askAdmin(
      String what, long waitNanos, Function<AdminApi, CompletableFuture<T>> question) {
    return start(
        new Request<>(
            what,
            waitNanos,
            a -> question.apply(edges.network().admin(a)),
            Set.of(),
            new QueueTime()));
  }

  /** Removes something without a request id, so NOT_FOUND may be due to an earlier attempt. */
  <T> CompletableFuture<T> removeByAdmin(
      String what, Function<AdminApi, CompletableFuture<T>> removal) {
    return start(
        new Request<>(
            what,
            0,
            a -> removal.apply(edges.network().admin(a)),
            Set.of(ErrorCode.BUSY, ErrorCode.NOT_FOUND),
            new QueueTime()));
  }

  /**
   * Sends a change. Retries use the same id, so it takes effect once. The greeting is fetched
   * first, because the id includes its {@code newestForgetting}.
   */
  public <T> CompletableFuture<T> change(
      String what, BiFunction<MasterApi, RequestId, CompletableFuture<T>> change) {
    return change(what, new QueueTime(), change);
  }

  /** Sends a change, and measures how long it waits behind this client's other changes. */
  public <T> CompletableFuture<T> change(
      String what,
      QueueTime queueTime,
      BiFunction<MasterApi, RequestId, CompletableFuture<T>> change) {
    CompletableFuture<T> result = new CompletableFuture<>();
    enqueue(what, /* urgent= */ false, queueTime, change, result, /* greetAnew= */ true);
    return result;
  }

  /**
   * Keeps some request ids for {@link #urgentChange}. The holder of a delegation needs that: the
   * master may hold its oldest change back until the delayed ones have arrived, and other changes
   * could meanwhile use up the ids that may follow it.
   */
  public void reserveIdsForUrgentChanges() {
    ids.reserveForUrgent();
  }

  /** Like {@link #change}, for a step in sending delayed changes. */
  public <T> CompletableFuture<T> urgentChange(
      String what,
      QueueTime queueTime,
      BiFunction<MasterApi, RequestId, CompletableFuture<T>> change) {
    CompletableFuture<T> result = new CompletableFuture<>();
    enqueue(what, /* urgent= */ true, queueTime, change, result, /* greetAnew= */ true);
    return result;
  }

  private <T> void enqueue(
      String what,
      boolean urgent,
      QueueTime queueTime,
      BiFunction<MasterApi, RequestId, CompletableFuture<T>> change,
      CompletableFuture<T> result,
      boolean greetAnew) {
    CompletableFuture<Greeting> greeted = greeting();
    Futures.onDone(
        greeted,
        greeting -> {
          ids.told(greeting.newestForgetting());
          long entered = edges.clock().nanos();
          queueTime.entered(entered, () -> changeAnsweredNanos);
          ids.take(
              urgent,
              id -> {
                queueTime.left();
                if (edges.clock().nanos() - Math.max(entered, heardNanos) < timeoutNanos) {
                  send(what, urgent, queueTime, change, id, result, greetAnew ? greeted : null);
                } else {
                  ids.done(id);
                  result.completeExceptionally(neverSent(what));
                }
              });
        },
        result::completeExceptionally);
  }

  /** The failure of a change that has spent its timeout in the queue while no master answered. */
  private LeaseFsException neverSent(String what) {
    return new LeaseFsException(
        ErrorCode.TIMED_OUT,
        ErrorReason.MASTER_UNANSWERED,
        what
            + ": not sent, because no master answered earlier requests within "
            + DurationText.approximate(timeoutNanos),
        "is a master running? try again, or give another address",
        null);
  }

  /**
   * Sends a change under the given id.
   *
   * @param greeted if not null, and the master may have forgotten this client since that greeting,
   *     the change is retried once after a new greeting. That requires that it was sent only once,
   *     because only then is it certain to have had no effect.
   */
  private <T> void send(
      String what,
      boolean urgent,
      QueueTime queueTime,
      BiFunction<MasterApi, RequestId, CompletableFuture<T>> change,
      RequestId id,
      CompletableFuture<T> result,
      @Nullable CompletableFuture<Greeting> greeted) {
    // An overloaded master answers BUSY without looking for the result of an earlier attempt.
    Request<T> request =
        new Request<>(
            what,
            0,
            a -> change.apply(edges.network().master(a), id),
            Set.of(ErrorCode.BUSY),
            queueTime);
    Futures.onDone(
        request.result,
        answer -> {
          changeAnsweredNanos = edges.clock().nanos();
          ids.done(id);
          result.complete(answer);
        },
        failure -> {
          if (failure.code().reaction() == ErrorCode.Reaction.TELL
              || failure.code().reaction() == ErrorCode.Reaction.TELL_TEMPORARY) {
            changeAnsweredNanos = edges.clock().nanos();
          }
          ids.done(id);
          if (greeted != null
              && request.failures == 1
              && failure.code() == ErrorCode.UNKNOWN_SESSION) {
            forget(greeted);
            enqueue(what, urgent, queueTime, change, result, /* greetAnew= */ false);
          } else {
            result.completeExceptionally(failure.ofRequest(id.toString()));
          }
        });
    request.timed().next();
  }

  /** Whether {@link #writeFiles} may have cache leases to release for this change. */
  public boolean releasesLeases(SmallFiles.Change change) {
    CacheSession cache = cacheSession.get();
    return cache != null && cache.mayRelease(change);
  }

  /** Like {@link #change}, and releases the cache leases that are in the batch's way. */
  public CompletableFuture<SmallFiles.BatchResult> writeFiles(String what, SmallFiles.Batch batch) {
    return change(
        what,
        (master, id) -> {
          CacheSession cache = cacheSession.get();
          return cache == null ? master.writeFiles(id, batch) : cache.writeFiles(master, id, batch);
        });
  }

  void releaseWith(Supplier<@Nullable CacheSession> current) {
    cacheSession = current;
  }

  @SuppressWarnings("ReferenceEquality") // Keeps a newer greeting.
  private synchronized void forget(CompletableFuture<Greeting> old) {
    if (greeting == old) {
      greeting = null;
    }
  }

  private void answeredBy(ServerAddress master) {
    current = master;
    heardFromLeader();
    everAnswered = true;
    patience.answered(master);
  }

  private void heardFromLeader() {
    heardNanos = edges.clock().nanos();
    if (seeksLeader) {
      seeksLeader = false;
      leaderFound.run();
    }
  }

  /** Sets the listener for failed attempts. */
  public void patience(Patience told) {
    patience = told;
  }

  /** Whether no master answered the request within the timeout. */
  public static boolean isUnanswered(LeaseFsException failure) {
    return failure.reason() == ErrorReason.MASTER_UNANSWERED;
  }

  /** Whether too few masters are up to elect a leader. */
  public static boolean isNoQuorum(LeaseFsException failure) {
    return failure.reason() == ErrorReason.NO_QUORUM;
  }

  /** Stops sending. Pending requests fail at their next attempt. */
  public void close() {
    closed = true;
  }

  /**
   * One request and its attempts. Only the latest attempt can fail it, but any can answer it, so
   * that a slow master's work is not wasted.
   */
  private final class Request<T> {
    private final String what;
    private final long waitNanos;
    private final QueueTime queueTime;
    private final Function<ServerAddress, CompletableFuture<T>> attempt;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final AtomicBoolean left = new AtomicBoolean();
    private final long begun = edges.clock().nanos();
    private final long limitNanos = everAnswered ? timeoutNanos : firstTimeoutNanos;
    private long deadline;
    private long attemptBegun;
    private int failures;
    private int refusals;
    private int tlsFailures;

    /** The number of consecutive NOT_LEADER answers. */
    private int followers;

    private ServerAddress target = current;
    private final KnownMasters.Rotation rotation = known.rotationFrom(target);
    private boolean followingHint;

    /** The latest NOT_LEADER answer. */
    private @Nullable LeaseFsException noLeader;

    /** The leader's latest answer that it waits for a chunk, and when that came. */
    private @Nullable LeaseFsException waiting;

    private long waitingNanos;

    /** Refusals that do not rule out that an earlier attempt was applied. Empty for a lookup. */
    private final Set<ErrorCode> inconclusive;

    /** Whether this is a change, and an attempt may have been applied without a reply. */
    private boolean inDoubt;

    private @Nullable WaitTimer waitTimer;

    Request(
        String what,
        long waitNanos,
        Function<ServerAddress, CompletableFuture<T>> attempt,
        Set<ErrorCode> inconclusive,
        QueueTime queueTime) {
      this.queueTime = queueTime;
      this.inconclusive = inconclusive;
      this.what = what;
      this.waitNanos = waitNanos;
      this.attempt = attempt;
      this.deadline = begun + waitNanos + limitNanos;
      underWay.incrementAndGet();
      queueTime.entered(begun + waitNanos, () -> hasManyRequests() ? heardNanos : Long.MIN_VALUE);
    }

    /** Counts the time until the result as a wait for the master. */
    Request<T> timed() {
      waitTimer = edges.activity().master();
      waitTimer.begin();
      return this;
    }

    private void succeed(T value) {
      leave();
      result.complete(value);
    }

    private void end(LeaseFsException failure) {
      leave();
      result.completeExceptionally(failure);
    }

    /** Precedes the result, whose callbacks may use {@link #queueTime} for another request. */
    private void leave() {
      if (!left.getAndSet(true)) {
        queueTime.left();
        underWay.decrementAndGet();
        if (waitTimer != null) {
          waitTimer.end();
        }
      }
    }

    void next() {
      if (result.isDone()) {
        leave(); // The caller may have cancelled it.
        return;
      }
      if (isClosed()) {
        end(closedFailure());
        return;
      }
      LeaseFsException wrong = standing.otherCluster;
      if (wrong != null) {
        // The pause keeps a caller that repeats its request from spinning.
        LeaseFsException failure = inDoubt ? outcomeUnknown(wrong) : wrong;
        edges.scheduler().after(policy.firstPauseNanos(), () -> end(failure));
        return;
      }
      ServerAddress asked = target;
      attemptBegun = edges.clock().nanos();
      long remaining = deadline - attemptBegun;
      CompletableFuture<T> answer;
      try {
        answer = attempt.apply(asked);
      } catch (LeaseFsException refused) {
        failed(asked, refused);
        return;
      } catch (RuntimeException bug) {
        leave();
        throw bug;
      }
      if (!everAnswered && failures == 0) {
        // The first call starts this process's network stack, which is slow on a loaded machine.
        deadline += edges.clock().nanos() - attemptBegun;
      }
      if (answer.isDone() && !answer.isCompletedExceptionally()) {
        answeredBy(asked);
        succeed(answer.join());
        return;
      }
      CompletableFuture<T> bounded = new CompletableFuture<>();
      // A paused master accepts connections, so the others are tried early in the first round.
      boolean brief =
          waitNanos > 0
              || rotation.isGuessing()
              || (masters.size() > 1 && failures < masters.size());
      long patience =
          Math.max(1, Math.min(remaining, brief ? waitNanos + LATE_NANOS : ATTEMPT_NANOS));
      Scheduler.Cancellable timer = limit(bounded, asked, 0, patience);
      Futures.onDone(
          answer,
          value -> {
            if (!bounded.complete(value)) {
              answeredLate(asked, value);
            }
          },
          bounded::completeExceptionally);
      Futures.onDone(
          bounded,
          value -> {
            timer.cancel();
            answeredBy(asked);
            succeed(value);
          },
          failure -> {
            timer.cancel();
            failed(asked, failure);
          });
    }

    /** Fails the attempt after a further wait, unless it is then still queued at the master. */
    private Scheduler.Cancellable limit(
        CompletableFuture<T> answer, ServerAddress asked, long waitedNanos, long moreNanos) {
      long total = waitedNanos + moreNanos;
      Runnable expired =
          () -> {
            if (!answer.isDone() && isQueuedAt(asked, total)) {
              limit(answer, asked, total, LATE_NANOS);
            } else {
              answer.completeExceptionally(
                  new LeaseFsException(
                      ErrorCode.TIMED_OUT, "no answer within " + total / 1_000_000 + " ms"));
            }
          };
      return edges.scheduler().after(moreNanos, expired);
    }

    /**
     * Whether this is one of many requests that wait at a master which still answers, or which is
     * the only one. Sending it again would then only make the queue longer. It is still sent again
     * after half the timeout, in case it was lost.
     */
    private boolean isQueuedAt(ServerAddress asked, long waitedNanos) {
      if (!hasManyRequests() || !asked.equals(current) || isClosed()) {
        return false;
      }
      long now = edges.clock().nanos();
      return (masters.size() == 1 || heardNanos > now - LATE_NANOS)
          && waitedNanos - waitNanos + LATE_NANOS <= limitNanos / 2
          && now + LATE_NANOS <= deadline;
    }

    private void answeredLate(ServerAddress asked, T value) {
      if (!result.isDone() && !isClosed()) {
        answeredBy(asked);
        succeed(value);
      }
    }

    private void failed(ServerAddress asked, LeaseFsException failure) {
      if (result.isDone()) {
        leave();
        return;
      }
      if (failure.reason() == ErrorReason.CLIENT_EVICTED) {
        patience.evicted(failure);
        // The refusal of a session's renewal has another code.
        standing.unusable.complete(
            new LeaseFsException(
                    ErrorCode.FENCED, failure.reason(), String.valueOf(failure.getMessage()))
                .hinting("a restarted program is a new client"));
      }
      failures++;
      inDoubt |= !inconclusive.isEmpty() && NO_REPLY.contains(failure.code());
      if (isClosed()) {
        end(closedFailure());
        return;
      }
      if (failure.code() == ErrorCode.UNREACHABLE
          && failure.getCause() instanceof LeaseFsException tls
          && tls.code() == ErrorCode.PERMISSION) {
        tlsFailures++;
        // A client that has worked before keeps trying, because a certificate may be renewed.
        if (!everAnswered && noLeader == null && tlsFailures >= masters.size()) {
          end(tls.saying(asked + ": " + tls.getMessage()));
          return;
        }
      }
      boolean elsewhere = failure.code().reaction() == ErrorCode.Reaction.RETRY;
      if (!elsewhere || isWaitingAtLeader(failure)) {
        heardFromLeader();
        if (failure.code() != ErrorCode.BUSY) {
          queueTime.left(); // The master has looked at the request, so it no longer waits its turn.
        }
      } else {
        seeksLeader = true;
      }
      if (failure.reason() == ErrorReason.WAITING_FOR_DELEGATION
          || failure.reason() == ErrorReason.WAITING_FOR_COPY) {
        keepWaiting(asked, failure);
        return;
      }
      if (!elsewhere) {
        current = asked;
        refusals++;
      }
      if (failure.code() == ErrorCode.NOT_LEADER) {
        noLeader = failure;
      }
      if (!policy.asksAgain(failure.code(), refusals)) {
        fail(failure);
        return;
      }
      long now = edges.clock().nanos();
      if (failure.reason() == ErrorReason.WAITING_FOR_CHUNK) {
        waiting = failure;
        waitingNanos = now;
      }
      Optional<LeaseFsException> end = patience.after(asked, failure, now - begun, deadline - now);
      if (end.isPresent()) {
        fail(end.get());
        return;
      }
      if (elsewhere) {
        turn(asked, failure);
      }
      boolean retriesSoon = masters.size() > 1 || now - attemptBegun >= LATE_NANOS;
      int backOffs =
          !elsewhere ? refusals : retriesSoon ? Math.min(failures, SHORT_BACK_OFFS) : failures;
      long pause =
          (elsewhere && followingHint) || isWithinARound(failure)
              ? 0
              : policy.pauseNanos(backOffs, edges.random().nextLong());
      if (now + pause >= deadline) {
        fail(givenUp(asked, failure));
      } else if (pause == 0) {
        next();
      } else {
        edges.scheduler().after(pause, this::next);
      }
    }

    /** The leader has reported progress, so the timeout starts again. */
    private void keepWaiting(ServerAddress leader, LeaseFsException answer) {
      long now = edges.clock().nanos();
      current = leader;
      if (!inconclusive.isEmpty()) {
        changeAnsweredNanos = now;
      }
      deadline = now + waitNanos + limitNanos;
      patience
          .after(leader, answer, now - begun, deadline - now)
          .ifPresentOrElse(
              this::fail, () -> edges.scheduler().after(policy.firstPauseNanos(), this::next));
    }

    private void fail(LeaseFsException failure) {
      end(inDoubt && inconclusive.contains(failure.code()) ? outcomeUnknown(failure) : failure);
    }

    private LeaseFsException outcomeUnknown(LeaseFsException failure) {
      return new LeaseFsException(
          ErrorCode.OUTCOME_UNKNOWN,
          what
              + ": may have been applied: an attempt got no reply, and the last failed with: "
              + failure.getMessage(),
          "check before you repeat it",
          failure);
    }

    /** Follows at most one hint in a row, so that wrong hints cannot hide a listed master. */
    private void turn(ServerAddress asked, LeaseFsException failure) {
      Optional<ServerAddress> leader = leaderHint(failure).filter(hint -> !hint.equals(asked));
      followingHint = leader.isPresent() && !followingHint;
      rotation.failed(asked, failure.code() == ErrorCode.NOT_LEADER || isWaitingAtLeader(failure));
      target = followingHint ? leader.orElseThrow() : rotation.next();
      if (current.equals(asked)) {
        current = target;
      }
    }

    /** After NOT_LEADER, there is no pause until every master has been tried. */
    private boolean isWithinARound(LeaseFsException failure) {
      if (failure.code() != ErrorCode.NOT_LEADER) {
        followers = 0; // A pause follows, after which the earlier answers are out of date.
        return false;
      }
      followers++;
      return followers % masters.size() != 0;
    }

    private LeaseFsException closedFailure() {
      LeaseFsException failure = invalid(what + ": the client is closed");
      return inDoubt ? outcomeUnknown(failure) : failure;
    }

    private LeaseFsException givenUp(ServerAddress asked, LeaseFsException failure) {
      if (noLeader != null && isNoQuorum(noLeader)) {
        return new LeaseFsException(
            ErrorCode.UNREACHABLE,
            what + ": " + noLeader.getMessage(),
            "start a majority of the masters; see 'leasefs masters ls';"
                + " if a majority has lost its data, restart all masters with the setting"
                + " 'restore.master: ID', which names a survivor; see docs/operating/backup.md",
            failure);
      }
      if (waiting != null && edges.clock().nanos() - waitingNanos < ATTEMPT_NANOS) {
        return new LeaseFsException(
            ErrorCode.TIMED_OUT,
            what + ": timed out: " + waiting.getMessage(),
            "see 'leasefs why' for what the file waits for",
            waiting);
      }
      ErrorCode code =
          failure.code() == ErrorCode.NOT_LEADER ? ErrorCode.UNREACHABLE : failure.code();
      return new LeaseFsException(
          code,
          ErrorReason.MASTER_UNANSWERED,
          what
              + ": no answer from master "
              + asked
              + " within "
              + DurationText.approximate(limitNanos)
              + " ("
              + failures
              + " attempts; last: "
              + failure.getMessage()
              + ")",
          "is the master running there? try again, or give another address",
          failure);
    }
  }

  /** Whether the leader has answered that the request waits for something else. */
  public static boolean isWaitingAtLeader(LeaseFsException failure) {
    return failure.reason() == ErrorReason.WAITING_FOR_DELEGATION
        || failure.reason() == ErrorReason.WAITING_FOR_COPY
        || failure.reason() == ErrorReason.WAITING_FOR_CHUNK;
  }

  private static Optional<ServerAddress> leaderHint(LeaseFsException failure) {
    String hint = failure.hint();
    try {
      return failure.code() == ErrorCode.NOT_LEADER && hint != null
          ? Optional.of(ServerAddress.parse(hint))
          : Optional.empty();
    } catch (LeaseFsException notAnAddress) {
      return Optional.empty(); // A refusal by Ratis gives only the leader's name.
    }
  }
}
