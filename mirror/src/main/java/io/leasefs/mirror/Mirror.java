package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.mirror.tree.TreeComparison;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs one procedure on a mirrored directory. All state is in the logs of the two clusters, so a
 * procedure can be killed at any point and repeated, from any host. No method blocks.
 *
 * <p>The order of two sites says which is the source only when a mirror is new. After that the
 * logged roles decide, so a service needs no change after a switch or a promotion.
 */
public final class Mirror {
  private static final int MAX_PAUSE_FACTOR = 32;

  /** If connecting fails with one of these, only an operator can help. */
  private static final Set<ErrorCode> PERMANENT =
      Set.of(
          ErrorCode.INVALID_ARGUMENT,
          ErrorCode.INVALID_PATH,
          ErrorCode.WRONG_CLUSTER,
          ErrorCode.PERMISSION,
          ErrorCode.NOT_FOUND,
          ErrorCode.ALREADY_EXISTS,
          ErrorCode.NOT_EMPTY,
          ErrorCode.NOT_A_DIRECTORY);

  private final MirrorOptions options;
  private final Consumer<MirrorEvent> events;
  private final Reporter reporter = new Reporter();
  private final LateTickets lateTickets = new LateTickets();
  private final StallPolicy stalls = new StallPolicy();
  private final AtomicLong lockToken = new AtomicLong();

  private volatile boolean stopped;
  private volatile Optional<Attempt> current = Optional.empty();

  /** The latest admission. Reports use it until the next, also after its attempt has failed. */
  private volatile Optional<Direction> admitted = Optional.empty();

  // Only the service's own sequence of steps uses these.
  private boolean connected;
  private int pauseFactor = 1;

  /** The listener is called on the client's threads, and must not block. */
  public Mirror(MirrorOptions options, Consumer<MirrorEvent> events) {
    this.options = options;
    this.events = events;
  }

  /**
   * Runs rounds until {@link #stop}, and retries after failures. Waits while another mirror runs.
   * Fails if the directories cannot be mirrored, or if the mirror is ended or a side is restored.
   */
  public CompletableFuture<Void> run(Site source, Site standby) {
    return Futures.repeat(() ->
            serve(source, standby)
                .thenApply(_ -> false)
                .exceptionallyCompose(failure -> pause(source, Futures.failureOf(failure))))
        .exceptionallyCompose(failure -> stopped ? Futures.done() : failedFuture(failure))
        .whenComplete((_, _) -> stop());
  }

  /** Brings the standby up to the present. Fails with CORRUPT if {@link Gaps} remain. */
  public CompletableFuture<Void> runOnce(Site source, Site standby) {
    return once(source, standby, Pairing.IfNew.PAIR_IF_EMPTY);
  }

  /** Like {@link #runOnce}, but a new standby may have content, which is kept as a snapshot. */
  public CompletableFuture<Void> replace(Site source, Site standby) {
    return once(source, standby, Pairing.IfNew.REPLACE);
  }

  /**
   * Makes {@code to} the source without losing a write, unless it is the source already. Fails with
   * CORRUPT if it has {@link Gaps} that rounds cannot close.
   */
  public CompletableFuture<Void> switchOver(Site from, Site to) {
    Attempt attempt = begin(from);
    Supplier<CompletableFuture<Void>> work =
        () ->
            Pairing.find(from, to, Pairing.IfNew.REFUSE, options.settings())
                .thenCompose(states -> admit(attempt, from, to, states, states.settings()))
                .thenCompose(direction -> switchTo(attempt, direction, to))
                .thenCompose(direction -> roundBack(attempt, direction));
    return MirrorLock.holding(attempt, from, to, MirrorLock.Use.SWITCH, work)
        .whenComplete((_, _) -> stop());
  }

  /**
   * Makes a standby the source as of its last complete round, once the site lease has ended. On a
   * source that an interrupted switch has left frozen, it abandons the switch.
   */
  public CompletableFuture<State> promote(Site standby) {
    return promote(standby, /* force= */ false);
  }

  /** Promotes; with {@code force}, also after a restore or before the site lease is in force. */
  public CompletableFuture<State> promote(Site standby, boolean force) {
    return new Promotion(begin(standby), standby, force).run();
  }

  /** Compares the last complete round on both sides: by checksums, or by reading all data. */
  public CompletableFuture<Verification.Result> verify(
      Site one, Site other, boolean readData, Consumer<TreeComparison.Mismatch> found) {
    return new Verification(begin(one), one, other, readData, found).run();
  }

  /**
   * Replaces the files that the source cannot read with their copies in the standby's last round.
   *
   * @param acceptOlder whether to use a copy that lacks the file's latest changes
   */
  public CompletableFuture<Repair.Result> repair(Site source, Site standby, boolean acceptOlder) {
    return new Repair(begin(source), source, standby, acceptOlder).run();
  }

  /** Fails unless the two directories are the sides of one mirror. It changes nothing. */
  public static CompletableFuture<Void> checkPair(Site one, Site other) {
    return Pairing.find(one, other, Pairing.IfNew.REFUSE, MirrorOptions.DEFAULT.settings())
        .thenAccept(_ -> {});
  }

  /** Says why the standby's root has a narrower mode than the source's, which prevents a switch. */
  public static CompletableFuture<Optional<String>> narrowing(Site source, Site standby) {
    return Ancestors.compare(source, standby).thenCompose(Ancestors::narrowing);
  }

  /** Asks the procedure to end, from any thread. Its future completes when its lock is free. */
  public void stop() {
    stopped = true;
    current.ifPresent(attempt ->
        attempt.abort(new LeaseFsException(ErrorCode.INTERNAL, "the mirror was stopped")));
  }

