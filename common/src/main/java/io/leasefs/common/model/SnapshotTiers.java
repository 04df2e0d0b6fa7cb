package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.DurationText;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A snapshot schedule with one or more tiers, such as hourly for two days and daily for a month.
 * One snapshot serves all tiers that are due, and is kept as long as the longest of them asks.
 *
 * @param tiers ordered by interval. A tier with a longer interval must keep its snapshots longer,
 *     and all tiers together keep at most {@link SnapshotSchedule#MAX_KEPT} snapshots.
 */
public record SnapshotTiers(List<SnapshotSchedule> tiers) {
  /** The maximum number of tiers. */
  public static final int MAX_TIERS = 8;

  public SnapshotTiers {
    if (tiers.isEmpty() || tiers.size() > MAX_TIERS) {
      throw invalid("a snapshot schedule must have 1 to " + MAX_TIERS + " tiers");
    }
    tiers =
        tiers.stream().sorted(Comparator.comparingLong(SnapshotSchedule::intervalMillis)).toList();
    long kept = 0;
    for (int i = 0; i < tiers.size(); i++) {
      SnapshotSchedule tier = tiers.get(i);
      kept += (tier.expiryMillis() + tier.intervalMillis() - 1) / tier.intervalMillis();
      if (i > 0
          && (tier.intervalMillis() == tiers.get(i - 1).intervalMillis()
              || tier.expiryMillis() <= tiers.get(i - 1).expiryMillis())) {
        throw invalid(
            "of the tiers '%s' and '%s', one adds nothing to the other"
                .formatted(describe(tiers.get(i - 1)), describe(tier)),
            "give each tier its own interval, and keep those with longer intervals for longer");
      }
    }
    if (kept > SnapshotSchedule.MAX_KEPT) {
      throw invalid(
          "the tiers keep %d snapshots together, but a schedule keeps at most %d"
              .formatted(kept, SnapshotSchedule.MAX_KEPT),
          "keep the frequent snapshots for a shorter time");
    }
  }

  public static SnapshotTiers of(SnapshotSchedule... tiers) {
    return new SnapshotTiers(List.of(tiers));
  }

  /** How long the snapshots of the longest tier are kept. */
  public long longestExpiryMillis() {
    return tiers.get(tiers.size() - 1).expiryMillis();
  }

  /** Whether some tier takes snapshots at least as often as this one, and keeps them as long. */
  public boolean covers(SnapshotSchedule other) {
    return tiers.stream()
        .anyMatch(tier ->
            tier.intervalMillis() <= other.intervalMillis()
                && tier.expiryMillis() >= other.expiryMillis());
  }

  /** Whether every tier of the other schedule is covered. */
  public boolean covers(SnapshotTiers other) {
    return other.tiers.stream().allMatch(this::covers);
  }

  /**
   * How long a snapshot from this Unix time is kept; 0 if no tier is due then. A tier is due once
   * per multiple of its interval, and also if a wrong clock has dated the previous snapshot far
   * ahead.
   *
   * @param previousMillis the time of the previous snapshot; 0 if there was none
   */
  public long expiryMillisAt(long wallMillis, long previousMillis) {
    long longest = 0;
    for (SnapshotSchedule tier : tiers) {
      long intervals = wallMillis / tier.intervalMillis() - previousMillis / tier.intervalMillis();
      if (previousMillis == 0 || intervals > 0 || intervals < -1) {
        longest = tier.expiryMillis();
      }
    }
    return longest;
  }

  /** For example, {@code every 1h, kept for 2d, and every 1d, kept for 30d}. */
  @Override
  public String toString() {
    return tiers.stream().map(SnapshotTiers::describe).collect(Collectors.joining(", and "));
  }

  private static String describe(SnapshotSchedule tier) {
    return "every %s, kept for %s"
        .formatted(
            DurationText.printMillis(tier.intervalMillis()),
            DurationText.printMillis(tier.expiryMillis()));
  }
}
