package io.leasefs.master.log;

import static io.leasefs.common.rpc.codec.ProtoCodec.each;

import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.CachingCodec;
import io.leasefs.common.rpc.codec.IdentityCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.security.Identity;
import io.leasefs.proto.v1.OperationProto;
import java.util.Optional;

/** Encodes the operations on the cluster, its servers and their sessions. */
final class ClusterOperationCodec {
  private ClusterOperationCodec() {}

  static OperationProto.FoundCluster toProto(Operation.FoundCluster o) {
    return OperationProto.FoundCluster.newBuilder()
        .setClusterId(o.clusterId())
        .setFeatureLevel(o.level().number())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.FoundCluster from) {
    return new Operation.FoundCluster(
        from.getClusterId(), from.getWallMillis(), new FeatureLevel(from.getFeatureLevel()));
  }

  static OperationProto.RaiseGeneration toProto(Operation.RaiseGeneration o) {
    return OperationProto.RaiseGeneration.newBuilder()
        .setGeneration(o.generation())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.RaiseGeneration from) {
    return new Operation.RaiseGeneration(from.getGeneration(), from.getWallMillis());
  }

  static OperationProto.RegisterServer toProto(Operation.RegisterServer o) {
    return OperationProto.RegisterServer.newBuilder()
        .setServer(o.server().name())
        .setEndpoints(ProtoCodec.toProto(o.endpoints()))
        .setRack(o.rack())
        .setIncarnation(o.incarnation())
        .setNonce(o.nonce())
        .setLineage(ProtoCodec.toProto(o.lineage()))
        .setBootId(o.bootId())
        .setTtlNanos(o.ttlNanos())
        .addAllDisks(each(o.disks(), DiskId::text))
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.RegisterServer from) {
    return new Operation.RegisterServer(
        new ServerId(from.getServer()),
        ProtoCodec.toModel(from.getEndpoints()),
        from.getRack(),
        from.getIncarnation(),
        from.getNonce(),
        ProtoCodec.toModel(from.getLineage()),
        from.getBootId(),
        from.getTtlNanos(),
        each(from.getDisksList(), DiskId::new),
        from.getWallMillis());
  }

  static OperationProto.RecordStop toProto(Operation.RecordStop o) {
    return OperationProto.RecordStop.newBuilder()
        .setServer(o.server().name())
        .setIncarnation(o.incarnation())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.RecordStop from) {
    return new Operation.RecordStop(
        new ServerId(from.getServer()), from.getIncarnation(), from.getWallMillis());
  }

  static OperationProto.RecordRebalance toProto(Operation.RecordRebalance o) {
    return OperationProto.RecordRebalance.newBuilder()
        .setTerm(o.term())
        .setThresholdPercent(o.running().map(Rebalance.Settings::thresholdPercent).orElse(0))
        .setBytesPerSecond(o.running().map(Rebalance.Settings::bytesPerSecond).orElse(0L))
        .build();
  }

  static Operation toModel(OperationProto.RecordRebalance from) {
    return new Operation.RecordRebalance(
        from.getTerm(),
        from.getBytesPerSecond() == 0
            ? Optional.empty()
            : Optional.of(
                new Rebalance.Settings(from.getThresholdPercent(), from.getBytesPerSecond())));
  }

  static OperationProto.DrainServer toProto(Operation.DrainServer o) {
    return OperationProto.DrainServer.newBuilder()
        .setServer(o.server().name())
        .setUndo(o.undo())
        .build();
  }

  static Operation toModel(OperationProto.DrainServer from) {
    return new Operation.DrainServer(new ServerId(from.getServer()), from.getUndo());
  }

  static OperationProto.SetMaintenance toProto(Operation.SetMaintenance o) {
    return OperationProto.SetMaintenance.newBuilder()
        .addAllServers(each(o.servers(), ServerId::name))
        .setWallMillis(o.wallMillis())
        .setDurationMillis(o.durationMillis())
        .build();
  }

  static Operation toModel(OperationProto.SetMaintenance from) {
    return new Operation.SetMaintenance(
        each(from.getServersList(), ServerId::new), from.getWallMillis(), from.getDurationMillis());
  }

