package io.leasefs.cli.transfer;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterators;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.cli.command.ErrorReport;
import io.leasefs.cli.command.Umask;
import io.leasefs.cli.transfer.EntryAttributes.Owner;
import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.copy.PreparedEntries;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The cluster's side of a copy. */
final class ClusterTree implements FileTree<FilePath> {
  /** After this time, a partial file is left for the master to drop when the session ends. */
  private static final Duration CLEANUP_LIMIT = Duration.ofSeconds(2);

  private static final int OWNER_ALL = 0700;
  private static final int OWNER_WRITE = 0200;

  enum WriteMode {
    /** Atomic; fails if the file exists. */
    CREATE,
    /** Atomic; an existing file goes to the trash. */
    REPLACE,
    /** Visible while it is written; a failure leaves a partial file. */
    IN_PLACE;

    static WriteMode atomic(boolean replace) {
      return replace ? REPLACE : CREATE;
    }
  }

  private final LeaseFs client;
  private final TargetDirectories directories;
  private final WriteMode writeMode;
  private final UnaryOperator<CreateOptions> settings;
  private final LongFunction<Optional<Long>> time;
  private final AttributeFailures attributeFailures;
  private final Supplier<Caller> caller = Suppliers.memoize(this::whoAmI);
  private @Nullable BulkWriter bulk;
  private long token;
  private @Nullable Consumer<String> losses;
  private Reflink reflink = Reflink.NEVER;
  private @Nullable LostFiles lostFiles;
  private boolean keepsFileDefaults;

  /** {@code time} turns a source's modification time into that of its copy; empty means now. */
  ClusterTree(
      LeaseFs client,
      WriteMode writeMode,
      UnaryOperator<CreateOptions> settings,
      LongFunction<Optional<Long>> time,
      AttributeFailures attributeFailures) {
    this.attributeFailures = attributeFailures;
    this.client = client;
    this.directories = new TargetDirectories(client);
    this.time = time;
    this.writeMode = writeMode;
    this.settings = settings;
  }

  /** Makes atomic writes carry a fencing token, which batched ones cannot. */
  void setToken(long fencingToken) {
    token = fencingToken;
  }

  /** Makes reads continue past lost blocks; see {@link SalvageInput}. */
  void salvage(Consumer<String> onLoss) {
    losses = onLoss;
  }

  void setReflink(Reflink when) {
    reflink = when;
  }

  /** Makes the copy of a directory keep its file defaults. */
  void keepFileDefaults() {
    keepsFileDefaults = true;
  }

  /** Makes {@link #isLost} answer for the files of this tree. */
  void findLossesIn(FilePath top) {
    lostFiles = new LostFiles(client, top);
  }

  @Override
  public boolean isLost(TreeEntry<FilePath> file) {
    return lostFiles != null && lostFiles.isLost(file.path());
  }

  @Override
  public Caller caller() {
    return caller.get();
  }

  /** Without secure mode, the caller has the empty name. */
  private Caller whoAmI() {
    return LeaseFs.join(client.admin().identities().whoAmI())
        .map(me -> new Caller(me.name(), "", me.groups(), me.isSuperuser()))
        .orElse(new Caller("", "", List.of(), /* privileged= */ true));
  }

  @Override
  public Owner ownerOfNew(FilePath path) {
    return new Owner(caller().user(), path.isRoot() ? "" : directories.of(path.parent()).group());
  }

  /**
   * What a new copy at this path needs besides its mode. A directory gets its default entries only
   * with its other attributes, so that the copies in it do not inherit them.
   */
  private List<PathChange> settingsOf(FilePath path, TreeEntry<?> source, int mode) {
    List<PathChange> changes = new ArrayList<>();
    EntryAttributes wanted = source.attributes();
    if (!source.isLink()
        && !wanted.inherits()
        && (!wanted.acl().isEmpty() || directories.of(path.parent()).hasDefaultAcl())) {
      Acl access = wanted.acl().withDefaults(List.of());
      changes.add(PathChange.SetAcl.exactly(mode, access.withMode(mode)));
    }
    if (wanted.owner() != null && !wanted.owner().equals(ownerOfNew(path))) {
      changes.add(setOwner(wanted.owner()));
    }
    return changes;
  }

  private static PathChange setOwner(Owner owner) {
    return new PathChange.SetOwner(Optional.of(owner.user()), Optional.of(owner.group()));
  }

  private static int creationMode(TreeEntry<?> source) {
    return source.attributes().inherits()
        ? FileMode.withUmask(source.mode(), Umask.ofProcess())
        : source.acl().narrow(source.mode());
  }

