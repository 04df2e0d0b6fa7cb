package io.leasefs.simulator.workload;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Recounts the directories of the {@link QuotaWorkload} after every logged operation. The master's
 * totals must equal the recount, no total may grow beyond its limit, and a rejected operation must
 * change nothing.
 */
public final class QuotaRules implements Checks.LogObserver {
  private final EventLoop loop;

  /** Every file that was an unfinished put. These count, but are not listed. */
  private final Set<FileId> hidden = new LinkedHashSet<>();

  private Map<FileId, QuotaUsage> totals = Map.of();
  private List<FileStatus> entries = List.of();

  public QuotaRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.Barrier) {
      return;
    }
    List<FileStatus> now = entries(result, view);
    if (isRejected(result) && !now.equals(entries)) {
      violated(operation + " is rejected and changes " + entries + " to " + now);
    }
    entries = now;
    Map<FileId, QuotaUsage> before = totals;
    totals = new HashMap<>();
    for (FileStatus directory : entries) {
      if (directory.folder()) {
        QuotaUsage usage = view.quota(directory.path());
        QuotaUsage recount = recount(view, directory.path(), usage.quota());
        if (!usage.equals(recount)) {
          violated(directory.path() + " has " + usage + ", but a recount gives " + recount);
        }
        totals.put(directory.id(), recount);
        QuotaUsage earlier = before.get(directory.id());
        if (earlier != null && exceeds(earlier, recount) && !isExempt(operation, view)) {
          violated(
              operation + " takes " + directory.path() + " from " + earlier + " to " + recount);
        }
      }
    }
  }

  private List<FileStatus> entries(OperationResult result, StateView view) {
    List<FileId> opened =
        switch (result) {
          case OperationResult.Applied(OperationResult.Opened one) -> List.of(one.file());
          case OperationResult.Applied(OperationResult.FilesWritten written) ->
              view.openFiles(written.session());
          default -> List.of();
        };
    opened.stream().filter(file -> isUnfinishedPut(view, file)).forEach(hidden::add);
    List<FileStatus> found = new ArrayList<>(Trees.below(view, QuotaWorkload.ROOT));
    hidden.stream()
        .filter(file -> isUnfinishedPut(view, file))
        .forEach(file -> found.add(view.stat(file).orElseThrow()));
    return found;
  }

  private static boolean isUnfinishedPut(StateView view, FileId file) {
    return view.path(file)
        .filter(path -> path.isWithin(QuotaWorkload.ROOT))
        .filter(path -> path.name().startsWith(FilePath.HIDDEN_PREFIX))
        .isPresent();
  }

  private QuotaUsage recount(StateView view, FilePath directory, Quota quota) {
    long bytes = 0;
    long files = 0;
    for (FileStatus entry : entries) {
      if (entry.path().parent().isWithin(directory)) {
        files++;
        if (!entry.folder()) {
          for (ChunkHandle chunk : view.file(entry.id()).orElseThrow().chunks()) {
            bytes += chargedBytes(view.chunk(chunk).orElseThrow());
          }
        }
      }
    }
    return new QuotaUsage(quota, bytes, files);
  }

  private static long chargedBytes(ChunkEntry chunk) {
    return chunk.hasFinalLength()
        ? chunk.loggedLength().orElseThrow()
        : chunk.spec().capacityBytes();
  }

  private static boolean exceeds(QuotaUsage before, QuotaUsage after) {
    return exceeds(before.usedBytes(), after.usedBytes(), after.quota().maxBytes())
        || exceeds(before.usedFiles(), after.usedFiles(), after.quota().maxFiles());
  }

  private static boolean exceeds(long before, long after, long limit) {
    return limit != Quota.UNLIMITED && after > before && after > limit;
  }

  /** Quotas limit neither a restore nor the repair of a file that has no writer. */
  private static boolean isExempt(Operation operation, StateView view) {
    if (operation instanceof Operation.RestoreOperation) {
      return true;
    }
    return operation instanceof Operation.BeginChange begin
        && view.chunk(begin.chunk())
            .flatMap(chunk -> view.file(chunk.spec().file()))
            .filter(file -> file.openings().isEmpty())
            .isPresent();
  }

  private static boolean isRejected(OperationResult result) {
    return result instanceof OperationResult.Applied(OperationResult.FilesWritten written)
        ? written.results().stream().noneMatch(OperationResult::isApplied)
        : !result.isApplied();
  }

  private void violated(String message) {
    loop.violated(QuotaWorkload.NAME, message);
  }
}
