package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.command.Settings;
import io.leasefs.cli.output.Json;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror switch}. */
@Command(
    name = "switch",
    description = "Reverse the roles of a source and its standby, losing nothing.",
    footer =
        """
        Needs both clusters. SOURCE becomes read-only, so stop its writers first. A
        running mirror continues in the new direction. It is safe to repeat.

        Examples:
          leasefs mirror switch /data dr:/data --dry-run
          leasefs mirror switch /data dr:/data
          leasefs mirror switch dr:/data /data
        """)
final class SwitchCommand extends SitesCommand {
  @Parameters(
      index = "0",
      paramLabel = "SOURCE",
      description = "The present source, as /PATH or CONTEXT:/PATH.")
  private String source = "";

  @Parameters(
      index = "1",
      paramLabel = "STANDBY",
      description = "The side that is to be the source.")
  private String standby = "";

  @Option(
      names = "--dry-run",
      description =
          "Only list what would not carry over, and exit with 10 if the switch would be refused.")
  private boolean dryRun;

  @Option(
      names = "--source-keys",
      paramLabel = "FILE",
      description = "With --dry-run: the keys file of the source's S3 gateway.")
  private @Nullable String sourceKeys;

  @Option(
      names = "--standby-keys",
      paramLabel = "FILE",
      description = "With --dry-run: that of the standby's gateway.")
  private @Nullable String standbyKeys;

  @Override
  int runOnSites() throws InterruptedException, IOException {
    if ((sourceKeys == null) != (standbyKeys == null) || (sourceKeys != null && !dryRun)) {
      throw usageError("--source-keys and --standby-keys need each other, and --dry-run");
    }
    Site from = site(source);
    Site to = site(standby);
    return dryRun ? dryRun(from, to) : switchOver(from, to);
  }

  private int dryRun(Site from, Site to) throws IOException {
    SwitchReport report = new SwitchReport();
    if (sourceKeys != null && standbyKeys != null) {
      AccessKeySurvey.compare(localPath(sourceKeys), localPath(standbyKeys), report);
    } else {
      report.notChecked("S3 keys; to compare them, add --source-keys and --standby-keys");
    }
    try (SwitchSide one = connect(from);
        SwitchSide other = connect(to)) {
      new SwitchSurvey(one, other, report).run();
      new BucketSurvey(one, other, report).run();
    }
    out().answer(report.json(), report.text());
    return report.isRefused() ? ExitCode.CHECK_FAILED : ExitCode.DONE;
  }

  private int switchOver(Site from, Site to) throws InterruptedException {
    perform(
        MirrorOptions.DEFAULT.withOwner("mirror switch"), mirror -> mirror.switchOver(from, to));
    out()
        .answer(
            Json.object("source", to.label(), "standby", from.label()),
            Printable.of(to + " is the source, and " + from + " is its standby"));
    warnOfBuckets(from, to);
    return ExitCode.DONE;
  }

  /** The switch has succeeded, even if this fails. */
  private void warnOfBuckets(Site from, Site to) {
    SwitchReport report = new SwitchReport();
    try (SwitchSide one = connect(from);
        SwitchSide other = connect(to)) {
      new BucketSurvey(one, other, report).run();
    } catch (LeaseFsException failure) {
      warn("the settings of S3 buckets were not checked: " + failure.getMessage());
    }
    report.lines().forEach(this::warn);
  }

  private SwitchSide connect(Site site) {
    String label = site.label();
    Settings cluster =
        label.startsWith("/") ? settings() : settings().ofContext(label.split(":/", 2)[0]);
    LeaseFsConfig config = cluster.commandConfig();
    return new SwitchSide(
        site, LeaseFs.connect(config, cluster.masterWait(this::note)), config.credentials());
  }
}
