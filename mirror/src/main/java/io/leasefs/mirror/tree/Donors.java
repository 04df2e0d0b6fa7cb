package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static io.leasefs.client.edge.Futures.tolerate;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Iterables;
import com.google.common.collect.RangeMap;
import com.google.common.collect.TreeRangeMap;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.api.SnapshotApi.SharerQuery;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Finds the files in the source's snapshots that share chunks with a file. */
final class Donors {
  /** As many as one concatenation can join. */
  private static final int MAX_FILES = 10_000;

  private static final int LOOKUPS_IN_FLIGHT = 8;
  private static final int MAX_SEARCHES = 8;
  private static final SharerPage NONE = new SharerPage(List.of(), false, 0);

  private final Transfer transfer;
  private final TreeTransfer.Job job;
  private final Suspects suspects;
  private final TreeTransfer.Phase phase;
  private final Set<FilePath> unreadable = new HashSet<>();
  private boolean baseInDoubt;

  Donors(Transfer transfer, Suspects suspects, TreeTransfer.Phase phase) {
    this.transfer = transfer;
    this.job = transfer.job();
    this.suspects = suspects;
    this.phase = phase;
  }

  /** The usable sharers of a file. A master that cannot pair by path names none. */
  CompletableFuture<SharerPage> sharersOf(FileStatus wanted) {
    return phase.isByPath() ? search(wanted, List.of(), MAX_SEARCHES) : completedFuture(NONE);
  }

  /** Notes a file whose copy is lost, or is absent because the source cannot read the file. */
  void markUnreadable(FilePath donor) {
    unreadable.add(donor);
  }

  boolean isUnusable(FilePath donor) {
    return unreadable.contains(donor) || (!isNew(donor) && isUnusableInBase(donor));
  }

  private boolean isUnusableInBase(FilePath donor) {
    return job.base().orElseThrow().unusable().contains(Transfer.relative(job.baseRoot(), donor));
  }

  /** Call it when a file could not be put together. The base may have lost copies meanwhile. */
  CompletableFuture<Void> doubt(List<FilePath> sharers) {
    baseInDoubt = true;
    return examine(sharers);
  }

  /** Costs a round trip, so donors are trusted until one has failed. */
  private CompletableFuture<Void> examine(List<FilePath> files) {
    if (!baseInDoubt || job.base().isEmpty()) {
      return done();
    }
    return transfer.forEach(
        Iterables.filter(files, file -> !isNew(file) && !isUnusable(file)),
        LOOKUPS_IN_FLIGHT,
        file ->
            tolerate(
                    transfer.target().damagedChunks(job.inBase(file)),
                    ErrorCode.NOT_FOUND,
                    ErrorCode.NOT_A_DIRECTORY)
                .thenAccept(damaged -> {
                  if (damaged.filter(Set::isEmpty).isEmpty()) {
                    markUnreadable(file);
                  }
                }));
  }

  /**
   * The master names one file for each chunk, so it is asked again if that file is unusable. The
   * last search leaves out the base, which may have lost any number of clones.
   */
  private CompletableFuture<SharerPage> search(
      FileStatus wanted, List<FilePath> excluded, int searchesLeft) {
    Optional<String> from =
        job.base().map(TreeTransfer.Base::original).filter(_ -> searchesLeft > 1);
    List<FilePath> without =
        excluded.stream()
            .filter(file -> from.isPresent() || isNew(file))
            .limit(SharerQuery.MAX_EXCLUDED)
            .toList();
    return addPages(wanted, from, without, NONE)
        .thenCompose(found -> examine(found.files()).thenApply(_ -> found))
        .thenCompose(found -> {
          List<FilePath> usable = found.files().stream().filter(one -> !isUnusable(one)).toList();
          if (usable.size() == found.files().size() || searchesLeft == 1) {
            return completedFuture(new SharerPage(usable, found.namedByOthers(), 0));
          }
          Stream<FilePath> more = found.files().stream().filter(this::isUnusable);
          return search(wanted, Stream.concat(without.stream(), more).toList(), searchesLeft - 1);
        });
  }

  private CompletableFuture<SharerPage> addPages(
      FileStatus wanted, Optional<String> from, List<FilePath> excluded, SharerPage known) {
    String path = Transfer.relative(job.newRoot(), wanted.path());
    var query = new SharerQuery(job.directory(), from, job.to(), path, known.nextIndex(), excluded);
    return transfer
        .source()
        .call(files -> files.findSharers(query))
        .thenCompose(page -> {
          var all =
              new SharerPage(
                  Stream.concat(known.files().stream(), page.files().stream())
                      .distinct()
                      .limit(MAX_FILES)
                      .toList(),
                  known.namedByOthers() || page.namedByOthers(),
                  page.nextIndex());
          return page.nextIndex() == 0
              ? completedFuture(all)
              : addPages(wanted, from, excluded, all);
        });
  }

  /** Plans with the file's previous version and with other files, as far as the target has them. */
  CompletableFuture<ClonePlan> plan(
      ChunkMap wanted, Optional<ChunkMap> previous, List<FilePath> others) {
    return examine(previous.map(old -> old.status().path()).stream().toList())
        .thenCompose(_ -> planWithUsable(wanted, previous, others));
  }

  private CompletableFuture<ClonePlan> planWithUsable(
      ChunkMap wanted, Optional<ChunkMap> previous, List<FilePath> others) {
    // Of equal offers, one from the base needs no other file to be provided first.
    NavigableMap<FilePath, List<ClonePlan.Offer>> offers =
        new TreeMap<>(Comparator.comparing(this::isNew).thenComparing(Comparator.naturalOrder()));
    RangeMap<Long, ClonePlan.Place> places = TreeRangeMap.create();
    Consumer<ChunkMap> consider =
        donor -> {
          if (mayUse(donor.status())) {
            offers.put(donor.status().path(), ClonePlan.offers(wanted, donor));
            wanted
                .shiftsTo(donor)
                .asMapOfRanges()
                .forEach((range, shift) ->
                    places.put(range, new ClonePlan.Place(donor.status(), shift)));
          }
        };
    previous.ifPresent(consider);
    offers.put(wanted.status().path(), ClonePlan.repetitions(wanted));
    return transfer
        .forEach(
            others,
            LOOKUPS_IN_FLIGHT,
            path -> transfer.source().sealedChunks(path).thenAccept(consider))
        .thenApply(_ ->
            ClonePlan.of(wanted, offers.values().stream().flatMap(List::stream).toList())
                .withPlaces(places));
  }

  private boolean mayUse(FileStatus donor) {
    return isNew(donor.path())
        || (job.base().isPresent()
            && !suspects.isUnusable(donor)
            && !unreadable.contains(donor.path()));
  }

  /** Whether this run or an earlier one of the job must provide the donor's copy. */
  boolean isNew(FilePath donor) {
    return donor.isWithin(job.newRoot());
  }
}
