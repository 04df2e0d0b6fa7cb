package io.leasefs.s3.store;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.protocol.S3Error;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Makes objects and parts appear atomically, with their metadata.
 *
 * <p>Small content is held in memory and stored in one step. Anything else is first written to a
 * hidden file in the nearest existing directory of its key and then renamed. It so needs the same
 * permission and gets the same group, and a broken upload creates no directory.
 *
 * <p>A condition is evaluated against the current file, and the master then replaces only that
 * version of that file. If it has changed meanwhile, the condition is evaluated again.
 *
 * <p>An object's permissions depend on its directory and on the file that it replaces. The first
 * attempt assumes that both are as usual, and has the master check that in the same step. Only if
 * they are not does it take lookups.
 */
final class Publisher {
  private static final int BUFFER_BYTES = BulkWriter.MAX_FILE_BYTES + 1;

  /** Keeps the group of a deeply nested key well within the limits of a batch. */
  private static final int MAX_PRECEDING_CHANGES = 32;

  /** Content that exceeds the buffer is held whole by this many requests, with up to 2 MiB each. */
  private static final Semaphore LARGE_BUFFERS =
      new Semaphore(Math.clamp(Runtime.getRuntime().maxMemory() / (16 << 20), 1, 64));

  /** One attempt to place a file, which takes its mode from the nearest existing directory. */
  private interface Placement {
    FileStatus place(Target target, FileStatus nearest);
  }

  /**
   * A path, what may be replaced there, and what limits the permissions of the new file.
   *
   * @param before the preconditions and new directories that belong to the same atomic step
   */
  private record Target(
      List<PathChange.At> before,
      String path,
      boolean replace,
      PublishOptions options,
      Optional<FileStatus> current,
      ObjectAcl acl) {
    CreateOptions fileIn(FileStatus directory) {
      return InheritedModes.fileIn(directory, current, acl);
    }
  }

  /** A put that is never committed to its {@code path}, but renamed. */
  private record HiddenFile(AtomicPut put, String path, FilePath directory) {}

  private final LeaseFs fs;
  private final ImplicitDirectories directories;
  private final DirectoryHints hints;
  private final BulkWriter smallFiles;
  private final PublishOptions defaults;

  Publisher(LeaseFs fs, ImplicitDirectories directories, boolean skipTrash) {
    this.fs = fs;
    this.directories = directories;
    this.hints = new DirectoryHints(fs);
    this.smallFiles = fs.bulkWriter();
    this.defaults = PublishOptions.NONE.withSkipTrash(skipTrash).withExpendable(!skipTrash);
  }

  /** Fails if a condition does not hold now, which spares the client its upload. */
  void check(ObjectKey key, WriteCondition condition) {
    if (!condition.isNone()) {
      var _ = target(key, condition);
    }
  }

  StoredObject put(ObjectKey key, Content content, WriteCondition condition) {
    check(key, condition);
    return store(
        key.text(),
        content,
        () ->
            inNearestDirectory(
                key,
                nearest ->
                    begin(
                        nearest.path(),
                        nearest,
                        key.path(),
                        InheritedModes.fileIn(
                            nearest, Lookups.find(fs, key.path()), condition.acl()))),
        placement -> placeObject(key, condition, placement));
  }

  /** Fails with NOT_FOUND if the upload has ended. */
  StoredObject putPart(Upload upload, String name, Content content) {
    // By id, because another request may move the upload's directory meanwhile.
    FilePath directory = FilePath.ofId(upload.directory().id());
    Target target =
        new Target(
            List.of(),
            directory.child(name).text(),
            /* replace= */ true,
            PublishOptions.NONE.withSkipTrash(true),
            Optional.empty(),
            ObjectAcl.INHERITED);
    return store(
        name,
        content,
        () ->
            begin(
                directory,
                upload.directory(),
                upload.key().path(),
                target.fileIn(upload.directory())),
        placement -> placement.place(target, upload.directory()));
  }

  /**
   * Publishes a clone. Returns empty, having changed nothing, if the source cannot be cloned, or is
   * so small that storing it again costs less.
   */
  Optional<StoredObject> clone(
      StoredObject source,
      ObjectKey key,
      String ownPrefix,
      ObjectMetadata metadata,
      WriteCondition condition) {
    if (source.size() <= BulkWriter.MAX_FILE_BYTES) {
      return Optional.empty();
    }
    FileStatus staging =
        inNearestDirectory(
            key, nearest -> Staging.create(fs, key, ownPrefix, nearest, Xattrs.NONE));
    String path = staging.path().child("copy").text();
    try {
      if (!suits(source.status(), staging.fileDefaults()) || !tryClone(source.status(), path)) {
        return Optional.empty();
      }
      InheritedModes.giveTo(fs, fs.stat(path), inNearestDirectory(key, nearest -> nearest));
      S3Attributes.setPlannedMetadata(fs, path, metadata);
      FileStatus staged = fs.withFlushedLength(fs.stat(path));
      S3Attributes.removeTags(fs, staged);
      return Optional.of(publish(staged, key, metadata, condition));
    } catch (LeaseFsException failure) {
      throw Staging.renamed(failure, path, key.path());
    } finally {
      Staging.abandon(fs, key, staging);
    }
  }

