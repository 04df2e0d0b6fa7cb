package io.leasefs.csi.rpc;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.rpc.spec.NodeGetCapabilitiesRequest;
import io.leasefs.csi.rpc.spec.NodeGetCapabilitiesResponse;
import io.leasefs.csi.rpc.spec.NodeGetInfoRequest;
import io.leasefs.csi.rpc.spec.NodeGetInfoResponse;
import io.leasefs.csi.rpc.spec.NodeGetVolumeStatsRequest;
import io.leasefs.csi.rpc.spec.NodeGetVolumeStatsResponse;
import io.leasefs.csi.rpc.spec.NodeGrpc;
import io.leasefs.csi.rpc.spec.NodePublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodePublishVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeStageVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeStageVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeUnpublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnpublishVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeUnstageVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnstageVolumeResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the kubelet's calls to the mounter. It has no state, so its process may end at any time.
 */
final class NodeService extends NodeGrpc.NodeImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(NodeService.class);

  private final String nodeId;
  private final Path mounter;

  NodeService(String nodeId, Path mounter) {
    this.nodeId = nodeId;
    this.mounter = mounter;
  }

  @Override
  public void nodeGetInfo(NodeGetInfoRequest request, StreamObserver<NodeGetInfoResponse> reply) {
    Replies.send(
        reply,
        () ->
            NodeGetInfoResponse.newBuilder()
                .setNodeId(nodeId)
                .setMaxVolumesPerNode(maxVolumes(request))
                .build());
  }

  @Override
  public void nodeGetCapabilities(
      NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodeGetCapabilities(request)));
  }

  @Override
  public void nodeStageVolume(
      NodeStageVolumeRequest request, StreamObserver<NodeStageVolumeResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodeStageVolume(request)));
  }

  @Override
  public void nodeUnstageVolume(
      NodeUnstageVolumeRequest request, StreamObserver<NodeUnstageVolumeResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodeUnstageVolume(request)));
  }

  @Override
  public void nodePublishVolume(
      NodePublishVolumeRequest request, StreamObserver<NodePublishVolumeResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodePublishVolume(request)));
  }

  @Override
  public void nodeUnpublishVolume(
      NodeUnpublishVolumeRequest request, StreamObserver<NodeUnpublishVolumeResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodeUnpublishVolume(request)));
  }

  @Override
  public void nodeGetVolumeStats(
      NodeGetVolumeStatsRequest request, StreamObserver<NodeGetVolumeStatsResponse> reply) {
    Replies.send(reply, () -> forward(stub -> stub.nodeGetVolumeStats(request)));
  }

  /** Returns 0, which means no limit, if the mounter is absent or too old to tell. */
  private long maxVolumes(NodeGetInfoRequest request) {
    try {
      return forward(stub -> awaitingStart(stub).nodeGetInfo(request)).getMaxVolumesPerNode();
    } catch (StatusRuntimeException | LeaseFsException unknown) {
      LOG.warn("reporting no volume limit error={}", unknown.getMessage());
      return 0;
    }
  }

  /** The kubelet asks only once, so a mounter that is starting gets half of the call's time. */
  private static NodeGrpc.NodeBlockingStub awaitingStart(NodeGrpc.NodeBlockingStub stub) {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null
        ? stub
        : stub.withWaitForReady()
            .withDeadlineAfter(
                deadline.timeRemaining(TimeUnit.MILLISECONDS) / 2, TimeUnit.MILLISECONDS);
  }

  /** The call inherits the kubelet's deadline. A new channel finds a restarted mounter at once. */
  private <T> T forward(Function<NodeGrpc.NodeBlockingStub, T> call) {
    ManagedChannel channel = UnixSockets.connect(mounter);
    try {
      return call.apply(NodeGrpc.newBlockingStub(channel));
    } catch (StatusRuntimeException failure) {
      if (failure.getCause() instanceof IOException) {
        throw new LeaseFsException(
            ErrorCode.UNREACHABLE,
            mounter + ": the mounter does not answer",
            "check its pod on " + nodeId,
            failure);
      }
      throw failure;
    } finally {
      channel.shutdownNow();
    }
  }
}
