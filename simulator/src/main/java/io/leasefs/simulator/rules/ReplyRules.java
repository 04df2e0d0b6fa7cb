package io.leasefs.simulator.rules;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * I9: compares every reply to a change with the log. An applied change is never answered with a
 * definite error, neither before nor after it is applied, and only an applied change succeeds.
 */
public final class ReplyRules implements Checks.LogObserver {
  private record Request(ClientId client, long sequence) {
    Request(RequestId id) {
      this(id.client(), id.sequence());
    }
  }

  private final EventLoop loop;
  private final Map<Request, OperationResult.Value> applied = new HashMap<>();
  private final Map<Request, ErrorCode> refused = new HashMap<>();

  /** Clients from before a restore, whose last requests may still arrive. */
  private final Set<ClientId> outdated = new HashSet<>();

  ReplyRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    Operation.ClientCall call =
        switch (operation) {
          case Operation.NamespaceOperation change -> change.call();
          case Operation.WriteFiles write -> write.call();
          case Operation.ReserveChunks reserve -> reserve.call();
          case Operation.EmptyTrash empty -> empty.call().orElse(null);
          default -> null;
        };
    if (call != null && result instanceof OperationResult.Applied(OperationResult.Value value)) {
      Request request = new Request(call.id());
      applied.put(request, value);
      if (refused.containsKey(request)) {
        loop.violated("I9", operation + " is applied after the reply " + refused.get(request));
      }
    }
  }

  void logReplaced() {
    applied.keySet().forEach(request -> outdated.add(request.client()));
    refused.clear();
  }

  /** Called when a master answers one attempt of a change. */
  public void replied(
      String method, RequestId id, @Nullable Object reply, @Nullable Throwable failure) {
    if (outdated.contains(id.client())) {
      return;
    }
    Request request = new Request(id);
    OperationResult.Value value = applied.get(request);
    if (failure != null) {
      ErrorCode code = Futures.failureOf(failure).code();
      boolean lostOpening = value != null && reportsLostOpening(method, code);
      if (code.reaction() == ErrorCode.Reaction.TELL && !lostOpening) {
        refused.put(request, code);
        if (value != null) {
          loop.violated(
              "I9", method + " " + id + " was applied and fails: " + Futures.failureOf(failure));
        }
      }
    } else if (value == null) {
      loop.violated("I9", method + " " + id + " succeeds and was not applied");
    } else if (reply instanceof SmallFiles.BatchResult batch
        && value instanceof OperationResult.FilesWritten written) {
      compare(id, batch.outcomes(), written.results());
    }
  }

  /**
   * These requests change no content. They return the right to write, and fail if another writer
   * has taken it since, or if the file or chunk has been removed.
   */
  private static boolean reportsLostOpening(String method, ErrorCode code) {
    return List.of("openForWrite", "reopenForWrite", "openExclusive", "addChunk").contains(method)
        && (code == ErrorCode.FENCED || code == ErrorCode.NOT_FOUND);
  }

  private void compare(RequestId id, List<SmallFiles.Outcome> told, List<OperationResult> logged) {
    for (int i = 0; i < logged.size(); i++) {
      if (logged.get(i).isApplied() != (told.get(i) instanceof SmallFiles.Succeeded)) {
        loop.violated(
            "I9", "batch " + id + " logged " + logged.get(i) + " and answers " + told.get(i));
      }
    }
  }
}
