package io.leasefs.master.service;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SpaceUsage;
import io.leasefs.common.api.SpaceUsage.Overhead;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.master.cache.lease.CacheLeaseTable.Scope;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.state.SpaceReads;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.reads.ChunkUses;
import io.leasefs.master.state.reads.ChunkUses.Kind;
import io.leasefs.master.state.reads.ChunkUses.Use;
import io.leasefs.master.state.session.Reservations;
import io.leasefs.master.term.Slice;
import io.leasefs.proto.v1.CountSpaceRequest;
import io.leasefs.proto.v1.CountSpaceResponse;
import io.leasefs.proto.v1.FreedBytesProto;
import io.leasefs.proto.v1.MeasuredReplicasProto;
import io.leasefs.proto.v1.SpaceShareProto;
import io.leasefs.proto.v1.StoredBytesProto;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Produces one page of the report on space, in short slices on the control loop. It visits chunks
 * by handle instead of files, so that a chunk counts once however many files share it.
 */
final class SpaceCount {
  private static final int SLICE = 500;
  private static final int MAX_SLICES = SpaceUsage.PAGE_CHUNKS / SLICE;

  /** A chunk with many clones can add a row for each. */
  private static final int MAX_ROWS = 10_000;

  private final Map<String, SpaceShareProto> directories = new TreeMap<>();
  private final Map<String, SpaceShareProto> owners = new TreeMap<>();
  private final Map<String, Long> overhead = new TreeMap<>();
  private SpaceShareProto total = SpaceUsage.NO_SHARE;
  private long unmeasuredChunks;
  private ChunkHandle after;
  private int slices;

  private final LeaderState leader;
  private final CountSpaceRequest request;
  private final Optional<Identity> caller;
  private final CompletableFuture<CountSpaceResponse> reply;
  private final FilePath directory;
  private final boolean superuser;
  private final boolean withOverhead;

  /** Fails unless the caller may list the directory. */
  SpaceCount(
      LeaderState leader,
      CountSpaceRequest request,
      Optional<Identity> caller,
      CompletableFuture<CountSpaceResponse> reply) {
    this.leader = leader;
    this.request = request;
    this.caller = caller;
    this.reply = reply;
    after = new ChunkHandle(request.getAfter());
    directory =
        leader.metadata.read(view ->
            new SpaceReads(view).requireListable(new FilePath(request.getDirectory()), caller));
    superuser = caller.map(Identity::isSuperuser).orElse(true);
    withOverhead = directory.isRoot() && superuser;
  }

  /** Refuses a bad path or handle, before the request reaches the control loop. */
  static void check(CountSpaceRequest request) {
    var _ = new FilePath(request.getDirectory());
    var _ = new ChunkHandle(request.getAfter());
    request
        .getMeasuredMap()
        .forEach((chunk, measured) -> {
          var _ = new ChunkHandle(chunk);
          var _ = new ChunkHandle(measured.getSharedWith());
        });
  }

  /** Before the first page, mounts send the changes that they have delayed. */
  void start() {
    if (after.value() == 0) {
      leader
          .caches
          .gate()
          .beforeLookup(Optional.empty(), Scope.ofSubtree(directory), reply, this::run);
    } else {
      run();
    }
  }

  private void run() {
    boolean more = leader.metadata.read(this::countSlice);
    if (more && ++slices < MAX_SLICES && directories.size() + owners.size() < MAX_ROWS) {
      leader.tasks.background(reply, this::run);
    } else {
      CountSpaceResponse.Builder page =
          CountSpaceResponse.newBuilder()
              .setTotal(total)
              .putAllDirectories(directories)
              .putAllOwners(owners)
              .putAllOverhead(overhead)
              .setUnmeasuredChunks(unmeasuredChunks);
      if (more) {
        page.setNext(after.value());
      }
      reply.complete(page.build());
    }
  }

  /** Returns whether chunks may be left. */
  private boolean countSlice(StateView view) {
    NavigableSet<ChunkHandle> handles = new TreeSet<>(view.handlesAfter(after, SLICE + 1));
    if (withOverhead) {
      handles.addAll(leader.replicas.chunksAfter(after, SLICE + 1));
    }
    ChunkUses uses = new SpaceReads(view).uses(directory, caller);
    Slice slice = new Slice(leader.clock, SLICE);
    for (ChunkHandle handle : handles) {
      if (!slice.take()) {
        return true;
      }
      view.chunk(handle).ifPresent(chunk -> countMembers(view, chunk, uses));
      if (withOverhead) {
        countOtherReplicas(view, handle);
      }
      after = handle;
    }
    return false;
  }

  private void countMembers(StateView view, ChunkEntry chunk, ChunkUses all) {
    List<Use> uses = all.of(chunk);
    long bytes = storedBytes(view, chunk);
    MeasuredReplicasProto measured = request.getMeasuredMap().get(chunk.handle().value());
    long shared = measured == null || !superuser ? 0 : Math.min(measured.getSharedBytes(), bytes);
    if (measured != null && shared > 0) {
      // Disk blocks that two chunks share are kept for the uses of both.
      List<Use> both = new ArrayList<>();
      view.chunk(new ChunkHandle(measured.getSharedWith()))
          .ifPresent(older -> both.addAll(all.of(older)));
      both.addAll(uses);
      var _ = count(view, chunk, both, shared);
      bytes -= shared;
    }
    if (count(view, chunk, uses, bytes) && chunk.loggedLength().isEmpty() && measured == null) {
      unmeasuredChunks++;
    }
  }

