package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.Touch;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The mirrored directories, none of which contains another, and what lies within each. */
public final class MirrorTable {
  private final Namespace namespace;
  private List<MirrorEntry> entries = List.of();

  /** The last records of the latest mirrors that were ended after they had fenced a process. */
  private List<MirrorEntry> ended = List.of();

  public MirrorTable(Namespace namespace) {
    this.namespace = namespace;
  }

  /** An immutable list, by path. */
  public List<MirrorEntry> all() {
    return entries;
  }

  public Optional<MirrorEntry> find(FilePath directory) {
    return entries.stream().filter(one -> one.directory().equals(directory)).findAny();
  }

  /** The mirrors whose directories the caller may list, and can find from the root. */
  public List<MirrorEntry> visibleTo(FileAccess access) {
    Inode top = namespace.lookup.requireDirectory(FilePath.ROOT);
    return entries.stream()
        .filter(one -> access.mayFind(top, namespace.lookup.known(one.pairing().inode().value())))
        .toList();
  }

  /** Whether the path is in a standby that may hold a part of a round. */
  public boolean isMidRound(FilePath path) {
    return entries.stream()
        .anyMatch(one ->
            one.role().receives() && !one.progress().value().isEmpty() && isWithin(path, one));
  }

  /** Whether the caller is in the middle of promoting a standby. */
  public boolean isPromoting(ClientCall call) {
    for (MirrorEntry mirror : entries) {
      if (mirror.role() == MirrorApi.Role.PROMOTING
          && mirror.admission().admits(call.id().client(), call.user())) {
        return true;
      }
    }
    return false;
  }

  /** Whether the file has a name in the mirrored directory. */
  public boolean contains(MirrorEntry mirror, FileId file) {
    return contains(mirror, namespace.lookup.find(file));
  }

  private boolean contains(MirrorEntry mirror, @Nullable Inode inode) {
    Inode top = namespace.lookup.find(mirror.pairing().inode());
    return inode != null && top != null && namespace.tree.links.isWithin(inode, top);
  }

  /** Whether a change affects what the mirror copies, perhaps through a hard link outside. */
  public boolean isChanged(MirrorEntry mirror, Touch touch) {
    return switch (touch) {
      case Touch.Limits _ -> false;
      case Touch.OfFile it -> contains(mirror, it.file());
      case Touch.Creates it ->
          isWithin(it.path(), mirror) && namespace.lookup.tryFind(it.path()) == null;
      case Touch.Removes it -> isWithin(it.path(), mirror);
      case Touch.Replaces it -> isWithin(it.path(), mirror);
      case Touch.Modifies it -> contains(mirror, namespace.lookup.tryFind(it.path()));
      case Touch.ChangesAccess it -> contains(mirror, namespace.lookup.tryFind(it.path()));
    };
  }

  /** Like {@link #isChanged}, after the change has been applied. */
  public boolean wasChanged(MirrorEntry mirror, Touch touch) {
    return touch instanceof Touch.Creates it
        ? isWithin(it.path(), mirror)
        : isChanged(mirror, touch);
  }

  private boolean isWithin(FilePath path, MirrorEntry mirror) {
    FilePath canonical = namespace.lookup.canonical(path);
    return canonical.anchor().isEmpty() && canonical.isWithin(mirror.directory());
  }

  /** The chunks in the directory that a writer can change, or may soon be able to. */
  public List<ChunkEntry> writableChunks(MirrorEntry mirror) {
    return Stream.concat(namespace.chunks.unsealed().stream(), namespace.chunks.changing().stream())
        .distinct()
        .map(namespace.chunks::get)
        .filter(chunk -> !onlyAwaitsSeal(chunk) && contains(mirror, chunk.spec().file()))
        .toList();
  }

  /**
   * If its replicas are lost, such a chunk is never sealed, and the mirror must delete its file.
   */
  private static boolean onlyAwaitsSeal(ChunkEntry chunk) {
    return chunk.lease().isEmpty() && chunk.pending().filter(ChunkEntry.Pending::seal).isPresent();
  }

  void put(MirrorEntry mirror) {
    remove(mirror);
    entries =
        Stream.concat(entries.stream(), Stream.of(mirror))
            .sorted(Comparator.comparing(one -> one.directory().text()))
            .toList();
  }

  void end(MirrorEntry mirror) {
    remove(mirror);
    if (!mirror.admission().former().isEmpty()) {
      ended =
          Stream.concat(Stream.of(mirror), ended.stream()).limit(MirrorApi.MAX_MIRRORS).toList();
    }
  }

  List<MirrorEntry> ended() {
    return ended;
  }

  private void remove(MirrorEntry mirror) {
    entries = entries.stream().filter(one -> !one.directory().equals(mirror.directory())).toList();
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(entries, MirrorEntryCodec::write);
    snapshot.addList(ended, MirrorEntryCodec::write);
  }

  public void read(StateSource source) {
    entries = List.copyOf(source.list(() -> MirrorEntryCodec.read(source)));
    ended = List.copyOf(source.list(() -> MirrorEntryCodec.read(source)));
  }

  /** Throws if a mirrored directory has moved, or has lost the snapshot of its last round. */
  public void invariant() {
    for (MirrorEntry mirror : entries) {
      Inode directory = namespace.lookup.tryFind(mirror.directory());
      if (directory == null
          || directory.id != mirror.pairing().inode().value()
          || lacksSnapshot(mirror)) {
        throw new IllegalStateException("the namespace disagrees with " + mirror);
      }
    }
  }

  boolean lacksSnapshot(MirrorEntry mirror) {
    return mirror
        .lastRound()
        .map(round -> SnapshotApi.path(mirror.directory(), round.snapshot()))
        .filter(path ->
            !(namespace.lookup.tryFind(path) instanceof Inode.Directory root
                && namespace.snapshots.isReadOnly(root)))
        .isPresent();
  }
}
