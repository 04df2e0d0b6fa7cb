package io.leasefs.csi.rpc;

import static io.leasefs.csi.rpc.Replies.answer;

import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.rpc.spec.NodeGetInfoRequest;
import io.leasefs.csi.rpc.spec.NodeGetInfoResponse;
import io.leasefs.csi.rpc.spec.NodeGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards the kubelet's calls to the mounter. It has no state, so its process may end at any time.
 */
final class NodeService implements BindableService {
  private static final Logger LOG = LoggerFactory.getLogger(NodeService.class);

  private final String nodeId;
  private final Path mounter;

  NodeService(String nodeId, Path mounter) {
    this.nodeId = nodeId;
    this.mounter = mounter;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return Replies.service(
        NodeGrpc.getServiceDescriptor(),
        answer(NodeGrpc.getNodeGetInfoMethod(), this::info),
        forwarded(NodeGrpc.getNodeGetCapabilitiesMethod()),
        forwarded(NodeGrpc.getNodeStageVolumeMethod()),
        forwarded(NodeGrpc.getNodeUnstageVolumeMethod()),
        forwarded(NodeGrpc.getNodePublishVolumeMethod()),
        forwarded(NodeGrpc.getNodeUnpublishVolumeMethod()),
        forwarded(NodeGrpc.getNodeGetVolumeStatsMethod()));
  }

  private <Q, R> ServerMethodDefinition<Q, R> forwarded(MethodDescriptor<Q, R> method) {
    return answer(method, request -> forward(method, CallOptions.DEFAULT, request));
  }

  private NodeGetInfoResponse info(NodeGetInfoRequest request) {
    return NodeGetInfoResponse.newBuilder()
        .setNodeId(nodeId)
        .setMaxVolumesPerNode(maxVolumes(request))
        .build();
  }

  /** Returns 0, which means no limit, if the mounter is absent or too old to tell. */
  private long maxVolumes(NodeGetInfoRequest request) {
    try {
      return forward(NodeGrpc.getNodeGetInfoMethod(), awaitingStart(), request)
          .getMaxVolumesPerNode();
    } catch (StatusRuntimeException | LeaseFsException unknown) {
      LOG.warn("reporting no volume limit error={}", unknown.getMessage());
      return 0;
    }
  }

  /** The kubelet asks only once, so a mounter that is starting gets half of the call's time. */
  private static CallOptions awaitingStart() {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null
        ? CallOptions.DEFAULT
        : CallOptions.DEFAULT
            .withWaitForReady()
            .withDeadlineAfter(
                deadline.timeRemaining(TimeUnit.MILLISECONDS) / 2, TimeUnit.MILLISECONDS);
  }

  /** The call inherits the kubelet's deadline. A new channel finds a restarted mounter at once. */
  private <Q, R> R forward(MethodDescriptor<Q, R> method, CallOptions options, Q request) {
    ManagedChannel channel = UnixSockets.connect(mounter);
    try {
      return ClientCalls.blockingUnaryCall(channel, method, options, request);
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
