package io.leasefs.simulator.workload;

import com.google.common.collect.Maps;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Swarm;
import io.leasefs.simulator.workload.ModeledFiles.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Checks I24. The log always has a prefix of each client's changes, with all that are durable. A
 * change that has returned is seen by everyone, or is never applied and reported as lost. While a
 * holder can use a delegation, nobody else holds or changes anything within it. No delegation keeps
 * another client from caching an unchanged directory for long.
 */
public final class DelegationRules implements Checks.LogObserver {
  static final String NAME = "I24";
  static final FilePath ROOT = new FilePath("/delegated");

  /** An entry in the log. Its length is certain unless it is being written. */
  private record Logged(FileStatus status, boolean hasLength) {
    @Override
    public String toString() {
      return "%o %s bytes".formatted(status.mode(), hasLength ? status.lengthBytes() : "?");
    }
  }

  /** A time in which a client has certainly held the exclusive lock. */
  static final class HeldLock {
    private final DelegatingClient owner;
    private final long from;
    private long until = Long.MIN_VALUE;

    private HeldLock(DelegatingClient owner, long from) {
      this.owner = owner;
      this.from = from;
    }
  }

  final List<ModeledFiles> models = new ArrayList<>();
  final List<DelegatingClient> clients = new ArrayList<>();
  private final List<HeldLock> locks = new ArrayList<>();
  private final EventLoop loop;

  /** Whether the assumptions hold under which leases keep answers current. */
  final boolean leasesHold;

  private Map<FilePath, Logged> log = Map.of();
  private boolean restored;

  public DelegationRules(EventLoop loop, Swarm swarm) {
    this.loop = loop;
    // After a suspension, only the client's wall clock shows how much time has passed.
    this.leasesHold =
        swarm.clocksInBound()
            && !loop.exempts(
                Exemption.CLOCKS_SUSPENDED,
                swarm.faults().containsAll(Set.of(Swarm.Fault.WALL_STEP, Swarm.Fault.SUSPEND)));
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    restored |= operation instanceof Operation.MarkRestored;
    if (restored || operation instanceof Operation.Barrier) {
      return;
    }
    Map<FilePath, Logged> before = log;
    log = new TreeMap<>();
    for (FileStatus status : Trees.below(view, ROOT)) {
      log.put(status.path(), new Logged(status, view.isCacheable(status.path())));
    }
    checkExclusive();
    if (!log.equals(before)) {
      models.stream()
          .filter(model -> !loop.exempts(Exemption.I24_AFTER_LOSS, model.unchecked))
          .forEach(model -> follow(model, part(before, model), operation));
    }
  }

  private void follow(ModeledFiles model, Map<FilePath, Logged> before, Operation operation) {
    Map<FilePath, Logged> now = part(log, model);
    if (now.equals(before)) {
      return;
    }
    loop.evaluated(NAME);
    int state = model.find(model.logged, equalTo(now));
    if (state < 0) {
      violated("the log has " + now + ", which is none of " + model.describe(model.logged));
      return;
    }
    model.logged = state;
    if (model.missed != null && isDelegated(operation) && !facts(now).equals(facts(before))) {
      violated(model + " is changed by a batch, but " + model.missed);
    }
    Set<FilePath> paths = new TreeSet<>(now.keySet());
    paths.addAll(before.keySet());
    for (FilePath path : paths) {
      if (!identity(before, path).equals(identity(now, path))) {
        holdersOf(path, model.writer)
            .forEach(holder -> violated(model.writer + " changes " + path + " under " + holder));
      }
    }
  }

  /** Leaves out whether a file is being written: even a refused batch can end a writer's mark. */
  private static Map<FilePath, List<?>> facts(Map<FilePath, Logged> entries) {
    return Maps.transformValues(
        entries,
        entry ->
            List.of(
                entry.status.id(),
                entry.status.mode(),
                entry.status.lengthBytes(),
                entry.status.modifiedMillis(),
                entry.status.details().changedMillis(),
                entry.status.details().contentVersion()));
  }

  /** What a writer that is already open cannot change. */
  private static Optional<String> identity(Map<FilePath, Logged> entries, FilePath path) {
    return Optional.ofNullable(entries.get(path))
        .map(entry -> entry.status.id() + " " + entry.status.mode());
  }

  private static boolean isDelegated(Operation operation) {
    return operation instanceof Operation.WriteFiles write
        && write.batch().changes().stream().anyMatch(Delegating.Changes.class::isInstance);
  }

  private static Map<FilePath, Logged> part(Map<FilePath, Logged> all, ModeledFiles model) {
    Map<FilePath, Logged> part = new TreeMap<>(all);
    part.keySet().removeIf(path -> !model.contains(path));
    return part;
  }

  private static Predicate<Map<FilePath, Entry>> equalTo(Map<FilePath, Logged> logged) {
    return state ->
        state.keySet().equals(logged.keySet())
            && logged.values().stream()
                .allMatch(one -> has(state, one.status.path(), one.status, one.hasLength));
  }

  private static boolean has(
      Map<FilePath, Entry> state, FilePath path, FileStatus status, boolean hasLength) {
    Entry entry = state.get(path);
    return entry != null && entry.matches(status, hasLength);
  }

  void checkExclusive() {
    for (DelegatingClient client : clients) {
      for (FilePath root : client.delegated()) {
        holdersOf(root, client)
            .forEach(other -> violated(client + " and " + other + " hold " + root));
      }
    }
  }

