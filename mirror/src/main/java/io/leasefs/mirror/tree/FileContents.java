package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.RangeSet;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Chooses the cheapest way to give the target a file with the wanted content: keeping its copy,
 * writing into that, cloning files that share its chunks, or sending it.
 *
 * <p>A file whose donor is new too provides the donor's content first, if that file's turn has not
 * come yet. A note in the staging directory then says which file of the target has that content.
 */
final class FileContents {
  /** Reading a small file again costs a round trip for each chunk. */
  private static final int MAX_CHUNKS_TO_SEND_AGAIN = 16;

  /** Small files travel in batches, whereas keeping a part of one takes many round trips. */
  private static final int MAX_BYTES_TO_SEND_AGAIN = 32 << 10;

  private final Transfer transfer;
  private final TreeTransfer.Job job;
  private final ClusterCalls source;
  private final ClusterCalls target;
  private final FileSender sender;
  private final Donors donors;
  private final Suspects suspects;
  private final Room room;
  private final Turns turns = new Turns();

  FileContents(Transfer transfer, FileSender sender, Donors donors, Suspects suspects, Room room) {
    this.transfer = transfer;
    this.job = transfer.job();
    this.source = transfer.source();
    this.target = transfer.target();
    this.sender = sender;
    this.donors = donors;
    this.suspects = suspects;
    this.room = room;
  }

  /** Completes with the present copy if that can stay, and otherwise with a staged file. */
  CompletableFuture<FileStatus> provide(
      Side entry, Optional<FileStatus> present, Counters.Share share) {
    FileStatus wanted = entry.status();
    if (present.isPresent() && isKnownToStay(entry, present.get())) {
      return completedFuture(present.get());
    }
    // As a donor, it may have been refused without regard to the copy that it replaces.
    transfer.counters().refusals.remove(wanted.id());
    Room.Claim claim = room.new Claim(wanted, present);
    if (wanted.lengthBytes() == 0) {
      return claim.take(/* inPlace= */ false).thenCompose(_ -> sender.send(wanted, share));
    }
    if (transfer.sameCluster()) {
      return keepOrClone(entry, present, share);
    }
    return turns.run(wanted.id(), () -> lookUp(entry, present, job.earlier(), share, claim));
  }

  /** Creates a staged file with the content of a twin in the target. */
  CompletableFuture<FileStatus> cloneOf(FileStatus twin, FileStatus wanted, Counters.Share share) {
    if (wanted.lengthBytes() == 0) {
      return sender.send(wanted, share);
    }
    FilePath clone = transfer.staging().cloned(wanted);
    return tolerate(
            sender.opening(() -> target.call(files -> files.cloneFile(twin.path(), clone))),
            ErrorCode.ALREADY_EXISTS)
        .thenCompose(_ -> target.stat(clone))
        .exceptionallyCompose(failure ->
            Futures.failureOf(failure).reason() == ErrorReason.CLONE_LIMIT
                ? sender.send(wanted, share)
                : failedFuture(failure));
  }

  private static boolean isKnownToStay(Side entry, FileStatus copy) {
    FileStatus wanted = entry.status();
    if (entry.sameChunks()) {
      return true;
    }
    return wanted.lengthBytes() == 0
        && copy.lengthBytes() == 0
        && !copy.lengthIncomplete()
        && wanted.details().linkTarget().equals(copy.details().linkTarget());
  }

  private CompletableFuture<FileStatus> keepOrClone(
      Side entry, Optional<FileStatus> present, Counters.Share share) {
    FileStatus wanted = entry.status();
    CompletableFuture<Boolean> cloned =
        present.isEmpty()
            ? completedFuture(false)
            : Futures.afterBoth(
                source.sealedChunks(wanted.path()),
                target.chunks(present.get().path()),
                (now, has) -> completedFuture(has.hasChunksOf(now)));
    return cloned.thenCompose(
        stays -> stays ? completedFuture(present.orElseThrow()) : cloneOf(wanted, wanted, share));
  }

  private CompletableFuture<FileStatus> lookUp(
      Side entry,
      Optional<FileStatus> present,
      Optional<String> earlier,
      Counters.Share share,
      Room.Claim claim) {
    CompletableFuture<ChunkMap> now = source.sealedChunks(entry.status().path());
    CompletableFuture<SharerPage> sharers = donors.sharersOf(entry.status());
    CompletableFuture<Optional<ChunkMap>> previous =
        entry
            .counterpart()
            .map(old -> source.sealedChunks(old.path()).thenApply(Optional::of))
            .orElseGet(() -> completedFuture(Optional.empty()));
    return CompletableFuture.allOf(now, sharers, previous)
        .thenCompose(_ -> {
          var version = new Version(entry, now.resultNow(), previous.resultNow(), share, claim);
          boolean trusted = !suspects.contains(entry);
          Supplier<CompletableFuture<FileStatus>> task =
              () -> version.provide(present, earlier, sharers.resultNow().files());
          // Without a note, a later name or run could not tell that this one has done the work.
          return !trusted || version.looksUnchanged() || sharers.resultNow().namedByOthers()
              ? once(entry.status(), present, task)
              : task.get();
        })
        .whenComplete((_, failure) -> {
          if (failure != null) {
            claim.release();
          }
        });
  }

