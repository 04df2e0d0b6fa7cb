package io.leasefs.cluster.init;

import io.leasefs.server.certs.AtomicFiles;
import io.leasefs.server.config.ConfigEditor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** A change to a list that keeps the items which the operator has edited. Safe to apply twice. */
record ListChange(List<String> removed, List<String> added) {
  static ListChange between(List<String> before, List<String> after) {
    return new ListChange(without(before, after), without(after, before));
  }

  List<String> applyTo(List<String> items) {
    return Stream.concat(without(items, removed).stream(), without(added, items).stream()).toList();
  }

  /** Changes a setting, if the file exists. */
  void applyTo(Path file, String name) throws IOException {
    if ((removed.isEmpty() && added.isEmpty()) || !Files.exists(file)) {
      return;
    }
    List<String> items = ConfigEditor.items(file, name);
    List<String> changed = applyTo(items);
    if (!changed.equals(items)) {
      AtomicFiles.replace(file.toRealPath(), ConfigEditor.with(file, name, changed), "rw-------");
    }
  }

  private static List<String> without(List<String> items, List<String> others) {
    return items.stream().filter(item -> !others.contains(item)).toList();
  }
}
