package io.leasefs.simulator.storm;

import io.leasefs.common.model.FilePath;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** A file, and the contents that a reader may find in it. */
final class StormFile {
  private final FilePath path;
  private final boolean inSnapshot;

  /** The content after each write. No write follows one that is under way or has failed. */
  private final List<ByteBuffer> versions;

  /** The oldest version that a reader may find. */
  private int acknowledged;

  StormFile(FilePath path, ByteBuffer content) {
    this(path, List.of(content), /* inSnapshot= */ false);
  }

  private StormFile(FilePath path, List<ByteBuffer> versions, boolean inSnapshot) {
    this.path = path;
    this.versions = new ArrayList<>(versions);
    this.inSnapshot = inSnapshot;
  }

  FilePath path() {
    return path;
  }

  int length() {
    return versions.getLast().remaining();
  }

  boolean isInSnapshot() {
    return inSnapshot;
  }

  boolean isWritable() {
    return !inSnapshot && isSettled();
  }

  /** Call it when a snapshot or clone is requested, and its result when that has been made. */
  Supplier<StormFile> beginCopy(FilePath target, boolean toSnapshot) {
    int oldest = acknowledged;
    return () -> new StormFile(target, versions.subList(oldest, versions.size()), toSnapshot);
  }

  /** Records a write, which may or may not take effect until it is acknowledged. */
  void attempt(int offset, ByteBuffer data) {
    versions.add(
        ByteBuffer.allocate(Math.max(length(), offset + data.remaining()))
            .put(0, versions.getLast(), 0, length())
            .put(offset, data, 0, data.remaining()));
  }

  /** The same for a change of the length. */
  void attemptResize(int length) {
    versions.add(
        ByteBuffer.allocate(length).put(0, versions.getLast(), 0, Math.min(length, length())));
  }

  /** The number of changes that have begun. */
  int attempts() {
    return versions.size() - 1;
  }

  boolean isSettled() {
    return acknowledged == attempts();
  }

  void acknowledge() {
    acknowledged++;
  }

  boolean mayHold(ByteBuffer content) {
    return versions.subList(acknowledged, versions.size()).contains(content);
  }
}
