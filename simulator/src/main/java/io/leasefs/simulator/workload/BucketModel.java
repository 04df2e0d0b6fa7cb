package io.leasefs.simulator.workload;

import io.leasefs.common.model.Versioning.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The versions of a bucket's keys, by the documented rules. It shares no code with the master. */
final class BucketModel {
  /**
   * A file or a delete marker.
   *
   * @param number its identity, which stands for a file id
   * @param named false if it has the id {@code null}, unless a newer version of its key has that id
   * @param content empty for a marker
   */
  record Version(int number, boolean named, Optional<String> content) {
    boolean isMarker() {
      return content.isEmpty();
    }

    Version withId() {
      return new Version(number, true, content);
    }
  }

  private final Map<String, Version> live = new TreeMap<>();

  /** Newest first. */
  private final Map<String, List<Version>> old = new TreeMap<>();

  private State state = State.OFF;
  private int lastNumber;

  BucketModel copy() {
    BucketModel copy = new BucketModel();
    copy.live.putAll(live);
    old.forEach((key, versions) -> copy.old.put(key, new ArrayList<>(versions)));
    copy.state = state;
    copy.lastNumber = lastNumber;
    return copy;
  }

  State state() {
    return state;
  }

  Set<String> liveKeys() {
    return live.keySet();
  }

  Optional<Version> live(String key) {
    return Optional.ofNullable(live.get(key));
  }

  List<Version> old(String key) {
    return old.computeIfAbsent(key, _ -> new ArrayList<>());
  }

  /** Newest first, without an implied marker. */
  List<Version> versions(String key) {
    List<Version> all = new ArrayList<>(old(key));
    live(key).ifPresent(all::addFirst);
    return all;
  }

  Optional<Version> nullVersion(String key) {
    return versions(key).stream().filter(version -> !version.named).findFirst();
  }

  boolean hasImpliedMarker(String key) {
    return !live.containsKey(key) && !old(key).isEmpty() && !old(key).getFirst().isMarker();
  }

  /** A version as it is now, because its id may have changed. Empty if it has left the key. */
  Optional<Version> find(String key, Version version) {
    return versions(key).stream().filter(one -> one.number == version.number).findFirst();
  }

  /** How many old versions and markers are above an old file. The latest marker is not old. */
  int newerOld(String key, Version file) {
    return versions(key).indexOf(file) - (hasImpliedMarker(key) ? 0 : 1);
  }

  void setState(State next) {
    state = next;
  }

  void put(String key, String content) {
    place(key, newVersion(Optional.of(content)));
  }

  /** Removes the live file, if any, and adds a marker. */
  void delete(String key) {
    Version marker = newVersion(Optional.empty());
    makeRoom(key, marker);
    if (state != State.OFF) {
      old(key).addFirst(marker);
    }
  }

  void deleteDirectory(String directory) {
    keysBelow(directory).forEach(this::delete);
  }

  void rename(String from, String to) {
    Version moved = live(from).orElseThrow();
    vacate(from);
    place(to, state == State.ENABLED ? moved.withId() : moved);
    if (!old(from).isEmpty()) {
      delete(from);
    }
  }

  /** The target must have no live files. */
  void renameDirectory(String from, String to) {
    for (String key : keysBelow(from)) {
      live.put(to + key.substring(from.length()), live(key).orElseThrow());
      live.remove(key);
    }
  }

  /** Only the deletion of the latest version changes which one is the latest. */
  void deleteVersion(String key, Version version) {
    boolean wasLatest = !hasImpliedMarker(key) && versions(key).getFirst().equals(version);
    forget(key, version);
    if (wasLatest && hasImpliedMarker(key)) {
      deleteImpliedMarker(key);
    }
  }

  void deleteImpliedMarker(String key) {
    live.put(key, old(key).removeFirst());
  }

  List<String> keysBelow(String directory) {
    return live.keySet().stream().filter(key -> key.startsWith(directory + "/")).toList();
  }

  private Version newVersion(Optional<String> content) {
    return new Version(++lastNumber, state == State.ENABLED, content);
  }

  private void place(String key, Version file) {
    makeRoom(key, file);
    live.put(key, file);
  }

  private void makeRoom(String key, Version successor) {
    if (state != State.ENABLED) {
      // A renamed file may keep its id, and then replaces only a null version that is live.
      nullVersion(key)
          .filter(replaced -> !successor.named || replaced.equals(live.get(key)))
          .ifPresent(replaced -> forget(key, replaced));
    }
    vacate(key).ifPresent(old(key)::addFirst);
  }

  private void forget(String key, Version version) {
    if (!old(key).remove(version)) {
      vacate(key);
    }
  }

  /** An old version that the live file has kept from being the null version keeps its file id. */
  private Optional<Version> vacate(String key) {
    Optional<Version> file = Optional.ofNullable(live.remove(key));
    if (file.filter(one -> !one.named).isPresent()) {
      old(key).replaceAll(Version::withId);
    }
    return file;
  }
}
