package io.leasefs.client.nio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.copy.ConsistentInput;
import io.leasefs.client.copy.Moves;
import io.leasefs.client.copy.PreparedEntries;
import io.leasefs.client.copy.Replacement;
import io.leasefs.common.api.MasterApi.Greeting;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.PathChange.Rename;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One copy or move, within a file system or between two. */
final class Transfer {
  private final ClusterPath source;
  private final ClusterPath target;
  private final FileStatus from;
  private final Lookup.Entry to;

  /** Set if the copy would otherwise be open to more users than the file that it replaces. */
  private @Nullable Replacement limit;

  private Transfer(ClusterPath source, ClusterPath target, boolean followLinks) throws IOException {
    this.source = source;
    this.target = target;
    this.from = Lookup.existing(source, followLinks);
    this.to = Lookup.entry(target, false);
  }

  static void copy(ClusterPath source, ClusterPath target, CopyOption... options)
      throws IOException {
    List<CopyOption> given = checked(options, COPY_ATTRIBUTES);
    Transfer transfer = new Transfer(source, target, !given.contains(NOFOLLOW_LINKS));
    if (transfer.isNeeded(given.contains(REPLACE_EXISTING))) {
      transfer.run(() ->
          transfer.copyEntry(given.contains(REPLACE_EXISTING), given.contains(COPY_ATTRIBUTES)));
    }
  }

  static void move(ClusterPath source, ClusterPath target, CopyOption... options)
      throws IOException {
    List<CopyOption> given = checked(options, ATOMIC_MOVE);
    boolean atomic = given.contains(ATOMIC_MOVE);
    boolean replace = atomic || given.contains(REPLACE_EXISTING);
    boolean renames = source.getFileSystem() == target.getFileSystem();
    if (atomic && !renames) {
      throw new AtomicMoveNotSupportedException(
          source.toString(), target.toString(), "the paths belong to different file systems");
    }
    Lookup.checkRemovable(source);
    Transfer transfer = new Transfer(source, target, false);
    if (renames) {
      transfer.checkNotIntoItself();
    }
    if (transfer.isNeeded(replace)) {
      transfer.run(
          renames ? () -> transfer.rename(replace, atomic) : () -> transfer.copyAndDelete(replace));
    }
  }

  private static List<CopyOption> checked(CopyOption[] options, CopyOption alsoSupported) {
    List<CopyOption> given = List.of(options);
    for (CopyOption option : given) {
      if (!List.of(REPLACE_EXISTING, NOFOLLOW_LINKS, alsoSupported).contains(option)) {
        throw new UnsupportedOperationException("the option " + option + " is not supported here");
      }
    }
    return given;
  }

  /** Returns false if the source is the target. Throws if the target is in the way. */
  private boolean isNeeded(boolean replace) throws IOException {
    if (to.status().isEmpty()) {
      return true;
    }
    if (Entries.isSameFile(source, from, target, to.status().get())) {
      return false;
    }
    if (!replace) {
      throw new FileAlreadyExistsException(target.toString());
    }
    Lookup.checkRemovable(target);
    return true;
  }

  private void checkNotIntoItself() throws IOException {
    FilePath destination = new FilePath(to.path());
    if (!destination.equals(from.path()) && destination.isWithin(from.path())) {
      // A missing parent is reported first, as on Unix.
      Lookup.notFollowingLink(target.getFileSystem().getPath(destination.parent().text()));

      throw new FileSystemException(
          source.toString(), target.toString(), "a directory cannot be moved into itself");
    }
  }

  private void run(Failures.Action action) throws IOException {
    try {
      action.run();
    } catch (LeaseFsException failure) {
      throw Failures.translate(failure, source, target);
    }
  }

