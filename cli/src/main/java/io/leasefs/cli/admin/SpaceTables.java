package io.leasefs.cli.admin;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Output;
import io.leasefs.cli.output.OutputFormat;
import io.leasefs.cli.output.SizeOption;
import io.leasefs.cli.output.Table;
import io.leasefs.client.space.SpaceReport;
import io.leasefs.client.space.SpaceReport.Row;
import io.leasefs.proto.v1.FreedBytesProto;
import io.leasefs.proto.v1.StoredBytesProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Prints a {@link SpaceReport}. */
record SpaceTables(Output out, SizeOption sizes) {
  void print(SpaceReport report) {
    if (out.isJson()) {
      out.answer(json(report), "");
      return;
    }
    List<Row> directories = new ArrayList<>(report.directories());
    if (out.format() == OutputFormat.NAME) {
      directories.forEach(row -> out.name(row.name()));
      return;
    }
    directories.add(new Row("total", report.total()));
    printShares("DIRECTORY", directories);
    out.line("");
    printShares("OWNER", report.owners());
    report.disks().ifPresent(disks -> printDisks(report.total().getStored(), disks));
  }

  private void printShares(String title, List<Row> rows) {
    new Table<>(rows, _ -> Map.of())
        .column(">FILES", row -> size(row.share().getStored().getFiles()))
        .column(">SNAPSHOTS", row -> size(row.share().getStored().getSnapshots()))
        .column(">TRASH", row -> size(row.share().getStored().getTrash()))
        .column(">OPEN", row -> size(row.share().getStored().getOpen()))
        .column(">RM-FILES", row -> size(row.share().getFreed().getFiles()))
        .column(">RM-SNAPSHOTS", row -> size(row.share().getFreed().getSnapshots()))
        .column(">RM-TRASH", row -> size(row.share().getFreed().getTrash()))
        .column(">RM-ALL", row -> size(row.share().getFreed().getAll()))
        .column(title, Row::name)
        .print(out);
  }

  private void printDisks(StoredBytesProto stored, SpaceReport.Disks disks) {
    out.line("");
    Listing listing = out.listing(">STORED", "USE");
    add(listing, stored.getFiles(), "files");
    add(listing, stored.getSnapshots(), "snapshots");
    add(listing, stored.getTrash(), "trash");
    add(listing, stored.getOpen(), "deleted files that are still open");
    disks.overhead().forEach(part -> add(listing, part.bytes(), "overhead: " + part.description()));
    add(listing, disks.accountedBytes(), "total");
    add(listing, disks.measuredBytes(), "measured in the data directories");
    add(listing, disks.otherBytes(), "other data on the same disks");
    listing.finish();
  }

  private void add(Listing listing, long bytes, String use) {
    listing.add(use, Map.of(), size(bytes), use);
  }

  private String size(long bytes) {
    return sizes.format(bytes);
  }

  private static Map<String, Object> json(SpaceReport report) {
    Map<String, Object> object = json("path", new Row(report.path().text(), report.total()));
    object.put("directories", report.directories().stream().map(row -> json("path", row)).toList());
    object.put("owners", report.owners().stream().map(row -> json("owner", row)).toList());
    report
        .disks()
        .ifPresent(disks -> {
          Map<String, Object> parts = Json.object();
          disks.overhead().forEach(part -> parts.put(part.name(), part.bytes()));
          object.putAll(
              Json.object(
                  "overhead", parts,
                  "overheadBytes", disks.overheadBytes(),
                  "accountedBytes", disks.accountedBytes(),
                  "measuredBytes", disks.measuredBytes(),
                  "otherBytes", disks.otherBytes()));
        });
    object.put("warnings", report.warnings());
    return object;
  }

  private static Map<String, Object> json(String key, Row row) {
    StoredBytesProto stored = row.share().getStored();
    FreedBytesProto freed = row.share().getFreed();
    return Json.object(
        key,
        row.name(),
        "fileBytes",
        stored.getFiles(),
        "snapshotBytes",
        stored.getSnapshots(),
        "trashBytes",
        stored.getTrash(),
        "openBytes",
        stored.getOpen(),
        "freed",
        Json.object(
            "fileBytes", freed.getFiles(),
            "snapshotBytes", freed.getSnapshots(),
            "trashBytes", freed.getTrash(),
            "allBytes", freed.getAll()));
  }
}
