package io.leasefs.simulator.workload;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks I17 for snapshots, and for clones that are never written. Such a copy has the names and
 * chunks that its source has when it appears, and keeps them until it is deleted. Its files hold
 * what their sources held at one instant between the request and that log entry.
 */
public final class SnapshotRules implements Checks.LogObserver {
  static final String NAME = "I17";

  /** A requested snapshot or clone. */
  static final class Copy {
    final FilePath source;
    final FilePath target;
    private final long requested;

    /** Null until the copy is in the log. */
    private @Nullable List<Entry> entries;

    /** The instants that the files read so far allow. */
    private Interval instant = Interval.EMPTY;

    private boolean mayBeDeleted;

    private Copy(FilePath source, FilePath target, long requested) {
      this.source = source;
      this.target = target;
      this.requested = requested;
    }

    List<FileStatus> files() {
      return Objects.requireNonNullElse(entries, List.<Entry>of()).stream()
          .map(Entry::status)
          .filter(Trees::isFile)
          .toList();
    }

    /** Call before the request to delete it. */
    void mayBeDeleted() {
      mayBeDeleted = true;
    }
  }

  private record Entry(FileStatus status, List<Chunk> chunks) {}

  private record Chunk(ChunkHandle handle, Optional<ChunkSeal> seal) {}

  /** What a copy has in common with its source. */
  private record Shape(
      List<String> names,
      boolean directory,
      long length,
      List<Chunk> chunks,
      Xattrs xattrs,
      Optional<String> linkTarget) {}

  private record Origin(Copy copy, FileStatus source) {}

  /** What a backup program compares to find out whether a file has changed. */
  private record Stamp(FileId original, long changedMillis, long modifiedMillis, long length) {}

  final CellVersions cells;
  private final EventLoop loop;
  private final List<FileModel> models = new ArrayList<>();
  private final List<Copy> copies = new ArrayList<>();
  private final Map<FileId, Origin> origins = new HashMap<>();

  /** For each chunk that a file was given in place of a shared one, the first of that line. */
  private final Map<ChunkHandle, ChunkHandle> originals = new HashMap<>();

  /** What each file of a copy returned when it was first read. */
  private final Map<FileId, ByteBuffer> contents = new HashMap<>();

  private final Map<Stamp, ByteBuffer> backedUp = new HashMap<>();

  /** Whether equal stamps promise equal contents. A restored backup may have lost writes. */
  private boolean stampsHold;

  /**
   * @param edited the file of the {@link EditWorkload}, if the run has one
   */
  public SnapshotRules(EventLoop loop, RecordLedger records, EditWorkload.@Nullable Shared edited) {
    this.loop = loop;
    this.cells = new CellVersions(loop);
    models.add(cells);
    models.add(records::whenHeld);
    if (edited != null) {
      models.add(edited::whenHeld);
    }
  }

  /** Call before the request. No other copy may have the same target. */
  Copy expect(FilePath source, FilePath target) {
    copies.add(new Copy(source, target, loop.now()));
    return copies.getLast();
  }

