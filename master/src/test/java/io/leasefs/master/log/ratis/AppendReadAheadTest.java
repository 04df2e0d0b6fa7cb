package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

class AppendReadAheadTest {
  @Test
  void appendsAreRequestedEightAtATime() {
    assertThat(requestsFor(17, RaftServerProtocolServiceGrpc.getAppendEntriesMethod()))
        .containsExactly(8, 8, 8);
  }

  @Test
  void piecesOfACheckpointAreRequestedOneByOne() {
    assertThat(requestsFor(3, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod()))
        .containsExactly(1, 1, 1);
  }

  /** What the transport is asked for when a handler asks for these messages one by one. */
  private static <Q, R> List<Integer> requestsFor(int messages, MethodDescriptor<Q, R> method) {
    RecordedCall<Q, R> transport = new RecordedCall<>(method);
    var _ =
        new AppendReadAhead()
            .interceptCall(
                transport,
                new Metadata(),
                (call, _) -> {
                  for (int i = 0; i < messages; i++) {
                    call.request(1);
                  }
                  return new ServerCall.Listener<>() {};
                });
    return transport.requests;
  }

  private static final class RecordedCall<Q, R> extends ServerCall<Q, R> {
    final List<Integer> requests = new ArrayList<>();
    private final MethodDescriptor<Q, R> method;

    RecordedCall(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    @Override
    public void request(int messages) {
      requests.add(messages);
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method;
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }
  }
}
