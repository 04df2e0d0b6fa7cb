package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A write-back mount that fills its directory under nested quotas, while another client takes the
 * remaining room or lowers a limit. {@link AllowanceRules} judges the results.
 */
public final class AllowanceWorkload extends SteppedWorkload {
  private static final FilePath OUTER = new FilePath("/allowances");
  private static final FilePath INNER = OUTER.child("inner");
  static final List<FilePath> LIMITED = List.of(OUTER, INNER);

  private static final int STEPS = 3;
  private static final int FILES = 6;
  private static final int MAX_WRITE = 300;

  private final AllowanceRules rules;
  private final DelegatingClient mount;
  private final ClientStack rival;
  private final SmallFileClient rivalFiles;
  private final boolean nested;

  public AllowanceWorkload(
      SimulatedWorld world,
      SimulatedProcess process,
      boolean nested,
      AllowanceRules rules,
      Random random) {
    // The holder reads the clock under its lock, where it must not be paused.
    ClientStack holder = ClientStack.withHostClock(world, process);
    ClientStack rival = new ClientStack(world, process);
    // A file is missing after the loss of a session.
    super(
        QuotaWorkload.NAME,
        holder,
        random,
        STEPS,
        Set.of(
            ErrorCode.QUOTA_EXCEEDED,
            ErrorCode.FENCED,
            ErrorCode.FILE_IN_USE,
            ErrorCode.NOT_FOUND));
    this.rules = rules;
    this.mount = new DelegatingClient(client, DelegationWorkload.Mode.WRITE_BACK, _ -> {});
    this.rival = rival;
    this.rivalFiles = rival.newSmallFileClient();
    this.nested = nested;
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return rival.mkdirs(OUTER);
  }

  @Override
  protected CompletableFuture<?> step() {
    return leaveRoom(OUTER, 4 * FILES)
        .thenCompose(_ -> rival.mkdirs((nested ? INNER : OUTER).child(newName())))
        .thenCompose(home ->
            nested
                ? leaveRoom(INNER, 4 * FILES).thenApply(_ -> home)
                : CompletableFuture.completedFuture(home))
        .thenCompose(home -> fill(home, FILES));
  }

  @Override
  protected CompletableFuture<?> end() {
    return mount.close().whenComplete((_, _) -> rival.session.stop());
  }

  private CompletableFuture<?> fill(FileStatus home, int left) {
    if (left == 0 || isFinishing()) {
      return CompletableFuture.completedFuture(true);
    }
    String name = newName();
    return mount
        .createFile(home, name)
        .thenCompose(file ->
            ClientStack.andFinally(
                append(file).thenCompose(_ -> changeAgain(home, name, file)), _ -> file.release()))
        .thenCompose(_ ->
            random.nextInt(6) == 0
                ? mount.namespace.remove(home, name, 0).thenRun(() -> {})
                : interfere().thenRun(() -> {}))
        .thenCompose(_ -> fill(home, left - 1));
  }

  private CompletableFuture<Void> append(Descriptor file) {
    return file.write(Descriptor.APPEND, ByteBuffer.allocate(1 + random.nextInt(MAX_WRITE)));
  }

  private CompletableFuture<Void> changeAgain(FileStatus home, String name, Descriptor file) {
    return switch (random.nextInt(6)) {
      case 0 -> file.sync().thenCompose(_ -> append(file));
      case 1 ->
          mount
              .namespace
              .link(file.file().id(), home.path().child(name), home, newName())
              .thenCompose(_ -> append(file));
      default -> file.close();
    };
  }

  private CompletableFuture<?> interfere() {
    FilePath directory = nested ? pick(LIMITED) : OUTER;
    return switch (random.nextInt(8)) {
      case 0, 1 -> takeAllBytes(directory);
      case 2 -> leaveRoom(directory, 2);
      case 3 -> rival.router.ask("usage", master -> master.usage(directory));
      default -> CompletableFuture.completedFuture(true);
    };
  }

  private CompletableFuture<?> takeAllBytes(FilePath directory) {
    QuotaUsage usage = rules.logged(directory);
    int room =
        Math.clamp(usage.quota().maxBytes() - usage.usedBytes(), 1, SmallFiles.MAX_FILE_BYTES);
    return Futures.ignoreErrors(
        rivalFiles.put(
            rival.smallFile(directory.child(newName())),
            ByteBuffer.allocate(room),
            false,
            Optional.empty()),
        ErrorCode.QUOTA_EXCEEDED);
  }

  /** Sets a quota that leaves room for up to this many files. */
  private CompletableFuture<?> leaveRoom(FilePath directory, int files) {
    QuotaUsage usage = rules.logged(directory);
    Quota quota =
        new Quota(
            usage.usedBytes() + random.nextInt(files * MAX_WRITE),
            usage.usedFiles() + 1 + random.nextInt(files));
    return rival.router.change("quota", (master, id) -> master.setQuota(id, directory, quota));
  }
}
