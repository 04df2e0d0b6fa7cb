package io.leasefs.client.history;

import io.leasefs.common.model.FileId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a restore is to put at one path. For a directory, it lists only the names at or below which
 * something differs from the stored directory.
 */
final class Choice {
  static final String UNLISTED = "not all of its entries could be listed";
  static final String NOT_KEPT = "is no longer kept, or you may not restore it";

  /** Null if nothing is kept that the caller may see. */
  final @Nullable Version version;

  final boolean directory;

  /** The names that get something else than the stored directory has. */
  final SortedMap<String, Choice> children = new TreeMap<>();

  /** The names that are known not to have existed. */
  final Set<String> absent = new HashSet<>();

  /** What the stored directory has at the names in {@link #children} and {@link #absent}. */
  final Map<String, Version> stored = new HashMap<>();

  /** The reasons for which the result may not be exact. */
  final List<String> doubts = new ArrayList<>();

  /** The file that was at the path. If its former content was kept, that has another id. */
  @Nullable FileId file;

  /** Whether that file may have had other names. */
  boolean linked;

  /** Whether the version is another name of the file, which stays. */
  boolean needsLink;

  private Choice(@Nullable Version version, boolean directory) {
    this.version = version;
    this.directory = directory;
  }

  static Choice of(Version version) {
    Choice choice = new Choice(version, version.isDirectory());
    choice.file = version.status().id();
    choice.linked = version.node().linked();
    return choice;
  }

  /** A directory of which only entries are known. */
  static Choice ofLostDirectory() {
    return new Choice(null, /* directory= */ true).doubting(NOT_KEPT);
  }

  /** A path that is left as it is, because its former state cannot be brought back. */
  static Choice unknown(String reason) {
    return new Choice(null, /* directory= */ false).doubting(reason);
  }

  Choice doubting(String reason) {
    if (!doubts.contains(reason)) {
      doubts.add(reason);
    }
    return this;
  }
}
