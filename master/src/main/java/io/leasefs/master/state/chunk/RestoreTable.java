package io.leasefs.master.state.chunk;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Ordinal;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The logged state of the latest restore from a backup. The public methods only read. */
public final class RestoreTable {
  private boolean awaitsGeneration;

  /** The ordinal at which the generation was last raised; 0 if that was not recorded. */
  private long resumedAt;

  /** The restored files that clients have since opened for writing or concatenated to. */
  private final NavigableSet<Long> written = new TreeSet<>();

  /** The files whose chunks may be from different times, at most all files of a backup. */
  private final NavigableSet<Long> mixed = new TreeSet<>();

  public RestoreTable() {}

  /** Whether the state comes from a backup and the generation has not been raised since. */
  public boolean awaitsGeneration() {
    return awaitsGeneration;
  }

  /** Whether the cluster has ever resumed after losing log entries. */
  public boolean hasResumed() {
    return resumedAt > 0;
  }

  /** Whether the ordinal was issued in this generation, but after another restore. */
  public boolean isOfAnotherRestore(long ordinal) {
    return ordinal < resumedAt && !isOld(ordinal);
  }

  /** Whether the chunk's record still comes from the backup or from the lost log entries. */
  public boolean isRestored(ChunkEntry chunk) {
    // A new chunk begins at version 1 in every generation.
    return isOld(chunk.handle().value()) && isOld(chunk.active().version());
  }

  /** Whether the file is from the backup and no client has changed its content since. */
  public boolean isUnwritten(FileId file) {
    return isOld(file.value()) && !written.contains(file.value());
  }

  /**
   * Whether only the lost log entries can have allocated a version that a replica of this chunk has
   * started.
   */
  public boolean isLostVersion(ChunkEntry chunk, long version) {
    return isRestored(chunk) && version > chunk.active().version() && isOld(version);
  }

  /** Whether an ordinal, file id or version is from before the restore. */
  public boolean isOld(long number) {
    return Ordinal.generation(number) < Ordinal.generation(resumedAt);
  }

  /** Whether a restore may have given the file a content that it never had. */
  public boolean isMixed(FileId file) {
    return mixed.contains(file.value());
  }

  /** One page of the files that may be mixed, in the order of their ids. */
  public List<FileId> mixedAfter(FileId after, int limit) {
    return mixed.tailSet(after.value(), false).stream().limit(limit).map(FileId::new).toList();
  }

  public void markMixed(FileId file) {
    mixed.add(file.value());
  }

  public void unmarkMixed(FileId file) {
    mixed.remove(file.value());
  }

  public void markRestored() {
    awaitsGeneration = true;
  }

  public void resume(long ordinal) {
    awaitsGeneration = false;
    resumedAt = ordinal;
    written.clear();
  }

  public void markWritten(long file) {
    if (isOld(file)) {
      written.add(file);
    }
  }

  public void forget(long file) {
    written.remove(file);
    mixed.remove(file);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.flag(awaitsGeneration);
      sink.number(resumedAt);
    });
    snapshot.addList(new ArrayList<>(written), StateSink::number);
    snapshot.addList(new ArrayList<>(mixed), StateSink::number);
  }

  public void read(StateSource source) {
    if (source.format() >= 6) {
      awaitsGeneration = source.flag();
      resumedAt = source.number();
      source.numbers(written::add);
    }
    source.repeatSince(7, () -> mixed.add(source.number()));
  }
}
