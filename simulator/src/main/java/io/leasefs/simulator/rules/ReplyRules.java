package io.leasefs.simulator.rules;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.Host;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * I9: compares every reply to a change with the log. An applied change is never answered with a
 * definite error, neither before nor after it is applied, and only an applied change succeeds.
 */
public final class ReplyRules implements Checks.LogObserver {
  /** What all attempts of one request have in common. */
  public record Request(ClientId client, long sequence) {
    public Request(RequestId id) {
      this(id.client(), id.sequence());
    }
  }

  private record Applied(Operation operation, OperationResult.Value value) {}

  private final EventLoop loop;
  private final ClusterView cluster;
  private final Map<Request, Applied> applied = new HashMap<>();
  private final Map<Request, ErrorCode> refused = new HashMap<>();

  /** Clients from before a restore, whose last requests may still arrive. */
  private final Set<ClientId> outdated = new HashSet<>();

  private final Map<Host, SuccessObserver> observers = new HashMap<>();

  ReplyRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    Operation.ClientCall call = callOf(operation);
    if (call != null && result instanceof OperationResult.Applied(OperationResult.Value value)) {
      Request request = new Request(call.id());
      applied.put(request, new Applied(operation, value));
      if (refused.containsKey(request)) {
        loop.violated("I9", operation + " is applied after the reply " + refused.get(request));
      }
    }
  }

  static Operation.@Nullable ClientCall callOf(Operation operation) {
    return switch (operation) {
      case Operation.NamespaceOperation change -> change.call();
      case Operation.WriteFiles write -> write.call();
      case Operation.ReserveChunks reserve -> reserve.call();
      case Operation.EmptyTrash empty -> empty.call().orElse(null);
      default -> null;
    };
  }

  public void observe(Host client, SuccessObserver observer) {
    observers.put(client, observer);
  }

  public Optional<SuccessObserver> observerOf(Host client) {
    return Optional.ofNullable(observers.get(client));
  }

  /** Called when a master answers a change with a success. */
  public void succeeded(Host client, RequestId id) {
    Applied change = applied.get(new Request(id));
    if (change != null) {
      observerOf(client).ifPresent(one -> one.changed(change.operation(), change.value()));
    }
  }

  void logReplaced() {
    applied.keySet().forEach(request -> outdated.add(request.client()));
    refused.clear();
  }

  /** Called when a master answers one attempt of a change. */
  public void replied(
      String method, RequestId id, @Nullable Object reply, @Nullable Throwable failure) {
    if (loop.exempts(Exemption.I9_BEFORE_RESTORE, outdated.contains(id.client()))) {
      return;
    }
    Request request = new Request(id);
    Applied change = applied.get(request);
    if (failure != null) {
      ErrorCode code = Futures.failureOf(failure).code();
      boolean lostOpening =
          change != null
              && loop.exempts(Exemption.I9_LOST_OPENING, reportsLostOpening(change, code));
      if (code.reaction() == ErrorCode.Reaction.TELL && !lostOpening) {
        refused.put(request, code);
        if (change != null) {
          loop.violated(
              "I9", method + " " + id + " was applied and fails: " + Futures.failureOf(failure));
        }
      }
    } else if (change == null) {
      loop.violated("I9", method + " " + id + " succeeds and was not applied");
    } else if (reply instanceof SmallFiles.BatchResult batch
        && change.value() instanceof OperationResult.FilesWritten written) {
      compare(id, batch.outcomes(), written.results());
    }
  }

  /**
   * These requests change no content. They return the right to write, and fail if another writer
   * has taken it since, or if the file or chunk has been removed.
   */
  private boolean reportsLostOpening(Applied change, ErrorCode code) {
    Predicate<StateView> lost =
        switch (change.value()) {
          case OperationResult.Opened opened when opened.created().isEmpty() ->
              view ->
                  view.file(opened.file())
                      .filter(file -> file.place() != FileEntry.Place.DELETING)
                      .map(file -> code == ErrorCode.FENCED && isTakenOver(file, change, opened))
                      .orElse(true);
          case OperationResult.Added added when code == ErrorCode.NOT_FOUND ->
              view -> view.chunk(added.chunk()).isEmpty() || isFileRemoved(change, view);
          default -> null;
        };
    return lost != null
        && (code == ErrorCode.FENCED || code == ErrorCode.NOT_FOUND)
        && (!cluster.isNewest() || cluster.read(lost::test));
  }

  /** A chunk outlives its file if a concat has moved it, or a snapshot or clone shares it. */
  private static boolean isFileRemoved(Applied change, StateView view) {
    return switch (change.operation()) {
      case Operation.AddChunk add -> view.file(add.file()).isEmpty();
      case Operation.AttachSpare attach -> view.file(attach.file()).isEmpty();
      default -> false;
    };
  }

  private static boolean isTakenOver(
      FileEntry file, Applied change, OperationResult.Opened opened) {
    return change.operation() instanceof Operation.OpenForWrite open
        ? open.token() < file.fenceFloor()
        : file.openings().stream().noneMatch(held -> held.openNumber() == opened.openNumber());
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
