package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.ManagedChannel;
import io.leasefs.client.LeaseFs;
import io.leasefs.cluster.LeaseFsMain;
import io.leasefs.csi.rpc.UnixSockets;
import io.leasefs.csi.rpc.spec.CapacityRange;
import io.leasefs.csi.rpc.spec.ControllerExpandVolumeRequest;
import io.leasefs.csi.rpc.spec.ControllerGrpc;
import io.leasefs.csi.rpc.spec.CreateSnapshotRequest;
import io.leasefs.csi.rpc.spec.CreateVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeGetInfoRequest;
import io.leasefs.csi.rpc.spec.NodeGetVolumeStatsRequest;
import io.leasefs.csi.rpc.spec.NodeGrpc;
import io.leasefs.csi.rpc.spec.NodePublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeStageVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnpublishVolumeRequest;
import io.leasefs.csi.rpc.spec.NodeUnstageVolumeRequest;
import io.leasefs.csi.rpc.spec.VolumeCapability;
import io.leasefs.csi.rpc.spec.VolumeUsage;
import io.leasefs.fuse.MountPoint;
import io.leasefs.proto.v1.ListClientsRequest;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plays Kubernetes against the driver's processes and a secure cluster. It needs root and FUSE. */
@Tag("slow")
@Timeout(300)
class CsiDriverTest {
  private static final long CAPACITY = 4 << 20;
  private static final Map<String, ManagedChannel> CHANNELS = new HashMap<>();
  private static final List<Path> MOUNTED = new ArrayList<>();

  @TempDir static Path home;
  private static MiniCluster cluster;
  private static LeaseFs fs;
  private static final Map<String, Process> PROCESSES = new HashMap<>();

