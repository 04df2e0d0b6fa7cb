package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.ServerEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chunkservers as the leader of now knows them: what the log says of each, and what its heartbeats
 * told since. Soft; the control loop is its only user. Times are nanoseconds of the master's clock.
 */
public final class ServerRegistry {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int RECENT_SECONDS = 60;

  /** Processes that want the name of one server are timed so many at once. */
  private static final int MOST_RIVALS = 16;

  /** One chunkserver. */
  public static final class Server {
    private ServerEntry logged;
    private long heardNanos;
    private long disconnectedNanos;
    private boolean linked;
    private boolean everLinked;
    private boolean reportedInFull;
    private long openChunks;
    private List<DiskReport> disks = List.of();

    /** Since when other processes want its name, by their nonce; oldest first. */
    private final LinkedHashMap<Long, Long> rivals = new LinkedHashMap<>();

    /** Replicas placed here in each second of the last minute, as a ring. */
    private final int[] creations = new int[RECENT_SECONDS];

    private long creationsSecond;
    private int creationsTotal;
    private long placements;

    private Server(ServerEntry logged, long now) {
      this.logged = logged;
      this.heardNanos = now;
      this.creationsSecond = Math.floorDiv(now, SECOND_NANOS);
    }

    public ServerId id() {
      return logged.server();
    }

    public ServerEntry logged() {
      return logged;
    }

    public Endpoints endpoints() {
      return logged.endpoints();
    }

    public String rack() {
      return logged.rack();
    }

    public long incarnation() {
      return logged.incarnation();
    }

    public Optional<SessionId> session() {
      return logged.session();
    }

    public boolean draining() {
      return logged.draining();
    }

    public List<DiskReport> disks() {
      return disks;
    }

    public long heardNanos() {
      return heardNanos;
    }

    /** All its replicas are known to this leader. */
    public boolean reportedInFull() {
      return reportedInFull;
    }

    public long openChunks() {
      return openChunks;
    }

    /** Its stream was there and is gone: reset by a kernel, or closed by the process. */
    public boolean streamLost() {
      return everLinked && !linked;
    }

    /**
     * Event fields for a suspected server: the time since its last heartbeat and since it failed.
     */
    public Map<String, String> silence(long now) {
      long failed = streamLost() ? disconnectedNanos : heardNanos;
      return Map.of(
          "silentNanos", Long.toString(now - heardNanos), "downNanos", Long.toString(now - failed));
    }

    /** Whether its current incarnation has an open heartbeat stream to this master. */
    public boolean isConnected() {
      return linked;
    }

    public long freeBytes() {
      long sum = 0;
      for (DiskReport disk : disks) {
        sum += disk.freeBytes();
      }
      return sum;
    }

    public long totalBytes() {
      long sum = 0;
      for (DiskReport disk : disks) {
        sum += disk.totalBytes();
      }
      return sum;
    }

    /** Nothing can be stored there any more: it cannot even tell how large its disks are. */
    public boolean disksFailed() {
      return !disks.isEmpty() && totalBytes() == 0;
    }

    /** The disk for the next replica. Disks within a tenth of the most free space take turns. */
    public @Nullable DiskReport roomiestDisk() {
      List<DiskReport> usable = new ArrayList<>(disks.size());
      long mostFree = 0;
      for (DiskReport disk : disks) {
        if (!disk.full() && !disk.stalled() && hasDisk(disk.disk())) {
          usable.add(disk);
          mostFree = Math.max(mostFree, disk.freeBytes());
        }
      }
      long enough = mostFree - mostFree / 10;
      usable.removeIf(disk -> disk.freeBytes() < enough);
      return usable.isEmpty() ? null : usable.get(Math.floorMod(placements, usable.size()));
    }

    /** Whether it has this disk still. */
    public boolean hasDisk(DiskId disk) {
      return logged.disks().contains(disk);
    }

    /** False for a disk that the server no longer has or has reported as failed. */
    public boolean diskUsable(DiskId disk) {
      for (DiskReport report : disks) {
        if (report.disk().equals(disk) && report.totalBytes() == 0) {
          return false;
        }
      }
      return hasDisk(disk);
    }

    public int recentCreations(long now) {
      long second = Math.floorDiv(now, SECOND_NANOS);
      creationsSecond = Math.max(creationsSecond, second - RECENT_SECONDS);
      while (creationsSecond < second) {
        int slot = Math.floorMod(++creationsSecond, RECENT_SECONDS);
        creationsTotal -= creations[slot];
        creations[slot] = 0;
      }
      return creationsTotal;
    }
  }

