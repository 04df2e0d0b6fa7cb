package io.leasefs.simulator.workload;

import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.common.api.Choices;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A mount and another client take turns in one tree. They set file defaults, and create directories
 * and files. Every new entry must have the settings that its creator chose, and otherwise those of
 * its directory, or else those of the cluster.
 */
public final class FileDefaultsWorkload extends MountWorkload {
  private static final String NAME = "FILE_DEFAULTS";
  private static final FilePath ROOT = new FilePath("/defaults");
  private static final int STEPS = 3;

  private final NamespaceClient other;
  private final boolean upgrading;

  /** The files with their settings, and the directories with their defaults. */
  private final List<Entry<FileDefaults>> entries = new ArrayList<>();

  private FileDefaults cluster = FileDefaults.NONE;

  /**
   * @param upgrading whether the cluster starts at a feature level that has no durability on-close
   */
  public FileDefaultsWorkload(
      SimulatedWorld world,
      ClientStack client,
      DelegationRules rules,
      Random random,
      boolean upgrading) {
    super(
        NAME,
        world,
        client,
        rules,
        random,
        STEPS,
        Set.of(ErrorCode.FENCED),
        Exemption.FILE_DEFAULTS_UNCERTAIN);
    this.other = client.newNamespaceClient();
    this.upgrading = upgrading;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    entries.clear();
    return client
        .router
        .greeting()
        .thenCompose(master -> {
          cluster =
              new FileDefaults(master.replication(), master.chunkBytes(), Durability.ON_CLOSE);
          return client.mkdirs(ROOT.child(newName()));
        })
        .thenAccept(made -> {
          entries.add(new Entry<>(made, FileDefaults.NONE));
          uncertain = false;
        });
  }

  @Override
  protected CompletableFuture<?> step() {
    return changeAndObserve(prepareIfUncertain().thenCompose(_ -> set(anyDirectory())));
  }

  @Override
  protected CompletableFuture<?> syncAndObserve() {
    return syncAndStat(entries, this::check);
  }

  /** Most changes are the mount's, because each of the others recalls its delegation. */
  @Override
  protected CompletableFuture<?> change() {
    Entry<FileDefaults> directory = anyDirectory();
    return switch (random.nextInt(12)) {
      case 0 -> set(directory);
      case 1, 2 -> put(directory);
      case 3, 4 -> mkdir(directory);
      default -> create(directory);
    };
  }

  private CompletableFuture<?> set(Entry<FileDefaults> directory) {
    directory.expected = anySettings();
    var change = new PathChange.SetFileDefaults(directory.expected);
    FilePath path = directory.status.path();
    // The other client cannot use the id, which the master may not know before a recall.
    CompletableFuture<FileStatus> changed =
        random.nextBoolean()
            ? mount.namespace.change(directory.status.id(), path, List.of(change))
            : other.apply(path, change).thenApply(Optional::orElseThrow);
    return changed.thenAccept(seen -> check(directory, seen));
  }

  private CompletableFuture<?> mkdir(Entry<FileDefaults> parent) {
    return mount
        .namespace
        .create(parent.status, newName(), NewEntry.of(new PathChange.Mkdir(false, 0755)))
        .thenAccept(seen -> created(seen, parent.expected));
  }

  /** Power failures need the run's durability, so every file asks for at least that. */
  private Durability anyDurability() {
    return random.nextInt(3) == 0 || client.swarm.durability() == Durability.SYNCED
        ? client.swarm.durability()
        : Durability.ON_CLOSE;
  }

  private CompletableFuture<?> create(Entry<FileDefaults> parent) {
    FileDefaults chosen = FileDefaults.NONE.withDurability(anyDurability());
    return mount
        .namespace
        .createFile(parent.status, newName(), NewEntry.openFile(0644, chosen.durability()))
        .thenCompose(file -> {
          if (!parent.expected.isEmpty() && !mount.delegated().isEmpty()) {
            loop.reached("FILE_DEFAULTS_APPLIED_BY_HOLDER");
          }
          created(file.status(), expected(chosen, parent));
          return ClientStack.andFinally(
              file.descriptor().write(0, ByteBuffer.allocate(10)),
              _ -> file.descriptor().release());
        });
  }

  private CompletableFuture<?> put(Entry<FileDefaults> parent) {
    FileDefaults chosen = anySettings().withDurability(anyDurability());
    var file =
        new SmallFiles.Create(
                parent.status.path().child(newName()),
                false,
                chosen.replication(),
                chosen.chunkBytes(),
                chosen.durability(),
                0644)
            .withChoices(
                Optional.of(
                    Choices.of(chosen.replication(), chosen.chunkBytes(), chosen.durability())))
            .withDefaults(cluster.replication(), cluster.chunkBytes());
    return smallFiles
        .put(file, ByteBuffer.allocate(10), false, Optional.empty())
        .thenAccept(seen -> created(seen, expected(chosen, parent)));
  }

  /** Computed without the production rule, {@link FileDefaults#orElse}. */
  private FileDefaults expected(FileDefaults chosen, Entry<FileDefaults> parent) {
    FileDefaults all = cluster;
    for (FileDefaults stronger : List.of(parent.expected, chosen)) {
      all = stronger.replication() == 0 ? all : all.withReplication(stronger.replication());
      all = stronger.chunkBytes() == 0 ? all : all.withChunkBytes(stronger.chunkBytes());
      all =
          stronger.durability() == Durability.ON_CLOSE
              ? all
              : all.withDurability(stronger.durability());
    }
    return all;
  }

  /** Other checks count on two replicas, unless the run has only one. */
  private FileDefaults anySettings() {
    int most = client.swarm.replication();
    return new FileDefaults(
        pick(List.of(0, Math.min(2, most), most)),
        (long) random.nextInt(4) << 20,
        pick(List.of(Durability.values())));
  }

  private Entry<FileDefaults> anyDirectory() {
    return pick(entries.stream().filter(entry -> entry.status.isDirectory()).toList());
  }

  private void created(FileStatus seen, FileDefaults expected) {
    entries.add(new Entry<>(seen, expected));
    check(entries.getLast(), seen);
  }

  private void check(Entry<FileDefaults> entry, FileStatus seen) {
    loop.evaluated(NAME);
    var settings = new FileDefaults(seen.replication(), seen.chunkBytes(), seen.durability());
    if (!comparable(settings).equals(comparable(entry.expected)) && !isExempt()) {
      client.violated(NAME, seen.path() + " has " + settings + " instead of " + entry.expected);
    }
  }

  /** Until the upgrade is finalized, the cluster does not distinguish on-close from replicated. */
  private FileDefaults comparable(FileDefaults settings) {
    return upgrading ? settings.withDurability(settings.durability().ofChunks()) : settings;
  }
}
