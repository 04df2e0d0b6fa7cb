package io.leasefs.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.mirror.tree.FileRepair;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Repairs the files that a source cannot read from the standby's last round. It is an ordinary
 * writer at the source and only reads the standby, so a running mirror continues.
 */
public final class Repair {
  private static final int MAX_TRIES = 20;
  private static final long PAUSE_NANOS = 250_000_000;

  /**
   * What has become of each damaged file, by its path at the source.
   *
   * @param round the standby's round from which the copies came
   * @param partial whether the source may have further damaged files, which a second run finds
   */
  public record Result(
      Round round, SortedMap<FilePath, FileRepair.Outcome> files, boolean partial) {}

  private final Attempt attempt;
  private final Site source;
  private final Site standby;
  private final boolean acceptOlder;
  private final Map<String, FileStatus> damaged = new LinkedHashMap<>();
  private boolean partial;

  Repair(Attempt attempt, Site source, Site standby, boolean acceptOlder) {
    this.attempt = attempt;
    this.source = source;
    this.standby = standby;
    this.acceptOlder = acceptOlder;
  }

  CompletableFuture<Result> run() {
    return run(MAX_TRIES);
  }

  private CompletableFuture<Result> run(int triesLeft) {
    if (triesLeft == 0) {
      throw new LeaseFsException(
          ErrorCode.TIMED_OUT,
          standby + ": another command is reading its last round",
          "try again after that command, or after the mirror's next round");
    }
    return Pairing.find(source, standby, Pairing.IfNew.REFUSE, attempt.options.settings())
        .thenCompose(states -> {
          checkRoles(states);
          Round round = Verification.lastRound(standby, states.second());
          return standby
              .snapshots()
              .reading(
                  attempt,
                  round,
                  () -> repairFrom(round, states.first().pair()).thenApply(Optional::of));
        })
        .thenCompose(result ->
            result.isPresent()
                ? completedFuture(result.get())
                : attempt.sleep(PAUSE_NANOS).thenCompose(_ -> run(triesLeft - 1)));
  }

  private void checkRoles(Pairing.States states) {
    if (states.first().role() != Role.SOURCE
        || states.second().role() != Role.STANDBY
        || states.first().epoch() != states.second().epoch()) {
      throw invalid(
          source + " is not the source of the standby " + standby,
          "name the source first; a standby needs no command, because each round repairs it");
    }
  }

  /** The second search shows that the versions that were looked up are the damaged ones. */
  private CompletableFuture<Result> repairFrom(Round round, String pair) {
    return UnreadableSearch.inDirectory(source)
        .thenCompose(this::lookUp)
        .thenCompose(_ -> UnreadableSearch.inDirectory(source))
        .thenAccept(still -> damaged.keySet().retainAll(Set.copyOf(still.all())))
        .thenCompose(_ -> UnreadableSearch.inSnapshot(standby, round.snapshot()))
        .thenCompose(lost -> replace(round, pair, byFile(round, Set.copyOf(lost.all()))));
  }

  private CompletableFuture<Void> lookUp(UnreadableFiles unreadable) {
    partial = unreadable.isPartial();
    return Futures.forEach(
        unreadable.all(),
        path ->
            source
                .find(Site.below(source.directory(), path))
                .thenAccept(found -> found.ifPresent(status -> damaged.put(path, status))));
  }

  private List<FileRepair.Damaged> byFile(Round round, Set<String> lostAtStandby) {
    FilePath root = SnapshotApi.path(standby.directory(), round.snapshot());
    Map<FileId, FileRepair.Damaged> files = new LinkedHashMap<>();
    damaged.forEach((path, status) -> {
      FileRepair.Damaged file =
          files.computeIfAbsent(
              status.id(),
              _ -> new FileRepair.Damaged(status, new ArrayList<>(), new ArrayList<>()));
      file.names().add(Site.below(source.directory(), path));
      if (!lostAtStandby.contains(path)) {
        file.copies().add(Site.below(root, path));
      }
    });
    return List.copyOf(files.values());
  }

  private CompletableFuture<Result> replace(
      Round round, String pair, List<FileRepair.Damaged> files) {
    var result = new Result(round, new TreeMap<>(), partial);
    if (files.isEmpty()) {
      return completedFuture(result);
    }
    var job =
        new TreeTransfer.Job(
            standby.directory(), Optional.empty(), round.snapshot(), source.directory());
    // Outside the mirrored directory, rounds do not copy the files that are still arriving.
    FilePath staging = FilePath.ROOT.child(".leasefs-repair-" + pair);
    var repair = new FileRepair(standby.files(), source.files(), job, staging, acceptOlder);
    CompletableFuture<Void> done =
        repair
            .run(
                files,
                (file, outcome) -> file.names().forEach(name -> result.files().put(name, outcome)))
            .exceptionallyCompose(failure -> TransferFailures.named(standby, source, failure));
    return attempt.await(done, repair::cancel).thenApply(_ -> result);
  }
}
