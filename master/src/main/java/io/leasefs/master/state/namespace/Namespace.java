package io.leasefs.master.state.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.PrivilegedXattrs;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.bucket.ObjectLockGuard;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.leasefs.master.state.content.ChunkReferences;
import io.leasefs.master.state.content.ErasurePolicies;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeExtras;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.lookup.InodeLookup.Slot;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.removal.BucketVersions;
import io.leasefs.master.state.removal.BucketVersions.Arrival;
import io.leasefs.master.state.removal.DirectorySettings;
import io.leasefs.master.state.removal.EvictionTable;
import io.leasefs.master.state.removal.Evictions;
import io.leasefs.master.state.removal.FormerContents;
import io.leasefs.master.state.removal.Holds;
import io.leasefs.master.state.removal.IfExists;
import io.leasefs.master.state.removal.Purges;
import io.leasefs.master.state.removal.Removals;
import io.leasefs.master.state.removal.Successor;
import io.leasefs.master.state.removal.TrashMoves;
import io.leasefs.master.state.snapshot.history.HistoryCodec;
import io.leasefs.master.state.snapshot.history.HistoryInvariants;
import io.leasefs.master.state.snapshot.history.SnapshotHistories;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The directory tree with all its features. It builds them, stores them in checkpoints, and creates
 * and moves entries, which concerns most of them. A method that throws {@link LeaseFsException} has
 * changed nothing.
 */
public final class Namespace extends CoreTables {
  private static final int DIRECTORY_MODE = 0755;
  private static final int PARENT_MODE = FileMode.withUmask(0777, FileMode.DEFAULT_UMASK);
  private static final InodeAttributes LINK_ATTRIBUTES =
      InodeAttributes.ofFile(0777, 1, Durability.REPLICATED, ChunkSpec.MIN_CAPACITY);

  public final Purges purges;
  public final TrashMoves moves;
  public final Holds holds;
  public final SnapshotHistories histories;
  public final DirectorySettings settings;
  public final PrivilegedXattrs privileged;
  public final ObjectLockGuard lockGuard;
  public final EvictionTable evicted;
  public final SnapshotTable snapshots;
  public final SnapshotLocks snapshotLocks;
  public final ScheduleTable schedules;
  public final ChunkReferences references;
  public final ErasurePolicies erasurePolicies;
  public final BucketTable buckets;
  public final ObjectLocks objectLocks;
  public final Quotas quotas;
  public final BucketVersions versions;
  public final FormerContents formerContents;
  public final Removals removals;
  public final HardLinks links;
  private LongSupplier ordinals =
      () -> {
        throw new IllegalStateException("no source of ordinals");
      };

  /** An empty namespace. */
  public Namespace() {
    this(Namespace::addRoot);
  }

  private static void addRoot(InodeTree tree) {
    tree.inodes.add(
        new Inode.Directory(ROOT_ID, new byte[0], InodeAttributes.ofDirectory(DIRECTORY_MODE), 0));
  }

  private Namespace(Consumer<InodeTree> addInodes) {
    super(addInodes);
    privileged = new PrivilegedXattrs(this);
    snapshots = new SnapshotTable(tree.links, shared);
    snapshotLocks = new SnapshotLocks(this, snapshots);
    schedules = new ScheduleTable(this, snapshotLocks);
    references = new ChunkReferences(this);
    erasurePolicies = new ErasurePolicies(this, snapshots, references);
    settings = new DirectorySettings(tree, schedules, erasurePolicies);
    changes.hasSettings = settings::isSetOn;
    buckets = new BucketTable(this);
    objectLocks = new ObjectLocks(this, buckets, this::newOrdinal);
    lockGuard = new ObjectLockGuard(lookup, buckets, objectLocks);
    quotas = new Quotas(this, buckets);
    evicted = new EvictionTable(this);
    purges = new Purges(this, snapshots, references, this::forget);
    histories =
        new SnapshotHistories(
            tree, shared, deleted, holdTable, purges::purge, this::hasProvisionalTime);
    moves = new TrashMoves(this, buckets, lockGuard, quotas, purges);
    holds = new Holds(this, buckets, quotas, purges, moves);
    versions =
        new BucketVersions(
            this, settings, buckets, objectLocks, lockGuard, quotas, moves, this::newOrdinal);
    formerContents =
        new FormerContents(this, buckets, versions, objectLocks, references, this::newOrdinal);
    removals = new Removals(this, evicted, snapshots, snapshotLocks, moves, versions);
    links = new HardLinks(this, quotas, purges, versions);
  }

