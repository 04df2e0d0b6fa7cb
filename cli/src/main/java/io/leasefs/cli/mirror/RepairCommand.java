package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Repair;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.tree.FileRepair.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror repair}. */
@Command(
    name = "repair",
    description = "Fetch the files that a source has lost from its standby.",
    footer =
        """
        Each damaged file moves to the trash, and its copy takes its place. Files that
        changed after the last round are only listed, unless you add --older. Exits
        with 10 if a file stays damaged. Writers and the mirror continue meanwhile.

        Examples:
          leasefs mirror repair /data dr:/data
          leasefs mirror repair /data dr:/data --older --yes
        """)
final class RepairCommand extends SitesCommand {
  @Parameters(index = "0", paramLabel = "SOURCE", description = "/PATH or CONTEXT:/PATH.")
  private String source = "";

  @Parameters(index = "1", paramLabel = "STANDBY", description = "Its copy, which is only read.")
  private String standby = "";

  @Option(names = "--older", description = "Also use copies that lack a file's latest changes.")
  private boolean older;

  @Override
  int runOnSites() throws InterruptedException {
    Site damaged = site(source);
    Site copy = site(standby);
    if (older) {
      confirm("replace the damaged files of " + damaged + " even with older versions");
    }
    Repair.Result result =
        perform(MirrorOptions.DEFAULT, mirror -> mirror.repair(damaged, copy, older));
    long repaired = result.files().values().stream().filter(Outcome::isReadable).count();
    out().answer(json(result), text(result, repaired));
    return repaired == result.files().size() && !result.partial()
        ? ExitCode.DONE
        : ExitCode.CHECK_FAILED;
  }

  private static Map<String, Object> json(Repair.Result result) {
    return Json.object(
        "round", result.round().number(),
        "asOf", Quantities.instant(result.round().takenMillis()),
        "partial", result.partial(),
        "files",
            result.files().entrySet().stream()
                .map(file ->
                    Json.object("path", file.getKey().text(), "outcome", file.getValue().name()))
                .toList());
  }

  private static String text(Repair.Result result, long repaired) {
    List<String> lines = new ArrayList<>();
    result
        .files()
        .forEach((path, outcome) -> lines.add(Printable.of(path.text()) + ": " + outcome.text()));
    lines.add(
        "repaired %d of %s from round %d, as of %s%s"
            .formatted(
                repaired,
                Quantities.count(result.files().size(), "damaged file", "damaged files"),
                result.round().number(),
                Quantities.instant(result.round().takenMillis()),
                result.partial() ? "; there are more, so run it again" : ""));
    return String.join("\n", lines);
  }
}
