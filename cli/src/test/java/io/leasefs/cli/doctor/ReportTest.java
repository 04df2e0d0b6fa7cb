package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.doctor.Finding.Check;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportTest {
  @Test
  void certificatesAreNotCalledOkWithoutTls() {
    assertThat(new Report(1, 1, 1, true, List.of()).text()).contains("certificates  ok");
    assertThat(new Report(1, 1, 1, false, List.of()).text())
        .contains("certificates  none (TLS is off)", "clocks        ok");
  }

  @Test
  void textStaysShortAndBeginsWithTheErrors() {
    List<Finding> findings = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      findings.add(Check.LIMITS.warning("cs" + i, "different " + i, "wait"));
      findings.add(Check.LIMITS.error("cs" + i, "same", "act"));
    }
    assertThat(new Report(1000, 1000, 0, true, findings).text())
        .hasLineCount(20)
        .containsSubsequence(
            "and 995 more: same", "hint: act", "different", "hint: wait", "and 991 more");
  }

  @Test
  void uncheckedServerFailsOnlyAStrictRun() {
    Report report =
        new Report(2, 1, 2, true, List.of(Check.SERVERS.notChecked("cs1", "old", "upgrade")));
    assertThat(report.passes(false)).isTrue();
    assertThat(report.passes(true)).isFalse();
    assertThat(report.text()).contains("ok on 1 of 2 servers");
  }

  @Test
  void summaryCountsTheChecksThatHadNoServer() {
    List<Finding> findings =
        List.of(
            Check.SERVERS.error("cs1", "unknown", "wait"),
            Check.PORTS.error("m1", "closed", "start it"));
    Report report = new Report(1, 0, 1, true, findings);
    assertThat(report.text()).endsWith("2 errors, 0 warnings, 4 not checked");
    assertThat(report.json(false)).containsEntry("notChecked", 4L);
    assertThat(new Report(2, 1, 1, true, findings).text()).endsWith(" 0 not checked");
  }
}
