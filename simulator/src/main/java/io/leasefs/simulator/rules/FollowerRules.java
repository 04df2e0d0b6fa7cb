package io.leasefs.simulator.rules;

import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.api.Following;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.history.FollowedTree;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * I37, for one reader of a directory. Either a client passes on what it has received, or this
 * observes the log and reads after each entry, which causes no event.
 */
public final class FollowerRules implements Checks.LogObserver {
  public static final String NAME = "I37";

  /** An observer compares whenever that costs about this many inodes and chunks for each entry. */
  private static final int INODES_PER_ENTRY = 4;

  private record StoredTree(StateView view, Optional<Identity> reader)
      implements FollowedTree.Source {
    @Override
    public Optional<List<FileStatus>> list(FilePath directory) {
      if (!isDirectory(directory) || !mayList(directory)) {
        return Optional.empty();
      }
      return Optional.of(
          view.list(directory, "", Integer.MAX_VALUE).stream()
              .map(view.access(Optional.empty())::withXattrs)
              .toList());
    }

    @Override
    public Optional<?> content(FileStatus file) {
      return file.openWriters() > 0 || view.hasWriterMark(file.id())
          ? Optional.empty()
          : RecordRules.contentOf(view, file.id());
    }

    boolean isDirectory(FilePath path) {
      return view.exists(path) && view.stat(path).isDirectory();
    }

    boolean mayList(FilePath directory) {
      return Tolerated.run(() -> view.access(reader).checkList(directory), ErrorCode.PERMISSION);
    }
  }

  private final EventLoop loop;
  private final FilePath root;
  private final Optional<Identity> reader;
  private final FollowedTree tree;
  private String cursor = Following.SCAN_FIRST;
  private @Nullable FileChange previous;
  private boolean mayLackRecords;
  private long entries;

  public FollowerRules(EventLoop loop, FilePath root, Optional<Identity> reader) {
    this.loop = loop;
    this.root = root;
    this.reader = reader;
    this.tree = new FollowedTree(root, this::violated);
  }

  /** Continues after the changes that have been applied. */
  public String cursor() {
    return cursor;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    StoredTree stored = new StoredTree(view, reader);
    if (operation instanceof Operation.Barrier
        || !serves(view)
        || !stored.isDirectory(root)
        || !stored.mayList(root)) {
      return;
    }
    Following.Page page;
    do {
      page = read(view);
      page.changes().forEach(change -> checkFresh(stored, change));
      accept(page, view);
    } while (!page.caughtUp() || !page.changes().isEmpty());
    if (++entries * INODES_PER_ENTRY >= view.inodeCount() + view.chunkCount()) {
      entries = 0;
      var _ = compareIfCurrent(view);
    }
  }

  private static boolean serves(StateView view) {
    return view.featureLevel().has(Feature.CHANGE_RECORDS) && !view.restores().awaitsGeneration();
  }

  private Following.Page read(StateView view) {
    return view.follow(new Following.Query(root, cursor, Following.Mode.TREE, 0), reader);
  }

  /** Checks a change of the last log entry against the state after that entry. */
  private void checkFresh(StoredTree stored, FileChange change) {
    if (change.kind() == Kind.WRITTEN) {
      loop.evaluated(NAME + ".written");
      if (stored.view.stat(change.file()).filter(it -> stored.content(it).isEmpty()).isPresent()) {
        violated(change + " is about a file that is still being written");
      }
    }
    for (FilePath name : List.of(change.path(), change.from().orElse(root))) {
      for (FilePath at = name; reader.isPresent() && !at.equals(root); at = at.parent()) {
        loop.evaluated(NAME + ".hidden");
        if (stored.isDirectory(at.parent()) && !stored.mayList(at.parent())) {
          violated(change + " is in " + at.parent() + ", which the reader may not list");
        }
      }
    }
  }

  /** Applies a page, and makes its scans in this state. */
  public void accept(Following.Page page, StateView view) {
    mayLackRecords |= RecordRules.keepsFew(view) || !serves(view) || view.restores().hasResumed();
    boolean scanned = false;
    for (FileChange change : page.changes()) {
      if (change.kind() == Kind.RESCAN) {
        scanned = true;
        checkNeeded(change);
      }
      tree.apply(change, new StoredTree(view, reader));
      previous = change;
    }
    cursor = page.cursor();
    if (page.caughtUp() && !scanned) {
      tree.caughtUp();
    }
  }

  /** A directory may have arrived with entries, or its new permissions may admit the reader. */
  private void checkNeeded(FileChange rescan) {
    FileChange before = previous;
    boolean explained =
        before == null
            || (before.path().equals(rescan.path())
                && (before.kind() == Kind.CREATED
                    || (before.kind() == Kind.ATTRIBUTES && reader.isPresent())));
    if (!explained && !mayLackRecords) {
      violated(rescan + " is needless, because no record is missing");
    }
  }

  /** Compares the copy with the tree, unless the reader has changes to get. Returns whether so. */
  public boolean compareIfCurrent(StateView view) {
    if (previous == null || !serves(view)) {
      return false;
    }
    Following.Page next = read(view);
    boolean current = next.caughtUp() && next.changes().isEmpty();
    if (loop.evaluates(NAME, current)) {
      tree.differenceFrom(new StoredTree(view, reader)).ifPresent(this::violated);
    }
    return current;
  }

  private void violated(String problem) {
    loop.violated(NAME, this + ": " + problem);
  }

  @Override
  public String toString() {
    return reader.map(Identity::name).orElse("the reader") + " of " + root;
  }
}
