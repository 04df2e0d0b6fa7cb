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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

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

  /** Learns what the logs say, after the epochs have been brought up to date. */
  interface Observer {
    /** The source has taken a snapshot for a round. */
    default void snapshotTaken(StoredTree tree) {}

    /** A standby has applied any entry of its log. */
    default void standbyApplied(MirroredDirectory side, StateView view) {}

    /** A standby has logged a step of the mirror that completes no round. */
    default void standbyStepped(MirroredDirectory side, StateView view) {}

    default void completed(Epoch epoch) {}

    default void demoted(StoredTree tree) {}

    default void becameSource(Epoch ended, StoredTree tree) {}
  }

  private final EventLoop loop;
  private final Losses losses;
  private final List<Observer> observers = new ArrayList<>();
  private final List<Epoch> epochs = new ArrayList<>();
  private final Map<MirroredDirectory, State> states = new HashMap<>();

  /** The tree of the side that was last demoted, at that moment. */
  private Optional<TreeImage> demoted = Optional.empty();

  /** A locked schedule that waits for a round locks the last one, which then outlives its use. */
  private final Set<String> locked = new HashSet<>();

  /** When each side last applied an operation while its quota was full. */
  private final Map<MirroredDirectory, Long> fullNanos = new HashMap<>();

  private boolean watching = true;

  RoundRules(EventLoop loop, Losses losses, MirroredDirectory source, MirroredDirectory standby) {
    this.loop = loop;
    this.losses = losses;
    epochs.add(new Epoch(source, standby, loop.now(), Optional.empty()));
    for (MirroredDirectory side : List.of(source, standby)) {
      side.world().checks().observe((operation, _, view) -> applied(side, operation, view));
    }
  }

  void observe(Observer observer) {
    observers.add(observer);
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
    if (state.role().receives() && Protection.isFull(view, side.path())) {
      fullNanos.put(side, loop.now());
    }
    if (before != null && before.role().receives() && state.role().receives()) {
      observers.forEach(observer -> observer.standbyApplied(side, view));
    }
    if (before == null || before.equals(state)) {
      return;
    }
    loop.remember(() -> "MIRROR STATE " + state);
    if (before.role().receives() && !state.role().receives()) {
      becameSource(side, before.role() == Role.PROMOTING, view);
    } else if (!before.role().receives() && state.role().receives()) {
      demoted = Optional.of(TreeImage.of(view, side.path()));
      observers.forEach(observer -> observer.demoted(StoredTree.of(view, side.path())));
    } else if (state.role().receives() && !state.lastRound().equals(before.lastRound())) {
      completed(side, state, view);
    } else if (side.equals(epoch().standby)) {
      if (state.settings().maxLagNanos() == 0 && state.leaseNanos() == 0) {
        epoch().leaseNanos = 0; // An operator can turn the lease off without a round.
      }
      observers.forEach(observer -> observer.standbyStepped(side, view));
    }
  }

  /** Records the live tree, so that a wrong snapshot cannot hide a wrong round. */
  private void followSnapshots(MirroredDirectory side, StateView view) {
    List<String> own =
        side.snapshots(view).stream().filter(name -> name.startsWith("mirror-")).toList();
    if (!view.snapshots().locks().isEmpty()) {
      locked.addAll(side.lockedSnapshots(view));
    }
    if (loop.evaluates(SNAPSHOTS, !own.isEmpty())
        && own.stream().filter(name -> !locked.contains(name)).count() > MAX_SNAPSHOTS) {
      loop.violated(SNAPSHOTS, side + " has the snapshots " + own);
    }
    if (side.equals(epoch().source)) {
      for (String name : own) {
        epoch().snapshots.computeIfAbsent(name, _ -> taken(side, view));
      }
    }
  }

  private Epoch.Content taken(MirroredDirectory source, StateView view) {
    StoredTree stored = StoredTree.of(view, source.path());
    observers.forEach(observer -> observer.snapshotTaken(stored));
    return new Epoch.Content(TreeImage.of(view, source.path()), stored, loop.now());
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
    TreeImage received = TreeImage.of(view, snapshot);
    StoredTree stored = StoredTree.of(view, side.path());
    epoch.gaps = gaps(sent.get(), standby, received, stored);
    compare(ROUND, snapshot, received.without(epoch.gaps), sent.get().tree().without(epoch.gaps));
    compare(ROUND, side.path(), TreeImage.of(view, side.path()), received);
    epoch.mirrored = Optional.of(received);
    epoch.original = sent.get().stored();
    epoch.copy = stored;
    epoch.lastRoundTakenNanos = sent.get().takenNanos();
    if (epoch.gaps.isEmpty()) {
      epoch.mirroredUntilNanos = sent.get().takenNanos();
    }
    epoch.rounds++;
    epoch.lastRoundCompletedNanos = loop.now();
    epoch.leaseNanos = standby.leaseNanos();
    observers.forEach(observer -> observer.completed(epoch));
  }

  /**
   * The standby may have an earlier version, or none, of a file that the source has lost. If its
   * quota was full during the round, that also holds for the files that it has logged as gaps.
   */
  private List<String> gaps(
      Epoch.Content sent, State standby, TreeImage received, StoredTree stored) {
    Epoch epoch = epoch();
    boolean wasFull = fullNanos.getOrDefault(epoch.standby, Long.MIN_VALUE) >= sent.takenNanos();
    Stream<String> refused = standby.gaps().stream().filter(_ -> wasFull).map(path -> "/" + path);
    List<String> gaps =
        Stream.concat(losses.lost(epoch.source, sent.stored()).stream(), refused)
            .distinct()
            .filter(path ->
                !Objects.equals(received.entries().get(path), sent.tree().entries().get(path)))
            .toList();
    for (String path : gaps) {
      loop.reached("MIRROR_ROUND_HAS_GAPS");
      Stream<StoredTree> versions =
          Stream.concat(
              Stream.of(epoch.copy), epoch.snapshots.values().stream().map(Epoch.Content::stored));
      StoredTree.Entry left = stored.entries().get(path);
      if (left != null
          && versions
              .flatMap(tree -> tree.entries().values().stream())
              .noneMatch(file -> file.bytes().equals(left.bytes()))) {
        loop.violated(ROUND, epoch.standby + path + " has bytes that the source never had");
      }
    }
    return gaps;
  }

  private void becameSource(MirroredDirectory side, boolean promoted, StateView view) {
    Epoch ended = epoch();
    String rule = promoted ? PROMOTE : SWITCH;
    Optional<TreeImage> expected = promoted ? ended.mirrored : demoted;
    if (expected.isEmpty()
        || !(promoted || requireNonNull(states.get(ended.source)).role().receives())) {
      loop.violated(rule, side + " becomes the source too early: " + this);
      return;
    }
    compare(rule, side.path(), TreeImage.of(view, side.path()), expected.get());
    ended.endNanos = loop.now();
    ended.promoted = promoted;
    epochs.add(new Epoch(side, ended.source, loop.now(), expected));
    epoch().original = StoredTree.of(view, side.path());
    epoch().copy = ended.original;
    observers.forEach(observer -> observer.becameSource(ended, epoch().original));
  }

  private void compare(String rule, FilePath copy, TreeImage actual, TreeImage expected) {
    loop.evaluated(rule);
    actual
        .differenceFrom(expected)
        .ifPresent(difference -> loop.violated(rule, "in " + copy + ", " + difference));
  }
}
