package io.leasefs.cli.chunk;

import io.leasefs.cli.output.EventRows;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.lease.EventText;
import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.lease.LeaseHistory.Outage;
import io.leasefs.common.lease.LeaseHistory.Tenure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Draws the {@link LeaseHistory} of one chunk, or of a file's chunks in order. */
final class LeaseTimeline {
  private final List<ChunkHandle> chunks;
  private final List<Tenure> tenures;
  private final List<ClusterEvent> marks = new ArrayList<>();
  private final long fromMillis;
  private final long nowMillis;

  /**
   * Builds the timeline of these chunks.
   *
   * @param chunks in the file's order
   * @param events in order; those of other chunks are ignored
   */
  LeaseTimeline(
      List<ChunkHandle> chunks, List<ClusterEvent> events, long nowMillis, long sinceMillis) {
    this.chunks = chunks;
    this.nowMillis = nowMillis;
    Set<ChunkHandle> wanted = new HashSet<>(chunks);
    Set<ServerId> holders = new HashSet<>();
    LeaseHistory history = new LeaseHistory();
    for (ClusterEvent event : events) {
      if (event.chunk().isPresent() && !wanted.contains(event.chunk().get())) {
        continue;
      }
      history.add(event);
      if (event.kind() == EventKind.LEASE_GRANTED) {
        event.subject().ifPresent(holders::add);
      }
      if (event.wallMillis() >= nowMillis - sinceMillis && concerns(event, holders)) {
        marks.add(event);
      }
    }
    tenures =
        chunks.stream()
            .flatMap(chunk -> history.tenures(chunk).stream())
            .filter(t -> t.endMillis().orElse(nowMillis) >= nowMillis - sinceMillis)
            .toList();
    long first = tenures.stream().mapToLong(Tenure::fromMillis).min().orElse(nowMillis);
    fromMillis = Math.max(first, nowMillis - sinceMillis);
  }

  private static boolean concerns(ClusterEvent event, Set<ServerId> holders) {
    return switch (event.kind()) {
      case SERVER_SILENT, SERVER_REGISTERED, SESSION_ENDED ->
          event.subject().filter(holders::contains).isPresent();
      case MASTER_READY -> !holders.isEmpty();
      default -> event.chunk().isPresent();
    };
  }

  List<Tenure> tenures() {
    return tenures;
  }

  /** The outage between each tenure and the next; 0 if there was none. */
  List<Long> gapsMillis() {
    List<Long> gaps = new ArrayList<>();
    for (int i = 1; i < tenures.size(); i++) {
      gaps.add(
          LeaseHistory.outage(tenures.get(i - 1), tenures.get(i)).map(Outage::millis).orElse(0L));
    }
    return gaps;
  }

  Map<String, Object> json() {
    return Json.object(
        "chunk", chunks.get(chunks.size() - 1).toString(),
        "from", Quantities.instant(fromMillis),
        "to", Quantities.instant(nowMillis),
        "tenures",
            tenures.stream()
                .map(t ->
                    Json.object(
                        "chunk", t.chunk().toString(),
                        "holder", t.holder().name(),
                        "version", t.version(),
                        "from", Quantities.instant(t.fromMillis()),
                        "to", t.endMillis().map(Quantities::instant).orElse(null),
                        "ended", t.how().isEmpty() ? null : t.how(),
                        "lost", t.lostMillis().map(Quantities::instant).orElse(null)))
                .toList(),
        "gapsMillis", gapsMillis(),
        "events", marks.stream().map(EventRows::json).toList());
  }

  String draw(int width) {
    if (tenures.isEmpty()) {
      return (chunks.size() == 1 ? "chunk " + chunks.get(0) : chunks.size() + " chunks")
          + ": the leading master recorded no lease in this period";
    }
    boolean several = tenures.stream().map(Tenure::chunk).distinct().count() > 1;
    int labels =
        Math.max(11, tenures.stream().mapToInt(t -> label(t, several).length()).max().orElse(0));
    String row = "%-" + labels + "s %s%s%s%n";
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            "%s   %s to %s%n",
            several ? "file of " + chunks.size() + " chunks" : "chunk " + tenures.get(0).chunk(),
            Quantities.timeOfDay(fromMillis),
            Quantities.timeOfDay(nowMillis)));
    for (int i = 0; i < tenures.size(); i++) {
      Tenure tenure = tenures.get(i);
      if (i > 0) {
        Tenure before = tenures.get(i - 1);
        Optional<Outage> outage = LeaseHistory.outage(before, tenure);
        if (outage.isPresent()) {
          text.append(
              period(row, "gap", outage.get().fromMillis(), outage.get().toMillis(), width));
        } else if (before.how().equals("RELEASED")) {
          text.append(
              period(row, "free", before.endMillis().orElseThrow(), tenure.fromMillis(), width));
        }
      }
      int from = column(tenure.fromMillis(), width);
      int to =
          Math.max(
              from + 1, column(tenure.lostMillis().or(tenure::endMillis).orElse(nowMillis), width));
      text.append(
          String.format(
              row,
              label(tenure, several),
              " ".repeat(from),
              "┝" + "━".repeat(to - from),
              end(tenure)));
    }
    LeaseHistory.interruptedSince(tenures.getLast())
        .ifPresent(since -> text.append(period(row, "gap so far", since, nowMillis, width)));
    for (ClusterEvent mark : marks) {
      text.append(Quantities.timeOfDay(mark.wallMillis()))
          .append("  ")
          .append(EventText.describe(mark))
          .append('\n');
    }
    return text.toString().stripTrailing();
  }

  private String period(String row, String label, long startMillis, long endMillis, int width) {
    int from = column(startMillis, width);
    return String.format(
        row,
        label,
        " ".repeat(from),
        "░".repeat(Math.max(1, column(endMillis, width) - from)),
        String.format(Locale.ROOT, " %.2fs", Math.max(0, endMillis - startMillis) / 1000.0));
  }

  private static String label(Tenure tenure, boolean several) {
    return (several ? tenure.chunk() + " " : "") + tenure.holder() + " v" + tenure.version();
  }

  private static String end(Tenure tenure) {
    if (tenure.endMillis().isEmpty()) {
      return tenure.lostMillis().isPresent() ? "┥ its primary was lost" : "▶";
    }
    String how = tenure.how().toLowerCase(Locale.ROOT).replace('_', ' ');
    return "┥ " + how + (tenure.lostMillis().isPresent() ? ", its primary was lost" : "");
  }

  private int column(long millis, int width) {
    long span = Math.max(1, nowMillis - fromMillis);
    long at = Math.max(0, Math.min(span, millis - fromMillis));
    return (int) (at * width / span);
  }
}
