package io.leasefs.console;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.GetStatisticsResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** Turns readings of the chunkservers into an hour of throughput and space. Thread-safe. */
final class Samples {
  static final long KEPT_MILLIS = 3_600_000;
  static final int MAX_POINTS = 150;

  /** Counters that are further apart give no rate. */
  private static final long MAX_INTERVAL_MILLIS = 60_000;

  /** A live chunkserver. {@code statistics} is empty if it did not answer . */
  record Reading(
      ServerId server,
      long incarnation,
      long freeBytes,
      long totalBytes,
      Optional<GetStatisticsResponse> statistics) {}

  /**
   * @param lengthBytes of the files in the namespace, without the trash and snapshots
   * @param replicaBytes with the trash and snapshots; a shared chunk counts once per replica
   * @param lengthIncomplete whether open files have more bytes than were counted
   * @param freeBytes on live servers; those with the same file systems count once
   * @param unmeasured live servers that are missing from the throughput
   */
  record Space(
      long lengthBytes,
      long replicaBytes,
      boolean lengthIncomplete,
      long freeBytes,
      long totalBytes,
      int unmeasured) {}

  /** Bytes per second. */
  record Rates(double write, double read, double copy) {}

  record Point(long millis, Space space, Optional<Rates> rates) {}

  private record Counters(long millis, long incarnation, GetStatisticsResponse statistics) {}

  private final ArrayDeque<Point> points = new ArrayDeque<>();
  private Map<ServerId, Counters> previous = Map.of();

  synchronized void add(long now, Usage usage, long replicaBytes, List<Reading> readings) {
    Map<ServerId, Counters> current = new HashMap<>();
    List<Rates> rates = new ArrayList<>();
    for (Reading reading : readings) {
      Optional<Counters> before =
          Optional.ofNullable(previous.get(reading.server()))
              .filter(counters -> counters.incarnation() == reading.incarnation());
      Optional<Counters> after =
          reading.statistics().map(values -> new Counters(now, reading.incarnation(), values));
      after.or(() -> before).ifPresent(counters -> current.put(reading.server(), counters));
      if (before.isPresent() && after.isPresent()) {
        rates(before.get(), after.get()).ifPresent(rates::add);
      }
    }
    previous = current;
    points.removeIf(point -> point.millis() < now - KEPT_MILLIS || point.millis() >= now);
    points.add(new Point(now, space(usage, replicaBytes, readings), sum(rates, 1)));
  }

  synchronized Optional<Point> latest() {
    return Optional.ofNullable(points.peekLast());
  }

  /** Up to about {@link #MAX_POINTS} points of a period, each with the mean rates of its step. */
  synchronized List<Point> since(long now, long periodMillis) {
    Map<Long, List<Point>> steps = new TreeMap<>();
    long step = Math.max(1, periodMillis / MAX_POINTS);
    for (Point point : points) {
      if (point.millis() >= now - periodMillis) {
        steps.computeIfAbsent(point.millis() / step, _ -> new ArrayList<>()).add(point);
      }
    }
    return steps.values().stream().map(Samples::merge).toList();
  }

  private static Point merge(List<Point> step) {
    List<Rates> rates = step.stream().flatMap(point -> point.rates().stream()).toList();
    return new Point(step.getLast().millis(), step.getLast().space(), sum(rates, rates.size()));
  }

  private Space space(Usage usage, long replicaBytes, List<Reading> readings) {
    Set<Set<String>> counted = new HashSet<>();
    long free = 0;
    long total = 0;
    for (Reading reading : readings) {
      Counters known = previous.get(reading.server());
      Set<String> fileSystems =
          known == null ? Set.of() : Set.copyOf(known.statistics().getFileSystemsList());
      if (fileSystems.isEmpty() || counted.add(fileSystems)) {
        free += reading.freeBytes();
        total += reading.totalBytes();
      }
    }
    return new Space(
        usage.lengthBytes(),
        replicaBytes,
        usage.lengthIncomplete(),
        free,
        total,
        (int) readings.stream().filter(reading -> reading.statistics().isEmpty()).count());
  }

  private static Optional<Rates> rates(Counters before, Counters after) {
    long millis = after.millis() - before.millis();
    GetStatisticsResponse from = before.statistics();
    GetStatisticsResponse to = after.statistics();
    if (millis <= 0 || millis > MAX_INTERVAL_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        new Rates(
            Math.max(0, to.getWrittenBytes() - from.getWrittenBytes()) * 1000.0 / millis,
            Math.max(0, to.getReadBytes() - from.getReadBytes()) * 1000.0 / millis,
            Math.max(0, to.getCopiedBytes() - from.getCopiedBytes()) * 1000.0 / millis));
  }

  private static Optional<Rates> sum(List<Rates> rates, int divisor) {
    ToDoubleFunction<ToDoubleFunction<Rates>> total =
        part -> rates.stream().mapToDouble(part).sum() / divisor;
    return rates.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Rates(
                total.applyAsDouble(Rates::write),
                total.applyAsDouble(Rates::read),
                total.applyAsDouble(Rates::copy)));
  }
}
