package io.leasefs.client.history;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a restore is to put at one path and below it. */
final class Choice {
  static final String UNLISTED = "not all of its entries could be listed";
  static final String UNKNOWN = "is not known to have existed then";
  static final String EVICTED =
      "may be incomplete, because entries that were removed below it in the same period were evicted from the trash";

  /** Null for a directory of which only entries are known. */
  @Nullable Version version;

  final SortedMap<String, Choice> children = new TreeMap<>();

  /** The reasons for which the result may not be exact. */
  final List<String> doubts = new ArrayList<>();

  /** Whether the version's own entries are wanted in addition to {@link #children}. */
  boolean withEntries;

  Choice(@Nullable Version version) {
    this.version = version;
  }

  static Choice withEntries(Version version) {
    Choice choice = new Choice(version);
    choice.withEntries = true;
    return choice;
  }

  /** A directory of which only entries are known. */
  static Choice ofLostDirectory() {
    return new Choice(null);
  }

  Choice doubting(String reason) {
    doubts.add(reason);
    return this;
  }
}
