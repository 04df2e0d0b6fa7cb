package io.leasefs.tools.cli;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import io.leasefs.cli.command.BaseCommand;
import io.leasefs.cli.command.ExitCode;
import io.leasefs.cli.output.Json;
import io.leasefs.cli.output.Quantities;
import io.leasefs.server.start.ServerKeys;
import io.leasefs.testkit.Hosts;
import io.leasefs.tools.torture.MixReport;
import io.leasefs.tools.torture.ScratchDisk;
import io.leasefs.tools.torture.run.HistoryCheck;
import io.leasefs.tools.torture.run.Torture;
import io.leasefs.tools.torture.run.TortureVerdict;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasefs torture}. */
@Command(
    description = "Inject random faults under load and check consistency.",
    footer =
        """

        Starts its own master, five chunkservers with two disks each on two racks, two mounts
        and an S3 gateway. Faults: kill, freeze, cut, delay, slow-disk, full-disk, hang-disk,
        bad-sectors, rack-outage, master-kill, master-freeze, mount-kill,
        mount-freeze, s3-kill, s3-freeze and wrong-clocks (drift up to the bound that leases
        allow, and wall clocks off by up to a day). The seed selects the faults, but the
        processes are real, so runs differ. Runs longer than ten minutes are throttled to about
        1,200,000 records.

        Beside record appends it runs streams, small files, overwrites, truncates, concats, renames,
        the trash, versioning, object lock, quotas, snapshots, locks, range locks, evictions,
        extended attributes, symbolic links, paths by id, held files, growing files, conditional
        puts, cached stat, a follower of changes, replication changes, disk replacements, a mirror that is killed at
        random, drains and rebalancing, and with --secure permission checks. The mounts, NIO, S3 and
        the client change and read the same files. A short run is extended until every fault and
        operation has run. At the end the master is restored from a backup, and the files are
        checked again.

        With --power-cut, all servers lose their power at once before that restore, while every
        interface is writing. Each write that was reported as finished must survive.

        Normally leases are short, and chunks and heaps are small. With --defaults they are those
        of a real cluster, and processes are killed only in the first third of the run. After
        that, the live heap, native memory, threads and descriptors of every process must level
        off, and its logs must stay within their limits. A run shorter than 1h prints these
        figures, but does not judge their growth.

        Exit 0: no record was lost, duplicated or reordered, reads were consistent, no two
        primaries overlapped, replicas match, all replies, files and totals match a model, every
        fault and operation ran, the cluster recovered, and no server leaked memory or
        descriptors. Otherwise the exit code is 10. A run that does not reach 50 appends a second
        in its first minute injects nothing, reports VOID and also exits with 10. A run that does
        not pass keeps the cluster's directory, with the logs, and prints its path.

        Examples:
          leasefs torture 2m
          leasefs torture 10m --masters 3
          leasefs torture 10m --seed 7 --faults kill,cut --ttl 2s
          leasefs torture 1h --masters 3 --secure --defaults
        """)
public final class TortureCommand extends BaseCommand {
  private static final long MIN_NANOS = 1_000_000_000L;

  @Parameters(paramLabel = "DURATION", description = "How long to inject faults.")
  private String duration = "";

  @Option(names = "--seed", paramLabel = "N", description = "Random seed. Default: 1.")
  private long seed = 1;

  @Option(
      names = "--masters",
      paramLabel = "N",
      description = "Masters, 1 to 5. Several add the fault master-cut. Default: 1.")
  private int masters = 1;

  @Option(names = "--ttl", paramLabel = "DURATION", description = "Lease duration. Default: 3s.")
  private @Nullable String ttl;

  @Option(
      names = "--defaults",
      description =
          "Use a real cluster's lease duration, chunk size and JVM flags, and look for slow leaks.")
  private boolean defaults;

  @Option(
      names = "--faults",
      paramLabel = "FAULT[,FAULT...]",
      description = "Faults to inject. Default: all.")
  private @Nullable String faults;

  @Option(
      names = "--power-cut",
      description = "Run on a new XFS, and cut its power after the other faults. Needs root.")
  private boolean powerCut;

  @Option(names = "--keep", description = "Keep the cluster's directory even if the run passes.")
  private boolean keep;

  @Option(names = "--secure", description = "Use mutual TLS, with a CA of its own.")
  private boolean secure;

  @Option(names = "--grpc", description = "Disable the direct port, so that all data uses gRPC.")
  private boolean grpc;

  @Option(names = "--no-mounts", description = "Run without mounts, for a machine without FUSE.")
  private boolean noMounts;

  @Option(
      names = "--net",
      description = "Run each server on its own host, within 'leasefs-net run --no-cluster'.")
  private boolean net;

  @Override
  protected int run() throws Exception {
    List<String> chosen =
        faults == null ? List.of() : Splitter.on(',').trimResults().splitToList(faults);
    for (String fault : chosen) {
      if (fault.isEmpty()) {
        throw invalid(
            "--faults '" + faults + "' contains an empty name",
            "use one or more of " + String.join(", ", Torture.faults()));
      }
      if (!Torture.faults().contains(fault)) {
        throw invalid(
            "--faults: there is no fault '" + fault + "'",
            "known: " + String.join(", ", Torture.faults()));
      }
    }
    if (masters == 1 && chosen.contains("master-cut")) {
      throw invalid("master-cut needs several masters", "add --masters 3");
    }
    if (noMounts && (chosen.contains("mount-kill") || chosen.contains("mount-freeze"))) {
      throw invalid("mount-kill and mount-freeze need mounts", "leave out --no-mounts");
    }
    long durationNanos = Quantities.parseDuration(duration);
    if (durationNanos < MIN_NANOS) {
      throw invalid("DURATION: " + duration + " is too short", "use at least 1s, such as 2m");
    }
    Torture torture =
        new Torture(
            durationNanos,
            ttlNanos(),
            seed,
            masters,
            !noMounts,
            defaults,
            chosen,
            (seconds, line) -> {
              if (!out().isJson()) {
                out().line(String.format(Locale.ROOT, "[%5.1fs] %s", seconds, line));
                out().flush();
              } else if (!quiet()) {
                streams().err().println(line);
              }
            });
    Hosts hosts = net ? Hosts.LEASEFS_NET : Hosts.LOOPBACK;
    TortureVerdict verdict;
    try (ScratchDisk disk = powerCut ? ScratchDisk.create() : null) {
      verdict = torture.run(keep, secure, !grpc, hosts, Optional.ofNullable(disk));
    }
    out().event(json(verdict), text(verdict));
    return verdict.passed() ? ExitCode.DONE : ExitCode.CHECK_FAILED;
  }

