package io.leasefs.csi.rpc;

import io.grpc.stub.StreamObserver;
import io.leasefs.cli.VersionCommand;
import io.leasefs.csi.rpc.spec.GetPluginCapabilitiesRequest;
import io.leasefs.csi.rpc.spec.GetPluginCapabilitiesResponse;
import io.leasefs.csi.rpc.spec.GetPluginInfoRequest;
import io.leasefs.csi.rpc.spec.GetPluginInfoResponse;
import io.leasefs.csi.rpc.spec.IdentityGrpc;
import io.leasefs.csi.rpc.spec.PluginCapability;
import io.leasefs.csi.rpc.spec.ProbeRequest;
import io.leasefs.csi.rpc.spec.ProbeResponse;

/**
 * Describes the driver. A probe ignores the cluster, whose outage no restart of the driver ends.
 */
final class IdentityService extends IdentityGrpc.IdentityImplBase {
  static final String DRIVER_NAME = "csi.leasefs.io";

  @Override
  public void getPluginInfo(
      GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> reply) {
    Replies.send(
        reply,
        () ->
            GetPluginInfoResponse.newBuilder()
                .setName(DRIVER_NAME)
                .setVendorVersion(VersionCommand.version())
                .build());
  }

  @Override
  public void getPluginCapabilities(
      GetPluginCapabilitiesRequest request, StreamObserver<GetPluginCapabilitiesResponse> reply) {
    var response = GetPluginCapabilitiesResponse.newBuilder();
    response
        .addCapabilitiesBuilder()
        .getServiceBuilder()
        .setType(PluginCapability.Service.Type.CONTROLLER_SERVICE);
    response
        .addCapabilitiesBuilder()
        .getVolumeExpansionBuilder()
        .setType(PluginCapability.VolumeExpansion.Type.ONLINE);
    Replies.send(reply, response::build);
  }

  @Override
  public void probe(ProbeRequest request, StreamObserver<ProbeResponse> reply) {
    reply.onNext(ProbeResponse.getDefaultInstance());
    reply.onCompleted();
  }
}
