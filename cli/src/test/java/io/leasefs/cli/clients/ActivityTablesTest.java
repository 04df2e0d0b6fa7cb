package io.leasefs.cli.clients;

import static io.leasefs.common.rpc.codec.ActivityCodec.named;
import static io.leasefs.common.rpc.codec.ActivityCodec.toProto;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.clients.ActivityTables.Table;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.Load;
import io.leasefs.common.json.JsonText;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.ReportedActivityProto;
import java.io.ByteArrayOutputStream;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;

class ActivityTablesTest {
  private static final Load LOAD = new Load(20, 0, 3 << 20, 5e6);
  private static final Load REQUESTS = new Load(1.5, 0, 0, 3e6);
  private static final FilePath DIRECTORY = new FilePath("/a\033[2Jb");

  private final GetActivityResponse sample =
      GetActivityResponse.newBuilder()
          .setActiveClients(2)
          .setUnreportedClients(1)
          .setTotal(toProto(LOAD.plus(REQUESTS)))
          .addClients(row(1).setReported(reported(DIRECTORY)))
          .addClients(row(2))
          .addUsers(named("", LOAD).setAccount("carol").setClients(2))
          .addDirectories(named(DIRECTORY.text(), LOAD))
          .addAccessKeys(named("", LOAD))
          .build();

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
    var status = ClientStatusProto.newBuilder().setDescription(ClientsCodec.toProto(said));
    FilePath deep = new FilePath("/data" + "/level".repeat(20) + "/train");
    var busy =
        GetActivityResponse.newBuilder()
            .setActiveClients(1)
            .setUnreportedClients(1)
            .setTotal(toProto(LOAD))
            .addClients(
                row(0x1cda0e417f593aaeL).clearUser().setStatus(status).setReported(reported(deep)))
            .addDirectories(named(deep.text(), LOAD))
            .build();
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

  private static ClientActivityProto.Builder row(long key) {
    return ClientActivityProto.newBuilder()
        .setClient(key)
        .setUser("alice")
        .setRequests(toProto(REQUESTS));
  }

  private static ReportedActivityProto.Builder reported(FilePath directory) {
    return ReportedActivityProto.newBuilder()
        .setLoad(toProto(LOAD))
        .setTotal(toProto(LOAD))
        .setDirectory(directory.text());
  }
}
