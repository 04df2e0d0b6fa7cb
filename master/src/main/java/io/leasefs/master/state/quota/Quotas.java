package io.leasefs.master.state.quota;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.math.LongMath;
import io.leasefs.common.api.Delegating.Allowance;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.inode.RetainedTable.Kind;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks changes against directory quotas, using the totals of {@link InodeTree} and {@link
 * RetainedTable}. A check that passes visits only ancestors. It fails with QUOTA_EXCEEDED if the
 * change adds to a total and leaves it above its limit.
 *
 * <p>An open chunk counts at its capacity, because its writers do not ask the master. If a change
 * might fit without such reservations, the check fails with BUSY instead and notes the chunks. The
 * leader seals them, and the client's next attempt is checked against their real lengths.
 *
 * <p>Allowances count too, except against their holders' delayed changes. A change that does not
 * fit beside them fails with BUSY, and the leader recalls those delegations.
 */
public final class Quotas {
  private static final int MAX_SEALS = 1_000;
  private static final String RETAINED = "retained bytes";
  private static final String VERSION_COUNT = "old versions and delete markers";
  private static final String TO_FREE_RETAINED =
      "; bypass or empty the trash, delete snapshots, or close deleted files";
  private static final String TO_FREE_VERSIONS =
      "; delete old versions or snapshots, empty the trash, or close deleted files";

  private final RetainedTable retained;
  private final AllowanceTable allowances = new AllowanceTable();
  private boolean spendingAllowance;
  private boolean waived;

  /** Only for the metrics; it is not part of the replicated state. */
  private long refusals;

  /** Null unless an entry is being applied, so that checks by readers change nothing. */
  private @Nullable List<ChunkHandle> toSeal;

  private final BucketTable buckets;
  private final CoreTables core;

  public Quotas(CoreTables core, BucketTable buckets) {
    this.buckets = buckets;
    this.core = core;
    this.retained = core.tree.retained;
  }

  public void beginEntry() {
    toSeal = List.of();
  }

  /** Returns the open chunks that have made a check fail since {@link #beginEntry}. */
  public List<ChunkHandle> endEntry() {
    List<ChunkHandle> noted = toSeal == null ? List.of() : toSeal;
    toSeal = null;
    waived = false;
    return noted;
  }

  /** Lets the entry that is being applied exceed every quota. */
  public void waiveForEntry() {
    waived = true;
  }

  /** How many logged changes a quota has refused since this state was loaded. */
  public long refusals() {
    return refusals;
  }

  public QuotaUsage usage(Inode.Directory directory) {
    return new QuotaUsage(
        directory.quota,
        bytes(directory),
        inodes(directory) - 1,
        Optional.of(RetainedTable.totals(directory)));
  }

  /**
   * How many bytes a file or directory may gain; {@code Long.MAX_VALUE} if there is no limit, and
   * negative if one is exceeded.
   */
  public long room(Inode inode) {
    long room = Long.MAX_VALUE;
    for (Multiset.Entry<Inode.Directory> names : limitsOf(inode).entrySet()) {
      Inode.Directory at = names.getElement();
      room =
          Math.min(
              room, room(at.quota.maxBytes(), bytes(at) + allowed(at).bytes(), names.getCount()));
    }
    for (Multiset.Entry<Inode.Directory> names : originsOf(inode).entrySet()) {
      Inode.Directory at = names.getElement();
      room =
          Math.min(
              room,
              room(at.quota.maxRetainedBytes(), RetainedTable.keptBytes(at), names.getCount()));
    }
    return room;
  }

  /** The directories whose quotas count an inode, each once for every name below it. */
  private Multiset<Inode.Directory> limitsOf(Inode inode) {
    Multiset<Inode.Directory> found = LinkedHashMultiset.create();
    for (Inode entry : countedEntries(inode)) {
      Inode.Directory first = entry instanceof Inode.Directory directory ? directory : entry.parent;
      for (Inode.Directory at = limited(first); at != null; at = limited(at.parent)) {
        found.add(at);
      }
    }
    return found;
  }

  /** Like {@link #limitsOf}, for the directories that are charged for its deleted names. */
  private Multiset<Inode.Directory> originsOf(Inode inode) {
    Multiset<Inode.Directory> found = LinkedHashMultiset.create();
    for (Inode entry : countedEntries(inode)) {
      for (Inode.Directory at = originOf(entry); at != null; at = retained.above(at)) {
        found.add(at);
      }
    }
    return found;
  }

