package io.leasefs.cli.transfer;

import static io.leasefs.cli.transfer.EntryAttributes.GROUP_AND_OTHERS;
import static io.leasefs.cli.transfer.EntryAttributes.PERMISSIONS;
import static io.leasefs.cli.transfer.EntryAttributes.SET_ID;
import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.cli.command.Umask;
import io.leasefs.cli.transfer.EntryAttributes.Owner;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which attributes a copy gets, and reports those of its source that it does not get.
 * Thread-safe; blocks.
 */
record AttributePolicy<S, T>(FileTree<S> from, FileTree<T> to, Kept kept, Omissions omissions) {
  /** What copies keep besides their sources' permissions. */
  enum Kept {
    NOTHING_ELSE,
    XATTRS,
    /** The copy of an entry without an ACL has none, even under a default ACL. */
    ABSENCE_OF_ACL,
    /** Also if a copy is then more open than the umask, or than what it replaces. */
    EVERYTHING
  }

  private static final String USE_ARCHIVE = "; -a keeps ";

  /** Fails for an entry whose copy would be of another kind. */
  void checkKind(TreeEntry<S> source) {
    source.checkSupported();
    SpecialFile special = source.special();
    if (special == null || isWithinCluster()) {
      return;
    }
    if (kept != Kept.EVERYTHING) {
      throw invalid(source.path() + ": is " + source.kind().noun, "copy it with -a");
    }
    // Any user can make one in the cluster, and a local one would open this machine's disks.
    if (to instanceof LocalTree && special.device() != 0) {
      throw invalid(source.path() + ": is a device, which a download never creates", "exclude it");
    }
  }

  /** Returns the source with the attributes of a new copy, which may replace another entry. */
  TreeEntry<S> forNew(TreeEntry<S> source, T target, @Nullable TreeEntry<T> replaced)
      throws IOException {
    Owner fresh = to.ownerOfNew(target);
    EntryAttributes copy;
    if (kept == Kept.EVERYTHING) {
      copy = archived(source, fresh);
    } else if (replaced == null || replaced.isLink() || source.isLink()) {
      copy = plain(source);
    } else {
      EntryAttributes old = successorOf(replaced, fresh);
      copy = limited(source, old).withOwner(old.owner());
    }
    report(source, copy, copy.owner() == null ? fresh : copy.knownOwner(), copy.xattrsOrNone());
    return source.with(copy);
  }

  /** Returns the source with the attributes of a copy that exists, and whose content stays. */
  TreeEntry<S> forExisting(TreeEntry<S> source, TreeEntry<T> existing) {
    EntryAttributes present = existing.attributes();
    EntryAttributes copy;
    if (kept == Kept.EVERYTHING) {
      copy = archived(source, present.knownOwner());
    } else if (source.isLink()) {
      copy = plain(source);
    } else {
      copy = limited(source, present);
      int stays = present.mode() & (FileMode.STICKY | (source.mode() & SET_ID));
      copy = copy.withPermissions(copy.mode() | stays, copy.acl());
    }
    EntryAttributes result = copy.appliedTo(existing);
    report(source, result, result.knownOwner(), result.xattrsOrNone());
    return source.with(copy);
  }

  /** Returns the file that a stream replaces, if any, with the attributes of the new one. */
  @Nullable TreeEntry<T> forStream(T target) throws IOException {
    TreeEntry<T> replaced = to.replaced(target).filter(old -> !old.isLink()).orElse(null);
    if (replaced == null) {
      return null;
    }
    EntryAttributes old = successorOf(replaced, to.ownerOfNew(target));
    return replaced.with(old.withPermissions(old.mode() & PERMISSIONS, old.acl()));
  }

  /** The owner and the widest permissions that a file may get in place of another. */
  private EntryAttributes successorOf(TreeEntry<T> replaced, Owner fresh) {
    EntryAttributes old = replaced.attributes();
    Owner owner = assignable(old.knownOwner(), fresh);
    return (owner.group().equals(old.knownOwner().group()) ? old : forAnyGroup(old))
        .withOwner(owner);
  }

