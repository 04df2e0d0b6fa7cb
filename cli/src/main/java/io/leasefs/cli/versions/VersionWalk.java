package io.leasefs.cli.versions;

import static io.leasefs.common.error.ErrorCode.NOT_A_DIRECTORY;
import static io.leasefs.common.error.ErrorCode.NOT_FOUND;
import static io.leasefs.common.error.ErrorCode.PERMISSION;
import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.leasefs.cli.output.FileRows;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.ObjectVersions.Page;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.text.Printable;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Visits the versions and markers of a bucket's files, each file's newest first. It merges the
 * master's listing of old versions with the ordinary listing, which has the other files.
 */
final class VersionWalk {
  private static final int PAGE = 1_000;

  /** Begins the names of a gateway's unfinished uploads, which have no versions. */
  private static final String STAGING_PREFIX = ".leasefs-s3-";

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

  /** Visits the versions of one file. */
  void file(FilePath path) {
    if (path.equals(bucket)) {
      return;
    }
    Page first = fs.versions().listOld(bucket.text(), key(path), "/", "", Optional.empty(), 1);
    if (first.versions().stream().anyMatch(version -> version.status().path().equals(path))) {
      readOld(
          key(path),
          page -> {
            var own = page.versions().stream().filter(v -> v.status().path().equals(path)).toList();
            own.forEach(visitor);
            return own.size() == PAGE;
          });
    } else {
      find(path).filter(FileRows::isRegular).ifPresent(this::visitCurrent);
    }
  }

  /**
   * Visits the versions of the files in a directory, which need not exist any more. Returns its
   * present subdirectories, and the former ones below which versions are left.
   */
  SortedSet<FilePath> directory(FilePath path) {
    SortedSet<FilePath> below = new TreeSet<>();
    Iterator<FileStatus> entries =
        find(path).filter(FileStatus::isDirectory).isPresent()
            ? fs.list(path.text())
            : Collections.emptyIterator();
    PeekingIterator<FileStatus> present = Iterators.peekingIterator(entries);
    readOld(
        path.equals(bucket) ? "" : key(path) + "/",
        page -> {
          page.prefixes().forEach(prefix -> below.add(FilePath.parse(bucket + "/" + prefix)));
          for (ObjectVersion version : page.versions()) {
            FilePath file = version.status().path();
            while (present.hasNext() && !isAfter(present.peek().path(), file)) {
              FileStatus entry = present.next();
              if (entry.isDirectory() || !entry.path().equals(file)) {
                visitPresent(entry, below);
              }
            }
            visitor.accept(version);
          }
          return true;
        });
    present.forEachRemaining(entry -> visitPresent(entry, below));
    return below;
  }

  /** Visits everything below a directory, and goes on after those that may not be listed. */
  void tree(FilePath path, Consumer<LeaseFsException> refused) {
    for (FilePath below : directory(path)) {
      try {
        tree(below, refused);
      } catch (LeaseFsException e) {
        if (e.code() != PERMISSION) {
          throw e;
        }
        refused.accept(e);
      }
    }
  }

  /** Reads pages until the reader returns false. */
  private void readOld(String prefix, Predicate<Page> reader) {
    String afterKey = "";
    Optional<VersionId> afterVersion = Optional.empty();
    while (true) {
      Page page = fs.versions().listOld(bucket.text(), prefix, "/", afterKey, afterVersion, PAGE);
      if (!reader.test(page) || !page.more()) {
        return;
      }
      if (!page.versions().isEmpty()) {
        afterKey = key(page.versions().getLast().status().path());
        afterVersion = Optional.of(page.versions().getLast().id());
      }
      if (!page.prefixes().isEmpty() && isAfter(page.prefixes().getLast(), afterKey)) {
        afterKey = page.prefixes().getLast();
        afterVersion = Optional.empty();
      }
    }
  }

  private void visitPresent(FileStatus entry, SortedSet<FilePath> directories) {
    if (entry.path().name().startsWith(STAGING_PREFIX)) {
      return;
    }
    if (entry.isDirectory()) {
      directories.add(entry.path());
    } else if (FileRows.isRegular(entry)) {
      visitCurrent(entry);
    }
  }

  private void visitCurrent(FileStatus file) {
    visitor.accept(new ObjectVersion(file, file.versionId(), false, true, 0));
  }

  private Optional<FileStatus> find(FilePath path) {
    return Tolerated.get(() -> fs.stat(path.text()), NOT_FOUND, NOT_A_DIRECTORY);
  }

  private String key(FilePath path) {
    return path.text().substring(bucket.text().length() + 1);
  }

  private static boolean isAfter(FilePath one, FilePath other) {
    return isAfter(one.text(), other.text());
  }

  private static boolean isAfter(String one, String other) {
    return Arrays.compareUnsigned(one.getBytes(UTF_8), other.getBytes(UTF_8)) > 0;
  }
}
