package io.leasefs.simulator.runtime;

import io.leasefs.common.edge.Scheduler.Cancellable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs events in virtual time. The seed orders events that are due at the same instant. An event is
 * deferred while its host is frozen, and dropped if its process has died.
 */
public final class EventLoop {
  /** The start time of every simulation, in nanoseconds. */
  private static final long BEGINNING = 1_000_000_000;

  /** Events and notes kept for a failure's report. */
  private static final int REPORT_LINES = 60;

  /** A run with more events than this is considered not to terminate. */
  private static final long MAX_STEPS = 1_000_000;

  /** How many cancelled events may stay queued before they are purged. */
  private static final int MAX_CANCELLED = 64;

  private static final long FNV_PRIME = 0x100000001b3L;

  /** The name of the event that resumes a paused task. */
  private static final String RESUME = "goes on";

  /** Which thread of a process runs a task in production. */
  private enum OnThread {
    /** The task's executor already holds back the tasks that must wait for it. */
    OF_ITS_EXECUTOR,
    TIMER,
    NETWORK,
    /** Not a thread of the product: the task never pauses and never waits for a paused task. */
    NONE
  }

  private static OnThread threadOf(String what) {
    return switch (what) {
      case SimulatedProcess.SESSION,
          SimulatedProcess.CORE,
          SimulatedProcess.CONTROL,
          SimulatedProcess.DISK ->
          OnThread.OF_ITS_EXECUTOR;
      case SimulatedProcess.TIMER -> OnThread.TIMER;
      case RESUME, "log", "follow", "learn" -> OnThread.NONE;
      default -> OnThread.NETWORK;
    };
  }

  /** A scheduled task. */
  static final class Event implements Comparable<Event> {
    private final long at;
    private final int tie;
    private final long order;
    private final @Nullable Host host;
    private final @Nullable SimulatedProcess process;
    private final String what;
    private final Runnable task;
    private boolean cancelled;

    private Event(
        long at,
        int tie,
        long order,
        @Nullable Host host,
        @Nullable SimulatedProcess process,
        String what,
        Runnable task) {
      this.at = at;
      this.tie = tie;
      this.order = order;
      this.host = host;
      this.process = process;
      this.what = what;
      this.task = task;
    }

    String what() {
      return what;
    }

    void run() {
      task.run();
    }

    @Override
    public int compareTo(Event other) {
      if (at != other.at) {
        return at < other.at ? -1 : 1;
      }
      return tie != other.tie ? Integer.compare(tie, other.tie) : Long.compare(order, other.order);
    }
  }

  /** A line for the failure report, formatted lazily. */
  private record Note(long at, Supplier<String> text) {
    @Override
    public String toString() {
      return stamp(at) + " " + text.get();
    }
  }

  private final Random random;
  private final @Nullable Consumer<String> trace;
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final ArrayDeque<Note> newest = new ArrayDeque<>();
  private final List<Consumer<Host>> deathListeners = new ArrayList<>();
  private final List<BiConsumer<Host, String>> stepListeners = new ArrayList<>();
  private long now = BEGINNING;
  private long order;
  private long steps;
  private long stepLimit = Long.MAX_VALUE;
  private boolean cut;

  /** An upper bound on the number of cancelled events in the queue. */
  private int cancelled;

  private long digest = 0xcbf29ce484222325L;
  private @Nullable Violation violation;

  /** The task thread that is running, or null if the loop's own thread is. */
  private @Nullable TaskThread current;

  /** The host whose process has died during the running task. */
  private @Nullable Host died;

  /** Strands without a task. */
  private final ArrayDeque<TaskThread> idle = new ArrayDeque<>();

  /** Strands with a paused task, each with the id of the event that resumes it. */
  private final Map<TaskThread, Long> stopped = new LinkedHashMap<>();

  private long resumeIds;

  private final Map<PausePoint, Integer> stops = new EnumMap<>(PausePoint.class);
  private final Coverage coverage = new Coverage();

