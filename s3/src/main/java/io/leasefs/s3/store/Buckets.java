package io.leasefs.s3.store;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Creates, lists and deletes buckets. */
public final class Buckets {
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");
  private static final Pattern FORBIDDEN = Pattern.compile("\\.\\.|\\.-|-\\.|^\\d+(\\.\\d+){3}$");

  private static final String DEFAULT_REGION = "us-east-1";
  private static final int GROUP_AND_OTHERS = 0077;

  private final LeaseFs fs;
  private final ImplicitDirectories directories;

  Buckets(LeaseFs fs, ImplicitDirectories directories) {
    this.directories = directories;
    this.fs = fs;
  }

  /** Succeeds if the bucket exists and the caller may write to it, as S3 does in us-east-1. */
  public void create(Bucket bucket, String location, boolean isPrivate, boolean withLock) {
    // Tools create a bucket to make sure that it exists.
    if (!isHostName(bucket.name()) && Lookups.find(fs, bucket.path()).isEmpty()) {
      throw S3Error.INVALID_BUCKET_NAME.exception(
          "A new bucket's name has 3 to 63 lower-case letters, digits, hyphens and dots, in the form of a host name.");
    }
    if (Lookups.find(fs, bucket.path()).isEmpty()
        && Lookups.tryCreate(() -> createNew(bucket, location, isPrivate, withLock))) {
      return;
    }
    if (!exists(bucket) || !Lookups.permits(fs, bucket.path(), FileMode.WRITE)) {
      throw S3Error.BUCKET_ALREADY_EXISTS.exception(
          bucket.path() + " is a file or another user's directory.");
    }
    if (withLock && !require(bucket).versioning().objectLock()) {
      throw S3Error.BUCKET_ALREADY_OWNED_BY_YOU.exception(
          "The bucket exists without object lock. Use PutObjectLockConfiguration.");
    }
  }

  private void createNew(Bucket bucket, String location, boolean isPrivate, boolean withLock) {
    int mode = isPrivate ? InheritedModes.PRIVATE_DIRECTORY : InheritedModes.DEFAULT_DIRECTORY;
    Xattrs attribute = location.isEmpty() ? Xattrs.NONE : S3Attributes.ofBucket(location);
    if (withLock) {
      createWithLock(FilePath.parse(bucket.path()), mode, attribute);
    } else if (location.isEmpty() && !isPrivate) {
      fs.mkdir(bucket.path());
    } else {
      Staging.createDirectory(fs, FilePath.ROOT, bucket.path(), mode, attribute);
    }
  }

  /** In one step, so that a refusal leaves no bucket. */
  private void createWithLock(FilePath path, int mode, Xattrs attribute) {
    List<PathChange.At> changes = Staging.toCreate(path, mode, attribute);
    changes.add(
        new PathChange.SetVersioning(
                Optional.of(Versioning.State.ENABLED), /* enableLock= */ true, Optional.empty())
            .at(path));
    fs.apply(changes);
  }

  /** Whether a name follows S3's rules, so that clients may put it into a host name. */
  public static boolean isHostName(String name) {
    return NAME.matcher(name).matches() && !FORBIDDEN.matcher(name).find();
  }

  private boolean exists(Bucket bucket) {
    return find(fs, bucket).isPresent();
  }

  /** Answers from a cache lease, which covers neither the times nor the number of entries. */
  public static Optional<FileStatus> find(LeaseFs fs, Bucket bucket) {
    return Lookups.ifPresent(() -> InternalAccess.leased(fs).settings(bucket.path()))
        .filter(FileStatus::isDirectory);
  }

  /** Fails with NoSuchBucket, or if the caller may not read the bucket. */
  public Optional<StoredSetting> setting(Bucket bucket, Setting setting) {
    FileStatus directory = require(bucket);
    if (directory.details().xattrs().isEmpty()) {
      fs.checkAccess(bucket.path(), FileMode.READ);
    }
    return StoredSetting.of(directory, setting);
  }

  public void set(FileStatus bucket, Setting setting, StoredSetting value) {
    changeSettings(
        bucket,
        () -> fs.setXattr(FilePath.ofId(bucket.id()).text(), setting.attribute(), value.encode()));
  }

