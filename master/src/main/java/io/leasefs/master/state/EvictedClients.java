package io.leasefs.master.state;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.RequestHistory;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;

/** The logged state of evictions (protocol, section 20). The public methods only read. */
public final class EvictedClients {
  /** Beyond this many finished evictions, the oldest is forgotten. */
  static final int MAX_FINISHED = 10_000;

  static final int MAX_UNFINISHED = 1_000;

  private final RequestHistory history;
  private final CacheSessionTable cacheSessions;
  private final LockTable locks;
  private final Namespace namespace;
  private final Set<ClientKey> unfinished = new LinkedHashSet<>();
  private final SequencedSet<ClientKey> finished = new LinkedHashSet<>();
  private final FormerWriters formerWriters;
  private long requiredWatermark;

  EvictedClients(
      RequestHistory history,
      CacheSessionTable cacheSessions,
      LockTable locks,
      Namespace namespace) {
    this.history = history;
    this.cacheSessions = cacheSessions;
    this.locks = locks;
    this.namespace = namespace;
    this.formerWriters = new FormerWriters(file -> !namespace.chunks.inUse(file).isEmpty());
  }

  /** Whether the client's eviction has begun, or finished. */
  public boolean contains(ClientKey client) {
    return unfinished.contains(client) || finished.contains(client);
  }

  public boolean isFinished(ClientKey client) {
    return finished.contains(client);
  }

  public List<ClientKey> unfinished() {
    return List.copyOf(unfinished);
  }

  /** A delegation is the right to make changes, so they are accepted until it has ended. */
  public boolean refusesChanges(ClientKey client) {
    return contains(client)
        && cacheSessions.of(client).stream().noneMatch(CacheSessionEntry::delegates);
  }

  /** A chunkserver with at least this watermark knows of every ended session of these clients. */
  public long requiredWatermark() {
    return requiredWatermark;
  }

  /** The chunks that are open, or have a lease, in the files that the client has had open. */
  public List<ChunkEntry> chunksLeftOpen(ClientKey client) {
    return formerWriters
        .filesOf(client)
        .flatMap(file -> namespace.chunks.inUse(file).stream())
        .map(namespace.chunks::get)
        .toList();
  }

  /** The answer to a request that an evicted client may not make. */
  public static LeaseFsException refusal(ErrorCode code, ClientKey client) {
    return new LeaseFsException(
        code,
        ErrorReason.CLIENT_EVICTED,
        "an administrator has evicted this client ("
            + client
            + "); restart the program or mount again");
  }

  void checkNotEvicted(ClientKey client) {
    if (contains(client)) {
      throw refusal(ErrorCode.FENCED, client);
    }
  }

  Value begin(ClientKey client, long ordinal) {
    namespace.level.require(RuleChange.CLIENT_EVICTION);
    if (contains(client)) {
      return new OperationResult.Counted(0);
    }
    if (unfinished.size() >= MAX_UNFINISHED) {
      throw new LeaseFsException(
          ErrorCode.BUSY, MAX_UNFINISHED + " evictions are in progress; wait until some are done");
    }
    unfinished.add(client);
    requiredWatermark = ordinal;
    return new OperationResult.Counted(1);
  }

  Value finish(ClientKey client) {
    if (!history.sessionsOf(client.value()).isEmpty()
        || !cacheSessions.of(client).isEmpty()
        || !locks.sessionsOf(client).isEmpty()) {
      throw new LeaseFsException(ErrorCode.BUSY, "client " + client + " still has a session");
    }
    if (!unfinished.remove(client)) {
      return new OperationResult.Counted(0);
    }
    finished.add(client);
    if (finished.size() > MAX_FINISHED) {
      finished.removeFirst();
    }
    return new OperationResult.Counted(1);
  }

  /** Called before the session's files are closed. */
  void sessionEnding(ClientKey client, SessionId session, long ordinal) {
    namespace.writers.openFiles(session).forEach(file -> closed(file, client));
    if (contains(client)) {
      requiredWatermark = ordinal;
    }
  }

  /** Called when a client loses its locks on files; see {@link LostLockFence}. */
  void requireWatermark(long ordinal) {
    requiredWatermark = ordinal;
  }

  void closed(FileId file, ClientKey client) {
    if (namespace.has(RuleChange.CLIENT_EVICTION)) {
      formerWriters.add(file, client);
    }
  }

  /** Called when the feature level allows evictions. Nothing tells who has closed a file before. */
  void enabled() {
    namespace.chunks.filesInUse().forEach(formerWriters::addUnknown);
  }

  void write(StateSink sink) {
    sink.number(requiredWatermark);
    for (Set<ClientKey> clients : List.of(unfinished, finished)) {
      sink.list(clients, client -> sink.number(client.value()));
    }
    formerWriters.write(sink);
  }

  void read(StateSource source) {
    requiredWatermark = source.number();
    for (Set<ClientKey> clients : List.of(unfinished, finished)) {
      clients.addAll(source.list(() -> new ClientKey(source.number())));
    }
    formerWriters.read(source);
  }
}
