package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.mirror.MirrorPlan.SECOND;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import java.util.List;

/** Compares what the status and a switch claim of the standby with what {@link Losses} knows. */
final class ReadabilityRules implements RoundRules.Observer {
  static final String OK = "MIRROR.ok";
  static final String READABLE_SWITCH = "MIRROR.readable-switch";

  /** For this long after a mirror's last report, {@code mirror status} shows that report. */
  private static final long SILENT_NANOS = 20 * SECOND;

  /** A mirror may also wait for 20 s for a site that it cannot reach, and for a few retries. */
  private static final long MAX_NOTICE_NANOS = SILENT_NANOS + 25 * SECOND;

  /** A report that arrives this long after a round was sent after that round. */
  private static final long REPORT_NANOS = SECOND;

  private static final long POLL_NANOS = SECOND / 2;

  private final EventLoop loop;
  private final RoundRules rounds;
  private final Losses losses;

  /** Since when every round has had gaps, or losses that were known when it began. */
  private long incompleteSinceNanos = Epoch.NEVER;

  ReadabilityRules(EventLoop loop, RoundRules rounds, Losses losses) {
    this.loop = loop;
    this.rounds = rounds;
    this.losses = losses;
  }

  /** Keeps asking a site for the status of the mirror. */
  void watch(MirroredDirectory side, SimulatedProcess process, PlainClient client) {
    Epoch epoch = rounds.epoch();
    int round = epoch.rounds;
    long asked = loop.now();
    Runnable again =
        () -> {
          var _ = process.after(POLL_NANOS, () -> watch(side, process, client));
        };
    Futures.onDone(
        client.router.ask("mirror status", MasterApi::listMirrors),
        statuses -> {
          if (epoch == rounds.epoch() && round == epoch.rounds) {
            statuses.stream().filter(ReadabilityRules::isOk).forEach(ok -> check(side, ok, asked));
          }
          again.run();
        },
        _ -> again.run());
  }

  @Override
  public void completed(Epoch epoch) {
    boolean whole =
        epoch.gaps.isEmpty()
            && losses.knownToBeLost(epoch.standby, epoch.copy, epoch.lastRoundTakenNanos).isEmpty();
    incompleteSinceNanos = whole ? Epoch.NEVER : Math.min(incompleteSinceNanos, loop.now());
  }

  /** The switch could have known of whatever was noticed before its last round began. */
  @Override
  public void becameSource(Epoch ended, StoredTree tree) {
    incompleteSinceNanos = Epoch.NEVER;
    if (ended.promoted) {
      return;
    }
    loop.evaluated(READABLE_SWITCH);
    List<String> known = losses.knownToBeLost(ended.standby, tree, ended.lastRoundTakenNanos);
    if (!known.isEmpty()) {
      loop.violated(READABLE_SWITCH, ended.standby + " becomes the source, but has lost " + known);
    } else if (!losses.lost(ended.standby, tree).isEmpty()) {
      loop.exempted(Exemption.MIRROR_UNNOTICED_AT_SWITCH);
    }
  }

  private static boolean isOk(Status status) {
    return status.state().role() != Role.PROMOTING
        && status.silentNanos() < SILENT_NANOS
        && status.report().filter(report -> report.error().isEmpty()).isPresent();
  }

  private void check(MirroredDirectory side, Status ok, long askedNanos) {
    Epoch epoch = rounds.epoch();
    List<String> lost = losses.lost(epoch.standby, epoch.copy);
    long reportedNanos = askedNanos - ok.silentNanos();
    long overdueNanos = askedNanos - MAX_NOTICE_NANOS;
    loop.evaluated(OK);
    if (reportedNanos - REPORT_NANOS > incompleteSinceNanos
        || (overdueNanos > epoch.startNanos
            && !losses.knownToBeLost(epoch.standby, epoch.copy, overdueNanos).isEmpty())) {
      loop.violated(
          OK,
          "%s says ok, but %s has lost %s, and the last round has left out %s"
              .formatted(side, epoch.standby, lost, epoch.gaps));
    } else if (!epoch.gaps.isEmpty() || !lost.isEmpty()) {
      loop.exempted(Exemption.MIRROR_UNNOTICED);
    }
  }
}
