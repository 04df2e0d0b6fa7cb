package io.leasefs.simulator.mirror;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.workload.TreeImage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks after each entry of a standby's log that nobody can learn more there than at the source.
 *
 * <p>A standby lags, so it may show a user what that user could learn from its last round, or from
 * a snapshot that the source has taken since. It must be the same fact: new bytes under an old
 * mode, or old bytes under a new one, are in neither.
 */
final class OpennessRules implements RoundRules.Observer {
  static final String OPEN = "MIRROR.open";

  /** The name of the working directory is the mirror's own, but its entries are checked. */
  private static final String STAGING = "/.leasefs-mirror-";

  private sealed interface Fact {}

  /** That the path exists, and its attributes. */
  private record Found(String path) implements Fact {}

  /** That its directory has this name. */
  private record Listed(String path) implements Fact {}

  /** These bytes, at any path. */
  private record Content(TreeImage.Bytes bytes) implements Fact {}

  /** The file at this path in a snapshot that is being sent. */
  private record NextVersion(String path) implements Fact {}

  /** A file that was open when its side became the standby, so that its bytes were not final. */
  private record LeftOpen(FileId file) implements Fact {}

  /** Who can reach an entry, see its name in a listing, and read it. */
  private record Access(StoredTree.Entry entry, Users finds, Users lists, Users reads) {}

  private final EventLoop loop;
  private final Users.Modes modes = new Users.Modes();
  private final Map<Fact, Users> allowed = new HashMap<>();

  /** The last whole version that each file of the standby has held. */
  private final Map<FileId, StoredTree.Entry> versions = new HashMap<>();

  OpennessRules(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public void snapshotTaken(StoredTree tree) {
    Map<String, Access> access = allow(tree);
    Map<FileId, Users> readers = readers(access);
    access.forEach(
        (path, one) -> allow(new NextVersion(path), readers.getOrDefault(idOf(one), Users.NONE)));
  }

  @Override
  public void completed(Epoch epoch) {
    allowed.clear();
    var _ = allow(epoch.original);
    allowOwn(epoch.copy);
  }

  @Override
  public void demoted(StoredTree tree) {
    allowOwn(tree);
  }

  @Override
  public void standbyApplied(MirroredDirectory side, StateView view) {
    loop.evaluated(OPEN);
    Map<String, Access> all = access(side.churned(view));
    Map<FileId, Users> readers = readers(all);
    all.forEach((path, one) -> check(side, path, one, readers.getOrDefault(idOf(one), Users.NONE)));
    if (view.exists(FilePath.PUT_ASIDE)
        && !modes.granted(view.stat(FilePath.PUT_ASIDE), FileMode.EXECUTE).isEmpty()) {
      loop.violated(OPEN, "users may open " + FilePath.PUT_ASIDE + " beside " + side);
    }
  }

  private void check(MirroredDirectory side, String path, Access access, Users byAnyName) {
    if (path.isEmpty() || (path.startsWith(STAGING) && path.lastIndexOf('/') == 0)) {
      return;
    }
    require(side, path, access.finds, new Found(path));
    require(side, path, access.lists, new Listed(path));
    if (access.entry.chunks().isEmpty()) {
      return;
    }
    Users exempt = allowedTo(new LeftOpen(idOf(access)));
    Users readers = access.reads.without(exempt);
    Optional<Content> known = access.entry.bytes().map(Content::new).filter(allowed::containsKey);
    StoredTree.Entry former = versions.get(idOf(access));
    // What a truncation leaves of a file may equal another file, which has other readers.
    // All names of the file must decide alike, because they share its entry in versions.
    boolean cutForOthers =
        known.isPresent()
            && former != null
            && isBeginningOf(access.entry, former)
            && !byAnyName.without(exempt).without(allowedTo(known.get())).isEmpty();
    if (known.isPresent() && !cutForOthers) {
      versions.put(idOf(access), access.entry);
      require(side, path, readers, known.get());
      return;
    }
    // The file is being changed in place, so it has parts of two versions.
    require(side, path, readers, new NextVersion(path));
    if (former != null) {
      require(side, path, readers, new Content(former.bytes().orElseThrow()));
    }
  }

  private static boolean isBeginningOf(StoredTree.Entry part, StoredTree.Entry whole) {
    List<ChunkHandle> first = part.handles();
    List<ChunkHandle> all = whole.handles();
    return part.status().lengthBytes() < whole.status().lengthBytes()
        && first.size() <= all.size()
        && first.equals(all.subList(0, first.size()));
  }

  private void require(MirroredDirectory side, String path, Users users, Fact fact) {
    Users others = users.without(allowedTo(fact));
    if (!others.isEmpty()) {
      loop.violated(
          OPEN,
          "at %s%s, %s learns %s, but could not at the source"
              .formatted(side, path, others.example(), fact));
    }
  }

  private Users allowedTo(Fact fact) {
    return allowed.getOrDefault(fact, Users.NONE);
  }

  private void allowOwn(StoredTree tree) {
    versions.clear();
    for (Access one : allow(tree).values()) {
      if (one.entry.status().openWriters() > 0
          || !one.entry.chunks().stream().allMatch(ChunkEntry::isShareable)) {
        allow(new LeftOpen(idOf(one)), one.reads);
      } else if (!one.entry.chunks().isEmpty()) {
        versions.put(idOf(one), one.entry);
      }
    }
  }

  private Map<String, Access> allow(StoredTree tree) {
    Map<String, Access> access = access(tree);
    access.forEach((path, one) -> {
      allow(new Found(path), one.finds);
      allow(new Listed(path), one.lists);
      one.entry.bytes().ifPresent(bytes -> allow(new Content(bytes), one.reads));
    });
    return access;
  }

  private void allow(Fact fact, Users users) {
    allowed.merge(fact, users, Users::or);
  }

  /** Who can read each file through any of its names. */
  private static Map<FileId, Users> readers(Map<String, Access> access) {
    Map<FileId, Users> readers = new HashMap<>();
    access.values().forEach(one -> readers.merge(idOf(one), one.reads, Users::or));
    return readers;
  }

  private Map<String, Access> access(StoredTree tree) {
    Map<String, Access> all = new LinkedHashMap<>();
    tree.entries()
        .forEach((path, entry) -> {
          Users finds = Users.ALL;
          Users lists = Users.ALL;
          Access parent = all.get(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
          if (parent != null) {
            FileStatus directory = parent.entry.status();
            finds = parent.finds.and(modes.granted(directory, FileMode.EXECUTE));
            lists = finds.and(parent.reads);
          }
          Users reads = finds.and(modes.granted(entry.status(), FileMode.READ));
          all.put(path, new Access(entry, finds, lists, reads));
        });
    return all;
  }

  private static FileId idOf(Access access) {
    return access.entry.status().id();
  }
}
