package io.leasefs.tools.torture;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.FileInterface.Handle;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Changes a directory that nobody else uses through one mount, which thus obtains a delegation.
 * Another interface must then see every change without a sync, unless the mount reports a loss.
 */
final class Burst {
  private static final int CHANGES = 40;
  private static final int MAX_BYTES = 8 << 10;

  private final FileInterface mount;
  private final CheckedDirectory beside;
  private final String root;
  private final Map<String, Content> expected = new TreeMap<>();

  Burst(FileInterface mount, CheckedDirectory beside) {
    this.mount = mount;
    this.beside = beside;
    this.root = beside.root() + "-burst-" + beside.newName();
  }

  void run(FileView reader) throws InterruptedException {
    try {
      var _ = beside.client().mkdirs(root);
      try (Handle directory = mount.open(root, READ)) {
        try {
          for (int i = 0; i < CHANGES; i++) {
            change("f" + i);
          }
          verifyThrough(reader);
        } catch (Violation | LeaseFsException failure) {
          directory.sync(); // Fails instead if the mount has been killed or has lost changes.
          throw failure;
        }
      }
    } finally {
      CheckedDirectory.deleteTree(beside.client(), root);
    }
  }

  private void change(String newName) {
    List<String> names = List.copyOf(expected.keySet());
    String name = names.isEmpty() ? newName : names.get(beside.random().nextInt(names.size()));
    Content old = expected.getOrDefault(name, Content.EMPTY);
    Content data = beside.randomContent(MAX_BYTES);
    switch (names.size() < 2 ? 0 : beside.random().nextInt(8)) {
      case 0, 1, 2 -> {
        try (Handle file = mount.open(path(newName), CREATE_NEW, WRITE)) {
          file.write(data);
        }
        expected.put(newName, data);
      }
      case 3, 4 -> {
        try (Handle file = mount.open(path(name), APPEND)) {
          file.write(data);
        }
        expected.put(name, old.write(old.length(), data));
      }
      case 5 -> {
        try (Handle file = mount.open(path(name), WRITE)) {
          file.truncate(old.length() / 2);
        }
        expected.put(name, old.truncate(old.length() / 2));
      }
      case 6 -> {
        String target = beside.random().nextBoolean() ? newName : names.getFirst();
        mount.rename(path(name), path(target));
        expected.put(target, Objects.requireNonNull(expected.remove(name)));
      }
      default -> {
        mount.delete(path(name));
        expected.remove(name);
      }
    }
  }

  private void verifyThrough(FileView reader) {
    String where = "through " + reader.name() + ", ";
    Set<String> names = reader.list(root).keySet();
    Violation.unless(
        names.equals(expected.keySet()),
        where + root + " has " + names + ", expected " + expected.keySet());
    expected.forEach((name, content) -> {
      Content actual = reader.read(path(name));
      Violation.unless(
          actual.equals(content), where + path(name) + " has " + actual + ", expected " + content);
    });
  }

  private String path(String name) {
    return root + "/" + name;
  }
}
