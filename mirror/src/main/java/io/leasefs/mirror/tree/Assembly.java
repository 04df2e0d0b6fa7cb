package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Range;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Carries out a {@link ClonePlan} in the staging directory. It finishes one segment after the
 * other, so the length of the file tells a later run where to continue.
 */
final class Assembly {
  private final Transfer transfer;
  private final ClusterCalls target;
  private final FileSender sender;
  private final ChunkMap wanted;
  private final ClonePlan plan;
  private final Counters.Share share;
  private final FilePath part;

  Assembly(
      Transfer transfer, FileSender sender, ChunkMap wanted, ClonePlan plan, Counters.Share share) {
    this.transfer = transfer;
    this.target = transfer.target();
    this.sender = sender;
    this.wanted = wanted;
    this.plan = plan;
    this.share = share;
    this.part = transfer.staging().part(wanted.status());
  }

  /**
   * Completes with the verified file, or with nothing if a donor's copy is missing or wrong.
   *
   * @param copies finds the target's copy of a donor, and fails with NOT_FOUND if there is none
   */
  CompletableFuture<Optional<FileStatus>> run(
      Function<FileStatus, CompletableFuture<FilePath>> copies) {
    CompletableFuture<FileStatus> file = begin();
    for (ClonePlan.Segment segment : plan.segments()) {
      file = file.thenCompose(present -> add(present, segment, copies));
    }
    return file.thenCompose(_ -> target.sealedChunks(part))
        .thenCompose(has ->
            has.hasChecksumOf(wanted) ? CopySync.isOnDisk(transfer, has) : completedFuture(false))
        .exceptionallyCompose(
            why -> isRefusal(Futures.failureOf(why)) ? completedFuture(false) : failedFuture(why))
        .thenCompose(verified ->
            verified
                ? target.stat(part).thenApply(Optional::of)
                : target.delete(part).thenApply(_ -> Optional.empty()));
  }

  /** Whether the target will never allow the plan, although it may accept the file's data. */
  private static boolean isRefusal(LeaseFsException failure) {
    return switch (failure.code()) {
      case NOT_FOUND, NOT_A_DIRECTORY, IS_A_DIRECTORY, INVALID_ARGUMENT, FILE_IN_USE, FENCED ->
          true;
      default -> failure.reason() == ErrorReason.CLONE_LIMIT;
    };
  }

  /** Appends the first bytes of one file of the target to another, and copies no data. */
  static CompletableFuture<FileStatus> join(
      ClusterCalls target, FilePath file, FilePath donor, long bytes, FilePath temporary) {
    Supplier<CompletableFuture<FileStatus>> clone =
        () -> target.call(files -> files.cloneFile(donor, temporary));
    return tolerate(clone.get(), ErrorCode.ALREADY_EXISTS)
        .thenCompose(made ->
            made.isPresent()
                ? completedFuture(made.get())
                : target.delete(temporary).thenCompose(_ -> clone.get()))
        .thenCompose(
            made -> made.lengthBytes() == bytes ? done() : target.truncate(temporary, bytes))
        .thenCompose(_ -> target.call(files -> files.concat(file, temporary)));
  }

  /** A file that an earlier run has left open could not be joined with others. */
  private CompletableFuture<FileStatus> begin() {
    if (plan.missing().isEmpty()) {
      return sender.createEmpty(wanted.status());
    }
    return target
        .find(part)
        .thenCompose(found ->
            found.isEmpty() || found.get().openWriters() > 0
                ? beginAnew()
                : Notes.read(target, transfer.staging().plan(found.get()))
                    .thenCompose(begun ->
                        begun.equals(Optional.of(plan.fingerprint()))
                            ? completedFuture(found.get())
                            : beginAnew()));
  }

  private CompletableFuture<FileStatus> beginAnew() {
    return sender
        .createEmpty(wanted.status())
        .thenCompose(empty ->
            Notes.write(target, transfer.staging().plan(empty), empty, plan.fingerprint())
                .thenApply(_ -> empty));
  }

  private CompletableFuture<FileStatus> add(
      FileStatus file,
      ClonePlan.Segment segment,
      Function<FileStatus, CompletableFuture<FilePath>> copies) {
    if (file.lengthBytes() > segment.end()) {
      return completedFuture(file);
    }
    CompletableFuture<FileStatus> joined =
        segment
            .offer()
            .filter(_ -> file.lengthBytes() == segment.start())
            .map(offer ->
                offer.donor().equals(wanted.status())
                    ? join(offer, part)
                    : copies.apply(offer.donor()).thenCompose(donor -> join(offer, donor)))
            .orElseGet(() -> completedFuture(file));
    return segment.missing().isEmpty()
        ? joined
        : joined
            .thenCompose(copy -> fill(copy, segment, copies))
            .thenCompose(_ -> target.stat(part));
  }

  private CompletableFuture<Void> fill(
      FileStatus copy,
      ClonePlan.Segment segment,
      Function<FileStatus, CompletableFuture<FilePath>> copies) {
    Range<Long> range = Range.closedOpen(segment.start(), segment.end());
    return DonorReader.open(transfer, plan.places().subRangeMap(range), copies)
        .thenCompose(
            donors -> sender.fill(wanted, segment.missing(), segment.end(), copy, donors, share));
  }

  private CompletableFuture<FileStatus> join(ClonePlan.Offer offer, FilePath donor) {
    FilePath temporary = transfer.staging().joined(wanted.status());
    return sender.opening(() -> join(target, part, donor, offer.end() - offer.start(), temporary));
  }
}
