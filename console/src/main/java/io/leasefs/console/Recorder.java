package io.leasefs.console;

import static io.leasefs.console.Leader.await;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.EventText;
import io.leasefs.common.lease.LeaseHistory;
import io.leasefs.common.lease.LeaseHistory.Tenure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.server.admin.MasterPlugin.Host;
import io.leasefs.server.threads.TimerThread;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the leader's events and heartbeats. Events are fetched when a page asks. Heartbeats leave
 * no event, so they are sampled twice per interval. Thread-safe.
 */
final class Recorder implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(Recorder.class);
  private static final int EVENT_PAGE = 10_000;
  private static final int MAX_PAGES = 3;
  private static final int SHOWN_EVENTS = 100;
  private static final int RECENT_CHUNKS = 48;
  private static final int FAILED_CHUNKS = 16;

  /** How long sampling continues after a page last asked. */
  private static final long WATCH_MILLIS = 60_000;

  /** The leader of a cluster up to this size also samples while no page is open. */
  private static final int FEW_SERVERS = 32;

  record EventLine(long millis, EventKind kind, String text) {}

  private final Host host;
  private final Leader leader;
  private final Renewals renewals;
  private final Revocations revocations = new Revocations();
  private final TimerThread timer = new TimerThread("console");
  private final ArrayDeque<ClusterEvent> newest = new ArrayDeque<>();
  private final SequencedSet<ChunkHandle> failed = new LinkedHashSet<>();
  private LeaseHistory history = new LeaseHistory();
  private ClientLanes clients = new ClientLanes();
  private long term;
  private volatile long watchedMillis;
  private volatile int servers;

  Recorder(Host host, Leader leader) {
    this.host = host;
    this.leader = leader;
    this.renewals = new Renewals(host.terms().heartbeatNanos() / 4_000_000);
  }

  void start() {
    var _ = timer.after(host.terms().heartbeatNanos() / 2, this::sample);
  }

  private void sample() {
    try {
      if ((host.leading().getAsBoolean() && servers <= FEW_SERVERS)
          || now() - watchedMillis < WATCH_MILLIS) {
        await(leader.admin().nodes().thenAccept(this::observe));
      }
    } catch (LeaseFsException e) {
      logger.debug("heartbeats not sampled: no leader is serving", e);
    } finally {
      start();
    }
  }

  private void observe(List<NodeStatus> nodes) {
    long now = now();
    servers = nodes.size();
    for (NodeStatus node : nodes) {
      if (node.leases() > 0 && node.state() != NodeState.SILENT) {
        renewals.add(node.server(), now - node.silentNanos() / 1_000_000);
      }
    }
  }

  /** Fetches new events. Each master numbers its own, so a new term starts from the beginning. */
  synchronized void catchUp(long currentTerm) {
    watchedMillis = now();
    if (currentTerm != term) {
      term = currentTerm;
      reset();
    }
    for (int i = 0; i < MAX_PAGES; i++) {
      long after = newest.isEmpty() ? 0 : newest.getFirst().number();
      List<ClusterEvent> page = await(leader.admin().events(after, EVENT_PAGE, 0));
      if (!page.isEmpty() && page.getFirst().number() > after + 1) {
        reset(); // the missed events may have ended leases
      }
      page.forEach(this::add);
      if (page.size() < EVENT_PAGE) {
        return;
      }
    }
  }

  private void reset() {
    history = new LeaseHistory();
    clients = new ClientLanes();
    newest.clear();
    failed.clear();
  }

  private void add(ClusterEvent event) {
    history.add(event).ifPresent(outage -> failed.addFirst(outage.before().chunk()));
    revocations.add(event);
    clients.add(event);
    if (failed.size() > FAILED_CHUNKS) {
      failed.removeLast();
    }
    newest.addFirst(event);
    if (newest.size() > SHOWN_EVENTS) {
      newest.removeLast();
    }
  }

  /** The chunks of the latest outages and of the latest grants. */
  synchronized List<ChunkHandle> recentChunks() {
    return Stream.concat(failed.stream(), history.chunks().reversed().stream().limit(RECENT_CHUNKS))
        .toList();
  }

  synchronized List<Tenure> tenures(ChunkHandle chunk) {
    return history.tenures(chunk);
  }

  synchronized List<ClientLanes.Row> clientLanes(long sinceMillis, Optional<String> client) {
    return clients.since(sinceMillis, client);
  }

  /** The latest events, newest first. */
  synchronized List<EventLine> events() {
    return newest.stream()
        .map(e -> new EventLine(e.wallMillis(), e.kind(), EventText.describe(e)))
        .toList();
  }

  Revocations revocations() {
    return revocations;
  }

  Renewals renewals() {
    return renewals;
  }

  private long now() {
    return host.wallMillis().getAsLong();
  }

  @Override
  public void close() {
    timer.close();
  }
}
