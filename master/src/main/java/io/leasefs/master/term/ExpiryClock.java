package io.leasefs.master.term;

import io.leasefs.common.api.Problem;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ClockVote;
import io.leasefs.master.cluster.ClockVote.Reading;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.OperationLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The time by which things are deleted for their age, which no single clock can advance. Control
 * loop only.
 */
public final class ExpiryClock {
  private static final int SAMPLE_SIZE = 16;

  /** The running chunkservers whose clocks decide. */
  private final Set<ServerId> sample = new TreeSet<>();

  private final ServerId self;
  private final MasterClock clock;
  private final ServerView servers;
  private final OperationLog log;
  private List<Reading> masters = List.of();
  private int cursor;
  private Optional<Long> offset = Optional.empty();
  private Optional<Long> majorityOffset = Optional.empty();
  private long comparedNanos;

  public ExpiryClock(ServerId self, MasterClock clock, ServerView servers, OperationLog log) {
    this.self = self;
    this.clock = clock;
    this.servers = servers;
    this.log = log;
  }

  /** Compares the clocks. Called once a second. */
  public void tick(long now) {
    long own = clock.hostOffset(now);
    List<Reading> readings = new ArrayList<>(List.of(new Reading(self, own)));
    log.peerWallMillis()
        .forEach((master, millis) -> readings.add(new Reading(master, millis - now / 1_000_000)));
    if (masters.isEmpty()) {
      // Any of the masters may have led until now, and the one that did is usually down.
      log.lastPeerWallMillis().values().stream()
          .map(millis -> millis - now / 1_000_000)
          .filter(other -> own - other > ClockVote.TOLERANCE_MILLIS)
          .forEach(other -> clock.remember(other, now));
    }
    masters = readings;
    ClockVote result = vote(refreshSample());
    majorityOffset = result.majorityOffset();
    // A late date deletes nothing early, so dates do not wait for the servers that have yet to
    // report.
    clock.update(own, new ClockVote(result.readings(), 0).majorityOffset(), now);
    offset = result.expiryOffset();
    comparedNanos = now;
  }

  private List<Server> refreshSample() {
    sample.removeIf(server -> !servers.status(server).isAlive());
    List<Server> all = servers.all();
    for (int i = 0; i < Math.min(SAMPLE_SIZE, all.size()) && sample.size() < SAMPLE_SIZE; i++) {
      cursor = (cursor + 1) % all.size();
      if (servers.status(all.get(cursor)).isAlive()) {
        sample.add(all.get(cursor).id());
      }
    }
    return sample.stream().map(id -> Objects.requireNonNull(servers.find(id))).toList();
  }

  private ClockVote vote(List<Server> alive) {
    List<Reading> readings = new ArrayList<>(masters);
    int awaited = 0;
    for (Server server : alive) {
      server
          .clockOffsetMillis()
          .ifPresent(reported -> readings.add(new Reading(server.id(), reported)));
      awaited += server.release().isEmpty() ? 1 : 0;
    }
    // After a power cut, a master may be up long before any other server.
    boolean alone = alive.isEmpty() && readings.size() == 1;
    return new ClockVote(readings, alone ? servers.all().size() : awaited);
  }

  /**
   * The Unix time from which to compute the age of something that is kept for this long; 0 while
   * nothing may expire. A jump forwards counts only after that period, when everything from before
   * it has expired anyway.
   */
  public long millis(long retentionMillis) {
    if (retentionMillis <= ClockVote.TOLERANCE_MILLIS) {
      // Even a clock that agrees with the others may be wrong by that much.
      return clock.wallMillis();
    }
    long former = clock.lowestOffsetWithin(retentionMillis, comparedNanos);
    return offset.map(agreed -> comparedNanos / 1_000_000 + Math.min(agreed, former)).orElse(0L);
  }

  /**
   * The Unix time on which most servers agree, for periods that must end neither early nor late.
   */
  public Optional<Long> majorityMillis() {
    return majorityOffset.map(agreed -> clock.nanos() / 1_000_000 + agreed);
  }

  /** Compares the clocks of all servers, and not only the sample. */
  public List<Problem> problems() {
    return masters.isEmpty() ? List.of() : vote(servers.where(ServerStatus::isAlive)).problems();
  }
}
