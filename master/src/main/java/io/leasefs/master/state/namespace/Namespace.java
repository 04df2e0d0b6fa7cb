package io.leasefs.master.state.namespace;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles.Create;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.EffectsRecorder;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.namespace.BucketVersions.Arrival;
import io.leasefs.master.state.namespace.FileEntry.Place;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up, creates and moves the entries of the directory tree. A method that throws {@link
 * LeaseFsException} has changed nothing.
 */
public final class Namespace {
  static final FileId ROOT = new FileId(0);
  private static final byte[] HIDDEN = FilePath.HIDDEN_PREFIX.getBytes(StandardCharsets.UTF_8);
  private static final int DIRECTORY_MODE = 0755;
  private static final int PARENT_MODE = FileMode.withUmask(0777, FileMode.DEFAULT_UMASK);
  private static final InodeAttributes LINK_ATTRIBUTES =
      InodeAttributes.ofFile(0777, 1, Durability.REPLICATED, ChunkSpec.MIN_CAPACITY);

  public final SharedSnapshots shared = new SharedSnapshots(this);
  public final InodeTable inodes = new InodeTable(shared::changed);
  private final EffectsRecorder effects;
  private final Trash trash = new Trash();
  private final WriterTable writers = new WriterTable();
  public final PrivilegedXattrs privileged = new PrivilegedXattrs(this);
  final HoldTable holds = new HoldTable();
  private final RecentDeletions recentDeletions = new RecentDeletions();
  public final FormerAncestors formerAncestors =
      new FormerAncestors(() -> has(Feature.HIDDEN_ANCESTORS));
  public final ArrivalTimes arrivals = new ArrivalTimes(() -> has(Feature.ARRIVAL_TIMES));
  final EvictionTable evicted = new EvictionTable(this);
  private final RestoreTable restores = new RestoreTable();
  private final ErasurePolicies erasurePolicies = new ErasurePolicies(this);
  private final ScheduleTable schedules = new ScheduleTable(this);
  private final LockClock lockClock = new LockClock();
  private final SnapshotLocks snapshotLocks = new SnapshotLocks(this, lockClock);
  private final ObjectLocks objectLocks;
  public final ObjectLockGuard lockGuard = new ObjectLockGuard(this);
  private final BucketTable buckets = new BucketTable(this);
  private final BucketVersions versions = new BucketVersions(this);
  public final InodeTree tree;
  private final SnapshotTable snapshots;
  private final HardLinks links;
  private final Removals removals;
  private final ChunkReferences references;
  private final Quotas quotas;
  private final Inode.Directory root;
  private long lastIndex;
  private FeatureLevel featureLevel = FeatureLevel.INITIAL;

  /** An empty namespace. */
  public Namespace(ChunkTable chunks) {
    effects = chunks.effects();
    tree = new InodeTree(inodes, chunks, shared);
    snapshots = new SnapshotTable(tree.links, shared);
    links = new HardLinks(this);
    removals = new Removals(this);
    quotas = new Quotas(this, chunks);
    references = new ChunkReferences(this, chunks);
    objectLocks = new ObjectLocks(this, chunks, lockClock);
    root =
        new Inode.Directory(
            ROOT.value(), new byte[0], InodeAttributes.ofDirectory(DIRECTORY_MODE), 0);
    inodes.add(root);
  }