  /** Reads what {@link #capture} wrote. Call {@link #readOrigins} once the chunks are read. */
  public Namespace(StateSource source) {
    this(empty -> {
      empty.inodes.lastIndex = source.number();
      new InodeCodec().readAll(source, empty.inodes, empty);
    });
    trash.read(source);
    source.repeat(() -> deleted.pendingDeletion.add(lookup.known(source.number())));
    writers.read(source);
    if (source.format() >= 6) {
      holdTable.read(source);
      snapshots.read(source, inodes);
      retainedChunks.read(source);
    }
    if (source.format() >= 12) {
      HistoryCodec.readAll(shared, histories, inodes, source);
    }
    deleted.formerAncestors.read(source, inodes);
    erasurePolicies.read(source);
    schedules.read(source);
    snapshotLocks.read(source);
    evicted.read(source);
    if (source.format() >= 13) {
      buckets.read(source);
      trash.readKept(source, inodes);
      objectLocks.read(source);
    }
    if (source.format() >= 14) {
      versionNumbers.read(source);
    }
    if (source.format() >= 14) {
      arrivals.read(source);
      changes.read(source);
    }
  }

  /** One change can make many trash entries and locks, and each needs a new ordinal. */
  public void takeOrdinalsFrom(LongSupplier source) {
    ordinals = source;
  }

  private long newOrdinal() {
    return ordinals.getAsLong();
  }

  /** Removes the rows of an inode that is being purged from all other tables. */
  private void forget(Inode inode) {
    writers.remove(inode);
    holdTable.remove(inode.id);
    deleted.formerAncestors.remove(inode);
    deleted.recent.remove(inode);
    evicted.forget(inode);
    arrivals.forget(inode);
    changes.unfinished.forget(inode);
    objectLocks.forget(inode);
    versionNumbers.forget(inode);
    restores.forget(inode.id);
    retainedChunks.forget(inode.id);
    erasurePolicies.forget(inode.id);
    schedules.remove(inode);
  }

  // ---------------------------------------------------------------- feature level

  public FeatureLevel featureLevel() {
    return level.get();
  }

  private boolean hasProvisionalTime(Inode inode) {
    return has(Feature.CHANGE_TIMES) && writers.provisionalTime(new FileId(inode.id)).isPresent();
  }

  public boolean has(RuleChange change) {
    return level.has(change);
  }

  public boolean has(Feature feature) {
    return level.has(feature);
  }

  // ---------------------------------------------------------------- tables and features

  public Usage usage(Inode inode) {
    return tree.usage(inode);
  }

  public long inodeCount() {
    return inodes.size();
  }

  /** The permissions of one caller. They must not be kept beyond one read or change. */
  public FileAccess access(
      Optional<Identity> caller, Function<SessionId, Optional<String>> sessionOwners) {
    return new FileAccess(this, snapshots, snapshotLocks, privileged, caller, sessionOwners);
  }

  /** Holding a deleted file gives no right to its names, so no session counts as the caller's. */
  public FileAccess accessByName(Optional<Identity> caller) {
    return access(caller, _ -> Optional.empty());
  }

  public Evictions evictions() {
    return new Evictions(this, evicted);
  }

  /** Whether removing an inode would take a file from a client, or a setting from a directory. */
  public boolean isInUse(Inode inode) {
    return inode instanceof Inode.Directory directory
        ? settings.isSetOn(directory)
        : !deleted.holders(inode).isEmpty() || !writers.openings(new FileId(inode.id)).isEmpty();
  }

  /** Must be called before any field of an inode is changed. */
  public <T extends Inode> T edit(T inode) {
    return inodes.edit(inode);
  }

  public void setReplication(Inode.File file, int replication) {
    edit(file).attributes = inodes.share(file.attributes.withReplication(replication));
    file.chunks.forEach(chunks.effects()::changed);
  }