  private Attempt begin(Site site) {
    Attempt attempt = new Attempt(site.edges(), options, events, lockToken);
    current = Optional.of(attempt);
    if (stopped) {
      stop();
    }
    return attempt;
  }

  private CompletableFuture<Void> serve(Site one, Site other) {
    Attempt attempt = begin(one);
    connected = false;
    // A mirror that was ended under this service stays ended.
    Pairing.IfNew ifNew = admitted.isEmpty() ? Pairing.IfNew.PAIR_IF_EMPTY : Pairing.IfNew.REFUSE;
    Supplier<CompletableFuture<Void>> work =
        () ->
            connect(attempt, one, other, ifNew)
                .thenCompose(rounds -> {
                  connected = true;
                  return rounds.repeat();
                });
    return MirrorLock.holding(attempt, one, other, MirrorLock.Use.SERVICE, work);
  }

  private CompletableFuture<Boolean> pause(Site site, LeaseFsException failure) {
    if (stopped || (!connected && PERMANENT.contains(failure.code()))) {
      return failedFuture(failure);
    }
    // Connecting is cheap, and a returning source should be found soon. A round may be expensive.
    pauseFactor =
        connected && reporter.isFailing() ? Math.min(2 * pauseFactor, MAX_PAUSE_FACTOR) : 1;
    long first = options.retryPause().toNanos();
    long pause = Math.clamp(options.interval().toNanos(), first, first * pauseFactor);
    reporter.failed(failure);
    events.accept(new MirrorEvent.Retrying(failure, pause));
    return begin(site).sleep(pause);
  }

  private CompletableFuture<Void> once(Site one, Site other, Pairing.IfNew ifNew) {
    Attempt attempt = begin(one);
    Supplier<CompletableFuture<Void>> work =
        () ->
            connect(attempt, one, other, ifNew)
                .thenCompose(Rounds::catchUp)
                .thenCompose(gaps -> reportEnd(attempt, gaps));
    return MirrorLock.holding(attempt, one, other, MirrorLock.Use.SINGLE_ROUND, work)
        .whenComplete((_, _) -> stop());
  }

  private CompletableFuture<Rounds> connect(
      Attempt attempt, Site one, Site other, Pairing.IfNew ifNew) {
    return Pairing.find(one, other, ifNew, options.settings())
        .thenCompose(
            states -> admit(attempt, one, other, states, options.settingsAfter(states.settings())))
        .thenCompose(Direction::endUnwantedLease)
        .thenApply(direction -> rounds(attempt, direction));
  }

  /** Both states were read before either admission, so two mirrors cannot both get both sides. */
  private static CompletableFuture<Direction> admit(
      Attempt attempt, Site one, Site other, Pairing.States states, MirrorApi.Settings settings) {
    Pairing.checkNotPromoting(one, states.first());
    Pairing.checkNotPromoting(other, states.second());
    return attempt
        .check()
        .thenCompose(_ -> Side.admit(one, states.first(), settings))
        .thenCompose(first ->
            Side.admit(other, states.second(), settings)
                .thenCompose(second -> Direction.settle(attempt, first, second)));
  }

  private CompletableFuture<Direction> switchTo(Attempt attempt, Direction direction, Site to) {
    if (direction.source().site.equals(to)) {
      attempt.notice(to + " is the source already");
      return completedFuture(direction);
    }
    return new Switchover(attempt, direction, rounds(attempt, direction)).run();
  }

  /** Puts the site lease in force in the new direction. The switch has succeeded in any case. */
  private CompletableFuture<Void> roundBack(Attempt attempt, Direction direction) {
    return rounds(attempt, direction)
        .catchUp()
        .thenCompose(gaps -> reportEnd(attempt, gaps))
        .exceptionallyCompose(failure -> {
          attempt.notice("the first round back failed: " + Futures.failureOf(failure).getMessage());
          return Futures.done();
        });
  }

  /** Fails after the last report if the standby does not protect every file. */
  private CompletableFuture<Void> reportEnd(Attempt attempt, Gaps gaps) {
    Direction last = admitted.orElseThrow();
    return CompletableFuture.allOf(
            reporter.report(last.source(), attempt), reporter.report(last.standby(), attempt))
        .thenRun(() -> gaps.requireNone(last.standby().site));
  }

  /**
   * Also starts the background tasks: one for each request, so that a dead side delays no other.
   */
  private Rounds rounds(Attempt attempt, Direction direction) {
    admitted = Optional.of(direction);
    var watch = new StandbyWatch(attempt, direction.standby(), reporter);
    // The first report must not say that all is well before the standby has been checked.
    var _ =
        watch
            .checkIfDue()
            .thenRun(() -> {
              whileAdmitted(direction, () -> reporter.report(direction.source(), attempt));
              whileAdmitted(direction, () -> reporter.report(direction.standby(), attempt));
              whileAdmitted(direction, watch::checkIfDue);
            });
    whileAdmitted(direction, () -> lateTickets.grantIfMissing(direction.source()));
    return new Rounds(attempt, direction, reporter, lateTickets, stalls);
  }

  private void whileAdmitted(Direction direction, Supplier<CompletableFuture<Void>> task) {
    if (stopped || !admitted.equals(Optional.of(direction))) {
      return;
    }
    Scheduler scheduler = direction.source().site.edges().scheduler();
    Runnable again =
        () -> scheduler.after(options.retryPause().toNanos(), () -> whileAdmitted(direction, task));
    Futures.onDone(task.get(), _ -> again.run(), _ -> again.run());
  }
}
