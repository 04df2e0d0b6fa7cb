package io.leasefs.csi.rpc;

import io.grpc.BindableService;
import io.grpc.Server;
import io.leasefs.csi.mount.Mounter;
import io.leasefs.csi.volume.VolumeLayout;
import io.leasefs.csi.volume.VolumeRoots;
import io.leasefs.csi.volume.VolumeStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A socket on which one part of the driver listens. */
public final class DriverSocket implements AutoCloseable {
  private static final int GRACE_SECONDS = 3;

  private final Server server;

  private DriverSocket(Path socket, BindableService... services) throws IOException {
    this.server = UnixSockets.listen(socket, services);
  }

  public static DriverSocket controller(Path socket, VolumeStore store) throws IOException {
    return new DriverSocket(socket, new IdentityService(), new ControllerService(store));
  }

  public static DriverSocket node(Path socket, String nodeId, Path mounter) throws IOException {
    return new DriverSocket(socket, new IdentityService(), new NodeService(nodeId, mounter));
  }

  public static DriverSocket mounter(
      Path socket, Mounter mounter, VolumeLayout layout, VolumeRoots roots) throws IOException {
    return new DriverSocket(
        socket, new IdentityService(), new MounterService(mounter, layout, roots));
  }

  /** Announces the endpoint in the directory that the kubelet watches. */
  public static DriverSocket registration(Path directory, Path endpoint, Consumer<String> onRefusal)
      throws IOException {
    return new DriverSocket(
        directory.resolve(IdentityService.DRIVER_NAME + "-reg.sock"),
        new RegistrationService(endpoint, onRefusal));
  }

  /** Removes the socket. Callers repeat the calls that do not end in time. */
  @Override
  public void close() {
    try {
      server.shutdown().awaitTermination(GRACE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      server.shutdownNow();
    }
  }
}
