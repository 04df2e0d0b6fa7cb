package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Divides what the target's quotas leave among the files of a run, before their data is sent. A
 * file that the master refused later would cross the link in vain in every round, and would take
 * the room of other files meanwhile.
 *
 * <p>It counts the least that a file needs, so the master may still refuse a file that it admits.
 */
final class Room {
  private static final int MAX_CACHED_DIRECTORIES = 10_000;

  /** A quota, with its usage when it was read plus the claims since then. */
  private static final class Budget {
    final FilePath directory;
    final Quota quota;
    long bytes;
    long files;

    Budget(FilePath directory, QuotaUsage usage) {
      this.directory = directory;
      this.quota = usage.quota();
      this.bytes = usage.usedBytes();
      this.files = usage.usedFiles();
    }

    void require(String unit, long limit, long used, long more) {
      if (limit != Quota.UNLIMITED && more > 0 && used + more > limit) {
        throw LeaseFsException.at(
            directory.text(),
            ErrorCode.QUOTA_EXCEEDED,
            "quota exceeded: %d of %d %s used, %d more needed".formatted(used, limit, unit, more));
      }
    }
  }

  private final Transfer transfer;
  private final boolean enabled;

  /** The quotas of each directory and of those above it. */
  private final Map<FilePath, CompletableFuture<List<Budget>>> budgets = new HashMap<>();

  /** Unless it is enabled, it admits every file. */
  Room(Transfer transfer, boolean enabled) {
    this.transfer = transfer;
    this.enabled = enabled;
  }

  /** One file's part of the room. */
  final class Claim {
    private final FileStatus wanted;
    private final Optional<FileStatus> present;
    private final List<Runnable> refunds = new ArrayList<>();

    Claim(FileStatus wanted, Optional<FileStatus> present) {
      this.wanted = wanted;
      this.present = present;
    }

    /**
     * Replaces what it has taken before. If the file does not fit, it fails with QUOTA_EXCEEDED,
     * and notes that for {@link SkippedFiles}.
     *
     * @param inPlace whether the present copy may be written, instead of a second version
     */
    CompletableFuture<Void> take(boolean inPlace) {
      release();
      if (!enabled) {
        return done();
      }
      TreeTransfer.Job job = transfer.job();
      return budgetsOf(job.target().child(Transfer.relative(job.newRoot(), wanted.path())).parent())
          .thenCompose(limits ->
              limits.isEmpty()
                  ? done()
                  : transfer
                      .target()
                      .find(transfer.staging().part(wanted))
                      .thenAccept(part -> take(limits, part, inPlace)));
    }

    void release() {
      refunds.forEach(Runnable::run);
      refunds.clear();
    }

    private void take(List<Budget> limits, Optional<FileStatus> part, boolean inPlace) {
      try {
        for (Budget budget : limits) {
          boolean coversStaging = transfer.staging().directory().isWithin(budget.directory);
          take(budget, part.filter(_ -> coversStaging), coversStaging && !inPlace);
        }
      } catch (LeaseFsException full) {
        release();
        transfer.counters().refusals.put(wanted.id(), full);
        throw full;
      }
    }

    private void take(Budget budget, Optional<FileStatus> counted, boolean bothVersions) {
      long toWrite = wanted.lengthBytes() - lengthOf(counted);
      long bytes = toWrite - lengthOf(present);
      long files = present.isEmpty() && counted.isEmpty() ? 1 : 0;
      budget.require(
          "bytes", budget.quota.maxBytes(), budget.bytes, bothVersions ? toWrite : bytes);
      budget.require("files", budget.quota.maxFiles(), budget.files, files);
      budget.bytes += bytes;
      budget.files += files;
      refunds.add(() -> {
        budget.bytes -= bytes;
        budget.files -= files;
      });
    }
  }

  private static long lengthOf(Optional<FileStatus> file) {
    return file.map(FileStatus::lengthBytes).orElse(0L);
  }

  private CompletableFuture<List<Budget>> budgetsOf(FilePath directory) {
    CompletableFuture<List<Budget>> found = budgets.get(directory);
    if (found == null) {
      CompletableFuture<List<Budget>> above =
          directory.isRoot() ? completedFuture(List.of()) : budgetsOf(directory.parent());
      found = above.thenCombine(read(directory), Room::joined);
      if (budgets.size() >= MAX_CACHED_DIRECTORIES) {
        budgets.keySet().removeIf(other -> !directory.isWithin(other));
      }
      budgets.put(directory, found);
    }
    return found;
  }

  /** The directory of a donor that is provided early may not exist yet. */
  private CompletableFuture<Optional<Budget>> read(FilePath directory) {
    CompletableFuture<QuotaUsage> usage =
        transfer.target().ask("quota of " + directory, master -> master.quota(directory));
    return tolerate(usage, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY)
        .thenApply(found ->
            found
                .filter(it -> !it.quota().equals(Quota.NONE))
                .map(it -> new Budget(directory, it)));
  }

  private static List<Budget> joined(List<Budget> above, Optional<Budget> own) {
    List<Budget> all = new ArrayList<>(above);
    own.ifPresent(all::add);
    return all;
  }
}
