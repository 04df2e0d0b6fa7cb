package io.leasefs.cli.namespace;

import io.leasefs.common.model.FileStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/** Walks a tree of the cluster depth first, without recursion and one page of entries at a time. */
final class TreeWalk {
  interface Visitor {
    /** The top has depth 0; {@code last} marks the last entry of a directory. */
    void visit(FileStatus entry, int depth, boolean last);
  }

  private TreeWalk() {}

  /** Visits {@code top} and everything down to {@code maxDepth}, in the order of {@code list}. */
  static void walk(
      FileStatus top, int maxDepth, Function<String, Iterator<FileStatus>> list, Visitor visitor) {
    walk(List.of(top).iterator(), maxDepth, list, visitor);
  }

  /** Visits each directory after its entries. */
  static void walkBottomUp(
      FileStatus top,
      int maxDepth,
      Function<String, Iterator<FileStatus>> list,
      ObjIntConsumer<FileStatus> visitor) {
    Deque<FileStatus> above = new ArrayDeque<>();
    walk(
        top,
        maxDepth,
        list,
        (entry, depth, _) -> {
          while (above.size() > depth) {
            visitor.accept(above.pop(), above.size());
          }
          above.push(entry);
        });
    while (!above.isEmpty()) {
      visitor.accept(above.pop(), above.size());
    }
  }

  /** Like {@link #walk(FileStatus, int, Function, Visitor)}, for several tops. */
  static void walk(
      Iterator<FileStatus> tops,
      int maxDepth,
      Function<String, Iterator<FileStatus>> list,
      Visitor visitor) {
    Deque<Iterator<FileStatus>> levels = new ArrayDeque<>();
    levels.push(tops);
    while (!levels.isEmpty()) {
      Iterator<FileStatus> entries = levels.element();
      if (!entries.hasNext()) {
        levels.pop();
        continue;
      }
      FileStatus entry = entries.next();
      int depth = levels.size() - 1;
      visitor.visit(entry, depth, !entries.hasNext());
      if (entry.folder() && depth < maxDepth) {
        levels.push(list.apply(entry.path().text()));
      }
    }
  }
}