  /**
   * The extended attributes of a new file. Those of S3 are valid only for content that has not been
   * overwritten, which the copy could not tell.
   */
  private static PublishOptions withXattrs(TreeEntry<?> source) {
    Xattrs all = source.attributes().xattrsOrNone();
    FileStatus original = source.status();
    if (source.attributes().xattrs() != null
        && original != null
        && original.details().contentVersion() == 0) {
      all = all.withAll(original.details().xattrs().filter(name -> name.startsWith("s3.")));
    }
    return PublishOptions.NONE.withXattrs(
        source.special() == null ? all : all.withAll(source.special().toXattrs()));
  }

  private PreparedEntries prepared(FilePath path, TreeEntry<?> source) {
    return new PreparedEntries(client, settingsOf(path, source, source.mode()));
  }

  static TreeEntry<FilePath> entry(FileStatus status) {
    Xattrs all = status.details().xattrs();
    boolean empty = !status.folder() && !status.isSymlink() && status.lengthBytes() == 0;
    SpecialFile special = empty ? SpecialFile.of(all).orElse(null) : null;
    TreeEntry.Kind kind = status.folder() ? TreeEntry.Kind.DIRECTORY : TreeEntry.Kind.FILE;
    Xattrs copied =
        all.filter(name ->
            EntryAttributes.isCopied(name) && (all.isApproved(name) || !Xattrs.isPrivileged(name)));
    return new TreeEntry<>(
        status.path(),
        status.path().name(),
        status.isSymlink() ? TreeEntry.Kind.LINK : special == null ? kind : TreeEntry.Kind.SPECIAL,
        status.isSymlink() ? 0 : status.lengthBytes(),
        status.modifiedMillis(),
        EntryAttributes.exactly(
            status.mode(), status.acl(), new Owner(status.owner(), status.group()), copied),
        status.details().linkTarget().orElse(""),
        special,
        null,
        status.hasOtherNames() ? status.id() : null,
        status);
  }

  /** If the path is out of reach, the write reports that. */
  @Override
  public Optional<TreeEntry<FilePath>> replaced(FilePath path) {
    return writeMode != WriteMode.REPLACE
        ? Optional.empty()
        : Tolerated.get(() -> find(path), ErrorCode.NOT_A_DIRECTORY, ErrorCode.PERMISSION)
            .flatMap(found -> found.filter(entry -> !entry.isDirectory()));
  }

  @Override
  public Optional<TreeEntry<FilePath>> find(FilePath path) {
    return client.find(path.text()).map(ClusterTree::entry);
  }

  @Override
  public FilePath child(FilePath directory, String name) {
    return directory.child(name);
  }

  @Override
  public Iterator<TreeEntry<FilePath>> list(FilePath directory) {
    return Iterators.transform(client.list(directory.text()), this::listed);
  }

  private TreeEntry<FilePath> listed(FileStatus status) {
    try {
      return entry(client.withFlushedLength(status));
    } catch (LeaseFsException e) {
      return TreeEntry.unsupported(status.path(), status.path().name(), e);
    }
  }

  @Override
  public InputStream open(TreeEntry<FilePath> file) {
    return losses != null
        ? new SalvageInput(client, file.path(), losses)
        : SparseInput.of(client, client.open(file.path().text()));
  }

  @Override
  public CompletableFuture<Long> write(
      FilePath path, TreeEntry<?> source, InputStream in, LongConsumer progress)
      throws IOException {
    List<PathChange> initial = settingsOf(path, source, source.mode());
    CreateOptions options = optionsOf(path, source).withMode(creationMode(source));
    Optional<Long> modifiedMillis = time.apply(source.modifiedMillis());
    InputStream content = in;
    if (writeMode != WriteMode.IN_PLACE
        && token == 0
        && initial.isEmpty()
        && source.lengthBytes() <= BulkWriter.MAX_FILE_BYTES) {
      // The length is only a hint: files in /proc, for example, claim to be empty.
      byte[] head = in.readNBytes(BulkWriter.MAX_FILE_BYTES + 1);
      long length = head.length;
      if (length <= BulkWriter.MAX_FILE_BYTES) {
        progress.accept(length);
        return bulk()
            .put(
                path.text(),
                ByteBuffer.wrap(head),
                settings.apply(options),
                writeMode == WriteMode.REPLACE,
                modifiedMillis,
                withXattrs(source))
            .thenApply(_ -> length);
      }
      content = new SequenceInputStream(new ByteArrayInputStream(head), in);
    }
    return CompletableFuture.completedFuture(
        put(
            path,
            new NewFile(options, initial, modifiedMillis, withXattrs(source)),
            content,
            progress));
  }

