package io.leasefs.cli.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.common.api.Activity;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;
import java.io.ByteArrayOutputStream;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leasefs top}. */
@Command(
    description = "Show which clients, users and directories load the cluster.",
    footer =
        """

        The figures are rates of the last two or three seconds. A column with * has what the
        clients report, which nothing verifies. REQ/S counts the changes and cached lookups that the
        master has answered. With TLS, a user sees only that user's clients.

        On a terminal the view is renewed until you press q, and a narrow window shows fewer
        columns. Otherwise, and with --json, the command prints one sample and exits.

        Examples:
          leasefs top
          leasefs top --by directory --sort bytes
          leasefs top --json
        """)
final class TopCommand extends BaseCommand {
  private static final int ROWS_OF_EACH_TABLE = 5;
  private static final int ROWS_OF_ONE_TABLE = 20;

  @Option(
      names = "--by",
      paramLabel = "TABLE",
      description = "Show only one table: client, user, directory or key (S3 access keys).")
  private ActivityTables.@Nullable Table by;

  @Option(
      names = "--sort",
      paramLabel = "ORDER",
      description =
          "load (the default; 64 KiB count as one operation), operations, bytes or latency.")
  private Activity.Order order = Activity.Order.LOAD;

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "N",
      description = "Rows in each table, up to 200. Default: 5, or 20 with --by or --json.")
  private @Nullable Integer limit;

  @Option(names = "--user", paramLabel = "NAME", description = "Count only this user's clients.")
  private @Nullable String user;

  @Option(names = "--client", paramLabel = "ID", description = "Count only this client.")
  private @Nullable String clientId;

  @Option(names = "--once", description = "Print one sample, also on a terminal.")
  private boolean once;

  @Option(
      names = {"-w", "--watch"},
      description = "Repeat every two seconds, also in a pipe or with --json.")
  private boolean watch;

  @Override
  protected int run() throws InterruptedException {
    if (once && watch) {
      throw usageError("--once and --watch exclude each other");
    }
    GetActivityRequest query = query();
    if (streams().outIsTerminal() && out().isTable() && !once) {
      showUntilQuit(query);
      return ExitCode.DONE;
    }
    print(sample(query));
    while (watch) {
      TimeUnit.NANOSECONDS.sleep(ActivityReport.INTERVAL_NANOS);
      print(sample(query));
    }
    return ExitCode.DONE;
  }

  private void showUntilQuit(GetActivityRequest query) throws InterruptedException {
    try (Terminal terminal = new Terminal(streams())) {
      do {
        GetActivityResponse sample = sample(query);
        int columns = terminal.columns() - 1; // The screen marks a cut line in the last one.
        String text =
            text(sample, out().format() == OutputFormat.WIDE ? Integer.MAX_VALUE : columns);
        out().bytes(Screen.showing(text).getBytes(UTF_8));
        out().flush();
      } while (!terminal.awaitQuit(ActivityReport.INTERVAL_NANOS));
    }
  }

  private GetActivityResponse sample(GetActivityRequest query) {
    return await(client().admin().activity(query));
  }

  private GetActivityRequest query() {
    int usual = by == null && !out().isJson() ? ROWS_OF_EACH_TABLE : ROWS_OF_ONE_TABLE;
    int rows = limit == null ? usual : limit;
    if (rows < 1 || rows > Activity.MAX_ROWS) {
      throw usageError("--limit is 1 to " + Activity.MAX_ROWS + ", not " + rows);
    }
    GetActivityRequest.Builder query =
        GetActivityRequest.newBuilder().setOrder(ActivityCodec.toProto(order)).setLimit(rows);
    if (user != null) {
      query.setUser(user);
    }
    if (clientId != null) {
      query.setClient(ClientIds.resolve(this, clientId).value());
    }
    return query.build();
  }

  private Set<ActivityTables.Table> tables() {
    return by == null ? EnumSet.allOf(ActivityTables.Table.class) : EnumSet.of(by);
  }

  /** All tables in one piece, so that the screen does not flicker. */
  private String text(GetActivityResponse sample, int width) {
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    new ActivityTables(Output.toBuffer(frame, out().format()), sample, width).printAll(tables());
    return frame.toString(UTF_8);
  }

  private void print(GetActivityResponse sample) {
    if (out().isJson()) {
      out().answer(ActivityJson.of(sample, tables()), "");
    } else if (!out().isTable()) {
      new ActivityTables(out(), sample).print(by == null ? ActivityTables.Table.CLIENT : by);
    } else {
      out().bytes((text(sample, Integer.MAX_VALUE) + (watch ? "\n" : "")).getBytes(UTF_8));
    }
    out().flush();
  }
}