  private void rename(boolean replace, boolean atomic) throws IOException {
    LeaseFs client = source.client();
    String path = from.path().text();

    if (to.status().isPresent() && to.status().get().isDirectory() != from.isDirectory()) {
      if (atomic) {
        throw new FileSystemException(
            source.toString(),
            target.toString(),
            "a file and a directory cannot replace each other atomically");
      }
      Entries.delete(target);
    }
    Rename.Mode mode = replace ? Rename.Mode.REPLACE : Rename.Mode.NO_REPLACE;
    if (replace && (from.isDirectory() || !target.getFileSystem().usesTrash())) {
      mode = Rename.Mode.OVERWRITE;
    }
    if (!atomic) {
      new Moves(client).move(path, to.path(), mode);
      return;
    }
    try {
      client.apply(List.of(new Rename(FilePath.parse(to.path()), mode).at(from.path())));
    } catch (LeaseFsException refused) {
      if (refused.reason() == ErrorReason.MUST_COPY) {
        throw new AtomicMoveNotSupportedException(
            source.toString(), target.toString(), refused.getMessage());
      }
      throw refused;
    }
  }

  private void copyAndDelete(boolean replace) throws IOException {
    if (from.isDirectory() && from.chunkCount() > 0) {
      throw new DirectoryNotEmptyException(source.toString());
    }
    copyEntry(replace, true);
    Entries.delete(source);
  }

  /**
   * A copy has the permissions of its source, so that a private file stays private, unless a file
   * that it replaces {@linkplain #limit limits} them. If the source has no ACL, the copy may
   * inherit one.
   */
  private void copyEntry(boolean replace, boolean withAttributes) throws IOException {
    if (from.isDirectory() || from.isSymlink()) {
      deleteTarget();
    } else if (!withAttributes) {
      limit = to.status().filter(Transfer::isFile).map(this::limitOf).orElse(null);
    }
    FilePath path = FilePath.parse(to.path());
    if (from.isDirectory()) {
      create(
          withAttributes, entries -> entries.directory(path, false, initialMode(withAttributes)));
    } else if (from.isSymlink()) {
      String link = from.details().linkTarget().orElseThrow();
      create(withAttributes, entries -> entries.symlink(path, link));
    } else if (!canClone(withAttributes) || !tryClone(path, replace, withAttributes)) {
      copyFile(replace, withAttributes);
    }
    if (withAttributes) {
      copyAttributes();
    }
  }

  /** Like {@code cp -p}, keeps only as much of the ownership as the caller may assign. */
  private void create(boolean withOwner, Consumer<PreparedEntries> creation) {
    LeaseFs client = target.client();
    List<PathChange> acl = permissions();
    for (PathChange owner : withOwner ? ownerships() : List.<PathChange>of()) {
      var entries =
          new PreparedEntries(client, Stream.concat(acl.stream(), Stream.of(owner)).toList());
      if (Tolerated.run(() -> creation.accept(entries), ErrorCode.PERMISSION)) {
        return;
      }
    }
    creation.accept(new PreparedEntries(client, acl));
  }

  /** Empty if the initial mode says everything. */
  private List<PathChange> permissions() {
    if (limit != null) {
      return limit.settings();
    }
    return !from.acl().isEmpty()
        ? List.of(PathChange.SetAcl.exactly(from.mode(), from.acl()))
        : List.of();
  }

  private @Nullable Replacement limitOf(FileStatus replaced) {
    FileStatus directory = target.client().stat(FilePath.parse(to.path()).parent().text());
    Acl acl = from.acl();
    return Replacement.of(acl.applyTo(initialMode(false)), acl, replaced, directory).orElse(null);
  }

  private static boolean isFile(FileStatus entry) {
    return !entry.isDirectory() && !entry.isSymlink();
  }

  /** Until the copy has its ACL, this mode admits nobody whom the ACL keeps out. */
  private int initialMode(boolean withAttributes) {
    int setId = withAttributes || from.isDirectory() ? 0 : FileMode.SETUID | FileMode.SETGID;
    return limit != null ? limit.creationMode() : from.acl().narrow(from.mode()) & ~setId;
  }

