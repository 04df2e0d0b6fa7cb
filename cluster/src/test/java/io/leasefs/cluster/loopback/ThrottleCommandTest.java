package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ThrottleCommandTest {
  @Test
  void showsSetsAndResetsTheRate() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(1)) {
      Shell shell = cluster.shell();
      assertThat(shell.run("throttle", "2MiB/s").mustBe(0).out()).contains("set by an operator");
      shell.run("throttle", "0").mustFail(2, "at least 1KiB");
      shell.run("throttle", "fast").mustFail(2, "fast");
      shell.run("throttle", "1MiB", "--reset").mustFail(2, "either");
      assertThat(shell.run("throttle", "--json").mustBe(0).out()).contains("2097152");
      assertThat(shell.run("throttle", "--reset").mustBe(0).out()).contains("128", "copy.rate");
    }
  }
}
