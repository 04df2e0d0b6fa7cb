package io.leasefs.common.rpc.table;

import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.proto.v1.GetStatisticsRequest;
import io.leasefs.proto.v1.GetStatisticsResponse;
import io.leasefs.proto.v1.StatisticsServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Both ends of the call for the counters of a chunkserver; see {@link MethodTable}. */
public record StatisticsRpcs(RemoteCalls calls) {
  public static final MethodTable<Supplier<GetStatisticsResponse>> TABLE =
      new MethodTable<>(StatisticsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  private static final MethodTable.Rpc<GetStatisticsRequest, GetStatisticsResponse> GET =
      TABLE.add(
          StatisticsServiceGrpc.getGetStatisticsMethod(),
          Access.ADMINS,
          (counters, request) -> CompletableFuture.completedFuture(counters.get()));

  /** The bytes that the server has moved since it started, including message headers. */
  public CompletableFuture<GetStatisticsResponse> statistics() {
    return GET.call(calls, GetStatisticsRequest.getDefaultInstance());
  }
}