  /** Runs a task that provides the content, unless a note says that this job has done so. */
  private CompletableFuture<FileStatus> once(
      FileStatus wanted,
      Optional<FileStatus> present,
      Supplier<CompletableFuture<FileStatus>> task) {
    FilePath note = transfer.staging().provided(wanted);
    return Notes.read(target, note)
        .thenCompose(id ->
            id.isEmpty()
                ? completedFuture(Optional.<FileStatus>empty())
                : withId(id.get(), wanted, present))
        .thenCompose(noted ->
            noted.isPresent()
                ? completedFuture(noted.get())
                : task.get()
                    .thenCompose(file ->
                        Notes.write(target, note, wanted, file.id().value()).thenApply(_ -> file)));
  }

  private CompletableFuture<Optional<FileStatus>> withId(
      long id, FileStatus wanted, Optional<FileStatus> present) {
    return present.filter(copy -> copy.id().value() == id).isPresent()
        ? completedFuture(present)
        : target
            .find(transfer.staging().part(wanted))
            .thenApply(part -> part.filter(file -> file.id().value() == id));
  }

  /** Where the target has the content of a file in one of the source's snapshots. */
  private CompletableFuture<FilePath> copyOf(FileStatus donor) {
    if (!donors.isNew(donor.path())) {
      return completedFuture(job.inBase(donor.path()));
    }
    return turns
        .run(
            donor.id(),
            () ->
                Notes.read(target, transfer.staging().provided(donor))
                    .thenCompose(id ->
                        id.isPresent()
                            ? completedFuture(new FileId(id.get()))
                            : provideEarly(donor)))
        .thenApply(FilePath::ofId);
  }

  /** The donor's own turn then reports whether it can be copied. */
  private CompletableFuture<FileId> provideEarly(FileStatus donor) {
    Side entry = Change.created(donor).entry().orElseThrow();
    if (hasFailed(donor)) {
      return drop(donor);
    }
    Counters.Share share = transfer.counters().new Share(entry);
    Room.Claim claim = room.new Claim(donor, Optional.empty());
    return lookUp(entry, Optional.empty(), Optional.empty(), share, claim)
        .thenApply(FileStatus::id)
        .whenComplete((_, _) -> share.setLeft(Counters.expectedBytes(entry)))
        .exceptionallyCompose(why -> hasFailed(donor) ? drop(donor) : failedFuture(why));
  }

  private boolean hasFailed(FileStatus file) {
    return transfer.counters().failedReads.containsKey(file.id())
        || transfer.counters().refusals.containsKey(file.id());
  }

  private CompletableFuture<FileId> drop(FileStatus donor) {
    donors.markUnreadable(donor.path());
    return failedFuture(ErrorReason.NO_SUCH_PATH.at(donor.path().text()));
  }

  /** A new version of one file. A copy that it is given holds the previous one, or this one. */
  private final class Version {
    private final Side entry;
    private final ChunkMap now;
    private final Optional<ChunkMap> previous;
    private final Counters.Share share;
    private final Room.Claim claim;

    Version(
        Side entry,
        ChunkMap now,
        Optional<ChunkMap> previous,
        Counters.Share share,
        Room.Claim claim) {
      this.entry = entry;
      this.now = now;
      this.previous = previous;
      this.share = share;
      this.claim = claim;
    }

    CompletableFuture<FileStatus> provide(
        Optional<FileStatus> present, Optional<String> earlier, List<FilePath> sharers) {
      boolean inPlace = trusted(present).isPresent() && !changed().equals(now.all());
      return finished(present)
          .thenCompose(kept ->
              orElse(kept, () -> claim.take(inPlace).thenCompose(_ -> fromEarlier(earlier))))
          .thenCompose(file -> orElse(file, () -> reuse(trusted(present), sharers)))
          .thenCompose(file -> {
            if (file.isPresent()) {
              return completedFuture(file.get());
            }
            // The other sharers of an unreadable donor can still share among themselves.
            return sharers.stream().anyMatch(donors::isUnusable)
                ? lookUp(entry, present, earlier, share, claim)
                : sender.send(now, share);
          });
    }

    /** Whether an untouched copy would pass for a finished one. */
    boolean looksUnchanged() {
      return previous
          .filter(old -> Attributes.sameTimeAndLength(now.status(), old.status()))
          .filter(now::hasChecksumOf)
          .isPresent();
    }

    private RangeSet<Long> changed() {
      return previous.map(now::changedSince).orElseGet(now::all);
    }