  /**
   * A name that is expendable or only awaits its purge does not limit a file that has a better one.
   */
  private List<Inode> countedEntries(Inode inode) {
    if (!core.tree.links.isLinked(inode)) {
      return List.of(inode);
    }
    Inode main = core.lookup.mainEntry(inode);
    return core.tree.links.entries(inode).stream()
        .filter(entry -> entry == main || core.lookup.placeOf(entry) != FileEntry.Place.DELETING)
        .filter(entry -> entry == main || !core.deleted.isExpendableName(entry))
        .toList();
  }

  private static long room(long limit, long used, int names) {
    return limit == Quota.UNLIMITED ? Long.MAX_VALUE : Math.floorDiv(limit - used, names);
  }

  // ---------------------------------------------------------------- allowances

  public AllowanceTable allowances() {
    return allowances;
  }

  public void raiseAllowance(SessionId session, FilePath directory, Allowance atLeast) {
    List<Long> quotas =
        limitsOf(core.lookup.requireDirectory(directory)).stream().map(at -> at.id).toList();
    allowances.raise(session, directory, atLeast, quotas);
  }

  /** What a directory's quotas leave beside the allowances of other delegations. */
  public Allowance roomFor(SessionId session, FilePath directory) {
    Allowance own = allowances.find(session, directory).orElse(Allowance.NONE);
    long bytes = Long.MAX_VALUE;
    long files = Long.MAX_VALUE;
    for (Inode.Directory at : limitsOf(core.lookup.requireDirectory(directory))) {
      Allowance all = allowed(at);
      bytes = Math.min(bytes, room(at.quota.maxBytes(), bytes(at) + all.bytes() - own.bytes(), 1));
      files =
          Math.min(files, room(at.quota.maxFiles(), inodes(at) - 1 + all.files() - own.files(), 1));
    }
    return new Allowance(Math.max(0, bytes), Math.max(0, files));
  }

  /** The part of an allowance that fits now. It will go on fitting, because it is reserved. */
  public Allowance spendable(SessionId session, FilePath directory) {
    Allowance own = allowances.find(session, directory).orElse(Allowance.NONE);
    Allowance room = roomFor(session, directory);
    return new Allowance(Math.min(own.bytes(), room.bytes()), Math.min(own.files(), room.files()));
  }

  /** Applies a holder's changes, which are checked against the limits alone. */
  public <T> T spendAllowance(Supplier<T> changes) {
    spendingAllowance = true;
    try {
      return changes.get();
    } finally {
      spendingAllowance = false;
    }
  }

  /** Whether a quota applies to the entries of a directory. */
  public boolean isLimited(Inode.Directory directory) {
    return limited(directory) != null;
  }

  /** No allowance covers retained bytes, because they depend on what other clients hold open. */
  public boolean mayDelegate(Inode.Directory directory) {
    return limitsOf(directory).stream()
        .allMatch(at -> at.quota.maxRetainedBytes() == Quota.UNLIMITED);
  }

  private Allowance allowed(Inode.Directory directory) {
    return allowances.reservedIn(directory).orElse(Allowance.NONE);
  }

  /** No refusal is final while there are holders, because they may also have delayed deletions. */
  private void checkAllowances(Inode.Directory directory, long bytes, long inodes) {
    Allowance reserved = spendingAllowance ? null : allowances.reservedIn(directory).orElse(null);
    if (reserved != null
        && (exceeds(directory.quota.maxBytes(), bytes(directory) + reserved.bytes(), bytes)
            || exceeds(
                directory.quota.maxFiles(), inodes(directory) - 1 + reserved.files(), inodes))) {
      throw LeaseFsException.at(
          core.lookup.pathOf(directory).text(),
          ErrorCode.BUSY,
          ErrorReason.WAITING_FOR_DELEGATION,
          "is close to its quota; waiting for mounts to report how much they have written");
    }
  }

  // ---------------------------------------------------------------- files and bytes

  /** Checks adding bytes and inodes below a directory, less the entry that they replace. */
  public void checkAdd(
      Inode.@Nullable Directory directory, long bytes, long inodes, @Nullable Inode replaced) {
    if (replaced == null || bytes > bytes(replaced)) {
      checkVersionRoom(directory, 0);
    }
    checkTotals(directory, bytes - bytes(replaced), inodes - inodes(replaced));
  }

