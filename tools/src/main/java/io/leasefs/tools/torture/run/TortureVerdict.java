package io.leasefs.tools.torture.run;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.tools.evidence.Checks;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.LeaseCheck;
import io.leasefs.tools.evidence.RecordCheck;
import io.leasefs.tools.evidence.Tenure;
import io.leasefs.tools.torture.MixReport;
import io.leasefs.tools.torture.run.HistoryCheck.Unreadable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The result of a torture run, computed from its evidence alone.
 *
 * @param acknowledged the number of acknowledged records
 * @param clientsEnded clients that ended with a failed append and were replaced
 * @param chunks the number of chunks that had a primary
 * @param tenures the number of lease tenures on those chunks
 * @param earlyGrants grants to another server before the previous holder's lease ended or it died
 * @param overlapMillis the longest time for which a chunk had two primaries
 * @param closestMillis the shortest time from a lease's end to the next grant, or -1 if none
 * @param lateRefusals mutations that a primary refused because its lease had expired
 * @param history the check of the readers' observations
 * @param perSecond acknowledged records per second before the first fault
 * @param faults how often each fault was injected
 * @param mix the result of the other workloads
 * @param isVoid whether there was too little activity for the run to prove anything
 * @param failures one line for each failed check
 */
public record TortureVerdict(
    long acknowledged,
    long lost,
    long doubled,
    long outOfOrder,
    long clientsEnded,
    long chunks,
    long tenures,
    long earlyGrants,
    long overlapMillis,
    long closestMillis,
    long lateRefusals,
    HistoryCheck history,
    long perSecond,
    Map<String, Integer> faults,
    MixReport mix,
    List<String> differing,
    boolean isVoid,
    List<String> failures) {
  /** A run with fewer acknowledged records per second before the first fault is void. */
  public static final long LEAST_PER_SECOND = 50;

  /** The search budget for each history window, the same as in the simulator. */
  private static final long HISTORY_STEPS = 100_000;

  private static final long MILLION = 1_000_000;

  /**
   * The input of a verdict.
   *
   * @param broken one line for each step that failed after the faults had ended
   * @param events each server's events, in the order of its file
   */
  record Evidence(
      long perSecond,
      boolean converged,
      List<String> broken,
      HistoryCheck.Story story,
      List<Copy> copies,
      List<ClusterEvent> events,
      List<FaultInjector.Death> deaths,
      Map<String, Integer> faults,
      long clientsEnded,
      MixReport mix) {}

  public TortureVerdict {
    faults = new LinkedHashMap<>(faults);
    differing = List.copyOf(differing);
    failures = List.copyOf(failures);
  }

  /** Returns whether the run is not void and no check failed. */
  public boolean passed() {
    return !isVoid && failures.isEmpty();
  }

  static TortureVerdict of(Evidence evidence) {
    return of(evidence, HISTORY_STEPS);
  }

  /**
   * Computes the verdict.
   *
   * @param steps the search budget for each history window
   */
  static TortureVerdict of(Evidence evidence, long steps) {
    HistoryCheck.Story story = evidence.story();
    List<Acknowledged> acknowledged = story.acknowledged();
    RecordCheck records = RecordCheck.of(readable(story), story.refused(), story.found());
    HistoryCheck history = HistoryCheck.of(story, steps);
    List<String> differing = RecordCheck.differing(evidence.copies());
    long tenures = 0;
    long early = 0;
    long overlap = 0;
    long closest = Long.MAX_VALUE;
    Map<String, List<ClusterEvent>> byChunk = byChunk(evidence.events(), evidence.deaths());
    for (Map.Entry<String, List<ClusterEvent>> chunk : byChunk.entrySet()) {
      List<Tenure> alive = new ArrayList<>();
      for (Tenure tenure : Tenure.of(chunk.getKey(), chunk.getValue())) {
        alive.add(untilDeath(tenure, evidence.deaths()));
      }
      LeaseCheck leases = LeaseCheck.of(alive);
      tenures += leases.tenures();
      early += leases.earlyGrants();
      closest = Math.min(closest, leases.closestNanos());
      overlap = Math.max(overlap, leases.overlapNanos());
      overlap =
          Math.max(overlap, LeaseCheck.crossedAcknowledgements(chunk.getKey(), chunk.getValue()));
    }
    Checks checks = new Checks();
    records.reportTo(checks);
    checks.safety(early == 0, early + " grants came before the old holder's end");
    checks.safety(overlap <= 0, "two primaries for " + overlap / MILLION + " ms");
    checks.safety(differing.isEmpty(), "replicas differ: " + String.join(", ", differing));
    checks.safety(
        records.strange() == 0,
        records.strange() + " records in the files are none that a client can have sent");
    List<String> uncompared = RecordCheck.uncompared(acknowledged, evidence.copies());
    checks.safety(
        uncompared.isEmpty() && !evidence.copies().isEmpty(),
        "fewer than two replicas were compared of " + String.join(", ", uncompared));
    List<String> cut = truncatedEventLogs(evidence.events());
    checks.safety(
        cut.isEmpty(),
        "leases cannot be judged, records of events outgrew their files: "
            + String.join(", ", cut));
    checks.safety(
        evidence.converged(), "not every file could be written and read again when healed");
    evidence.broken().forEach(checks::fail);
    for (Unreadable each : story.unreadable()) {
      long there = acknowledged.stream().filter(record -> isBehind(record, each)).count();
      checks.fail(
          "%s cannot be read from byte %s on, where %s acknowledged records are: %s"
              .formatted(each.file(), each.offset(), there, each.why()));
    }
    history.failures().forEach(checks::fail);
    evidence.mix().failures().forEach(checks::fail);
    evidence
        .faults()
        .forEach((fault, count) -> checks.safety(count != 0, fault + " was never injected"));
    boolean isVoid =
        evidence.perSecond() < LEAST_PER_SECOND
            || evidence.faults().isEmpty()
            || history.reads() == 0;
    return new TortureVerdict(
        acknowledged.size(),
        records.lost(),
        records.doubled(),
        records.outOfOrder(),
        evidence.clientsEnded(),
        byChunk.size(),
        tenures,
        early,
        (overlap + MILLION - 1) / MILLION,
        closest == Long.MAX_VALUE ? -1 : Math.floorDiv(closest, MILLION),
        evidence.events().stream().filter(e -> e.kind() == EventKind.HOLDER_REFUSED_LATE).count(),
        history,
        evidence.perSecond(),
        evidence.faults(),
        evidence.mix(),
        differing,
        isVoid,
        checks.failures().all());
  }

  /**
   * Returns the acknowledged records in readable ranges. Whether the others are lost is unknown.
   */
  private static List<Acknowledged> readable(HistoryCheck.Story story) {
    return story.acknowledged().stream()
        .filter(record -> story.unreadable().stream().noneMatch(each -> isBehind(record, each)))
        .toList();
  }

  private static boolean isBehind(Acknowledged record, Unreadable from) {
    return record.file().equals(from.file()) && record.offset() >= from.offset();
  }

  /** Ends a tenure at its holder's death, even if the lease was still valid. */
  private static Tenure untilDeath(Tenure tenure, List<FaultInjector.Death> deaths) {
    long end = tenure.holderEndNanos();
    for (FaultInjector.Death death : deaths) {
      if (death.server().equals(tenure.holder().name())
          && death.atNanos() >= tenure.grantedNanos()) {
        end = Math.min(end, death.atNanos());
      }
    }
    return new Tenure(tenure.holder(), tenure.version(), tenure.grantedNanos(), end, tenure.held());
  }

  /**
   * Returns the events of each granted chunk in order, with the renewals of its holder at the time.
   * A renewal covers the whole session, and adding it to every chunk would exhaust memory in an
   * hour.
   */
  private static Map<String, List<ClusterEvent>> byChunk(
      List<ClusterEvent> events, List<FaultInjector.Death> deaths) {
    ListMultimap<String, ClusterEvent> byChunk = ArrayListMultimap.create();
    List<ClusterEvent> sorted = new ArrayList<>(events);
    sorted.sort(Comparator.comparingLong(ClusterEvent::monotonicNanos));
    List<FaultInjector.Death> dying = new ArrayList<>(deaths);
    dying.sort(Comparator.comparingLong(FaultInjector.Death::atNanos));
    Held held = new Held();
    int died = 0;
    for (ClusterEvent event : sorted) {
      while (died < dying.size() && dying.get(died).atNanos() <= event.monotonicNanos()) {
        held.died(dying.get(died).server());
        died++;
      }
      if (event.kind() == EventKind.HOLDER_RENEWED) {
        for (String chunk : held.chunksOf(event.recorder().name())) {
          byChunk.put(chunk, event);
        }
      } else if (event.chunk().isPresent()) {
        held.take(event);
        byChunk.put(event.chunk().get().toString(), event);
      }
    }
    return Maps.filterValues(
        Multimaps.asMap(byChunk),
        all -> all.stream().anyMatch(event -> event.kind() == EventKind.LEASE_GRANTED));
  }

  /** The leases that each server holds, according to its own events. */
  private static final class Held {
    private record Lease(String chunk, long version) {}

    private final SetMultimap<String, Lease> byServer = LinkedHashMultimap.create();

    void take(ClusterEvent event) {
      Lease lease = new Lease(event.chunk().orElseThrow().toString(), event.version());
      Set<Lease> leases = byServer.get(event.recorder().name());
      switch (event.kind()) {
        case HOLDER_GRANTED -> leases.add(lease);
        case HOLDER_ENDED -> leases.remove(lease);
        default -> {}
      }
    }

    void died(String server) {
      byServer.removeAll(server);
    }

    Set<String> chunksOf(String server) {
      Set<String> chunks = new LinkedHashSet<>();
      byServer.get(server).forEach(lease -> chunks.add(lease.chunk()));
      return chunks;
    }
  }

  /** Returns the servers whose event log outgrew its file and lost its first events. */
  private static List<String> truncatedEventLogs(List<ClusterEvent> events) {
    Map<String, Long> first = new TreeMap<>();
    events.forEach(event -> first.putIfAbsent(event.recorder().name(), event.number()));
    return first.entrySet().stream()
        .filter(entry -> entry.getValue() != 1)
        .map(entry -> entry.getKey() + " begins at event " + entry.getValue())
        .toList();
  }
}
