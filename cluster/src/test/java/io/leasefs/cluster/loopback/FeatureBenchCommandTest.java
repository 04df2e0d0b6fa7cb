package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class FeatureBenchCommandTest {
  private final Shell shell = new Shell(Map.of("HOME", "/nonexistent"));

  @Test
  @Tag("slow")
  @Timeout(180)
  void rowsDoTheirJobsAndCountTheirCalls() {
    String command =
        "bench features write walk --interfaces cli,s3,java,nio,hadoop --scales 1 --files 2"
            + " --seed 1 --json --hadoop /already-on-the-class-path";

    List<JsonObject> lines =
        shell.run(command.split(" ")).mustBe(0).outLines().stream()
            .map(line -> JsonParser.parseString(line).getAsJsonObject())
            .toList();

    assertThat(lines)
        .filteredOn(line -> line.get("kind").getAsString().equals("row"))
        .allMatch(row -> row.get("masterCalls").getAsLong() > 0)
        .allMatch(row -> row.get("diskSeconds").getAsDouble() > 0)
        .extracting(row -> row.get("job").getAsString() + " " + row.get("interface").getAsString())
        .hasSize(10)
        .doesNotHaveDuplicates();
    assertThat(lines)
        .filteredOn(line -> line.get("kind").getAsString().equals("gap"))
        .extracting(gap -> -gap.get("timesBest").getAsDouble())
        .hasSize(8)
        .isSorted();
  }

  @Test
  void unknownJobIsRefusedWithTheKnownOnes() {
    assertThat(shell.run("bench", "features", "lock", "--interfaces", "s3").mustBe(2).err())
        .contains("no job named 'lock'", "stat-missing");
  }
}
