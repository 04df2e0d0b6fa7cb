package io.leasefs.cli.mirror;

import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.common.text.Printable;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.mirror.Site;
import io.leasefs.mirror.Verification;
import io.leasefs.mirror.tree.TreeComparison;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs mirror verify}. */
@Command(
    name = "verify",
    description = "Check that both sides have the same last complete round.",
    footer =
        """
        Compares names, attributes and checksums, and lists the files that either
        cluster cannot read. Exits with 10 if it lists any. Writers and the mirror
        continue meanwhile.

        Examples:
          leasefs mirror verify /data dr:/data
          leasefs mirror verify /data dr:/data --read
        """)
final class VerifyCommand extends SitesCommand {
  private static final int MAX_LISTED = 1_000;

  @Parameters(index = "0", paramLabel = "SOURCE", description = "/PATH or CONTEXT:/PATH.")
  private String source = "";

  @Parameters(index = "1", paramLabel = "STANDBY", description = "Its copy.")
  private String standby = "";

  @Option(names = "--read", description = "Also read all data on both sides.")
  private boolean read;

  private final BlockingQueue<TreeComparison.Mismatch> listed =
      new LinkedBlockingQueue<>(MAX_LISTED);

  @Override
  int runOnSites() throws InterruptedException {
    Site one = site(source);
    Site other = site(standby);
    Verification.Result result =
        perform(MirrorOptions.DEFAULT, mirror -> mirror.verify(one, other, read, this::found));
    out().answer(json(result), text(result));
    return result.totals().mismatches() == 0 ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  private void found(TreeComparison.Mismatch mismatch) {
    boolean _ = listed.offer(mismatch);
  }

  private Map<String, Object> json(Verification.Result result) {
    return Json.object(
        "round", result.round().number(),
        "entries", result.totals().entries(),
        "bytes", result.totals().bytes(),
        "differenceCount", result.totals().mismatches(),
        "differences",
            listed.stream()
                .map(one -> Json.object("path", one.path(), "kind", one.kind().name()))
                .toList());
  }

  private String text(Verification.Result result) {
    List<String> lines = new ArrayList<>();
    listed.forEach(one -> lines.add("./" + Printable.of(one.path()) + ": " + one.kind().text()));
    TreeComparison.Totals totals = result.totals();
    lines.add(
        "round %d: %s in %s (%s)%s"
            .formatted(
                result.round().number(),
                Quantities.count(totals.mismatches(), "difference", "differences"),
                Quantities.count(totals.entries(), "entry", "entries"),
                Quantities.human(totals.bytes()),
                totals.mismatches() > MAX_LISTED
                    ? "; the first " + MAX_LISTED + " are listed"
                    : ""));
    return String.join("\n", lines);
  }
}
