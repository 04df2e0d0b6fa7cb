package io.leasefs.csi.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.leasefs.csi.rpc.spec.InfoRequest;
import io.leasefs.csi.rpc.spec.NodeGetInfoRequest;
import io.leasefs.csi.rpc.spec.NodeGrpc;
import io.leasefs.csi.rpc.spec.NodeStageVolumeRequest;
import io.leasefs.csi.rpc.spec.RegistrationGrpc;
import io.leasefs.csi.rpc.spec.RegistrationStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DriverSocketTest {
  @TempDir Path home;

  @Test
  void kubeletLearnsTheEndpointAndMayRefuseIt() throws Exception {
    CompletableFuture<String> refusal = new CompletableFuture<>();
    ManagedChannel channel = UnixSockets.connect(home.resolve("csi.leasefs.io-reg.sock"));
    try (var _ = DriverSocket.registration(home, Path.of("/host/csi.sock"), refusal::complete)) {
      var plugin = RegistrationGrpc.newBlockingStub(channel);
      assertThat(plugin.getInfo(InfoRequest.getDefaultInstance()).getEndpoint())
          .isEqualTo("/host/csi.sock");
      plugin.notifyRegistrationStatus(RegistrationStatus.newBuilder().setError("no").build());
      assertThat(refusal.get(1, TimeUnit.MINUTES)).isEqualTo("no");
    } finally {
      channel.shutdownNow();
    }
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void nodeReportsAMissingMounter() throws IOException {
    Path socket = home.resolve("node");
    ManagedChannel channel = UnixSockets.connect(socket);
    try (var _ = node(socket)) {
      var node = NodeGrpc.newBlockingStub(channel);
      assertThat(node.nodeGetInfo(NodeGetInfoRequest.getDefaultInstance()).getNodeId())
          .isEqualTo("n1");
      assertThatThrownBy(() -> node.nodeStageVolume(NodeStageVolumeRequest.getDefaultInstance()))
          .hasMessageContainingAll("UNAVAILABLE", "the mounter does not answer");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void mounterThatCannotTellItsLimitHasNone() throws IOException {
    Server old = UnixSockets.listen(home.resolve("mounter"), new NodeGrpc.NodeImplBase() {});
    ManagedChannel channel = UnixSockets.connect(home.resolve("node"));
    try (var _ = node(home.resolve("node"))) {
      var node = NodeGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
      assertThat(node.nodeGetInfo(NodeGetInfoRequest.getDefaultInstance()).getMaxVolumesPerNode())
          .isZero();
    } finally {
      channel.shutdownNow();
      old.shutdownNow();
    }
  }

  @Test
  void neitherALiveSocketNorAFileIsReplaced() throws IOException {
    Path file = Files.writeString(home.resolve("file"), "kept");
    assertThatThrownBy(() -> node(file)).hasMessageContaining("is not a socket");
    try (var _ = node(home.resolve("node"))) {
      assertThatThrownBy(() -> node(home.resolve("node"))).hasMessageContaining("another process");
    }
  }

  private DriverSocket node(Path socket) throws IOException {
    return DriverSocket.node(socket, "n1", home.resolve("mounter"));
  }
}