  /** A clone keeps its source's settings, which must not be weaker than those of a new object. */
  private boolean suits(FileStatus source, FileDefaults defaults) {
    return defaults.areMetBy(source)
        && (defaults.replication() != 0 || source.replication() >= fs.greeting().replication());
  }

  /**
   * QUOTA_EXCEEDED includes the limit on clones of one chunk, and a file quota with no room for the
   * staging directory. A source that has been deleted since it was opened may still be readable.
   * With PERMISSION, a policy has let the caller read the source as another identity.
   */
  private boolean tryClone(FileStatus source, String path) {
    String byId = FilePath.ofId(source.id()).text();
    Runnable clone =
        () -> {
          fs.clone(byId, path);
          if (fs.stat(byId).details().contentVersion() != source.details().contentVersion()) {
            throw S3Error.SERVICE_UNAVAILABLE.exception(
                "The source was modified while it was being copied.");
          }
        };
    return Tolerated.run(
        clone, ErrorCode.QUOTA_EXCEEDED, ErrorCode.PERMISSION, ErrorCode.NOT_FOUND);
  }

  /** Stores the metadata of a key that ends in a slash. */
  StoredObject putDirectory(ObjectKey key, ObjectMetadata metadata, ObjectLock lock) {
    return inNearestDirectory(
        key,
        nearest -> {
          FilePath path = FilePath.parse(key.path());
          FileStatus directory =
              Lookups.find(fs, key.path())
                  .filter(FileStatus::isDirectory)
                  .orElseGet(() -> directories.create(nearest, path));
          DirectoryLocks.add(fs, directory, lock);
          S3Attributes.setMetadata(fs, directory, metadata);
          return new StoredObject(key.text(), directory, metadata);
        });
  }

  /** Renames a staged file to a key. After a failure the file is still staged. */
  StoredObject publish(
      FileStatus staged, ObjectKey key, ObjectMetadata metadata, WriteCondition condition) {
    return new StoredObject(
        key.text(),
        placeObject(key, condition, renaming(staged.path(), staged, metadata)),
        metadata);
  }

  private StoredObject store(
      String key,
      Content content,
      Supplier<HiddenFile> hidden,
      Function<Placement, FileStatus> destination) {
    long length = content.length().orElse(BulkWriter.MAX_FILE_BYTES);
    boolean large =
        length > BulkWriter.MAX_FILE_BYTES
            && length <= SmallFiles.MAX_PUT_BYTES
            && smallFiles.supports(Feature.LARGE_PUTS)
            && LARGE_BUFFERS.tryAcquire();
    try {
      // One byte more than the content, so that a single read also finds its end.
      byte[] buffer = new byte[(int) (large ? length + 1 : Math.min(length + 1, BUFFER_BYTES))];
      return store(key, content, buffer, hidden, destination);
    } finally {
      if (large) {
        LARGE_BUFFERS.release();
      }
    }
  }

  private StoredObject store(
      String key,
      Content content,
      byte[] buffer,
      Supplier<HiddenFile> hidden,
      Function<Placement, FileStatus> destination) {
    int count = content.read(buffer);
    if (count < buffer.length) {
      ObjectMetadata metadata = content.verify();
      return new StoredObject(
          key, destination.apply(putting(ByteBuffer.wrap(buffer, 0, count), metadata)), metadata);
    }
    HiddenFile file = hidden.get();
    try {
      long length = 0;
      for (int filled = count; filled > 0; filled = content.read(buffer)) {
        file.put().writer().write(buffer, 0, filled);
        length += filled;
      }
      ObjectMetadata metadata = content.verify();
      FileStatus written = file.put().finish().withLength(length);
      return new StoredObject(
          key,
          destination.apply(renaming(FilePath.ofId(written.id()), written, metadata)),
          metadata);
    } catch (RuntimeException failure) {
      file.put().close();
      directories.prune(file.directory());
      throw failure instanceof LeaseFsException named
          ? Staging.renamed(named, file.path(), key)
          : failure;
    }
  }

  /** The master deletes the file if this gateway dies. */
  private HiddenFile begin(
      FilePath parent, FileStatus directory, String target, CreateOptions options) {
    String path = StagingName.path(parent, StagingName.newId());
    try {
      return new HiddenFile(fs.put(path, options, false), path, directory.path());
    } catch (LeaseFsException failure) {
      throw Staging.renamed(failure, path, target);
    }
  }

