package io.leasefs.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Compares the directories above a source with those above its standby. Rounds do not copy them,
 * but they decide who can reach the files.
 */
final class Ancestors {
  private static final int GROUP_SEARCH = 0010;
  private static final int OTHER_SEARCH = 0001;
  private static final int PRIVATE_MODE = 0700;
  private static final int DEFAULT_MODE = 0755;

  /**
   * Who may use a directory. An empty name stands for the administrators.
   *
   * @param acl only its access entries
   */
  record Access(String owner, String group, int mode, Acl acl) {
    static final Access PRIVATE = new Access("", "", PRIVATE_MODE, Acl.NONE);

    static Access of(FileStatus directory) {
      return new Access(
          directory.owner(),
          directory.group(),
          directory.mode(),
          directory.acl().withDefaults(List.of()));
    }

    /** Without an ACL of its own, this leaves the directory's, and sets its mask. */
    CompletableFuture<Void> giveTo(Site site, FilePath directory) {
      List<PathChange> changes = new ArrayList<>();
      changes.add(new PathChange.SetOwner(Optional.of(owner), Optional.of(group)));
      if (!acl.isEmpty()) {
        changes.add(new PathChange.SetAcl(Optional.of(acl.access()), Optional.empty()));
      }
      changes.add(setMode(mode));
      return site.apply(directory, changes.toArray(PathChange[]::new));
    }

    private Access withMode(int bits) {
      return new Access(owner, group, bits, acl.withMode(bits));
    }

    /** For a new directory, which may have inherited entries that must go. */
    private Access replacingAclOf(FileStatus directory) {
      return directory.acl().access().isEmpty()
          ? this
          : new Access(owner, group, mode, acl.withAccess(acl.accessOr(mode)));
    }

    private boolean keepsUsersOut() {
      return !admitsAll(OTHER_SEARCH) || (!group.isEmpty() && !admitsAll(GROUP_SEARCH));
    }

    /** Whether this admits nobody whom the other keeps out. An owner can always change the mode. */
    private boolean isAsStrictAs(Access other) {
      boolean sameGroup = group.equals(other.group);
      if (!owner.isEmpty() && !owner.equals(other.owner)) {
        return false;
      }
      List<AclEntry> limit = other.acl.accessOr(other.mode);
      if (sameGroup && Acl.grantsNoMore(acl.accessOr(mode), limit, FileMode.EXECUTE)) {
        return true;
      }
      return (!has(GROUP_SEARCH) || (group.isEmpty() && acl.isEmpty()))
          && (!has(OTHER_SEARCH) || (sameGroup && other.admitsAll(OTHER_SEARCH)));
    }

    private boolean has(int bit) {
      return (mode & bit) != 0;
    }

    private boolean admitsAll(int bit) {
      return (acl.narrow(mode) & bit) != 0;
    }
  }

  private final Site source;
  private final Site standby;

  /** The source's ancestors that keep out users whom the standby's existing ones admit. */
  private final List<FileStatus> unmatched;

  /** The standby's ancestors that do not exist, from the top. */
  private final List<FilePath> missing;

  private Ancestors(
      Site source, List<FileStatus> ofSource, Site standby, List<FileStatus> ofStandby) {
    this.source = source;
    this.standby = standby;
    this.unmatched =
        ofSource.stream()
            .filter(one -> Access.of(one).keepsUsersOut())
            .filter(one ->
                ofStandby.stream().noneMatch(it -> Access.of(it).isAsStrictAs(Access.of(one))))
            .toList();
    this.missing = above(standby.directory()).stream().skip(ofStandby.size()).toList();
  }

  static CompletableFuture<Ancestors> compare(Site source, Site standby) {
    return existing(source)
        .thenCombine(
            existing(standby), (ours, theirs) -> new Ancestors(source, ours, standby, theirs));
  }

  /**
   * The widest mode, up to this directory's, with which the standby's root admits nobody whom the
   * source's parents keep out. It drops the rights of others, then the group's, then the owner's.
   */
  int modeOfRoot(FileStatus directory) {
    Access access = Access.of(directory);
    return IntStream.of(0, 07, 077)
        .map(dropped -> directory.mode() & ~dropped)
        .filter(mode ->
            unmatched.stream().allMatch(one -> access.withMode(mode).isAsStrictAs(Access.of(one))))
        .findFirst()
        .orElse(directory.mode() & ~0777);
  }

