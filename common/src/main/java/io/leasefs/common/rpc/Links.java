package io.leasefs.common.rpc;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkStateProto;
import io.leasefs.proto.v1.LinkTargetProto;

/** Makes and reads the messages about connections between servers. */
public final class Links {
  private Links() {}

  public static LinkTargetProto master(String name, ServerAddress address) {
    return target(name, address).setMaster(true).build();
  }

  /** A master of which only the address is known. */
  public static LinkTargetProto masterAt(ServerAddress address) {
    return master(address.toString(), address);
  }

  public static LinkTargetProto chunkserver(ServerId name, ServerAddress address) {
    return target(name.name(), address).build();
  }

  private static LinkTargetProto.Builder target(String name, ServerAddress address) {
    return LinkTargetProto.newBuilder().setName(name).setAddress(ProtoCodec.toProto(address));
  }

  /** Fails with INVALID_ARGUMENT if the target has no valid address. */
  public static ServerAddress address(LinkTargetProto target) {
    return ProtoCodec.toModel(target.getAddress());
  }

  public static LinkResultProto result(
      LinkTargetProto target, LinkStateProto state, String detail) {
    return LinkResultProto.newBuilder().setTarget(target).setState(state).setDetail(detail).build();
  }

  public static boolean carriesCalls(LinkResultProto link) {
    return switch (link.getState()) {
      case LINK_STATE_OPEN, LINK_STATE_DIRECT_BLOCKED, LINK_STATE_DIRECT_NOT_OFFERED -> true;
      default -> false;
    };
  }
}
