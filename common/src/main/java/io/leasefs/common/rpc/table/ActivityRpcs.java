package io.leasefs.common.rpc.table;

import io.leasefs.common.api.AdminApi;
import io.leasefs.proto.v1.ActivityServiceGrpc;
import io.leasefs.proto.v1.GetActivityRequest;
import io.leasefs.proto.v1.GetActivityResponse;

/** Both ends of {@link AdminApi#activity}; see {@link MethodTable}. */
public final class ActivityRpcs {
  public static final MethodTable<AdminApi> TABLE =
      new MethodTable<>(ActivityServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  static final MethodTable.Rpc<GetActivityRequest, GetActivityResponse> GET =
      TABLE.add(ActivityServiceGrpc.getGetActivityMethod(), Access.CLIENTS, AdminApi::activity);

  private ActivityRpcs() {}
}
