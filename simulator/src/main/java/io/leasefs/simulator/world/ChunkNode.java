package io.leasefs.simulator.world;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.rules.DiskSnapshot;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.runtime.SecondDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A chunkserver's machine. */
public final class ChunkNode {
  public static final String FIRST_DISK = "disk1";

  static final long DISK_BYTES = 4L << 30;

  // Patterns for the names of files on the disk.
  static final String ALL_FILES = "";
  static final String CHUNKS = "chunks/";
  static final String CONTENT = ".data";

  private static final String STATE_FILE = "disk";

  final ServerId id;
  final Host host;
  final SimulatedDisk disk;
  int boot = 1;
  String rack;

  /** Disk operations left until the process dies, or negative for never. */
  long dieIn = -1;

  /** Whether a disk error may occur at any time, including during start-up. */
  boolean hasDiskFaults;

  /** By the path of the data directory. */
  final Map<String, BrokenDisk> broken = new TreeMap<>();

  /** Whether a broken disk was in use by the newest process. */
  boolean hasMetErrors;

  @Nullable VolumeSet volumes;

  @Nullable DiskSnapshot snapshot;

  /** Whether the disk was ever rolled back, so that masters may refuse the server. */
  boolean putBack;

  boolean acceptsOldImage;

  ChunkNode(ServerId id, Host host, SimulatedDisk disk) {
    this.id = id;
    this.host = host;
    this.disk = disk;
    this.rack = "rack-" + id;
  }

  public Host host() {
    return host;
  }

  public ServerId id() {
    return id;
  }

  public SimulatedDisk disk() {
    return disk;
  }

  public String rack() {
    return rack;
  }

  public boolean isRunning() {
    return host.process() != null;
  }

  /** Empty if the server is down or still starting. */
  public Optional<ChunkServer> server() {
    return Optional.ofNullable(host.process()).map(process -> process.service(ChunkServer.class));
  }

  /** Its replica of the chunk in memory. Empty if the server is down. */
  public Optional<ChunkServer.Copy> copyOf(ChunkHandle chunk) {
    return server().flatMap(server -> ReplicaProbe.find(server, chunk));
  }

  /** The data directories of its newest process. */
  public List<ChunkStore> stores() {
    return requireNonNull(volumes).all();
  }

  public List<BrokenDisk> brokenDisks() {
    return List.copyOf(broken.values());
  }

  public boolean isBroken(String path) {
    return broken.containsKey(path);
  }

  public boolean hasMetErrors() {
    return hasMetErrors;
  }

  public boolean hasWorkingDisk() {
    return canStart() || (disk.exists(SecondDisk.PATH) && !broken.containsKey(SecondDisk.PATH));
  }

  /** Whether the server has started without one of its disks. */
  boolean lacksDisk() {
    return stores().size() < requireNonNull(volumes).known().paths().size();
  }

  /** Only the first directory is in the server's settings, so it cannot start without that. */
  public boolean canStart() {
    return !broken.containsKey(FIRST_DISK);
  }

  void failIfBroken(SimulatedDisk.Operation operation, String name) throws IOException {
    BrokenDisk found = broken.get(name.startsWith(SecondDisk.PATH) ? SecondDisk.PATH : FIRST_DISK);
    if (found != null) {
      hasMetErrors = true;
      found.before(operation, name);
    }
  }

  /** Takes effect at the next start. */
  public void setRack(String name) {
    rack = name;
  }

  /** Identifies the running kernel, as Linux's boot id does. */
  public String bootId() {
    return "boot-" + id + "-" + boot;
  }

  /** Makes the server accept an old disk image from its next start on, as an operator would. */
  public void acceptOldImage() {
    acceptsOldImage = true;
  }

  /** Clears any scheduled crash and all disk faults. */
  public void spare() {
    dieIn = -1;
    hasDiskFaults = false;
    disk.failForces(ALL_FILES, 0);
    disk.failForces(CHUNKS, 0);
    disk.loseWrites(CONTENT, 0);
    disk.setTotalBytes(DISK_BYTES);
  }

  /** Describes an image that equals the current content of the disk. */
  DiskSnapshot describe(SimulatedDisk.Image image) {
    return new DiskSnapshot(
        id, new DiskId(stateField("id")), Long.parseLong(stateField("incarnation")), image);
  }

  /** Whether the disk is formatted and the server is not in the middle of a registration. */
  boolean hasConfirmedIncarnation() {
    return disk.exists(STATE_FILE) && stateField("incarnation").equals(stateField("confirmed"));
  }

  private String stateField(String name) {
    String text = new String(disk.bytes(STATE_FILE), StandardCharsets.UTF_8);
    return text.split("(?m)^" + name + " ", 2)[1].split("\n", 2)[0];
  }
}