  /** Reads what {@link #capture} wrote. Call {@link #readOrigins} once the chunks are read. */
  public Namespace(ChunkTable chunks, StateSource source) {
    effects = chunks.effects();
    tree = new InodeTree(inodes, chunks, shared);
    snapshots = new SnapshotTable(tree.links, shared);
    links = new HardLinks(this);
    removals = new Removals(this);
    quotas = new Quotas(this, chunks);
    references = new ChunkReferences(this, chunks);
    objectLocks = new ObjectLocks(this, chunks, lockClock);
    lastIndex = source.number();
    new InodeCodec().readAll(source, inodes, tree);
    root = InodeCodec.directory(inodes, ROOT.value());
    trash.read(source);
    for (long left = source.number(); left > 0; left--) {
      removals.pendingDeletion.add(known(source.number()));
    }
    writers.read(source);
    if (source.format() >= 6) {
      holds.read(source);
      snapshots.read(source, inodes);
      references.read(source);
    }
    if (source.format() >= 12) {
      HistoryCodec.readAll(this, source);
    }
    formerAncestors.read(source, inodes);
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
      arrivals.read(source);
    }
  }

  // ---------------------------------------------------------------- feature level

  public FeatureLevel featureLevel() {
    return featureLevel;
  }

  /** Logged entries keep their meaning, so a changed rule applies only from its level on. */
  public boolean has(Feature feature) {
    return featureLevel.has(feature);
  }

  /** Does nothing at or above that level. */
  public void raiseFeatureLevel(FeatureLevel level) {
    if (!featureLevel.isBelow(level)) {
      return;
    }
    boolean hadOrigins = has(Feature.REVISED_RULES);
    setFeatureLevel(level);
    if (!hadOrigins) {
      chargeTrash();
    }
  }

  /** A master must stop at a level that it does not know, because it would diverge. */
  private void setFeatureLevel(FeatureLevel level) {
    if (FeatureLevel.NEWEST.isBelow(level)) {
      throw new IllegalStateException(
          "feature level " + level + " needs a newer version of LeaseFS");
    }
    featureLevel = level;
  }

  /** Level 0 records no origins, so the trash is charged to what is left of its paths. */
  private void chargeTrash() {
    for (Trash.Entry entry : trash.before(Long.MAX_VALUE, Optional.empty())) {
      Inode.Directory origin = root;
      for (String name : entry.path().parent().names()) {
        if (!(origin.children.get(bytes(name)) instanceof Inode.Directory next)
            || next.holdsSnapshots) {
          break;
        }
        origin = next;
      }
      removals.charge(known(entry.inode()), origin);
    }
  }

  // ---------------------------------------------------------------- looking up

  public @Nullable Inode find(FileId file) {
    Inode inode = findEntry(file);
    return inode instanceof Inode.Link ? null : inode;
  }

  /** Like {@link #find}, but also finds a hard link by its own id. */
  public @Nullable Inode findEntry(FileId id) {
    return byId(id.value());
  }

  private @Nullable Inode byId(long id) {
    Inode inode = inodes.get(id);
    return inode == null && SnapshotIds.includes(id) ? shared.find(id) : inode;
  }

  public Inode known(long id) {
    Inode inode = byId(id);
    if (inode == null) {
      throw new IllegalStateException("unknown inode " + id);
    }
    return inode;
  }

  public Inode require(FilePath path) {
    return requireEntry(path).named();
  }

  /** Like {@link #require}, but returns a hard link instead of its file. */
  public Inode requireEntry(FilePath path) {
    Inode inode = entryOrNull(path);
    if (inode == null) {
      throw ErrorReason.NO_SUCH_PATH.at(path.text());
    }
    return inode;
  }

  /** The inode at this path, or null. Throws if an ancestor is a file. */
  public @Nullable Inode findOrNull(FilePath path) {
    Inode entry = entryOrNull(path);
    return entry == null ? null : entry.named();
  }

  public @Nullable Inode entryOrNull(FilePath requested) {
    FilePath path = canonical(requested);
    if (path.anchor().isPresent()) {
      return deletedFile(path);
    }
    Inode inode = root;
    for (String name : path.names()) {
      if (!(inode instanceof Inode.Directory directory)) {
        throw notADirectory(pathOf(inode));
      }
      inode = directory.children.get(bytes(name));
      if (inode == null) {
        return null;
      }
    }
    return inode;
  }

  /** Replaces the id at the start of a path by the current path of that inode, if it has one. */
  public FilePath canonical(FilePath path) {
    Inode anchor = path.anchor().map(this::find).orElse(null);
    return anchor != null && placeOf(anchor) == Place.VISIBLE
        ? path.withAnchorAt(pathOf(anchor))
        : path;
  }

  /** A file in the trash, or one that is held, can still be named by its id. */
  private @Nullable Inode deletedFile(FilePath byId) {
    return byId.parent().isRoot()
            && find(byId.anchor().orElseThrow()) instanceof Inode.File file
            && placeOf(file) == Place.TRASH
            && !isMarker(file)
        ? file
        : null;
  }

  /** Whether this is a delete marker, which is stored as an empty file. */
  public boolean isMarker(Inode.File file) {
    Trash.Entry entry = file.parent == null ? trash.ofInode(file.id) : null;
    return entry != null && entry.isMarker();
  }

  /** The canonical path of a directory entry, which a deleted inode no longer has. */
  public FilePath entryPath(FilePath requested) {
    FilePath path = canonical(requested);
    if (path.anchor().isPresent()) {
      throw ErrorReason.NO_SUCH_PATH.at(requested.text());
    }
    if (requested.anchor().map(this::find).filter(links::hasSeveralNames).isPresent()) {
      throw LeaseFsException.at(
          requested.text(), ErrorCode.INVALID_ARGUMENT, "has hard links; name one by its path");
    }
    return path;
  }

  public Inode.Directory requireDirectory(FilePath path) {
    if (require(path) instanceof Inode.Directory directory) {
      return directory;
    }
    throw notADirectory(path);
  }

  public Inode.File requireFile(FilePath path) {
    if (require(path) instanceof Inode.File file) {
      return file;
    }
    throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
  }

  /** Like {@link #requireFile(FilePath)}, but also refuses a symbolic link. */
  public Inode.File requireRegularFile(FilePath path) {
    Inode.File file = requireFile(path);
    if (file.linkTarget().isPresent()) {
      throw ErrorReason.IS_A_SYMLINK.at(path.text());
    }
    return file;
  }

  public Inode.File requireFile(FileId id) {
    if (find(id) instanceof Inode.File file) {
      return file;
    }
    throw new LeaseFsException(ErrorCode.NOT_FOUND, "file " + id + ": no such file");
  }

  public Place placeOf(Inode inode) {
    InodeVersion version = shared.ofCopy(inode);
    if (version != null) {
      return version.history.isInSnapshot(version) ? Place.VISIBLE : Place.TRASH;
    }
    if (tree.links.isLinked(inode)) {
      Place place = placeOf(links.mainEntry(inode));
      return place == Place.DELETING && !removals.holders(inode).isEmpty() ? Place.TRASH : place;
    }
    Inode top = inode;
    for (Inode.Directory parent = top.parent; parent != null; parent = parent.parent) {
      top = parent;
    }
    if (top == root) {
      return Place.VISIBLE;
    }
    return removals.pendingDeletion.contains(top) ? Place.DELETING : Place.TRASH;
  }

  /** The inode's path, or the path that it had before it was deleted. */
  public FilePath pathOf(Inode inode) {
    Deque<String> names = new ArrayDeque<>();
    Inode top = links.mainEntry(inode);
    for (Inode.Directory parent = top.parent; parent != null; parent = parent.parent) {
      names.addFirst(top.nameText());
      top = parent;
    }
    if (top != root) {
      Trash.Entry deletion = trash.ofInode(top.id);
      names.addFirst(deletion == null ? top.nameText() : deletion.path().text().substring(1));
    }
    return new FilePath("/" + String.join("/", names));
  }

  public Usage usage(Inode inode) {
    return tree.usage(inode);
  }

  public WriterTable writers() {
    return writers;
  }

  public RestoreTable restores() {
    return restores;
  }

  Inode.Directory root() {
    return root;
  }

  public SnapshotTable snapshots() {
    return snapshots;
  }

  public ChunkReferences references() {
    return references;
  }

  public ErasurePolicies erasurePolicies() {
    return erasurePolicies;
  }

  public ScheduleTable schedules() {
    return schedules;
  }

  public SnapshotLocks snapshotLocks() {
    return snapshotLocks;
  }

  public LockClock lockClock() {
    return lockClock;
  }

  public ObjectLocks objectLocks() {
    return objectLocks;
  }

  public BucketTable buckets() {
    return buckets;
  }

  public BucketVersions versions() {
    return versions;
  }

  public HardLinks links() {
    return links;
  }

  public RecentDeletions recentDeletions() {
    return recentDeletions;
  }

  public Quotas quotas() {
    return quotas;
  }

  public long inodeCount() {
    return inodes.size();
  }

  public Removals removals() {
    return removals;
  }

  public Trash trash() {
    return trash;
  }

  /** Children other than the directories with reserved names. Unfinished puts count. */
  int unreservedChildren(Inode.Directory directory) {
    int snapshots = SnapshotTable.of(directory) == null ? 0 : 1;
    boolean putAside =
        directory.id == root.id
            && directory.children.get(bytes(FilePath.PUT_ASIDE.name())) instanceof Inode.Directory;
    return directory.children.size() - snapshots - (putAside ? 1 : 0);
  }

  /** Children that a listing shows. */
  int visibleChildren(Inode.Directory directory) {
    int count = unreservedChildren(directory);
    if (writers.hasUnfinishedPuts()) {
      // Their names have a common prefix, so they are adjacent.
      for (Iterator<Inode> rest = directory.children.from(HIDDEN); rest.hasNext(); ) {
        Inode child = rest.next();
        if (!startsHidden(child.name)) {
          break;
        }
        count -= writers.isUnfinishedPut(child.id) ? 1 : 0;
      }
    }
    return count;
  }

  /** The children whose names sort after {@code after}, without unfinished puts and snapshots. */
  List<Inode> list(Inode.Directory directory, String after, int limit) {
    List<Inode> found = new ArrayList<>();
    byte[] from = bytes(after);
    while (found.size() < limit) {
      List<Inode> page = directory.children.above(from, limit - found.size());
      if (page.isEmpty()) {
        break;
      }
      for (Inode inode : page) {
        if (inode.isListed()) {
          found.add(inode);
        }
      }
      from = page.getLast().name;
    }
    return found;
  }

  /** Must be called before any field of an inode is changed. */
  public <T extends Inode> T edit(T inode) {
    return inodes.edit(inode);
  }

  public void setMode(Inode inode, int mode) {
    edit(inode).attributes = inodes.share(inode.attributes.withMode(mode));
  }

  public void setPermissions(Inode inode, int mode, Acl acl) {
    edit(inode).attributes = inodes.share(inode.attributes.withPermissions(mode, acl));
  }

  public void setFileDefaults(Inode.Directory directory, FileDefaults defaults) {
    edit(directory).attributes = inodes.share(directory.attributes.withFileDefaults(defaults));
  }

  public void setOwner(Inode inode, String owner, String group) {
    edit(inode).attributes = inodes.share(inode.attributes.withOwner(owner, group));
  }

  public void setXattrs(Inode inode, Xattrs xattrs) {
    InodeExtras old = Objects.requireNonNullElse(inode.extras, InodeExtras.EMPTY);
    edit(inode).extras = old.withXattrs(xattrs);
  }

  public void setExactTimes(Inode inode, ExactTimes times) {
    InodeExtras old = Objects.requireNonNullElse(inode.extras, InodeExtras.EMPTY);
    if (!old.times().equals(times)) {
      edit(inode).extras = old.withTimes(times);
    }
  }

  /** The file's content may be about to change. */
  public void newContentVersion(Inode.File file, long ordinal) {
    if (file.extras != null && file.extras.contentVersion() != InodeExtras.DERIVED) {
      edit(file).extras =
          new InodeExtras(ordinal, file.linkTarget(), file.xattrs(), file.exactTimes());
    }
  }

  public void setQuota(Inode.Directory directory, Quota quota) {
    edit(directory).quota = quota;
    inodes.indexQuota(directory);
    tree.retained.checkLimit(directory);
  }

  public void markSparse(Inode.File file) {
    edit(file).attributes = inodes.share(file.attributes.asSparse());
  }

  public void setReplication(Inode.File file, int replication) {
    edit(file).attributes = inodes.share(file.attributes.withReplication(replication));
    file.chunks.forEach(effects::changed);
  }

  /**
   * Returns an action that undoes the next change at this path. That change must only set
   * attributes, or create one entry without content.
   */
  public Runnable undoAt(FilePath path) {
    Inode existing = findOrNull(path);
    Inode inode = existing != null ? existing : findOrNull(path.parent());
    if (inode == null) {
      return () -> {}; // The change will fail.
    }
    Inode saved = inode.copy();
    boolean finalTime = writers.hasFinalTime(new FileId(inode.id));
    boolean timeSet = writers.isTimeSetSinceWrite(new FileId(inode.id));
    Runnable nullVersion = versions.undoAt(path);
    return () -> {
      if (existing == null) {
        removals.purge(require(path));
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

  /** The position of a new entry, once {@link #make} has created the missing directories. */
  public record Slot(Inode.Directory existing, List<String> missing, String name) {}

  /** The request with the file defaults of the nearest directory above its path. */
  public Create withFileDefaults(Create create) {
    if (!create.followsDirectory()) {
      return create;
    }
    Inode.Directory nearest = root;
    for (String name : canonical(create.path()).parent().names()) {
      if (!(nearest.children.get(bytes(name)) instanceof Inode.Directory next)) {
        break;
      }
      nearest = next;
    }
    return create.following(nearest.attributes.fileDefaults());
  }

  /** Checks that an entry can be created at this path. */
  public Slot slotFor(FilePath requested, boolean parents) {
    FilePath path = entryPath(requested);
    if (path.isRoot()) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, "/: exists already");
    }
    List<String> names = path.names();
    Inode.Directory directory = root;
    int at = 0;
    while (at < names.size() - 1) {
      Inode next = directory.children.get(bytes(names.get(at)));
      if (next == null) {
        break;
      }
      if (!(next instanceof Inode.Directory nextDirectory)) {
        throw notADirectory(pathOf(next));
      }
      directory = nextDirectory;
      at++;
    }
    List<String> missing = names.subList(at, names.size() - 1);
    if (!missing.isEmpty() && !parents) {
      throw ErrorReason.NO_PARENT.at(path.text());
    }
    if (missing.isEmpty()) {
      Inode existing = directory.children.get(bytes(path.name()));
      if (existing != null) {
        throw LeaseFsException.at(path.text(), ErrorCode.ALREADY_EXISTS, "exists already");
      }
    }
    return new Slot(directory, List.copyOf(missing), path.name());
  }

  private Inode.Directory make(Slot slot, String user, LongSupplier ids, long wallMillis) {
    Inode.Directory directory = slot.existing();
    slot.missing().forEach(Namespace::checkNotReserved);
    for (String name : slot.missing()) {
      directory = addDirectory(directory, name, PARENT_MODE, user, ids, wallMillis);
    }
    return directory;
  }

  public Inode.Directory createDirectory(
      Slot slot, int mode, String user, LongSupplier ids, long wallMillis) {
    checkNotReserved(slot.name());
    checkQuota(slot, 0);
    return addDirectory(
        make(slot, user, ids, wallMillis), slot.name(), mode, user, ids, wallMillis);
  }

  /** Creates the only directory that has a reserved name. */
  public Inode.Directory createPutAside(int mode, String user, LongSupplier ids, long wallMillis) {
    Slot slot = slotFor(FilePath.PUT_ASIDE, false);
    checkQuota(slot, 0);
    return addDirectory(root, slot.name(), mode, user, ids, wallMillis);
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
    return has(Feature.INHERITED_SETGID) ? parent.mode() & FileMode.SETGID : 0;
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
        new Inode.Directory(ids.getAsLong(), bytes(name), attributes, wallMillis);
    inodes.add(directory);
    attach(parent, directory, wallMillis);
    return directory;
  }

  public Inode.File createFile(
      Slot slot, Create create, SessionId session, String user, LongSupplier ids, long wallMillis) {
    if (slot.name().equals(FilePath.PUT_ASIDE.name()) && has(Feature.MIRRORS)) {
      checkNotReserved(slot.name());
    }
    Inode.Directory parent = make(slot, user, ids, wallMillis);
    InodeAttributes attributes =
        owned(InodeAttributes.ofFile(create, parent, featureLevel()), user, parent);
    Inode.File file = addFile(parent, ids.getAsLong(), slot.name(), attributes, wallMillis);
    if (startsHidden(file.name)) {
      writers.beginPut(file.id, session);
    }
    versions.placed(file, Arrival.CREATED, wallMillis);
    return file;
  }

  public Inode createSymlink(
      FilePath path, String target, String user, LongSupplier ids, long wallMillis) {
    Slot slot = slotFor(path, false);
    checkNotReserved(slot.name());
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
    FilePath path = entryPath(create.path());
    checkNotReserved(path.name());
    Inode existing = entryOrNull(path);
    if (existing instanceof Inode.Directory) {
      throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
    }
    if (existing != null && ifExists != IfExists.FAIL) {
      writers.checkReplace(path, existing.named().id, id);
      quotas.checkAdd(existing.parent, lengthBytes, 1, existing);
      removals.remove(existing, path, ifExists, true, user, ordinal, wallMillis);
    }
    Slot slot = slotFor(path, create.parents());
    if (existing == null) {
      checkQuota(slot, lengthBytes);
    }
    Inode.Directory parent = make(slot, user, () -> reserveIds(1, ordinal), wallMillis);
    InodeAttributes attributes =
        owned(InodeAttributes.ofFile(create, parent, featureLevel()), user, parent);
    Inode.File file = addFile(parent, id, path.name(), attributes, wallMillis);
    versions.placed(file, Arrival.WHOLE, wallMillis);
    return file;
  }

  private Inode.File addFile(
      Inode.Directory parent, long id, String name, InodeAttributes attributes, long wallMillis) {
    Inode.File file = new Inode.File(id, bytes(name), attributes, wallMillis);
    inodes.add(file);
    attach(parent, file, wallMillis);
    return file;
  }

  /** Allocates consecutive inode ids in the ordinal's generation and returns the first. */
  public long reserveIds(int count, long ordinal) {
    long first = Ordinal.of(Ordinal.generation(ordinal), lastIndex + 1);
    lastIndex += count;
    return first;
  }

  // ---------------------------------------------------------------- moving

  public Inode rename(
      FilePath source,
      FilePath destination,
      IfExists ifExists,
      String user,
      long ordinal,
      long wallMillis) {
    FilePath from = entryPath(source);
    FilePath to = entryPath(destination);
    Inode moved = requireEntry(from);
    if (moved == root) {
      throw invalid("/: the root cannot be moved");
    }
    checkNotReserved(to.name());
    Inode existing = entryOrNull(to);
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
        existing == null ? slotFor(to, false).existing() : Objects.requireNonNull(existing.parent);
    if (moved instanceof Inode.Directory directory
        && !InodeTree.pathsFit(directory, bytes(to.text()).length)) {
      throw LeaseFsException.at(
          to.text(), ErrorCode.INVALID_PATH, "a path below it would exceed 4096 bytes");
    }
    versions.checkRename(moved, from, to, existing);
    quotas.checkMove(moved, 0, target, existing);
    if (existing != null) {
      writers.checkReplace(to, existing.named().id, moved.named().id);
      removals.remove(existing, to, ifExists, moved.isRegularFile(), user, ordinal, wallMillis);
    }
    detach(moved, wallMillis);
    edit(moved).name = bytes(to.name());
    moved.changedMillis = wallMillis;
    attach(target, moved, wallMillis);
    writers.finishPut(moved.id);
    versions.renamed(moved, from, user, wallMillis);
    return moved;
  }

  /** The path that a rename gives its source. */
  public FilePath renameTarget(FilePath from, PathChange.Rename rename) {
    return rename.mode() == PathChange.Rename.Mode.INTO_DIRECTORY
            && !from.isRoot()
            && findOrNull(rename.target()) instanceof Inode.Directory
        ? rename.target().child(canonical(from).name())
        : rename.target();
  }

  /** What happens to a deleted entry, or to the existing target of a rename or put. */
  public enum IfExists {
    FAIL,
    TRASH,
    /** Like TRASH, but the entry may be evicted. */
    TRASH_EXPENDABLE,
    DELETE;

    public static IfExists removal(boolean skipTrash, boolean expendable) {
      return skipTrash ? DELETE : expendable ? TRASH_EXPENDABLE : TRASH;
    }
  }

  private static void checkReplaceable(
      Inode moved, Inode existing, FilePath to, IfExists ifExists) {
    if (ifExists == IfExists.DELETE && moved instanceof Inode.Directory) {
      if (!(existing instanceof Inode.Directory directory)) {
        throw notADirectory(to);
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

  // ---------------------------------------------------------------- links and names

  public void attach(Inode.Directory parent, Inode child, long wallMillis) {
    tree.link(parent, child);
    edit(parent).setModified(wallMillis);
  }

  /** Returns the former parent. */
  Inode.Directory detach(Inode child, long wallMillis) {
    Inode.Directory parent = tree.unlink(child);
    buckets.remove(child);
    if (child instanceof Inode.Link link) {
      edit(link.file).changedMillis = wallMillis;
    }
    edit(parent).setModified(wallMillis);
    return parent;
  }

  /** Only an unfinished put may have such a name, because it is deleted with its session. */
  public static void checkNotReserved(String name) {
    if (name.startsWith(FilePath.HIDDEN_PREFIX)) {
      throw new LeaseFsException(
          ErrorCode.INVALID_PATH,
          name + ": names that begin with " + FilePath.HIDDEN_PREFIX + " are reserved");
    }
  }

  static boolean startsHidden(byte[] name) {
    return name.length >= HIDDEN.length
        && Arrays.equals(name, 0, HIDDEN.length, HIDDEN, 0, HIDDEN.length);
  }

  public static byte[] bytes(String name) {
    return name.getBytes(StandardCharsets.UTF_8);
  }

  private static LeaseFsException notADirectory(FilePath path) {
    return LeaseFsException.at(
        path.text(), ErrorCode.NOT_A_DIRECTORY, "is a file, not a directory");
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> sink.number(lastIndex));
    inodes.capture(snapshot, new InodeCodec()::write);
    trash.capture(snapshot);
    snapshot.addList(
        new ArrayList<>(removals.pendingDeletion), (sink, inode) -> sink.number(inode.id));
    snapshot.add(sink -> writers.write(sink, featureLevel()));
    snapshot.add(holds::write);
    snapshots.capture(snapshot);
    references.capture(snapshot);
    if (has(Feature.SHARED_SNAPSHOTS)) {
      HistoryCodec.captureAll(shared, snapshot);
    }
    formerAncestors.capture(snapshot);
    erasurePolicies.capture(snapshot);
    schedules.capture(snapshot);
    snapshotLocks.capture(snapshot);
    evicted.capture(snapshot);
    if (has(Feature.OBJECT_VERSIONS)) {
      buckets.capture(snapshot);
      trash.captureKept(snapshot);
      objectLocks.capture(snapshot);
    }
    if (has(Feature.ARRIVAL_TIMES)) {
      arrivals.capture(snapshot);
    }
  }

  /** Follows the chunks in a checkpoint, because charges are computed from their lengths. */
  public void captureOrigins(StateSnapshot snapshot) {
    snapshot.add(sink -> sink.number(featureLevel.number()));
    tree.retained.capture(snapshot);
  }

  public void readOrigins(StateSource source) {
    tree.indexes.build(inodes);
    if (source.format() >= 7) {
      setFeatureLevel(new FeatureLevel((int) source.number()));
      for (long left = source.number(); left > 0; left--) {
        readOrigin(known(source.number()), InodeCodec.directory(inodes, source.number()));
      }
    }
    snapshots
        .holders()
        .forEach(holder -> holder.children.forEach(one -> removals.charge(one, holder)));
  }

  private void readOrigin(Inode top, Inode.Directory origin) {
    if (top.parent != null || top == root || tree.retained.isWithin(origin, top)) {
      throw new IllegalStateException("inode " + top.id + " cannot have origin " + origin.id);
    }
    removals.charge(top, origin);
  }

  /** Walks everything and throws if a table disagrees with the tree. */
  public void invariant(Consumer<Inode.File> eachFile) {
    long found = check(root, Place.VISIBLE, eachFile);
    for (Trash.Entry entry : trash.all()) {
      found += check(known(entry.inode()), Place.TRASH, eachFile);
    }
    for (Inode inode : removals.pendingDeletion) {
      found += check(inode, Place.DELETING, eachFile);
    }
    for (long id : holds.unlinked()) {
      found += check(known(id), Place.TRASH, eachFile);
    }
    found += snapshots.inodeCount() + tree.links.fileCount() + shared.uncountedInodes();
    shared.histories.values().forEach(one -> new HistoryInvariants(this, one).check(eachFile));
    if (snapshots.staged != null) {
      found += check(snapshots.staged.root, Place.TRASH, eachFile);
    }
    if (found != inodes.size()) {
      throw new IllegalStateException(inodes.size() + " inodes, of which " + found + " are linked");
    }
    writers.invariant(inodes);
    holds.invariant(this);
    snapshotLocks.invariant();
    buckets.invariant();
    objectLocks.invariant();
    tree.links.invariant(inodes);
    tree.retained.invariant(
        inodes,
        (top, kind) -> kind == removals.kindOf(top) ? removals.chargedBytes(top, kind) : -1);
  }

  private long check(Inode top, Place place, Consumer<Inode.File> eachFile) {
    if (top.parent != null || placeOf(top) != place) {
      throw new IllegalStateException("inode " + top.id + " is not a root in " + place);
    }
    tree.invariant(top, eachFile);
    return usage(top).files() + usage(top).folders();
  }
}
