package io.leasefs.common.rpc.table;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FilePath;
import io.leasefs.proto.v1.ClientsServiceGrpc;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.FileHoldersRequest;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.GetClientRequest;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;

/** Both ends of the methods of {@link AdminApi} about clients; see {@link MethodTable}. */
public final class ClientsRpcs {
  public static final MethodTable<AdminApi> TABLE =
      new MethodTable<>(ClientsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  static final MethodTable.Rpc<ListClientsRequest, ListClientsResponse> LIST =
      TABLE.add(ClientsServiceGrpc.getListClientsMethod(), Access.CLIENTS, AdminApi::listClients);

  static final MethodTable.Rpc<GetClientRequest, GetClientResponse> GET =
      TABLE.add(
          ClientsServiceGrpc.getGetClientMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.getClient(new ClientKey(request.getClient())));

  static final MethodTable.Rpc<FileHoldersRequest, FileHoldersResponse> FILE_HOLDERS =
      TABLE.add(
          ClientsServiceGrpc.getFileHoldersMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.fileHolders(new FilePath(request.getPath())));

  static final MethodTable.Rpc<EvictClientRequest, EvictClientResponse> EVICT =
      TABLE.add(
          ClientsServiceGrpc.getEvictClientMethod(),
          Access.ADMINS.withAudit(),
          AdminApi::evictClient);

  private ClientsRpcs() {}
}
