package io.leasefs.tools.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.json.JsonText;
import io.leasefs.tools.torture.Resource;
import io.leasefs.tools.torture.Trend;
import io.leasefs.tools.torture.TrendReport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TrendOutputTest {
  @Test
  void shortRunShowsItsSamplesAndSaysThatItIsNotJudged() {
    List<Double> medians = List.of(1.0, 2.0, 3.0, 4.5);
    TrendReport report =
        new TrendReport(false, Map.of("s3", Map.of(Resource.HEAP, new Trend(8, medians, 6))));

    assertThat(TrendOutput.text(report).replaceAll(" +", " "))
        .contains("s3 live heap (MiB) 8 1.0 2.0 3.0 4.5 6.0", "too short to judge");
    assertThat(JsonText.line(TrendOutput.json(report)))
        .isEqualTo(
            """
            {"judged":false,"processes":{"s3":{"heapMib":\
            {"samples":8,"medians":[1.0,2.0,3.0,4.5],"peak":6.0}}}}\
            """);
  }
}