  /** A copy of a file in the cluster keeps the settings that its new directory does not set. */
  private CreateOptions optionsOf(FilePath path, TreeEntry<?> source) {
    CreateOptions own = source.options();
    if (!(source.path() instanceof FilePath)) {
      return own;
    }
    FileDefaults all = directories.of(path.parent()).fileDefaults().orElse(source.storage());
    return new CreateOptions(
        own.parents(), all.replication(), all.chunkBytes(), all.durability(), own.creationMode());
  }

  /** Replacing takes two steps, because links cannot be published atomically. */
  @Override
  public void link(FilePath path, TreeEntry<?> source) {
    if (writeMode == WriteMode.REPLACE
        && find(path).filter(old -> !old.isDirectory()).isPresent()) {
      client.delete(path.text());
    }
    FileStatus _ = prepared(path, source).symlink(path, source.linkTarget());
    setTime(path, time.apply(source.modifiedMillis()));
  }

  /** A link carries no fencing token. As for a symbolic link, replacing takes two steps. */
  @Override
  public boolean hardLink(FilePath path, FilePath existing, TreeEntry<?> source) {
    try {
      return token == 0 && tryLink(path, existing);
    } catch (LeaseFsException failure) {
      if (failure.code() != ErrorCode.ALREADY_EXISTS || writeMode != WriteMode.REPLACE) {
        throw failure;
      }
    }
    client.delete(path.text());
    return tryLink(path, existing);
  }

  /** Returns false if the file has too many names. */
  private boolean tryLink(FilePath path, FilePath existing) {
    try {
      client.apply(List.of(new PathChange.CreateLink(existing).at(path)));
      return true;
    } catch (LeaseFsException failure) {
      if (failure.reason() != ErrorReason.LINK_LIMIT) {
        throw failure;
      }
      return false;
    }
  }

  @Override
  public Optional<Long> share(FilePath path, TreeEntry<?> source) {
    // A clone keeps the settings of its source.
    FileStatus from = source.status();
    if (from == null
        || (reflink == Reflink.AUTO && !optionsOf(path, source).equals(source.options()))) {
      return Optional.empty();
    }
    Optional<FileStatus> clone =
        reflink.tryClone(() ->
            prepared(path, source)
                .clone(from, path, writeMode == WriteMode.REPLACE, creationMode(source)));
    if (clone.isPresent()) {
      setTime(path, time.apply(source.modifiedMillis()));
    }
    return clone.map(FileStatus::lengthBytes);
  }

  private void setTime(FilePath path, Optional<Long> modifiedMillis) {
    if (modifiedMillis.isPresent()) {
      FileStatus _ =
          client.setAttributes(
              path.text(),
              new MasterApi.Attributes(Optional.empty(), Optional.empty(), modifiedMillis));
    }
  }

  /**
   * Unfinished uploads count against a quota, and so do the files that they will replace. A file
   * can therefore be refused while others are being written, and yet fit afterwards.
   */
  @Override
  public boolean mayWriteAlone(Throwable failure) {
    return writeMode != WriteMode.IN_PLACE
        && ErrorReport.explain(failure).code() == ErrorCode.QUOTA_EXCEEDED;
  }

  @Override
  public int checksum(TreeEntry<FilePath> file) {
    return client.checksum(file.path().text()).crc32c();
  }

  /** Closed with the client. */
  private synchronized BulkWriter bulk() {
    if (bulk == null) {
      bulk = client.bulkWriter();
    }
    return bulk;
  }

  /** Streams a file that is no copy, with the attributes of an entry if one is given. */
  long putStream(
      FilePath path, @Nullable TreeEntry<?> permissions, InputStream in, LongConsumer progress)
      throws IOException {
    CreateOptions options =
        permissions == null
            ? Umask.newFile()
            : CreateOptions.DEFAULT.withMode(creationMode(permissions));
    List<PathChange> initial =
        permissions == null ? List.of() : settingsOf(path, permissions, permissions.mode());
    return put(
        path, new NewFile(options, initial, Optional.empty(), PublishOptions.NONE), in, progress);
  }

  /** Only an atomic write makes the {@code initial} changes, before the file appears. */
  private record NewFile(
      CreateOptions options,
      List<PathChange> initial,
      Optional<Long> modifiedMillis,
      PublishOptions publish) {}