  /**
   * Returns an action that undoes the next change at this path. That change must only set
   * attributes, or create one entry without content.
   */
  public Runnable undoAt(FilePath path) {
    Inode existing = lookup.findOrNull(path);
    Inode inode = existing != null ? existing : lookup.findOrNull(path.parent());
    if (inode == null) {
      return () -> {}; // The change will fail.
    }
    Inode saved = inode.copy();
    boolean finalTime = writers.hasFinalTime(new FileId(inode.id));
    boolean timeSet = writers.isTimeSetSinceWrite(new FileId(inode.id));
    Runnable nullVersion = versions.undoAt(path);
    return () -> {
      if (existing == null) {
        purges.purge(lookup.require(path));
        nullVersion.run();
      }
      edit(inode).attributes = saved.attributes;
      inode.extras = saved.extras;
      inode.modifiedMillis = saved.modifiedMillis;
      inode.changedMillis = saved.changedMillis;
      writers.setFinalTime(new FileId(inode.id), finalTime);
      writers.markTimeSetSinceWrite(new FileId(inode.id), timeSet);
    };
  }

  // ---------------------------------------------------------------- creating

  /** The request with the file defaults of the nearest directory above its path. */
  public Create withFileDefaults(Create create) {
    if (!create.followsDirectory()) {
      return create;
    }
    Inode.Directory nearest = lookup.root();
    for (String name : lookup.canonical(create.path()).parent().names()) {
      if (!(nearest.children.get(Names.bytes(name)) instanceof Inode.Directory next)) {
        break;
      }
      nearest = next;
    }
    return create.following(nearest.attributes.fileDefaults());
  }

  private Inode.Directory make(Slot slot, String user, LongSupplier ids, long wallMillis) {
    Inode.Directory directory = slot.existing();
    slot.missing().forEach(Names::checkNotReserved);
    for (String name : slot.missing()) {
      directory = addDirectory(directory, name, PARENT_MODE, user, ids, wallMillis);
    }
    return directory;
  }

  public Inode.Directory createDirectory(
      Slot slot, int mode, String user, LongSupplier ids, long wallMillis) {
    Names.checkNotReserved(slot.name());
    quotas.checkAddDirectories(slot.existing(), slot.missing().size() + 1L);
    return addDirectory(
        make(slot, user, ids, wallMillis), slot.name(), mode, user, ids, wallMillis);
  }

  /** Creates the only directory that has a reserved name. */
  public Inode.Directory createPutAside(int mode, String user, LongSupplier ids, long wallMillis) {
    Slot slot = lookup.slotFor(FilePath.PUT_ASIDE);
    checkQuota(slot, 0);
    return addDirectory(lookup.root(), slot.name(), mode, user, ids, wallMillis);
  }

  /** Checks adding an entry of this length. Callers of {@link #createFile} do this first. */
  public void checkQuota(Slot slot, long bytes) {
    quotas.checkAdd(slot.existing(), bytes, slot.missing().size() + 1L, null);
  }

  /** A new inode belongs to its creator and to the group of its directory. */
  private InodeAttributes owned(InodeAttributes attributes, String user, Inode.Directory parent) {
    return inodes.share(attributes.withOwner(user, parent.attributes.group()));
  }

  /** The bits of a directory's mode that a new directory in it gets. */
  public int inheritedBits(InodeAttributes parent) {
    return has(RuleChange.INHERITED_SETGID) ? parent.mode() & FileMode.SETGID : 0;
  }

  private Inode.Directory addDirectory(
      Inode.Directory parent,
      String name,
      int mode,
      String user,
      LongSupplier ids,
      long wallMillis) {
    int withSetgid = mode | inheritedBits(parent.attributes);
    InodeAttributes attributes =
        owned(InodeAttributes.ofDirectory(withSetgid, parent), user, parent);
    Inode.Directory directory =
        new Inode.Directory(ids.getAsLong(), Names.bytes(name), attributes, wallMillis);
    inodes.add(directory);
    tree.attach(parent, directory, wallMillis);
    return directory;
  }

  public Inode.File createFile(
      Slot slot, Create create, SessionId session, String user, LongSupplier ids, long wallMillis) {
    if (slot.name().equals(FilePath.PUT_ASIDE.name()) && has(RuleChange.MIRRORS)) {
      Names.checkNotReserved(slot.name());
    }
    Inode.Directory parent = make(slot, user, ids, wallMillis);
    InodeAttributes attributes =
        owned(InodeAttributes.ofFile(create, parent, featureLevel()), user, parent);
    Inode.File file = addFile(parent, ids.getAsLong(), slot.name(), attributes, wallMillis);
    if (Names.startsHidden(file.name)) {
      writers.beginPut(file.id, session);
    }
    versions.placed(file, Arrival.CREATED, wallMillis);
    return file;
  }

