package io.leasefs.s3.store;

import io.leasefs.client.ChangeFeed;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.Following;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.ObjectEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** Follows a bucket's changes, and knows up to which all events have been passed on. */
public final class ObjectEvents {
  private final LeaseFs fs;
  private final Function<String, ChangeFeed> feeds;
  private ChangeFeed feed;
  private List<FileChange> batch = List.of();
  private String cursor;
  private long changes;

  private ObjectEvents(LeaseFs fs, Function<String, ChangeFeed> feeds, String start) {
    this.fs = fs;
    this.feeds = feeds;
    this.feed =
        Tolerated.get(() -> feeds.apply(start), ErrorCode.INVALID_ARGUMENT)
            .orElseGet(() -> feeds.apply(ChangeFeed.SCAN_FIRST));
    this.cursor = feed.cursor();
  }

  /**
   * The events after a cursor, with those of old versions. If there is none, or it is another
   * bucket's or cluster's, they begin with a rescan.
   */
  public static ObjectEvents after(LeaseFs fs, FileStatus bucket, Optional<String> cursor) {
    return new ObjectEvents(
        fs,
        at -> InternalAccess.changesOfVersions(fs, bucket.path().text(), at),
        cursor.orElse(ChangeFeed.SCAN_FIRST));
  }

  /** The events of current objects, from now on. */
  static ObjectEvents fromNow(LeaseFs fs, FileStatus bucket) {
    return new ObjectEvents(fs, at -> fs.changes(bucket.path().text(), at), Following.NOW);
  }

  public static ObjectEvent.Source sourceOf(FileStatus bucket) {
    return new ObjectEvent.Source(
        bucket.path().name(), FileStatus.displayName(bucket.owner()), Buckets.region(bucket));
  }

  /** Reads the next changes, and returns whether there is anything to {@link #drain}. */
  public boolean await(Duration maxWait) {
    batch = feed.poll(maxWait);
    return !batch.isEmpty();
  }

  /** Frees the changes that have been read. They will be read again. */
  public void putBack() {
    batch = List.of();
    feed = feeds.apply(cursor);
  }

  /**
   * Passes on the events of the changes that have been read.
   *
   * @param now the bucket as it is after those changes
   * @param wanted says which keys and prefixes are worth looking up
   */
  public void drain(FileStatus now, Predicate<String> wanted, Consumer<ObjectEvent> receiver) {
    ChangeTranslator translator = new ChangeTranslator(fs, now, wanted, receiver);
    for (int i = 0; i < batch.size(); i++) {
      translator.translate(batch, i);
      cursor = batch.get(i).cursor();
      changes++;
    }
    batch = List.of();
    cursor = feed.cursor();
  }

  /** Where to continue after the events that have been passed on. */
  public String cursor() {
    return cursor;
  }

  /** Grows whenever the cursor is worth saving. */
  public long changes() {
    return changes;
  }
}