  private final Map<ServerId, Server> servers = new TreeMap<>();
  private Consumer<ServerId> reportListener = server -> {};

  /** Adds a listener that is called whenever a server completes a full report. */
  public void onReported(Consumer<ServerId> listener) {
    reportListener = reportListener.andThen(listener);
  }

  /** What the log says now; servers that it does not know are forgotten. */
  public void syncAll(Collection<ServerEntry> logged, long now) {
    Map<ServerId, ServerEntry> byId = new LinkedHashMap<>();
    for (ServerEntry entry : logged) {
      byId.put(entry.server(), entry);
    }
    servers.keySet().retainAll(byId.keySet());
    byId.values().forEach(entry -> sync(entry, now));
  }

  /** What the log says of one server now. */
  public Server sync(ServerEntry entry, long now) {
    Server server = servers.get(entry.server());
    if (server == null) {
      server = new Server(entry, now);
      servers.put(entry.server(), server);
      return server;
    }
    if (server.logged.incarnation() != entry.incarnation()) {
      server.reportedInFull = false;
      server.linked = false;
      server.everLinked = false;
      server.heardNanos = now;
    }
    server.logged = entry;
    return server;
  }

  public @Nullable Server find(ServerId id) {
    return servers.get(id);
  }

  public List<Server> all() {
    return List.copyOf(servers.values());
  }

  /**
   * A process wants to register under this name. That proves the one before it dead only where both
   * have the same folder, and a copy of the folder looks the same: so it waits while the other is
   * heard. One that is still heard a lease later has not ended.
   *
   * @param nonce of the registration
   * @return why it may not, BUSY or NAME_IN_USE; empty where it may
   */
  public Optional<LeaseFsException> claim(ServerId id, long nonce, LeaseTerms terms, long now) {
    Server server = servers.get(id);
    if (server == null
        || server.logged.nonce() == nonce
        || !server.linked
        || !isReachable(id, terms.evidenceNanos(), now)) {
      return Optional.empty();
    }
    long since = server.rivals.computeIfAbsent(nonce, rival -> now);
    if (server.rivals.size() > MOST_RIVALS) {
      server.rivals.pollFirstEntry();
    }
    boolean stays = server.heardNanos - since > terms.grantorValidityNanos();
    return Optional.of(
        new LeaseFsException(
            stays ? ErrorCode.NAME_IN_USE : ErrorCode.BUSY,
            id
                + ": another process is at work under this name, at "
                + server.endpoints().internal()));
  }

  /** Its heartbeat stream was opened. */
  public void connected(ServerId id) {
    Server server = servers.get(id);
    if (server != null) {
      server.linked = true;
      server.everLinked = true;
    }
  }

  /** Its heartbeat stream ended. */
  public void disconnected(ServerId id, long now) {
    Server server = servers.get(id);
    if (server != null) {
      server.linked = false;
      server.disconnectedNanos = now;
    }
  }

  /** A heartbeat of its present incarnation was received. */
  public void heard(ServerId id, long receivedNanos, List<DiskReport> disks, long openChunks) {
    Server server = servers.get(id);
    if (server != null) {
      server.heardNanos = Math.max(server.heardNanos, receivedNanos);
      server.openChunks = openChunks;
      if (!disks.isEmpty()) {
        server.disks = List.copyOf(disks);
      }
    }
  }

  /** Records whether the server's current full report is complete. */
  public void reportedInFull(ServerId id, boolean complete) {
    Server server = servers.get(id);
    if (server != null && server.reportedInFull != complete) {
      server.reportedInFull = complete;
      if (complete) {
        reportListener.accept(id);
      }
    }
  }

  /** A copy was placed there. */
  public void created(ServerId id, long now) {
    Server server = servers.get(id);
    if (server != null) {
      server.placements++;
      server.creationsTotal = server.recentCreations(now) + 1;
      server.creations[Math.floorMod(server.creationsSecond, RECENT_SECONDS)]++;
    }
  }

  /** True where it lives and was heard within the given time, and its stream was not lost. */
  public boolean isReachable(ServerId id, long withinNanos, long now) {
    Server server = servers.get(id);
    return server != null
        && server.session().isPresent()
        && !server.streamLost()
        && now - server.heardNanos < withinNanos;
  }
}
