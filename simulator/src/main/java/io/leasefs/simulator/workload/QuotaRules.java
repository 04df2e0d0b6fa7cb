package io.leasefs.simulator.workload;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import io.leasefs.common.api.MasterApi.Trashed;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.RetainedBytes;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Recounts the directories of the {@link QuotaWorkload} after every logged operation. The master's
 * totals must equal the recount, no total may grow beyond its limit, and a rejected operation must
 * change nothing. A chunk is refused only if its first write does not fit, and only expendable
 * versions leave the trash early: the short-lived ones first, and otherwise the oldest. A shortage
 * of disk space passes over those that free none of it.
 */
public final class QuotaRules implements Checks.LogObserver {
  private final SimulatedWorld world;
  private final EventLoop loop;

  /** Every file that was an unfinished put. These count, but are not listed. */
  private final Set<FileId> hidden = new LinkedHashSet<>();

  /** A repeated request gets its first result, whatever the state is by then. */
  private final Set<String> refusedChunks = new HashSet<>();

  /** What was deleted below the workload's root, newest first. */
  private List<Trashed> trash = List.of();

  private final Map<Trashed, Boolean> shortLived = new HashMap<>();

  /** The entries that truncations have added, which are expendable. */
  private final Set<Trashed> formerContents = new HashSet<>();

  private Map<FileId, QuotaUsage> totals = Map.of();
  private List<FileStatus> entries = List.of();
  private long keptBytes;

  /** The servers that have been short of disk space. */
  private final Set<ServerId> shortOfSpace = new HashSet<>();

