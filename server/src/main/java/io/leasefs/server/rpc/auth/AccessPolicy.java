package io.leasefs.server.rpc.auth;

import io.grpc.MethodDescriptor;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Which roles may call each RPC in secure mode. Nobody may call one that is not listed here. File
 * permissions, ownership and access tokens are checked afterwards, by the services.
 */
public final class AccessPolicy {
  private static final Set<Role> EVERYONE = EnumSet.allOf(Role.class);
  // A master acts for its web console.
  private static final Set<Role> CLIENTS = EnumSet.of(Role.USER, Role.ADMIN, Role.MASTER);
  private static final Set<Role> ADMINS = EnumSet.of(Role.ADMIN, Role.MASTER);
  private static final Set<Role> CHUNKSERVERS = EnumSet.of(Role.CHUNKSERVER);

  private record Rule(Set<Role> roles, boolean audited) {}

  private static final Rule DENY = new Rule(Set.of(), false);
  private static final Map<String, Rule> RULES = new HashMap<>();

  static {
    service("leasefs.v1.MasterService")
        .allow(CLIENTS, "Greet", "Renew", "Stat", "List", "Usage", "Trash", "ListTrash")
        .allow(CLIENTS, "Layout", "ChunkLayout", "LocateWrite", "AddChunk", "ReserveChunks")
        .allow(
            CLIENTS, "GetChunkToken", "GetOpening", "IsFileClosed", "ReportSilent", "ReportDamaged")
        .allow(CLIENTS, "OpenCacheSession", "RenewCacheSession", "CloseCacheSession", "CacheLookup")
        .allowAndAudit(CLIENTS, "Create", "OpenForWrite", "OpenExclusive", "Close", "RecoverLease")
        .allowAndAudit(CLIENTS, "WriteFiles", "Truncate", "Concat", "SetAttributes")
        .allowAndAudit(CLIENTS, "Mkdir", "Rename", "Move", "Delete", "Restore", "EmptyTrash")
        .allow(CLIENTS, "CheckAccess", "GetQuota")
        .allowAndAudit(CLIENTS, "SetOwner")
        .allowAndAudit(ADMINS, "SetQuota");
    service("leasefs.v1.LockService")
        .allow(CLIENTS, "OpenLockSession", "RenewLockSession", "CloseLockSession")
        .allow(CLIENTS, "AcquireLock", "ReleaseLock", "GetLock", "ListLocks")
        .allowAndAudit(CLIENTS, "RevokeLock");
    service("leasefs.v1.AdminService")
        .allow(CLIENTS, "Status", "Nodes")
        .allow(ADMINS, "Leases", "Chunk", "Why", "Events", "Check", "Quarantined", "CacheHolders")
        .allowAndAudit(ADMINS, "Drain", "RemoveNode", "Rebalance", "MoveLease")
        .allowAndAudit(ADMINS, "RaiseGeneration", "DeleteQuarantined");
    service("leasefs.v1.MastersService")
        .allow(CLIENTS, "ListMasters")
        .allow(ADMINS, "ReadBackup")
        .allowAndAudit(ADMINS, "AddMaster", "RemoveMaster", "TransferLeader", "CreateBackup");
    service("leasefs.v1.IdentityService")
        .allow(EVERYONE, "WhoAmI")
        .allow(EnumSet.of(Role.ADMIN, Role.MASTER, Role.CHUNKSERVER), "ListRevoked")
        .allowAndAudit(ADMINS, "SetRevoked");
    service("leasefs.v1.ClusterService")
        .allowAndAudit(CHUNKSERVERS, "Register")
        .allow(CHUNKSERVERS, "Heartbeat");
    service("leasefs.v1.ChunkService")
        .allow(EVERYONE, "Read") // Chunkservers read to repair blocks.
        .allow(CLIENTS, "Mutate", "Sync", "StoreChunks", "Inspect")
        .allow(CHUNKSERVERS, "Peer", "Copy")
        .allow(ADMINS, "ServerEvents")
        .allowAndAudit(ADMINS, "Fault");
    service("leasefs.v1.DirectReadService").allow(CLIENTS, "Offer").allow(EVERYONE, "OfferData");
    // Each call in a batch is also checked by its own rule.
    service("leasefs.v1.BatchService").allow(CLIENTS, "Calls");
    service("grpc.health.v1.Health").allow(EVERYONE, "Check", "Watch");
    service("grpc.reflection.v1.ServerReflection").allow(CLIENTS, "ServerReflectionInfo");
  }

  private AccessPolicy() {}

  /** Fails with PERMISSION unless the caller's role may call the method. */
  public static void check(Identity caller, MethodDescriptor<?, ?> method) {
    Set<Role> roles = rule(method).roles();
    if (!roles.contains(caller.role())) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          caller + " may not call " + Methods.name(method),
          roles.isEmpty() ? null : "use a certificate with the role " + roles.iterator().next());
    }
  }

  /** Whether the audit log records all calls of this method, and not only refused ones. */
  static boolean isAudited(MethodDescriptor<?, ?> method) {
    return rule(method).audited();
  }

  private static Rule rule(MethodDescriptor<?, ?> method) {
    return RULES.getOrDefault(method.getFullMethodName(), DENY);
  }

  private static ServiceRules service(String name) {
    return new ServiceRules(name);
  }

  private record ServiceRules(String name) {
    ServiceRules allow(Set<Role> roles, String... methods) {
      return add(new Rule(roles, false), methods);
    }

    ServiceRules allowAndAudit(Set<Role> roles, String... methods) {
      return add(new Rule(roles, true), methods);
    }

    private ServiceRules add(Rule rule, String[] methods) {
      for (String method : methods) {
        RULES.put(name + "/" + method, rule);
      }
      return this;
    }
  }
}
