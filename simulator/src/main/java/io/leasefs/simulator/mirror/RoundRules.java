package io.leasefs.simulator.mirror;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.TreeImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Follows the logs of both clusters, and compares their trees whenever one says that they are
 * equal: at a complete round, at a switch and at a promotion.
 */
final class RoundRules {
  static final String ROUND = "MIRROR.round";
  static final String SWITCH = "MIRROR.switch";
  static final String PROMOTE = "MIRROR.promote";
  static final String SNAPSHOTS = "MIRROR.snapshots";

  /** The last round's, the next one's, and a late request from each of two former mirrors. */
  private static final int MAX_SNAPSHOTS = 4;

  private final EventLoop loop;
  private final List<Epoch> epochs = new ArrayList<>();
  private final Map<MirroredDirectory, State> states = new HashMap<>();

  /** The tree of the side that was last demoted, at that moment. */
  private Optional<TreeImage> demoted = Optional.empty();

  private boolean watching = true;

  RoundRules(EventLoop loop, MirroredDirectory source, MirroredDirectory standby) {
    this.loop = loop;
    epochs.add(new Epoch(source, standby, loop.now(), Optional.empty()));
    for (MirroredDirectory side : List.of(source, standby)) {
      side.world().checks().observe((operation, _, view) -> applied(side, operation, view));
    }
  }

  List<Epoch> epochs() {
    return epochs;
  }

  Epoch epoch() {
    return epochs.getLast();
  }

  /** Call before a backup is restored, which takes a log back in time. */
  void stop() {
    watching = false;
  }

  @Override
  public String toString() {
    return states.get(epoch().source) + " and " + states.get(epoch().standby);
  }

  private void applied(MirroredDirectory side, Operation operation, StateView view) {
    State state = view.mirrors().find(side.path()).map(MirrorEntry::state).orElse(null);
    if (!watching || state == null || operation instanceof Operation.Barrier) {
      return;
    }
    State before = states.put(side, state);
    followSnapshots(side, view);
    if (before == null || before.equals(state)) {
      return;
    }
    loop.remember(() -> "MIRROR STATE " + state);
    if (before.role().receives() && !state.role().receives()) {
      becameSource(side, before.role() == Role.PROMOTING, TreeImage.of(view, side.path()));
    } else if (!before.role().receives() && state.role().receives()) {
      demoted = Optional.of(TreeImage.of(view, side.path()));
    } else if (state.role().receives() && !state.lastRound().equals(before.lastRound())) {
      completed(side, state, view);
    } else if (side.equals(epoch().standby)
        && state.settings().maxLagNanos() == 0
        && state.leaseNanos() == 0) {
      epoch().leaseNanos = 0; // An operator can turn the lease off without a round.
    }
  }

  /** Records the live tree, so that a wrong snapshot cannot hide a wrong round. */
  private void followSnapshots(MirroredDirectory side, StateView view) {
    List<String> own =
        side.snapshots(view).stream().filter(name -> name.startsWith("mirror-")).toList();
    if (loop.evaluates(SNAPSHOTS, !own.isEmpty()) && own.size() > MAX_SNAPSHOTS) {
      loop.violated(SNAPSHOTS, side + " has the snapshots " + own);
    }
    if (side.equals(epoch().source)) {
      for (String name : own) {
        epoch()
            .snapshots
            .computeIfAbsent(
                name, _ -> new Epoch.Content(TreeImage.of(view, side.path()), loop.now()));
      }
    }
  }

  private void completed(MirroredDirectory side, State standby, StateView view) {
    Epoch epoch = epoch();
    Optional<Epoch.Content> sent =
        requireNonNull(states.get(epoch.source)).progress().pinned().stream()
            .findFirst()
            .map(epoch.snapshots::get);
    if (!side.equals(epoch.standby) || sent.isEmpty()) {
      loop.violated(ROUND, side + " completes a round that the source has not begun: " + this);
      return;
    }
    FilePath snapshot = SnapshotApi.path(side.path(), standby.lastRound().orElseThrow().snapshot());
    for (FilePath copy : List.of(snapshot, side.path())) {
      compare(ROUND, copy, TreeImage.of(view, copy), sent.get().tree());
    }
    epoch.mirrored = sent;
    epoch.rounds++;
    epoch.lastRoundCompletedNanos = loop.now();
    epoch.leaseNanos = standby.leaseNanos();
  }

  private void becameSource(MirroredDirectory side, boolean promoted, TreeImage tree) {
    Epoch ended = epoch();
    String rule = promoted ? PROMOTE : SWITCH;
    Optional<TreeImage> expected = promoted ? ended.mirrored.map(Epoch.Content::tree) : demoted;
    if (expected.isEmpty()
        || !(promoted || requireNonNull(states.get(ended.source)).role().receives())) {
      loop.violated(rule, side + " becomes the source too early: " + this);
      return;
    }
    compare(rule, side.path(), tree, expected.get());
    ended.endNanos = loop.now();
    ended.promoted = promoted;
    epochs.add(new Epoch(side, ended.source, loop.now(), expected));
  }

  private void compare(String rule, FilePath copy, TreeImage actual, TreeImage expected) {
    loop.evaluated(rule);
    actual
        .differenceFrom(expected)
        .ifPresent(difference -> loop.violated(rule, "in " + copy + ", " + difference));
  }
}