  /** The copies that are in the log and must stay. */
  List<Copy> kept() {
    return copies.stream().filter(copy -> copy.entries != null && !copy.mayBeDeleted).toList();
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.MarkRestored
        && loop.exempts(Exemption.I17_RESTORED, !copies.isEmpty())) {
      copies.clear(); // A restore may lose chunks, so only reads are checked from here on.
    }
    stampsHold = view.featureLevel().has(Feature.CHANGE_TIMES) && !view.restores().hasResumed();
    if (operation instanceof Operation.ReplaceChunk replace && result.isApplied()) {
      originals.put(replace.copy(), original(replace.source()));
    }
    if (operation instanceof Operation.CopyTree copy
        && copy.kind() == Operation.CopyTree.Kind.SCHEDULED_SNAPSHOT
        && result.isApplied()
        && !view.restores().hasResumed()) {
      expect(copy.source(), copy.target()).mayBeDeleted();
    }
    if (operation instanceof Operation.ExpireSnapshot && result.isApplied()) {
      loop.evaluated("I17.expiry");
    }
    if (!(operation instanceof Operation.Barrier)) {
      copies.removeIf(copy -> !follow(copy, operation, view));
    }
  }

  /** Checks a copy after an operation. Returns false once it has been deleted. */
  private boolean follow(Copy copy, Operation operation, StateView view) {
    if (!view.exists(copy.target)) {
      if (copy.entries != null && !copy.mayBeDeleted) {
        violated(operation + " removes " + copy.target);
      }
      return copy.entries == null;
    }
    List<Entry> now = entries(view, copy.target);
    if (copy.entries == null) {
      List<Entry> sources = entries(view, copy.source);
      appeared(copy, now, sources);
      if (operation instanceof Operation.CopyTree tree
          && tree.kind() == Operation.CopyTree.Kind.CLONE_PRESERVING
          && !modificationTimes(now).equals(modificationTimes(sources))) {
        violated(copy.target + " does not have the times of " + copy.source);
      }
    } else if (!now.equals(copy.entries)) {
      violated(operation + " changes " + copy.target + ": " + difference(copy.entries, now));
    }
    return true;
  }

  private static List<Long> modificationTimes(List<Entry> entries) {
    return entries.stream()
        .map(Entry::status)
        .filter(Trees::isFile)
        .map(FileStatus::modifiedMillis)
        .toList();
  }

  private void appeared(Copy copy, List<Entry> entries, List<Entry> sources) {
    loop.note("COPY of " + copy.source + " at " + copy.target + ", entries " + entries.size());
    copy.entries = entries;
    copy.instant = new Interval(copy.requested, loop.now());
    List<Shape> expected = shapes(copy.source, sources);
    List<Shape> actual = shapes(copy.target, entries);
    if (!actual.equals(expected)) {
      violated(copy.target + " differs from " + copy.source + ": " + difference(expected, actual));
      return;
    }
    for (int i = 0; i < entries.size(); i++) {
      Entry entry = entries.get(i);
      origins.put(entry.status.id(), new Origin(copy, sources.get(i).status));
      boolean isSnapshot = copy.target.parent().name().equals(SnapshotApi.DIRECTORY_NAME);
      Optional<FileId> original = Optional.of(sources.get(i).status.id()).filter(_ -> isSnapshot);
      if (!entry.status.details().originalId().equals(original)) {
        violated(entry.status + " should name the original " + original);
      }
      if (entry.chunks.stream().anyMatch(chunk -> chunk.seal.isEmpty())) {
        violated(entry.status.path() + " has an open chunk: " + entry.chunks);
      }
    }
  }

  /** Checks the whole content of a file, if it belongs to a copy. */
  void read(FileStatus file, ByteBuffer content) {
    Origin origin = origins.get(file.id());
    if (origin == null) {
      return;
    }
    ByteBuffer first = contents.putIfAbsent(file.id(), content);
    if (first == null) {
      checkInstant(origin, file, content);
      file.details().originalId().ifPresent(original -> checkStamp(original, file, content));
    } else if (!first.equals(content)) {
      violated(file.path() + " has changed at byte " + first.mismatch(content));
    }
  }

  /** The content of a file that has been {@link #read}. */
  ByteBuffer contentOf(FileStatus file) {
    return Objects.requireNonNull(contents.get(file.id()));
  }

  private void checkStamp(FileId original, FileStatus file, ByteBuffer content) {
    var stamp =
        new Stamp(
            original, file.details().changedMillis(), file.modifiedMillis(), file.lengthBytes());
    if (stampsHold && !backedUp.computeIfAbsent(stamp, _ -> content).equals(content)) {
      violated(file.path() + " has changed since another snapshot, but has the same " + stamp);
    }
  }

  private void checkInstant(Origin origin, FileStatus file, ByteBuffer content) {
    if (content.limit() != file.lengthBytes()) {
      violated(file.path() + " has " + content.limit() + " bytes, and the status " + file);
    }
    Copy copy = origin.copy;
    Interval before = copy.instant;
    for (FileModel model : models) {
      copy.instant = model.whenHeld(origin.source, content, copy.instant);
    }
    if (content.hasRemaining()) {
      loop.evaluated(NAME);
    }
    if (copy.instant.isEmpty()) {
      violated(file.path() + " is not what " + origin.source.path() + " held in " + before);
    }
  }

  /** Checks the whole content of a {@link CloneWorkload}'s file, read since the given time. */
  void readWritable(FileStatus file, ByteBuffer content, long since) {
    if (cells.whenHeld(file, content, new Interval(since, loop.now())).isEmpty()) {
      violated(file.path() + " has lost a write, or shows one to another file");
    }
  }

  /** Checks what a file returned after a backup was restored, even if the read failed later. */
  void readRestored(FileStatus file, ByteBuffer content, boolean complete) {
    ByteBuffer first = contents.get(file.id());
    if (complete) {
      read(file, content);
    } else if (first != null
        && content.mismatch(first) != content.limit()
        && !content.equals(first)) {
      violated(file.path() + " has changed at byte " + content.mismatch(first));
    }
    if (cells.knows(file.id()) && !cells.holdsOnlyOwnCells(file.id(), content)) {
      loop.violated(RestoreRules.NAME, file.path() + " shows a write to another file");
    }
  }

  private static List<Entry> entries(StateView view, FilePath root) {
    List<Entry> entries = new ArrayList<>();
    for (FileStatus status : Trees.at(view, root)) {
      List<Chunk> chunks =
          Trees.chunks(view, status).stream()
              .map(chunk -> new Chunk(chunk, seal(view, chunk)))
              .toList();
      entries.add(new Entry(Trees.withXattrs(view, status), chunks));
    }
    return entries;
  }

  /** A hole has the seal with which it will be filled. */
  static Optional<ChunkSeal> seal(StateView view, ChunkHandle chunk) {
    return chunk.isHole()
        ? Optional.of(new ChunkSeal(1, chunk.holeBytes(), Crc32c.ofZeros(chunk.holeBytes())))
        : view.chunk(chunk).flatMap(ChunkEntry::visibleSeal);
  }

  private ChunkHandle original(ChunkHandle chunk) {
    return originals.getOrDefault(chunk, chunk);
  }

  /** Between two slices, a source's chunk may be replaced by a copy with the same seal. */
  private List<Shape> shapes(FilePath root, List<Entry> entries) {
    int depth = root.names().size();
    return entries.stream()
        .map(entry ->
            new Shape(
                entry.status.path().names().stream().skip(depth).toList(),
                entry.status.isDirectory(),
                entry.status.isDirectory() ? 0 : entry.status.lengthBytes(),
                entry.chunks.stream()
                    .map(chunk -> new Chunk(original(chunk.handle), chunk.seal))
                    .toList(),
                entry.status.details().xattrs(),
                entry.status.details().linkTarget()))
        .toList();
  }

  private static <T> String difference(List<T> expected, List<T> actual) {
    return "it lacks "
        + expected.stream().filter(each -> !actual.contains(each)).toList()
        + " and has "
        + actual.stream().filter(each -> !expected.contains(each)).toList();
  }

  void violated(String message) {
    loop.violated(NAME, message);
  }
}