  @BeforeAll
  static void startAll() throws Exception {
    cluster =
        MiniCluster.start(
            MiniConfig.inNewFolder(
                    "leasefs-csi-",
                    false,
                    1,
                    List.of("--replication", "1", "--lease-ttl", "4s"),
                    List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    fs = cluster.connect();
    start("controller", "node", "mounter");
  }

  @AfterAll
  static void stopAll() throws IOException {
    CHANNELS.values().forEach(ManagedChannel::shutdownNow);
    for (String role : PROCESSES.keySet()) {
      kill(role);
    }
    for (Path path : MOUNTED) {
      MountPoint point = new MountPoint(path);
      while (point.device().isPresent()) {
        point.detach();
      }
    }
    try (var _ = cluster) {
      fs.close();
    }
  }

  @Test
  void writerContinuesWhileNodeAndControllerAreKilled() throws Exception {
    stage("shared");
    Path first = publish("shared", "first pod", false);
    try (var writer = new FileOutputStream(first.resolve("log").toFile())) {
      writer.write('a');
      kill("node");
      kill("controller");
      writer.write('b');
      writer.getFD().sync();
      start("node", "controller");
      stage("shared");
      publish("shared", "first pod", false);
      writer.write('c');
      assertThat(publish("shared", "second pod", false).resolve("log")).hasContent("abc");
      unpublish("shared", first);
      assertThat(fs.stat("/volumes/shared/log").lengthBytes()).isEqualTo(3);
    }
    unpublish("shared", home.resolve("second pod"));
    node()
        .nodeUnstageVolume(
            NodeUnstageVolumeRequest.newBuilder()
                .setVolumeId("shared")
                .setStagingTargetPath(staging("shared"))
                .build());
    assertThat(Path.of(staging("shared"))).isEmptyDirectory();
  }

  @Test
  void unpublishedWritesSurviveAKilledMounterWhichRemounts() throws Exception {
    stage("kept");
    Path reader = publish("kept", "reader", true);
    Path writer = publish("kept", "writer", false);
    for (int i = 0; i < 50; i++) {
      Files.writeString(writer.resolve("f" + i), "text");
    }
    unpublish("kept", writer);
    kill("mounter");
    start("mounter");
    while (!isServed(reader)) {
      Thread.sleep(50);
    }
    for (int i = 0; i < 50; i++) {
      assertThat(reader.resolve("f" + i)).hasContent("text");
    }
    assertThatThrownBy(() -> Files.createFile(reader.resolve("new")))
        .hasMessageContaining("Read-only");
    assertThat(writer).doesNotExist();
  }

  @Test
  void nodesOwnDirectoryStaysCoveredWhileABindMountIsReplaced() throws Exception {
    stage("covered");
    Path pod = publish("covered", "covered pod", false);
    MountPoint point = new MountPoint(pod);
    point.detach();
    Throwable refusal = catchThrowable(() -> Files.createFile(pod.resolve("early")));
    if (refusal == null) { // The mounter checks the bind mounts of a new session once.
      assertThat(fs.stat("/volumes/covered/early").lengthBytes()).isZero();
      point.detach();
      refusal = catchThrowable(() -> Files.createFile(pod.resolve("f")));
    }
    assertThat(refusal).hasMessageContaining("not connected");

    publish("covered", "covered pod", true);
    publish("covered", "covered pod", false);
    Files.createFile(pod.resolve("f"));
    unpublish("covered", pod);
    assertThat(point.device()).isEmpty();
    assertThat(fs.stat("/volumes/covered/f").lengthBytes()).isZero();
  }

  @Test
  void fullVolumeGrowsWhileItIsMounted() throws Exception {
    stage("sized");
    Path pod = publish("sized", "sized pod", false);
    assertThat(
            fs.admin()
                .listClients(ListClientsRequest.newBuilder().setAll(true).build())
                .join()
                .getClientsList())
        .extracting(
            one -> one.getDescription().getProgram() + " " + one.getDescription().getDetail())
        .contains("leasefs csi mounter " + staging("sized"));
    byte[] content = new byte[(int) CAPACITY + 1];
    assertThat(Files.getFileStore(pod).getTotalSpace()).isEqualTo(CAPACITY);
    assertThatThrownBy(() -> Files.write(pod.resolve("f"), content)).hasMessageContaining("quota");
    controller()
        .controllerExpandVolume(
            ControllerExpandVolumeRequest.newBuilder()
                .setVolumeId("sized")
                .setCapacityRange(CapacityRange.newBuilder().setRequiredBytes(2 * CAPACITY))
                .build());
    Files.write(pod.resolve("f"), content);
    var statistics =
        node()
            .nodeGetVolumeStats(
                NodeGetVolumeStatsRequest.newBuilder()
                    .setVolumeId("sized")
                    .setVolumePath(pod.toString())
                    .build());
    assertThat(statistics.getUsageList())
        .extracting(VolumeUsage::getUsed)
        .containsExactly(CAPACITY + 1, 1L);
    assertThat(statistics.getUsage(0).getTotal()).isEqualTo(2 * CAPACITY);
  }

  @Test
  void restoredSnapshotBelongsToThePodsUserAndGroup() throws Exception {
    stage("source");
    Path pod = publish("source", "source pod", false);
    assertThat(pod).isEmptyDirectory();
    assertThat(runAs(pod, 4002, "touch refused")).isFalse();
    assertThat(runAs(pod, 4001, "umask 077; echo old >f")).isTrue();
    controller()
        .createSnapshot(
            CreateSnapshotRequest.newBuilder().setName("s").setSourceVolumeId("source").build());
    Files.writeString(pod.resolve("f"), "new");

    var request = volume("restored");
    request.getVolumeContentSourceBuilder().getSnapshotBuilder().setSnapshotId("s");
    stage(request);
    Path restored = publish("restored", "restored pod", false);
    assertThat(runAs(restored, 4001, "grep old f")).isTrue();
    assertThat(Files.getAttribute(restored.resolve("f"), "unix:gid")).isEqualTo(4001);
    assertThat(fs.stat("/volumes").mode()).isEqualTo(0700);
  }

  @Test
  void nodeReportsTheMountersLimit() {
    assertThat(node().nodeGetInfo(NodeGetInfoRequest.getDefaultInstance()).getMaxVolumesPerNode())
        .isPositive();
  }

  /** The kernel never caches the size of a file system. */
  private static boolean isServed(Path mount) {
    return mount.toFile().getTotalSpace() == CAPACITY;
  }

  private static boolean runAs(Path directory, int group, String script)
      throws InterruptedException {
    return Processes.succeeds(
        "env",
        "--chdir=" + directory,
        "setpriv",
        "--reuid=4000",
        "--regid=4000",
        "--groups=" + group,
        "sh",
        "-c",
        script);
  }

  private static VolumeCapability.Builder capability() {
    var capability = VolumeCapability.newBuilder();
    capability.getMountBuilder().addMountFlags("write-back").setVolumeMountGroup("4001");
    capability
        .getAccessModeBuilder()
        .setMode(VolumeCapability.AccessMode.Mode.MULTI_NODE_MULTI_WRITER);
    return capability;
  }

  private static CreateVolumeRequest.Builder volume(String name) {
    return CreateVolumeRequest.newBuilder()
        .setName(name)
        .putParameters("mode", "700")
        .addVolumeCapabilities(capability())
        .setCapacityRange(CapacityRange.newBuilder().setRequiredBytes(CAPACITY));
  }

  private static void stage(String name) throws IOException {
    stage(volume(name));
  }

  private static void stage(CreateVolumeRequest.Builder volume) throws IOException {
    String id = controller().createVolume(volume.build()).getVolume().getVolumeId();
    MOUNTED.add(Files.createDirectories(Path.of(staging(id))));
    node()
        .nodeStageVolume(
            NodeStageVolumeRequest.newBuilder()
                .setVolumeId(id)
                .setStagingTargetPath(staging(id))
                .setVolumeCapability(capability())
                .build());
  }

  private static Path publish(String id, String pod, boolean readOnly) {
    Path target = home.resolve(pod);
    MOUNTED.add(target);
    node()
        .nodePublishVolume(
            NodePublishVolumeRequest.newBuilder()
                .setVolumeId(id)
                .setStagingTargetPath(staging(id))
                .setTargetPath(target.toString())
                .setVolumeCapability(capability())
                .setReadonly(readOnly)
                .build());
    return target;
  }

  private static void unpublish(String id, Path target) {
    node()
        .nodeUnpublishVolume(
            NodeUnpublishVolumeRequest.newBuilder()
                .setVolumeId(id)
                .setTargetPath(target.toString())
                .build());
  }

  private static String staging(String id) {
    return home + "/staging/" + id;
  }

  private static NodeGrpc.NodeBlockingStub node() {
    return NodeGrpc.newBlockingStub(channel("node"));
  }

  private static ControllerGrpc.ControllerBlockingStub controller() {
    return ControllerGrpc.newBlockingStub(channel("controller"));
  }

  private static ManagedChannel channel(String role) {
    return CHANNELS.computeIfAbsent(role, _ -> UnixSockets.connect(home.resolve(role)));
  }

  private static void start(String... roles) throws Exception {
    for (String role : roles) {
      List<String> command = new ArrayList<>(cluster.javaCommand());
      command.addAll(
          List.of(
              LeaseFsMain.class.getName(), "csi", role, "--endpoint=unix://" + home.resolve(role)));
      if (role.equals("node")) {
        command.addAll(List.of("--node-id=n1", "--mounter=" + home.resolve("mounter")));
      } else {
        command.add("--master=" + cluster.masterAddress());
        command.addAll(cluster.clientConfig().credentials().orElseThrow().flags());
      }
      if (role.equals("mounter")) {
        command.add("--state=" + home.resolve("state"));
      }
      PROCESSES.put(
          role,
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log(role).toFile())
              .start());
    }
    for (String role : roles) {
      while (!Files.readString(log(role)).contains("listening on")) {
        assertThat(PROCESSES.get(role).waitFor(50, TimeUnit.MILLISECONDS))
            .as("%s has exited", role)
            .isFalse();
      }
    }
  }

  private static void kill(String role) throws IOException {
    PROCESSES.get(role).destroyForcibly().onExit().join();
    System.out.println(role + ":\n" + Files.readString(log(role)));
  }

  private static Path log(String role) {
    return home.resolve(role + ".log");
  }
}