  public Inode createSymlink(
      FilePath path, String target, String user, LongSupplier ids, long wallMillis) {
    Slot slot = lookup.slotFor(path);
    Names.checkNotReserved(slot.name());
    checkQuota(slot, 0);
    InodeAttributes attributes = owned(LINK_ATTRIBUTES, user, slot.existing());
    Inode link = addFile(slot.existing(), ids.getAsLong(), slot.name(), attributes, wallMillis);
    edit(link).extras = new InodeExtras(0, Optional.of(target), Xattrs.NONE, ExactTimes.NONE);
    return link;
  }

  /** Creates a file with a reserved id. A replaced file goes to the trash under this ordinal. */
  public Inode.File putFile(
      long id,
      Create create,
      IfExists ifExists,
      long lengthBytes,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath path = lookup.entryPath(create.path());
    Names.checkNotReserved(path.name());
    Inode existing = lookup.entryOrNull(path);
    if (existing instanceof Inode.Directory) {
      throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
    }
    if (existing != null && ifExists != IfExists.FAIL) {
      writers.checkReplace(path, existing.named().id, id);
      quotas.checkAdd(existing.parent, lengthBytes, 1, existing);
      removals.remove(existing, path, ifExists, Successor.REGULAR_FILE, user, ordinal, wallMillis);
    }
    Slot slot = lookup.slotFor(path, create.parents());
    if (existing == null) {
      checkQuota(slot, lengthBytes);
    }
    Inode.Directory parent = make(slot, user, () -> inodes.reserveIds(1, ordinal), wallMillis);
    InodeAttributes attributes =
        owned(InodeAttributes.ofFile(create, parent, featureLevel()), user, parent);
    Inode.File file = addFile(parent, id, path.name(), attributes, wallMillis);
    versions.placed(file, Arrival.WHOLE, wallMillis);
    return file;
  }

  private Inode.File addFile(
      Inode.Directory parent, long id, String name, InodeAttributes attributes, long wallMillis) {
    Inode.File file = new Inode.File(id, Names.bytes(name), attributes, wallMillis);
    inodes.add(file);
    tree.attach(parent, file, wallMillis);
    return file;
  }

  // ---------------------------------------------------------------- moving

  public Inode rename(
      FilePath source,
      FilePath destination,
      IfExists ifExists,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath from = lookup.entryPath(source);
    FilePath to = lookup.entryPath(destination);
    Inode moved = lookup.requireEntry(from);
    if (moved == lookup.root()) {
      throw invalid("/: the root cannot be moved");
    }
    Names.checkNotReserved(to.name());
    Inode existing = lookup.entryOrNull(to);
    if (existing == moved
        || (existing != null && existing.named() == moved.named() && ifExists != IfExists.FAIL)) {
      return moved;
    }
    if (to.isWithin(from)) {
      throw LeaseFsException.at(
          from.text(), ErrorCode.INVALID_ARGUMENT, "cannot be moved into itself (" + to + ")");
    }
    if (existing != null) {
      checkReplaceable(moved, existing, to, ifExists);
      snapshotLocks.checkNoneWithin(existing);
    }
    Inode.Directory target =
        existing == null ? lookup.slotFor(to).existing() : Objects.requireNonNull(existing.parent);
    if (moved instanceof Inode.Directory directory
        && !InodeTree.pathsFit(directory, Names.bytes(to.text()).length)) {
      throw InodeTree.tooLong(to);
    }
    versions.checkRename(moved, from, to, existing);
    quotas.checkMove(moved, 0, target, existing);
    if (existing != null) {
      writers.checkReplace(to, existing.named().id, moved.named().id);
      removals.remove(existing, to, ifExists, Successor.of(moved), user, ordinal, wallMillis);
    }
    tree.detach(moved, wallMillis);
    edit(moved).name = Names.bytes(to.name());
    moved.changedMillis = wallMillis;
    tree.attach(target, moved, wallMillis);
    writers.finishPut(moved.id);
    versions.renamed(moved, from, user, wallMillis);
    return moved;
  }