  public QuotaRules(SimulatedWorld world) {
    this.world = world;
    this.loop = world.loop();
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.Barrier) {
      return;
    }
    List<FileStatus> now = entries(result, view);
    if (isRejected(result) && !now.equals(entries)) {
      violated(operation + " is rejected and changes " + entries + " to " + now);
    }
    entries = now;
    checkTrash(operation, view);
    if (operation instanceof Operation.AddChunk add
        && result instanceof OperationResult.Rejected rejected
        && rejected.code() == ErrorCode.QUOTA_EXCEEDED
        && refusedChunks.add(add.call().id().toString())
        && fits(add, view)) {
      violated(operation + " is refused although it fits: " + rejected.message());
    }
    Map<FileId, QuotaUsage> before = totals;
    totals = new HashMap<>();
    for (FileStatus directory : entries) {
      if (directory.folder()) {
        QuotaUsage usage = view.quota(directory.path());
        QuotaUsage recount = recount(view, directory.path(), usage);
        loop.evaluated(QuotaWorkload.NAME);
        if (!usage.equals(recount)) {
          violated(directory.path() + " has " + usage + ", but a recount gives " + recount);
        }
        totals.put(directory.id(), recount);
        QuotaUsage earlier = before.get(directory.id());
        if (earlier != null
            && exceeds(earlier, recount)
            && !loop.exempts(Exemption.QUOTA_OVER_LIMIT, isExempt(operation, view))) {
          violated(
              operation + " takes " + directory.path() + " from " + earlier + " to " + recount);
        }
      }
    }
  }

  private void checkTrash(Operation operation, StateView view) {
    world.chunkServers().nodes().stream()
        .filter(node -> node.disk().freeBytes() < ShortageRules.wantedBytes(node))
        .forEach(node -> shortOfSpace.add(node.id()));
    List<Trashed> before = trash;
    trash =
        view.trash(Optional.empty()).stream()
            .filter(entry -> entry.path().isWithin(QuotaWorkload.ROOT))
            .toList();
    if (operation instanceof Operation.EvictVersions) {
      checkEvictions(before, view);
    } else if (operation instanceof Operation.Truncate) {
      trash.stream().filter(entry -> !before.contains(entry)).forEach(formerContents::add);
    }
    for (Trashed entry : trash) {
      long created = view.stat(entry.id()).orElseThrow().createdMillis();
      shortLived.put(entry, Trash.isShortLived(created, entry.deletedMillis()));
    }
    if (!view.exists(QuotaWorkload.ROOT)) {
      return;
    }
    long counted = view.quota(QuotaWorkload.ROOT).retained().orElseThrow().trashBytes();
    long recount = trash.stream().mapToLong(entry -> chargedBytes(view, entry.id())).sum();
    if (counted != recount) {
      violated(
          "the trash has " + counted + " bytes, but a recount of " + trash + " gives " + recount);
    }
    checkRetainedLimits(operation, view);
  }

  /** The inner directory moves, so only versions from the other two are compared by path. */
  private void checkEvictions(List<Trashed> before, StateView view) {
    Set<FileId> left = trash.stream().map(Trashed::id).collect(Collectors.toSet());
    Set<FilePath> laterEvicted = new HashSet<>();
    List<Trashed> lastToGoFirst = new ArrayList<>(before);
    lastToGoFirst.sort(Comparator.comparing(entry -> shortLived.getOrDefault(entry, false)));
    for (Trashed entry : lastToGoFirst) {
      if (left.contains(entry.id())) {
        if (isVersion(entry)
            && laterEvicted.contains(entry.path())
            && !isFromInner(entry)
            && shortOfSpace.stream().allMatch(server -> freesSpaceOn(server, entry, view))) {
          violated(entry + " stays in the trash, and a version that should outlast it is evicted");
        }
      } else if (isVersion(entry)) {
        laterEvicted.add(entry.path());
      } else {
        violated(entry + " is evicted, but is not expendable");
      }
    }
  }

  private static boolean freesSpaceOn(ServerId server, Trashed entry, StateView view) {
    return ShortageRules.chunksOf(view, entry.id()).stream()
        .filter(chunk -> !view.references().isImmutable(chunk))
        .flatMap(chunk -> chunk.active().members().stream())
        .anyMatch(member -> member.server().equals(server));
  }

  /** What cannot be evicted from the outer directory's trash must not grow beyond its limit. */
  private void checkRetainedLimits(Operation operation, StateView view) {
    long before = keptBytes;
    keptBytes =
        trash.stream()
            .filter(entry -> entry.path().parent().equals(QuotaWorkload.OUTER) && !isVersion(entry))
            .mapToLong(entry -> chargedBytes(view, entry.id()))
            .sum();
    if (view.exists(QuotaWorkload.OUTER)
        && exceeds(before, keptBytes, view.quota(QuotaWorkload.OUTER).quota().maxRetainedBytes())
        && !loop.exempts(Exemption.QUOTA_OVER_LIMIT, isExempt(operation, view))) {
      violated(operation + " takes the retained bytes from " + before + " to " + keptBytes);
    }
  }

  private boolean isVersion(Trashed entry) {
    return entry.path().name().equals(QuotaWorkload.VERSION) || formerContents.contains(entry);
  }

  private static boolean isFromInner(Trashed entry) {
    return entry.path().parent().name().equals(QuotaWorkload.INNER.name());
  }

  /** Whether the known lengths leave room for the write in every directory above a visible file. */
  private static boolean fits(Operation.AddChunk add, StateView view) {
    FilePath path = view.path(add.file()).orElse(null);
    if (path == null || add.neededBytes() == 0) {
      return false;
    }
    long needed = add.neededBytes() + add.seal().map(ChunkSeal::lengthBytes).orElse(0L);
    // Each hard link counts with the full length.
    Multiset<FilePath> namesBelow = HashMultiset.create();
    for (FilePath name : Sets.union(Set.of(path), new LinkedHashSet<>(view.paths(add.file())))) {
      for (FilePath below = name; !below.isRoot(); below = below.parent()) {
        namesBelow.add(below.parent());
      }
    }
    for (FilePath directory : namesBelow.elementSet()) {
      long length = view.usage(directory).lengthBytes();
      long after = length + needed * namesBelow.count(directory);
      QuotaUsage usage = view.quota(directory);
      if (exceeds(length, after, usage.quota().maxBytes())
          || (view.keepsVersions(directory.child("any")) && hasTooManyVersions(usage))) {
        return false;
      }
    }
    return true;
  }

  /** The workloads limit the old versions of a bucket only by its retained bytes. */
  private static boolean hasTooManyVersions(QuotaUsage bucket) {
    RetainedBytes retained = bucket.retained().orElseThrow();
    return exceeds(
        0, retained.trashBytes() + retained.openBytes(), bucket.quota().maxRetainedBytes());
  }

  private List<FileStatus> entries(OperationResult result, StateView view) {
    List<FileId> opened =
        switch (result) {
          case OperationResult.Applied(OperationResult.Opened one) -> List.of(one.file());
          case OperationResult.Applied(OperationResult.FilesWritten written) ->
              view.openFiles(written.session());
          default -> List.of();
        };
    opened.stream().filter(file -> isUnfinishedPut(view, file)).forEach(hidden::add);
    List<FileStatus> found = new ArrayList<>(Trees.below(view, QuotaWorkload.ROOT));
    hidden.stream()
        .filter(file -> isUnfinishedPut(view, file))
        .forEach(file -> found.add(view.stat(file).orElseThrow()));
    return found;
  }

  private static boolean isUnfinishedPut(StateView view, FileId file) {
    return view.path(file)
        .filter(path -> path.isWithin(QuotaWorkload.ROOT))
        .filter(path -> path.name().startsWith(FilePath.HIDDEN_PREFIX))
        .isPresent();
  }

  private QuotaUsage recount(StateView view, FilePath directory, QuotaUsage usage) {
    long bytes = 0;
    long files = 0;
    for (FileStatus entry : entries) {
      if (entry.path().parent().isWithin(directory)) {
        files++;
        if (!entry.folder()) {
          bytes += chargedBytes(view, entry.id());
        }
      }
    }
    return new QuotaUsage(usage.quota(), bytes, files, usage.retained());
  }

  private static long chargedBytes(StateView view, FileId file) {
    return view.file(file).orElseThrow().chunks().stream()
        .mapToLong(chunk ->
            chunk.isHole() ? chunk.holeBytes() : chargedBytes(view.chunk(chunk).orElseThrow()))
        .sum();
  }

  private static long chargedBytes(ChunkEntry chunk) {
    return chunk.hasFinalLength()
        ? chunk.loggedLength().orElseThrow()
        : chunk.spec().capacityBytes();
  }

  static boolean exceeds(QuotaUsage before, QuotaUsage after) {
    return exceeds(before.usedBytes(), after.usedBytes(), after.quota().maxBytes())
        || exceeds(before.usedFiles(), after.usedFiles(), after.quota().maxFiles());
  }

  private static boolean exceeds(long before, long after, long limit) {
    return limit != Quota.UNLIMITED && after > before && after > limit;
  }

  /** Quotas limit neither a restore nor the repair of a file that has no writer. */
  static boolean isExempt(Operation operation, StateView view) {
    if (operation instanceof Operation.RestoreOperation) {
      return true;
    }
    return operation instanceof Operation.BeginReconfiguration begin
        && view.chunk(begin.chunk())
            .flatMap(chunk -> view.file(chunk.spec().file()))
            .filter(file -> file.openings().isEmpty())
            .isPresent();
  }

  private static boolean isRejected(OperationResult result) {
    return result instanceof OperationResult.Applied(OperationResult.FilesWritten written)
        ? written.results().stream().noneMatch(OperationResult::isApplied)
        : !result.isApplied();
  }

  private void violated(String message) {
    loop.violated(QuotaWorkload.NAME, message);
  }
}
