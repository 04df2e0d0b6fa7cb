package io.leasefs.common.rpc.codec;

import io.leasefs.common.api.ClientDescription;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Clients;
import io.leasefs.common.model.SessionId;
import io.leasefs.proto.v1.AnnounceRequest;
import io.leasefs.proto.v1.AnnounceResponse;
import io.leasefs.proto.v1.ClientDescriptionProto;
import io.leasefs.proto.v1.ClientStateProto;
import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.FileHolderProto;
import io.leasefs.proto.v1.FileHoldersResponse;
import io.leasefs.proto.v1.GetClientResponse;
import io.leasefs.proto.v1.HoldingKindProto;
import io.leasefs.proto.v1.HoldingProto;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.proto.v1.ListClientsResponse;
import java.util.Optional;

/** Translates the messages of {@link Clients}. */
public final class ClientsCodec {
  private static final EnumTable<Clients.State, ClientStateProto> STATE =
      new EnumTable<>(Clients.State.class, ClientStateProto.class, "CLIENT_STATE_");
  private static final EnumTable<Clients.Kind, HoldingKindProto> KIND =
      new EnumTable<>(Clients.Kind.class, HoldingKindProto.class, "HOLDING_KIND_");

  private ClientsCodec() {}

  public static ClientDescriptionProto toProto(ClientDescription description) {
    return ClientDescriptionProto.newBuilder()
        .setHost(description.host())
        .setPid(description.pid())
        .setUser(description.user())
        .setProgram(description.program())
        .setDetail(description.detail())
        .setRelease(description.release())
        .setAgeMillis(description.ageMillis())
        .build();
  }

  public static ClientDescription toModel(ClientDescriptionProto proto) {
    return new ClientDescription(
        proto.getHost(),
        proto.getPid(),
        proto.getUser(),
        proto.getProgram(),
        proto.getDetail(),
        proto.getRelease(),
        proto.getAgeMillis());
  }

  public static AnnounceRequest toProto(Clients.Announcement announcement) {
    return AnnounceRequest.newBuilder()
        .setClient(announcement.client().value())
        .setDescription(toProto(announcement.description()))
        .setClosing(announcement.closing())
        .build();
  }

  public static Clients.Announcement toModel(AnnounceRequest proto) {
    return new Clients.Announcement(
        new ClientKey(proto.getClient()), toModel(proto.getDescription()), proto.getClosing());
  }

  public static AnnounceResponse toProto(Clients.Announced answer) {
    AnnounceResponse.Builder proto =
        AnnounceResponse.newBuilder().setIntervalNanos(answer.intervalNanos());
    answer.masters().forEach(master -> proto.addMasters(ProtoCodec.toProto(master)));
    return proto.build();
  }

  public static Clients.Announced toModel(AnnounceResponse proto) {
    return new Clients.Announced(
        proto.getIntervalNanos(),
        proto.getMastersList().stream().map(ProtoCodec::toModel).toList());
  }

  public static ListClientsRequest toProto(Clients.Query query) {
    ListClientsRequest.Builder proto =
        ListClientsRequest.newBuilder().setPrefix(query.prefix()).setAll(query.all());
    query.from().ifPresent(key -> proto.setFrom(key.value()));
    return proto.build();
  }

  public static Clients.Query toModel(ListClientsRequest proto) {
    return new Clients.Query(
        proto.getPrefix(), proto.getAll(), key(proto.hasFrom(), proto.getFrom()));
  }

  public static ListClientsResponse toProto(Clients.Page page) {
    ListClientsResponse.Builder proto = ListClientsResponse.newBuilder();
    page.clients().forEach(status -> proto.addClients(toProto(status)));
    page.next().ifPresent(key -> proto.setNext(key.value()));
    return proto.build();
  }

  public static Clients.Page toModel(ListClientsResponse proto) {
    return new Clients.Page(
        proto.getClientsList().stream().map(ClientsCodec::toModel).toList(),
        key(proto.hasNext(), proto.getNext()));
  }

  public static GetClientResponse toProto(Clients.Details details) {
    GetClientResponse.Builder proto =
        GetClientResponse.newBuilder().setStatus(toProto(details.status()));
    details.holdings().forEach(holding -> proto.addHoldings(toProto(holding)));
    return proto.build();
  }

  public static Clients.Details toModel(GetClientResponse proto) {
    return new Clients.Details(
        toModel(proto.getStatus()),
        proto.getHoldingsList().stream().map(ClientsCodec::toModel).toList());
  }

  public static FileHoldersResponse toProto(Clients.Holders found) {
    FileHoldersResponse.Builder proto =
        FileHoldersResponse.newBuilder().setOmitted(found.omitted());
    for (Clients.Holder holder : found.holders()) {
      FileHolderProto.Builder one =
          proto
              .addHoldersBuilder()
              .setHeld(toProto(holder.held()))
              .setSession(holder.session().value());
      holder.client().ifPresent(client -> one.setClient(toProto(client)));
    }
    return proto.build();
  }

  public static Clients.Holders toModel(FileHoldersResponse proto) {
    return new Clients.Holders(
        proto.getHoldersList().stream().map(ClientsCodec::toModel).toList(), proto.getOmitted());
  }

  private static Clients.Holder toModel(FileHolderProto proto) {
    return new Clients.Holder(
        toModel(proto.getHeld()),
        new SessionId(proto.getSession()),
        proto.hasClient() ? Optional.of(toModel(proto.getClient())) : Optional.empty());
  }

  public static ClientStatusProto toProto(Clients.Status status) {
    return ClientStatusProto.newBuilder()
        .setClient(status.client().value())
        .setState(STATE.toProto(status.state()))
        .setDescription(toProto(status.description()))
        .setSessionName(status.sessionName())
        .setIdentity(status.identity())
        .setAddress(status.address())
        .setSilentMillis(status.silentMillis())
        .setOpenFiles(status.openFiles())
        .setLocks(status.locks())
        .setDelegations(status.delegations())
        .setCacheLeases(status.cacheLeases())
        .setHeldFiles(status.heldFiles())
        .build();
  }

  public static Clients.Status toModel(ClientStatusProto proto) {
    return new Clients.Status(
        new ClientKey(proto.getClient()),
        STATE.toModel(proto.getState()),
        toModel(proto.getDescription()),
        proto.getSessionName(),
        proto.getIdentity(),
        proto.getAddress(),
        proto.getSilentMillis(),
        proto.getOpenFiles(),
        proto.getLocks(),
        proto.getDelegations(),
        proto.getCacheLeases(),
        proto.getHeldFiles());
  }

  private static HoldingProto toProto(Clients.Holding holding) {
    return HoldingProto.newBuilder()
        .setKind(KIND.toProto(holding.kind()))
        .setName(holding.name())
        .build();
  }

  private static Clients.Holding toModel(HoldingProto proto) {
    return new Clients.Holding(KIND.toModel(proto.getKind()), proto.getName());
  }

  private static Optional<ClientKey> key(boolean present, long value) {
    return present ? Optional.of(new ClientKey(value)) : Optional.empty();
  }
}
