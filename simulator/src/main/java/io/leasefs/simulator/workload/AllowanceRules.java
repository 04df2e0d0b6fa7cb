package io.leasefs.simulator.workload;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ReplyRules.Request;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the quotas of the {@link AllowanceWorkload}. No total grows beyond its limit, a put is
 * refused only if it does not fit, and a holder's delayed change is never refused.
 */
public final class AllowanceRules implements Checks.LogObserver {
  private final EventLoop loop;
  private final Map<FilePath, QuotaUsage> totals = new TreeMap<>();

  /** A repeated request gets its first result, whatever the state is by then. */
  private final Set<Request> refused = new HashSet<>();

  public AllowanceRules(EventLoop loop) {
    this.loop = loop;
  }

  /** The totals in the log. Unlike a lookup, this makes no holder flush. */
  QuotaUsage logged(FilePath directory) {
    return totals.getOrDefault(directory, new QuotaUsage(Quota.NONE, 0, 0, Optional.empty()));
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    for (FilePath directory : AllowanceWorkload.LIMITED) {
      if (view.exists(directory)) {
        QuotaUsage now = view.quota(directory);
        QuotaUsage before = totals.put(directory, now);
        if (before != null
            && QuotaRules.exceeds(before, now)
            && !loop.exempts(Exemption.QUOTA_OVER_LIMIT, QuotaRules.isExempt(operation, view))) {
          violated(operation + " takes " + directory + " from " + before + " to " + now);
        }
      }
    }
    if (operation instanceof Operation.WriteFiles write
        && result instanceof OperationResult.Applied(OperationResult.FilesWritten written)) {
      loop.evaluated(QuotaWorkload.NAME);
      for (OperationResult one : written.results()) {
        if (one instanceof OperationResult.Rejected rejected
            && rejected.code() == ErrorCode.QUOTA_EXCEEDED
            && refused.add(new Request(write.call().id()))) {
          checkRefusal(write.batch().changes(), rejected);
        }
      }
    }
  }

  private void checkRefusal(List<SmallFiles.Change> changes, OperationResult.Rejected rejected) {
    QuotaUsage usage = totals.get(new FilePath(rejected.path()));
    if (changes.getFirst() instanceof Delegating.Changes) {
      violated("a change that its holder has acknowledged is refused: " + rejected.message());
    } else if (usage != null
        && changes.size() == 1
        && changes.getFirst() instanceof SmallFiles.Put put) {
      long bytes = usage.usedBytes() + put.content().map(SmallFiles.Content::lengthBytes).orElse(0);
      if (!QuotaRules.exceeds(
          usage, new QuotaUsage(usage.quota(), bytes, usage.usedFiles() + 1, Optional.empty()))) {
        violated(put + " is refused although it fits: " + rejected.message());
      }
    }
  }

  private void violated(String message) {
    loop.violated(QuotaWorkload.NAME, message);
  }
}
