package io.leasefs.csi.rpc;

import io.grpc.stub.StreamObserver;
import io.leasefs.csi.rpc.spec.InfoRequest;
import io.leasefs.csi.rpc.spec.PluginInfo;
import io.leasefs.csi.rpc.spec.RegistrationGrpc;
import io.leasefs.csi.rpc.spec.RegistrationStatus;
import io.leasefs.csi.rpc.spec.RegistrationStatusResponse;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the kubelet where the node service listens. */
final class RegistrationService extends RegistrationGrpc.RegistrationImplBase {
  private static final Logger LOG = LoggerFactory.getLogger(RegistrationService.class);

  private final Path endpoint;
  private final Consumer<String> onRefusal;

  RegistrationService(Path endpoint, Consumer<String> onRefusal) {
    this.endpoint = endpoint;
    this.onRefusal = onRefusal;
  }

  @Override
  public void getInfo(InfoRequest request, StreamObserver<PluginInfo> reply) {
    Replies.send(
        reply,
        () ->
            PluginInfo.newBuilder()
                .setType("CSIPlugin")
                .setName(IdentityService.DRIVER_NAME)
                .setEndpoint(endpoint.toString())
                .addSupportedVersions("1.0.0")
                .build());
  }

  @Override
  public void notifyRegistrationStatus(
      RegistrationStatus request, StreamObserver<RegistrationStatusResponse> reply) {
    Replies.send(reply, RegistrationStatusResponse::getDefaultInstance);
    if (request.getPluginRegistered()) {
      LOG.info("registered with the kubelet endpoint={}", endpoint);
    } else {
      onRefusal.accept(request.getError());
    }
  }
}
