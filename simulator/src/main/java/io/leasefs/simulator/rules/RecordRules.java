package io.leasefs.simulator.rules;

import com.google.common.collect.Maps;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * I36: the records of changes lead from each earlier tree to the present one. This lists the tree
 * from time to time, applies the new records to the previous listing, and compares the two.
 */
final class RecordRules implements Checks.LogObserver {
  private static final String NAME = "I36";

  /**
   * The tree is listed whenever that costs about this many inodes and chunks for each operation.
   */
  private static final int INODES_PER_OPERATION = 4;

  private static final int PAGE = 1_000;

  /** The entries of each directory. */
  private static final class Tree {
    final Map<FileId, Map<String, FileStatus>> directories = new LinkedHashMap<>();

    final Map<FileId, List<Long>> contents = new HashMap<>();

    void add(StateView view, FileStatus directory) {
      Map<String, FileStatus> entries = new TreeMap<>();
      directories.put(directory.id(), entries);
      List<FileStatus> page = view.list(directory.path(), "", PAGE);
      while (!page.isEmpty()) {
        page.forEach(entry -> entries.put(entry.path().name(), entry));
        page = view.list(directory.path(), page.getLast().path().name(), PAGE);
      }
      for (FileStatus entry : entries.values()) {
        if (entry.isDirectory()) {
          add(view, entry);
        } else {
          contentOf(view, entry.id()).ifPresent(content -> contents.put(entry.id(), content));
        }
      }
    }
  }

  private final EventLoop loop;
  private @Nullable Tree previous;
  private long lastPosition;
  private long operations;

  RecordRules(EventLoop loop) {
    this.loop = loop;
  }

  /** The length and checksum of each part of a file; empty if a chunk may still change. */
  static Optional<List<Long>> contentOf(StateView view, FileId file) {
    List<Long> content = new ArrayList<>();
    for (ChunkHandle handle : view.file(file).orElseThrow().chunks()) {
      if (handle.isHole()) {
        // Zeros that are written into a hole change nothing.
        content.addAll(List.of(handle.holeBytes(), (long) Crc32c.ofZeros(handle.holeBytes())));
        continue;
      }
      ChunkEntry chunk = view.chunk(handle).orElseThrow();
      if (!chunk.isSealed() || chunk.hasFixedLength()) {
        return Optional.empty();
      }
      chunk
          .seal()
          .filter(seal -> seal.lengthBytes() > 0)
          .ifPresent(seal -> content.addAll(List.of(seal.lengthBytes(), (long) seal.checksum())));
    }
    return Optional.of(content);
  }

  /** A run makes too few records for any to be evicted, unless it lowers their limit. */
  static boolean keepsFew(StateView view) {
    return view.changeLogSize().limitBytes() < ChangeLog.FIRST_LIMIT_BYTES;
  }

  void logReplaced() {
    previous = null;
    lastPosition = 0;
  }

  @Override
  public void applied(Operation operation, OperationResult result, StateView view) {
    if (operation instanceof Operation.Barrier
        || !view.featureLevel().has(Feature.CHANGE_RECORDS)
        || ++operations * INODES_PER_OPERATION < view.inodeCount() + view.chunkCount()) {
      return;
    }
    operations = 0;
    Tree present = new Tree();
    FileStatus root = view.stat(FilePath.ROOT);
    present.add(view, root);
    List<Change> changes = newRecords(view, root.id());
    if (previous != null && !keepsFew(view)) {
      loop.evaluated(NAME);
      compare(previous, changes, present);
    }
    previous = present;
  }

  private List<Change> newRecords(StateView view, FileId root) {
    List<Change> changes = new ArrayList<>();
    var query = new Changes.Query(FilePath.ROOT, List.of(root), "", Long.MIN_VALUE, 0, "");
    for (var next = Optional.of(Long.toString(lastPosition)); next.isPresent(); ) {
      Changes.Page page = view.changes(query.at(next.get()), Optional.empty());
      changes.addAll(page.changes());
      next = page.next();
    }
    changes.stream()
        .filter(change -> change.kind() != Kind.OPEN)
        .forEach(change -> lastPosition = change.position());
    return changes;
  }

  /** A directory that has arrived since is not compared, because it may bring entries along. */
  private void compare(Tree before, List<Change> changes, Tree after) {
    for (FileId directory : after.directories.keySet()) {
      if (before.directories.containsKey(directory)) {
        compare(directory, before, changes, after);
      }
    }
  }

  private void compare(FileId directory, Tree earlier, List<Change> changes, Tree later) {
    Map<String, FileStatus> before = earlier.directories.getOrDefault(directory, Map.of());
    Map<String, FileStatus> after = later.directories.getOrDefault(directory, Map.of());
    Set<FileId> mentioned = new HashSet<>();
    Map<String, FileId> expected = ids(before);
    for (Change change : changes) {
      nameIn(directory, change.from()).ifPresent(name -> expected.remove(name, change.file()));
      Optional<String> to = nameIn(directory, change.to());
      if (to.isPresent() || change.to().isEmpty()) {
        mentioned.add(change.file());
      }
      if (change.kind() == Kind.CREATED || change.kind() == Kind.MOVED) {
        FileId displaced = to.map(name -> expected.put(name, change.file())).orElse(null);
        if (displaced != null && change.kind() == Kind.CREATED) {
          loop.violated(NAME, change + " takes the name of file " + displaced);
        }
      }
    }
    if (!expected.equals(ids(after))) {
      loop.violated(
          NAME,
          "directory %s has %s, but its records lead to %s"
              .formatted(directory, ids(after), expected));
    }
    after.forEach((name, now) -> {
      FileStatus then = before.get(name);
      if (then != null
          && !mentioned.contains(now.id())
          && (hasOtherPermissions(then, now)
              || differ(earlier.contents.get(now.id()), later.contents.get(now.id())))) {
        loop.violated(NAME, "no record leads from " + then + " to " + now);
      }
    });
  }

  private static boolean hasOtherPermissions(FileStatus then, FileStatus now) {
    return then.mode() != now.mode()
        || !then.owner().equals(now.owner())
        || !then.group().equals(now.group())
        || !then.acl().equals(now.acl());
  }

  private static boolean differ(@Nullable List<Long> then, @Nullable List<Long> now) {
    return then != null && now != null && !then.equals(now);
  }

  private static Optional<String> nameIn(FileId directory, Optional<Name> name) {
    return name.filter(one -> one.directory().equals(directory)).map(Name::name);
  }

  private static Map<String, FileId> ids(Map<String, FileStatus> entries) {
    return new TreeMap<>(Maps.transformValues(entries, FileStatus::id));
  }
}
