package io.leasefs.csi.rpc;

import static io.leasefs.csi.rpc.Replies.answer;
import static io.leasefs.csi.rpc.RequestCodec.localPath;
import static io.leasefs.csi.rpc.RequestCodec.required;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.mount.MountFlags;
import io.leasefs.csi.mount.Mounter;
import io.leasefs.csi.rpc.spec.NodeGetCapabilitiesResponse;
import io.leasefs.csi.rpc.spec.NodeGetInfoResponse;
import io.leasefs.csi.rpc.spec.NodeGetVolumeStatsRequest;
import io.leasefs.csi.rpc.spec.NodeGetVolumeStatsResponse;
import io.leasefs.csi.rpc.spec.NodeGrpc;
import io.leasefs.csi.rpc.spec.NodePublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodePublishVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeServiceCapability;
import io.leasefs.csi.rpc.spec.NodeStageVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeStageVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeUnpublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnpublishVolumeResponse;
import io.leasefs.csi.rpc.spec.NodeUnstageVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnstageVolumeResponse;
import io.leasefs.csi.rpc.spec.VolumeUsage;
import io.leasefs.csi.volume.VolumeLayout;
import io.leasefs.csi.volume.VolumeRoots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Serves the calls that {@link NodeService} forwards. */
final class MounterService implements BindableService {
  private final Mounter mounter;
  private final VolumeLayout layout;
  private final VolumeRoots roots;

  MounterService(Mounter mounter, VolumeLayout layout, VolumeRoots roots) {
    this.mounter = mounter;
    this.layout = layout;
    this.roots = roots;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return Replies.service(
        NodeGrpc.getServiceDescriptor(),
        answer(NodeGrpc.getNodeGetInfoMethod(), _ -> info()),
        answer(NodeGrpc.getNodeGetCapabilitiesMethod(), _ -> capabilities()),
        answer(NodeGrpc.getNodeStageVolumeMethod(), this::stage),
        answer(NodeGrpc.getNodeUnstageVolumeMethod(), this::unstage),
        answer(NodeGrpc.getNodePublishVolumeMethod(), this::publish),
        answer(NodeGrpc.getNodeUnpublishVolumeMethod(), this::unpublish),
        answer(NodeGrpc.getNodeGetVolumeStatsMethod(), this::statistics));
  }

  private NodeGetInfoResponse info() {
    return NodeGetInfoResponse.newBuilder().setMaxVolumesPerNode(mounter.maxVolumes()).build();
  }

  private static NodeGetCapabilitiesResponse capabilities() {
    var response = NodeGetCapabilitiesResponse.newBuilder();
    for (var type : NodeServiceCapability.RPC.Type.getDescriptor().getValues()) {
      if (type.getNumber() != NodeServiceCapability.RPC.Type.UNKNOWN_VALUE) {
        response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(type.getNumber());
      }
    }
    return response.build();
  }

  private NodeStageVolumeResponse stage(NodeStageVolumeRequest request) throws IOException {
    String id = required("volume_id", request.getVolumeId());
    Path staging = localPath("staging_target_path", request.getStagingTargetPath());
    MountFlags flags = RequestCodec.flags(request.getVolumeCapability());
    mounter.stage(id, layout.directory(id, request.getVolumeContextMap()), staging, flags);
    return NodeStageVolumeResponse.getDefaultInstance();
  }

  private NodeUnstageVolumeResponse unstage(NodeUnstageVolumeRequest request) throws IOException {
    mounter.unstage(
        required("volume_id", request.getVolumeId()),
        localPath("staging_target_path", request.getStagingTargetPath()));
    return NodeUnstageVolumeResponse.getDefaultInstance();
  }

  private NodePublishVolumeResponse publish(NodePublishVolumeRequest request) throws IOException {
    String id = required("volume_id", request.getVolumeId());
    Path target = localPath("target_path", request.getTargetPath());
    MountFlags flags = RequestCodec.flags(request.getVolumeCapability());
    Path staging = localPath("staging_target_path", request.getStagingTargetPath());
    String group = request.getVolumeCapability().getMount().getVolumeMountGroup();
    if (!group.isEmpty() && !flags.readOnly() && !request.getReadonly()) {
      mounter.directoryAt(id, staging).ifPresent(root -> share(root, group));
    }
    mounter.publish(id, staging, target, flags, request.getReadonly());
    return NodePublishVolumeResponse.getDefaultInstance();
  }

  private NodeUnpublishVolumeResponse unpublish(NodeUnpublishVolumeRequest request)
      throws IOException {
    mounter.unpublish(
        required("volume_id", request.getVolumeId()),
        localPath("target_path", request.getTargetPath()));
    return NodeUnpublishVolumeResponse.getDefaultInstance();
  }

  private NodeGetVolumeStatsResponse statistics(NodeGetVolumeStatsRequest request)
      throws IOException {
    VolumeRoots.Statistics statistics = roots.statistics(directory(request));
    return NodeGetVolumeStatsResponse.newBuilder()
        .addUsage(toProto(statistics.bytes()).setUnit(VolumeUsage.Unit.BYTES))
        .addUsage(toProto(statistics.files()).setUnit(VolumeUsage.Unit.INODES))
        .build();
  }

  /**
   * A large volume takes longer than the kubelet waits. The work continues for its next call, but
   * this call must then mount nothing, because the pod may be gone.
   */
  private void share(String root, String group) {
    Context.current().fork().run(() -> roots.shareWith(root, group));
    if (Context.current().isCancelled()) {
      throw Status.CANCELLED.asRuntimeException();
    }
  }

  private String directory(NodeGetVolumeStatsRequest request) throws IOException {
    String id = required("volume_id", request.getVolumeId());
    String path = required("volume_path", request.getVolumePath());
    Optional<String> directory =
        path.startsWith("/")
            ? mounter.directoryAt(id, localPath("volume_path", path))
            : Optional.empty();
    return directory.orElseThrow(
        () -> LeaseFsException.at(path, ErrorCode.NOT_FOUND, id + " is not mounted there"));
  }

  private static VolumeUsage.Builder toProto(VolumeRoots.Amount amount) {
    return VolumeUsage.newBuilder()
        .setUsed(amount.used())
        .setAvailable(amount.available())
        .setTotal(amount.total());
  }
}
