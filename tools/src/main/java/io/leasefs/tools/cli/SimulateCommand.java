package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.leasefs.cli.VersionCommand;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.simulator.MirrorRun;
import io.leasefs.simulator.Outcome;
import io.leasefs.simulator.Shrinker;
import io.leasefs.simulator.Simulation;
import io.leasefs.simulator.liveness.LivenessRun;
import io.leasefs.simulator.runtime.Coverage;
import io.leasefs.simulator.runtime.ExemptionTally;
import io.leasefs.simulator.runtime.RemovalTally;
import io.leasefs.simulator.runtime.Violation;
import io.leasefs.simulator.storm.StormRun;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs simulate}. */
@Command(
    description = "Run deterministic simulations of a cluster with faults.",
    footer =
        """

        A seed always gives the same run and digest with the same build. With --trace, every
        event is printed and seeds run one at a time.

        Exit 0: every acknowledged record is stored exactly once and no invariant was
        violated. Otherwise the exit code is 10, and the output has the seed, the invariant,
        the last events and a command that replays the shortest failing prefix.
        A range also fails if too many of its seeds were exempted from a check, and
        10,000 or more storm seeds fail if they never reach some reason for a removal.

        Examples:
          leasefs simulate --seeds 1..100
          leasefs simulate --seed 17 --trace    # every event
          leasefs simulate --seeds 1..10000 --failed-only
          leasefs simulate --liveness --seeds 1..100
          leasefs simulate --storm --seeds 1..1000
          leasefs simulate --seed 17 --faults 3 --events 4711    # the beginning of a run
        """)
public final class SimulateCommand extends BaseCommand {
  /** How many failures in a range are reduced to their shortest failing prefix. */
  private static final int MAX_SHORTENED = 3;

  /** How many runs per job may be submitted before the oldest is printed. */
  private static final int AHEAD = 64;

  /** Each run has a whole cluster in memory. */
  private static final int MAX_JOBS = 1_024;

  private static final Pattern RANGE = Pattern.compile("(\\d{1,18})\\.\\.(\\d{1,18})");

  @Option(names = "--seed", paramLabel = "N", description = "Run this seed. Default: 1.")
  private @Nullable Long seed;

  @Option(names = "--seeds", paramLabel = "A..B", description = "Run this range of seeds.")
  private @Nullable String seeds;

  @Option(
      names = "--jobs",
      paramLabel = "N",
      description = "Seeds to run in parallel. Default: one per processor.")
  private int jobs = Runtime.getRuntime().availableProcessors();

  @Option(
      names = "--faults",
      paramLabel = "N",
      description = "No fault after the first N. Default: all that the seed draws.")
  private int faults = Integer.MAX_VALUE;

  @Option(
      names = "--events",
      paramLabel = "N",
      description = "Stop after N events, and check what holds at any time. Default: to the end.")
  private long events = Long.MAX_VALUE;

  @Option(names = "--failed-only", description = "Print only failing seeds.")
  private boolean failedOnly;

  @Option(
      names = "--liveness",
      description = "Heal no fault; check that the cluster recovers and that its status is true.")
  private boolean liveness;

  @Option(
      names = "--mirror",
      description = "Run only a mirror between two clusters, with switches and promotions.")
  private boolean mirror;

  @Option(
      names = "--storm",
      description = "Run many faults on a few stored files; check repair, and excuse no loss.")
  private boolean storm;