  /** The other clients that can now use a delegation that contains the path. */
  private List<DelegatingClient> holdersOf(FilePath path, DelegatingClient except) {
    return clients.stream()
        .filter(client -> leasesHold && client != except)
        .filter(client -> client.delegated().stream().anyMatch(path::isWithin))
        .toList();
  }

  /** The writer has been told that all its changes are in the cluster. */
  void durable(ModeledFiles model) {
    Map<FilePath, Logged> now = part(log, model);
    if (model.missed != null) {
      violated(model + " has reported no loss, but " + model.missed);
    } else if (!equalTo(now).test(model.latest())) {
      violated(model + " is reported as " + model.latest() + ", but the log has " + now);
    }
    model.durable = model.last();
    model.logged = model.last();
  }

  /**
   * Call before a reader asks for many shared leases on an unchanged path. Returns the check to run
   * afterwards.
   */
  Runnable expectRecall(DelegatingClient reader, FilePath path) {
    List<DelegatingClient> holders = holdersOf(path, reader);
    List<Integer> drops = holders.stream().map(DelegatingClient::drops).toList();
    return () -> {
      for (int i = 0; i < holders.size() && !restored; i++) {
        DelegatingClient holder = holders.get(i);
        if (holder.drops() == drops.get(i) && holdersOf(path, reader).contains(holder)) {
          violated(holder + " keeps " + reader + " from caching " + path);
        }
      }
    };
  }

  /** Call before a client looks at modeled files. */
  Look look(DelegatingClient client, ModeledFiles model, FilePath path) {
    return new Look(client, model, path);
  }

  /** What a look must find, as of its start. */
  final class Look {
    private final DelegatingClient client;
    private final ModeledFiles model;
    private final FilePath path;
    private final int returned;
    private final int durable;
    private final Optional<Logged> logged;
    private final List<DelegatingClient> holders;
    private final List<Integer> drops;
    private final long loanEnd;

    private Look(DelegatingClient client, ModeledFiles model, FilePath path) {
      this.client = client;
      this.model = model;
      this.path = path;
      this.returned = model.returned;
      this.durable = model.durable;
      this.logged = Optional.ofNullable(log.get(path));
      this.holders = holdersOf(path, client);
      this.drops = holders.stream().map(DelegatingClient::drops).toList();
      this.loanEnd =
          holders.stream().mapToLong(one -> one.loanEnd(path)).max().orElse(Long.MIN_VALUE);
    }

    /**
     * The master has accepted a change of the path, for which its holders must have returned it.
     */
    void changed() {
      if (loop.now() < loanEnd) {
        violated(client + " has changed " + path + " while " + holders + " lent names there");
      }
      for (int i = 0; i < holders.size(); i++) {
        DelegatingClient holder = holders.get(i);
        if (holder.drops() == drops.get(i) && holdersOf(path, client).contains(holder)) {
          violated(client + " has changed " + path + " under " + holder);
        }
      }
    }

    /** An entry is looked up by its directory's id, so it counts only if that has not moved. */
    void found(FileStatus parent, Optional<FileStatus> answer) {
      if (!parent.equals(model.directory)
          && model.find(durable, state -> !state.containsKey(path.parent())) >= 0) {
        return;
      }
      check(
          answer,
          state ->
              answer
                  .map(status -> has(state, path, status, hasLength(status)))
                  .orElse(!state.containsKey(path)));
    }

    private static boolean hasLength(FileStatus status) {
      return status.openWriters() == 0 && !status.lengthIncomplete();
    }

    /** A read is not atomic, so it counts only if the file has not changed meanwhile. */
    void read(ByteBuffer content) {
      boolean quiet =
          model.last() == returned
              || (!model.writer.isAlive()
                  && logged.filter(Logged::hasLength).isPresent()
                  && logged.equals(Optional.ofNullable(log.get(path))));
      if (quiet) {
        check(
            content,
            state ->
                Optional.ofNullable(state.get(path)).filter(e -> e.matches(content)).isPresent());
      }
    }

    /** A snapshot of the directory has been taken, for which the log must be up to date. */
    void copied() {
      check("a snapshot", equalTo(part(log, model)));
    }

    private void check(Object answer, Predicate<Map<FilePath, Entry>> explains) {
      if (model.find(returned, explains) >= 0
          || loop.exempts(Exemption.I24_RESTORED, restored)
          || loop.exempts(Exemption.I24_CLOCK_DRIFT, !leasesHold)
          || loop.exempts(Exemption.I24_AFTER_LOSS, model.unchecked)) {
        return;
      }
      model.missed =
          client + " has found " + answer + " for " + path + " in " + model.describe(returned);
      if (model.durable >= returned || model.find(durable, explains) < 0) {
        violated(model.missed);
      }
    }
  }

  /** Call when a lock has been granted. */
  HeldLock locked(DelegatingClient owner) {
    locks.add(new HeldLock(owner, loop.now()));
    return locks.getLast();
  }

  /** Its owner has found the lock valid, in a call that began at this time. */
  void stillHeld(HeldLock lock, long time) {
    lock.until = time;
    for (HeldLock other : locks) {
      if (leasesHold
          && other.owner != lock.owner
          && Math.max(other.from, lock.from) <= Math.min(other.until, lock.until)) {
        violated(lock.owner + " and " + other.owner + " have both held the lock");
      }
    }
  }

  void violated(String message) {
    loop.violated(NAME, message);
  }
}
