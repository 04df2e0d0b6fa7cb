package io.leasefs.common.rpc.table;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.api.Eviction;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.ClientsCodec;
import io.leasefs.common.rpc.codec.EvictionCodec;
import io.leasefs.proto.v1.ClientsServiceGrpc;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.FileHoldersRequest;
import io.leasefs.proto.v1.GetClientRequest;
import io.leasefs.proto.v1.ListClientsRequest;

/** Both ends of the methods of {@link AdminApi} about clients; see {@link MethodTable}. */
public final class ClientsRpcs {
  public static final MethodTable<AdminApi> TABLE =
      new MethodTable<>(ClientsServiceGrpc.SERVICE_NAME, /* cancelsAbandoned= */ true);

  static final MethodTable.Rpc<ListClientsRequest, Clients.Page> LIST =
      TABLE.add(
          ClientsServiceGrpc.getListClientsMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.listClients(ClientsCodec.toModel(request)),
          ClientsCodec::toProto,
          ClientsCodec::toModel);

  static final MethodTable.Rpc<GetClientRequest, Clients.Details> GET =
      TABLE.add(
          ClientsServiceGrpc.getGetClientMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.getClient(new ClientKey(request.getClient())),
          ClientsCodec::toProto,
          ClientsCodec::toModel);

  static final MethodTable.Rpc<FileHoldersRequest, Clients.Holders> FILE_HOLDERS =
      TABLE.add(
          ClientsServiceGrpc.getFileHoldersMethod(),
          Access.CLIENTS,
          (admin, request) -> admin.fileHolders(new FilePath(request.getPath())),
          ClientsCodec::toProto,
          ClientsCodec::toModel);

  static final MethodTable.Rpc<EvictClientRequest, Eviction> EVICT =
      TABLE.add(
          ClientsServiceGrpc.getEvictClientMethod(),
          Access.ADMINS.withAudit(),
          (admin, request) -> admin.evictClient(EvictionCodec.toModel(request)),
          EvictionCodec::toProto,
          EvictionCodec::toModel);

  private ClientsRpcs() {}
}