  /** Narrows the standby's root at once, because the round may take long or fail. */
  CompletableFuture<Void> narrowRoot() {
    if (unmatched.isEmpty()) {
      return Futures.done();
    }
    return standby
        .stat(standby.directory())
        .thenCompose(root -> {
          int mode = modeOfRoot(root);
          return mode == root.mode()
              ? Futures.done()
              : standby.apply(standby.directory(), setMode(mode));
        });
  }

  /**
   * Says why the standby's root cannot have the mode of the source's, if that is so. The text names
   * a path, so it is only for administrators.
   */
  CompletableFuture<Optional<String>> narrowing() {
    if (unmatched.isEmpty()) {
      return completedFuture(Optional.empty());
    }
    return source
        .stat(source.directory())
        .thenApply(root ->
            Optional.of(unmatched.getLast())
                .filter(_ -> modeOfRoot(root) != root.mode())
                .map(one ->
                    "%s, so it gets the mode %03o; %s"
                        .formatted(problem(one), modeOfRoot(root), advice(one))));
  }

  /** Fails unless {@link #createMissing} can make the standby as private as the source. */
  void check() {
    if (unmatched.size() > missing.size()) {
      throw LeaseFsException.invalid(problem(unmatched.getLast()), advice(unmatched.getLast()));
    }
  }

  /** Creates the standby's parents. One that stands for a private directory starts as private. */
  CompletableFuture<Void> createMissing() {
    CompletableFuture<Void> created = Futures.done();
    List<FileStatus> left = new ArrayList<>(unmatched);
    for (int i = 0; i < missing.size(); i++) {
      FilePath parent = missing.get(i);
      int room = missing.size() - i;
      // A copy stays as far above the standby as its original is above the source, if it can.
      Optional<Access> access =
          !left.isEmpty() && (left.size() >= room || height(left.getFirst()) >= room)
              ? Optional.of(withoutSharedWrites(left.removeFirst()))
              : Optional.empty();
      created = created.thenCompose(_ -> create(parent, access));
    }
    return created;
  }

  private CompletableFuture<Void> create(FilePath parent, Optional<Access> access) {
    int mode = access.isPresent() ? PRIVATE_MODE : DEFAULT_MODE;
    return standby
        .change((master, id) -> master.mkdir(id, parent, true, mode))
        .thenCompose(created ->
            access
                .map(it -> it.replacingAclOf(created).giveTo(standby, parent))
                .orElseGet(Futures::done));
  }

  private static Access withoutSharedWrites(FileStatus original) {
    return Access.of(original).withMode(original.mode() & DEFAULT_MODE);
  }

  private int height(FileStatus ancestor) {
    return source.directory().names().size() - ancestor.path().names().size();
  }

  private String problem(FileStatus ancestor) {
    return "%s: its parents admit users whom %s keeps out of %s"
        .formatted(standby, ancestor.path(), source);
  }

  private String advice(FileStatus ancestor) {
    Acl acl = Access.of(ancestor).acl();
    return "give a directory above %s the owner %s, the group %s and the %s"
        .formatted(
            standby,
            FileStatus.displayName(ancestor.owner()),
            FileStatus.displayName(ancestor.group()),
            acl.isEmpty() ? "mode " + Integer.toOctalString(ancestor.mode()) : "ACL " + acl);
  }

  /** The site's ancestors from the root, as far as they exist. */
  private static CompletableFuture<List<FileStatus>> existing(Site site) {
    List<FileStatus> found = new ArrayList<>();
    CompletableFuture<Void> asked =
        Futures.forEach(above(site.directory()), path -> site.stat(path).thenAccept(found::add));
    return Futures.ignoreErrors(asked, ErrorCode.NOT_FOUND).thenApply(_ -> found);
  }

  private static PathChange setMode(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }

  private static List<FilePath> above(FilePath directory) {
    List<FilePath> all = new ArrayList<>();
    for (FilePath at = directory; !at.isRoot(); at = at.parent()) {
      all.add(at.parent());
    }
    return all.reversed();
  }
}
