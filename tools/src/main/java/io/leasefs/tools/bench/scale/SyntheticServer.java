package io.leasefs.tools.bench.scale;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.session.HeartbeatUpdate;
import io.leasefs.chunkserver.session.SessionAction;
import io.leasefs.chunkserver.session.SessionCore;
import io.leasefs.chunkserver.session.SessionEvent;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A chunkserver that runs the real session protocol and executes commands, but stores no data. */
final class SyntheticServer {
  private final SessionCore.Identity identity;
  private final ServerAddress address;
  private final Function<ServerAddress, ClusterApi> network;
  private final SyntheticServers all;
  private final SyntheticStore store;
  private final SyntheticCommands commands;
  private final TreeMap<Long, Long> sentAt = new TreeMap<>();

  /** Null while the server is down. */
  private @Nullable SessionCore core;

  private ClusterApi.@Nullable HeartbeatStream stream;
  private Scheduler.Cancellable timer = () -> {};
  private String clusterId = "";
  private long incarnation;
  private boolean joined;
  private Predicate<SessionId> endedSessions = _ -> false;

  SyntheticServer(
      int index,
      int rack,
      int diskCount,
      Function<ServerAddress, ClusterApi> network,
      SyntheticServers all) {
    List<DiskId> disks =
        IntStream.range(0, diskCount)
            .mapToObj(disk -> new DiskId(String.format("%016x%016x", index, disk)))
            .toList();
    this.identity =
        new SessionCore.Identity(
            new ServerId("s" + index), "r" + rack, "synthetic", disks, all.masters, false);
    this.address = new ServerAddress("127.0." + index / 250 + "." + (index % 250 + 1), 0);
    this.network = network;
    this.all = all;
    this.store = new SyntheticStore(disks);
    this.commands = new SyntheticCommands(this, store, all);
  }

  ServerId id() {
    return identity.server();
  }

  String rack() {
    return identity.rack();
  }

  /** The locality of a client on this server's machine. */
  Locality locality() {
    return new Locality(List.of(address.host()), rack());
  }

  SyntheticStore store() {
    return store;
  }

  int heldLeases() {
    return core == null ? 0 : core.heldLeases();
  }

  /** Whether the running process has registered. */
  boolean hasJoined() {
    return joined;
  }

  /** Whether the master has told this server that a client's session has ended. */
  boolean knowsEndOf(SessionId session) {
    return endedSessions.test(session);
  }

  /** Starts a process, which finds the replicas of the previous one. */
  void start() {
    if (stream != null) {
      stream.close();
    }
    core = new SessionCore(identity, clusterId, 0, 0, store);
    List<DiskReport> disks =
        identity.disks().stream()
            .map(
                disk -> new DiskReport(disk, 1L << 44, 1L << 45, false, false, DiskDetails.UNKNOWN))
            .toList();
    step(core, new SessionEvent.Start(Endpoints.of(address), disks));
  }

  /** Stops without closing its connection, as a machine that loses power does. */
  void kill() {
    core = null;
    joined = false;
    sentAt.clear();
    commands.reset();
  }

  /** A replica as a peer sees it: there is none while the server is down. */
  Optional<SyntheticReplica> find(ChunkHandle chunk) {
    return core == null ? Optional.empty() : store.find(chunk);
  }

  /** Stores the new state of a replica and reports it. */
  void change(SyntheticReplica replica) {
    store.put(replica);
    tell(new HeartbeatUpdate.Changed(replica.report()));
  }

  void tell(HeartbeatUpdate update) {
    if (core != null) {
      post(core, new SessionEvent.Told(update));
    }
  }

  private void post(SessionCore process, SessionEvent event) {
    all.scheduler.after(0, () -> step(process, event));
  }

  private void step(SessionCore process, SessionEvent event) {
    if (process != core) {
      return;
    }
    long now = all.nanos();
    if (event instanceof SessionEvent.Answered answered) {
      Map<Long, Long> done = sentAt.headMap(answered.response().answersSequence(), true);
      done.values()
          .forEach(sent -> all.slowestHeartbeatNanos.accumulateAndGet(now - sent, Math::max));
      done.clear();
      if (now >= process.leaseEndNanos()) {
        all.leasesLapsed.addAndGet(process.heldLeases());
      }
    }
    process.step(event, now).forEach(action -> execute(process, action, now));
  }

  private void execute(SessionCore process, SessionAction action, long now) {
    switch (action) {
      case SessionAction.RaiseIncarnation raise -> {
        incarnation += raise.by();
        post(
            process, new SessionEvent.IncarnationRaised(incarnation, incarnation, Lineage.UNKNOWN));
      }
      case SessionAction.StoreTerm term -> post(process, new SessionEvent.TermStored(term.term()));
      case SessionAction.Register register ->
          Futures.onDone(
              network.apply(register.master()).register(register.request()),
              answer -> post(process, new SessionEvent.Registered(register.attempt(), answer)),
              failure ->
                  post(process, SessionEvent.RegistrationFailed.of(register.attempt(), failure)));
      case SessionAction.Connect connect ->
          stream =
              network
                  .apply(connect.master())
                  .heartbeat(
                      response ->
                          post(process, new SessionEvent.Answered(connect.connection(), response)),
                      why -> post(process, new SessionEvent.Broken(connect.connection(), why)));
      case SessionAction.Disconnect _ -> requireNonNull(stream).close();
      case SessionAction.Send send -> send(send.request(), now);
      case SessionAction.WakeAt wake -> wakeAt(process, wake.nanos(), now);
      case SessionAction.Joined session -> joined(session);
      case SessionAction.Granted granted -> commands.granted(granted.grant());
      case SessionAction.Over over -> commands.leaseEnded(over.lease().chunk());
      case SessionAction.Obey obey -> commands.execute(obey.command());
      case SessionAction.SessionsDead dead ->
          endedSessions =
              session -> session.value() < dead.watermark() && !dead.living().contains(session);
      default -> {}
    }
  }

  private void send(Heartbeat.Request request, long now) {
    sentAt.put(request.sequence(), now);
    request.page().ifPresent(page -> all.pagedReplicas.addAndGet(page.replicas().size()));
    requireNonNull(stream).send(request.withCopies(commands.copyReport()));
  }

  private void wakeAt(SessionCore process, long dueNanos, long now) {
    timer.cancel();
    if (dueNanos != Long.MAX_VALUE) {
      timer = all.scheduler.after(dueNanos - now, () -> step(process, new SessionEvent.Woken()));
    }
  }

  private void joined(SessionAction.Joined session) {
    if (joined) {
      all.sessionsLost.incrementAndGet();
    }
    joined = true;
    clusterId = session.clusterId();
  }
}
