package io.leasefs.common.rpc.table;

import com.google.common.collect.Sets;
import io.leasefs.common.security.Role;
import java.util.Set;

/**
 * The roles that may call an RPC in secure mode. File permissions, ownership and access tokens are
 * checked afterwards, by the services.
 *
 * @param audited whether the audit log records all calls, and not only refused ones
 */
public record Access(Set<Role> roles, boolean audited) {
  public static final Access NOBODY = new Access(Set.of(), false);
  public static final Access EVERYONE = of(Role.USER, Role.values());

  /** Includes masters, which act for their web console. */
  public static final Access CLIENTS = of(Role.USER, Role.ADMIN, Role.MASTER);

  public static final Access ADMINS = of(Role.ADMIN, Role.MASTER);
  public static final Access MASTERS = of(Role.MASTER);
  public static final Access CHUNKSERVERS = of(Role.CHUNKSERVER);
  public static final Access ADMINS_AND_SERVERS = of(Role.ADMIN, Role.MASTER, Role.CHUNKSERVER);

  public Access withAudit() {
    return new Access(roles, true);
  }

  private static Access of(Role first, Role... rest) {
    return new Access(Sets.immutableEnumSet(first, rest), false);
  }
}
