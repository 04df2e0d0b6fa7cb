package io.leasefs.common.rpc.table;

import io.leasefs.common.api.Activity;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.rpc.codec.ActivityCodec;
import io.leasefs.proto.v1.ActivityServiceGrpc;
import io.leasefs.proto.v1.GetActivityRequest;

/** Both ends of {@link AdminApi#activity}; see {@link MethodTable}. */
public final class ActivityRpcs {
  public static final MethodTable<AdminApi> TABLE =
      new MethodTable<>(ActivityServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  static final MethodTable.Rpc<GetActivityRequest, Activity.Sample> GET =
      TABLE.add(
          ActivityServiceGrpc.getGetActivityMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.activity(ActivityCodec.toModel(request)),
          ActivityCodec::toProto,
          ActivityCodec::toModel);

  private ActivityRpcs() {}
}
