package io.leasefs.tools.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.tools.demo.Demo;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.Demos;
import io.leasefs.tools.demo.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs demo NAME}. */
@Command(
    description = "Inject a failure and verify that no data is lost.",
    subcommands = {
      ConcurrentDemoCommand.class,
      DemoCommand.Failover.class,
      DemoCommand.Pause.class,
      DemoCommand.Partition.class,
      DemoCommand.Drain.class,
      MasterDemoCommand.class,
      DemoCommand.Secondary.class,
      LockDemoCommand.class,
      DelegationDemoCommand.class,
      ErasureDemoCommand.class,
      SnapshotDemoCommand.class,
      DemoCommand.Verify.class
    },
    footer =
        """

        Each demo starts its own cluster. With --here it uses the current one, which must
        allow faults (--allow-faults or LEASEFS_ALLOW_FAULTS=true) and run on this machine,
        because the servers' clocks are compared. It then writes to a new directory, /demo or
        /demo-N, and says how to restart a server that it killed.

        A demo gives two verdicts. Safety: no record was lost, duplicated or reordered, and no
        two primaries overlapped. Speed: the outage was within its limit, which a busy machine
        may miss. The exit code is 0 if both pass, and 10 otherwise.

        Examples:
          leasefs demo failover --ttl 3s
          leasefs demo pause --json --evidence /tmp/pause
        """)
public final class DemoCommand extends CommandGroup {
  /** The demos that inject one fault while clients append records. */
  abstract static class Run extends NarratedCommand {
    @Option(names = "--file", paramLabel = "F", description = "Local file to write and read back.")
    private @Nullable Path file;

    @Option(
        names = "--evidence",
        paramLabel = "DIR",
        description = "Save the evidence in this directory, for 'demo verify'.")
    private @Nullable Path evidence;

    @Option(names = "--here", description = "Use the current cluster instead of starting one.")
    private boolean here;

    private Verdict onOwnCluster(Demos demos, Demo.Kind kind)
        throws IOException, InterruptedException {
      try (DemoStage stage = startStage()) {
        return demos.onOwn(kind, stage);
      }
    }

    /** Returns the demos to run, in order. */
    abstract List<Demo.Kind> kinds();

    @Override
    protected int run() throws Exception {
      boolean passed = true;
      for (Demo.Kind kind : kinds()) {
        Demos demos =
            new Demos(
                this::say,
                file,
                kinds().size() > 1 && evidence != null
                    ? evidence.resolve(kind.name().toLowerCase(Locale.ROOT))
                    : evidence);
        Verdict verdict =
            here
                ? demos.onRunning(
                    kind, settings().clientConfig(), settings().miniFolder().map(Path::of))
                : onOwnCluster(demos, kind);
        print(this, kind.name().toLowerCase(Locale.ROOT), verdict);
        passed &= verdict.passed();
      }
      return passed ? ExitCode.DONE : ExitCode.CHECK_FAILED;
    }
  }

  private static void print(BaseCommand command, String demo, Verdict verdict) {
    command.out().event(json(demo, verdict), text(verdict));
  }

  private static Map<String, Object> json(String demo, Verdict verdict) {
    return Json.object(
        "demo", demo,
        "passed", verdict.passed(),
        "acknowledged", verdict.acknowledged(),
        "lost", verdict.lost(),
        "doubled", verdict.doubled(),
        "outOfOrder", verdict.outOfOrder(),
        "overlapMillis", verdict.overlapMillis(),
        "earlyGrants", verdict.earlyGrants(),
        "gapMillis", verdict.gapMillis(),
        "gapLimitMillis", verdict.gapLimitMillis(),
        "appendGapMillis", verdict.appendGapMillis(),
        "appendGapLimitMillis", verdict.appendGapLimitMillis(),
        "lateRefusals", verdict.lateRefusals(),
        "differing", verdict.differing(),
        "safetyPassed", verdict.failures().safety().isEmpty(),
        "speedPassed", verdict.failures().speed().isEmpty(),
        "failures", verdict.failures().all());
  }

  private static String text(Verdict v) {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            "records acknowledged %d   lost %d   doubled %d   out of order %d%n",
            v.acknowledged(), v.lost(), v.doubled(), v.outOfOrder()));
    text.append(
        String.format(
            "two primaries %d ms   early grants %d   late mutations refused %d   replicas %s%n",
            v.overlapMillis(),
            v.earlyGrants(),
            v.lateRefusals(),
            v.differing().isEmpty() ? "equal" : "DIFFER " + v.differing()));
    text.append(
        String.format(
            Locale.ROOT,
            "gap of the chunk %.2f s (limit %.2f s)   gap of appends %.2f s (limit %.2f s)%n",
            v.gapMillis() / 1000.0,
            v.gapLimitMillis() / 1000.0,
            v.appendGapMillis() / 1000.0,
            v.appendGapLimitMillis() / 1000.0));
    return text.append(v.failures().describe()).toString();
  }

  @Command(
      name = "failover",
      description = "SIGKILL the primary of the chunk that is being written.",
      footer = {
        "",
        "Examples:",
        "  leasefs demo failover",
        "  leasefs demo failover --ttl 3s --json"
      })
  static final class Failover extends Run {
    @Override
    List<Demo.Kind> kinds() {
      return List.of(Demo.Kind.FAILOVER);
    }
  }

  @Command(
      name = "pause",
      description = "Freeze the primary past its lease; it must then refuse writes.",
      footer =
          """

          Examples:
            leasefs demo pause --ttl 3s
            leasefs demo pause --json
          """)
  static final class Pause extends Run {
    @Override
    List<Demo.Kind> kinds() {
      return List.of(Demo.Kind.PAUSE);
    }
  }

  @Command(
      name = "partition",
      description = "Cut the primary off from the master only, then from its secondaries only.",
      footer = {
        "",
        "Examples:",
        "  leasefs demo partition --ttl 3s",
        "  leasefs demo partition --json"
      })
  static final class Partition extends Run {
    @Override
    List<Demo.Kind> kinds() {
      return List.of(Demo.Kind.PARTITION_MASTER, Demo.Kind.PARTITION_PEERS);
    }
  }

  @Command(
      name = "drain",
      description = "Drain the primary, which hands over its leases.",
      footer =
          """

          Examples:
            leasefs demo drain
            leasefs demo drain --json
          """)
  static final class Drain extends Run {
    @Override
    List<Demo.Kind> kinds() {
      return List.of(Demo.Kind.DRAIN);
    }
  }

  @Command(
      name = "secondary",
      description = "Kill a secondary, then freeze one.",
      footer = {"", "Examples:", "  leasefs demo secondary", "  leasefs demo secondary --json"})
  static final class Secondary extends Run {
    @Override
    List<Demo.Kind> kinds() {
      return List.of(Demo.Kind.SECONDARY_KILLED, Demo.Kind.SECONDARY_FROZEN);
    }
  }

  @Command(
      name = "verify",
      description = "Check the saved evidence of a demo again.",
      footer =
          """

          Examples:
            leasefs demo failover --evidence /tmp/e && leasefs demo verify /tmp/e
            leasefs demo verify --json /tmp/e
          """)
  static final class Verify extends BaseCommand {
    @Parameters(paramLabel = "DIR", description = "Directory written with --evidence.")
    private Path directory = Path.of(".");

    @Override
    protected int run() throws Exception {
      Demos.Judged judged = Demos.judge(directory);
      print(this, judged.demo(), judged.verdict());
      return judged.verdict().passed() ? ExitCode.DONE : ExitCode.CHECK_FAILED;
    }
  }
}
