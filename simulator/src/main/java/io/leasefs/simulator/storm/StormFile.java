package io.leasefs.simulator.storm;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A file of one chunk, and what a reader may find in it. */
final class StormFile {
  private final FilePath path;
  private final boolean inSnapshot;
  private ByteBuffer acknowledged;

  /** The content after a write that is under way or has failed. No other write follows that. */
  private @Nullable ByteBuffer attempted;

  StormFile(FilePath path, ByteBuffer content) {
    this(path, content, false);
  }

  private StormFile(FilePath path, ByteBuffer content, boolean inSnapshot) {
    this.path = path;
    this.acknowledged = content;
    this.inSnapshot = inSnapshot;
  }

  FilePath path() {
    return path;
  }

  int length() {
    return acknowledged.remaining();
  }

  boolean isWritable() {
    return !inSnapshot && attempted == null;
  }

  /** This file in a snapshot of its directory that is taken now. */
  StormFile inSnapshot(String name) {
    FilePath copy = SnapshotApi.path(path.parent(), name).child(path.name());
    return new StormFile(copy, acknowledged, true);
  }

  /** Records a write, which may or may not take effect until it is {@link #acknowledge}d. */
  void attempt(int offset, ByteBuffer data) {
    attempted =
        ByteBuffer.allocate(Math.max(length(), offset + data.remaining()))
            .put(0, acknowledged, 0, length())
            .put(offset, data, 0, data.remaining());
  }

  void acknowledge() {
    acknowledged = requireNonNull(attempted);
    attempted = null;
  }

  boolean mayHold(ByteBuffer content) {
    return content.equals(acknowledged) || content.equals(attempted);
  }
}
