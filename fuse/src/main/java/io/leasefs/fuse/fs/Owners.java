package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.fuse.kernel.LocalAccounts;
import io.leasefs.fuse.kernel.Operations;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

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

  Owners(LeaseFs fs, Optional<Identity> identity) {
    this.fs = fs;
    this.mayAssign = identity.isEmpty() || identity.get().role() == Role.ADMIN;
    int uid = LocalAccounts.USERS.ownId();
    Map<String, Integer> fixedUsers = new LinkedHashMap<>();
    identity.ifPresent(me -> fixedUsers.put(me.name(), uid));
    fixedUsers.put("", mayAssign ? uid : ROOT);
    this.users = new AccountMap(LocalAccounts.USERS, fixedUsers);
    this.groups =
        new AccountMap(
            LocalAccounts.GROUPS, Map.of("", mayAssign ? LocalAccounts.GROUPS.ownId() : ROOT));
  }

  /** Changes the owner and group where they differ from the given ones. */
  FileStatus change(FileStatus current, OptionalInt uid, OptionalInt gid) {
    String owner = differing(users, current.owner(), uid);
    String group = differing(groups, current.group(), gid);
    return owner == null && group == null
        ? current
        : fs.setOwner(FilePath.ofId(current.id()).text(), owner, group);
  }

  /**
   * Gives a new entry to its creator, if this mount may. As on Linux, it keeps the group of a
   * directory that has the setgid bit.
   */
  FileStatus assign(FileStatus created, Operations.Caller caller, boolean setgid) {
    OptionalInt gid = setgid ? OptionalInt.empty() : OptionalInt.of(caller.gid());
    try {
      return mayAssign ? change(created, OptionalInt.of(caller.uid()), gid) : created;
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_FOUND) {
        return created; // It was created, and another client has removed it already.
      }
      throw failure;
    }
  }

  private static @Nullable String differing(AccountMap map, String current, OptionalInt wanted) {
    return wanted.isEmpty() || map.idOf(current) == wanted.getAsInt()
        ? null
        : map.nameOf(wanted.getAsInt());
  }
}
