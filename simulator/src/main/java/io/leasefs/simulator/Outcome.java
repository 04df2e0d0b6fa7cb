package io.leasefs.simulator;

import io.leasefs.simulator.rules.LeaseRules;
import io.leasefs.simulator.runtime.Coverage;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Violation;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The result of one run.
 *
 * @param seed the seed, which determines the whole run
 * @param digest a hash of all events, equal for the same seed and program
 * @param events how many events ran
 * @param simulatedNanos the elapsed simulated time
 * @param acknowledged records whose append was acknowledged
 * @param unknown records whose outcome the client never learned
 * @param grants leases granted
 * @param tenures chunk versions in which a mutation was acknowledged
 * @param failovers leases that moved from one server to another
 * @param workloads the workloads that ran besides record appends and reads
 * @param masters the number of masters
 * @param elections the number of leader elections among several masters
 * @param handOverNanos the shortest true time from a lease's expiry to the grant of its chunk to
 *     another server; {@link #NONE} if there was none or clock drift exceeded its bound
 * @param earlyHandOverNanos the same for leases that were released or whose holder died
 * @param faultsByKind the number of faults by kind
 * @param struck the kinds of all faults, in order
 * @param stops the number of task pauses at each pause point
 * @param coverage the checks that were evaluated and the exemptions that were used
 * @param histories files whose history was checked for linearizability
 * @param undecided histories whose check exceeded its budget
 * @param unavailable whether the run ended early because a chunk had no healthy replica left
 * @param violation the violated invariant, if any
 * @param newest the last events before a violation
 * @param drawn the sizes, lease terms and kinds of faults drawn from this seed
 */
public record Outcome(
    long seed,
    long digest,
    long events,
    long simulatedNanos,
    long acknowledged,
    long unknown,
    long grants,
    long tenures,
    long failovers,
    List<String> workloads,
    int masters,
    int elections,
    long handOverNanos,
    long earlyHandOverNanos,
    Map<String, Integer> faultsByKind,
    List<String> struck,
    Map<String, Integer> stops,
    Coverage coverage,
    long histories,
    long undecided,
    boolean unavailable,
    Optional<Violation> violation,
    List<String> newest,
    String drawn) {
  /** The value of a handover time when there was no handover. */
  public static final long NONE = LeaseRules.NONE;

  public Outcome {
    workloads = List.copyOf(workloads);
    newest = List.copyOf(newest);
    struck = List.copyOf(struck);
    stops = Collections.unmodifiableMap(new TreeMap<>(stops));
    faultsByKind = Collections.unmodifiableMap(new TreeMap<>(faultsByKind));
  }

  /** The components that only the runs under random faults measure. */
  record Ending(long unknown, long histories, long undecided, boolean unavailable) {
    static final Ending UNMEASURED = new Ending(0, 0, 0, /* unavailable= */ false);
  }

  /** The outcome of a run that chooses its own faults, and has just ended in this world. */
  public static Outcome of(
      long seed,
      SimulatedWorld world,
      List<String> workloads,
      long acknowledged,
      List<String> struck,
      String drawn) {
    Map<String, Integer> counts = new TreeMap<>();
    struck.forEach(fault -> counts.merge(fault, 1, Integer::sum));
    return of(seed, world, workloads, acknowledged, counts, struck, Ending.UNMEASURED, drawn);
  }

  static Outcome of(
      long seed,
      SimulatedWorld world,
      List<String> workloads,
      long acknowledged,
      Map<String, Integer> faultsByKind,
      List<String> struck,
      Ending ending,
      String drawn) {
    EventLoop loop = world.loop();
    LeaseRules leases = world.checks().leases;
    Map<String, Integer> stops = new TreeMap<>();
    loop.stops().forEach((point, count) -> stops.put(point.name(), count));
    return new Outcome(
        seed,
        loop.digest(),
        loop.steps(),
        loop.sinceTheBeginning(),
        acknowledged,
        ending.unknown(),
        leases.grants(),
        world.checks().acknowledgements.tenures(),
        leases.failovers(),
        workloads,
        world.masters().hosts().size(),
        world.masters().elections(),
        leases.handOverNanos(),
        leases.earlyHandOverNanos(),
        faultsByKind,
        struck,
        stops,
        loop.coverage(),
        ending.histories(),
        ending.undecided(),
        ending.unavailable(),
        Optional.ofNullable(loop.violation()),
        loop.violation() == null ? List.of() : loop.newest(),
        drawn);
  }

  /** Returns the total number of faults. */
  public long faults() {
    return faultsByKind.values().stream().mapToLong(Integer::longValue).sum();
  }

  /** Returns whether this invariant was violated. */
  boolean breaks(String invariant) {
    return violation.filter(broken -> broken.invariant().equals(invariant)).isPresent();
  }

  public boolean passed() {
    return violation.isEmpty();
  }
}
