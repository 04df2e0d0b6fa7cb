package io.leasefs.master.term;

import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Stands between the leader's proposals and its log, and may delay them. Control loop only. */
public interface ProposalGate {
  /** Calls {@code append} once, now or later, or fails the result without appending. */
  CompletableFuture<Committed> pass(
      Operation operation, Function<Operation, CompletableFuture<Committed>> append);
}