  static void changeSettings(FileStatus bucket, Runnable change) {
    try {
      change.run();
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.XATTRS_TOO_LARGE) {
        throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception(
            "The settings of a bucket have at most "
                + Xattrs.MAX_BYTES
                + " bytes together, after compression.");
      }
      throw Lookups.isMissing(failure) ? new Bucket(bucket.path().name()).missing() : failure;
    }
  }

  /** Stores all of these, or returns false if the bucket's settings have changed meanwhile. */
  public static boolean setIfUnchanged(
      LeaseFs fs, FileStatus bucket, Map<Setting, StoredSetting> settings) {
    List<PathChange.At> changes = new ArrayList<>();
    changes.add(GuardedChanges.unchanged(bucket, bucket.path()));
    settings.forEach((setting, value) -> {
      Xattrs attribute = Xattrs.NONE.with(setting.attribute(), value.encode());
      changes.add(S3Attributes.set(attribute).at(bucket.path()));
    });
    return GuardedChanges.apply(fs, changes);
  }

  public void remove(FileStatus bucket, Setting setting) {
    Tolerated.run(
        () -> fs.removeXattr(FilePath.ofId(bucket.id()).text(), setting.attribute()),
        ErrorCode.NOT_FOUND);
  }

  /** Whether versioning is enabled or suspended. */
  public static boolean isVersioned(FileStatus bucket) {
    return bucket.versioning().state() != Versioning.State.OFF;
  }

  /** Enables or suspends versioning. */
  public void setVersioning(Bucket bucket, Versioning.State state) {
    changeVersioning(bucket, () -> fs.versions().setState(bucket.path(), state));
  }

  /** Turns object lock on, and replaces the default retention. */
  public void enableLock(Bucket bucket, Optional<DefaultRetention> defaults) {
    changeVersioning(bucket, () -> fs.versions().enableLock(bucket.path(), defaults));
  }

  private static void changeVersioning(Bucket bucket, Runnable change) {
    try {
      change.run();
    } catch (LeaseFsException failure) {
      if (failure.reason() == ErrorReason.VERSIONING_STATE) {
        throw S3Error.INVALID_BUCKET_STATE.exception(String.valueOf(failure.getMessage()));
      }
      throw Lookups.isMissing(failure) ? bucket.missing() : failure;
    }
  }

  /** Leaves permissions only to the owner. */
  public void makePrivate(FileStatus bucket) {
    fs.setMode(FilePath.ofId(bucket.id()).text(), bucket.mode() & ~GROUP_AND_OTHERS);
  }

  /** Returns all buckets that pass a test. */
  public static List<FileStatus> matching(LeaseFs fs, Predicate<FileStatus> test) {
    return list(fs, test, Integer.MAX_VALUE);
  }

  /** Returns the region with which a bucket was created, or S3's default. */
  public static String region(FileStatus bucket) {
    String location = S3Attributes.location(bucket);
    return location.isEmpty() ? DEFAULT_REGION : location;
  }

  /** Like {@link #region}, but empty for the default. */
  public static String locationConstraint(FileStatus bucket) {
    return region(bucket).equals(DEFAULT_REGION) ? "" : region(bucket);
  }

  /** Fails with NoSuchBucket. */
  public FileStatus require(Bucket bucket) {
    return Lookups.requireBucket(fs, bucket);
  }

  /** Returns up to {@code limit} buckets that have a prefix, sort after a name and pass a test. */
  public List<FileStatus> list(
      String prefix, String after, Predicate<FileStatus> wanted, int limit) {
    return list(
        fs,
        entry ->
            entry.path().name().startsWith(prefix)
                && NameOrder.compare(entry.path().name(), after) > 0
                && wanted.test(entry),
        limit);
  }

  private static List<FileStatus> list(LeaseFs fs, Predicate<FileStatus> test, int limit) {
    List<FileStatus> found = new ArrayList<>();
    for (Iterator<FileStatus> entries = fs.list("/"); found.size() < limit && entries.hasNext(); ) {
      FileStatus entry = entries.next();
      if (entry.isDirectory() && Bucket.isValid(entry.path().name()) && test.test(entry)) {
        found.add(entry);
      }
    }
    return found;
  }

  /** Deletes a bucket that has no objects or versions, with its multipart uploads. */
  public void delete(Bucket bucket) {
    boolean versioned = isVersioned(require(bucket));
    String notEmpty = "The bucket '" + bucket.name() + "' is not empty.";
    if (ListingScan.hasKeys(fs, bucket)) {
      throw S3Error.BUCKET_NOT_EMPTY.exception(notEmpty);
    }
    String hasVersions = notEmpty + " Delete all its versions and delete markers first.";
    if (versioned
        && !fs.versions()
            .listOld(bucket.path(), "", "", "", Optional.empty(), 1)
            .versions()
            .isEmpty()) {
      throw S3Error.BUCKET_NOT_EMPTY.exception(hasVersions);
    }
    try {
      deleteInvisible(bucket.path());
      Lookups.deleteEntry(fs, bucket.path());
    } catch (LeaseFsException failure) {
      throw switch (failure.code()) {
        case NOT_EMPTY ->
            S3Error.BUCKET_NOT_EMPTY.exception(
                failure.reason() == ErrorReason.HAS_VERSIONS
                    ? hasVersions
                    : notEmpty
                        + " It may hold a PUT in progress, snapshots or symbolic links, which S3 does not list; see 'leasefs snapshot ls' and 'leasefs ls'.");
        case NOT_FOUND ->
            exists(bucket)
                ? S3Error.OPERATION_ABORTED.exception("The bucket is being changed. Try again.")
                : bucket.missing();
        default -> failure;
      };
    }
  }

  /** Deletes the staging entries and directories below a path that are not objects. */
  private void deleteInvisible(String path) {

    for (FileStatus entry : fs.entries(path)) {
      if (StagingName.isStaging(entry)) {
        Lookups.discard(fs, directories.prepareDelete(entry).text());
      } else if (entry.isDirectory() && !StoredObject.isObject(entry)) {
        deleteInvisible(entry.path().text());
        Lookups.deleteEntry(fs, directories.prepareDelete(entry).text());
      }
    }
  }
}
