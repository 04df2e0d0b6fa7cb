package io.leasefs.cli.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.clients.ActivityTables.Table;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Load;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.model.FilePath;
import java.io.ByteArrayOutputStream;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ActivityTablesTest {
  private static final Load LOAD = new Load(20, 0, 3 << 20, 5e6);
  private static final Load REQUESTS = new Load(1.5, 0, 0, 3e6);
  private static final FilePath DIRECTORY = new FilePath("/a\033[2Jb");

  private final Activity.Sample sample =
      new Activity.Sample(
          2,
          1,
          LOAD.plus(REQUESTS),
          List.of(
              row(1, Optional.of(new Activity.Reported(LOAD, LOAD, Optional.of(DIRECTORY)))),
              row(2, Optional.empty())),
          List.of(new Activity.UserRow("", "carol", 2, LOAD)),
          List.of(new Activity.DirectoryRow(DIRECTORY, LOAD)),
          List.of(new Activity.AccessKeyRow("", "", LOAD)),
          Optional.empty());

  @Test
  void reportedAndUnknownFiguresAreMarkedAndNamesStayText() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    new ActivityTables(new Output(text, OutputFormat.TABLE, false), sample)
        .printAll(EnumSet.allOf(Table.class));

    assertThat(text.toString(UTF_8).replaceAll(" +", " "))
        .doesNotContain("\033")
        .contains(
            "2 active clients: 22 operations/s, 0 B/s read, 3.0 MiB/s written",
            "CLIENT OPS/S* READ/S* WRITE/S* LATENCY* REQ/S USER HOST* PROGRAM* DIRECTORY*",
            "0000000000000001 20 0 B 3.0 MiB 250us 1.5 alice - - /a",
            "0000000000000002 ? ? ? ? 1.5 alice - - ?",
            "carol* 20",
            "(anonymous) 20",
            "? Unknown: no report from 1 client");
  }

  @Test
  void aNarrowWindowKeepsTheProgramAndTheEndOfTheDirectory() {
    var said =
        new ClientDescription("worker-17.example", 1, "ann", "leasefs mount", "/mnt/a", "0.7.0", 0);
    ClientKey key = new ClientKey(0x1cda0e417f593aaeL);
    var status = new Clients.Status(key, Clients.State.ACTIVE, said, "", "", "", 0, 0, 0, 0, 0, 0);
    FilePath deep = new FilePath("/data" + "/level".repeat(20) + "/train");
    var row =
        new Activity.ClientRow(
            key,
            "",
            Optional.of(status),
            REQUESTS,
            Optional.of(new Activity.Reported(LOAD, LOAD, Optional.of(deep))));
    var busy =
        new Activity.Sample(
            1,
            1,
            LOAD,
            List.of(row),
            List.of(),
            List.of(new Activity.DirectoryRow(deep, LOAD)),
            List.of(),
            Optional.empty());
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    new ActivityTables(new Output(text, OutputFormat.TABLE, false), busy, 79)
        .printAll(EnumSet.allOf(Table.class));

    assertThat(text.toString(UTF_8).lines())
        .allMatch(line -> line.length() <= 79)
        .anyMatch(line -> line.matches("1cda0e41 .* 3.0 MiB .* mount /mnt/a  /data.*l/train"));
  }

  @Test
  void jsonLeavesOutWhatIsUnknown() {
    assertThat(JsonText.line(ActivityJson.of(sample, EnumSet.of(Table.CLIENT))))
        .contains(
            "\"writtenBytesPerSecond\":3145728,\"latencyNanos\":250000",
            "\"requestsPerSecond\":1.5,\"requestLatencyNanos\":2000000,\"reported\":{}")
        .doesNotContain("directories");
  }

  private static Activity.ClientRow row(long key, Optional<Activity.Reported> reported) {
    return new Activity.ClientRow(
        new ClientKey(key), "alice", Optional.empty(), REQUESTS, reported);
  }
}