  /**
   * @param trace receives a line for every event, or null to disable tracing
   */
  public EventLoop(long seed, @Nullable Consumer<String> trace) {
    this.random = new SplitMixRandom(seed);
    this.trace = trace;
  }

  /** Adds a listener for processes that die during a task. */
  public void onDeath(Consumer<Host> listener) {
    deathListeners.add(listener);
  }

  /** Adds a listener that receives the host and name of each completed event. */
  public void onStep(BiConsumer<Host, String> listener) {
    stepListeners.add(listener);
  }

  /** Returns the run's main random source. */
  public Random random() {
    return random;
  }

  /** Returns the true time in nanoseconds, which no simulated process can read. */
  public long now() {
    return now;
  }

  public long steps() {
    return steps;
  }

  public long digest() {
    return digest;
  }

  /** Stops the run after this many events. */
  public void cutAfter(long events) {
    stepLimit = events;
  }

  /** Returns whether the event limit has kept an event from running. */
  public boolean isCut() {
    return cut;
  }

  /** Returns whether the run has ended at the event limit or with a violation. */
  public boolean isOver() {
    return cut || violation != null;
  }

  /** Returns the first violation. Later ones are ignored. */
  public @Nullable Violation violation() {
    return violation;
  }

  /** The newest events and notes, oldest first. */
  public List<String> newest() {
    return newest.stream().map(Note::toString).toList();
  }

  public Coverage coverage() {
    return coverage;
  }

  /** Counts a check of each invariant. Call it only where there is something to judge. */
  public void evaluated(String... invariants) {
    for (String invariant : invariants) {
      coverage.evaluated().merge(invariant, 1L, Long::sum);
    }
  }

  /** Counts a removal of a replica by its reason. */
  public void removed(String reason) {
    coverage.removed().merge(reason, 1L, Long::sum);
  }

  /** Counts an evaluation if the invariant applies, and returns whether it does. */
  public boolean evaluates(String invariant, boolean applies) {
    if (applies) {
      evaluated(invariant);
    }
    return applies;
  }

  /** Counts a use of the exemption if it applies, and returns whether it does. */
  public boolean exempts(Exemption exemption, boolean applies) {
    if (applies) {
      exempted(exemption);
    }
    return applies;
  }

  /** Counts a use of the exemption. */
  public void exempted(Exemption exemption) {
    coverage.exempted().merge(exemption.label(), 1L, Long::sum);
  }

  /** Counts a situation that a regression seed is kept for. */
  public void reached(String situation) {
    coverage.reached().merge(situation, 1L, Long::sum);
  }

  /**
   * Records the run's first violation. A paused task whose process is killed ends with {@link
   * ProcessDied}. A future may catch that and run its failure handlers, which a real process would
   * never do, so their reports are ignored.
   */
  public void violated(String invariant, String message) {
    if (violation == null && !isEnding()) {
      violation = new Violation(invariant, message);
      note("VIOLATION " + invariant + ": " + message);
    }
  }

  /** Adds a line to the trace and the digest. */
  public void note(String line) {
    mix(line.hashCode());
    remember(() -> line);
  }

  /** Adds a lazily formatted line to the trace, but not to the digest. */
  public void remember(Supplier<String> line) {
    Note note = new Note(now, line);
    if (newest.size() == REPORT_LINES) {
      newest.removeFirst();
    }
    newest.addLast(note);
    if (trace != null) {
      trace.accept(note.toString());
    }
  }

  /** Adds a value to the digest. */
  public void mix(long value) {
    digest = (digest ^ value) * FNV_PRIME;
    digest ^= digest >>> 29;
  }

  /** Returns the nanoseconds since the start, the time that {@link #stamp} prints. */
  public long sinceTheBeginning() {
    return now - BEGINNING;
  }

  /** Formats an instant as seconds since the start. */
  static String stamp(long at) {
    return String.format(Locale.ROOT, "%11.6f", (at - BEGINNING) / 1e9);
  }

  /** Schedules an event that belongs to no host. */
  public void post(long delayNanos, String what, Runnable task) {
    var _ = add(delayNanos, random.nextInt(), null, null, what, task);
  }

