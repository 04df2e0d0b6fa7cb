package io.leasefs.client.delegation;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A file or directory in a delegated tree, with the holder's changes applied. */
final class Node {

  /** A directory entry. */
  record Name(Node directory, String name) {}

  final FileId id;

  /** Null for the root of a delegation. */
  @Nullable Node parent;

  String name;

  /** Null for a file, and for a directory that has not been listed. */
  @Nullable NavigableMap<String, Node> children;

  /** The other names that the holder has given the file, all in the same delegation. */
  final List<Name> otherNames = new ArrayList<>();

  /**
   * Whether the file had hard links when it was listed. Others may change it through those, so this
   * node stands only for one name, and is not found by its id.
   */
  boolean shared;

  /** Whether the outcome of a change is known without the master. It stays so. */
  boolean plain;

  /** Whether the attributes below are right. Otherwise each use fetches them. */
  boolean current;

  /** Whether the master keeps the file for this client when it is removed. */
  boolean held;

  /** Whether the open writers may have made holes. */
  boolean sparse;

  boolean hasSnapshots;

  /** Present for the root of a delegation under a quota. */
  @Nullable Budget budget;

  /** See {@link DelegationClient#tenure}; 0 until that is called. */
  long tenure;

  /** The last journal entry that concerns it. */
  long sequence;

  int mode;
  Acl acl = Acl.NONE;
  String owner = "";
  String group = "";
  long length;
  int parts;
  int links;
  ExactTimes times = ExactTimes.NONE;
  long modifiedMillis;
  long changedMillis;
  long contentVersion;
  Xattrs xattrs = Xattrs.NONE;

  private FileStatus fetched;

  Node(FileStatus status, boolean plain) {
    this.id = status.id();
    this.name = status.path().name();
    this.plain = plain;
    this.current = plain;
    this.shared = status.hasOtherNames();
    this.fetched = status;
    set(status);
  }

  static Node of(Caching.Lookup reply) {
    Node node = new Node(reply.found().orElseThrow().status(), reply.leased());
    node.hasSnapshots = reply.conditions().contains(Delegating.Condition.HAS_SNAPSHOTS);
    return node;
  }

  /** Sorted as the master's listings are, which is by UTF-8 bytes. */
  static NavigableMap<String, Node> noChildren() {
    return new TreeMap<>(NameOrder::compare);
  }

  void set(FileStatus status) {
    sparse = false;
    fetched = status;
    mode = status.mode();
    acl = status.acl();
    owner = status.owner();
    group = status.group();
    length = status.lengthBytes();
    parts = status.chunkCount();
    links = status.details().links();
    times = status.details().times();
    modifiedMillis = status.modifiedMillis();
    changedMillis = status.details().changedMillis();
    contentVersion = status.details().contentVersion();
    xattrs = status.details().xattrs();
  }

  /** Makes this name of the node the one in {@link #parent} and {@link #name}. */
  Node as(Node directory, String entry) {
    if (!otherNames.isEmpty() && otherNames.remove(new Name(directory, entry))) {
      otherNames.add(new Name(Objects.requireNonNull(parent), name));
      parent = directory;
      name = entry;
    }
    return this;
  }

  boolean isDirectory() {
    return fetched.folder();
  }

  FileDefaults fileDefaults() {
    return fetched.fileDefaults();
  }

  Node root() {
    Node top = this;
    while (top.parent != null) {
      top = top.parent;
    }
    return top;
  }

  /** Whether this is a listed directory that certainly has no such entry. */
  boolean lacks(String entry) {
    return plain
        && children != null
        && !children.containsKey(entry)
        && !entry.equals(SnapshotApi.DIRECTORY_NAME);
  }

  /** Whether this entry of the directory holds its snapshots, which only the master knows. */
  boolean keepsSnapshotsIn(String entry) {
    return hasSnapshots && entry.equals(SnapshotApi.DIRECTORY_NAME);
  }

  /**
   * Takes room from the delegation's allowance, if it needs one. Returns whether there was enough.
   */
  boolean trySpend(long bytes, long files) {
    Budget limit = root().budget;
    return limit == null || limit.trySpend(bytes, files);
  }

  boolean isWithin(Node ancestor) {
    return equals(ancestor) || (parent != null && parent.isWithin(ancestor));
  }

  /** A root cannot move, because that would recall it. */
  FilePath path() {
    if (parent == null) {
      return fetched.path();
    }
    ArrayDeque<String> names = new ArrayDeque<>();
    Node top = this;
    for (; top.parent != null; top = top.parent) {
      names.addFirst(top.name);
    }
    return top.path().child(String.join("/", names));
  }

  /** The path by which the journal names an entry of this directory. */
  FilePath addressOf(String entry) {
    return FilePath.ofId(id).child(entry);
  }

  void modified(long millis) {
    modifiedMillis = millis;
    changedMillis = millis;
  }

  FileStatus status() {
    return new FileStatus(
        path(),
        id,
        fetched.folder(),
        length,
        fetched.replication(),
        fetched.chunkBytes(),
        fetched.durability(),
        mode,
        modifiedMillis,
        fetched.createdMillis(),
        fetched.openWriters(),
        parts,
        owner,
        group,
        fetched.lengthIncomplete(),
        new FileDetails(
            changedMillis,
            contentVersion,
            fetched.details().linkTarget(),
            xattrs,
            links,
            times.asOf(modifiedMillis),
            sparse ? OptionalLong.of(0) : fetched.details().holeBytes(),
            false,
            false,
            acl,
            fetched.details().versions(),
            0,
            Optional.empty(),
            /* beingWritten= */ false));
  }
}
