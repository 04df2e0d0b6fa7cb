package io.leasefs.tools.torture;

import io.leasefs.client.ChangeFeed;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.simulator.history.FollowedTree;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Keeps a copy of the names and lengths in all workloads' directories, from their changes. One
 * thread at a time may call it.
 */
final class Follower implements FollowedTree.Source {
  static final String NAME = "follow-changes";
  private static final Duration WAIT = Duration.ofSeconds(1);

  /** The files of a killed mount count as open until its session has ended. */
  private static final Duration SESSION_LIMIT = Duration.ofSeconds(90);

  private final String root;
  private final Tally tally;
  private final FollowedTree tree;
  private LeaseFs client;
  private String cursor = ChangeFeed.SCAN_FIRST;

  Follower(LeaseFs client, String root, Tally tally) {
    this.client = client;
    this.root = root;
    this.tally = tally;
    this.tree =
        new FollowedTree(
            FilePath.parse(root),
            problem -> {
              throw new Violation(problem);
            });
    tally.add(NAME, 0);
  }

  /** Begins with a scan in the middle of the load, once the upgrade is finalized. */
  void follow(Upgrade upgrade, BooleanSupplier stopping) {
    try {
      while (!upgrade.isFinished()) {
        if (stopping.getAsBoolean()) {
          return;
        }
        Thread.sleep(WAIT);
      }
      ChangeFeed feed = Waiting.retry(() -> client.changes(root, cursor));
      while (!stopping.getAsBoolean()) {
        var _ = applyNext(feed, WAIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      tally.fail(NAME + ": " + e);
    }
  }

  /** Resumes from the cursor, and compares the copy with the tree. The load must have ended. */
  void verifyWith(LeaseFs other) throws InterruptedException {
    if (cursor.equals(ChangeFeed.SCAN_FIRST)) {
      return; // It has not begun, so the run fails for an operation that never ran.
    }
    client = other;
    ChangeFeed feed = Waiting.retry(() -> other.changes(root, cursor));
    while (true) {
      if (!applyNext(feed, Duration.ZERO)) {
        Optional<String> difference = tree.differenceFrom(this);
        if (!applyNext(feed, difference.isEmpty() ? Duration.ZERO : SESSION_LIMIT)) {
          Violation.unless(difference.isEmpty(), NAME + ": " + difference.orElse(""));
          return;
        }
      }
    }
  }

  /** Returns whether there was a change. */
  private boolean applyNext(ChangeFeed feed, Duration wait) throws InterruptedException {
    List<FileChange> changes = Waiting.retry(() -> feed.poll(wait));
    changes.forEach(change -> tree.apply(change, this));
    cursor = feed.cursor();
    if (feed.caughtUp() && changes.stream().noneMatch(one -> one.kind() == Kind.RESCAN)) {
      tree.caughtUp();
    }
    tally.add(NAME, changes.size());
    return !changes.isEmpty();
  }

  @Override
  public Optional<List<FileStatus>> list(FilePath directory) {
    try {
      return Waiting.retry(() -> listOnce(directory));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Violation("interrupted while listing " + directory);
    }
  }

  /** The path may have gone, or may name a file by now, which is listed as itself. */
  private Optional<List<FileStatus>> listOnce(FilePath directory) {
    List<FileStatus> entries = new ArrayList<>();
    boolean found =
        Tolerated.run(
            () -> client.entries(directory.text()).forEach(entries::add),
            ErrorCode.NOT_FOUND,
            ErrorCode.NOT_A_DIRECTORY);
    entries.removeIf(entry -> entry.path().equals(directory));
    return found ? Optional.of(entries) : Optional.empty();
  }

  /** The workloads verify the bytes, so the length stands for them. */
  @Override
  public Optional<Long> content(FileStatus file) {
    return Optional.of(file.lengthBytes())
        .filter(_ -> file.details().contentVersion() != FileDetails.UNSETTLED);
  }
}
