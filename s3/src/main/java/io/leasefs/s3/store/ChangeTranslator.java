package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.s3.protocol.ObjectEvent;
import io.leasefs.s3.protocol.ObjectEvent.EventType;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns the changes of files into the events of objects. It looks up by id what a change does not
 * say, so that a later rename does not mislead it.
 */
record ChangeTranslator(
    LeaseFs fs, FileStatus bucket, Predicate<String> wanted, Consumer<ObjectEvent> receiver) {
  private static final int PAGE = 100;

  void translate(List<FileChange> batch, int index) {
    FileChange change = batch.get(index);
    String key = keyOf(change.path());
    switch (change.kind()) {
      case WRITTEN -> written(key, change);
      case MOVED -> {
        if (!markerFollows(batch, index)) {
          left(keyOf(change.from().orElseThrow()), change);
        }
        if (change.subtree()) {
          scan(key + "/", change);
        } else {
          written(key, change);
        }
      }
      case DELETED -> {
        if (!isOverwritten(batch, index) && !markerFollows(batch, index)) {
          left(key, change);
        }
      }
      case CREATED -> {
        if (change.details().cause() == Cause.EXCHANGE) {
          exchanged(key, change);
        }
      }
      case RESCAN -> {
        String prefix = key.isEmpty() ? "" : key + "/";
        if (key.isEmpty() || index == 0 || !isArrival(batch.get(index - 1), change)) {
          notice(EventType.RESCAN, prefix, change);
        }
        scan(prefix, change);
      }
      case ATTRIBUTES -> {}
    }
  }

  /** Whether a regular file has taken the name in the same step. */
  private boolean isOverwritten(List<FileChange> batch, int index) {
    FileChange change = batch.get(index);
    return change.details().cause() == Cause.REPLACED
        && !change.directory()
        && batch.subList(index + 1, Math.min(index + 3, batch.size())).stream()
            .filter(next -> next.path().equals(change.path()))
            .findFirst()
            .map(next -> !next.directory() && !next.details().symlink())
            .or(() -> stat(change.path()).map(now -> !now.isDirectory() && !now.isSymlink()))
            .orElse(false);
  }

  /** Whether a rename has left a marker, whose own change then reports the removal. */
  private static boolean markerFollows(List<FileChange> batch, int index) {
    FileChange change = batch.get(index);
    return change.details().cause() == Cause.ORDINARY
        && !change.directory()
        && batch.subList(index + 1, Math.min(index + 4, batch.size())).stream()
            .anyMatch(next ->
                next.details().cause() == Cause.MARKER
                    && next.details().position() == change.details().position() + 1
                    && !next.time().isAfter(change.time())
                    && next.path().equals(change.from().orElse(change.path())));
  }

  /** Whether a directory must be scanned only because it has come from elsewhere. */
  private static boolean isArrival(FileChange before, FileChange rescan) {
    return before.kind() == FileChange.Kind.CREATED && before.path().equals(rescan.path());
  }

  /** An exchange does not say whether a file or a directory has had the name. */
  private void exchanged(String key, FileChange change) {
    notice(EventType.REMOVALS_MISSING, key + "/", change);
    if (change.directory() || change.details().symlink()) {
      removed(key, change, null);
    }
  }

  private void left(String key, FileChange change) {
    if (change.subtree()) {
      notice(EventType.REMOVALS_MISSING, key + "/", change);
      walk(
          change.file(),
          key + "/",
          change,
          (name, file) -> {
            // A later name was never in the old place, and the receiver may have no right to it.
            if (file.details().changedMillis() <= change.time().toEpochMilli()) {
              removed(name, change, file.versionId());
            }
          });
    } else if (!change.directory() && !change.details().symlink()) {
      // Without a length, the null id may only mean that the version is not on record.
      VersionId version = change.details().version();
      removed(key, change, version.isNull() && change.lengthBytes().isEmpty() ? null : version);
    }
  }

  /** Takes the version that a rename has taken from the key, if that is known. */
  private void removed(String key, FileChange change, @Nullable VersionId moved) {
    if (key.isEmpty() || !isWanted(key)) {
      return;
    }
    Cause cause = change.details().cause();
    boolean marker = cause == Cause.MARKER;
    String version = null;
    if (marker || cause == Cause.VERSION) {
      version = change.details().version().text();
    } else if (moved != null && Buckets.isVersioned(bucket)) {
      Optional<VersionId> left = markerAt(key, change);
      marker = left.isPresent();
      version = left.orElse(moved).text();
    }
    emit(marker ? EventType.MARKER : EventType.DELETE, key, change, null, null, version);
  }

  /** The marker that hides a key's old versions, unless a later change has added it. */
  private Optional<VersionId> markerAt(String key, FileChange change) {
    return ifVisible(() -> fs.versions().find(bucket.path().text() + "/" + key, Optional.empty()))
        .flatMap(latest -> latest)
        .filter(ObjectVersion::marker)
        .filter(it ->
            it.id().isImplied() || it.status().modifiedMillis() <= change.time().toEpochMilli())
        .map(ObjectVersion::id);
  }

  /** A file that is being written gets its event when it is closed. */
  private void scan(String prefix, FileChange change) {
    walk(
        change.file(),
        prefix,
        change,
        (key, file) -> {
          if (!file.details().beingWritten()) {
            put(key, change, file.lengthBytes(), file.versionId(), Optional.of(file));
          }
        });
  }

  private void written(String key, FileChange change) {
    if (change.lengthBytes().isPresent() && isWanted(key)) {
      long length = change.lengthBytes().getAsLong();
      VersionId version = change.details().version();
      Optional<FileStatus> same =
          stat(FilePath.ofId(change.file()))
              .filter(now -> !now.details().beingWritten() && now.lengthBytes() == length)
              .filter(now -> now.versionId().equals(version));
      put(key, change, length, version, same);
    }
  }

  private void put(
      String key, FileChange change, long size, VersionId version, Optional<FileStatus> file) {
    String etag =
        file.filter(it -> !it.details().xattrsHidden())
            .flatMap(it -> ifVisible(() -> StoredObject.of(fs, key, it).metadata().etag()))
            .orElse(null);
    emit(
        EventType.PUT,
        key,
        change,
        size,
        etag,
        Buckets.isVersioned(bucket) ? version.text() : null);
  }

  private void notice(EventType type, String prefix, FileChange change) {
    if (isWanted(prefix)) {
      receiver.accept(ObjectEvent.notice(type, prefix, change.time()));
    }
  }

  private void emit(
      EventType type,
      String key,
      FileChange change,
      @Nullable Long size,
      @Nullable String etag,
      @Nullable String version) {
    long position = change.details().position();
    receiver.accept(new ObjectEvent(type, key, change.time(), position, size, etag, version));
  }

  private Optional<FileStatus> stat(FilePath path) {
    return ifVisible(() -> fs.stat(path.text()));
  }

  /** Visits the wanted files below a directory. The limit on keys bounds the depth. */
  private void walk(
      FileId directory, String prefix, FileChange change, BiConsumer<String, FileStatus> visitor) {
    List<FileStatus> page = isWanted(prefix) ? page(directory, "") : List.of();
    for (; !page.isEmpty(); page = page(directory, page.getLast().path().name())) {
      for (FileStatus entry : page) {
        String key = prefix + entry.path().name();
        if (entry.isDirectory() && change.subtree()) {
          walk(entry.id(), key + "/", change, visitor);
        } else if (!entry.isDirectory() && !entry.isSymlink() && isWanted(key)) {
          visitor.accept(key, entry);
        }
      }
    }
  }

  private List<FileStatus> page(FileId directory, String after) {
    return ifVisible(() -> fs.list(FilePath.ofId(directory).text(), after, PAGE)).orElse(List.of());
  }

  /** Takes a key, or a prefix that is empty or ends in a slash. */
  private boolean isWanted(String key) {
    return (key.isEmpty() || ObjectKey.isFile(key.replaceFirst("/\\z", ""))) && wanted.test(key);
  }

  private static String keyOf(FilePath path) {
    return String.join("/", path.names().subList(1, path.names().size()));
  }

  private static <T> Optional<T> ifVisible(Supplier<T> lookup) {
    return Tolerated.get(
        lookup, ErrorCode.NOT_FOUND, ErrorCode.NOT_A_DIRECTORY, ErrorCode.PERMISSION);
  }
}
