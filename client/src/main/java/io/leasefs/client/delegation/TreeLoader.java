package io.leasefs.client.delegation;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Fetches what a {@link Miss} needs into a session's trees. Guarded by the monitor. */
final class TreeLoader {
  /** A larger directory is left to the master. */
  private static final int MAX_ENTRIES = 10_000;

  private final Holder holder;
  private final DelegationSession session;

  TreeLoader(Holder holder, DelegationSession session) {
    this.holder = holder;
    this.session = session;
  }

  /** Lists a directory, or gives up its delegation. Never fails. */
  CompletableFuture<Boolean> list(Node directory) {
    if (directory.parts > holder.edges.memory().of(MAX_ENTRIES)) {
      session.backOff(directory.root());
      return CompletableFuture.completedFuture(false);
    }
    return fetch(
        directory,
        () -> pagesAfter(directory.id, "", new ArrayList<>()),
        (entries, closed) -> {
          if (directory.children == null) {
            List<Node> nodes = new ArrayList<>();
            for (Caching.Lookup entry : entries) {
              Node node = Node.of(entry);
              node.current &= isSettled(node, closed);
              nodes.add(node);
            }
            session.trees.listed(directory, nodes);
          }
          return true;
        });
  }

  /** Fetches a node's attributes. Completes with whether they are those of this moment. */
  CompletableFuture<Boolean> refresh(Node node) {
    long sequence = node.sequence;
    // By its id, the file might be found in the delegation of another client.
    FilePath address =
        node.shared
            ? Objects.requireNonNull(node.parent).addressOf(node.name)
            : FilePath.ofId(node.id);
    CompletableFuture<Void> sent = session.journal.flush(sequence);
    return fetch(
        node,
        () ->
            sent.thenCompose(done ->
                    holder.router.ask("stat", master -> master.cacheLookup(session.id, address, 0)))
                .thenApply(TreeLoader::requireFound),
        (reply, closed) -> {
          if (node.sequence != sequence || node.current) {
            return false;
          }
          node.set(reply.found().orElseThrow().status());
          if (node.shared && reply.leased()) {
            session.trees.unshare(node);
          }
          node.plain |= reply.leased();
          node.current = reply.leased() && isSettled(node, closed);
          return true;
        });
  }

  /** Obtains a new allowance once the master has all that the old one covers. Never fails. */
  CompletableFuture<Boolean> refill(Node root) {
    Budget budget = Objects.requireNonNull(root.budget);
    if (budget.request.isDone()) {
      session.contents.commitWithin(root);
      Delegating.Allowance applied = budget.spent();
      FilePath directory = root.path();
      CompletableFuture<Void> sent = session.journal.flush(session.journal.last());
      budget.request =
          fetch(
              root,
              () ->
                  sent.thenCompose(done ->
                      holder.router.ask(
                          "allowance", master -> master.requestAllowance(session.id, directory))),
              (allowance, closed) -> {
                budget.grant(allowance, applied);
                return true;
              });
    }
    return budget.request;
  }

  private static Caching.Lookup requireFound(Caching.Lookup reply) {
    if (reply.found().isEmpty()) {
      throw notDelegated();
    }
    return reply;
  }

  private boolean isSettled(Node node, Set<FileId> closed) {
    return !holder.writing.contains(node.id) && !closed.contains(node.id);
  }

  private <T> CompletableFuture<Boolean> fetch(
      Node node, Supplier<CompletableFuture<T>> request, BiPredicate<T, Set<FileId>> apply) {
    Set<FileId> closed = new HashSet<>();
    holder.closedDuringLookups.add(closed);
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    Consumer<Optional<T>> finish =
        reply -> {
          holder.closedDuringLookups.remove(closed);
          boolean known = session.trees.contains(node);
          boolean applied = known && reply.isPresent() && apply.test(reply.get(), closed);
          if (known && reply.isEmpty()) {
            session.backOff(node.root());
          }
          holder.monitor.later(() -> result.complete(applied));
        };
    holder.monitor.send(
        request,
        reply -> finish.accept(Optional.of(reply)),
        failure -> finish.accept(Optional.empty()));
    return result;
  }

  private CompletableFuture<List<Caching.Lookup>> pagesAfter(
      FileId directory, String after, List<Caching.Lookup> earlier) {
    int limit = Caching.Listing.MAX_ENTRIES;
    return holder
        .router
        .ask("list", master -> master.cacheList(session.id, FilePath.ofId(directory), after, limit))
        .thenCompose(page -> {
          if (!page.directory().leased()) {
            throw notDelegated();
          }
          earlier.addAll(page.entries());
          return page.entries().size() < limit
              ? CompletableFuture.completedFuture(earlier)
              : pagesAfter(
                  directory,
                  page.entries().get(limit - 1).found().orElseThrow().status().path().name(),
                  earlier);
        });
  }

  private static LeaseFsException notDelegated() {
    return new LeaseFsException(ErrorCode.FENCED, "the directory is no longer delegated");
  }
}