  private boolean isWithinCluster() {
    return from instanceof ClusterTree && to instanceof ClusterTree;
  }

  /** A program must not run with the rights of whoever has copied it. */
  private EntryAttributes plain(TreeEntry<S> source) {
    Acl acl = isWithinCluster() ? source.acl() : Acl.NONE;
    int mode = isWithinCluster() ? source.mode() : source.acl().narrow(source.mode());
    mode &= source.isDirectory() ? ~0 : ~SET_ID;
    boolean inherits = acl.isEmpty() && kept != Kept.ABSENCE_OF_ACL;
    return new EntryAttributes(
        inherits || !acl.access().isEmpty() ? mode : mode & ~Umask.ofProcess(),
        acl,
        null,
        kept == Kept.XATTRS ? xattrs(source) : null,
        inherits);
  }

  /** The permissions of the source, as far as they give no group or other user more than before. */
  private EntryAttributes limited(TreeEntry<S> source, EntryAttributes old) {
    EntryAttributes copy = plain(source);
    int own = copy.mode() & ~GROUP_AND_OTHERS;
    int before = own | (old.mode() & GROUP_AND_OTHERS);
    if (source.acl().equals(old.acl()) && ((source.mode() ^ old.mode()) & PERMISSIONS) == 0) {
      return copy.withPermissions(before, old.acl());
    }
    if (copy.inherits()) {
      int mode = copy.mode() & before;
      return copy.withPermissions(mode, old.acl().withMode(mode));
    }
    int wanted = own | (source.mode() & GROUP_AND_OTHERS);
    List<AclEntry> given = source.acl().accessOr(wanted);
    List<AclEntry> had = old.acl().accessOr(old.mode());
    Acl defaults = Acl.NONE.withDefaults(narrower(source.acl().defaults(), old.acl().defaults()));
    if (Acl.grantsNoMore(given, had, FileMode.ALL)) {
      return copy.withPermissions(wanted, defaults.withAccess(source.acl().access()));
    }
    if (Acl.grantsNoMore(had, given, FileMode.ALL)) {
      return copy.withPermissions(before, defaults.withAccess(old.acl().access()).withMode(before));
    }
    int both = source.acl().narrow(wanted) & old.acl().narrow(old.mode()) & GROUP_AND_OTHERS;
    return copy.withPermissions(own | both, defaults);
  }

  private static List<AclEntry> narrower(List<AclEntry> given, List<AclEntry> had) {
    return had.isEmpty() || (!given.isEmpty() && Acl.grantsNoMore(given, had, FileMode.ALL))
        ? given
        : had;
  }

  /** The permissions that give nobody more than these did, whatever the owning group is. */
  private static EntryAttributes forAnyGroup(EntryAttributes old) {
    int mode = old.acl().narrow(old.mode());
    int everyone = mode & (mode >> 3) & FileMode.ALL;
    return old.withPermissions((mode & ~GROUP_AND_OTHERS) | everyone << 3 | everyone, Acl.NONE);
  }

  private EntryAttributes archived(TreeEntry<S> source, Owner otherwise) {
    Owner wanted = source.attributes().knownOwner();
    Owner owner = assignable(wanted, otherwise);
    boolean knowsAll =
        Stream.concat(source.acl().access().stream(), source.acl().defaults().stream())
            .allMatch(entry -> !entry.kind().isNamed() || to.knows(entry.kind(), entry.name()));
    int mode = knowsAll ? source.mode() : source.acl().narrow(source.mode());
    if (!source.isDirectory()) {
      mode &= wanted.user().equals(owner.user()) ? ~0 : ~FileMode.SETUID;
      mode &= wanted.group().equals(owner.group()) ? ~0 : ~FileMode.SETGID;
    }
    return EntryAttributes.exactly(
        mode,
        knowsAll ? source.acl() : Acl.NONE,
        to.caller().privileged() || !owner.equals(otherwise) ? owner : null,
        source.isLink() ? null : xattrs(source));
  }

