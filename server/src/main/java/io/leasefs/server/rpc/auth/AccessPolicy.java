package io.leasefs.server.rpc.auth;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.rpc.codec.Methods;
import io.leasefs.common.rpc.table.Access;
import io.leasefs.common.rpc.table.AdminRpcs;
import io.leasefs.common.rpc.table.ChunkRpcs;
import io.leasefs.common.rpc.table.ClusterRpcs;
import io.leasefs.common.rpc.table.DiagnosticsRpcs;
import io.leasefs.common.rpc.table.IdentityRpcs;
import io.leasefs.common.rpc.table.LockRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.table.MastersRpcs;
import io.leasefs.common.rpc.table.MirrorRpcs;
import io.leasefs.common.rpc.table.SnapshotRpcs;
import io.leasefs.common.rpc.table.StatisticsRpcs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.BatchServiceGrpc;
import io.leasefs.proto.v1.ChunkServiceGrpc;
import io.leasefs.proto.v1.ClusterServiceGrpc;
import io.leasefs.proto.v1.DirectCallServiceGrpc;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Applies the {@link Access} of each RPC in secure mode. Nobody may call one that has none. */
public final class AccessPolicy {
  private static final Map<String, Access> RULES = new HashMap<>();

  static {
    Stream.of(
            MasterRpcs.TABLE,
            LockRpcs.TABLE,
            MirrorRpcs.TABLE,
            SnapshotRpcs.TABLE,
            AdminRpcs.TABLE,
            MastersRpcs.TABLE,
            IdentityRpcs.TABLE,
            ClusterRpcs.TABLE,
            StatisticsRpcs.TABLE,
            AdminRpcs.ACTIVITY_TABLE,
            AdminRpcs.SPACE_TABLE,
            AdminRpcs.CLIENTS_TABLE,
            DiagnosticsRpcs.TABLE,
            ChunkRpcs.TABLE)
        .forEach(table -> RULES.putAll(table.access()));

    // Streams and transport negotiation have no table entry.
    allow(ClusterServiceGrpc.getHeartbeatMethod(), Access.CHUNKSERVERS);
    allow(ChunkServiceGrpc.getReadMethod(), Access.EVERYONE); // Chunkservers read to repair blocks.
    allow(ChunkServiceGrpc.getMutateMethod(), Access.CLIENTS);
    allow(ChunkServiceGrpc.getPeerMethod(), Access.CHUNKSERVERS);
    allow(ChunkServiceGrpc.getCopyMethod(), Access.CHUNKSERVERS);
    allow(DirectReadServiceGrpc.getOfferMethod(), Access.EVERYONE);
    allow(DirectReadServiceGrpc.getOfferDataMethod(), Access.EVERYONE);
    allow(DirectCallServiceGrpc.getOfferCallsMethod(), Access.CLIENTS);
    // Each call in a batch is also checked by its own rule.
    allow(BatchServiceGrpc.getCallsMethod(), Access.CLIENTS);
    allow(HealthGrpc.getCheckMethod(), Access.EVERYONE);
    allow(HealthGrpc.getWatchMethod(), Access.EVERYONE);
    allow(ServerReflectionGrpc.getServerReflectionInfoMethod(), Access.CLIENTS);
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

  private static Access rule(MethodDescriptor<?, ?> method) {
    return RULES.getOrDefault(method.getFullMethodName(), Access.NOBODY);
  }

  private static void allow(MethodDescriptor<?, ?> method, Access access) {
    RULES.put(method.getFullMethodName(), access);
  }
}