  private long ttlNanos() {
    if (!defaults) {
      return LeaseTimes.parse("--ttl", ttl == null ? "3s" : ttl);
    }
    if (ttl != null) {
      throw invalid("--defaults uses the masters' default lease duration", "leave out --ttl");
    }
    return Quantities.parseDuration(ServerKeys.LEASE_TTL.defaultText().orElseThrow());
  }

  private Map<String, Object> json(TortureVerdict v) {
    return Json.object(
        "passed", v.passed(),
        "void", v.isVoid(),
        "seed", seed,
        "mounts", !noMounts,
        "acknowledged", v.acknowledged(),
        "lost", v.lost(),
        "doubled", v.doubled(),
        "outOfOrder", v.outOfOrder(),
        "clientsEnded", v.clientsEnded(),
        "chunks", v.chunks(),
        "tenures", v.tenures(),
        "earlyGrants", v.earlyGrants(),
        "overlapMillis", v.overlapMillis(),
        "closestMillis", v.closestMillis() < 0 ? null : v.closestMillis(),
        "lateRefusals", v.lateRefusals(),
        "reads", v.history().reads(),
        "readsFailed", v.history().failedReads(),
        "readsStale", v.history().staleReads(),
        "histories", v.history().histories(),
        "historiesUndecided", v.history().undecided(),
        "perSecondBefore", v.perSecond(),
        "faults", v.faults(),
        "operations", v.mix().operations(),
        "operationsInterrupted", v.mix().interrupted(),
        "resources", v.mix().resources(),
        "trends", v.mix().trends().map(TrendOutput::json).orElse(null),
        "differing", v.differing(),
        "failures", v.failures());
  }

  private static String text(MixReport mix) {
    StringBuilder text = new StringBuilder();
    mix.resources()
        .forEach((server, levels) ->
            text.append(
                String.format(
                    "%s: resident outside the heap %d -> %d MiB   growth per upload %d MiB"
                        + "   descriptors %d -> %d%n",
                    server,
                    levels.residentMibBefore(),
                    levels.residentMibAfter(),
                    levels.uploadGrowthMib(),
                    levels.descriptorsBefore(),
                    levels.descriptorsAfter())));
    if (mix.resources().isEmpty()) {
      text.append(String.format("memory and descriptors were not measured%n"));
    }
    mix.trends().map(TrendOutput::text).ifPresent(text::append);
    text.append("operations:");
    mix.operations()
        .forEach((name, count) -> text.append(' ').append(name).append('=').append(count));
    return text.append(String.format("   interrupted and resolved %d%n", mix.interrupted()))
        .toString();
  }

  private String text(TortureVerdict v) {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            "records acknowledged %d   lost %d   doubled %d   out of order %d   clients ended %d%n",
            v.acknowledged(), v.lost(), v.doubled(), v.outOfOrder(), v.clientsEnded()));
    HistoryCheck history = v.history();
    text.append(
        String.format(
            "reads %d   without an answer %d   stale as they may be %d   pieces of histories"
                + " checked %d   undecided %d%n",
            history.reads(),
            history.failedReads(),
            history.staleReads(),
            history.histories(),
            history.undecided()));
    text.append(
        String.format(
            "chunks %d   tenures %d   two primaries %d ms   early grants %d   closest hand-over %s"
                + "   late mutations refused %d   replicas %s%n",
            v.chunks(),
            v.tenures(),
            v.overlapMillis(),
            v.earlyGrants(),
            v.closestMillis() < 0 ? "none" : v.closestMillis() + " ms",
            v.lateRefusals(),
            v.differing().isEmpty() ? "equal" : "DIFFER " + v.differing()));
    text.append(text(v.mix()));
    if (noMounts) {
      text.append(String.format("mounts were not tested%n"));
    }
    text.append("faults:");
    v.faults().forEach((kind, count) -> text.append(' ').append(kind).append('=').append(count));
    text.append("   seed ").append(seed).append("   ");
    text.append(v.passed() ? "PASS" : v.failures().isEmpty() ? "VOID" : "FAIL");
    if (v.isVoid()) {
      text.append(System.lineSeparator()).append("  ").append(whyVoid(v));
    }
    for (String failure : v.failures()) {
      text.append(System.lineSeparator()).append("  ").append(failure);
    }
    return text.toString();
  }

  private static String whyVoid(TortureVerdict v) {
    String why =
        v.perSecond() < TortureVerdict.LEAST_PER_SECOND
            ? v.perSecond()
                + " appends a second within a minute of the start, fewer than "
                + TortureVerdict.LEAST_PER_SECOND
            : v.faults().isEmpty() ? "no fault was injected" : "no read completed";
    return why + ": this proves nothing";
  }
}
