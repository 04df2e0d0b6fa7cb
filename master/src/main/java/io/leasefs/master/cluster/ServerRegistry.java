package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.session.ServerEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The current leader's view of the chunkservers: their log records and what their heartbeats have
 * reported. In memory; control loop only. Times are nanoseconds on the master's clock.
 */
public final class ServerRegistry {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int RECENT_SECONDS = 60;
  private static final int FRESH_SECONDS = 3;
  private static final int FRESH_WEIGHT = 4;

  /** A disk gets at most this many replicas for each one of another disk that takes turns. */
  private static final int MAX_TURNS = 4;

  /** Room for several chunks of any size. */
  private static final long AMPLE_BYTES = 4L << 30;

  /** The maximum number of competing registrations tracked for one server name. */
  private static final int MAX_COMPETITORS = 16;

  public static final class Server {
    private final ClientComplaints complaints = new ClientComplaints();
    private final ForgottenDisks forgottenDisks = new ForgottenDisks();
    private ServerEntry logged;
    private long lastContactNanos;
    private long disconnectedNanos;
    private boolean connected;
    private boolean everConnected;
    private boolean leftSlowMaster;
    private Optional<Long> stoppedMillis = Optional.empty();
    private boolean reportedInFull;
    private List<DiskReport> disks = List.of();
    private List<DiskId> blockedDrains = List.of();
    private long totalBytes;

    /** The order in which its disks get replicas; null after they have changed. */
    private @Nullable List<DiskReport> diskTurns;

    /** Empty until its current incarnation has sent a heartbeat. */
    private List<DiskId> reportedDiskIds = List.of();

    private Set<ChunkHandle> copying = Set.of();
    private boolean servesClients;
    private boolean unreachable;
    private long reachedNanos = Long.MIN_VALUE;
    private Optional<Long> clockOffsetMillis = Optional.empty();
    private Optional<Release> release = Optional.empty();

    /** When each competing registration for its name first arrived, by nonce; oldest first. */
    private final LinkedHashMap<Long, Long> competitors = new LinkedHashMap<>();

    /** Replicas placed here in each second of the last minute, as a ring. */
    private final int[] creations = new int[RECENT_SECONDS];

    private long creationsSecond;
    private int creationsTotal;
    private long placements;