  /** Old versions never keep directories out, because deleting a marker can need them. */
  public void checkAddDirectories(Inode.Directory directory, long count) {
    checkTotals(directory, 0, count);
  }

  private void checkTotals(Inode.@Nullable Directory directory, long bytes, long inodes) {
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      check(at, bytes, inodes, null, 0);
    }
  }

  /**
   * Checks that a file, which may be deleted, can gain these bytes. They include what the file's
   * own reservation returns.
   */
  public void checkGrowth(Inode.File file, long bytes) {
    if (bytes > 0) {
      countedEntries(file).forEach(entry -> checkVersionRoom(retained.above(entry), 0));
    }
    limitsOf(file)
        .forEachEntry((at, names) ->
            check(at, names * bytes, 0, null, names * core.tree.reservedBytes(file)));
    originsOf(file).forEachEntry((at, names) -> checkRetained(at, names * bytes));
  }

  /** Checks giving a file one more name, under which it counts in full. */
  public void checkLink(Inode.File file, Inode.Directory directory) {
    checkVersionRoom(directory, 0);
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      check(at, bytes(file), 1, file, 0);
    }
  }

  /** Checks the bytes that a chunk of a fixed capacity reserves when it is created or reopened. */
  public void checkOpenChunk(Inode fileOrDirectory, long bytes) {
    limitsOf(fileOrDirectory)
        .forEachEntry((at, names) ->
            checkLimit(
                at,
                "bytes",
                at.quota.maxBytes(),
                bytes(at),
                names * bytes,
                ErrorReason.OPEN_CHUNK_QUOTA));
  }

  /** Checks moving an inode, which gains {@code extraBytes} in the same step, into a directory. */
  public void checkMove(
      Inode moved, long extraBytes, Inode.Directory directory, @Nullable Inode replaced) {
    checkVersionRoom(directory, 0, extraBytes > 0 ? null : moved);
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      Inode added = contains(at, moved) ? null : moved;
      check(
          at,
          bytes(added) + extraBytes - bytes(replaced),
          inodes(added) - inodes(replaced),
          added,
          0);
      if (!retained.isWithin(moved, at)) {
        checkRetained(at, RetainedTable.keptBytes(moved));
      }
    }
  }

  /** Checks moving the content of the sources into the target. */
  public void checkConcat(Inode.File target, Iterable<Inode.File> sources) {
    for (Multiset.Entry<Inode.Directory> names : limitsOf(target).entrySet()) {
      Inode.Directory at = names.getElement();
      long added = 0;
      for (Inode.File source : sources) {
        added +=
            (names.getCount() - (core.tree.links.isWithin(source, at) ? 1L : 0L)) * bytes(source);
      }
      check(at, added, 0, null, 0);
    }
  }

  /**
   * Checks the totals of one directory.
   *
   * @param incoming the inode that enters the directory, if its reservations are part of the bytes
   * @param settledBytes the reservations in the directory that the bytes already allow for
   */
  private void check(
      Inode.Directory directory,
      long bytes,
      long inodes,
      @Nullable Inode incoming,
      long settledBytes) {
    checkAllowances(directory, bytes, inodes);
    Quota quota = directory.quota;
    checkLimit(
        directory,
        "files",
        quota.maxFiles(),
        inodes(directory) - 1,
        inodes,
        ErrorReason.UNSPECIFIED);
    long reserved =
        directory.reservedBytes
            - settledBytes
            + (incoming == null ? 0 : core.tree.reservedBytes(incoming));
    if (core.level.has(RuleChange.REVISED_RULES)
        && exceeds(quota.maxBytes(), bytes(directory), bytes)
        && (bytes(directory) + bytes - reserved <= quota.maxBytes())) {
      throw awaitSeals(
          directory, incoming == null ? List.of(directory) : List.of(directory, incoming));
    }
    checkLimit(
        directory, "bytes", quota.maxBytes(), bytes(directory), bytes, ErrorReason.UNSPECIFIED);
  }

  // ---------------------------------------------------------------- retained bytes

  /** Checks keeping an inode after its deletion. */
  public void checkRetain(Inode inode) {
    checkRetain(retained.above(inode), inode);
  }

  /** Checks keeping the content of several entries, whose chunks are sealed, in one step. */
  public void checkRetain(List<? extends Inode> entries) {
    Map<Inode.Directory, Long> added = new LinkedHashMap<>();
    for (Inode entry : entries) {
      for (Inode.Directory at = limited(entry.parent); at != null; at = limited(at.parent)) {
        added.merge(at, bytes(entry), Long::sum);
      }
    }
    added.forEach(this::checkRetained);
  }

  /** Checks moving all entries of a directory to the trash. */
  public void checkRetainEntries(Inode.Directory directory) {
    checkRetain(directory, directory);
  }

  private void checkRetain(Inode.@Nullable Directory origin, Inode content) {
    for (Inode.Directory at = origin; at != null; at = retained.above(at)) {
      long limit = at.quota.maxRetainedBytes();
      if (limit == Quota.UNLIMITED) {
        continue;
      }
      long kept = RetainedTable.keptBytes(at);
      if (exceeds(limit, kept, bytes(content))
          && !exceeds(limit, kept, core.tree.usage(content).lengthBytes())) {
        throw awaitSeals(at, List.of(content));
      }
      checkRetained(at, bytes(content));
    }
  }

  /**
   * A snapshot needs room for all that it contains, because the later deletions and overwrites that
   * leave those bytes to it are not refused.
   */
  public void checkSnapshot(Inode.Directory directory) {
    long length = directory.usage.lengthBytes();
    for (Inode.Directory at = limited(directory); at != null; at = limited(at.parent)) {
      checkRetained(at, length);
      long atMost = RetainedTable.keptBytes(at) + RetainedTable.bytes(at, Kind.PURGING);
      if (exceeds(at.quota.maxRetainedBytes(), atMost, length)) {
        throw LeaseFsException.at(
            core.lookup.pathOf(at).text(),
            ErrorCode.BUSY,
            "its retained bytes are known once deleted files are purged");
      }
    }
  }

  private void checkRetained(Inode.Directory directory, long bytes) {
    checkLimit(
        directory,
        RETAINED,
        directory.quota.maxRetainedBytes(),
        RetainedTable.keptBytes(directory),
        bytes,
        ErrorReason.UNSPECIFIED);
  }

  /** The directory that is charged for the inode, if it has been deleted. */
  private Inode.@Nullable Directory originOf(Inode inode) {
    return retained.above(inode.top());
  }

  // ---------------------------------------------------------------- old versions

  /** A bucket's quota of files also limits its old versions and markers, which count apart. */
  public void checkVersionCount(Inode.Directory bucket, long added) {
    checkLimit(
        bucket,
        VERSION_COUNT,
        maxVersions(bucket),
        core.trash.kept.countIn(bucket),
        added,
        ErrorReason.UNSPECIFIED);
  }

  /** A deleted file leaves a version and a marker. */
  private long maxVersions(Inode.Directory bucket) {
    long files = bucket.quota.maxFiles();
    return files != Quota.UNLIMITED && core.level.has(Feature.VERSION_QUOTAS)
        ? LongMath.saturatedMultiply(2, files)
        : files;
  }

  /**
   * Checks a change that stores more in a directory, and makes old versions of this length there.
   *
   * <p>A deletion in a versioned bucket frees nothing, but is never refused, so old versions can
   * exceed their limits. Nothing more may be stored while they do, which bounds the sum.
   */
  public void checkVersionRoom(Inode.@Nullable Directory directory, long addedBytes) {
    checkVersionRoom(directory, addedBytes, null);
  }

  /** A moved entry, which may be an old version, adds nothing to the directories that it is in. */
  private void checkVersionRoom(
      Inode.@Nullable Directory directory, long addedBytes, @Nullable Inode moved) {
    Inode.Directory bucket = bucketAround(directory);
    if (bucket == null || waived || !core.level.has(Feature.VERSION_QUOTAS)) {
      return;
    }
    boolean within = moved != null && retained.isWithin(moved, bucket);
    if (!within) {
      checkVersionLimit(
          bucket, VERSION_COUNT, maxVersions(bucket), core.trash.kept.countIn(bucket));
    }
    for (Inode.Directory at = directory; at != null; at = retained.above(at)) {
      long limit = at.quota.maxRetainedBytes();
      limit = limit == Quota.UNLIMITED ? at.quota.maxBytes() : limit;
      if (limit != Quota.UNLIMITED
          && !(within && retained.isWithin(Objects.requireNonNull(moved), at))) {
        checkVersionLimit(at, "bytes of old versions", limit, versionBytes(at) + addedBytes);
      }
    }
  }

  private void checkVersionLimit(Inode directory, String unit, long limit, long needed) {
    if (limit != Quota.UNLIMITED && needed > limit) {
      throw refusal(
          directory,
          ErrorReason.UNSPECIFIED,
          needed + " " + unit + " are above the limit of " + limit + "; delete old versions");
    }
  }

  /** What versioned buckets keep at or below a directory, apart from live files and snapshots. */
  long versionBytes(Inode directory) {
    if (directory == core.lookup.root()) {
      return buckets.all().stream().mapToLong(this::versionBytes).sum();
    }
    return bucketAround(directory) == null
        ? 0
        : RetainedTable.bytes(directory, Kind.TRASH) + RetainedTable.bytes(directory, Kind.OPEN);
  }

  /** The versioned bucket that is, contains or is charged for an inode. */
  private Inode.@Nullable Directory bucketAround(@Nullable Inode inode) {
    Inode at = buckets.isEmpty() ? null : inode;
    while (at != null && !buckets.isBucket(at)) {
      at = retained.above(at);
    }
    return (Inode.Directory) at;
  }

  // ---------------------------------------------------------------- common

  private void checkLimit(
      Inode directory, String unit, long limit, long used, long added, ErrorReason reason) {
    if (exceeds(limit, used, added)) {
      // The master sees only the next part of an upload, and the earlier parts count as used.
      String between = unit.equals("bytes") ? ", counting unfinished writes, and at least " : ", ";
      String use = used + " of " + limit + " " + unit + " used" + between + added + " more needed";
      String toFree =
          buckets.isBucket(directory) || buckets.bucketOf(directory) != null
              ? TO_FREE_VERSIONS
              : TO_FREE_RETAINED;
      String note = unit.equals(RETAINED) ? toFree : reason.text();
      throw refusal(directory, reason, use + note);
    }
  }

  private LeaseFsException refusal(Inode directory, ErrorReason reason, String why) {
    if (toSeal != null) {
      refusals++;
    }
    String path = core.lookup.pathOf(directory).text();
    return LeaseFsException.at(path, ErrorCode.QUOTA_EXCEEDED, reason, "quota exceeded: " + why);
  }

  private boolean exceeds(long limit, long used, long added) {
    return !waived && limit != Quota.UNLIMITED && added > 0 && used + added > limit;
  }

  /** Notes the chunks that can grow in these subtrees, and returns the failure to throw. */
  private LeaseFsException awaitSeals(Inode.Directory directory, List<Inode> subtrees) {
    if (toSeal != null && toSeal.isEmpty()) {
      List<ChunkHandle> found = new ArrayList<>();
      for (ChunkHandle chunk : Iterables.concat(core.chunks.unsealed(), core.chunks.changing())) {
        Inode file = core.lookup.requireFile(core.chunks.get(chunk).spec().file());
        if (core.chunks.reservedBytes(chunk) > 0
            && subtrees.stream().anyMatch(top -> core.tree.links.isWithin(file, top))) {
          found.add(chunk);
        }
        if (found.size() == MAX_SEALS) {
          break;
        }
      }
      toSeal = found;
    }
    return LeaseFsException.at(
        core.lookup.pathOf(directory).text(),
        ErrorCode.BUSY,
        "is close to its quota; waiting for the sizes of the files that are being written");
  }

  /** The nearest directory with a quota, starting at this one. */
  private static Inode.@Nullable Directory limited(Inode.@Nullable Directory first) {
    Inode.Directory at = first;
    while (at != null && at.quota.equals(Quota.NONE)) {
      at = at.parent;
    }
    return at;
  }

  private static boolean contains(Inode.Directory directory, Inode inode) {
    return inode != directory && inode.isWithin(directory);
  }

  private long bytes(@Nullable Inode inode) {
    return inode == null ? 0 : core.tree.quotaBytes(inode);
  }

  private static long inodes(@Nullable Inode inode) {
    return switch (inode) {
      case null -> 0;
      case Inode.File _, Inode.Link _ -> 1;
      case Inode.Directory directory -> directory.usage.files() + directory.usage.folders();
    };
  }
}
