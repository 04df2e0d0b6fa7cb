package io.leasefs.common.rpc.table;

import io.leasefs.common.api.StatisticsApi;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.proto.v1.GetStatisticsRequest;
import io.leasefs.proto.v1.GetStatisticsResponse;
import io.leasefs.proto.v1.StatisticsServiceGrpc;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Both ends of {@link StatisticsApi}; see {@link MethodTable}. */
public record StatisticsRpcs(RemoteCalls calls) implements StatisticsApi {
  public static final MethodTable<StatisticsApi> TABLE =
      new MethodTable<>(StatisticsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ false);

  private static final MethodTable.Rpc<GetStatisticsRequest, Statistics> GET =
      TABLE.add(
          StatisticsServiceGrpc.getGetStatisticsMethod(),
          Access.ADMINS,
          (api, request) -> api.statistics(),
          statistics ->
              GetStatisticsResponse.newBuilder()
                  .setWrittenBytes(statistics.writtenBytes())
                  .setReadBytes(statistics.readBytes())
                  .setCopiedBytes(statistics.copiedBytes())
                  .addAllFileSystems(statistics.fileSystems())
                  .build(),
          response ->
              new Statistics(
                  response.getWrittenBytes(),
                  response.getReadBytes(),
                  response.getCopiedBytes(),
                  Set.copyOf(response.getFileSystemsList())));

  @Override
  public CompletableFuture<Statistics> statistics() {
    return GET.call(calls, GetStatisticsRequest.getDefaultInstance());
  }
}
