package io.leasefs.simulator.workload;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.CellLedger.Write;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One client that concatenates shared files while all clients put, rename, append to, overwrite and
 * read them. Nothing is deleted, so the {@link CellLedger} must find every cell again.
 */
public final class ConcatWorkload extends SteppedWorkload {
  private static final String NAME = "CONCAT";
  private static final int STEPS = 10;
  private static final int CELL_BYTES = 256;
  static final FilePath ROOT = new FilePath("/concat");

  /** Never a source, so its cells keep their offsets. */
  private static final FilePath ALL = ROOT.child("all");

  private static final List<FilePath> PARTS = List.of(ROOT.child("a"), ROOT.child("b"));

  private final CellLedger ledger;
  private final CellFiles files;

  public ConcatWorkload(ClientStack client, CellLedger ledger, Random random) {
    super(
        NAME,
        client,
        random,
        STEPS,
        Set.of(ErrorCode.NOT_FOUND, ErrorCode.ALREADY_EXISTS, ErrorCode.FILE_IN_USE));
    this.ledger = ledger;
    this.files = new CellFiles(client, ledger, random);
  }

  public static CellLedger newLedger(EventLoop loop) {
    return new CellLedger(loop, NAME, ROOT, CELL_BYTES);
  }

  @Override
  protected CompletableFuture<?> prepare() {
    return client.mkdirs(ROOT).thenCompose(_ -> files.put(ALL, false));
  }

  @Override
  protected CompletableFuture<?> step() {
    FilePath part = pick(PARTS);
    return switch (random.nextInt(13)) {
      case 0, 1, 2 -> files.put(part, false);
      case 3 -> publishWhileConsuming(part);
      case 4, 5 -> concatAndWrite(part);
      case 6 -> client.concat(PARTS.getFirst(), List.of(PARTS.getLast()));
      case 7 -> concatOwnFiles();
      case 8, 9 -> files.append(random.nextBoolean() ? ALL : part, false);
      case 10 -> overwrite(false);
      case 11 -> client.concat(ALL, random.nextBoolean() ? PARTS : List.of(part));
      default -> files.read(random.nextBoolean() ? ALL : part);
    };
  }

  /** The concat can remove the file before the master has answered the rename. */
  private CompletableFuture<?> publishWhileConsuming(FilePath part) {
    FilePath own = ownName();
    return files
        .put(own, false)
        .thenCompose(_ ->
            CompletableFuture.allOf(
                files.rename(own, part, false), client.concat(ALL, List.of(part))));
  }

  /** Writes to a chunk that has just moved, and that a backup may list under its former file. */
  private CompletableFuture<?> concatAndWrite(FilePath part) {
    return client
        .concat(ALL, List.of(part))
        .thenCompose(_ ->
            (random.nextInt(3) == 0 ? files.append(ALL, false) : overwrite(true))
                .thenRun(() -> {}));
  }

  private CompletableFuture<?> concatOwnFiles() {
    List<FilePath> sources = List.of(ownName(), ownName());
    return files
        .put(sources.getFirst(), false)
        .thenCombine(files.put(sources.getLast(), false), List::<Write>of)
        .thenCompose(cells -> client.concat(ALL, sources).thenRun(() -> ledger.consecutive(cells)));
  }

  private CompletableFuture<?> overwrite(boolean lastCell) {
    return files
        .read(ALL)
        .thenCompose(cells -> {
          if (cells.isEmpty()) {
            return CompletableFuture.completedFuture(true);
          }
          int index = lastCell ? cells.size() - 1 : random.nextInt(cells.size());
          return files.overwrite(ALL, index, cells.get(index)).thenApply(_ -> true);
        });
  }

  private FilePath ownName() {
    return ROOT.child("own-" + newName());
  }
}