  private static void checkReplaceable(
      Inode moved, Inode existing, FilePath to, IfExists ifExists) {
    if (ifExists == IfExists.DELETE && moved instanceof Inode.Directory) {
      if (!(existing instanceof Inode.Directory directory)) {
        throw InodeLookup.notADirectory(to);
      }
      if (directory.children.size() > 0) {
        throw LeaseFsException.at(to.text(), ErrorCode.NOT_EMPTY, "directory is not empty");
      }
    } else if (existing instanceof Inode.Directory) {
      throw LeaseFsException.at(to.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
    } else if (ifExists == IfExists.FAIL || moved instanceof Inode.Directory) {
      throw LeaseFsException.at(to.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> sink.number(inodes.lastIndex));
    inodes.capture(snapshot, new InodeCodec()::write);
    trash.capture(snapshot);
    snapshot.addList(
        new ArrayList<>(deleted.pendingDeletion), (sink, inode) -> sink.number(inode.id));
    snapshot.add(writers::write);
    snapshot.add(holdTable::write);
    snapshots.capture(snapshot);
    retainedChunks.capture(snapshot);
    HistoryCodec.captureAll(shared, snapshot);
    deleted.formerAncestors.capture(snapshot);
    erasurePolicies.capture(snapshot);
    schedules.capture(snapshot);
    snapshotLocks.capture(snapshot);
    evicted.capture(snapshot);
    buckets.capture(snapshot);
    trash.captureKept(snapshot);
    objectLocks.capture(snapshot);
    if (has(Feature.KEPT_CONTENT)) {
      versionNumbers.capture(snapshot);
    }
    if (has(Feature.ARRIVAL_TIMES)) {
      arrivals.capture(snapshot);
    }
    if (has(Feature.CHANGE_RECORDS)) {
      changes.capture(snapshot);
    }
  }

  /** Follows the chunks in a checkpoint, because charges are computed from their lengths. */
  public void captureOrigins(StateSnapshot snapshot) {
    snapshot.add(sink -> sink.number(featureLevel().number()));
    tree.retained.capture(snapshot);
  }

  public void readOrigins(StateSource source) {
    tree.indexes.build(inodes);
    if (source.format() >= 7) {
      level.set(new FeatureLevel((int) source.number()));
      source.repeat(() ->
          readOrigin(lookup.known(source.number()), InodeCodec.directory(inodes, source.number())));
    }
    snapshots
        .holders()
        .forEach(holder -> holder.children.forEach(one -> deleted.charge(one, holder)));
  }

  private void readOrigin(Inode top, Inode.Directory origin) {
    if (top.parent != null || top == lookup.root() || tree.retained.isWithin(origin, top)) {
      throw new IllegalStateException("inode " + top.id + " cannot have origin " + origin.id);
    }
    deleted.charge(top, origin);
  }

  /** Walks everything and throws if a table disagrees with the tree. */
  public void invariant(Consumer<Inode.File> eachFile) {
    long found = check(lookup.root(), Place.VISIBLE, eachFile);
    for (Trash.Entry entry : trash.all()) {
      found += check(lookup.known(entry.inode()), Place.TRASH, eachFile);
    }
    for (Inode inode : deleted.pendingDeletion) {
      found += check(inode, Place.DELETING, eachFile);
    }
    for (long id : holdTable.unlinked()) {
      found += check(lookup.known(id), Place.TRASH, eachFile);
    }
    found += snapshots.inodeCount() + tree.links.fileCount() + shared.uncountedInodes();
    shared
        .histories
        .values()
        .forEach(one -> new HistoryInvariants(tree, shared, one).check(eachFile));
    if (snapshots.staged != null) {
      found += check(snapshots.staged.root, Place.TRASH, eachFile);
    }
    if (found != inodes.size()) {
      throw new IllegalStateException(inodes.size() + " inodes, of which " + found + " are linked");
    }
    writers.invariant(inodes);
    holdTable.invariant(lookup::known);
    snapshotLocks.invariant();
    buckets.invariant();
    objectLocks.invariant();
    tree.links.invariant(inodes);
    tree.retained.invariant(
        inodes, (top, kind) -> kind == deleted.kindOf(top) ? deleted.chargedBytes(top, kind) : -1);
  }

  private long check(Inode top, Place place, Consumer<Inode.File> eachFile) {
    if (top.parent != null || lookup.placeOf(top) != place) {
      throw new IllegalStateException("inode " + top.id + " is not a root in " + place);
    }
    tree.invariant(top, eachFile);
    return usage(top).files() + usage(top).folders();
  }
}
