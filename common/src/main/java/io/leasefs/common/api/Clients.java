package io.leasefs.common.api;

import io.leasefs.proto.v1.ClientStatusProto;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.HoldingKindProto;
import io.leasefs.proto.v1.HoldingProto;

/** The limits and derived figures of the messages in {@code clients.proto}. */
@Internal
public final class Clients {
  /** A client announces itself once it is this old, so that a short command never does. */
  public static final long FIRST_ANNOUNCEMENT_NANOS = 2_000_000_000L;

  /** The most written files, delegations, locks and held files that are named for one client. */
  public static final int MAX_HOLDINGS = 500;

  /** The most holders that are named for one file. */
  public static final int MAX_HOLDERS = 100;

  private Clients() {}

  public static ClientKey key(ClientStatusProto status) {
    return new ClientKey(status.getClient());
  }

  /** The number of holdings that would be named without {@link #MAX_HOLDINGS}. */
  public static int holdingCount(ClientStatusProto status) {
    return status.getOpenFiles()
        + status.getLocks()
        + status.getDelegations()
        + status.getHeldFiles();
  }

  public static HoldingProto holding(HoldingKindProto kind, String name) {
    return HoldingProto.newBuilder().setKind(kind).setName(name).build();
  }

  /** Begins a request that evicts this client. */
  public static EvictClientRequest.Builder eviction(ClientKey client) {
    return EvictClientRequest.newBuilder().setClient(client.toString());
  }
}
