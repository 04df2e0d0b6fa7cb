package io.leasefs.mirror.tree;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Pairs the entries of two directories by name. */
final class MergedListing implements Cursor<MergedListing.Pair> {
  /** At least one side is present. */
  record Pair(Optional<FileStatus> expected, Optional<FileStatus> actual) {
    String name() {
      return expected.or(() -> actual).orElseThrow().path().name();
    }

    boolean areDirectories() {
      return expected.filter(FileStatus::isDirectory).isPresent()
          && actual.filter(FileStatus::isDirectory).isPresent();
    }
  }

  private final Cursor<FileStatus> expected;
  private final Cursor<FileStatus> actual;
  private Optional<FileStatus> heldExpected = Optional.empty();
  private Optional<FileStatus> heldActual = Optional.empty();

  MergedListing(Cursor<FileStatus> expected, Cursor<FileStatus> actual) {
    this.expected = expected;
    this.actual = actual;
  }

  @Override
  public CompletableFuture<Optional<Pair>> next() {
    return head(heldExpected, expected).thenCombine(head(heldActual, actual), this::takeFirst);
  }

  private static CompletableFuture<Optional<FileStatus>> head(
      Optional<FileStatus> held, Cursor<FileStatus> rest) {
    return held.isPresent() ? completedFuture(held) : rest.next();
  }

  private Optional<Pair> takeFirst(Optional<FileStatus> left, Optional<FileStatus> right) {
    if (left.isEmpty() && right.isEmpty()) {
      return Optional.empty();
    }
    int order =
        left.isPresent() && right.isPresent()
            ? NameOrder.compare(left.get().path().name(), right.get().path().name())
            : 0;
    heldExpected = left.filter(_ -> order > 0);
    heldActual = right.filter(_ -> order < 0);
    return Optional.of(new Pair(left.filter(_ -> order <= 0), right.filter(_ -> order >= 0)));
  }
}
