package io.leasefs.master;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.FileId;
import io.leasefs.master.state.quota.QuotaFill;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class QuotaMetricsTest {
  private static final int QUOTAS = 2 * QuotaMetrics.QUOTAS_PER_STEP + 1;

  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final QuotaMetrics metrics = new QuotaMetrics(registry, QuotaMetricsTest::page);

  @Test
  void aRoundTakesSeveralStepsAndPublishesOnlyTheFullest() {
    metrics.step(true);
    metrics.step(true);
    assertThat(registry.getMeters()).isEmpty();
    metrics.step(true);
    assertThat(registry.getMeters()).hasSize(QuotaMetrics.MAX_SERIES);
    assertThat(
            registry.get("leasefs.cluster.quota.used.ratio").tag("directory", "0").gauge().value())
        .isEqualTo(1);

    metrics.step(false);
    assertThat(registry.getMeters()).isEmpty();
  }

  /** The root is full, and the others are emptier the higher their ids are. */
  private static QuotaFill.Page page(long after, int count) {
    long last = Math.min(after + count, QUOTAS - 1);
    return new QuotaFill.Page(
        LongStream.rangeClosed(after + 1, last)
            .mapToObj(id -> new QuotaFill(new FileId(id), "bytes", 1.0 / (id + 1)))
            .toList(),
        last == QUOTAS - 1 ? OptionalLong.empty() : OptionalLong.of(last));
  }
}
