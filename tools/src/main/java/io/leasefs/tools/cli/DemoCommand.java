package io.leasefs.tools.cli;

import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.CommandGroup;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.tools.demo.ConcurrentDemo;
import io.leasefs.tools.demo.DelegationDemo;
import io.leasefs.tools.demo.Demo;
import io.leasefs.tools.demo.DemoResult;
import io.leasefs.tools.demo.DemoStage;
import io.leasefs.tools.demo.ErasureDemo;
import io.leasefs.tools.demo.EvidenceDirectory;
import io.leasefs.tools.demo.LockDemo;
import io.leasefs.tools.demo.MasterDemo;
import io.leasefs.tools.demo.SiteDemo;
import io.leasefs.tools.demo.SnapshotDemo;
import io.leasefs.tools.demo.Verdict;
import io.leasefs.tools.evidence.Evidence;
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
      DemoCommand.Concurrent.class,
      DemoCommand.Failover.class,
      DemoCommand.Pause.class,
      DemoCommand.Partition.class,
      DemoCommand.Drain.class,
      DemoCommand.Master.class,
      DemoCommand.Secondary.class,
      DemoCommand.Lock.class,
      DemoCommand.Delegation.class,
      DemoCommand.Erasure.class,
      DemoCommand.Snapshot.class,
      DemoCommand.Site.class,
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

    private final List<Demo.Kind> kinds;

    /** Takes the demos to run, in order. */
    Run(Demo.Kind... kinds) {
      this.kinds = List.of(kinds);
    }

    private Evidence gather(Demo.Kind kind) throws IOException, InterruptedException {
      if (here) {
        return Demo.onRunning(
            kind,
            settings().clientConfig(),
            settings().miniFolder().map(Path::of),
            this::say,
            file);
      }
      try (DemoStage stage = startStage()) {
        return Demo.onOwn(kind, stage, file);
      }
    }

    @Override
    protected int run() throws Exception {
      boolean passed = true;
      for (Demo.Kind kind : kinds) {
        Evidence gathered = gather(kind);
        String name = gathered.facts().demo();
        if (evidence != null) {
          new EvidenceDirectory(kinds.size() > 1 ? evidence.resolve(name) : evidence)
              .write(gathered);
        }
        Verdict verdict = Verdict.of(gathered);
        print(this, name, verdict);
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
    Failover() {
      super(Demo.Kind.FAILOVER);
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
    Pause() {
      super(Demo.Kind.PAUSE);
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
    Partition() {
      super(Demo.Kind.PARTITION_MASTER, Demo.Kind.PARTITION_PEERS);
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
    Drain() {
      super(Demo.Kind.DRAIN);
    }
  }

  @Command(
      name = "secondary",
      description = "Kill a secondary, then freeze one.",
      footer = {"", "Examples:", "  leasefs demo secondary", "  leasefs demo secondary --json"})
  static final class Secondary extends Run {
    Secondary() {
      super(Demo.Kind.SECONDARY_KILLED, Demo.Kind.SECONDARY_FROZEN);
    }
  }

  @Command(
      name = "concurrent",
      description = "Overwrite one region from several clients and kill the primary.",
      footer =
          """

          Examples:
            leasefs demo concurrent
            leasefs demo concurrent --json
          """)
  static final class Concurrent extends ScenarioCommand {
    @Override
    DemoResult run(DemoStage stage) throws Exception {
      return new ConcurrentDemo(stage).run();
    }
  }

  @Command(
      name = "master",
      description = "Kill the leader of three masters under load.",
      footer =
          """
          Passes if nothing is lost or doubled, writes pause for less than 200 ms, metadata
          changes pause for less than 2 s, and a lock stays held.

          Examples:
            leasefs demo master
            leasefs demo master --ttl 5s --json
          """)
  static final class Master extends ScenarioCommand {
    @Override
    MiniConfig configure(MiniConfig config) {
      return config.withMasters(3);
    }

    @Override
    DemoResult run(DemoStage stage) throws InterruptedException {
      return new MasterDemo(stage).run();
    }
  }

  @Command(
      name = "lock",
      description = "Freeze a lock holder past its TTL and see its late write refused.",
      footer = {"", "Examples:", "  leasefs demo lock", "  leasefs demo lock --ttl 5s --json"})
  static final class Lock extends ScenarioCommand {
    @Override
    DemoResult run(DemoStage stage) throws Exception {
      return new LockDemo(stage).run();
    }
  }

  @Command(
      name = "delegation",
      description = "Recall a delegated directory, then freeze its holder and see it fenced.",
      footer = {
        "",
        "Examples:",
        "  leasefs demo delegation",
        "  leasefs demo delegation --ttl 5s --json"
      })
  static final class Delegation extends ScenarioCommand {
    @Override
    DemoResult run(DemoStage stage) throws Exception {
      return new DelegationDemo(stage).run();
    }
  }

  @Command(
      name = "erasure",
      description = "Erasure code a tree, kill two servers, read it and rebuild.",
      footer =
          """
          Passes if the tree shrinks to 5/3 of its length, every byte can be read without the two
          servers, and all stripes are rebuilt.

          Examples:
            leasefs demo erasure
            leasefs demo erasure --ttl 3s --json
          """)
  static final class Erasure extends ScenarioCommand {
    @Override
    int chunkServers() {
      return ErasureDemo.CHUNK_SERVERS;
    }

    @Override
    DemoResult run(DemoStage stage) throws Exception {
      return new ErasureDemo(stage).run();
    }
  }

  @Command(
      name = "snapshot",
      description = "Take snapshots under load, kill a primary and delete the source.",
      footer =
          """
          Passes if each snapshot is one instant with all earlier writes and never changes, no
          writer gets an error, and deleting everything frees all chunks.

          Examples:
            leasefs demo snapshot
            leasefs demo snapshot --ttl 3s --json
          """)
  static final class Snapshot extends ScenarioCommand {
    @Override
    DemoResult run(DemoStage stage) throws Exception {
      return new SnapshotDemo(stage).run();
    }
  }

  @Command(
      name = "site",
      description = "Cut a mirrored site off, see its lease run out and promote the standby.",
      footer =
          """

          It starts two clusters. Passes if the old source acknowledges no write after the promotion,
          the standby lacks at most the maximum lag of work, and the old source keeps that work.

          Examples:
            leasefs demo site
            leasefs demo site --secure --ttl 3s --json
          """)
  static final class Site extends ScenarioCommand {
    @Override
    int chunkServers() {
      return SiteDemo.CHUNK_SERVERS;
    }

    @Override
    DemoResult run(DemoStage stage) throws Exception {
      try (DemoStage standby = startStage()) {
        return new SiteDemo(stage, standby).run();
      }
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
      Evidence saved = new EvidenceDirectory(directory).read();
      Verdict verdict = Verdict.of(saved);
      print(this, saved.facts().demo(), verdict);
      return verdict.passed() ? ExitCode.DONE : ExitCode.CHECK_FAILED;
    }
  }
}