  /** The best comes first. An empty name means the administrators, and is not assigned. */
  private List<PathChange> ownerships() {
    Optional<String> owner = Optional.of(from.owner()).filter(name -> !name.isEmpty());
    Optional<String> group = Optional.of(from.group()).filter(name -> !name.isEmpty());
    return Stream.of(
            new PathChange.SetOwner(owner, group), new PathChange.SetOwner(Optional.empty(), group))
        .filter(change -> change.owner().isPresent() || change.group().isPresent())
        .distinct()
        .map(PathChange.class::cast)
        .toList();
  }

  /** Returns false if the source's chunks cannot be shared by another file. */
  private boolean tryClone(FilePath path, boolean replace, boolean withOwner) {
    try {
      create(withOwner, entries -> entries.clone(from, path, replace, initialMode(withOwner)));
      return true;
    } catch (LeaseFsException refused) {
      if (refused.reason() == ErrorReason.CLONE_LIMIT) {
        return false;
      }
      throw refused;
    }
  }

  /**
   * Whether a clone, which shares the source's chunks, has the same outcome as a copy. A clone
   * keeps the source's replication, chunk size, durability and extended attributes, always moves a
   * replaced file to the trash, and makes the source's writers continue in a new chunk.
   */
  private boolean canClone(boolean withAttributes) {
    ClusterFileSystem fileSystem = target.getFileSystem();
    Greeting cluster = target.client().greeting();
    FileDefaults directory =
        target
            .client()
            .find(FilePath.parse(to.path()).parent().text())
            .map(FileStatus::fileDefaults)
            .orElse(FileDefaults.NONE);
    CreateOptions wanted = fileSystem.newFiles().following(directory);
    return source.getFileSystem() == fileSystem
        && from.openWriters() == 0
        && from.replication()
            == (wanted.replication() == 0 ? cluster.replication() : wanted.replication())
        && from.durability() == wanted.durability().at(cluster.featureLevel())
        && (directory.chunkBytes() == 0 || from.chunkBytes() == wanted.chunkBytes())
        && from.details().xattrs().names().stream()
            .allMatch(name -> withAttributes && name.startsWith(UserView.PREFIX))
        && to.status().map(old -> !old.isDirectory() && fileSystem.usesTrash()).orElse(true);
  }

  private void deleteTarget() throws IOException {
    if (to.status().isPresent()) {
      Entries.delete(target);
    }
  }

  /** The target appears complete or not at all. */
  private void copyFile(boolean replace, boolean withOwner) throws IOException {
    CreateOptions options = target.getFileSystem().newFiles().withMode(initialMode(withOwner));
    try (FileReader reader = source.client().open(from.path().text())) {
      if (to.status().filter(FileStatus::isDirectory).isPresent()) {
        deleteTarget();
      }
      try (AtomicPut put = target.client().put(to.path(), options, replace)) {
        create(withOwner, entries -> entries.prepare(put));
        new ConsistentInput(source.client(), reader).transferTo(put.writer());
        put.commit(
            Optional.empty(),
            PublishOptions.NONE.withSkipTrash(replace && !target.getFileSystem().usesTrash()));
      }
    }
  }

  private void copyAttributes() {
    LeaseFs client = target.client();
    Instant exact = from.modifiedTime();
    Instant modified = ExactTimes.clamped(exact.getEpochSecond(), exact.getNano());
    var times = new ExactTimes(from.details().times().accessed(), Optional.of(modified));
    PathChange.At change = new PathChange.SetTimes(times).at(FilePath.parse(to.path()));
    client.apply(List.of(change));
    Xattrs xattrs = from.details().xattrs();
    for (String name : xattrs.names()) {
      if (name.startsWith(UserView.PREFIX)) {
        client.setXattr(to.path(), name, xattrs.get(name).orElseThrow());
      }
    }
  }
}
