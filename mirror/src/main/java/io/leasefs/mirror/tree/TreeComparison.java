package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.done;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.DataRange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Compares a tree with its copy in everything that a transfer keeps. It lists both, so it does not
 * depend on the snapshot diff. Neither may change meanwhile.
 */
public final class TreeComparison {
  private static final int PIECES_IN_FLIGHT = 8;

  /** How the copy of an entry differs. */
  public enum Kind {
    MISSING("is missing from the copy"),
    EXTRA("exists only in the copy"),
    TYPE("has another type"),
    CONTENT("has other content"),
    LINK_TARGET("points to another path"),
    HARD_LINKS("has other hard links"),
    OWNER("has another owner or group"),
    MODE("has another mode"),
    ACL("has another ACL"),
    TIMES("has other times"),
    FILE_DEFAULTS("has other file defaults"),
    XATTRS("has other extended attributes"),
    UNREADABLE_ORIGINAL("cannot be read in the original"),
    UNREADABLE_COPY("cannot be read in the copy");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    /** Completes a sentence that begins with the path. */
    public String text() {
      return text;
    }
  }

  /**
   * One difference. Nothing is reported below a directory that only one side has.
   *
   * @param path relative to the trees; "." for their roots
   */
  public record Mismatch(String path, Kind kind) {}

  /** The entries that both trees have, including the root, and the length of their files. */
  public record Totals(long entries, long bytes, long mismatches) {}

  /** The relative paths of the files that each cluster already knows it cannot read. */
  public record Unreadable(Set<String> originals, Set<String> copies) {}

  private record Linked(FileId copy, int namesLeft) {}

  private final Steps steps;
  private final TreeWalk walk;
  private final Throttle throttle;
  private final ClusterCalls originals;
  private final ClusterCalls copies;
  private final boolean readData;
  private final Unreadable unreadable;
  private final Consumer<Mismatch> found;

  /** The files of which some names have been seen, but not all. */
  private final Map<FileId, Linked> linked = new HashMap<>();

  private long entries;
  private long bytes;
  private long mismatches;

  /**
   * Prepares one run.
   *
   * @param readData whether to compare the bytes as well as the checksums that the masters have
   * @param unreadable it reports these files, and does not try to read them
   * @param found gets one difference at a time, in no particular order, and must not block
   */
  public TreeComparison(
      ClusterFiles one,
      ClusterFiles other,
      boolean readData,
      Unreadable unreadable,
      Consumer<Mismatch> found) {
    this.steps = new Steps(other.edges());
    this.walk = new TreeWalk(steps);
    this.throttle = new Throttle(steps, 0);
    this.originals = new ClusterCalls(steps, one);
    this.copies = new ClusterCalls(steps, other);
    this.readData = readData;
    this.unreadable = unreadable;
    this.found = found;
  }

  /** Compares a tree with the copy at {@code otherPath}. */
  public CompletableFuture<Totals> run(FilePath path, FilePath otherPath) {
    return steps.start(() -> compareRoots(path, otherPath));
  }

  private CompletableFuture<Totals> compareRoots(FilePath path, FilePath otherPath) {
    return originals
        .stat(path)
        .thenCompose(root -> copies.stat(otherPath).thenCompose(copy -> compare(".", root, copy)))
        .thenApply(_ -> new Totals(entries, bytes, mismatches));
  }

  private CompletableFuture<Void> comparePair(String directory, MergedListing.Pair pair) {
    String path = directory.equals(".") ? pair.name() : directory + "/" + pair.name();
    if (pair.expected().isPresent() && pair.actual().isPresent()) {
      return compare(path, pair.expected().get(), pair.actual().get());
    }
    report(path, pair.expected().isPresent() ? Kind.MISSING : Kind.EXTRA);
    return done();
  }

  private CompletableFuture<Void> compare(String path, FileStatus original, FileStatus copy) {
    entries++;
    if (original.isDirectory() != copy.isDirectory() || original.isSymlink() != copy.isSymlink()) {
      report(path, Kind.TYPE);
      return done();
    }
    compareAttributes(path, original, copy);
    if (original.isDirectory()) {
      return walk.visit(
          new MergedListing(originals.list(original.path()), copies.list(copy.path())),
          MergedListing.Pair::areDirectories,
          pair -> comparePair(path, pair));
    }
    bytes += original.lengthBytes();
    expect(path, Kind.HARD_LINKS, hasSameNames(original, copy));
    boolean originalReadable = !unreadable.originals().contains(path);
    boolean copyReadable = !unreadable.copies().contains(path);
    expect(path, Kind.UNREADABLE_ORIGINAL, originalReadable);
    expect(path, Kind.UNREADABLE_COPY, copyReadable);
    return originalReadable && copyReadable
        ? compareContent(original, copy)
            .thenAccept(kinds -> kinds.forEach(kind -> report(path, kind)))
        : done();
  }

