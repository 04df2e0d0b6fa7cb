package io.leasefs.cli.chunk;

import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Listing;
import io.leasefs.cli.output.Quantities;
import io.leasefs.cli.transfer.ChunkSalvage;
import io.leasefs.common.api.AdminApi.Finding;
import io.leasefs.common.api.AdminApi.QuarantineReason;
import io.leasefs.common.api.AdminApi.QuarantinedCopy;
import io.leasefs.common.api.AdminApi.Severity;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    description = "Report missing, corrupt, misplaced and under-replicated chunks.",
    footer =
        """

        Uses the master's records. Files in the trash are listed under the paths that they had.
        After a restore from a backup, files that may mix old and new chunks are reported as damaged.
        Up to 100 chunks without an intact replica are read, to name their lost bytes.
        Exits with 10 if anything is damaged or unavailable. To read all data, use
        'leasefs chunk verify'.

        Examples:
          leasefs fsck
          leasefs fsck / --json
        """)
final class FsckCommand extends BaseCommand {
  private static final int PAGE = 1000;
  private static final int MAX_EXAMINED = 100;

  private int examined;

  @Option(
      names = "--accept-mixed",
      description = "First accept the files in PATH that a restore may have mixed, as they are.")
  private boolean acceptMixed;

  @Parameters(paramLabel = "PATH", arity = "0..1", description = "Default: /", defaultValue = "/")
  private String path = "/";

  @Override
  protected int run() {
    FilePath top = FilePath.parse(path);
    if (acceptMixed) {
      await(client().admin().acceptMixedFiles(top));
    }
    Listing listing = out().listing("SEVERITY", "PATH", "CHUNK", "WHAT");
    boolean bad = false;
    String after = "";
    List<Finding> page;
    do {
      page = await(client().admin().check(top, after, PAGE));
      for (Finding finding : page) {
        bad |= finding.severity() != Severity.PENDING;
        after = finding.path().text();
        String severity = finding.severity().name().toLowerCase(Locale.ROOT);
        String chunk = finding.chunk().map(Object::toString).orElse("-");
        RangeSet<Long> lost = lostRanges(finding);
        String what = finding.what() + (lost.isEmpty() ? "" : "; " + ChunkSalvage.describe(lost));
        listing.add(
            finding.path().text(),
            Json.object(
                "severity",
                severity,
                "path",
                finding.path().text(),
                "chunk",
                finding.chunk().map(Object::toString).orElse(null),
                "what",
                finding.what(),
                "lostRanges",
                lost.asRanges().stream()
                    .map(range ->
                        Json.object(
                            "offset",
                            range.lowerEndpoint(),
                            "lengthBytes",
                            range.upperEndpoint() - range.lowerEndpoint()))
                    .toList()),
            severity,
            finding.path().text(),
            chunk,
            what);
      }
    } while (page.size() >= PAGE);
    (listing.size() == 0 ? listing.withoutHeader() : listing).finish();
    quarantined(QuarantineCommand.all(this)).forEach(this::note);
    note(
        listing.size() == 0
            ? "no problems found in " + top
            : Quantities.count(listing.size(), "finding", "findings"));
    return bad ? ExitCode.CHECK_FAILED : ExitCode.DONE;
  }

  /** Empty also if the chunk is not examined. */
  private RangeSet<Long> lostRanges(Finding finding) {
    RangeSet<Long> lost = TreeRangeSet.create();
    ChunkHandle handle = finding.chunk().orElse(null);
    if (handle == null || finding.severity() == Severity.PENDING || examined == MAX_EXAMINED) {
      return lost;
    }
    try {
      if (finding.severity() == Severity.DAMAGED
          && await(client().admin().chunk(handle)).replicas().stream()
              .anyMatch(replica -> replica.member() && replica.state() != ReplicaState.DAMAGED)) {
        return lost;
      }
      examined++;
      for (ChunkLayout chunk : client().layout(finding.path().text()).chunks()) {
        if (chunk.handle().equals(handle) && chunk.seal().isPresent()) {
          lost.addAll(new ChunkSalvage(client()::chunkServer, chunk).lostRanges());
        }
      }
    } catch (LeaseFsException e) {
      note("the lost bytes of chunk " + handle + " are unknown: " + e.getMessage());
    }
    return lost;
  }

  /**
   * Replicas that are AHEAD are counted separately: they belong to known files, which have others.
   */
  static List<String> quarantined(List<QuarantinedCopy> replicas) {
    long ahead =
        replicas.stream().filter(replica -> replica.reason() == QuarantineReason.AHEAD).count();
    List<String> lines = new ArrayList<>();
    if (replicas.size() > ahead) {
      lines.add(quarantined(replicas.size() - ahead, "belonging to no known file"));
    }
    if (ahead > 0) {
      lines.add(quarantined(ahead, "newer than the master's record"));
    }
    return lines;
  }

  private static String quarantined(long replicas, String why) {
    return Quantities.count(replicas, "replica is", "replicas are")
        + " in quarantine, "
        + why
        + ": see 'leasefs quarantine ls'";
  }
}