  @Override
  protected int run() {
    // The simulated servers' logs are not part of this command's output.
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
    if (seed != null && seeds != null) {
      throw invalid("--seed cannot be combined with --seeds", "use only one of them");
    }
    if (liveness && mirror) {
      throw invalid("--liveness cannot be combined with --mirror", "use only one of them");
    }
    if (storm && (liveness || mirror)) {
      throw invalid(
          "--storm cannot be combined with " + (liveness ? "--liveness" : "--mirror"),
          "use only one of them");
    }
    long first = seed == null ? 1 : seed;
    long last = first;
    if (seeds != null) {
      Matcher range = RANGE.matcher(seeds);
      if (!range.matches()) {
        throw invalid("--seeds '" + seeds + "' is not a range", "write it as --seeds 1..100");
      }
      first = Long.parseLong(range.group(1));
      last = Long.parseLong(range.group(2));
    }
    if (last < first) {
      throw invalid(
          "--seeds " + seeds + " is an empty range",
          "write the smaller number first: --seeds " + last + ".." + first);
    }
    if (jobs < 1) {
      throw invalid("--jobs " + jobs + " is below 1");
    }
    if (jobs > MAX_JOBS) {
      throw invalid(
          "--jobs " + jobs + " is above " + MAX_JOBS,
          "each job holds a whole cluster in memory; one per processor is fastest");
    }
    if (faults < 0 || events < 0) {
      throw invalid("--faults and --events cannot be negative");
    }
    Sum sum = new Sum();
    if (trace() || jobs == 1) {
      for (long left = last - first; left >= 0; left--) {
        take(sum, simulate(last - left));
      }
    } else {
      runInParallel(first, last, sum);
    }
    if (!liveness && !mirror && !storm && !trace() && runsWholeSeeds()) {
      sum.failures.forEach(this::shorten);
    }
    if (last > first) {
      out().event(sum.json(), sum.text());
    }
    return sum.failed == 0
            && sum.isDecided()
            && sum.exemptions.excesses().isEmpty()
            && sum.missedRemovals().isEmpty()
        ? ExitCode.DONE
        : ExitCode.CHECK_FAILED;
  }

  private boolean runsWholeSeeds() {
    return faults == Integer.MAX_VALUE && events == Long.MAX_VALUE;
  }

  private ExemptionTally newTally() {
    if (storm) {
      return ExemptionTally.ofStormRuns();
    }
    if (mirror) {
      return ExemptionTally.ofMirrorRuns();
    }
    return liveness ? ExemptionTally.ofLivenessRuns() : new ExemptionTally();
  }