  private void compareAttributes(String path, FileStatus original, FileStatus copy) {
    expect(
        path,
        Kind.LINK_TARGET,
        original.details().linkTarget().equals(copy.details().linkTarget()));
    expect(
        path,
        Kind.OWNER,
        original.owner().equals(copy.owner()) && original.group().equals(copy.group()));
    expect(path, Kind.MODE, original.mode() == copy.mode());
    expect(path, Kind.ACL, Attributes.sameAcl(original, copy));
    expect(
        path,
        Kind.TIMES,
        original.modifiedTime().equals(copy.modifiedTime())
            && (!Attributes.hasAccessTime(original)
                || original.accessedTime().equals(copy.accessedTime())));
    expect(path, Kind.FILE_DEFAULTS, original.fileDefaults().equals(copy.fileDefaults()));
    expect(path, Kind.XATTRS, S3Stamp.comparable(original).equals(S3Stamp.comparable(copy)));
  }

  private boolean hasSameNames(FileStatus original, FileStatus copy) {
    int names = original.details().links();
    Linked seen =
        Objects.requireNonNullElse(linked.remove(original.id()), new Linked(copy.id(), names));
    if (seen.namesLeft() > 1) {
      linked.put(original.id(), new Linked(seen.copy(), seen.namesLeft() - 1));
    }
    return names == copy.details().links() && seen.copy().equals(copy.id());
  }

  private CompletableFuture<Set<Kind>> compareContent(FileStatus original, FileStatus copy) {
    int chunks = original.chunkCount() + copy.chunkCount();
    return chunks == 0
        ? completedFuture(Set.of())
        : walk.withChunks(chunks, () -> compareChunks(original, copy));
  }

  private CompletableFuture<Set<Kind>> compareChunks(FileStatus original, FileStatus copy) {
    return Futures.afterBoth(
        originals.sealedChunks(original.path()),
        copies.sealedChunks(copy.path()),
        (one, other) -> {
          if (!one.hasChecksumOf(other)) {
            return completedFuture(Set.of(Kind.CONTENT));
          }
          return readData ? compareBytes(one, other) : completedFuture(Set.of());
        });
  }

  private CompletableFuture<Set<Kind>> compareBytes(ChunkMap original, ChunkMap copy) {
    AsyncReader one = originals.reader(original);
    AsyncReader other = copies.reader(copy);
    Set<Kind> kinds = EnumSet.noneOf(Kind.class);
    var pieces =
        new Pieces(
            start -> steps.call(() -> one.findData(start)),
            _ -> Long.MAX_VALUE,
            original.all(),
            copy.holes(),
            throttle.pieceBytes());
    Function<DataRange, CompletableFuture<Void>> comparePiece =
        piece ->
            read(originals, one, piece, kinds, Kind.UNREADABLE_ORIGINAL)
                .thenAcceptBoth(
                    read(copies, other, piece, kinds, Kind.UNREADABLE_COPY),
                    (wanted, actual) -> {
                      if (wanted.isPresent() && actual.isPresent() && !wanted.equals(actual)) {
                        kinds.add(Kind.CONTENT);
                      }
                    });
    return ForEach.run(
            steps, pieces, PIECES_IN_FLIGHT, it -> throttle.move(it, () -> comparePiece.apply(it)))
        .thenApply(_ -> kinds);
  }

  /** Notes a failed read, and reads no more of that file. A master that is down ends the run. */
  private static CompletableFuture<Optional<ByteBuffer>> read(
      ClusterCalls cluster, AsyncReader file, DataRange piece, Set<Kind> kinds, Kind ifUnreadable) {
    if (kinds.contains(ifUnreadable)) {
      return completedFuture(Optional.empty());
    }
    return cluster
        .read(file, piece)
        .thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            Futures.failureOf(failure).code().reaction() == ErrorCode.Reaction.TELL
                ? failedFuture(failure)
                : cluster
                    .stat(file.path())
                    .thenApply(_ -> {
                      kinds.add(ifUnreadable);
                      return Optional.empty();
                    }));
  }

  private void expect(String path, Kind kind, boolean same) {
    if (!same) {
      report(path, kind);
    }
  }

  private void report(String path, Kind kind) {
    mismatches++;
    found.accept(new Mismatch(path, kind));
  }
}
