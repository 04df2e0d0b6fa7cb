package io.leasefs.master.cache;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.StateView;
import java.util.Optional;

/** Recognizes the operations of a delegation's holder, which do not recall it. */
final class Authors {
  private Authors() {}

  /** The session whose delayed changes the operation carries. */
  static Optional<SessionId> delegationOf(Operation operation) {
    return operation instanceof Operation.WriteFiles write
            && !write.batch().changes().isEmpty()
            && write.batch().changes().getFirst() instanceof Delegating.Changes changes
        ? Optional.of(changes.session())
        : Optional.empty();
  }

  /**
   * Whether the operation comes from this holder. The holder keeps track of its own writers. Any
   * other change that it makes is a recall like anyone's.
   */
  static boolean isFrom(CacheSessionEntry holder, Operation operation, StateView view) {
    return delegationOf(operation).equals(Optional.of(holder.session()))
        || writerCall(operation)
            .filter(call -> holder.isOf(call.id().client()))
            .filter(call ->
                call.caller().map(Identity::name).equals(view.identities().owner(holder.session())))
            .isPresent();
  }

  /** Only another client's change of files makes a holder back off. */
  static Delegating.Demand demandOn(CacheSessionEntry holder, Operation operation) {
    boolean competes =
        switch (operation) {
          case Operation.FileOperation o -> !holder.isOf(o.call().id().client());
          case Operation.WriteFiles o -> !holder.isOf(o.call().id().client());
          default -> false;
        };
    return competes ? Delegating.Demand.YIELD : Delegating.Demand.RETURN;
  }

  /** Whether a client awaits this change of the namespace, and would repeat it if told to. */
  static boolean isFromClient(Operation operation) {
    return operation instanceof Operation.NamespaceOperation
        || operation instanceof Operation.WriteFiles
        || (operation instanceof Operation.EmptyTrash empty && empty.call().isPresent());
  }

  /** The call of a client's change of the namespace. */
  static Optional<Operation.ClientCall> callOf(Operation operation) {
    return switch (operation) {
      case Operation.NamespaceOperation o -> Optional.of(o.call());
      case Operation.WriteFiles o -> Optional.of(o.call());
      default -> Optional.empty();
    };
  }

  /** The call of an operation that only opens, truncates or closes a file. */
  private static Optional<Operation.ClientCall> writerCall(Operation operation) {
    return switch (operation) {
      case Operation.OpenForWrite o -> Optional.of(o.call());
      case Operation.OpenExclusive o -> Optional.of(o.call());
      case Operation.MakeHole o -> Optional.of(o.call());
      case Operation.Truncate o -> Optional.of(o.call());
      case Operation.WriteFiles o when o.batch().changes().stream().allMatch(Authors::onlyCloses) ->
          Optional.of(o.call());
      default -> Optional.empty();
    };
  }

  private static boolean onlyCloses(SmallFiles.Change change) {
    return change instanceof SmallFiles.Close close && close.publication().isEmpty();
  }
}
