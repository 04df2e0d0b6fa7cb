package io.leasefs.tools.demo;

import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.tools.evidence.Checks;
import io.leasefs.tools.evidence.Evidence;
import io.leasefs.tools.evidence.Evidence.Acknowledged;
import io.leasefs.tools.evidence.Evidence.Facts;
import io.leasefs.tools.evidence.Failures;
import io.leasefs.tools.evidence.LeaseCheck;
import io.leasefs.tools.evidence.RecordCheck;
import io.leasefs.tools.evidence.Tenure;
import java.util.List;
import java.util.TreeSet;

/**
 * The result of a demo, computed from its evidence alone.
 *
 * @param acknowledged the number of acknowledged records
 * @param lost acknowledged records that are not in the file
 * @param doubled records that are in the file more than once, or although they were refused
 * @param outOfOrder records that follow a later one of the same client
 * @param overlapMillis the longest time for which the chunk had two primaries
 * @param earlyGrants grants made before the previous holder's lease ended
 * @param gapMillis the longest time around the fault in which the chunk acknowledged nothing, or -1
 *     if it never did again
 * @param appendGapMillis the same for appends that may continue in a new chunk, or -1 if not
 *     measured
 * @param gapLimitMillis the limit on {@code gapMillis}
 * @param appendGapLimitMillis the limit on {@code appendGapMillis}
 * @param lateRefusals mutations that the old primary refused after the fault because its lease had
 *     expired
 * @param differing chunks whose replicas differ
 */
public record Verdict(
    long acknowledged,
    long lost,
    long doubled,
    long outOfOrder,
    long overlapMillis,
    long earlyGrants,
    long gapMillis,
    long appendGapMillis,
    long gapLimitMillis,
    long appendGapLimitMillis,
    long lateRefusals,
    List<String> differing,
    Failures failures) {
  private static final long MILLION = 1_000_000;

  public Verdict {
    differing = List.copyOf(differing);
  }

  public boolean passed() {
    return failures.isEmpty();
  }

  public static Verdict of(Evidence evidence) {
    Facts facts = evidence.facts();
    Bounds bounds = Bounds.of(facts);
    RecordCheck records =
        RecordCheck.of(evidence.acknowledged(), evidence.refused(), evidence.found());
    List<Tenure> tenures = Tenure.of(facts.chunk(), evidence.events());
    LeaseCheck leases = LeaseCheck.of(tenures);
    long overlap =
        Math.max(
            leases.overlapNanos(),
            LeaseCheck.crossedAcknowledgements(facts.chunk(), evidence.events()));

    long gap = gap(evidence.acknowledged(), facts, true);
    long appendGap = gap(evidence.acknowledged(), facts, false);
    List<String> differing = RecordCheck.differing(evidence.copies());

    Checks checks = new Checks();
    records.reportTo(checks);
    checks.safety(overlap <= 0, "two primaries for " + overlap / MILLION + " ms");
    checks.safety(
        leases.earlyGrants() == 0,
        leases.earlyGrants() + " grants came before the old holder's end");
    checks.safety(differing.isEmpty(), "replicas differ: " + String.join(", ", differing));
    checks.safety(!evidence.acknowledged().isEmpty(), "nothing was acknowledged");
    checks.safety(
        records.strange() == 0,
        records.strange() + " records in the file are none that a client can have sent");
    List<String> uncompared = RecordCheck.uncompared(evidence.acknowledged(), evidence.copies());
    checks.safety(
        uncompared.isEmpty(),
        "fewer than two replicas were compared of " + String.join(", ", uncompared));
    checks.safety(
        tenures.stream().anyMatch(t -> t.held() && t.grantedNanos() <= facts.hitAtNanos()),
        "the primary before the hit has no records of its own");
    boolean primaryAsExpected =
        !bounds.newPrimary()
            || tenures.stream().anyMatch(t -> t.held() && t.grantedNanos() > facts.hitAtNanos());
    checks.speed(primaryAsExpected, "the chunk has no second primary in the records");
    checkGap(checks, "the chunk", gap, bounds.gapNanos());
    checkGap(checks, "appends", appendGap, bounds.appendGapNanos());
    return new Verdict(
        evidence.acknowledged().size(),
        records.lost(),
        records.doubled(),
        records.outOfOrder(),
        (overlap + MILLION - 1) / MILLION,
        leases.earlyGrants(),
        gap < 0 ? -1 : gap / MILLION,
        appendGap < 0 ? -1 : appendGap / MILLION,
        bounds.gapNanos() / MILLION,
        bounds.appendGapNanos() / MILLION,
        evidence.events().stream().filter(e -> isLateRefusal(e, facts)).count(),
        differing,
        checks.failures());
  }

  /**
   * Returns the outage that the fault caused, either in the chunk or in the file that may continue
   * in another chunk.
   */
  private static long gap(List<Acknowledged> records, Facts facts, boolean inChunk) {
    TreeSet<Long> times = new TreeSet<>();
    for (Acknowledged record : records) {
      boolean counts =
          inChunk ? record.chunk().equals(facts.chunk()) : record.file().endsWith(Evidence.APPENDS);
      if (counts) {
        times.add(record.atNanos());
      }
    }
    // Requests in flight at the fault may still be answered, so take the longest gap from the last
    // acknowledgement before the fault on.
    Long from = times.floor(facts.hitAtNanos());
    if (from == null) {
      return -1;
    }
    long longest = -1;
    long previous = from;
    for (long time : times.tailSet(from, false)) {
      longest = Math.max(longest, time - previous);
      previous = time;
    }
    return longest;
  }

  private static boolean isLateRefusal(ClusterEvent event, Facts facts) {
    return event.kind() == EventKind.HOLDER_REFUSED_LATE
        && event.recorder().name().equals(facts.victim())
        && event.monotonicNanos() >= facts.hitAtNanos();
  }

  private static void checkGap(Checks checks, String what, long gap, long limit) {
    checks.speed(gap >= 0, what + ": nothing was acknowledged again");
    checks.speed(
        gap <= limit,
        what + ": a gap of " + gap / MILLION + " ms, more than " + limit / MILLION + " ms");
  }
}