  /** Schedules an event that belongs to no host and may be cancelled. */
  Cancellable postCancellable(long delayNanos, String what, Runnable task) {
    Event event = add(delayNanos, random.nextInt(), null, null, what, task);
    return () -> cancel(event);
  }

  /** Schedules an event in a process. It is dropped if the process dies. */
  public Cancellable post(SimulatedProcess process, long delayNanos, String what, Runnable task) {
    Event event = add(delayNanos, random.nextInt(), process.host(), process, what, task);
    return () -> cancel(event);
  }

  /** Schedules an event on a host, for whichever process runs there at that time. */
  public void post(Host host, long delayNanos, String what, Runnable task) {
    var _ = add(delayNanos, random.nextInt(), host, null, what, task);
  }

  private Event add(
      long delayNanos,
      int tie,
      @Nullable Host host,
      @Nullable SimulatedProcess process,
      String what,
      Runnable task) {
    Event event = new Event(now + Math.max(0, delayNanos), tie, ++order, host, process, what, task);
    events.add(event);
    return event;
  }

  private void cancel(Event event) {
    if (event.cancelled) {
      return;
    }
    event.cancelled = true;
    cancelled++;
    // Most deadlines are cancelled long before they are due.
    if (cancelled > MAX_CANCELLED && cancelled > events.size() / 2) {
      events.removeIf(each -> each.cancelled);
      cancelled = 0;
    }
  }

  /** Schedules deferred events again, in their original order. */
  void resume(List<Event> deferred) {
    for (Event event : new ArrayList<>(deferred)) {
      if (!event.cancelled) {
        var _ = add(0, Integer.MIN_VALUE, event.host, event.process, event.what, event.task);
      }
    }
    deferred.clear();
  }

  /** Runs the next event. If none is due by the limit, advances to the limit and returns false. */
  public boolean step(long limit) {
    Event event = events.peek();
    if (event == null || event.at > limit) {
      now = Math.max(now, limit);
      return false;
    }
    var _ = events.poll();
    now = Math.max(now, event.at);
    if (event.cancelled || (event.process != null && !event.process.isAlive())) {
      return true;
    }
    Host host = event.host;
    if (host != null && host.isFrozen()) {
      host.defer(event);
      return true;
    }
    if (host != null && !host.stopped().isEmpty() && waitsBehind(event, host)) {
      return true;
    }
    if (steps >= stepLimit) {
      cut = true;
      return false;
    }
    steps++;
    if (steps > MAX_STEPS) {
      violated("I19", "something goes on for ever: " + event.what);
    }
    mix(now);
    mix(event.what.hashCode());
    if (host != null) {
      mix(host.name().hashCode());
    }
    if (trace != null) {
      trace.accept(stamp(now) + " " + (host == null ? "world" : host.name()) + " " + event.what);
    }
    run(event, host);
    return true;
  }

  private void run(Event event, @Nullable Host host) {
    PauseTarget aim = host == null ? null : host.aim();
    if (host != null
        && aim != null
        && aim.isAt(event.what)
        && threadOf(event.what) != OnThread.NONE) {
      TaskThread taskThread = idle.isEmpty() ? new TaskThread(this) : idle.removeLast();
      taskThread.take(event, host);
      goOn(taskThread);
      return;
    }
    Throwable thrown = null;
    try {
      event.task.run();
    } catch (ProcessDied | RuntimeException e) {
      thrown = e;
    }
    conclude(event, host, thrown);
  }

  // ---- paused tasks -------------------------------------------------------------------------

  /**
   * Called when a process passes a pause point. Only a task that runs on a task thread can pause.
   */
  public void pass(Host host, PausePoint point, String what, String more) {
    if (host == died) {
      throw new ProcessDied(host.name());
    }
    TaskThread running = current;
    if (running != null && running.host() == host) {
      running.pass(point, what, more);
    }
  }

  /**
   * Aborts the running task, and ends its process. The process also ends if a future catches the
   * error.
   */
  public void die(Host host) {
    died = host;
    throw new ProcessDied(host.name());
  }

