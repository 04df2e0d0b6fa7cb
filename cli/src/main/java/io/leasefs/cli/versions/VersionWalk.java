package io.leasefs.cli.versions;

import static io.leasefs.common.error.ErrorCode.NOT_A_DIRECTORY;
import static io.leasefs.common.error.ErrorCode.NOT_FOUND;
import static io.leasefs.common.error.ErrorCode.PERMISSION;
import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.leasefs.cli.output.FileRows;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions.Page;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.text.Printable;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Visits the versions and markers of a bucket's files, each file's newest first. It merges the
 * master's listing of old versions with the ordinary listing, which has the other files.
 */
final class VersionWalk {
  private static final int PAGE = 1_000;

  private final LeaseFs fs;
  private final FilePath bucket;
  private final Consumer<ObjectVersion> visitor;

  /** Fails unless the path is a versioned bucket or lies in one. */
  VersionWalk(LeaseFs fs, FilePath path, Consumer<ObjectVersion> visitor) {
    if (path.isRoot()) {
      throw invalid("/: is not in a bucket", "name a top-level directory, or a path in one");
    }
    this.fs = fs;
    this.bucket = FilePath.ROOT.child(path.names().getFirst());
    this.visitor = visitor;
    if (fs.stat(bucket.text()).versioning().state() == Versioning.State.OFF) {
      throw invalid(
          bucket + ": has no versioning",
          "turn it on with 'leasefs versioning enable " + Printable.shellWord(bucket.text()) + "'");
    }
  }

  /** Visits the versions of one file; only the current one if its directory may not be listed. */
  void file(FilePath path) {
    if (path.equals(bucket)) {
      return;
    }
    if (!hasOldVersions(path)) {
      find(path).filter(FileRows::isRegular).map(VersionWalk::current).ifPresent(visitor);
      return;
    }
    for (Iterator<Page> pages = pages(key(path)); pages.hasNext(); ) {
      var own =
          pages.next().versions().stream().filter(v -> v.status().path().equals(path)).toList();
      own.forEach(visitor);
      if (own.size() < PAGE) {
        return;
      }
    }
  }

  private boolean hasOldVersions(FilePath path) {
    return Tolerated.get(
            () -> fs.versions().listOld(bucket.text(), key(path), "/", "", Optional.empty(), 1),
            PERMISSION)
        .stream()
        .flatMap(first -> first.versions().stream())
        .anyMatch(version -> version.status().path().equals(path));
  }

  /**
   * Visits the versions of the files in a directory, which need not exist any more.
   *
   * @param below takes the present subdirectories, and the former ones below which versions are
   *     left
   */
  void directory(FilePath path, Consumer<FilePath> below) {
    items(path)
        .forEachRemaining(
            item -> item.version.ifPresentOrElse(visitor, () -> below.accept(item.path)));
  }

  /** Visits everything below a directory, and goes on after those that may not be listed. */
  void tree(FilePath path, Consumer<LeaseFsException> refused) {
    Deque<Iterator<Item>> open = new ArrayDeque<>(List.of(items(path)));
    while (!open.isEmpty()) {
      if (!open.getLast().hasNext()) {
        open.removeLast();
        continue;
      }
      Item item = open.getLast().next();
      try {
        item.version.ifPresentOrElse(visitor, () -> open.addLast(items(item.path)));
      } catch (LeaseFsException e) {
        if (e.code() != PERMISSION) {
          throw e;
        }
        refused.accept(e);
      }
    }
  }

  /** A version, or else a directory. */
  private record Item(FilePath path, Optional<ObjectVersion> version) {}

  /** Reads a directory page by page. This call fails if it may not be listed. */
  private Iterator<Item> items(FilePath path) {
    PeekingIterator<FileStatus> present =
        Iterators.peekingIterator(
            isDirectory(path) ? fs.list(path.text()) : Collections.emptyIterator());
    Iterator<Page> pages = pages(path.equals(bucket) ? "" : key(path) + "/");
    PeekingIterator<Item> old =
        Iterators.peekingIterator(Iterators.concat(Iterators.transform(pages, this::itemsOf)));
    return new AbstractIterator<>() {
      @Override
      protected @Nullable Item computeNext() {
        while (present.hasNext()
            && !(old.hasNext() && isAfter(present.peek().path().text(), old.peek().path.text()))) {
          FileStatus entry = present.next();
          if (entry.path().name().startsWith(FilePath.S3_STAGING_PREFIX)) {
            continue;
          }
          if (entry.isDirectory()) {
            return new Item(entry.path(), Optional.empty());
          }
          boolean amongOld =
              old.hasNext()
                  && old.peek().version.isPresent()
                  && old.peek().path.equals(entry.path());
          if (FileRows.isRegular(entry) && !amongOld) {
            return new Item(entry.path(), Optional.of(current(entry)));
          }
        }
        return old.hasNext() ? old.next() : endOfData();
      }
    };
  }

  /**
   * Leaves out present directories. The sort is stable, so each file's versions keep their order.
   */
  private Iterator<Item> itemsOf(Page page) {
    return Stream.concat(
            page.versions().stream().map(one -> new Item(one.status().path(), Optional.of(one))),
            page.prefixes().stream()
                .map(prefix -> FilePath.parse(bucket + "/" + prefix))
                .filter(path -> !isDirectory(path))
                .map(path -> new Item(path, Optional.empty())))
        .sorted(Comparator.comparing(item -> item.path.text(), NameOrder::compare))
        .iterator();
  }

  /** Reads the first page of old versions at once, and the others as they are needed. */
  private Iterator<Page> pages(String prefix) {
    return new AbstractIterator<>() {
      private final Page first = read(prefix, "", Optional.empty());
      private @Nullable Page last;

      @Override
      protected @Nullable Page computeNext() {
        if (last != null && !last.more()) {
          return endOfData();
        }
        last = last == null ? first : readAfter(prefix, last);
        return last;
      }
    };
  }

  private Page readAfter(String prefix, Page page) {
    String afterKey = "";
    Optional<VersionId> afterVersion = Optional.empty();
    if (!page.versions().isEmpty()) {
      afterKey = key(page.versions().getLast().status().path());
      afterVersion = Optional.of(page.versions().getLast().lastingId());
    }
    return !page.prefixes().isEmpty() && isAfter(page.prefixes().getLast(), afterKey)
        ? read(prefix, page.prefixes().getLast(), Optional.empty())
        : read(prefix, afterKey, afterVersion);
  }

  private Page read(String prefix, String afterKey, Optional<VersionId> afterVersion) {
    return fs.versions().listOld(bucket.text(), prefix, "/", afterKey, afterVersion, PAGE);
  }

  private static ObjectVersion current(FileStatus file) {
    return new ObjectVersion(file, file.versionId(), /* marker= */ false, /* latest= */ true, 0);
  }

  private boolean isDirectory(FilePath path) {
    return find(path).filter(FileStatus::isDirectory).isPresent();
  }

  private Optional<FileStatus> find(FilePath path) {
    return Tolerated.get(() -> fs.stat(path.text()), NOT_FOUND, NOT_A_DIRECTORY);
  }

  private String key(FilePath path) {
    return path.text().substring(bucket.text().length() + 1);
  }

  private static boolean isAfter(String one, String other) {
    return NameOrder.compare(one, other) > 0;
  }
}