  private long put(FilePath path, NewFile file, InputStream in, LongConsumer progress)
      throws IOException {
    CreateOptions options = settings.apply(file.options());
    if (writeMode == WriteMode.IN_PLACE) {
      long length;
      try (FileWriter writer = client.create(path.text(), options)) {
        length = Contents.copy(in, writer, writer::writeHole, progress);
      }
      setTime(path, file.modifiedMillis());
      return length;
    }
    AtomicPut put = client.put(path.text(), options, writeMode == WriteMode.REPLACE, token);
    try {
      long length;
      try {
        new PreparedEntries(client, file.initial()).prepare(put);
        length = Contents.copy(in, put.writer(), put.writer()::writeHole, progress);
      } catch (LeaseFsException e) {
        throw put.notPut(e);
      }
      FileStatus _ = put.commit(file.modifiedMillis(), file.publish());
      return length;
    } finally {
      // Another thread can still wait for the master when this one has been interrupted.
      Uninterruptibles.joinUninterruptibly(
          Thread.ofPlatform().daemon().name("close put").start(put::close), CLEANUP_LIMIT);
    }
  }

  @Override
  public boolean hasAttributes(TreeEntry<FilePath> entry, TreeEntry<?> source) {
    return FileTree.super.hasAttributes(entry, source) && missingDefaults(entry, source).isEmpty();
  }

  /**
   * A directory takes from its source the file defaults that it neither has nor inherits. It gets
   * them with its other attributes, so that the copies in it keep their own settings.
   */
  private Optional<PathChange> missingDefaults(TreeEntry<FilePath> copy, TreeEntry<?> source) {
    FileDefaults wanted = copy.storage().orElse(source.storage());
    return keepsFileDefaults && source.isDirectory() && !wanted.equals(copy.storage())
        ? Optional.of(new PathChange.SetFileDefaults(wanted))
        : Optional.empty();
  }

  @Override
  public TreeEntry<FilePath> createDirectory(FilePath path, TreeEntry<?> source) {
    boolean parents = settings.apply(CreateOptions.DEFAULT).parents();
    int mode = source.mode() | OWNER_ALL;
    return entry(
        new PreparedEntries(client, settingsOf(path, source, mode))
            .directory(path, parents, creationMode(source) | OWNER_ALL));
  }

  @Override
  public void allowWrites(TreeEntry<FilePath> directory) {
    if ((directory.mode() & OWNER_ALL) != OWNER_ALL) {
      setIfPermitted(
          directory.path(), List.of(modeAndTime(directory.mode() | OWNER_ALL, Optional.empty())));
    }
  }

  @Override
  public void setAttributes(TreeEntry<FilePath> present, TreeEntry<?> source) {
    FilePath path = present.path();
    EntryAttributes old = present.attributes();
    EntryAttributes wanted = source.attributes().appliedTo(present);
    List<PathChange> changes = xattrChanges(old.xattrsOrNone(), wanted.xattrsOrNone());
    if (!changes.isEmpty()) {
      changes.addFirst(modeAndTime(old.mode() | OWNER_WRITE, Optional.empty()));
    }
    if (!wanted.knownOwner().equals(old.knownOwner())) {
      changes.add(setOwner(wanted.knownOwner()));
    }
    if (!old.acl().withMode(wanted.mode()).equals(wanted.acl())) {
      changes.add(PathChange.SetAcl.exactly(wanted.mode(), wanted.acl()));
    }
    changes.add(modeAndTime(wanted.mode(), time.apply(source.modifiedMillis())));
    setIfPermitted(path, changes);
    missingDefaults(present, source).ifPresent(change -> setIfPermitted(path, List.of(change)));
  }

  private static List<PathChange> xattrChanges(Xattrs old, Xattrs wanted) {
    List<PathChange> changes = new ArrayList<>();
    for (String name : Sets.difference(old.names(), wanted.names())) {
      changes.add(new PathChange.RemoveXattr(name));
    }
    for (String name : wanted.names()) {
      Xattrs one = wanted.filter(name::equals);
      if (!one.equals(old.filter(name::equals))) {
        changes.add(new PathChange.SetXattr(one, /* mayCreate= */ true, /* mayReplace= */ true));
      }
    }
    return changes;
  }

  private static PathChange modeAndTime(int mode, Optional<Long> modifiedMillis) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), modifiedMillis);
  }

  private void setIfPermitted(FilePath path, List<PathChange> changes) {
    List<PathChange.At> group = changes.stream().map(change -> change.at(path)).toList();
    if (!Tolerated.run(() -> client.apply(group), ErrorCode.PERMISSION)) {
      attributeFailures.report(path, "only its owner may set them");
    }
  }

  @Override
  public void delete(FilePath path) {
    client.delete(path.text(), /* recursive= */ true, /* skipTrash= */ false);
  }
}
