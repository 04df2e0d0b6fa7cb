package io.leasefs.simulator;

import io.leasefs.common.api.HoleChange;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.model.FileStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/** Changes a tree at random. There are few names, so different files often take the same one. */
final class RandomTreeChanges {
  private static final int KIB = 1 << 10;

  private final ScriptedTree tree;
  private final Random random;
  private final List<String> snapshots = new ArrayList<>();
  private Map<String, FileStatus> entries = Map.of();

  RandomTreeChanges(ScriptedTree tree, Random random) {
    this.tree = tree;
    this.random = random;
  }

  void make(int count) {
    snapshots.add(tree.snapshot());
    for (int i = 0; i < count; i++) {
      entries = tree.entries();
      switch (random.nextInt(21)) {
        case 0, 1, 2, 3 -> create(freeName());
        case 4, 5 -> any(_ -> true).ifPresent(this::move);
        case 6 -> any(_ -> true).ifPresent(this::swap);
        case 7 -> any(_ -> true).ifPresent(this::replace);
        case 8, 9 -> any(it -> !it.isDirectory()).ifPresent(file -> tree.link(file, freeName()));
        case 10 -> changeAttribute(any(it -> !it.isSymlink()).orElse(""));
        case 11, 12 -> changeAccess(any(it -> !it.isSymlink() && random.nextBoolean()).orElse(""));
        case 13, 14 -> any(_ -> true).ifPresent(this::copy);
        case 15 -> any(RandomTreeChanges::isRegular).ifPresent(this::join);
        case 16 -> restore();
        default -> any(RandomTreeChanges::isRegular).ifPresent(this::changeContent);
      }
    }
  }

  private void create(String name) {
    switch (random.nextInt(8)) {
      case 0, 1, 2 -> tree.mkdirs(name);
      case 3 -> tree.change(name, new PathChange.CreateSymlink("to" + random.nextInt(9)));
      case 4, 5 -> tree.create(name, 3, random.nextInt(90 * KIB, 110 * KIB));
      default -> tree.put(name, random.nextInt(3) * 100);
    }
  }

  private void move(String from) {
    String to = freeName();
    if (isWithin(to, from)) {
      return;
    }
    if (random.nextInt(3) == 0) {
      tree.mkdirs(to);
      to += "/a";
    }
    tree.rename(from, to);
    String parent = from.substring(0, Math.max(0, from.lastIndexOf('/')));
    if (!isWithin(to, parent) && random.nextInt(3) == 0) {
      tree.delete(parent);
    }
  }

  /** Several swaps make a cycle. */
  private void swap(String one) {
    any(_ -> true)
        .filter(other -> !isWithin(one, other) && !isWithin(other, one))
        .ifPresent(other -> tree.change(one, new PathChange.Exchange(ScriptedTree.path(other))));
  }

  private void replace(String name) {
    tree.delete(name);
    if (random.nextBoolean()) {
      create(name);
    }
  }

  /** The clone may take the place of its original, and may be changed at once. */
  private void copy(String from) {
    String to = freeName();
    if (isWithin(to, from)) {
      return;
    }
    tree.cloneTo(from, to, random.nextBoolean() ? CloneMode.CREATE : CloneMode.PRESERVE);
    entries = tree.entries();
    if (isRegular(entries.get(to)) && random.nextBoolean()) {
      changeContent(to);
    }
    if (random.nextInt(3) == 0) {
      tree.delete(from);
      tree.rename(to, from);
    }
  }

  /** Concat refuses a file with other names, which may also be in the trash, so it gets a clone. */
  private void join(String file) {
    String added = any(RandomTreeChanges::isRegular).orElseThrow();
    tree.cloneTo(added, "joining", CloneMode.CREATE);
    tree.concat(file, "joining");
    if (random.nextBoolean()) {
      tree.delete(added);
    }
  }

  private void restore() {
    if (snapshots.size() > 1 && random.nextBoolean()) {
      tree.restore(snapshots.get(Math.max(1, snapshots.size() - 1 - random.nextInt(2))));
    }
  }

  /** These modes admit someone more often than random ones do. */
  private void changeAccess(String name) {
    tree.setMode(name, List.of(0700, 0750, 0755, 0755, 0705).get(random.nextInt(5)));
    if (random.nextBoolean()) {
      tree.change(name, new PathChange.SetOwner(anyOwner(), anyOwner()));
    }
    if (isRegular(entries.get(name)) && random.nextBoolean()) {
      changeContent(name);
    }
  }

  private static boolean isRegular(FileStatus entry) {
    return !entry.isDirectory() && !entry.isSymlink();
  }

  private void changeAttribute(String name) {
    switch (random.nextInt(4)) {
      case 0 -> tree.setMode(name, random.nextInt(07777));
      case 1 -> tree.change(name, new PathChange.SetOwner(anyOwner(), anyOwner()));
      case 2 -> tree.setModified(name, Instant.ofEpochSecond(7, random.nextInt(1_000_000)));
      default -> {
        if (entries.get(name).details().xattrs().isEmpty() || random.nextBoolean()) {
          tree.setXattr(name, "user.x", "v" + random.nextInt(9));
        } else {
          tree.change(name, new PathChange.RemoveXattr("user.x"));
        }
      }
    }
  }

  private Optional<String> anyOwner() {
    return Optional.of(List.of("", "ann", "bob").get(random.nextInt(3)));
  }

  private void changeContent(String name) {
    FileStatus before = entries.get(name);
    long length = before.lengthBytes();
    long inside = random.nextLong(length + 1);
    switch (random.nextInt(7)) {
      case 0, 1 -> tree.write(name, inside, 100);
      case 2 -> tree.write(name, length, 100);
      case 3 -> tree.resize(name, length - inside / 4);
      case 4 -> tree.resize(name, inside);
      case 5 -> tree.write(name, length + random.nextInt(200 * KIB), 100);
      default -> {
        var hole = new HoleChange.Punch(inside / 2, inside / 2 + 200 * KIB);
        tree.edit(name, file -> file.freeChunks(hole));
      }
    }
    if (random.nextInt(4) == 0) {
      tree.setModified(name, before.modifiedTime());
    }
  }

  private Optional<String> any(Predicate<FileStatus> wanted) {
    List<String> names =
        entries.keySet().stream()
            .filter(name -> !name.isEmpty() && wanted.test(entries.get(name)))
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of(names.get(random.nextInt(names.size())));
  }

  private String freeName() {
    String name =
        any(FileStatus::isDirectory)
            .filter(_ -> random.nextInt(4) > 0)
            .map(it -> it + "/")
            .orElse("");
    do {
      name += (char) ('a' + random.nextInt(3));
    } while (entries.containsKey(name));
    return name;
  }

  private static boolean isWithin(String name, String directory) {
    return ScriptedTree.path(name).isWithin(ScriptedTree.path(directory));
  }
}
