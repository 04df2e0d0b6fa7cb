package io.leasefs.common.rpc.table;

import io.leasefs.common.api.AdminApi;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.SpaceServiceGrpc;

/** Both ends of {@link AdminApi#countSpace}; see {@link MethodTable}. */
public final class SpaceRpcs {
  public static final MethodTable<AdminApi> TABLE =
      new MethodTable<>(SpaceServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  static final MethodTable.Rpc<CountSpaceRequest, CountSpaceResponse> COUNT =
      TABLE.add(SpaceServiceGrpc.getCountSpaceMethod(), Access.CLIENTS, AdminApi::countSpace);

  private SpaceRpcs() {}
}
