package io.leasefs.client.meta;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.State;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Sends the requests of {@link MirrorApi} to one cluster. A standby admits the client that owns the
 * router. Thread-safe; never blocks.
 */
public final class RoutedMirrors {
  /** How long a silent master delays the tickets of the others. */
  private static final long TICKET_NANOS = 500_000_000;

  private final MasterRouter router;

  public RoutedMirrors(MasterRouter router) {
    this.router = router;
  }

  public CompletableFuture<List<Status>> list() {
    return router.ask("the mirrors", MirrorApi::listMirrors);
  }

  /** Returns the status of exactly this directory, if it is mirrored. */
  public CompletableFuture<Optional<Status>> find(FilePath directory) {
    return list()
        .thenApply(
            all -> all.stream().filter(one -> one.state().directory().equals(directory)).findAny());
  }

  public CompletableFuture<Status> pair(FilePath directory, MirrorStep.Pair pair) {
    return changeAndFind(new Transition(directory, 0, 0, pair));
  }

  /**
   * Takes any step but the first and the last, and returns the status after it. Fails with FENCED
   * if another mirror has been admitted by then. After a failure, the step may have been taken.
   */
  public CompletableFuture<Status> step(State from, MirrorStep step) {
    return changeAndFind(transition(from, step));
  }

  public CompletableFuture<Void> end(State from) {
    return change(transition(from, new MirrorStep.End())).thenAccept(token -> {});
  }

  /** Each attempt sends a new report, because a leader dates a report by its arrival. */
  public CompletableFuture<Void> report(State of, Supplier<Report> current) {
    return router.ask(
        of.directory().text(),
        master -> master.reportMirror(of.directory(), of.token(), current.get()));
  }

  /** Returns a ticket of the leader, and of each other listed master that answers promptly. */
  public CompletableFuture<List<Ticket>> tickets() {
    // Only the leader answers the listing, and it need not be among the listed masters.
    return router
        .ask("the mirrors", master -> master.listMirrors().thenCompose(all -> master.takeTicket()))
        .thenCompose(leader ->
            router
                .askOthers(TICKET_NANOS, MirrorApi::takeTicket)
                .thenApply(others ->
                    Stream.concat(Stream.of(leader), others.stream())
                        .limit(MirrorApi.MAX_TICKETS)
                        .toList()));
  }

  private static Transition transition(State from, MirrorStep step) {
    return new Transition(from.directory(), from.epoch(), from.token(), step);
  }

  private CompletableFuture<Long> change(Transition transition) {
    return router.change(
        transition.directory().text(), (master, id) -> master.changeMirror(id, transition));
  }

  private CompletableFuture<Status> changeAndFind(Transition transition) {
    return change(transition).thenCompose(token -> findAdmitted(transition.directory(), token));
  }

  private CompletableFuture<Status> findAdmitted(FilePath directory, long token) {
    return find(directory)
        .thenApply(found ->
            found
                .filter(status -> status.state().token() == token)
                .orElseThrow(() ->
                    LeaseFsException.at(
                        directory.text(),
                        ErrorCode.FENCED,
                        "another mirror command has taken over")));
  }
}
