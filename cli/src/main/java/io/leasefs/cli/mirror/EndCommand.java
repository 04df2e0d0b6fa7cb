package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror end}. */
@Command(
    name = "end",
    description = "Turn mirrored directories into ordinary, writable ones.",
    footer =
        """
        Name both sides, or only the one that is left. The files stay. Ending only a
        source frees it from its site lease, even if the standby has been promoted.

        Examples:
          leasefs mirror end /data dr:/data --yes
          leasefs mirror status
        """)
final class EndCommand extends SitesCommand {
  @Parameters(paramLabel = "DIR", arity = "1..2", description = "/PATH or CONTEXT:/PATH.")
  private List<String> directories = List.of();

  @Override
  int runOnSites() throws InterruptedException, ExecutionException {
    List<Site> named = directories.stream().distinct().map(this::site).toList();
    List<Site> mirrored = new ArrayList<>();
    for (Site site : named) {
      if (site.status().get().isPresent()) {
        mirrored.add(site);
      }
    }
    if (mirrored.isEmpty()) {
      throw named.getFirst().notMirrored();
    }
    named.stream()
        .filter(site -> !mirrored.contains(site))
        .forEach(site -> warn(site + ": is not mirrored"));
    long snapshots = 0;
    for (Site site : mirrored) {
      snapshots += site.countSnapshots().get();
    }
    confirm(
        "end the mirror of %s, and give up its %s"
            .formatted(
                String.join(" and ", mirrored.stream().map(Site::label).toList()),
                Quantities.count(snapshots, "snapshot", "snapshots")));
    for (Site site : mirrored) {
      Optional<String> kept = perform(MirrorOptions.DEFAULT, _ -> site.end()).map(FilePath::text);
      String remark =
          kept.map(path -> "; it differs from its last complete round, " + path).orElse("");
      out()
          .event(
              Json.object("ended", site.label(), "lastCompleteRound", kept.orElse(null)),
              Printable.of(site + " is no longer mirrored" + remark));
    }
    return ExitCode.DONE;
  }
}
