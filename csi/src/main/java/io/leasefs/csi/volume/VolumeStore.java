package io.leasefs.csi.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.QuotaUsage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps volumes and their snapshots as directories of the cluster. It has no state of its own.
 * Every method blocks, is thread-safe, and may be repeated.
 *
 * <p>A directory is prepared as a draft and then renamed, so it never appears without its quota.
 * The draft's name follows from the request, so a retry after a crash continues with it.
 *
 * <p>A snapshot is a clone outside its volume. A snapshot of the directory itself would be visible
 * to pods, and would keep the volume from going to the trash.
 */
public final class VolumeStore {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeStore.class);
  private static final int PAGE_ENTRIES = 500;
  private static final Duration MAX_DRAFT_AGE = Duration.ofDays(1);

  /** What a directory was created from. Mounts expose only the attributes named user.*. */
  private static final String ORIGIN = "csi.origin";

  /** The claim that a volume was created for. Empty or absent if that is unknown. */
  private static final String CLAIM = "csi.claim";

  /** The capacity of a snapshot's volume, in decimal. Snapshots of release 0.5 lack it. */
  private static final String CAPACITY = "csi.capacity";

  /** Volumes are open to every user of a pod, so their parent must exclude the cluster's users. */
  private static final int PRIVATE = 0700;

  private final LeaseFs fs;
  private final VolumeLayout layout;
  private final KeyedLocks locks = new KeyedLocks();

  /** A volume, whose capacity is 0 if it has no limit. */
  public record StoredVolume(String id, long capacityBytes) {}

  /** A snapshot, with the capacity that a volume restored from it should have. */
  public record StoredSnapshot(String id, String volumeId, long sizeBytes, long createdMillis) {}

  /** The volume or snapshot that a new volume is a copy of. */
  public record ContentSource(String id, boolean isSnapshot) {}

  public VolumeStore(LeaseFs fs, VolumeLayout layout) {
    this.fs = fs;
    this.layout = layout;
  }

  /** Fails with ALREADY_EXISTS if a volume of that name does not satisfy the request. */
  public StoredVolume createVolume(
      String name, SizeRange size, VolumeParameters parameters, Optional<ContentSource> source) {
    FilePath path = layout.volume(VolumeLayout.idOf(name));
    Optional<FilePath> from =
        source.map(one -> one.isSnapshot() ? layout.snapshot(one.id()) : layout.volume(one.id()));
    String origin =
        from.map(FilePath::text).orElse("mode " + Integer.toOctalString(parameters.mode()));
    create(
        path,
        origin,
        Map.of(CLAIM, parameters.claim()),
        new Quota(size.quotaBytes(), parameters.maxFiles()),
        parameters.fileDefaults(),
        draft ->
            from.ifPresentOrElse(
                one -> copy(one, draft), () -> fs.mkdir(draft, false, parameters.mode())));
    Quota quota = fs.quota(path.text()).quota();
    if (!size.accepts(quota.maxBytes()) || quota.maxFiles() != parameters.maxFiles()) {
      throw LeaseFsException.at(path.text(), ErrorCode.ALREADY_EXISTS, "exists with another quota");
    }
    FileDefaults defaults = fs.stat(path.text()).fileDefaults();
    if (!parameters.fileDefaults().orElse(defaults).equals(defaults)) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.ALREADY_EXISTS, "exists with other file defaults");
    }
    return volume(path, quota);
  }

  /** Fails with NOT_FOUND unless there is a directory to mount. */
  public void requireVolume(String id, Map<String, String> attributes) {
    requireDirectory(layout.directory(id, attributes));
  }

  /** Raises the quota if it is too small, and returns the capacity. */
  public long expandVolume(String id, SizeRange size) {
    String path = layout.volume(id).text();
    try (var _ = locks.lock(path)) {
      Quota quota = fs.quota(path).quota();
      if (size.accepts(quota.maxBytes())) {
        return Math.max(quota.maxBytes(), size.minBytes());
      }
      if (quota.maxBytes() == Quota.UNLIMITED || quota.maxBytes() > size.minBytes()) {
        throw new RefusedException(RefusedException.Kind.OUT_OF_RANGE, path + ": cannot shrink");
      }
      fs.setQuota(path, new Quota(size.minBytes(), quota.maxFiles(), quota.maxRetainedBytes()));
      LOG.info("expanded path={} bytes={}", path, size.minBytes());
      return size.minBytes();
    }
  }

  /**
   * Moves a volume to the trash. Fails with NOT_EMPTY if an operator has snapshots or a locked
   * schedule in it. The message then says how long any lock lasts.
   */
  public void deleteVolume(String id) {
    if (VolumeLayout.isId(id)) {
      FilePath path = layout.volume(id);
      try (var _ = locks.lock(path.text())) {
        if (!deleteWithLabel(path)) {
          delete(path);
        }
      }
      // This includes the labels of calls that were interrupted here.
      for (FileStatus label : page(layout.labels(), "")) {
        delete(label.path());
      }
    }
  }

  /** Returns volumes in the order of their ids. */
  public List<StoredVolume> volumes(String after, int limit) {
    return list(
        layout.root(),
        after,
        limit,
        entry -> usage(entry).map(usage -> volume(entry.path(), usage.quota())));
  }

  /** Fails with ALREADY_EXISTS if another volume has a snapshot of that name. */
  public StoredSnapshot createSnapshot(String name, String volumeId) {
    FilePath path = layout.snapshot(VolumeLayout.idOf(name));
    FilePath source = layout.volume(volumeId);
    Map<String, String> attributes =
        findDirectory(source)
            .map(entry -> Map.of(CAPACITY, Long.toString(capacityBytes(entry))))
            .orElse(Map.of());
    create(path, volumeId, attributes, Quota.NONE, FileDefaults.NONE, draft -> copy(source, draft));
    return findSnapshot(path.name()).orElseThrow(() -> interfered(path));
  }

  /** Moves a snapshot to the trash. */
  public void deleteSnapshot(String id) {
    if (VolumeLayout.isId(id)) {
      delete(layout.snapshot(id));
    }
  }

  public Optional<StoredSnapshot> findSnapshot(String id) {
    return VolumeLayout.isId(id)
        ? findDirectory(layout.snapshot(id)).flatMap(this::snapshot)
        : Optional.empty();
  }

  /** Returns the snapshots of the matching volumes in the order of their ids. */
  public List<StoredSnapshot> snapshots(Predicate<String> volumeIds, String after, int limit) {
    return list(
        layout.snapshots(),
        after,
        limit,
        entry -> volumeIds.test(origin(entry)) ? snapshot(entry) : Optional.empty());
  }

  /** Deletes the drafts that no retry has completed within a day. A later retry starts again. */
  public void collectDrafts(Instant now) {
    if (findDirectory(layout.drafts()).isEmpty()) {
      return;
    }
    for (FileStatus draft : fs.entries(layout.drafts().text())) {
      if (draft.createdMillis() < now.minus(MAX_DRAFT_AGE).toEpochMilli()) {
        discard(draft.path().text());
        LOG.info("deleted an abandoned draft path={}", draft.path());
      }
    }
  }

  private void create(
      FilePath path,
      String origin,
      Map<String, String> attributes,
      Quota quota,
      FileDefaults defaults,
      Consumer<String> begin) {
    FilePath draft =
        layout.draft(path + " " + origin + " " + quota.maxBytes() + " " + quota.maxFiles());
    try (var _ = locks.lock(path.text())) {
      if (!fs.exists(path.text())) {
        if (!fs.exists(draft.text())) {
          Stream.of(layout.root(), draft.parent(), path.parent())
              .distinct()
              .forEach(parent -> fs.mkdir(parent.text(), true, PRIVATE));
          Tolerated.run(() -> begin.accept(draft.text()), ErrorCode.ALREADY_EXISTS);
        }
        // Another controller may complete the same draft, or create the directory first.
        Tolerated.run(
            () -> complete(draft.text(), path, origin, attributes, quota, defaults),
            ErrorCode.NOT_FOUND,
            ErrorCode.ALREADY_EXISTS);
      }
      FileStatus created = fs.find(path.text()).orElseThrow(() -> interfered(path));
      discard(draft.text());
      if (!origin(created).equals(origin)) {
        throw LeaseFsException.at(
            path.text(), ErrorCode.ALREADY_EXISTS, "exists with another source or mode");
      }
    }
  }

  private void copy(FilePath source, String draft) {
    requireDirectory(source);
    fs.clone(source.text(), draft, CloneMode.PRESERVE);
  }

  private void complete(
      String draft,
      FilePath path,
      String origin,
      Map<String, String> attributes,
      Quota quota,
      FileDefaults defaults) {
    QuotaUsage content = fs.quota(draft);
    if (exceeds(content.usedBytes(), quota.maxBytes())
        || exceeds(content.usedFiles(), quota.maxFiles())) {
      discard(draft);
      throw new RefusedException(
          RefusedException.Kind.OUT_OF_RANGE,
          "%s: is too small for the %s bytes in %s files of its source"
              .formatted(path, content.usedBytes(), content.usedFiles()));
    }
    fs.setXattr(draft, ORIGIN, origin.getBytes(UTF_8));
    attributes.forEach((name, value) -> fs.setXattr(draft, name, value.getBytes(UTF_8)));
    fs.setQuota(draft, quota);
    if (!defaults.isEmpty()) {
      fs.setFileDefaults(draft, defaults.orElse(fs.stat(draft).fileDefaults()));
    }
    fs.rename(draft, path.text(), false);
    LOG.info("created path={} origin={}", path, origin);
  }

  private void discard(String draft) {
    Tolerated.run(() -> fs.delete(draft, true, true), ErrorCode.NOT_FOUND);
  }

  /**
   * The trash lists only paths, so a label is created in the step that deletes the volume. Returns
   * false if nothing was done: a lack of room for the label must not prevent a deletion.
   */
  private boolean deleteWithLabel(FilePath path) {
    Optional<FileStatus> volume = findDirectory(path);
    String claim = volume.map(entry -> attribute(entry, CLAIM)).orElse("");
    if (claim.isEmpty()) {
      return false;
    }
    FilePath label = layout.label(path.name(), capacityBytes(volume.orElseThrow()), claim);
    try {
      return deleteWithLabel(path, label, claim);
    } catch (LeaseFsException refused) {
      // A large tree in a versioned bucket must be deleted in parts.
      if (refused.reason() == ErrorReason.TREE_TOO_LARGE) {
        return false;
      }
      throw refused;
    }
  }

  private boolean deleteWithLabel(FilePath path, FilePath label, String claim) {
    return Tolerated.run(
        () -> {
          fs.mkdir(layout.labels().text(), true, PRIVATE);
          fs.apply(
              List.of(
                  new PathChange.Mkdir(false, PRIVATE).at(label),
                  new PathChange.Delete(true, false, false).at(path)));
          LOG.info("moved to the trash path={} claim={}", path, claim);
        },
        ErrorCode.NOT_FOUND,
        ErrorCode.ALREADY_EXISTS,
        ErrorCode.QUOTA_EXCEEDED,
        ErrorCode.NO_SPACE);
  }

  private void delete(FilePath path) {
    try (var _ = locks.lock(path.text())) {
      if (findDirectory(path).isPresent()
          && Tolerated.run(() -> fs.delete(path.text(), true, false), ErrorCode.NOT_FOUND)) {
        LOG.info("moved to the trash path={}", path);
      }
    }
  }

  private <T> List<T> list(
      FilePath directory, String after, int limit, Function<FileStatus, Optional<T>> describe) {
    List<T> found = new ArrayList<>();
    for (List<FileStatus> page = page(directory, after);
        !page.isEmpty();
        page = page(directory, page.getLast().path().name())) {
      for (FileStatus entry : page) {
        if (entry.isDirectory() && VolumeLayout.isId(entry.path().name())) {
          describe.apply(entry).ifPresent(found::add);
        }
        if (found.size() == limit) {
          return found;
        }
      }
    }
    return found;
  }

  private List<FileStatus> page(FilePath directory, String after) {
    return findDirectory(directory).isEmpty()
        ? List.of()
        : fs.list(directory.text(), after, PAGE_ENTRIES);
  }

  private Optional<FileStatus> findDirectory(FilePath path) {
    return fs.find(path.text()).filter(FileStatus::isDirectory);
  }

  private void requireDirectory(FilePath path) {
    if (findDirectory(path).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "no such directory");
    }
  }

  private Optional<StoredSnapshot> snapshot(FileStatus entry) {
    long capacity = Objects.requireNonNullElse(Longs.tryParse(attribute(entry, CAPACITY)), 0L);
    return usage(entry)
        .map(usage ->
            new StoredSnapshot(
                entry.path().name(),
                origin(entry),
                Math.max(capacity, usage.usedBytes()),
                entry.createdMillis()));
  }

  private long capacityBytes(FileStatus entry) {
    return usage(entry)
        .map(usage -> volume(entry.path(), usage.quota()).capacityBytes())
        .orElse(0L);
  }

  private Optional<QuotaUsage> usage(FileStatus entry) {
    return Tolerated.get(() -> fs.quota(entry.path().text()), ErrorCode.NOT_FOUND);
  }

  private static StoredVolume volume(FilePath path, Quota quota) {
    return new StoredVolume(path.name(), Math.max(0, quota.maxBytes()));
  }

  private static String origin(FileStatus entry) {
    return attribute(entry, ORIGIN);
  }

  private static String attribute(FileStatus entry, String name) {
    return entry.details().xattrs().get(name).map(bytes -> new String(bytes, UTF_8)).orElse("");
  }

  private static boolean exceeds(long used, long limit) {
    return limit != Quota.UNLIMITED && used > limit;
  }

  private static LeaseFsException interfered(FilePath path) {
    return LeaseFsException.at(path.text(), ErrorCode.BUSY, "was deleted while it was created");
  }
}
