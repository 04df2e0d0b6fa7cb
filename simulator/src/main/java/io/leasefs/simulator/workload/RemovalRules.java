package io.leasefs.simulator.workload;

import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ReplyRules.Request;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashSet;
import java.util.Set;

/** Checks that each name that a mount removes, under a delegation or not, goes to the trash. */
public final class RemovalRules implements Checks.LogObserver {
  private static final PathChange UNLINK = DelegationClient.removing(false);

  private final EventLoop loop;

  /** A repeated request gets its first result, and changes nothing. */
  private final Set<Request> seen = new HashSet<>();

  private long trashCount;

  public RemovalRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    long added = view.trashCount() - trashCount;
    trashCount = view.trashCount();
    if (operation instanceof Operation.WriteFiles write
        && result instanceof OperationResult.Applied(OperationResult.FilesWritten written)
        && seen.add(new Request(write.call().id()))
        && written.results().stream().allMatch(OperationResult::isApplied)) {
      long removed = write.batch().members().stream().filter(RemovalRules::isUnlink).count();
      if (added < removed && removed > 0) {
        loop.violated(
            LinkWorkload.NAME,
            operation + " removes " + removed + " names, but leaves " + added + " trash entries");
      }
    }
  }

  /** A removal in a versioned bucket leaves an old version instead. */
  private static boolean isUnlink(SmallFiles.Change change) {
    return change instanceof PathChange.At at
        && at.change().equals(UNLINK)
        && !Buckets.contain(at.path());
  }
}