  static OperationProto.RemoveServer toProto(Operation.RemoveServer o) {
    return OperationProto.RemoveServer.newBuilder().setServer(o.server().name()).build();
  }

  static Operation toModel(OperationProto.RemoveServer from) {
    return new Operation.RemoveServer(new ServerId(from.getServer()));
  }

  static OperationProto.EndSessions toProto(Operation.EndSessions o) {
    return OperationProto.EndSessions.newBuilder()
        .setTerm(o.term())
        .addAllSessions(each(o.sessions(), SessionId::value))
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.EndSessions from) {
    return new Operation.EndSessions(
        from.getTerm(), each(from.getSessionsList(), SessionId::new), from.getWallMillis());
  }

  static OperationProto.ForgetClients toProto(Operation.ForgetClients o) {
    return OperationProto.ForgetClients.newBuilder()
        .setTerm(o.term())
        .setEndedThrough(o.endedThrough())
        .build();
  }

  static Operation toModel(OperationProto.ForgetClients from) {
    return new Operation.ForgetClients(from.getTerm(), from.getEndedThrough());
  }

  static OperationProto.SetRevoked toProto(Operation.SetRevoked o) {
    return OperationProto.SetRevoked.newBuilder()
        .setName(o.name())
        .setRevoked(o.revoked())
        .setWallMillis(o.wallMillis())
        .build();
  }

  static Operation toModel(OperationProto.SetRevoked from) {
    return new Operation.SetRevoked(from.getName(), from.getRevoked(), from.getWallMillis());
  }

  static OperationProto.Builder createdBy(OperationProto.Builder to, Optional<Identity> creator) {
    creator.ifPresent(identity -> to.setSessionCreator(IdentityCodec.toProto(identity)));
    return to;
  }

  static OperationProto.OpenCacheSession toProto(Operation.OpenCacheSession o) {
    return OperationProto.OpenCacheSession.newBuilder()
        .setTerm(o.term())
        .setClient(ProtoCodec.toProto(o.client()))
        .setName(o.name())
        .setTtlNanos(o.ttlNanos())
        .build();
  }

  static Operation toModel(
      OperationProto.OpenCacheSession from, Optional<Identity> creator, boolean delegates) {
    return new Operation.OpenCacheSession(
        from.getTerm(),
        ProtoCodec.toModel(from.getClient()),
        from.getName(),
        from.getTtlNanos(),
        creator,
        delegates);
  }

  static OperationProto.EndCacheSessions toProto(Operation.EndCacheSessions o) {
    return OperationProto.EndCacheSessions.newBuilder()
        .addAllSessions(o.sessions().stream().map(SessionId::value).toList())
        .build();
  }

  static Operation toModel(OperationProto.EndCacheSessions from, boolean expiresOpenings) {
    return new Operation.EndCacheSessions(
        from.getSessionsList().stream().map(SessionId::new).toList(), expiresOpenings);
  }

  static OperationProto.SetAllowance toProto(Operation.SetAllowance o) {
    var to =
        OperationProto.SetAllowance.newBuilder()
            .setSession(o.session().value())
            .setDirectory(o.directory().text());
    o.atLeast().ifPresent(amount -> to.setAtLeast(CachingCodec.toProto(amount)));
    return to.build();
  }

  static Operation toModel(OperationProto.SetAllowance from) {
    return new Operation.SetAllowance(
        new SessionId(from.getSession()),
        new FilePath(from.getDirectory()),
        ProtoCodec.optional(from.hasAtLeast(), from.getAtLeast(), CachingCodec::toModel));
  }

  static OperationProto.EndExpiredOpenings toProto(Operation.EndExpiredOpenings o) {
    return OperationProto.EndExpiredOpenings.newBuilder()
        .addAllFiles(o.files().stream().map(FileId::value).toList())
        .build();
  }

  static Operation toModel(OperationProto.EndExpiredOpenings from) {
    return new Operation.EndExpiredOpenings(from.getFilesList().stream().map(FileId::new).toList());
  }
}
