package io.leasefs.client;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.write.StreamWriter;
import io.leasefs.client.write.WriterFactory;
import io.leasefs.common.api.MasterApi.Publication;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.util.Optional;

/**
 * Writes a file that appears complete or not at all. The bytes go to a hidden file in the same
 * directory, which {@link #commit()} renames. Closing without a commit discards them. Thread-safe.
 */
public final class AtomicPut implements AutoCloseable {
  private final MasterCalls masters;
  private final FilePath target;
  private final FilePath sibling;
  private final boolean replace;
  private final StreamWriter writer;
  private final FileWriter content;
  private boolean ended;

  AtomicPut(MasterCalls masters, WriterFactory.Put put, boolean replace) {
    this.masters = masters;
    this.target = put.target();
    this.sibling = put.sibling();
    this.replace = replace;
    this.writer = put.writer();
    this.content = new FileWriter(writer);
  }

  /** Returns the writer for the content. It may be closed before the commit. */
  public FileWriter writer() {
    return content;
  }

  /**
   * Returns the writer as a stream that throws {@code IOException}. It may be closed before the
   * commit.
   */
  public LeaseFsOutputStream outputStream() {
    return new LeaseFsOutputStream(content);
  }

  /**
   * Flushes and publishes the file. Fails with ALREADY_EXISTS if the target exists and may not be
   * replaced. Calling it again repeats the first outcome.
   */
  public FileStatus commit() {
    return commit(Optional.empty());
  }

  /**
   * Like {@link #commit()}, with a modification time.
   *
   * @param modifiedMillis milliseconds since the epoch; empty for the current time
   */
  public FileStatus commit(Optional<Long> modifiedMillis) {
    return commit(modifiedMillis, PublishOptions.NONE);
  }

  /** Like {@link #commit(Optional)}, with a condition and extended attributes. */
  public synchronized FileStatus commit(Optional<Long> modifiedMillis, PublishOptions options) {
    try {
      PublishOptions prepared = masters.prepare(options);
      FileStatus status =
          writer.publish(new Publication(target, replace, modifiedMillis, prepared));
      ended = true;
      return status;
    } catch (LeaseFsException e) {
      throw writer.isPublishing() ? e : notPut(e);
    }
  }

  /**
   * Flushes and closes the file without publishing it, for a caller that chooses the target later.
   * Instead of a commit, rename the file by its {@linkplain FilePath#ofId id}. Until then it stays
   * hidden, and is discarded by {@link #close} or with the session.
   */
  public synchronized FileStatus finish() {
    try {
      return writer.closeUnpublished();
    } catch (LeaseFsException e) {
      throw notPut(e);
    }
  }

  /**
   * Translates a failure of the writer into one that names the target and says it was not
   * published.
   */
  public LeaseFsException notPut(LeaseFsException failure) {
    boolean unknown = failure.code() == ErrorCode.OUTCOME_UNKNOWN;
    String reason = ErrorSubjects.withoutPath(target.text(), String.valueOf(failure.getMessage()));
    return new LeaseFsException(
        unknown ? ErrorCode.TIMED_OUT : failure.code(),
        target + ": upload failed, nothing was stored: " + reason,
        unknown ? null : failure.hint(),
        failure);
  }

  /** Discards the content unless it was committed. Never throws. */
  @Override
  public synchronized void close() {
    if (ended) {
      return;
    }
    ended = true;
    writer.abort();
    try {
      Waits.change(
          masters
              .router()
              .change(
                  "delete " + sibling,
                  (master, id) ->
                      master.delete(id, sibling, /* recursive= */ false, /* skipTrash= */ true)));
    } catch (LeaseFsException unreachable) {
      // The master deletes the hidden file when the session ends.
    }
  }
}
