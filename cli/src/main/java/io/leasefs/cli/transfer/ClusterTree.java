package io.leasefs.cli.transfer;

import com.google.common.collect.Iterators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.cli.command.ErrorReport;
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
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The cluster's side of a copy. */
final class ClusterTree implements FileTree<FilePath> {
  /** After this time, a partial file is left for the master to drop when the session ends. */
  private static final Duration CLEANUP_LIMIT = Duration.ofSeconds(2);

  private static final int OWNER_ALL = 0700;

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
  private @Nullable BulkWriter bulk;
  private long token;
  private @Nullable Consumer<String> losses;
  private Reflink reflink = Reflink.NEVER;
  private @Nullable CopiedOwners owners;
  private CopiedAcls acls;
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
    this.acls = new CopiedAcls(directories, /* exact= */ false);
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

  /** Makes copies appear with the owner and group of their sources. */
  void keepOwners(CopiedOwners copied) {
    owners = copied;
  }

  /**
   * Makes the copy of an entry without an ACL have none, even under a default ACL, and the copy of
   * a directory keep its file defaults.
   */
  void copyExactly() {
    keepsFileDefaults = true;
    acls = new CopiedAcls(directories, /* exact= */ true);
  }

  /** What a new copy at this path needs besides its mode. */
  private List<PathChange> settingsOf(FilePath path, TreeEntry<?> source, int mode) {
    return Stream.concat(acls.forNew(path, source, mode).stream(), ownerOf(path, source).stream())
        .toList();
  }

  private List<PathChange> ownerOf(FilePath path, TreeEntry<?> source) {
    return owners == null || source.owner() == null
        ? List.of()
        : owners.forNew(path, source.owner());
  }

  private PreparedEntries prepared(FilePath path, TreeEntry<?> source) {
    return new PreparedEntries(client, settingsOf(path, source, source.mode()));
  }

  static TreeEntry<FilePath> entry(FileStatus status) {
    return withoutOwner(status)
        .withOwner(TreeEntry.Owner.of(status))
        .withPermissions(status.mode(), status.acl());
  }

  private static TreeEntry<FilePath> withoutOwner(FileStatus status) {
    if (status.isSymlink()) {
      return TreeEntry.link(
          status.path(),
          status.path().name(),
          status.modifiedMillis(),
          status.details().linkTarget().orElseThrow());
    }
    return TreeEntry.of(
        status.path(),
        status.path().name(),
        status.folder(),
        status.lengthBytes(),
        status.modifiedMillis(),
        new CreateOptions(
            false, status.replication(), status.chunkBytes(), status.durability(), status.mode()));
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
      return entry(client.withFlushedLength(status))
          .withFileKey(status.hasOtherNames() ? status.id() : null);
    } catch (LeaseFsException e) {
      return TreeEntry.unsupported(status.path(), status.path().name(), e);
    }
  }

  @Override
  public Acl aclOf(TreeEntry<FilePath> entry) {
    return entry.acl();
  }

  @Override
  public InputStream open(TreeEntry<FilePath> file) {
    return losses != null
        ? new SalvageInput(client, file.path(), losses)
        : SparseInput.of(client.open(file.path().text()));
  }

  @Override
  public CompletableFuture<Long> write(
      FilePath path, TreeEntry<?> source, InputStream in, LongConsumer progress)
      throws IOException {
    List<PathChange> initial = settingsOf(path, source, source.mode());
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
                settings.apply(optionsOf(path, source)),
                writeMode == WriteMode.REPLACE,
                modifiedMillis)
            .thenApply(_ -> length);
      }
      content = new SequenceInputStream(new ByteArrayInputStream(head), in);
    }
    CreateOptions options = optionsOf(path, source).withMode(source.acl().narrow(source.mode()));
    return CompletableFuture.completedFuture(
        put(path, options, initial, modifiedMillis, content, progress));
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

  /** Returns false if the masters are too old, or the file has too many names. */
  private boolean tryLink(FilePath path, FilePath existing) {
    try {
      return client
          .tryAtomically(List.of(new PathChange.CreateLink(existing).at(path)))
          .isPresent();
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
    if (!(source.path() instanceof FilePath from)
        || (reflink == Reflink.AUTO && !optionsOf(path, source).equals(source.options()))) {
      return Optional.empty();
    }
    Optional<FileStatus> clone =
        reflink.tryClone(
            () -> prepared(path, source).clone(from, path, writeMode == WriteMode.REPLACE));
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

  /**
   * Streams a file of any length and returns the length.
   *
   * @param initial made to the file of an atomic write before it appears
   */
  long put(
      FilePath path,
      CreateOptions options,
      List<PathChange> initial,
      Optional<Long> modifiedMillis,
      InputStream in,
      LongConsumer progress)
      throws IOException {
    if (writeMode == WriteMode.IN_PLACE) {
      long length;
      try (FileWriter writer = client.create(path.text(), settings.apply(options))) {
        length = Contents.copy(in, writer, writer::writeHole, progress);
      }
      setTime(path, modifiedMillis);
      return length;
    }
    return putAtomically(path, settings.apply(options), initial, modifiedMillis, in, progress);
  }

  private long putAtomically(
      FilePath path,
      CreateOptions options,
      List<PathChange> initial,
      Optional<Long> modifiedMillis,
      InputStream in,
      LongConsumer progress)
      throws IOException {
    AtomicPut put = client.put(path.text(), options, writeMode == WriteMode.REPLACE, token);
    try {
      long length;
      try {
        new PreparedEntries(client, initial).prepare(put);
        length = Contents.copy(in, put.writer(), put.writer()::writeHole, progress);
      } catch (LeaseFsException e) {
        throw put.notPut(e);
      }
      FileStatus _ = put.commit(modifiedMillis);
      return length;
    } finally {
      // Another thread can still wait for the master when this one has been interrupted.
      Uninterruptibles.joinUninterruptibly(
          Thread.ofPlatform().daemon().name("close put").start(put::close), CLEANUP_LIMIT);
    }
  }

  @Override
  public boolean hasPermissions(TreeEntry<FilePath> entry, TreeEntry<?> source) {
    TreeEntry<FilePath> wanted = acls.wanted(entry, source);
    return entry.hasModeOf(wanted)
        && entry.acl().equals(wanted.acl())
        && missingDefaults(entry, source).isEmpty();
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
        new PreparedEntries(client, settingsOf(path, source, mode)).directory(path, parents, mode));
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
    TreeEntry<FilePath> wanted = acls.wanted(present, source);
    // A directory that keeps its group also keeps the bit that passes the group on.
    int setgid = source.isDirectory() && owners == null ? present.mode() & FileMode.SETGID : 0;
    PathChange mode = modeAndTime(wanted.mode() | setgid, time.apply(source.modifiedMillis()));
    setIfPermitted(
        path,
        present.acl().withMode(wanted.mode()).equals(wanted.acl())
            ? List.of(mode)
            : List.of(PathChange.SetAcl.exactly(wanted.mode(), wanted.acl()), mode));
    missingDefaults(present, source).ifPresent(change -> setIfPermitted(path, List.of(change)));
    if (owners != null && source.owner() != null) {
      FileStatus copy = client.stat(path.text());
      for (PathChange change : CopiedOwners.changes(TreeEntry.Owner.of(copy), source.owner())) {
        var _ = client.apply(List.of(change.at(FilePath.ofId(copy.id()))));
      }
    }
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
    client.delete(path.text(), true, false);
  }
}
