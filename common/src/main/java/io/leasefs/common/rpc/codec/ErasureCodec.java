package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.proto.v1.DirectoryPolicyProto;
import io.leasefs.proto.v1.ErasurePoliciesResponse;
import io.leasefs.proto.v1.ErasurePolicyProto;
import io.leasefs.proto.v1.ErasureSchemeProto;
import io.leasefs.proto.v1.ErasureTotalsProto;
import io.leasefs.proto.v1.RebuildProto;
import io.leasefs.proto.v1.ReconstructionProto;
import io.leasefs.proto.v1.ReconstructionResponse;
import java.util.List;
import java.util.Optional;

/** Converts the messages of erasure coding, for RPCs and for the master's log. */
public final class ErasureCodec {
  private ErasureCodec() {}

  public static ErasureSchemeProto toProto(ErasureScheme value) {
    return ErasureSchemeProto.newBuilder().setData(value.data()).setParity(value.parity()).build();
  }

  public static ErasureScheme toModel(ErasureSchemeProto from) {
    return new ErasureScheme(from.getData(), from.getParity());
  }

  public static DirectoryPolicyProto toProto(FilePath directory, Optional<ErasurePolicy> policy) {
    var to = DirectoryPolicyProto.newBuilder().setDirectory(directory.text());
    policy.ifPresent(value ->
        to.getPolicyBuilder()
            .setScheme(toProto(value.scheme()))
            .setAfterMillis(value.afterMillis())
            .setMinChunkBytes(value.minChunkBytes()));
    return to.build();
  }

  public static Optional<ErasurePolicy> policy(DirectoryPolicyProto from) {
    return optional(from.hasPolicy(), from.getPolicy(), ErasureCodec::toModel);
  }

  private static ErasurePolicy toModel(ErasurePolicyProto from) {
    return new ErasurePolicy(
        toModel(from.getScheme()), from.getAfterMillis(), from.getMinChunkBytes());
  }

  public static ErasurePoliciesResponse toProto(List<Erasure.DirectoryPolicy> policies) {
    var to = ErasurePoliciesResponse.newBuilder();
    policies.forEach(one -> to.addPolicies(toProto(one.directory(), Optional.of(one.policy()))));
    return to.build();
  }

  public static List<Erasure.DirectoryPolicy> toModel(ErasurePoliciesResponse from) {
    return from.getPoliciesList().stream()
        .map(one ->
            new Erasure.DirectoryPolicy(new FilePath(one.getDirectory()), toModel(one.getPolicy())))
        .toList();
  }

  static ErasureTotalsProto toProto(Erasure.Totals value) {
    return ErasureTotalsProto.newBuilder()
        .setStripes(value.stripes())
        .setDegradedStripes(value.degradedStripes())
        .setConvertingStripes(value.convertingStripes())
        .setDataBytes(value.dataBytes())
        .setParityBytes(value.parityBytes())
        .setWaitingBytes(value.waitingBytes())
        .build();
  }

  static Erasure.Totals toModel(ErasureTotalsProto from) {
    return new Erasure.Totals(
        from.getStripes(),
        from.getDegradedStripes(),
        from.getConvertingStripes(),
        from.getDataBytes(),
        from.getParityBytes(),
        from.getWaitingBytes());
  }

  public static ReconstructionResponse toProto(Optional<Erasure.Reconstruction> value) {
    var to = ReconstructionResponse.newBuilder();
    value.ifPresent(found -> to.setReconstruction(toProto(found)));
    return to.build();
  }

  public static Optional<Erasure.Reconstruction> toModel(ReconstructionResponse from) {
    return optional(from.hasReconstruction(), from.getReconstruction(), ErasureCodec::toModel);
  }

  static ReconstructionProto toProto(Erasure.Reconstruction value) {
    var to =
        ReconstructionProto.newBuilder()
            .setScheme(toProto(value.scheme()))
            .setIndex(value.index())
            .setSeal(ProtoCodec.toProto(value.seal()));
    for (Erasure.Source source : value.sources()) {
      to.addSourcesBuilder()
          .setIndex(source.index())
          .setChunk(source.chunk().value())
          .setVersion(source.version())
          .setSeal(ProtoCodec.toProto(source.seal()))
          .setServer(source.server().name())
          .setAddress(ProtoCodec.toProto(source.address()));
    }
    return to.build();
  }

  static Erasure.Reconstruction toModel(ReconstructionProto from) {
    return new Erasure.Reconstruction(
        toModel(from.getScheme()),
        from.getIndex(),
        ProtoCodec.toModel(from.getSeal()),
        from.getSourcesList().stream().map(ErasureCodec::toModel).toList());
  }

  private static Erasure.Source toModel(ReconstructionProto.Source from) {
    return new Erasure.Source(
        from.getIndex(),
        new ChunkHandle(from.getChunk()),
        from.getVersion(),
        ProtoCodec.toModel(from.getSeal()),
        new ServerId(from.getServer()),
        ProtoCodec.toModel(from.getAddress()));
  }

  static RebuildProto toProto(Erasure.Rebuild value) {
    return RebuildProto.newBuilder()
        .setFrom(toProto(value.from()))
        .setEncodes(value.encodes())
        .setFirstSerial(value.firstSerial())
        .setForgottenBelow(value.forgottenBelow())
        .build();
  }

  static Erasure.Rebuild toModel(RebuildProto from) {
    return new Erasure.Rebuild(
        toModel(from.getFrom()),
        from.getEncodes(),
        from.getFirstSerial(),
        from.getForgottenBelow());
  }
}