  /** Returns whether the running task was paused, so that it may act on an old decision. */
  public boolean hasBeenStopped() {
    TaskThread running = current;
    return running != null && running.hasBeenStopped();
  }

  /** Returns whether the running task's process has died, so that its actions have no effect. */
  public boolean isEnding() {
    TaskThread running = current;
    return died != null || (running != null && running.isDying());
  }

  /** Records a pause. Called on the task thread, which then blocks. */
  void stopped(TaskThread taskThread, PausePoint point, String where, PauseTarget aim) {
    Host host = taskThread.host();
    note(
        String.format(
            Locale.ROOT,
            "PAUSE INSIDE %s, %s, at %s for %d ms",
            host,
            taskThread.event().what,
            where,
            aim.pauseNanos() / 1_000_000));
    stops.merge(point, 1, Integer::sum);
    host.stopped().add(taskThread);
    stopped.put(taskThread, resumeAfter(taskThread, aim.pauseNanos()));
  }

  /**
   * Schedules the resumption and returns its id. A frozen host may defer the event, so it is
   * superseded by a newer id instead of being cancelled.
   */
  private long resumeAfter(TaskThread taskThread, long nanos) {
    long number = ++resumeIds;
    Host host = taskThread.host();
    var _ =
        add(
            nanos,
            random.nextInt(),
            host,
            host.process(),
            RESUME,
            () -> {
              if (Objects.equals(stopped.get(taskThread), number)) {
                goOn(taskThread);
              }
            });
    return number;
  }

  private void goOn(TaskThread taskThread) {
    Host host = taskThread.host();
    if (stopped.remove(taskThread) != null) {
      remember(() -> host + " goes on with " + taskThread.event().what);
      host.stopped().remove(taskThread);
    }
    current = taskThread;
    taskThread.go();
    current = null;
    if (!taskThread.isDone()) {
      return;
    }
    idle.addLast(taskThread);
    resume(taskThread.behind());
    if (!taskThread.isDying()) {
      conclude(taskThread.event(), host, taskThread.thrown());
    }
  }

  /**
   * Queues the event behind a paused task that uses the same thread, and returns whether it did.
   */
  private static boolean waitsBehind(Event event, Host host) {
    OnThread thread = threadOf(event.what);
    if (thread != OnThread.TIMER && thread != OnThread.NETWORK) {
      return false;
    }
    for (TaskThread taskThread : host.stopped()) {
      if (threadOf(taskThread.event().what) == thread) {
        taskThread.behind().add(event);
        return true;
      }
    }
    return false;
  }

  /** Ends the paused tasks of a host whose process has died. */
  public void abandon(Host host) {
    host.setAim(null);
    for (TaskThread taskThread : List.copyOf(host.stopped())) {
      end(taskThread);
    }
  }

  private void end(TaskThread taskThread) {
    taskThread.die();
    goOn(taskThread);
  }

  /** Resumes all paused tasks. */
  public void goOn() {
    stopped.replaceAll((taskThread, number) -> resumeAfter(taskThread, 0));
  }

  /** Returns the number of pauses at each point. */
  public Map<PausePoint, Integer> stops() {
    return stops;
  }

  /** Ends all paused tasks and releases their threads. */
  public void close() {
    List.copyOf(stopped.keySet()).forEach(this::end);
    idle.forEach(TaskThread::close);
    idle.clear();
  }

  private void conclude(Event event, @Nullable Host host, @Nullable Throwable thrown) {
    Host dead = died;
    died = null;
    if (dead != null) {
      deathListeners.forEach(listener -> listener.accept(dead));
    } else if (thrown == null) {
      if (host != null) {
        for (BiConsumer<Host, String> listener : stepListeners) {
          listener.accept(host, event.what);
        }
      }
    } else if (thrown instanceof Error error) {
      throw error;
    } else {
      StackTraceElement[] frames = thrown.getStackTrace();
      violated(
          "BUG",
          (host == null ? "world" : host.name())
              + " "
              + event.what
              + ": "
              + thrown
              + (frames.length == 0 ? "" : " at " + frames[0]));
    }
  }
}
