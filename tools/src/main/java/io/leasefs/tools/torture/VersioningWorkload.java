package io.leasefs.tools.torture;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Replaces and deletes files in a bucket whose default retention locks each for a short time. Later
 * steps read the old versions again, and delete them once their locks have ended.
 */
final class VersioningWorkload implements Workload {
  private static final String BUCKET = "/versioned";

  /** Has no default retention, so that its files can be written in place. */
  private static final String UNLOCKED = "/versioned-edits";

  private static final int FILE_BYTES = 512 << 10;
  private static final int PAGE = 1_000;

  /** A default retention has no date, which a leader with a wrong wall clock would extend. */
  private static final DefaultRetention LOCK =
      new DefaultRetention(RetentionMode.COMPLIANCE, 10, DefaultRetention.Unit.SECONDS);

  /** Allows for a leader whose clock runs fast. */
  private static final Duration SHORTEST_LOCK = LOCK.duration().minusSeconds(1);

  /** Time without a leader does not count towards a lock. */
  private static final Duration LONGEST_LOCK = Duration.ofMinutes(5);

  private record Stored(String path, VersionId id, Content content, long startNanos) {
    boolean isOlderThan(Duration age) {
      return System.nanoTime() - startNanos > age.toNanos();
    }
  }

  private final LeaseFs admin;
  private final ObjectVersions versions;
  private final Upgrade upgrade;

  /** The versions that must exist. */
  private final Map<VersionId, Stored> stored = new HashMap<>();

  private int lastNumber;

  VersioningWorkload(Clients clients, Upgrade upgrade) {
    this.admin = clients.admin();
    this.versions = admin.versions();
    this.upgrade = upgrade;
  }

  @Override
  public List<Step> steps() {
    return List.of(
        new Step("object-versions", this::replaceAndDelete),
        new Step("object-edit", this::editInPlace),
        new Step("object-lock", this::changeLockedFile));
  }

  private void replaceAndDelete(CheckedDirectory directory) throws InterruptedException {
    String path = prepareKey();
    Stored first = put(directory, path);
    Stored second = put(directory, path);
    admin.delete(path, /* recursive= */ false, /* skipTrash= */ directory.random().nextBoolean());
    List<ObjectVersion> listed =
        listOld().stream().filter(one -> one.status().path().text().equals(path)).toList();
    Violation.unless(
        listed.size() == 3
            && listed.get(0).marker()
            && listed.get(1).id().equals(second.id)
            && listed.get(2).id().equals(first.id),
        "expected a marker, " + second.id + " and " + first.id + ", but found " + listed);
    verify(first);
    var _ = versions.delete(path, listed.getFirst().id(), /* bypassGovernance= */ false);
    Violation.unless(
        Observer.readBytes(admin, path).equals(second.content),
        path + " does not have its last content after its marker was deleted");
  }

  /** An append and a truncation each leave the version before them under its id. */
  private void editInPlace(CheckedDirectory directory) throws InterruptedException {
    String path = UNLOCKED + "/" + FilePath.parse(prepareKey()).name();
    var _ = admin.mkdirs(UNLOCKED);
    var _ = versions.setState(UNLOCKED, Versioning.State.ENABLED);
    Stored first = upload(directory, path);
    Content added = directory.randomContent(FILE_BYTES);
    try (FileWriter writer = admin.append(path)) {
      writer.write(added.buffer());
    }
    Content both = first.content.write(first.content.length(), added);
    Stored second = new Stored(path, admin.stat(path).versionId(), both, System.nanoTime());
    admin.truncate(path, 0);
    verify(first);
    verify(second);
    for (Stored old : List.of(first, second)) {
      var _ = versions.delete(path, old.id, /* bypassGovernance= */ false);
    }
  }

  private void changeLockedFile(CheckedDirectory directory) throws InterruptedException {
    String path = prepareKey();
    Stored file = put(directory, path);
    if (!isRefused(file, "truncate", () -> admin.truncate(path, 0))) {
      throw new LeaseFsException(ErrorCode.TIMED_OUT, "the lock has ended before the first change");
    }
    // On a slow machine, the lock may end between these.
    Runnable shorten =
        () -> versions.setRetention(path, Optional.of(file.id), Optional.empty(), true);
    if (isRefused(file, "append", () -> admin.append(path).abort())
        && isRefused(file, "removal of the retention", shorten)) {
      admin.delete(path);
      if (isRefused(file, "deletion", () -> versions.delete(path, file.id, true))) {
        verify(file);
      }
    }
  }

  /** Returns whether the lock refuses the change. Otherwise the file is no longer checked. */
  private boolean isRefused(Stored file, String what, Runnable change) {
    stored.remove(file.id);
    if (isLocked(change)) {
      Violation.unless(!file.isOlderThan(LONGEST_LOCK), file + " is still locked");
      stored.put(file.id, file);
      return true;
    }
    Violation.unless(file.isOlderThan(SHORTEST_LOCK), what + " of the locked " + file + " worked");
    return false;
  }

  private static boolean isLocked(Runnable change) {
    try {
      change.run();
      return false;
    } catch (LeaseFsException e) {
      if (e.reason() == ErrorReason.OBJECT_LOCKED) {
        return true;
      }
      throw e;
    }
  }

  /** Returns a path that no request of an interrupted step can change later. */
  private String prepareKey() throws InterruptedException {
    if (lastNumber == 0) {
      upgrade.finish();
      var _ = admin.mkdirs(BUCKET);
      var _ = versions.setState(BUCKET, Versioning.State.ENABLED);
      var _ = versions.enableLock(BUCKET, Optional.of(LOCK));
    }
    stored.values().forEach(this::verify);
    deleteUnlocked();
    return BUCKET + "/" + ++lastNumber;
  }

  private void deleteUnlocked() {
    admin.entries(BUCKET).forEach(file -> versions.addMarker(file.path().text()));
    String lockedPath = "";
    for (ObjectVersion version : listOld().reversed()) {
      String path = version.status().path().text();
      if (!path.equals(lockedPath) && !delete(path, version.id())) {
        lockedPath = path; // Without its marker, the locked version would be live again.
      }
    }
  }

  /** Returns false if the version is locked. */
  private boolean delete(String path, VersionId id) {
    Runnable delete = () -> versions.delete(path, id, /* bypassGovernance= */ false);
    Stored file = stored.get(id);
    return !(file == null ? isLocked(delete) : isRefused(file, "deletion", delete));
  }

  private List<ObjectVersion> listOld() {
    return versions.listOld(BUCKET, "", "", "", Optional.empty(), PAGE).versions();
  }

  private Stored put(CheckedDirectory directory, String path) {
    Stored file = upload(directory, path);
    stored.put(file.id, file);
    return file;
  }

  private Stored upload(CheckedDirectory directory, String path) {
    Content content = directory.randomContent(FILE_BYTES);
    long startNanos = System.nanoTime();
    try (AtomicPut upload = admin.put(path, directory.options(), /* replace= */ true)) {
      try {
        upload.writer().write(content.buffer());
      } catch (LeaseFsException e) {
        throw upload.notPut(e);
      }
      return new Stored(path, upload.commit().versionId(), content, startNanos);
    }
  }

  private void verify(Stored file) {
    ObjectVersion found =
        versions
            .find(file.path, Optional.of(file.id))
            .orElseThrow(() -> new Violation(file + " is lost"));
    Content content = Observer.readBytes(admin, FilePath.ofId(found.status().id()).text());
    Violation.unless(content.equals(file.content), file + " reads as other " + content);
  }
}
