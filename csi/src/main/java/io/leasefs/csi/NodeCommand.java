package io.leasefs.csi;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.rpc.DriverSocket;
import io.leasefs.csi.rpc.UnixSockets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "node",
    description = "Pass the kubelet's calls to the mounter.",
    footer =
        """

        Examples:
          leasefs csi node --endpoint /csi/csi.sock --mounter /csi/m.sock --node-id n1
          leasefs csi node --endpoint /csi/csi.sock --mounter /csi/m.sock \\
            --node-id n1 --registration-dir /var/lib/kubelet/plugins_registry
        """)
final class NodeCommand extends DriverCommand {
  @Option(
      names = "--node-id",
      required = true,
      paramLabel = "NAME",
      description = "The name of this node.")
  private String nodeId = "";

  @Option(
      names = "--mounter",
      required = true,
      paramLabel = "SOCKET",
      description = "The endpoint of this node's mounter.")
  private String mounter = "";

  @Option(
      names = "--registration-dir",
      paramLabel = "DIR",
      description = "Register with the kubelet that watches this directory.")
  private @Nullable String registrationDirectory;

  @Option(
      names = "--kubelet-endpoint",
      paramLabel = "SOCKET",
      description = "The endpoint's path on the host, if that differs.")
  private @Nullable String kubeletEndpoint;

  @Override
  void serve(Path socket) throws IOException, InterruptedException {
    Path mounterSocket = UnixSockets.parse(mounter);
    Path onHost = kubeletEndpoint == null ? socket : UnixSockets.parse(kubeletEndpoint);
    if (nodeId.isBlank()) {
      throw usageError("--node-id is empty");
    }
    if (mounterSocket.equals(socket)) {
      throw usageError("--mounter and --endpoint must differ");
    }
    // The kubelet creates the directory that it watches.
    if (registrationDirectory != null && !Files.isDirectory(localPath(registrationDirectory))) {
      throw usageError("--registration-dir " + registrationDirectory + " is not a directory");
    }
    BlockingQueue<String> refusals = new ArrayBlockingQueue<>(1);
    try (var _ = DriverSocket.node(socket, nodeId, mounterSocket);
        var _ =
            registrationDirectory == null
                ? null
                : DriverSocket.registration(
                    localPath(registrationDirectory).toAbsolutePath(), onHost, refusals::offer)) {
      announce();
      // Exiting makes the failure visible, and the restarted process registers again.
      throw new LeaseFsException(
          ErrorCode.UNREACHABLE, "the kubelet refused the driver: " + refusals.take());
    }
  }
}
