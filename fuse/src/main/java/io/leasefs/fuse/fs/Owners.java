package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileId;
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
 * Decides which local user and group own a file. The mount's identity appears as the user who
 * mounted it. So do the administrators, unless that identity is an ordinary user.
 */
final class Owners {
  private static final int ROOT = 0;

  final AccountMap users;
  final AccountMap groups;
  private final LeaseFs fs;
  private final boolean mayAssign;
  private final String ownName;

  Owners(LeaseFs fs, Optional<Identity> identity) {
    this.fs = fs;
    this.mayAssign = identity.isEmpty() || identity.get().role() == Role.ADMIN;
    this.ownName = identity.map(Identity::name).orElse("");
    int uid = LocalAccounts.USERS.ownId();
    Map<String, Integer> fixedUsers = new LinkedHashMap<>();
    identity.ifPresent(me -> fixedUsers.put(me.name(), uid));
    fixedUsers.put("", mayAssign ? uid : ROOT);
    this.users = new AccountMap(LocalAccounts.USERS, fixedUsers);
    this.groups =
        new AccountMap(
            LocalAccounts.GROUPS, Map.of("", mayAssign ? LocalAccounts.GROUPS.ownId() : ROOT));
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

  FileStatus apply(FileId file, PathChange.SetOwner change) {
    return fs.setOwner(
        FilePath.ofId(file).text(), change.owner().orElse(null), change.group().orElse(null));
  }

  /** The owner and group of a new entry. */
  record Names(String owner, String group) {}

  Names ofNewEntry(FileStatus directory, Operations.Caller caller, boolean setgid) {
    Optional<PathChange.SetOwner> change = assignment(ownName, directory.group(), caller, setgid);
    return new Names(
        change.flatMap(PathChange.SetOwner::owner).orElse(ownName),
        change.flatMap(PathChange.SetOwner::group).orElse(directory.group()));
  }

  /**
   * Creates an entry and gives it to its creator in one step. Returns empty, having changed
   * nothing, if the entry needs no other owner or the masters are too old.
   */
  Optional<FileStatus> tryCreateOwned(
      PathChange.At creation, FileStatus directory, Operations.Caller caller, boolean setgid) {
    return assignment(ownName, directory.group(), caller, setgid)
        .flatMap(owner -> fs.tryAtomically(List.of(creation, owner.at(creation.path()))))
        .map(List::getLast);
  }

  /**
   * Gives a new entry to its creator, if this mount may. As on Linux, it keeps the group of a
   * directory that has the setgid bit.
   */
  FileStatus assign(FileStatus created, Operations.Caller caller, boolean setgid) {
    // Another client may have removed it already.
    return assignment(created.owner(), created.group(), caller, setgid)
        .flatMap(change -> Tolerated.get(() -> apply(created.id(), change), ErrorCode.NOT_FOUND))
        .orElse(created);
  }

  private Optional<PathChange.SetOwner> assignment(
      String owner, String group, Operations.Caller caller, boolean setgid) {
    OptionalInt gid = setgid ? OptionalInt.empty() : OptionalInt.of(caller.gid());
    return mayAssign ? changeOf(owner, group, OptionalInt.of(caller.uid()), gid) : Optional.empty();
  }

  private static Optional<String> differing(AccountMap map, String current, OptionalInt wanted) {
    return wanted.isEmpty() || map.idOf(current) == wanted.getAsInt()
        ? Optional.empty()
        : Optional.of(map.nameOf(wanted.getAsInt()));
  }
}
