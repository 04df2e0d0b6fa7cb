package io.leasefs.cli.mirror;

import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.Gaps;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror promote}. */
@Command(
    name = "promote",
    description = "Make a standby writable, as of its last complete round.",
    footer =
        """
        For when the source is lost; otherwise use 'leasefs mirror switch'. It first
        waits for the site lease to end. If it is interrupted, run it again.

        Examples:
          leasefs mirror status dr:/data
          leasefs mirror promote dr:/data --yes
        """)
final class PromoteCommand extends SitesCommand {
  @Parameters(paramLabel = "STANDBY", description = "/PATH or CONTEXT:/PATH.")
  private String standby = "";

  @Option(
      names = "--force",
      description =
          "Also if the standby was restored from a backup, or its site lease is not in force yet.")
  private boolean force;

  @Override
  int runOnSites() throws InterruptedException, ExecutionException {
    Site site = site(standby);
    Status before = site.status().get().orElseThrow(site::notMirrored);
    boolean wasStandby = before.state().role().receives();
    List<String> skipped = List.of();
    if (wasStandby && before.state().lastRound().isPresent()) {
      skipped = before.state().gaps();
      warnOfGaps(site, before);
      confirm(
          "promote "
              + site
              + " with its "
              + countFiles(site)
              + ", but without the source's changes of the last "
              + DurationText.approximate(before.lagMillis() * 1_000_000));
    }
    Optional<Round> round =
        perform(MirrorOptions.DEFAULT, mirror -> mirror.promote(site, force))
            .lastRound()
            .filter(_ -> wasStandby);
    if (wasStandby && before.state().leaseNanos() == 0) {
      note("leasefs: warning: there was no site lease, so the old source may still accept writes");
    }
    Optional<String> asOf = round.map(last -> Quantities.instant(last.takenMillis()));
    return done(
        Json.object(
            "source",
            site.label(),
            "round",
            round.map(Round::number).orElse(null),
            "asOf",
            asOf.orElse(null),
            "skipped",
            skipped),
        Printable.of(site + " is the source" + asOf.map(time -> ", as of " + time).orElse("")));
  }

  /** A search that fails must not prevent the promotion. */
  private void warnOfGaps(Site site, Status status) throws InterruptedException {
    for (String path : status.state().gaps()) {
      warn("./" + path + ": is missing or outdated, because the last round could not copy it");
    }
    try {
      var gaps = new Gaps(List.of(), site.gaps(status.state()).get().unreadable());
      if (!gaps.isEmpty()) {
        warn(gaps.describe());
      }
    } catch (ExecutionException failure) {
      warn("its files cannot be checked: " + Futures.failureOf(failure).getMessage());
    }
  }
}
