package io.leasefs.master.tolerance;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Searches the chunks of some servers for one that needs them, in short slices on the control loop.
 */
final class StopCheck {
  private static final int SLICE = 500;
  private static final ChunkHandle START = new ChunkHandle(0);

  private final StateReads metadata;
  private final TermTasks tasks;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Holders holders;
  private final WriteCheck writes;
  private final Set<ServerId> stopping;
  private final CompletableFuture<Optional<String>> reply;
  private final ArrayDeque<ServerId> unvisited;

  private final ArrayDeque<ChunkHandle> due = new ArrayDeque<>();

  /** The open chunks come first, because their servers may not have reported them. */
  private boolean openVisited;

  private ChunkHandle cursor = START;

  StopCheck(
      TermContext context,
      Holders holders,
      WriteCheck writes,
      Set<ServerId> stopping,
      CompletableFuture<Optional<String>> reply) {
    this.metadata = context.metadata();
    this.tasks = context.tasks();
    this.servers = context.servers();
    this.replicas = context.replicas();
    this.holders = holders;
    this.writes = writes;
    this.stopping = stopping;
    this.reply = reply;
    unvisited = new ArrayDeque<>(stopping);
  }

  void run() {
    Optional<String> obstacle = missingReport().or(this::checkSlice);
    if (obstacle.isPresent() || (due.isEmpty() && unvisited.isEmpty())) {
      reply.complete(obstacle.or(writes::obstacleToNewFiles));
    } else {
      tasks.background(reply, this::run);
    }
  }

  private Optional<String> missingReport() {
    return servers.where(ServerStatus::owesFullReport).stream()
        .map(Server::id)
        .findFirst()
        .map(server -> server + " has not reported its replicas yet");
  }

  private Optional<String> checkSlice() {
    if (due.isEmpty()) {
      addPage();
    }
    Set<ServerId> absent = new HashSet<>(stopping);
    absent.addAll(holders.unresponsive());
    for (int i = 0; i < SLICE && !due.isEmpty(); i++) {
      ChunkEntry entry = metadata.chunk(due.removeFirst());
      if (entry != null && isAffected(entry)) {
        Optional<String> obstacle =
            unreadable(entry, absent).map(this::describe).or(() -> stalled(entry, absent));
        if (obstacle.isPresent()) {
          return obstacle;
        }
      }
    }
    return Optional.empty();
  }

  private void addPage() {
    due.addAll(
        openVisited
            ? replicas.at(unvisited.getFirst(), cursor, SLICE)
            : metadata.read(view -> view.unsealedChunks(cursor, SLICE)));
    if (due.size() == SLICE) {
      cursor = due.getLast();
      return;
    }
    if (openVisited) {
      unvisited.removeFirst();
    }
    openVisited = true;
    cursor = START;
  }

  /** A corrupt replica counts, because it may have the only intact copy of a block. */
  private boolean isAffected(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(Member::server)
        .anyMatch(server -> stopping.contains(server) && servers.status(server).isAlive());
  }

  /** This chunk or another of its stripe, if a file has it and the other servers do not. */
  private Optional<ChunkEntry> unreadable(ChunkEntry entry, Set<ServerId> absent) {
    List<ChunkEntry> members = metadata.read(view -> view.stripes().members(entry.handle()));
    List<ChunkEntry> missing =
        (members.isEmpty() ? List.of(entry) : members)
            .stream().filter(one -> absent.containsAll(holders.of(one))).toList();
    int parity = metadata.stripe(entry.handle()).map(stripe -> stripe.scheme().parity()).orElse(0);
    return missing.size() <= parity
        ? Optional.empty()
        : missing.stream()
            .filter(one -> metadata.read(view -> view.stripes().liveFile(one)).isPresent())
            .findFirst();
  }

  /** Describes an open chunk that would keep a replica, but too few servers to be used. */
  private Optional<String> stalled(ChunkEntry entry, Set<ServerId> absent) {
    if (entry.isSealed() || writes.allowsEveryFile() || metadata.isDeleted(entry)) {
      return Optional.empty();
    }
    List<ServerId> left = holders.of(entry).stream().filter(one -> !absent.contains(one)).toList();
    return metadata
        .file(entry)
        .filter(file -> !writes.canReconfigure(left, file.replication()))
        .map(_ -> name(entry) + " is being written, which needs two chunkservers");
  }

  private String describe(ChunkEntry entry) {
    return name(entry)
        + " would have no intact replica"
        + (metadata.stripe(entry.handle()).isPresent() ? ", and its stripe too few members" : "");
  }

  private String name(ChunkEntry entry) {
    String file =
        metadata
            .read(view -> view.path(view.references().keeper(entry)))
            .map(path -> " of " + path)
            .orElse("");
    return "chunk " + entry.handle() + file;
  }
}
