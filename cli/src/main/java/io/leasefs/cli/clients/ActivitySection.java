package io.leasefs.cli.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.clients.ActivityTables.Table;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ClientWaits;
import io.leasefs.common.api.Wait;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.ReportedActivityProto;
import io.leasefs.proto.v1.TimeSpentProto;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The part of {@code client get} that shows a client's load, and where its calls wait. */
final class ActivitySection {
  private static final int ROWS = 10;

  /** One thing that calls wait for. */
  private record Cause(String kind, @Nullable String server, boolean reported, Wait waited) {
    static Cause byClient(String kind, @Nullable String server, Wait waited) {
      return new Cause(kind, server, /* reported= */ true, waited);
    }

    static Cause byMaster(String kind, Wait waited) {
      return new Cause(kind, null, /* reported= */ false, waited);
    }
  }

  private final GetActivityResponse sample;
  private final ClientActivityProto row;
  private final TimeSpentProto time;

  private ActivitySection(GetActivityResponse sample) {
    this.sample = sample;
    this.row = sample.getClientsList().getFirst();
    this.time = sample.getTimeSpent();
  }

  /** Empty if the leader has seen no work of the client in the last minute. */
  static Optional<ActivitySection> of(BaseCommand command, ClientStatusProto client) {
    var query = Activity.about(client, ROWS);
    GetActivityResponse sample = command.await(command.client().admin().activity(query));
    return sample.hasTimeSpent() ? Optional.of(new ActivitySection(sample)) : Optional.empty();
  }

  Map<String, Object> json() {
    Map<String, Object> json = ActivityJson.of(row);
    json.put(
        "directories", sample.getDirectoriesList().stream().map(ActivityJson::directory).toList());
    json.put(
        "accessKeys", sample.getAccessKeysList().stream().map(ActivityJson::accessKey).toList());
    json.put("waitsSpanMillis", time.getSpanNanos() / 1_000_000);
    json.put("waits", causes().stream().map(ActivitySection::json).toList());
    return json;
  }

  private static Map<String, Object> json(Cause cause) {
    return Json.object(
        "for", cause.kind(),
        "address", cause.server(),
        "measuredBy", cause.reported() ? "client" : "master",
        "calls", cause.waited().calls(),
        "nanos", cause.waited().nanos());
  }

  String text() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    Output out = Output.toBuffer(text, OutputFormat.TABLE);
    out.line(
        "requests  " + ActivityTables.rate(row.getRequests().getOperations()) + "/s at the master");
    if (row.hasReported()) {
      printLoad(out, row.getReported());
    }
    ActivityTables tables = new ActivityTables(out, sample);
    for (Table table : List.of(Table.DIRECTORY, Table.KEY)) {
      if (tables.hasRows(table)) {
        out.line("");
        tables.print(table);
      }
    }
    out.line("");
    printWaits(out);
    out.line("");
    out.line(
        time.hasReported()
            ? "* As the client reports it."
            : "It has sent no report yet. Its bytes, its directories,\n"
                + "and its waits for locks and chunkservers are unknown.");
    return text.toString(UTF_8).stripTrailing();
  }

  private static void printLoad(Output out, ReportedActivityProto reported) {
    LoadProto total = reported.getTotal();
    out.line("now*      " + ActivityTables.sentence(reported.getLoad()));
    out.line(
        "in all*   %s, %s read, %s written"
            .formatted(
                Quantities.count(Math.round(total.getOperations()), "operation", "operations"),
                Quantities.human(Math.round(total.getReadBytes())),
                Quantities.human(Math.round(total.getWrittenBytes()))));
  }

  private void printWaits(Output out) {
    List<Cause> causes = causes();
    double all = causes.stream().mapToDouble(cause -> (double) cause.waited().nanos()).sum();
    String period =
        "WAITS IN THE LAST " + Math.max(1, Math.round(time.getSpanNanos() / 1e9)) + " S";
    Listing listing = out.listing(period, ">SHARE", ">TIME", ">CALLS", ">MEAN");
    for (Cause cause : causes) {
      Wait waited = cause.waited();
      String name = cause.server() == null ? cause.kind() : cause.kind() + " " + cause.server();
      listing.add(
          name,
          Map.of(),
          cause.reported() ? name + "*" : name,
          Math.round(100.0 * waited.nanos() / Math.max(1, all)) + "%",
          waited.nanos() == 0 ? "0" : ActivityTables.time((double) waited.nanos()),
          Long.toString(waited.calls()),
          waited.calls() == 0
              ? "-"
              : ActivityTables.time(waited.nanos() / (double) waited.calls()));
    }
    listing.finish();
  }

  /** The longest first. */
  private List<Cause> causes() {
    List<Cause> causes = new ArrayList<>();
    causes.add(new Cause("master", null, time.hasReported(), Activity.masterWait(time)));
    causes.add(Cause.byMaster("recall", ActivityCodec.toModel(time.getRecalls())));
    if (time.hasReported()) {
      ClientWaits waits = ActivityCodec.toModel(time.getReported());
      causes.add(Cause.byClient("lock", null, waits.locks()));
      waits
          .chunkServers()
          .forEach((at, wait) -> causes.add(Cause.byClient("chunkserver", at.toString(), wait)));
    }
    causes.sort(Comparator.<Cause>comparingLong(cause -> cause.waited().nanos()).reversed());
    return causes;
  }
}
