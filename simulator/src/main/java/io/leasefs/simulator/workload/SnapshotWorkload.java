package io.leasefs.simulator.workload;

import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SnapshotSchedule;
import io.leasefs.common.model.SnapshotTiers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** One client that takes, locks, reads and deletes snapshots and clones of the others' files. */
public final class SnapshotWorkload extends SteppedWorkload {
  private static final int STEPS = 9;
  private static final int FILES_READ = 4;
  private static final long MAX_LOCK_MILLIS = 4_000;
  private static final FilePath CLONES = new FilePath("/clones");

  /** Most of these exist only in some runs. */
  private static final List<FilePath> CLONED =
      List.of(
          new FilePath("/shared"),
          EditWorkload.PATH,
          CloneWorkload.ROOT,
          ConcatWorkload.ROOT,
          QuotaWorkload.ROOT);

  private final Copies requests;
  private final List<SnapshotRules.Copy> own = new ArrayList<>();
  private final Random tierDraws;
  private boolean scheduled;

  public SnapshotWorkload(
      ClientStack client, SnapshotRules rules, Random random, Random tierDraws) {
    super(SnapshotRules.NAME, client, random, STEPS, Set.of());
    this.requests = new Copies(client, rules);
    this.tierDraws = tierDraws;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return tierDraws.nextInt(8) == 0
        ? snapshotRoot().thenCompose(_ -> scheduleTiers())
        : snapshotRoot();
  }

  @Override
  protected CompletableFuture<?> step() {
    return switch (random.nextInt(own.isEmpty() ? 4 : 10)) {
      case 0 -> snapshotRoot();
      case 1 -> own.size() == 1 ? schedule() : snapshotRoot();
      case 2, 3 -> cloneIfExists(pick(CLONED));
      case 4 -> clone(pick(own).target);
      case 5, 6 -> readSome(pick(own));
      default -> readAndDelete(own.remove(random.nextInt(own.size())));
    };
  }

  @Override
  protected CompletableFuture<?> end() {
    return scheduled ? Copies.unlessLocked(Copies.schedule(client, Optional.empty())) : super.end();
  }

  private CompletableFuture<?> schedule() {
    scheduled = true;
    long interval = intervalMillis();
    var schedule = new SnapshotSchedule(interval, interval * random.nextInt(1, 3));
    return Copies.unlessLocked(
        random.nextBoolean()
            ? requests.lock(schedule, lockMillis())
            : Copies.schedule(client, Optional.of(schedule)));
  }

  /** A later {@link #schedule} tries to replace these tiers, as an older client would. */
  private CompletableFuture<?> scheduleTiers() {
    scheduled = true;
    long interval = intervalMillis();
    var tiers =
        SnapshotTiers.of(
            new SnapshotSchedule(interval, interval),
            new SnapshotSchedule(2 * interval, interval * tierDraws.nextInt(2, 5)));
    OptionalLong lockMillis =
        tierDraws.nextBoolean()
            ? OptionalLong.of(tierDraws.nextLong(1_000, MAX_LOCK_MILLIS))
            : OptionalLong.empty();
    return Copies.unlessLocked(requests.schedule(tiers, lockMillis));
  }

  private long intervalMillis() {
    return Math.max(1_000, client.swarm.loadNanos() / 1_000_000 / STEPS);
  }

  private CompletableFuture<?> snapshotRoot() {
    return requests.snapshot(FilePath.ROOT, newName()).thenCompose(this::keep);
  }

  private CompletableFuture<?> keep(SnapshotRules.Copy snapshot) {
    own.add(snapshot);
    return random.nextInt(3) == 0
        ? requests.lock(snapshot, lockMillis())
        : CompletableFuture.completedFuture(true);
  }

  private long lockMillis() {
    return random.nextLong(1_000, MAX_LOCK_MILLIS);
  }

  private CompletableFuture<?> cloneIfExists(FilePath source) {
    return client
        .router
        .ask("list", master -> master.list(FilePath.ROOT, "", 1_000))
        .thenCompose(entries ->
            entries.stream().anyMatch(entry -> entry.path().equals(source))
                ? clone(source)
                : CompletableFuture.completedFuture(true));
  }

  private CompletableFuture<Boolean> clone(FilePath source) {
    return client
        .mkdirs(CLONES)
        .thenCompose(_ -> requests.clone(source, CLONES.child(newName())))
        .thenApply(own::add);
  }

  private CompletableFuture<?> readSome(SnapshotRules.Copy copy) {
    List<FileStatus> files = new ArrayList<>(copy.files());
    Collections.shuffle(files, random);
    return requests.read(files.subList(0, Math.min(FILES_READ, files.size())));
  }

  private CompletableFuture<?> readAndDelete(SnapshotRules.Copy copy) {
    return readSome(copy).thenCompose(_ -> Copies.unlessLocked(requests.delete(copy)));
  }
}
