package io.leasefs.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Stores how far each webhook has got in a bucket's changes, as attributes of its directory. */
public final class EventCursors {
  private static final String PREFIX = Changes.CURSOR_PREFIX;

  private final LeaseFs fs;
  private final FileStatus bucket;
  private final FilePath path;

  public EventCursors(LeaseFs fs, FileStatus bucket) {
    this.fs = fs;
    this.bucket = bucket;
    this.path = FilePath.ofId(bucket.id());
  }

  /** A bucket's attributes without the cursors, which change all the time. */
  public static Xattrs settingsOf(FileStatus bucket) {
    return bucket.details().xattrs().filter(name -> !name.startsWith(PREFIX));
  }

  public Optional<String> read(String webhook) {
    return find(fs.stat(path.text()), webhook);
  }

  private static Optional<String> find(FileStatus now, String webhook) {
    return now.details().xattrs().get(PREFIX + webhook).map(value -> new String(value, UTF_8));
  }

  /** Does nothing if the bucket's settings are no longer those that this object was given. */
  public void save(String webhook, String cursor) {
    change(now ->
        settingsOf(now).equals(settingsOf(bucket)) ? List.of(set(webhook, cursor)) : List.of());
  }

  /** Stores a configuration, and in the same step the first cursor of each new webhook. */
  public void configure(StoredSetting setting, Set<String> webhooks) {
    String attribute = Setting.NOTIFICATION.attribute();
    change(now -> {
      List<PathChange> changes = new ArrayList<>();
      for (String name : now.details().xattrs().names()) {
        if (name.equals(attribute)
            || (name.startsWith(PREFIX) && !webhooks.contains(name.substring(PREFIX.length())))) {
          changes.add(new PathChange.RemoveXattr(name));
        }
      }
      if (!webhooks.isEmpty()) {
        changes.add(S3Attributes.set(Xattrs.NONE.with(attribute, setting.encode())));
        String start = fs.changes(bucket.path().text()).cursor();
        boolean copied = StoredSetting.of(now, Setting.NOTIFICATION).isEmpty();
        webhooks.stream()
            .filter(webhook -> copied || find(now, webhook).isEmpty())
            .forEach(webhook -> changes.add(set(webhook, start)));
      }
      return changes;
    });
  }

  private void change(Function<FileStatus, List<PathChange>> plan) {
    Buckets.changeSettings(
        bucket,
        () ->
            GuardedChanges.repeat(
                () -> Optional.of(fs.stat(path.text())).filter(now -> apply(now, plan.apply(now))),
                "The bucket's settings keep being changed by other requests. Try again."));
  }

  private boolean apply(FileStatus seen, List<PathChange> edits) {
    List<PathChange.At> changes = new ArrayList<>(List.of(GuardedChanges.unchanged(seen, path)));
    edits.forEach(edit -> changes.add(edit.at(path)));
    return edits.isEmpty() || GuardedChanges.apply(fs, changes);
  }

  private static PathChange set(String webhook, String cursor) {
    return S3Attributes.set(Xattrs.NONE.with(PREFIX + webhook, cursor.getBytes(UTF_8)));
  }
}
