package io.leasefs.master;

import io.leasefs.master.state.quota.QuotaFill;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Exports the fullest quotas while this master leads. It visits a few quotas in each step, and
 * publishes the result after each round. Every user may read the metrics, so they name a directory
 * only by its id.
 */
final class QuotaMetrics {
  static final int MAX_SERIES = 20;
  static final int QUOTAS_PER_STEP = 500;
  private static final long BEFORE_ROOT = -1;

  private final MultiGauge gauge;
  private final BiFunction<Long, Integer, QuotaFill.Page> pages;
  private List<QuotaFill> fullest = List.of();
  private volatile Map<Tags, Double> ratios = Map.of();
  private long after = BEFORE_ROOT;

  /** {@code pages} returns the given number of quotas after an id. */
  QuotaMetrics(MeterRegistry registry, BiFunction<Long, Integer, QuotaFill.Page> pages) {
    this.pages = pages;
    gauge =
        MultiGauge.builder("leasefs.cluster.quota.used.ratio")
            .description("use of the fullest limits of directories, where 1 is full")
            .register(registry);
  }

  synchronized void step(boolean leading) {
    if (!leading) {
      publish(List.of());
      return;
    }
    QuotaFill.Page page = pages.apply(after, QUOTAS_PER_STEP);
    fullest =
        Stream.concat(fullest.stream(), page.fills().stream())
            .sorted(Comparator.comparingDouble(QuotaFill::ratio).reversed())
            .limit(MAX_SERIES)
            .toList();
    page.next().ifPresentOrElse(next -> after = next, () -> publish(fullest));
  }

  private void publish(List<QuotaFill> fills) {
    Map<Tags, Double> now = new HashMap<>();
    fills.forEach(fill ->
        now.put(
            Tags.of("directory", fill.directory().toString(), "limit", fill.limit()),
            fill.ratio()));
    ratios = now;
    // A series that stays is not registered anew, because a scrape could miss it meanwhile.
    gauge.register(
        now.keySet().stream()
            .<MultiGauge.Row<?>>map(tags ->
                MultiGauge.Row.of(tags, this, own -> own.ratios.getOrDefault(tags, Double.NaN)))
            .toList());
    fullest = List.of();
    after = BEFORE_ROOT;
  }
}
