package io.leasefs.simulator.workload;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RenameMode;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One client that changes files in and around two nested directories with tight quotas. {@link
 * QuotaRules} checks the totals, and the {@link CellLedger} that refused writes leave nothing.
 */
public final class QuotaWorkload extends SteppedWorkload {
  static final String NAME = "QUOTA";
  static final FilePath ROOT = new FilePath("/quota");

  private static final int STEPS = 14;
  private static final int CELL_BYTES = 512;
  static final FilePath OUTER = ROOT.child("outer");
  static final FilePath INNER = OUTER.child("inner");
  private static final List<FilePath> DIRECTORIES = List.of(ROOT, OUTER, INNER);

  /** Apart from versions, only files of this name are deleted, replaced or truncated. */
  private static final String SCRATCH = "scratch";

  private static final String KEPT = "kept";

  /** Files of this name, and no others, are expendable when they are deleted or replaced. */
  static final String VERSION = "version";

  private final CellFiles files;

  public QuotaWorkload(ClientStack client, CellLedger ledger, Random random) {
    super(
        NAME,
        client,
        random,
        STEPS,
        Set.of(
            ErrorCode.QUOTA_EXCEEDED,
            ErrorCode.NOT_FOUND,
            ErrorCode.ALREADY_EXISTS,
            ErrorCode.FILE_IN_USE,
            ErrorCode.IS_A_DIRECTORY,
            ErrorCode.INVALID_ARGUMENT));
    this.files = new CellFiles(client, ledger, random);
  }

  public static CellLedger newLedger(EventLoop loop) {
    return new CellLedger(loop, NAME, ROOT, CELL_BYTES);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client
        .mkdirs(INNER)
        .thenCompose(_ -> setQuota(pick(List.of(OUTER, INNER))))
        .thenCompose(_ ->
            CompletableFuture.allOf(
                files.put(pick(DIRECTORIES).child(KEPT), false),
                files.put(pick(DIRECTORIES).child(SCRATCH), true)));
  }

  @Override
  protected CompletableFuture<?> step() {
    boolean scratch = random.nextBoolean();
    String name = scratch ? SCRATCH : KEPT;
    int index = random.nextInt(DIRECTORIES.size());
    FilePath directory = DIRECTORIES.get(index);
    FilePath path = directory.child(name);
    FilePath other =
        DIRECTORIES.get((index + 1 + random.nextInt(2)) % DIRECTORIES.size()).child(name);
    return switch (random.nextInt(19)) {
      case 0, 1, 2, 3 -> files.put(path, scratch);
      case 4, 5, 6 -> files.append(path, scratch);
      case 7, 8 ->
          scratch && random.nextBoolean() ? move(path, other) : files.rename(path, other, scratch);
      case 9, 10 -> client.concat(path, List.of(other));
      case 11 -> files.truncate(directory.child(SCRATCH), random.nextInt(2));
      case 12 -> deleteAndRestore(directory.child(SCRATCH));
      case 13 -> client.mkdirs(directory.child("x").child("y"));
      case 14 -> moveInnerOutAndBack();
      case 15, 16 ->
          putAndExpend(directory.child(VERSION))
              .thenCompose(_ -> putAndExpend(directory.child(VERSION)));
      case 17 ->
          files
              .append(directory.child(SCRATCH), true)
              .thenCombine(client.delete(directory.child(SCRATCH), false, false), (_, _) -> true);
      default -> setQuota(pick(List.of(OUTER, INNER)));
    };
  }

  /** Leaves room for up to two open chunks and a few cells. */
  private CompletableFuture<?> setQuota(FilePath directory) {
    long bytes =
        (long) random.nextInt(3) * CellFiles.CHUNK_BYTES + (long) random.nextInt(6) * CELL_BYTES;
    Quota quota =
        new Quota(
            bytes,
            random.nextBoolean() ? Quota.UNLIMITED : 1 + random.nextInt(5),
            random.nextBoolean() ? Quota.UNLIMITED : (long) random.nextInt(4) * CELL_BYTES);
    return client.router.change(
        "quota of " + directory, (master, id) -> master.setQuota(id, directory, quota));
  }

  private CompletableFuture<?> move(FilePath from, FilePath to) {
    return client.router.change(
        "move " + from, (master, id) -> master.move(id, from, to, RenameMode.OVERWRITE));
  }

  /** The put in between may use the quota that the deletion has freed. */
  private CompletableFuture<?> deleteAndRestore(FilePath path) {
    return client
        .delete(path, false, random.nextInt(4) == 0)
        .thenCompose(_ -> files.put(path.parent().child(KEPT), false).handle((_, _) -> true))
        .thenCompose(
            _ -> client.router.change("restore " + path, (master, id) -> master.restore(id, path)));
  }

  private CompletableFuture<?> putAndExpend(FilePath path) {
    return files
        .put(path, true, PublishOptions.NONE.withExpendable(true))
        .thenCompose(_ ->
            client.router.change(
                "delete " + path, (master, id) -> master.deleteExpendable(id, path)));
  }

  private CompletableFuture<?> moveInnerOutAndBack() {
    FilePath outside = ROOT.child(INNER.name());
    return files
        .rename(INNER, outside, false)
        .thenCompose(_ -> files.put(outside.child(SCRATCH), true))
        .handle((_, _) -> true)
        .thenCompose(_ -> files.rename(outside, INNER, false));
  }
}
