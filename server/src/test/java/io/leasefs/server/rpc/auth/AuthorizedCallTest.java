package io.leasefs.server.rpc.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.leasefs.common.rpc.codec.Envelope;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.FileStatusProto;
import io.leasefs.proto.v1.MasterServiceGrpc;
import io.leasefs.proto.v1.MkdirRequest;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuthorizedCallTest {
  private final AccessControl access = new AccessControl(1);
  private final List<String> seen = new ArrayList<>();
  private final List<AuditEvent> audited = new ArrayList<>();

  private ServerCall.Listener<MkdirRequest> start(long expiresMillis) {
    access.auditTo(audited::add);
    var transport =
        new ServerCall<MkdirRequest, FileStatusProto>() {
          @Override
          public void request(int count) {}

          @Override
          public void sendHeaders(Metadata headers) {}

          @Override
          public void sendMessage(FileStatusProto message) {}

          @Override
          public void close(Status status, Metadata trailers) {
            seen.add(StatusMapper.resultName(status, trailers));
          }

          @Override
          public boolean isCancelled() {
            return false;
          }

          @Override
          public MethodDescriptor<MkdirRequest, FileStatusProto> getMethodDescriptor() {
            return MasterServiceGrpc.getMkdirMethod();
          }
        };
    var peer =
        new AccessInterceptor.Peer(new Identity("etl", Role.USER), expiresMillis, Optional.empty());
    return new AuthorizedCall<>(transport, peer, access)
        .start(
            (call, headers) ->
                new ServerCall.Listener<>() {
                  @Override
                  public void onMessage(MkdirRequest request) {
                    seen.add("message from " + Caller.current().orElseThrow());
                  }

                  @Override
                  public void onCancel() {
                    seen.add("cancelled");
                  }
                },
            new Metadata());
  }

  @Test
  void nobodyIsAdmittedBeforeTheRevokedNamesAreKnown() {
    start(Long.MAX_VALUE).onMessage(MkdirRequest.getDefaultInstance());
    assertThat(seen).containsExactly("STARTING");
  }

  @Test
  void connectionDoesNotOutliveItsCertificate() {
    access.setRevoked(List.of());
    start(0).onMessage(MkdirRequest.getDefaultInstance());
    assertThat(seen).containsExactly("UNREACHABLE");
    assertThat(audited.get(0).reason()).contains("has expired");
  }

  @Test
  void revocationStopsMessagesAndCancelsTheHandler() {
    access.setRevoked(List.of());
    var listener = start(Long.MAX_VALUE);
    listener.onMessage(MkdirRequest.getDefaultInstance());
    assertThat(Caller.current()).isEmpty();
    access.setRevoked(List.of("etl"));
    listener.onMessage(MkdirRequest.getDefaultInstance());
    listener.onComplete();
    assertThat(seen).containsExactly("message from user etl", "PERMISSION", "cancelled");
  }

  @Test
  @SuppressWarnings("unchecked") // The dropped message never reaches the typed handler.
  void thePayloadOfADroppedMessageIsReleased() {
    access.setRevoked(List.of());
    var listener = (ServerCall.Listener<Object>) (ServerCall.Listener<?>) start(Long.MAX_VALUE);
    access.setRevoked(List.of("etl"));
    var message =
        new Envelope<>(MkdirRequest.getDefaultInstance(), PayloadPool.SHARED.take(10_000));
    int lent = PayloadPool.buffersInUse();
    listener.onMessage(message);
    assertThat(PayloadPool.buffersInUse()).isEqualTo(lent - (message.payload().isDirect() ? 1 : 0));
  }

  @Test
  void abandonedChangeIsAuditedAndNoLongerCounts() {
    access.setRevoked(List.of());
    var listener = start(Long.MAX_VALUE);
    listener.onMessage(MkdirRequest.newBuilder().setPath("/a").build());
    start(Long.MAX_VALUE);
    listener.onCancel();
    start(Long.MAX_VALUE);
    assertThat(audited).extracting(AuditEvent::result).containsExactly("BUSY", "CANCELLED");
    assertThat(audited.get(1).request().get("path")).isEqualTo("/a");
  }
}
