package io.leasefs.master.leader;

import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_CHUNKS;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_CHUNKSERVERS;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DELEGATIONS;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_DONE;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_LEASES;
import static io.leasefs.proto.v1.EvictionStageProto.EVICTION_STAGE_WRITERS;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.rpc.codec.ProtoEnums;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.CacheLeases;
import io.leasefs.master.heartbeat.HeartbeatService;
import io.leasefs.master.lock.LockManager;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ReconfigurationKind;
import io.leasefs.master.reconfig.ReconfigurationRequests;
import io.leasefs.master.state.CacheSessionEntry;
import io.leasefs.master.state.ClientReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.proto.v1.EvictClientRequest;
import io.leasefs.proto.v1.EvictClientResponse;
import io.leasefs.proto.v1.EvictionStageProto;
import io.leasefs.server.events.EventSink;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out evictions (protocol, section 20). The components that own an evicted client's
 * sessions stop renewing them; this waits for their ends and fences the client's writes. It keeps
 * nothing that the next leader needs. Control loop only.
 */
public final class ClientEvictor {
  private static final Logger logger = LoggerFactory.getLogger(ClientEvictor.class);

  private static final long STEP_NANOS = 100_000_000;
  private static final long MAX_WAIT_NANOS = 30_000_000_000L;
  private static final int MAX_WAITERS = 2_000;
  private static final int CHUNKS_PER_STEP = 256;
  private static final EvictClientResponse DONE = status(EVICTION_STAGE_DONE, 0, "");

  /** The reply waits for another stage than the known one. */
  private record Waiter(
      ClientKey client,
      EvictionStageProto known,
      long deadlineNanos,
      CompletableFuture<EvictClientResponse> reply) {}

  private static final class Progress {
    EvictClientResponse status = status(EVICTION_STAGE_DELEGATIONS, 0, "");

    /** The servers that may not know of the ended sessions; null until those have ended. */
    @Nullable Deque<ServerId> servers;

    /** The chunks to settle, each with its last version when all servers knew; null until then. */
    @Nullable Map<ChunkHandle, Long> chunks;

    boolean finishing;
  }

  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final TermTasks tasks;
  private final EventSink events;
  private final Proposer log;
  private final SessionMonitor sessions;
  private final CacheLeases caches;
  private final LockManager locks;
  private final HeartbeatService heartbeats;
  private final ChunkCloser closer;
  private final ReconfigurationRequests requests;
  private final Map<ClientKey, Progress> running = new TreeMap<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private boolean stepScheduled;

  ClientEvictor(
      TermContext context,
      Proposer log,
      SessionMonitor sessions,
      CacheLeases caches,
      LockManager locks,
      HeartbeatService heartbeats,
      ChunkCloser closer,
      ReconfigurationRequests requests) {
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.events = context.events();
    this.log = log;
    this.sessions = sessions;
    this.caches = caches;
    this.locks = locks;
    this.heartbeats = heartbeats;
    this.closer = closer;
    this.requests = requests;
  }

  /** Refuses a bad id or stage, before the request reaches the control loop. */
  public static void check(EvictClientRequest request) {
    if (request.getClient().length() != ClientKey.DIGITS) {
      throw LeaseFsException.invalid(
          "a client's id has " + ClientKey.DIGITS + " hexadecimal digits");
    }
    var _ = ClientKey.first(request.getClient());
    ProtoEnums.requireKnown(request);
  }

  /** Begins the eviction unless it has begun, and replies with its progress. */
  public void evict(
      EvictClientRequest request,
      Optional<Identity> caller,
      CompletableFuture<EvictClientResponse> reply) {

    ClientKey client = ClientKey.first(request.getClient());
    if (metadata.read(view -> view.evicted().contains(client))) {
      await(client, request, reply);
      return;
    }
    log.proposeFor(
        reply,
        new Operation.BeginEviction(client),
        value -> {
          record(EventKind.CLIENT_EVICTING, client, caller, value);
          await(client, request, reply);
        });
  }