    /** A copy gets its modification time last. */
    private CompletableFuture<Optional<FileStatus>> finished(Optional<FileStatus> copy) {
      if (copy.isEmpty() || !Attributes.sameTimeAndLength(now.status(), copy.get())) {
        return completedFuture(Optional.empty());
      }
      return mayBeFinished(copy.get())
          .thenCompose(possible -> possible ? isIntact(copy.get()) : completedFuture(false))
          .thenApply(intact -> copy.filter(_ -> intact));
    }

    private Optional<FileStatus> trusted(Optional<FileStatus> copy) {
      return copy.filter(_ -> !suspects.contains(entry));
    }

    /** Rules out an old copy, which may have the right time, length and checksum. */
    private CompletableFuture<Boolean> mayBeFinished(FileStatus copy) {
      if (!suspects.contains(entry)) {
        return looksUnchanged() ? replacesADamagedFile() : completedFuture(true);
      }
      // An earlier run may have trusted the copy, and have copied a chunk in order to write to it.
      return looksUnchanged() && !now.hasChunksOf(previous.orElseThrow())
          ? completedFuture(false)
          : suspects.isReplacement(entry, copy);
    }

    /** That is what {@link FileRepair} leaves, which has the content from this very copy. */
    private CompletableFuture<Boolean> replacesADamagedFile() {
      FileStatus old = previous.orElseThrow().status();
      return old.createdMillis() == now.status().createdMillis()
          ? completedFuture(false)
          : source.damagedChunks(old.path()).thenApply(chunks -> !chunks.isEmpty());
    }

    private CompletableFuture<Boolean> isIntact(FileStatus copy) {
      return target
          .chunks(copy.path())
          .thenCompose(has ->
              has.isSealed() && has.hasChecksumOf(now)
                  ? CopySync.isOnDisk(transfer, has)
                  : completedFuture(false));
    }

    private CompletableFuture<Optional<FileStatus>> fromEarlier(Optional<String> snapshot) {
      if (snapshot.isEmpty()) {
        return completedFuture(Optional.empty());
      }
      String relative = Transfer.relative(job.newRoot(), entry.status().path());
      return target
          .findFile(SnapshotApi.path(job.target(), snapshot.get()).child(relative))
          .thenCompose(this::finished)
          .thenCompose(twin -> {
            if (twin.isEmpty()) {
              return completedFuture(twin);
            }
            var plan = ClonePlan.of(now, List.of(new ClonePlan.Offer(twin.get(), 0, now.all())));
            return new Assembly(transfer, sender, now, plan, share)
                .run(donor -> completedFuture(donor.path()));
          });
    }

    private CompletableFuture<Optional<FileStatus>> reuse(
        Optional<FileStatus> present, List<FilePath> sharers) {
      List<FilePath> others = new ArrayList<>(sharers);
      entry.counterpart().ifPresent(old -> others.remove(old.path()));
      FileStatus wanted = now.status();
      long kept = previous.map(old -> now.storedBytes(now.sharedWith(old, 0))).orElse(0L);
      boolean cheap =
          FileSender.isSmall(wanted)
              && wanted.chunkCount() <= MAX_CHUNKS_TO_SEND_AGAIN
              && kept <= MAX_BYTES_TO_SEND_AGAIN;
      if (cheap && others.isEmpty()) {
        return completedFuture(Optional.empty());
      }
      return donors
          .plan(now, previous, others)
          .thenCompose(plan ->
              patch(present, plan)
                  .thenCompose(patched -> orElse(patched, () -> assemble(plan, sharers))));
    }

    /** Writing in place needs no room for a second version, so it wins unless it sends more. */
    private CompletableFuture<Optional<FileStatus>> patch(
        Optional<FileStatus> present, ClonePlan plan) {
      RangeSet<Long> changed = changed();
      if (present.isEmpty()
          || changed.equals(now.all())
          || now.storedBytes(changed) > now.storedBytes(plan.toSend())) {
        return completedFuture(Optional.empty());
      }
      FileStatus copy = present.get();
      return target
          .setMode(copy.path(), copy, Narrowing.narrowedMode(copy, entry.status()))
          .thenCompose(_ -> sender.patch(now, changed, copy, share))
          .thenApply(verified -> present.filter(_ -> verified));
    }

    private CompletableFuture<Optional<FileStatus>> assemble(
        ClonePlan plan, List<FilePath> sharers) {
      if (!plan.hasDonors()) {
        return completedFuture(Optional.empty());
      }
      return new Assembly(transfer, sender, now, plan, share)
          .run(FileContents.this::copyOf)
          .thenCompose(file -> orElse(file, () -> donors.doubt(sharers).thenApply(_ -> file)));
    }
  }

  private static CompletableFuture<Optional<FileStatus>> orElse(
      Optional<FileStatus> file, Supplier<CompletableFuture<Optional<FileStatus>>> next) {
    return file.isPresent() ? completedFuture(file) : next.get();
  }
}