    private Server(ServerEntry logged, long now) {
      this.logged = logged;
      this.lastContactNanos = now;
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

    /** As its current incarnation has reported it to this leader. */
    public Optional<Release> release() {
      return release;
    }

    public List<DiskReport> disks() {
      return disks;
    }

    public ForgottenDisks forgottenDisks() {
      return forgottenDisks;
    }

    public ClientComplaints complaints() {
      return complaints;
    }

    public long lastContactNanos() {
      return lastContactNanos;
    }

    /** The wall-clock time at which it told this leader that it is shutting down. */
    public Optional<Long> stoppedMillis() {
      return stoppedMillis;
    }

    /** Whether this leader has its full replica report. */
    public boolean reportedInFull() {
      return reportedInFull;
    }

    /** Whether its heartbeat stream was open and has since been reset or closed. */
    boolean streamLost() {
      return everConnected && !connected;
    }

    /** Whether the end of its heartbeat stream suggests that its process has ended. */
    boolean seemsCrashed() {
      return streamLost() && !leftSlowMaster;
    }

    /** Event fields for a silent server: the time since its last heartbeat and since it failed. */
    public Map<String, String> silence(long now) {
      long failed = streamLost() ? disconnectedNanos : lastContactNanos;
      return Map.of(
          "silentNanos",
          Long.toString(now - lastContactNanos),
          "downNanos",
          Long.toString(now - failed));
    }

    /** Whether its current incarnation has an open heartbeat stream to this master. */
    boolean isConnected() {
      return connected;
    }

    /** Whether its peers cannot reach it; see {@link ProbeRing}. */
    boolean isUnreachable() {
      return unreachable;
    }

    /** When a peer last reached it or it last restarted, as far as this leader knows. */
    public long reachedNanos() {
      return reachedNanos;
    }

    void reached(long now) {
      reachedNanos = now;
      unreachable = false;
    }

    void setUnreachable(boolean verdict) {
      unreachable = verdict;
    }

    /** Its wall clock minus the master's monotonic clock; empty unless it reports its clock. */
    public Optional<Long> clockOffsetMillis() {
      return clockOffsetMillis;
    }

    public long freeBytes() {
      long sum = 0;
      for (DiskReport disk : disks) {
        sum += disk.freeBytes();
      }
      return sum;
    }

    public long totalBytes() {
      return totalBytes;
    }

    /** Whether all its disks have failed, which it reports as a capacity of zero. */
    boolean disksFailed() {
      return !disks.isEmpty() && totalBytes() == 0;
    }

    /**
     * The disk for the next replica. Disks take turns in proportion to their free space, up to a
     * limit, so that a new one does not get all writes. One that is almost full waits until the
     * others are too.
     */
    public @Nullable DiskReport nextDisk() {
      if (diskTurns == null) {
        diskTurns = computeDiskTurns();
      }
      return diskTurns.isEmpty()
          ? null
          : diskTurns.get(Math.floorMod(placements, diskTurns.size()));
    }

    /** The disks that take replicas unless they are full. */
    public List<DiskReport> workingDisks() {
      return disks.stream().filter(this::works).toList();
    }

    private boolean works(DiskReport disk) {
      return !disk.failed() && !disk.stalled() && !disk.details().draining() && stillHas(disk);
    }

    private List<DiskReport> computeDiskTurns() {
      List<DiskReport> usable = new ArrayList<>(disks.size());
      long maxFree = 0;
      for (DiskReport disk : disks) {
        if (!disk.full() && works(disk)) {
          usable.add(disk);
          maxFree = Math.max(maxFree, disk.freeBytes());
        }
      }
      long enough = maxFree - maxFree / 10;
      usable.removeIf(
          disk -> disk.freeBytes() < Math.min(enough, disk.totalBytes() / 20 + AMPLE_BYTES));
      if (usable.size() <= 1) {
        return usable;
      }
      long minFree = usable.stream().mapToLong(DiskReport::freeBytes).min().orElseThrow();
      List<DiskReport> turns = new ArrayList<>(usable);
      for (int turn = 1; turn < MAX_TURNS; turn++) {
        for (DiskReport disk : usable) {
          if (disk.freeBytes() > minFree * turn + minFree / 2) {
            turns.add(disk);
          }
        }
      }
      return turns;
    }

    /** Saves the search for a working disk that the current incarnation has reported. */
    private boolean stillHas(DiskReport disk) {
      return (!reportedDiskIds.isEmpty() && !disk.failed()) || hasDisk(disk.disk());
    }

    private void setDisks(List<DiskReport> reported) {
      List<DiskId> ids = new ArrayList<>(reported.size());
      List<DiskId> blocked = new ArrayList<>();
      totalBytes = 0;
      for (DiskReport disk : reported) {
        totalBytes += disk.totalBytes();
        if (!disk.failed() || hasDisk(disk.disk())) {
          ids.add(disk.disk());
        }
        if (disk.details().drainBlocked()) {
          blocked.add(disk.disk());
        }
      }
      disks = List.copyOf(reported);
      reportedDiskIds = List.copyOf(ids);
      blockedDrains = List.copyOf(blocked);
      diskTurns = null;
    }

    /** The disks that the server has now, which may differ from those that it registered with. */
    public List<DiskId> diskIds() {
      return reportedDiskIds.isEmpty() ? logged.disks() : reportedDiskIds;
    }

    public boolean hasDisk(DiskId disk) {
      return diskIds().contains(disk);
    }

    /** The draining disks whose replicas have to go to other servers. */
    public List<DiskId> blockedDrains() {
      return blockedDrains;
    }

    /** False for a disk that the server no longer has or has reported as failed. */
    public boolean diskUsable(DiskId disk) {
      for (DiskReport report : disks) {
        if (report.disk().equals(disk) && report.failed()) {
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

    /**
     * The recent creations, where those that are probably still being written count several times.
     */
    public int writeLoad(long now) {
      int load = recentCreations(now);
      for (int age = 0; age < FRESH_SECONDS; age++) {
        load +=
            (FRESH_WEIGHT - 1) * creations[Math.floorMod(creationsSecond - age, RECENT_SECONDS)];
      }
      return load;
    }
  }

  private final Map<ServerId, Server> servers = new HashMap<>();

  /** Ordered by id; null after a server was added or removed. */
  private @Nullable List<Server> sorted;

  private Consumer<ServerId> reportListener = server -> {};
  private Consumer<ServerId> changeListener = server -> {};
  private Consumer<ServerId> restartListener = server -> {};
  private long version;

  /**
   * Adds a listener that is called after each heartbeat of a server, when its stream ends, and when
   * its log record changes or is removed.
   */
  public void onChanged(Consumer<ServerId> listener) {
    changeListener = changeListener.andThen(listener);
  }

  /** Changes when a log record changes, and when a heartbeat stream begins or ends. */
  public long version() {
    return version;
  }

  /** Adds a listener that is called whenever a server completes a full report. */
  public void onReported(Consumer<ServerId> listener) {
    reportListener = reportListener.andThen(listener);
  }

  /** Adds a listener that is called when a known server registers with a new incarnation. */
  public void onRestarted(Consumer<ServerId> listener) {
    restartListener = restartListener.andThen(listener);
  }

  /** Updates all servers from the log and removes those that are not in it. */
  public void syncAll(Collection<ServerEntry> logged, long now) {
    Map<ServerId, ServerEntry> byId = new LinkedHashMap<>();
    for (ServerEntry entry : logged) {
      byId.put(entry.server(), entry);
    }
    for (Server server : all()) {
      if (!byId.containsKey(server.id())) {
        servers.remove(server.id());
        sorted = null;
        changed(server.id());
      }
    }
    byId.values().forEach(entry -> sync(entry, now));
  }

  /** Updates one server from its log record. */
  public Server sync(ServerEntry entry, long now) {
    Server server = servers.get(entry.server());
    if (server == null) {
      server = new Server(entry, now);
      servers.put(entry.server(), server);
      sorted = null;
      changed(entry.server());
      return server;
    }
    if (server.logged.equals(entry)) {
      return server;
    }
    if (server.logged.incarnation() != entry.incarnation()) {
      server.reportedInFull = false;
      server.connected = false;
      server.everConnected = false;
      server.stoppedMillis = Optional.empty();
      server.reportedDiskIds = List.of();
      server.release = Optional.empty();
      server.clockOffsetMillis = Optional.empty();
      // A restart at the same address is no sign that its peers can reach it again.
      if (!server.unreachable || !server.endpoints().equals(entry.endpoints())) {
        server.reached(now);
      }
      server.lastContactNanos = now;
      restartListener.accept(entry.server());
    }
    server.logged = entry;
    server.diskTurns = null;
    changed(entry.server());
    return server;
  }

  private void changed(ServerId server) {
    version++;
    changeListener.accept(server);
  }

  public @Nullable Server find(ServerId id) {
    return servers.get(id);
  }

  public List<Server> all() {
    if (sorted == null) {
      sorted = servers.values().stream().sorted(Comparator.comparing(Server::id)).toList();
    }
    return sorted;
  }

  /**
   * Checks whether a process may register under this name. A registration proves that the previous
   * process is dead only if both use the same directory, and a copy of that directory looks
   * identical. The new process must therefore wait while the old one sends heartbeats, and is
   * rejected permanently if they continue for a whole lease period.
   *
   * @param nonce identifies the registration
   * @return BUSY or NAME_IN_USE, or empty if the process may register
   */
  public Optional<LeaseFsException> claim(ServerId id, long nonce, LeaseTerms terms, long now) {
    Server server = servers.get(id);
    if (server == null
        || server.logged.nonce() == nonce
        || !server.connected
        || server.logged.session().isEmpty()
        || now - server.lastContactNanos >= terms.evidenceNanos()) {
      return Optional.empty();
    }
    long since = server.competitors.computeIfAbsent(nonce, competitor -> now);
    if (server.competitors.size() > MAX_COMPETITORS) {
      server.competitors.pollFirstEntry();
    }
    boolean stillRunning = server.lastContactNanos - since > terms.grantorValidityNanos();
    return Optional.of(
        new LeaseFsException(
            stillRunning ? ErrorCode.NAME_IN_USE : ErrorCode.BUSY,
            id
                + ": another process is running under this name, at "
                + server.endpoints().internal()));
  }

  /** Records that the server's heartbeat stream was opened. */
  public void connected(ServerId id) {
    Server server = servers.get(id);
    if (server != null) {
      server.connected = true;
      server.everConnected = true;
      version++;
    }
  }

  /**
   * Records that the server's heartbeat stream ended.
   *
   * @param masterWasSlow whether this master has just been paused. A working server closes a stream
   *     on which it gets no answer, and opens another.
   */
  public void disconnected(ServerId id, boolean masterWasSlow, long now) {
    Server server = servers.get(id);
    if (server != null) {
      server.connected = false;
      server.disconnectedNanos = now;
      server.leftSlowMaster = masterWasSlow && server.stoppedMillis.isEmpty();
      changed(id);
    }
  }

  /** Records a heartbeat from the server's current incarnation. */
  public void heard(ServerId id, long receivedNanos, List<DiskReport> disks) {
    Server server = servers.get(id);
    if (server != null) {
      server.lastContactNanos = Math.max(server.lastContactNanos, receivedNanos);
      if (!disks.isEmpty()) {
        server.forgottenDisks.update(server.disks, disks, receivedNanos);
        server.setDisks(disks);
      }
      changeListener.accept(id);
    }
  }

  public void stopReported(Server server, long wallMillis) {
    server.stoppedMillis = Optional.of(wallMillis);
  }

  /** Records what the latest heartbeat says about the release, the copies and the wall clock. */
  public void reported(Server server, Heartbeat.Request request) {
    server.release = Optional.of(request.release());
    server.copying = Set.copyOf(request.copies().progressing());
    server.servesClients = request.copies().servesClients();
    long wallMillis = request.observations().wallMillis();
    if (wallMillis != 0) { // 0 means unknown
      server.clockOffsetMillis = Optional.of(wallMillis - server.lastContactNanos / 1_000_000);
    }
  }

  /** Whether the server last reported progress with this replica, on a disk that is not stalled. */
  public boolean isCopying(ServerId id, DiskId disk, ChunkHandle chunk) {
    Server server = servers.get(id);
    return server != null
        && server.copying.contains(chunk)
        && server.disks.stream().noneMatch(one -> one.stalled() && one.disk().equals(disk));
  }

  boolean servesClients(ServerId id) {
    Server server = servers.get(id);
    return server != null && server.servesClients;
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

  /** Records that a replica was placed on the server. */
  public void created(ServerId id, long now) {
    Server server = servers.get(id);
    if (server != null) {
      server.placements++;
      server.creationsTotal = server.recentCreations(now) + 1;
      server.creations[Math.floorMod(server.creationsSecond, RECENT_SECONDS)]++;
    }
  }
}