  /** Runs the seeds in parallel. The output and its order do not depend on the number of jobs. */
  private void runInParallel(long first, long last, Sum sum) {
    try (ExecutorService workers = Executors.newFixedThreadPool(jobs)) {
      ArrayDeque<Future<Outcome>> running = new ArrayDeque<>();
      long next = first;
      long left = last - first + 1;
      while (left > 0 || !running.isEmpty()) {
        while (left > 0 && running.size() < AHEAD * jobs) {
          long each = next++;
          left--;
          running.addLast(workers.submit(() -> simulate(each)));
        }
        take(sum, running.removeFirst().get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "interrupted");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  private Outcome simulate(long each) {
    Consumer<String> lines = trace() ? this::traced : null;
    if (mirror) {
      return MirrorRun.run(each, lines, faults, events);
    }
    if (storm) {
      return StormRun.run(each, lines, faults, events);
    }
    return liveness
        ? LivenessRun.run(each, lines, faults, events)
        : Simulation.run(each, lines, faults, events);
  }

  private void traced(String line) {
    if (out().isJson()) {
      out().event(Json.object("trace", line), line);
    } else {
      out().line(line);
    }
  }

  private void take(Sum sum, Outcome outcome) {
    sum.add(outcome);
    if (!failedOnly || !outcome.passed()) {
      print(outcome);
    }
  }

  /**
   * Prints a failing seed's shortest failing prefix, and a run with fewer faults if there is one.
   */
  private void shorten(Outcome whole) {
    Outcome prefix = Shrinker.shortest(whole);
    Optional<Outcome> simpler = Shrinker.simpler(prefix);
    out()
        .event(
            Json.object(
                "seed", whole.seed(),
                "commit", VersionCommand.commit(),
                "events", prefix.events(),
                "struck", prefix.struck(),
                "invariant", prefix.violation().map(Violation::invariant).orElse(null),
                "message", prefix.violation().map(Violation::message).orElse(null),
                "replay", replay(prefix, false),
                "simplerReplay", simpler.map(run -> replay(run, true)).orElse(null)),
            String.format(
                    "seed %d, commit %s: the smallest prefix that fails is its first %d events:"
                        + " %s%n  faults so far:%s%n  replay: %s",
                    whole.seed(),
                    VersionCommand.commit(),
                    prefix.events(),
                    prefix.violation().map(Object::toString).orElse(""),
                    struck(prefix),
                    replay(prefix, false))
                + simpler.map(SimulateCommand::describeSimpler).orElse(""));
  }

  private static String describeSimpler(Outcome simpler) {
    return String.format(
        "%n  another run of this seed breaks the same invariant with its first %d faults only:%s%n"
            + "  %s%n  replay: %s",
        simpler.struck().size(),
        struck(simpler),
        simpler.violation().map(Object::toString).orElse(""),
        replay(simpler, true));
  }

  private static String struck(Outcome outcome) {
    return outcome.struck().isEmpty() ? " none" : " " + String.join(" ", outcome.struck());
  }

  private static String replay(Outcome outcome, boolean fewerFaults) {
    return "leasefs simulate --seed "
        + outcome.seed()
        + (fewerFaults ? " --faults " + outcome.struck().size() : "")
        + " --events "
        + outcome.events();
  }

  private void print(Outcome outcome) {
    String line =
        String.format(
            Locale.ROOT,
            "seed %d %s digest %016x events %d simulated %.1fs acknowledged %d faults %d grants %d",
            outcome.seed(),
            !outcome.passed() ? "FAIL" : events == Long.MAX_VALUE ? "PASS" : "PASS so far:",
            outcome.digest(),
            outcome.events(),
            outcome.simulatedNanos() / 1e9,
            outcome.acknowledged(),
            outcome.faults(),
            outcome.grants());
    if (outcome.masters() > 1) {
      line +=
          String.format(
              Locale.ROOT, " masters %d elections %d", outcome.masters(), outcome.elections());
    }
    StringBuilder text = new StringBuilder(line);
    outcome
        .violation()
        .ifPresent(violation -> {
          text.append(String.format("%n  drawn: %s%n  last events:", outcome.drawn()));
          outcome.newest().forEach(event -> text.append(System.lineSeparator()).append(event));
          text.append(String.format("%nseed %d breaks %s", outcome.seed(), violation));
        });
    out()
        .event(
            Json.object(
                "seed",
                outcome.seed(),
                "passed",
                outcome.passed(),
                "digest",
                String.format("%016x", outcome.digest()),
                "events",
                outcome.events(),
                "simulatedMillis",
                outcome.simulatedNanos() / 1_000_000,
                "acknowledged",
                outcome.acknowledged(),
                "unknown",
                outcome.unknown(),
                "grants",
                outcome.grants(),
                "tenures",
                outcome.tenures(),
                "failovers",
                outcome.failovers(),
                "handOverNanos",
                outcome.handOverNanos() == Outcome.NONE ? null : outcome.handOverNanos(),
                "earlyHandOverNanos",
                outcome.earlyHandOverNanos() == Outcome.NONE ? null : outcome.earlyHandOverNanos(),
                "histories",
                outcome.histories(),
                "unavailable",
                outcome.unavailable(),
                "workloads",
                outcome.workloads(),
                "faults",
                outcome.faultsByKind(),
                "stoppedInside",
                outcome.stops(),
                "evaluated",
                outcome.coverage().evaluated(),
                "exempted",
                outcome.coverage().exempted(),
                "removed",
                outcome.coverage().removed(),
                "invariant",
                outcome.violation().map(Violation::invariant).orElse(null),
                "message",
                outcome.violation().map(Violation::message).orElse(null)),
            text.toString());
    out().flush();
  }

  /** The totals of all runs. */
  private final class Sum {
    private long runs;
    private long failed;
    private long events;
    private long acknowledged;
    private long grants;
    private long failovers;
    private long handOverNanos = Outcome.NONE;
    private long earlyHandOverNanos = Outcome.NONE;

    /** The first few failures. */
    private final List<Outcome> failures = new ArrayList<>();

    private long histories;
    private long undecided;
    private long unavailable;
    private final Map<String, Integer> workloads = new TreeMap<>();
    private final Map<String, Integer> faults = new TreeMap<>();
    private final Map<String, Integer> stops = new TreeMap<>();
    private final Coverage coverage = new Coverage();
    private final ExemptionTally exemptions = newTally();
    private final RemovalTally removals = new RemovalTally();
    private long digest;

    void add(Outcome outcome) {
      runs++;
      if (!outcome.passed()) {
        failed++;
        if (failures.size() < MAX_SHORTENED) {
          failures.add(outcome);
        }
      }
      handOverNanos = Math.min(handOverNanos, outcome.handOverNanos());
      earlyHandOverNanos = Math.min(earlyHandOverNanos, outcome.earlyHandOverNanos());
      events += outcome.events();
      acknowledged += outcome.acknowledged();
      grants += outcome.grants();
      failovers += outcome.failovers();
      histories += outcome.histories();
      undecided += outcome.undecided();
      unavailable += outcome.unavailable() ? 1 : 0;
      outcome.workloads().forEach(name -> workloads.merge(name, 1, Integer::sum));
      outcome.faultsByKind().forEach((kind, count) -> faults.merge(kind, count, Integer::sum));
      outcome.stops().forEach((point, count) -> stops.merge(point, count, Integer::sum));
      coverage.add(outcome.coverage());
      exemptions.add(outcome.coverage());
      removals.add(outcome.coverage());
      digest = 31 * digest + outcome.digest();
    }

    /** Only whole storm runs aim at every reason. */
    List<String> missedRemovals() {
      return storm && runsWholeSeeds() ? removals.missed() : List.of();
    }

    /** Returns whether at most 1% of the histories are undecided. */
    boolean isDecided() {
      return undecided * 100 <= histories;
    }

    Map<String, Object> json() {
      return Json.object(
          "runs",
          runs,
          "failed",
          failed,
          "events",
          events,
          "acknowledged",
          acknowledged,
          "grants",
          grants,
          "failovers",
          failovers,
          "handOverNanos",
          handOverNanos == Outcome.NONE ? null : handOverNanos,
          "earlyHandOverNanos",
          earlyHandOverNanos == Outcome.NONE ? null : earlyHandOverNanos,
          "histories",
          histories,
          "historiesUndecided",
          undecided,
          "unavailable",
          unavailable,
          "workloads",
          workloads,
          "faults",
          faults,
          "stoppedInside",
          stops,
          "evaluated",
          coverage.evaluated(),
          "exempted",
          coverage.exempted(),
          "exemptedRuns",
          exemptions.runsUsing(),
          "exemptionsBeyondLimit",
          exemptions.excesses(),
          "removalRuns",
          removals.runsReaching(),
          "removalsNeverReached",
          missedRemovals(),
          "digest",
          String.format("%016x", digest));
    }

    private static String gap(long nanos) {
      return nanos == Outcome.NONE ? "none" : String.format(Locale.ROOT, "%.6f s", nanos / 1e9);
    }

    private static String counts(Map<String, ? extends Number> counts) {
      StringBuilder text = new StringBuilder();
      counts.forEach((name, count) -> text.append(' ').append(name).append('=').append(count));
      return counts.isEmpty() ? " none" : text.toString();
    }

    String text() {
      return String.format(
          "%d schedules, %d failed; events %d acknowledged %d grants %d failovers %d digest %016x"
              + "%nsmallest hand-over gap: %s after a lease ran out, %s after one ended earlier"
              + "%nhistories checked for linearizability: %d, undecided within the budget: %d"
              + "%nschedules that left a chunk without a healthy replica,"
              + " checked for safety only: %d"
              + "%nschedules by workload:%s%nfaults:%s%ntasks paused:%s"
              + "%ninvariants evaluated:%s%nexemptions used:%s"
              + "%nschedules by exemption:%s%nschedules by reason for a removal:%s%s",
          runs,
          failed,
          events,
          acknowledged,
          grants,
          failovers,
          digest,
          gap(handOverNanos),
          gap(earlyHandOverNanos),
          histories,
          undecided,
          unavailable,
          counts(workloads),
          counts(faults),
          counts(stops),
          counts(coverage.evaluated()),
          counts(coverage.exempted()),
          counts(exemptions.runsUsing()),
          counts(removals.runsReaching()),
          Stream.concat(
                  exemptions.excesses().stream(),
                  missedRemovals().stream()
                      .map(reason -> "no schedule removed a replica for the reason " + reason))
              .map(failure -> String.format("%nFAIL: %s", failure))
              .collect(Collectors.joining()));
    }
  }
}
