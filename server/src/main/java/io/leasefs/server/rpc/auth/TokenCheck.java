package io.leasefs.server.rpc.auth;

import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.FrameHeaderProto;
import io.leasefs.proto.v1.InspectRequest;
import io.leasefs.proto.v1.ProbeRequest;
import io.leasefs.proto.v1.ReadRequestProto;
import io.leasefs.proto.v1.StoreChunksRequest;
import io.leasefs.proto.v1.SyncRequest;
import io.leasefs.server.security.TokenVerifier;
import java.util.List;
import java.util.function.Consumer;

/**
 * Checks the access token in each request to a chunkserver. Requests without such a field are
 * refused to users, except for probes.
 */
public final class TokenCheck implements Consumer<Object> {
  private final TokenVerifier verifier;

  public TokenCheck(TokenVerifier verifier) {
    this.verifier = verifier;
  }

  /** Throws as {@link TokenVerifier#verify} does. */
  @Override
  public void accept(Object request) {
    Identity caller = Caller.current().orElseThrow(() -> denied("the caller is not authenticated"));
    if (caller.role() == Role.CHUNKSERVER) {
      return; // Peers hold the signing keys, so a token would prove nothing.
    }
    if (request instanceof FrameHeaderProto frame) {
      verify(
          caller,
          frame.getAccessToken(),
          new Request(Access.WRITE, new ChunkHandle(frame.getChunk()), frame.getSession()));
    } else if (request instanceof ReadRequestProto read) {
      verify(
          caller,
          read.getAccessToken(),
          Request.forRead(new ChunkHandle(read.getChunk()), read.getLengthBytes()));
    } else if (request instanceof SyncRequest sync) {
      if (sync.getForPeer() && !caller.isSuperuser()) {
        throw denied("only a server may sync for a peer"); // That compares the checksum.
      }
      verify(
          caller,
          sync.getAccessToken(),
          new Request(Access.STATUS, new ChunkHandle(sync.getChunk())));
    } else if (request instanceof InspectRequest inspect) {
      verify(
          caller,
          inspect.getAccessToken(),
          new Request(Access.READ, new ChunkHandle(inspect.getChunk())));
    } else if (request instanceof StoreChunksRequest store) {
      verifier.verify(
          caller.name(),
          store.getAccessToken(),
          ProtoCodec.each(
              store.getChunksList(),
              chunk -> new Request(Access.STORE, new ChunkHandle(chunk.getSpec().getHandle()))));
    } else if (!(request instanceof ProbeRequest) && !caller.isSuperuser()) {
      throw denied("no access token allows a " + request.getClass().getSimpleName());
    }
  }

  private void verify(Identity caller, String token, Request needed) {
    verifier.verify(caller.name(), token, List.of(needed));
  }

  private static LeaseFsException denied(String message) {
    return new LeaseFsException(ErrorCode.PERMISSION, message);
  }
}
