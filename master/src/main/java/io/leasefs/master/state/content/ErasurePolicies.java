package io.leasefs.master.state.content;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directories that have an erasure coding policy. A file follows its nearest one, and an old
 * version the nearest one above its key.
 */
public final class ErasurePolicies {
  private static final int MAX_POLICIES = 1_024;

  private final SortedMap<Long, ErasurePolicy> byDirectory = new TreeMap<>();
  private final CoreTables core;
  private final SnapshotTable snapshots;
  private final ChunkReferences references;

  public ErasurePolicies(CoreTables core, SnapshotTable snapshots, ChunkReferences references) {
    this.core = core;
    this.snapshots = snapshots;
    this.references = references;
  }

  /** Sets or removes a policy. A rejection has changed nothing. */
  public void set(FilePath path, Optional<ErasurePolicy> policy) {
    Inode.Directory directory = core.lookup.requireDirectory(path);
    if (snapshots.isReadOnly(directory)) {
      throw ErrorReason.READ_ONLY_SNAPSHOT.at(path.text());
    }
    if (policy.isEmpty()) {
      forget(directory.id);
    } else if (byDirectory.size() < MAX_POLICIES || byDirectory.containsKey(directory.id)) {
      byDirectory.put(directory.id, policy.get());
    } else {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          MAX_POLICIES + " directories have a policy already; set one on a common ancestor");
    }
  }

  public boolean isSetOn(Inode.Directory directory) {
    return byDirectory.containsKey(directory.id);
  }

  public void move(Inode.Directory from, Inode.Directory to) {
    ErasurePolicy policy = byDirectory.remove(from.id);
    if (policy != null) {
      byDirectory.put(to.id, policy);
    }
  }

  public void forget(long directory) {
    byDirectory.remove(directory);
  }

  public boolean isEmpty() {
    return byDirectory.isEmpty();
  }

  /** Leaves out deleted directories. */
  public List<Erasure.DirectoryPolicy> list() {
    List<Erasure.DirectoryPolicy> all = new ArrayList<>();
    byDirectory.forEach((id, policy) -> {
      Inode directory = core.lookup.known(id);
      if (core.lookup.isVisible(directory)) {
        all.add(new Erasure.DirectoryPolicy(core.lookup.pathOf(directory), policy));
      }
    });
    all.sort(Comparator.comparing(one -> one.directory().text()));
    return all;
  }

  /** The policy under which a chunk is to be coded: that of the first of its names that has one. */
  public Optional<ErasurePolicy> of(ChunkEntry chunk) {
    long length = chunk.loggedLength().orElse(0);
    return policies(chunk).filter(policy -> length >= policy.minChunkBytes()).findFirst();
  }

  /** Whether the chunk's owner is closed, and has been unchanged for as long as the policy asks. */
  public boolean isCold(ChunkEntry chunk, ErasurePolicy policy, long wallMillis) {
    FileId owner = chunk.spec().file();
    long age = Math.max(0, wallMillis - core.lookup.known(owner.value()).changedMillis);
    return age >= policy.afterMillis() && core.writers.openings(owner).isEmpty();
  }

  /**
   * Whether a coded chunk may stay in this scheme. Deleting a file must not take more space, so a
   * chunk that only the trash, old versions and snapshots keep stays while any directory uses the
   * scheme.
   */
  public boolean allow(ChunkEntry chunk, ErasureScheme scheme) {
    Stream<ErasurePolicy> policies =
        names(chunk).allMatch(snapshots::isReadOnly)
            ? byDirectory.values().stream()
            : policies(chunk);
    return policies.anyMatch(policy -> policy.scheme().equals(scheme));
  }

  /** Those of the chunk's visible names come first. */
  private Stream<ErasurePolicy> policies(ChunkEntry chunk) {
    return Stream.concat(
            names(chunk).map(name -> name.parent),
            files(chunk).flatMap(this::oldKeys).map(this::nearestDirectory))
        .flatMap(directory -> within(directory).stream());
  }

  private Stream<Inode> files(ChunkEntry chunk) {
    return references.of(chunk).stream()
        .map(reference -> core.lookup.known(reference.file().value()));
  }

  private Stream<Inode> names(ChunkEntry chunk) {
    return files(chunk).flatMap(this::names);
  }

  /** The snapshots that share a copy are all below the same policies, so one name is enough. */
  private Stream<Inode> names(Inode file) {
    return core.shared.isStoredCopy(file) && core.lookup.isVisible(file)
        ? Stream.of(core.lookup.mainEntry(file))
        : core.lookup.visibleEntries(file).stream();
  }

  /** The keys of which this file is an old version. */
  private Stream<FilePath> oldKeys(Inode file) {
    return core.shared.isStoredCopy(file)
        ? Stream.empty()
        : core.tree.links.entries(file).stream()
            .flatMap(entry -> Stream.ofNullable(core.trash.ofInode(entry.id)))
            .filter(Trash.Entry::isKept)
            .map(Trash.Entry::path);
  }

  /** An old version outlives the directories of its key. */
  private Inode nearestDirectory(FilePath key) {
    Inode.Directory directory = core.lookup.root();
    for (String name : key.parent().names()) {
      if (!(directory.children.get(Names.bytes(name)) instanceof Inode.Directory below)) {
        break;
      }
      directory = below;
    }
    return directory;
  }

  private Optional<ErasurePolicy> within(@Nullable Inode directory) {
    for (Inode at = directory; at != null; at = at.parent) {
      ErasurePolicy policy = byDirectory.get(at.id);
      if (policy != null) {
        return Optional.of(policy);
      }
    }
    return Optional.empty();
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(new TreeMap<>(byDirectory).entrySet()),
        (sink, entry) -> {
          sink.number(entry.getKey());
          sink.text(entry.getValue().scheme().toString());
          sink.number(entry.getValue().afterMillis());
          sink.number(entry.getValue().minChunkBytes());
        });
  }

  public void read(StateSource source) {
    for (long left = source.format() >= 9 ? source.number() : 0; left > 0; left--) {
      byDirectory.put(
          InodeCodec.directory(core.inodes, source.number()).id,
          new ErasurePolicy(ErasureScheme.parse(source.text()), source.number(), source.number()));
    }
  }
}