  private Xattrs xattrs(TreeEntry<S> source) {
    Xattrs all = source.attributes().xattrsOrNone();
    return all.filter(name -> !Xattrs.isPrivileged(name) || to.caller().privileged());
  }

  /** As much of an ownership as the caller may give to an entry that otherwise has another. */
  private Owner assignable(Owner wanted, Owner otherwise) {
    FileTree.Caller caller = to.caller();
    boolean user = caller.privileged() && to.knows(AclEntry.Kind.USER, wanted.user());
    boolean group =
        (caller.privileged() || caller.groups().contains(wanted.group()))
            && to.knows(AclEntry.Kind.GROUP, wanted.group());
    return new Owner((user ? wanted : otherwise).user(), (group ? wanted : otherwise).group());
  }

  private void report(TreeEntry<S> source, EntryAttributes copy, Owner owner, Xattrs xattrs) {
    Owner wanted = source.attributes().knownOwner();
    if (losesOwner(source, owner)) {
      String names = wanted.user() + (wanted.group().isEmpty() ? "" : ":" + wanted.group());
      omitPrivileged(Omissions.Kind.OWNER, source, "its owner " + names + " is not copied", "it");
    }
    Xattrs all = source.attributes().xattrsOrNone();
    if (!all.isEmpty() && !all.equals(xattrs)) {
      omitPrivileged(
          Omissions.Kind.XATTRS, source, "its extended attributes are not all copied", "them");
    }
    if (source.isLink()) {
      return;
    }
    if ((source.mode() & SET_ID & ~copy.mode()) != 0) {
      omitPrivileged(Omissions.Kind.SET_ID, source, "its setuid or setgid bit is not copied", "it");
    }
    String mode = FileMode.format(copy.mode());
    if (!source.acl().isEmpty() && !source.acl().equals(copy.acl())) {
      String what = "its ACL is not copied, and the copy's mode is limited to " + mode;
      if (kept == Kept.EVERYTHING) {
        omissions.fail(Omissions.Kind.ACL, source.path(), what + ", because a name is unknown");
      } else {
        omissions.warn(Omissions.Kind.ACL, source.path(), what + USE_ARCHIVE + "it");
      }
    } else if ((source.mode() & PERMISSIONS & ~copy.mode() & ~Umask.ofProcess()) != 0) {
      omissions.warn(
          Omissions.Kind.PERMISSIONS,
          source.path(),
          "the copy keeps the narrower permissions " + mode + "; -a replaces them");
    }
  }

  /** The caller's own entries become the caller's on the other side, whatever the names are. */
  private boolean losesOwner(TreeEntry<S> source, Owner copy) {
    Owner owner = source.attributes().knownOwner();
    boolean groupMatters =
        kept == Kept.EVERYTHING || ((source.mode() ^ (source.mode() >> 3)) & FileMode.ALL) != 0;
    return (differs(owner.user(), copy.user()) && !owner.user().equals(from.caller().user()))
        || (groupMatters
            && differs(owner.group(), copy.group())
            && !owner.group().equals(from.caller().group()));
  }

  private static boolean differs(String name, String ofCopy) {
    return !name.isEmpty() && !name.equals(ofCopy);
  }

  /** Fails a copy that was asked to keep everything. A plain one only warns. */
  private void omitPrivileged(Omissions.Kind kind, TreeEntry<S> source, String what, String it) {
    boolean privileged = to.caller().privileged();
    if (kept != Kept.EVERYTHING) {
      String condition = privileged ? "" : " if you may set " + it;
      omissions.warn(kind, source.path(), what + USE_ARCHIVE + it + condition);
    } else {
      String why = privileged ? "" : ", because that needs root or an administrator";
      omissions.fail(kind, source.path(), what + why);
    }
  }
}
