package io.leasefs.client.write.small;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.ClientSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.QueueTime;
import io.leasefs.client.write.small.ChunkUploader.Stored;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Outcome;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores the content of a holder's steps, then commits them in one batch. If the master asks for
 * some content again, it continues from that step. Confined to the serial executor.
 */
final class OrderedCommit {
  final CompletableFuture<Void> result = new CompletableFuture<>();

  private final Executor serial;
  private final MasterRouter router;
  private final WriterMarks marks;
  private final ClientSession session;
  private final Function<Upload, CompletableFuture<Stored>> store;
  private final SessionId delegations;
  private List<Draft> left;
  private int attempts;

  OrderedCommit(
      Executor serial,
      MasterRouter router,
      WriterMarks marks,
      ClientSession session,
      Function<Upload, CompletableFuture<Stored>> store,
      SessionId delegations,
      List<Draft> drafts) {
    this.serial = serial;
    this.router = router;
    this.marks = marks;
    this.session = session;
    this.store = store;
    this.delegations = delegations;
    this.left = drafts;
  }

  void attempt() {
    attempts++;
    List<CompletableFuture<Optional<Stored>>> stored = new ArrayList<>();
    for (Draft draft : left) {
      stored.add(
          draft
              .upload
              .map(upload -> store.apply(upload).thenApply(Optional::of))
              .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty())));
    }
    Futures.onDone(
        CompletableFuture.allOf(stored.toArray(CompletableFuture<?>[]::new)),
        all -> serial.execute(() -> commit(stored, null)),
        failure -> serial.execute(() -> commit(stored, failure)));
  }

  /** Sends the steps that precede the first whose content could not be stored. */
  private void commit(
      List<CompletableFuture<Optional<Stored>>> stored, @Nullable LeaseFsException notStored) {
    List<Delegating.Step> steps = new ArrayList<>();
    for (int i = 0; i < left.size() && !stored.get(i).isCompletedExceptionally(); i++) {
      steps.add(left.get(i).step.apply(stored.get(i).join().map(Stored::content)));
    }
    List<HandleRange> ranges = new ArrayList<>();
    for (CompletableFuture<Optional<Stored>> one : stored) {
      if (!one.isCompletedExceptionally()) {
        one.join().map(Stored::range).ifPresent(ranges::add);
      }
    }
    Consumer<LeaseFsException> fail =
        failure -> {
          ranges.forEach(range -> range.done(1));
          result.completeExceptionally(failure);
        };
    if (steps.isEmpty()) {
      fail.accept(Objects.requireNonNull(notStored));
      return;
    }
    Batch batch = Batch.of(List.of(new Delegating.Changes(delegations, steps)));
    Futures.onDone(
        marks.carry(
            batch,
            marked ->
                router.urgentChange(
                    "write", new QueueTime(), (master, id) -> master.writeFiles(id, marked))),
        answer -> serial.execute(() -> answered(answer, ranges, notStored)),
        failure -> serial.execute(() -> fail.accept(failure)));
  }

  private void answered(
      BatchResult answer, List<HandleRange> ranges, @Nullable LeaseFsException notStored) {
    session.seen(answer.session());
    ranges.forEach(range -> range.done(1));
    for (Outcome outcome : answer.outcomes()) {
      if (outcome instanceof Failed failed) {
        rejected(failed, ranges);
        return;
      }
      left.get(0)
          .applied()
          .complete(
              new MasterApi.OpenFile(
                  ((Succeeded) outcome).status(),
                  answer.session(),
                  answer.openNumber(),
                  Optional.empty(),
                  Optional.empty()));
      left = left.subList(1, left.size());
      attempts = 0;
    }
    if (notStored == null) {
      result.complete(null);
    } else {
      result.completeExceptionally(notStored);
    }
  }

  private void rejected(Failed failed, List<HandleRange> ranges) {
    if (SmallFileClient.mayCommitAgain(failed, attempts)) {
      ranges.forEach(HandleRange::retire);
      attempt();
    } else {
      result.completeExceptionally(failed.toException());
    }
  }
}
