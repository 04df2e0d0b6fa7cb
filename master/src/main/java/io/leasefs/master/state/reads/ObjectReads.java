package io.leasefs.master.state.reads;

import static io.leasefs.master.state.reads.KeyOrderEntries.LAST;

import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.InodeLookup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Collects one page of a bucket's current objects and common prefixes, depth first in key order.
 *
 * <p>The first object of a common prefix adds that prefix, and the walk continues after all its
 * keys. If the work is used up first, the cursor is the last visited key, even within a prefix.
 */
final class ObjectReads {
  /** Enough for a full page whose keys each have a few directories of their own. */
  private static final int MAX_WORK = 4 * PageWork.LIMIT;

  private final InodeLookup lookup;
  private final FileReads files;
  private final FileAccess access;
  private final Query query;
  private final String prefix;
  private final PageWork work = new PageWork(MAX_WORK);
  private final Deque<KeyOrderEntries> levels = new ArrayDeque<>();
  private final List<FileStatus> objects = new ArrayList<>();
  private final List<String> prefixes = new ArrayList<>();

  /** All keys up to this text, inclusive, are done. */
  private String position;

  ObjectReads(InodeLookup lookup, FileReads files, FileAccess access, Query query) {
    this.lookup = lookup;
    this.files = files;
    this.access = access;
    this.query = query;
    this.prefix = query.keyPrefix();
    this.position = query.cursor().isEmpty() ? endOfItem(query.afterKey()) : query.cursor();
  }

  Page page() {
    if (position.startsWith(prefix) || NameOrder.compare(position, prefix) < 0) {
      FilePath top = query.directory();
      access.check(top, 0);
      if (lookup.tryFind(top) instanceof Inode.Directory directory) {
        visit(prefix.substring(0, prefix.lastIndexOf('/') + 1), directory);
      }
    }
    while (!levels.isEmpty() && !isFull()) {
      step(levels.getFirst());
    }
    Optional<String> next = isFull() ? Optional.of(position) : Optional.empty();
    return new Page(List.of(), prefixes, next, Optional.of(objects), List.of());
  }

  /** One item more than a page of S3 tells a gateway whether that page is the last. */
  private boolean isFull() {
    return work.isUsedUp()
        || objects.size() + prefixes.size()
            >= Math.clamp(query.limit(), 1, KeyVersions.MAX_PAGE + 1);
  }

  private void step(KeyOrderEntries level) {
    Inode entry = level.next();
    String key = entry == null ? "" : level.keyOf(entry);
    if (entry == null || !key.startsWith(prefix)) {
      levels.pop();
    } else {
      visit(key, entry);
    }
  }

  /** The directories above the position are visited again, only to be entered. */
  private void visit(String key, Inode entry) {
    boolean hasEntries = entry instanceof Inode.Directory it && files.visibleChildren(it) > 0;
    if (NameOrder.compare(key, position) > 0) {
      position = key;
      work.add(query.path().text().length() + key.length());
      if (key.startsWith(prefix)
          && (!hasEntries || entry.xattrs().get(KeyVersions.OBJECT_XATTR).isPresent())) {
        addIfObject(key, entry);
      }
    }
    boolean isTop = key.length() <= prefix.length();
    if (entry instanceof Inode.Directory directory
        && (isTop || hasEntries)
        && position.startsWith(key)
        && !position.startsWith(LAST, key.length())
        && !isFull()) {
      enter(key, directory);
    }
  }

  /** A status costs more than the rest of a visit, and a file below a common prefix needs none. */
  private void addIfObject(String key, Inode entry) {
    Optional<String> common = commonPrefix(key);
    if (common.isPresent() && entry instanceof Inode.File && entry.linkTarget().isEmpty()) {
      addPrefix(common.get());
      return;
    }
    FileStatus status = access.withXattrs(files.status(pathOf(key), entry));
    work.add(status.details().xattrs().sizeBytes() + status.acl().sizeBytes());
    if (KeyVersions.isObject(status)) {
      common.ifPresentOrElse(this::addPrefix, () -> objects.add(status));
    }
  }

  private FilePath pathOf(String key) {
    int end = key.length() - (key.endsWith("/") ? 1 : 0);
    return key.isEmpty() ? query.path() : query.path().child(key.substring(0, end));
  }

  private void enter(String key, Inode.Directory directory) {
    if (access.permits(directory, FileAccess.LIST)) {
      String from = NameOrder.compare(position, prefix) < 0 ? prefix : position;
      levels.push(new KeyOrderEntries(key, directory, from, work));
    } else if (query.delimiter().equals("/") && commonPrefix(key).isPresent()) {
      // It may have objects, and the caller may know the name of the directory that is listed.
      addPrefix(commonPrefix(key).orElseThrow());
    } else if (query.kind() != KeyVersions.Kind.READABLE_OBJECTS) {
      access.require(pathOf(key), directory, FileAccess.LIST);
    }
  }

  private void addPrefix(String common) {
    prefixes.add(common);
    position = common + LAST;
    while (levels.getFirst().key().startsWith(common)) {
      levels.pop();
    }
    if (!common.endsWith("/")) {
      levels.push(levels.pop().from(position));
    }
  }

  /** A marker within a common prefix stands for all keys of that prefix. */
  private String endOfItem(String marker) {
    return commonPrefix(marker).map(common -> common + LAST).orElse(marker);
  }

  private Optional<String> commonPrefix(String key) {
    return key.startsWith(prefix)
        ? KeyVersions.commonPrefix(key, prefix, query.delimiter())
        : Optional.empty();
  }
}
