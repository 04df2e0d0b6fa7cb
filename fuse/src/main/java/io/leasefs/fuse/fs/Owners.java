package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.fuse.kernel.LocalAccounts;
import io.leasefs.fuse.kernel.Operations;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides which local user and group own a file. The mount's identity appears as the {@link
 * LocalOwner}. So do the administrators, unless that identity is an ordinary user.
 */
final class Owners {
  static final int SETGID = FileMode.SETGID;
  private static final int ROOT = 0;

  final AccountMap users;
  final AccountMap groups;

  /** Whether the mount acts as an administrator. */
  final boolean mayAssign;

  /** See {@link LocalOwner#seesAcls}. */
  final boolean seesAcls;

  private final LeaseFs fs;
  private final String ownName;

  Owners(LeaseFs fs, Optional<Identity> identity, LocalOwner local) {
    this.fs = fs;
    this.mayAssign = identity.isEmpty() || identity.get().role() == Role.ADMIN;
    this.seesAcls = local.seesAcls();
    this.ownName = identity.map(Identity::name).orElse("");
    int uid = local.uid().orElse(LocalAccounts.USERS.ownId());
    Map<String, Integer> fixedUsers = new LinkedHashMap<>();
    identity.ifPresent(me -> fixedUsers.put(me.name(), uid));
    fixedUsers.put("", mayAssign ? uid : ROOT);
    this.users = new AccountMap(LocalAccounts.USERS, fixedUsers);
    int gid = local.gid().orElse(mayAssign ? LocalAccounts.GROUPS.ownId() : ROOT);
    this.groups = new AccountMap(LocalAccounts.GROUPS, Map.of("", gid));
  }

  /** Returns the change of the owner and group, or empty if they are the given ones already. */
  Optional<PathChange.SetOwner> changeOf(FileStatus current, OptionalInt uid, OptionalInt gid) {
    return changeOf(current.owner(), current.group(), uid, gid);
  }

  private Optional<PathChange.SetOwner> changeOf(
      String owner, String group, OptionalInt uid, OptionalInt gid) {
    var change =
        new PathChange.SetOwner(differing(users, owner, uid), differing(groups, group, gid));
    return change.owner().isEmpty() && change.group().isEmpty()
        ? Optional.empty()
        : Optional.of(change);
  }

  /**
   * Returns the entry with its creator as the owner, if this mount may assign one. As on Linux, it
   * keeps the group of a directory that has the setgid bit.
   */
  NewEntry owned(NewEntry entry, FileStatus directory, Operations.Caller caller) {
    return entry.with(assignment(directory, caller));
  }

  /** The change that {@link #owned} adds to an entry. */
  Optional<PathChange.SetOwner> assignment(FileStatus directory, Operations.Caller caller) {
    return assignment(ownName, directory.group(), caller, directory);
  }

  /**
   * Does nothing to an entry that was created as {@link #owned} intended. It was not if the masters
   * have no atomic groups, or if another client changed the directory's group at the same time.
   */
  FileStatus correct(FileStatus created, Operations.Caller caller, FileStatus directory) {
    // Another client may have removed it already.
    return assignment(created.owner(), created.group(), caller, directory)
        .map(change -> List.of(change.at(FilePath.ofId(created.id()))))
        .flatMap(change -> Tolerated.get(() -> fs.apply(change).orElseThrow(), ErrorCode.NOT_FOUND))
        .orElse(created);
  }

  private Optional<PathChange.SetOwner> assignment(
      String owner, String group, Operations.Caller caller, FileStatus directory) {
    boolean setgid = (directory.mode() & SETGID) != 0;
    OptionalInt gid = setgid ? OptionalInt.empty() : OptionalInt.of(caller.gid());
    return mayAssign ? changeOf(owner, group, OptionalInt.of(caller.uid()), gid) : Optional.empty();
  }

  private static Optional<String> differing(AccountMap map, String current, OptionalInt wanted) {
    return wanted.isEmpty() || map.idOf(current) == wanted.getAsInt()
        ? Optional.empty()
        : Optional.of(map.nameOf(wanted.getAsInt()));
  }
}