  /** Returns whether these bytes of the chunk count for a row. */
  private boolean count(StateView view, ChunkEntry chunk, List<Use> uses, long bytes) {
    if (uses.isEmpty()) {
      Stripe stripe = view.stripes().of(chunk.handle()).orElse(null);
      // Parity counts through the shares of its data chunks.
      if (withOverhead && (stripe == null || stripe.data().contains(chunk.handle()))) {
        addOverhead(stripe == null ? Overhead.AWAITING_DELETION : Overhead.STRIPE_REMNANTS, bytes);
      }
      return false;
    }
    // A clone that shares all its chunks has a row too, although nothing counts towards it.
    uses.stream()
        .map(Use::row)
        .filter(Objects::nonNull)
        .limit(MAX_ROWS)
        .forEach(row -> directories.putIfAbsent(row, SpaceUsage.NO_SHARE));
    Use counted = Collections.min(uses, Comparator.comparing(Use::kind));
    String row = counted.row();
    if (row == null) {
      return false;
    }
    total = SpaceUsage.sum(total, share(bytes, counted, uses, use -> use.row() != null));
    directories.merge(
        row, share(bytes, counted, uses, use -> row.equals(use.row())), SpaceUsage::sum);
    owners.merge(
        counted.owner(),
        share(
            bytes, counted, uses, use -> use.row() != null && use.owner().equals(counted.owner())),
        SpaceUsage::sum);
    return true;
  }

  /** Deleting frees a chunk only if all its uses are among those that are deleted. */
  private static SpaceShareProto share(
      long bytes, Use counted, List<Use> uses, Predicate<Use> included) {
    Kind kind = counted.kind();
    boolean freed = uses.stream().allMatch(use -> included.test(use) && use.kind() != Kind.OPEN);
    long freedAlone = freed && uses.stream().allMatch(use -> use.kind() == kind) ? bytes : 0;
    return SpaceShareProto.newBuilder()
        .setStored(
            StoredBytesProto.newBuilder()
                .setFiles(kind == Kind.FILE ? bytes : 0)
                .setSnapshots(kind == Kind.SNAPSHOT ? bytes : 0)
                .setTrash(kind == Kind.TRASH ? bytes : 0)
                .setOpen(kind == Kind.OPEN ? bytes : 0))
        .setFreed(
            FreedBytesProto.newBuilder()
                .setFiles(kind == Kind.FILE ? freedAlone : 0)
                .setSnapshots(kind == Kind.SNAPSHOT ? freedAlone : 0)
                .setTrash(kind == Kind.TRASH ? freedAlone : 0)
                .setAll(freed ? bytes : 0))
        .build();
  }

  /** What the members store, and the chunk's share of its stripe's parity. */
  private long storedBytes(StateView view, ChunkEntry chunk) {
    MasterApi.Usage logged = new SpaceReads(view).usage(chunk.handle());
    MeasuredReplicasProto measured = request.getMeasuredMap().get(chunk.handle().value());
    if (measured == null || measured.getReplicas() <= 0) {
      return logged.storedBytes();
    }
    int replicas = Math.min(measured.getReplicas(), chunk.active().members().size());
    return logged.storedBytes()
        + replicas * (measured.getBytes() / measured.getReplicas() - logged.lengthBytes());
  }

  /** Counts the replicas that chunkservers report although they are not members of a chunk. */
  private void countOtherReplicas(StateView view, ChunkHandle handle) {
    Optional<ChunkEntry> chunk = view.chunk(handle);
    MeasuredReplicasProto measured = request.getMeasuredMap().get(handle.value());
    leader
        .replicas
        .of(handle)
        .forEach((server, report) -> {
          if (chunk.flatMap(entry -> entry.active().memberAt(server)).isEmpty()) {
            long bytes =
                measured == null || measured.getReplicas() <= 0
                    ? report.lengthBytes()
                    : measured.getBytes() / measured.getReplicas();
            addOverhead(whyKept(view, chunk, server, report), bytes);
          }
        });
  }

  private Overhead whyKept(
      StateView view, Optional<ChunkEntry> chunk, ServerId server, ReplicaReport report) {
    boolean incomplete =
        chunk.isPresent()
            ? chunk.get().learnerAt(server).isPresent()
            : view.reservation(report.spec().handle(), server) == Reservations.Status.ACTIVE;
    if (incomplete) {
      return Overhead.INCOMPLETE;
    }
    return leader.orphans.isQuarantined(server, report)
        ? Overhead.QUARANTINE
        : Overhead.AWAITING_DELETION;
  }

  private void addOverhead(Overhead part, long bytes) {
    overhead.merge(part.text(), bytes, Long::sum);
  }
}
