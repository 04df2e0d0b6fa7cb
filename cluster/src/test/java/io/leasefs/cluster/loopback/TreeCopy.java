package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A small tree in memory, by path, as plain listings and reads have shown it. */
record TreeCopy(NavigableMap<String, Entry> entries) {
  enum Kind {
    DIRECTORY,
    FILE,
    SYMLINK
  }

  /** One content of one file. The tests never write the same text twice. */
  record State(FileId id, String content) {}

  /**
   * @param content a file's text or a symbolic link's target
   * @param modifiedMillis 0 except for a file
   */
  record Entry(FileId id, Kind kind, String content, int mode, Xattrs xattrs, long modifiedMillis) {
    State state() {
      return new State(id, content);
    }

    boolean hasAttributesOf(Entry other) {
      return mode == other.mode && xattrs.equals(other.xattrs);
    }

    /** All that a copy must keep. */
    String looks() {
      return "%s '%s', mode %o, attributes %s, time %d"
          .formatted(kind, content.replace('\n', '|'), mode, xattrs.names(), modifiedMillis);
    }
  }

  /** It is empty if the path does not exist. */
  static TreeCopy of(LeaseFs fs, String path) throws IOException {
    return new TreeCopy(new TreeMap<>()).refreshed(fs, path);
  }

  /** A new copy, for which closed files with the same id, time and length are not read again. */
  TreeCopy refreshed(LeaseFs fs, String path) throws IOException {
    NavigableMap<String, Entry> copy = new TreeMap<>();
    Deque<FileStatus> left = new ArrayDeque<>(fs.find(path).stream().toList());
    while (!left.isEmpty()) {
      FileStatus status = left.pop();
      copy.put(status.path().text(), entry(fs, status));
      if (status.isDirectory()) {
        fs.entries(status.path().text()).forEach(left::push);
      }
    }
    return new TreeCopy(copy);
  }

  private Entry entry(LeaseFs fs, FileStatus status) throws IOException {
    // The S3 gateway's mark on a directory is no change that a user has made.
    Xattrs xattrs = status.details().xattrs().filter(name -> !name.equals("s3.implicit"));
    if (status.isDirectory()) {
      return new Entry(status.id(), Kind.DIRECTORY, "", status.mode(), xattrs, 0);
    }
    if (status.isSymlink()) {
      String target = status.details().linkTarget().orElseThrow();
      return new Entry(status.id(), Kind.SYMLINK, target, status.mode(), xattrs, 0);
    }
    return new Entry(
        status.id(), Kind.FILE, text(fs, status), status.mode(), xattrs, status.modifiedMillis());
  }

  private String text(LeaseFs fs, FileStatus file) throws IOException {
    for (Entry known : entries.values()) {
      if (known.id.equals(file.id())
          && known.modifiedMillis == file.modifiedMillis()
          && known.content.length() == file.lengthBytes()
          && file.openWriters() == 0) {
        return known.content;
      }
    }
    try (InputStream in = fs.newInputStream(file.path().text())) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  static boolean isWithin(String path, String top) {
    return path.equals(top) || path.startsWith(top + "/");
  }

  static boolean areNested(String one, String other) {
    return isWithin(one, other) || isWithin(other, one);
  }

  /** The part at and below a path. */
  TreeCopy within(String top) {
    return new TreeCopy(Maps.filterKeys(entries, path -> isWithin(path, top)));
  }

  /** The same part, as if it had been moved. */
  TreeCopy moved(String from, String to) {
    NavigableMap<String, Entry> moved = new TreeMap<>();
    within(from)
        .entries
        .forEach((path, entry) -> moved.put(to + path.substring(from.length()), entry));
    return new TreeCopy(moved);
  }

  List<String> paths(Predicate<Entry> test) {
    return List.copyOf(Maps.filterValues(entries, test::test).keySet());
  }

  List<String> namesOf(FileId id) {
    return paths(entry -> entry.id.equals(id));
  }

  boolean has(FileId id) {
    return !namesOf(id).isEmpty();
  }
}
