package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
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
  @Nullable Version version;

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

  /** Whether the file has another name that stays. */
  boolean needsLink;

  /** Whether it may be in, or if it is lost also be, a new directory with mode 0755. */
  boolean open;

  /** The record by which a lost directory left the path, if that is known. */
  @Nullable Change departure;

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

  /**
   * Sets {@link #open} here and below, for a restore of one path to another.
   *
   * @param staying the nearest directory above the target that the restore does not replace
   */
  void findOpen(FilePath from, FilePath to, FilePath staying) {
    boolean stays = version != null && version.store().isLive() && version.path().equals(to);
    children.forEach(
        (name, child) -> child.findOpen(from.child(name), to.child(name), stays ? to : staying));
    open =
        version != null
            ? version.path().equals(from)
                && version.node().guard().filter(staying::isWithin).isPresent()
            : !doubts.contains(PastTree.ATTRIBUTES)
                && children.values().stream().anyMatch(child -> child.open)
                && children.values().stream()
                    .allMatch(child -> child.open || child.version == null);
  }

  Choice doubting(String reason) {
    if (!doubts.contains(reason)) {
      doubts.add(reason);
    }
    return this;
  }
}
