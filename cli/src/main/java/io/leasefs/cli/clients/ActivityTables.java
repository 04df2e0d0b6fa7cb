package io.leasefs.cli.clients;

import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.ClientActivityProto;
import io.leasefs.proto.v1.ClientDescriptionProto;
import io.leasefs.proto.v1.GetActivityResponse;
import io.leasefs.proto.v1.LoadProto;
import io.leasefs.proto.v1.NamedLoadProto;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Prints a sample of the clients' activity as tables. */
final class ActivityTables {
  enum Table {
    CLIENT,
    USER,
    DIRECTORY,
    KEY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final List<String> LOAD_HEADERS =
      List.of(">OPS/S*", ">READ/S*", ">WRITE/S*", ">LATENCY*");
  private static final String UNKNOWN = "?";
  private static final List<String> NAME_HEADERS =
      List.of("USER", "HOST*", "PROGRAM*", "DIRECTORY*", "S3 ACCESS KEY*");

  /** What a narrow window loses first from the table of clients. */
  private static final List<String> EXPENDABLE_HEADERS = List.of("USER", ">LATENCY*", "HOST*");

  /** Enough for {@code client get}. */
  private static final int SHORT_ID_DIGITS = 8;

  private final Output out;
  private final GetActivityResponse sample;
  private final int width;

  ActivityTables(Output out, GetActivityResponse sample) {
    this(out, sample, Integer.MAX_VALUE);
  }

  ActivityTables(Output out, GetActivityResponse sample, int width) {
    this.width = width;
    this.out = out;
    this.sample = sample;
  }

  /** Prints the totals, those of these tables that have rows, and what the marks mean. */
  void printAll(Set<Table> tables) {
    if (sample.getActiveClients() == 0) {
      out.line("No client is active.");
      return;
    }
    out.line(
        Quantities.count(sample.getActiveClients(), "active client", "active clients")
            + ": "
            + sentence(sample.getTotal()));
    for (Table table : tables) {
      if (hasRows(table)) {
        out.line("");
        print(table);
      }
    }
    out.line("");
    out.line("* As the clients report it. 'leasefs client get ID' shows a client's waits.");
    if (sample.getUnreportedClients() > 0) {
      out.line(
          "? Unknown: no report from "
              + Quantities.count(sample.getUnreportedClients(), "client", "clients")
              + " (new or short-lived).");
      out.line("  The totals have only REQ/S of those.");
    }
  }

  boolean hasRows(Table table) {
    return switch (table) {
      case CLIENT -> !sample.getClientsList().isEmpty();
      case USER -> !sample.getUsersList().isEmpty();
      case DIRECTORY -> !sample.getDirectoriesList().isEmpty();
      case KEY -> !sample.getAccessKeysList().isEmpty();
    };
  }

  void print(Table table) {
    FittedTable fitted =
        switch (table) {
          case CLIENT -> clients(!clients(/* brief= */ false).fits(width));
          case USER -> users();
          case DIRECTORY -> directories();
          case KEY -> accessKeys();
        };
    fitted.fit(width, table == Table.CLIENT ? EXPENDABLE_HEADERS : List.of());
    fitted.print(out);
  }

  private FittedTable clients(boolean brief) {
    FittedTable table =
        table("CLIENT", ">REQ/S", "USER", "HOST*", "+>PID*", "PROGRAM*", "DIRECTORY*");
    for (ClientActivityProto row : sample.getClientsList()) {
      ClientDescriptionProto said = row.getStatus().getDescription();
      String program = ClientText.program(row.getStatus());
      add(
          table,
          new ClientKey(row.getClient())
              .toString()
              .substring(0, brief ? SHORT_ID_DIGITS : ClientKey.DIGITS),
          row.hasReported()
              ? cells(row.getReported().getLoad())
              : List.of(UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN),
          rate(row.getRequests().getOperations()),
          user(row.getUser(), said.getUser()),
          said.getHost(),
          said.getPid() == 0 ? "" : Long.toString(said.getPid()),
          brief ? program.replaceFirst("^leasefs ", "") : program,
          row.hasReported() ? row.getReported().getDirectory() : UNKNOWN);
    }
    return table;
  }

  private FittedTable users() {
    FittedTable table = table("USER", ">CLIENTS");
    for (NamedLoadProto row : sample.getUsersList()) {
      String name = user(row.getName(), row.getAccount());
      add(table, name, cells(row.getLoad()), Integer.toString(row.getClients()));
    }
    return table;
  }

  private FittedTable directories() {
    FittedTable table = table("DIRECTORY*");
    sample.getDirectoriesList().forEach(row -> add(table, row.getName(), cells(row.getLoad())));
    return table;
  }

  private FittedTable accessKeys() {
    FittedTable table = table("S3 ACCESS KEY*", "USER");
    for (NamedLoadProto row : sample.getAccessKeysList()) {
      String name = row.getName().isEmpty() ? "(anonymous)" : row.getName();
      add(table, name, cells(row.getLoad()), row.getUser());
    }
    return table;
  }

  private static FittedTable table(String first, String... last) {
    return new FittedTable(row(first, LOAD_HEADERS, last).toList(), NAME_HEADERS);
  }

  private static void add(FittedTable table, String name, List<String> load, String... last) {
    table.add(row(name, load, last).map(cell -> cell.isEmpty() ? "-" : cell).toList());
  }

  private static Stream<String> row(String first, List<String> load, String... last) {
    return Stream.of(List.of(first), load, List.of(last)).flatMap(List::stream);
  }

  /** The name in a certificate, or else the account that a client claims. */
  private static String user(String identity, String account) {
    return identity.isEmpty() && !account.isEmpty() ? account + "*" : identity;
  }

  private static List<String> cells(LoadProto load) {
    return List.of(
        rate(load.getOperations()),
        Quantities.human(Math.round(load.getReadBytes())),
        Quantities.human(Math.round(load.getWrittenBytes())),
        load.getOperations() == 0 ? "" : time(ActivityCodec.toModel(load).latencyNanos()));
  }

  static String sentence(LoadProto load) {
    return "%s operations/s, %s/s read, %s/s written"
        .formatted(
            rate(load.getOperations()),
            Quantities.human(Math.round(load.getReadBytes())),
            Quantities.human(Math.round(load.getWrittenBytes())));
  }

  static String rate(double perSecond) {
    return String.format(Locale.ROOT, perSecond > 0 && perSecond < 10 ? "%.1f" : "%.0f", perSecond);
  }

  /** Like {@link DurationText#approximate}, down to microseconds. */
  static String time(double nanos) {
    if (nanos >= 100e6) {
      return DurationText.approximate(Math.round(nanos));
    }
    return nanos >= 1e6
        ? String.format(Locale.ROOT, "%.1fms", nanos / 1e6)
        : Math.round(nanos / 1e3) + "us";
  }
}
