package io.leasefs.master.mirror.lease;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.state.mirror.MirrorGuard;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Withholds the success of a logged change once the site lease of its directory has ended, because
 * the other site may have been promoted without it. Control loop only.
 */
public final class LateReplies {
  private final SiteLeases sites;

  public LateReplies(SiteLeases sites) {
    this.sites = sites;
  }

  /**
   * Completes the reply with the result, or has the client ask again.
   *
   * @param operation called only if a lease has ended
   */
  public void complete(
      ClientId client,
      CompletableFuture<OperationResult> reply,
      OperationResult result,
      Supplier<Operation> operation) {
    complete(client, reply, result, operation, Long.MIN_VALUE);
  }

  /** As above, for a result whose place in the log is known. */
  public void complete(
      ClientId client,
      CompletableFuture<OperationResult> reply,
      OperationResult result,
      Supplier<Operation> operation,
      long ordinal) {
    for (MirrorEntry mirror : sites.mirrors()) {
      if (isLate(sites, mirror, client)
          && !isAfterStop(mirror, ordinal)
          && mayHaveChanged(mirror, operation, result)) {
        reply.completeExceptionally(withheld(mirror));
        return;
      }
    }
    reply.complete(result);
  }

  /** Throws if a lease has ended while a reply was waiting. The client's retry is judged anew. */
  public static void checkAgain(
      SiteLeases sites, ClientId client, List<SmallFiles.Change> changes) {
    for (MirrorEntry mirror : sites.mirrors()) {
      if (isLate(sites, mirror, client)
          && changes.stream()
              .flatMap(change -> Touch.of(change).stream())
              .anyMatch(touch -> sites.mayHaveChanged(mirror, touch))) {
        throw withheld(mirror);
      }
    }
  }

  private static boolean isLate(SiteLeases sites, MirrorEntry mirror, ClientId client) {
    return sites.hasEnded(mirror) && !(mirror.role().receives() && mirror.isMirror(client));
  }

  /** What succeeds after a logged stop has changed nothing, like mkdir -p of an existing path. */
  private static boolean isAfterStop(MirrorEntry mirror, long ordinal) {
    return mirror.isStopped()
        ? ordinal > mirror.stoppedAt()
        : mirror.role().receives() && ordinal > mirror.admission().token();
  }

  private static LeaseFsException withheld(MirrorEntry mirror) {
    return LeaseFsException.at(
        mirror.directory().text(),
        ErrorCode.OUTCOME_UNKNOWN,
        "its site lease ended before the change could be acknowledged");
  }

  private boolean mayHaveChanged(
      MirrorEntry mirror, Supplier<Operation> operation, OperationResult result) {
    if (!result.isApplied()) {
      return false;
    }
    try {
      List<Touch> touches = applied(operation.get(), result.valueOrThrow());
      return touches.stream().anyMatch(touch -> sites.mayHaveChanged(mirror, touch));
    } catch (LeaseFsException noLongerAdmitted) {
      return true;
    }
  }

  private static List<Touch> applied(Operation operation, OperationResult.Value value) {
    if (operation instanceof Operation.WriteFiles write
        && value instanceof OperationResult.FilesWritten written) {
      List<SmallFiles.Change> members = write.batch().members();
      return IntStream.range(0, Math.min(members.size(), written.results().size()))
          .filter(i -> written.results().get(i).isApplied())
          .mapToObj(members::get)
          .flatMap(member -> Touch.of(member).stream())
          .toList();
    }
    return operation instanceof Operation.CopyTree copy
        ? MirrorGuard.touches(copy)
        : ChangeRules.touches(operation);
  }
}