  /** Called once a second. Continues the evictions of earlier leaders. */
  void tick() {
    if (!stepScheduled) {
      step();
    }
  }

  /** Sends the waiting requests to the next leader. */
  void close() {
    waiters.forEach(waiter -> waiter.reply.completeExceptionally(term.notServing()));
  }

  private void await(
      ClientKey client, EvictClientRequest request, CompletableFuture<EvictClientResponse> reply) {
    if (waiters.size() >= MAX_WAITERS) {
      reply.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY, "too many requests wait for evictions", "try again"));
      return;
    }
    long deadline = clock.nanos() + Math.clamp(request.getWaitNanos(), 0, MAX_WAIT_NANOS);
    waiters.add(new Waiter(client, request.getKnown(), deadline, reply));
    tick();
  }

  private void step() {
    stepScheduled = false;
    List<ClientKey> unfinished = metadata.read(view -> view.evicted().unfinished());
    running.keySet().retainAll(new HashSet<>(unfinished));
    for (ClientKey client : unfinished) {
      Progress progress = running.computeIfAbsent(client, _ -> new Progress());
      progress.status = advance(client, progress);
    }
    waiters.removeIf(this::answer);
    if (!running.isEmpty() || !waiters.isEmpty()) {
      stepScheduled = true;
      tasks.after(STEP_NANOS, this::step);
    }
  }

  private boolean answer(Waiter waiter) {
    ClientKey client = waiter.client;
    Progress progress = running.get(client);
    if (metadata.read(view -> view.evicted().isFinished(client))) {
      waiter.reply.complete(DONE);
    } else if (progress != null
        && (clock.nanos() >= waiter.deadlineNanos || waiter.known != progress.status.getStage())) {
      waiter.reply.complete(progress.status);
    }
    return waiter.reply.isDone();
  }

  /** Each step begins when the previous one has nothing left to wait for. */
  private EvictClientResponse advance(ClientKey client, Progress progress) {
    return awaitDelegations(client)
        .or(() -> endWriters(client))
        .or(() -> awaitServers(progress))
        .or(() -> settleChunks(client, progress))
        .or(() -> awaitLeases(client))
        .orElseGet(() -> finish(client, progress));
  }

  private Optional<EvictClientResponse> awaitDelegations(ClientKey client) {
    return longest(
        EVICTION_STAGE_DELEGATIONS,
        cacheSessions(client)
            .filter(CacheSessionEntry::delegates)
            .map(entry -> caches.remainingNanos(entry.session())));
  }

  /** The log refuses the client's changes by now, so it gains no session and no opening. */
  private Optional<EvictClientResponse> endWriters(ClientKey client) {
    List<SessionId> writers = metadata.read(view -> new ClientReads(view).writeSessions(client));
    for (SessionId session : writers) {
      if (!metadata.read(view -> excludesOthers(view, session))) {
        sessions.endEarly(session);
      }
    }
    return longest(EVICTION_STAGE_WRITERS, writers.stream().map(sessions::remainingNanos));
  }

  private static boolean excludesOthers(StateView view, SessionId session) {
    return new ClientReads(view)
        .openFiles(session).stream()
            .filter(file -> !view.hasExpiredOpening(file))
            .flatMap(file -> view.file(file).stream())
            .flatMap(file -> file.openings().stream())
            .anyMatch(FileEntry.Opening::exclusive);
  }

  /** A server without a session has no lease, and learns of the ends with its next grant. */
  private Optional<EvictClientResponse> awaitServers(Progress progress) {
    if (progress.servers == null) {
      progress.servers = new ArrayDeque<>();
      for (ServerEntry server : metadata.read(StateView::servers)) {
        progress.servers.add(server.server());
      }
    }
    while (!progress.servers.isEmpty()) {
      ServerId server = progress.servers.getFirst();
      if (!heartbeats.knowsEvictions(server)
          && metadata.read(view -> view.server(server)).flatMap(ServerEntry::session).isPresent()) {
        return Optional.of(status(EVICTION_STAGE_CHUNKSERVERS, 0, server.name()));
      }
      progress.servers.removeFirst();
    }
    return Optional.empty();
  }

  /**
   * A write that a primary has already ordered may commit at any time. A seal or a later version
   * decides for good whether the chunk contains it.
   */
  private Optional<EvictClientResponse> settleChunks(ClientKey client, Progress progress) {
    if (progress.chunks == null) {
      progress.chunks = new TreeMap<>();
      for (ChunkEntry chunk : metadata.read(view -> view.evicted().chunksLeftOpen(client))) {
        progress.chunks.put(chunk.handle(), chunk.lastVersion());
      }
    }
    Iterator<Map.Entry<ChunkHandle, Long>> rest = progress.chunks.entrySet().iterator();
    for (int i = 0; i < CHUNKS_PER_STEP && rest.hasNext(); i++) {
      Map.Entry<ChunkHandle, Long> awaited = rest.next();
      ChunkEntry chunk = metadata.chunk(awaited.getKey());
      if (chunk == null || isSettled(chunk, awaited.getValue())) {
        rest.remove();
      } else if (closer.hasNoWriter(chunk)) {
        closer.closeIfUnused(chunk.handle());
      } else if (!chunk.isSealed() && chunk.pending().isEmpty()) {
        requests.want(chunk.handle(), ReconfigurationReason.FENCE, ReconfigurationKind.KEEP_OPEN);
      }
    }
    return progress.chunks.keySet().stream()
        .findFirst()
        .map(chunk -> status(EVICTION_STAGE_CHUNKS, 0, chunk.toString()));
  }

  /** After an early seal, the former primary may serve reads until its lease has ended. */
  private static boolean isSettled(ChunkEntry chunk, long lastVersion) {
    return chunk.isSealed() ? chunk.lease().isEmpty() : chunk.active().version() > lastVersion;
  }

  private Optional<EvictClientResponse> awaitLeases(ClientKey client) {
    return longest(
        EVICTION_STAGE_LEASES,
        Stream.concat(
            cacheSessions(client).map(entry -> caches.remainingNanos(entry.session())),
            metadata.read(view -> view.locks().sessionsOf(client)).stream()
                .map(locks::remainingNanos)));
  }

  private EvictClientResponse finish(ClientKey client, Progress progress) {
    if (!progress.finishing) {
      progress.finishing = true;
      log.propose(
          new Operation.FinishEviction(client),
          (committed, _) -> {
            progress.finishing = false;
            if (committed != null
                && committed.result() instanceof OperationResult.Applied applied) {
              record(EventKind.CLIENT_EVICTED, client, Optional.empty(), applied.value());
            }
          });
    }
    return progress.status;
  }

  private Stream<CacheSessionEntry> cacheSessions(ClientKey client) {
    return metadata.read(view -> new ClientReads(view).cacheSessions(client)).stream();
  }

  private static Optional<EvictClientResponse> longest(
      EvictionStageProto stage, Stream<Long> remainingNanos) {
    return remainingNanos.max(Long::compare).map(nanos -> status(stage, nanos, ""));
  }

  private static EvictClientResponse status(
      EvictionStageProto stage, long remainingNanos, String subject) {
    return EvictClientResponse.newBuilder()
        .setStage(stage)
        .setRemainingNanos(remainingNanos)
        .setSubject(subject)
        .build();
  }

  /** Records nothing for an operation that only repeated an earlier one. */
  private void record(
      EventKind kind, ClientKey client, Optional<Identity> caller, OperationResult.Value value) {
    if (value.equals(new OperationResult.Counted(1))) {
      Map<String, String> fields = new TreeMap<>(Map.of("client", client.toString()));
      caller.ifPresent(identity -> fields.put("by", identity.name()));
      logger.info(
          "eviction {} client={}", kind == EventKind.CLIENT_EVICTED ? "done" : "begun", client);
      events.record(kind, Optional.empty(), Optional.empty(), 0, fields);
    }
  }
}