  private Placement putting(ByteBuffer content, ObjectMetadata metadata) {
    Xattrs attributes = S3Attributes.ofNewFile(metadata, content.remaining());
    return (target, nearest) ->
        smallFiles.putAfter(
            target.before(),
            target.path(),
            content,
            target.fileIn(nearest),
            target.replace(),
            target.options().withXattrs(attributes));
  }

  private Placement renaming(FilePath from, FileStatus staged, ObjectMetadata metadata) {
    Xattrs attributes = S3Attributes.ofStagedFile(metadata, staged);
    return (target, nearest) -> {
      int mode = InheritedModes.modeOf(target.fileIn(nearest), nearest);
      if (mode != InheritedModes.usualIn(nearest).mode()) {
        fs.setMode(from.text(), mode);
      }
      PublishOptions options = target.options().withXattrs(attributes);
      List<PathChange.At> changes = new ArrayList<>(target.before());
      changes.add(
          new PathChange.Publish(FilePath.parse(target.path()), target.replace(), options)
              .at(from));
      return fs.apply(changes).orElseThrow();
    };
  }

  private FileStatus placeObject(ObjectKey key, WriteCondition condition, Placement placement) {
    try {
      return placeAsUsual(key, condition, placement)
          .orElseGet(
              () -> inNearestDirectory(key, at -> clearAndPlace(key, condition, placement, at)));
    } catch (RuntimeException failure) {
      directories.prune(key.parent());
      throw failure;
    }
  }

  /** Returns empty, having stored nothing, if the key or its directories are not as assumed. */
  private Optional<FileStatus> placeAsUsual(
      ObjectKey key, WriteCondition condition, Placement placement) {
    if (condition.ifMatch().isPresent() || !smallFiles.supports(Feature.CONDITIONAL_ACLS)) {
      return Optional.empty();
    }
    FileStatus nearest = directories.nearest(key, hints::find);
    List<PathChange.At> before = directories.toCreate(nearest, key.parent());
    if (before.size() > MAX_PRECEDING_CHANGES) {
      return Optional.empty();
    }
    // Any If-None-Match holds if the key is free.
    boolean replace = condition.isNone();
    if (before.isEmpty() && replace && condition.acl() != ObjectAcl.PRIVATE) {
      Acl.Inherited usual = InheritedModes.usualIn(nearest);
      before.add(
          new PathChange.RequirePermissions(usual.mode(), usual.acl(), /* ofNewFile= */ true)
              .at(FilePath.parse(key.path())));
    }
    before.addFirst(
        new PathChange.RequirePermissions(nearest.mode(), nearest.acl()).at(nearest.path()));
    PublishOptions options = defaults.withLock(condition.lock());
    Target target =
        new Target(before, key.path(), replace, options, Optional.empty(), condition.acl());
    Optional<FileStatus> placed =
        Tolerated.get(
            () -> placement.place(target, nearest),
            ErrorCode.ALREADY_EXISTS,
            ErrorCode.NOT_FOUND,
            ErrorCode.NOT_A_DIRECTORY,
            ErrorCode.IS_A_DIRECTORY);
    if (placed.isEmpty()) {
      hints.forget(nearest);
    }
    return placed;
  }

  private FileStatus clearAndPlace(
      ObjectKey key, WriteCondition condition, Placement placement, FileStatus nearest) {
    try {
      return place(key, condition, placement, nearest);
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.IS_A_DIRECTORY
          && directories.clear(FilePath.parse(key.path()))) {
        return place(key, condition, placement, nearest);
      }
      throw failure;
    }
  }

  private FileStatus place(
      ObjectKey key, WriteCondition condition, Placement placement, FileStatus nearest) {
    Target target = target(key, condition);
    directories.create(nearest, key.parent());
    return placement.place(target, nearest);
  }

  /** Runs a step again whenever another request has changed the key or pruned its directories. */
  <T> T inNearestDirectory(ObjectKey key, Function<FileStatus, T> step) {
    return GuardedChanges.repeat(
        () ->
            Tolerated.get(
                () -> step.apply(directories.nearest(key)),
                ErrorCode.ALREADY_EXISTS,
                ErrorCode.NOT_FOUND),
        "The key keeps being changed by other requests. Try again.");
  }

  private Target target(ObjectKey key, WriteCondition condition) {
    PublishOptions options = defaults.withLock(condition.lock());
    Optional<FileStatus> current = Lookups.find(fs, key.path());
    if (condition.isNone()) {
      return new Target(
          List.of(), key.path(), /* replace= */ true, options, current, condition.acl());
    }
    if (current.filter(FileStatus::isDirectory).isPresent()) {
      if (!directories.clear(FilePath.parse(key.path()))) {
        throw S3Error.KEY_CONFLICT.exception(key.path() + ": is a directory");
      }
      current = Optional.empty();
    }
    condition.check(current.map(status -> StoredObject.of(fs, key.text(), status)));
    return new Target(
        List.of(),
        key.path(),
        current.isPresent(),
        current.map(options::ifUnchanged).orElse(options),
        current,
        condition.acl());
  }
}
