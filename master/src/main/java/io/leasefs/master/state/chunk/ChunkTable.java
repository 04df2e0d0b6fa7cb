package io.leasefs.master.state.chunk;

import com.google.common.collect.Iterables;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * All chunks and their indexes. Chunks that are being written or repaired are objects; the rest are
 * in {@link PackedChunks}. Holes are not in the table; files refer to them as to shared chunks.
 */
public final class ChunkTable {
  /** Repair and access checks visit all references of a chunk, so clones cannot add more. */
  public static final int MAX_SHARERS = 10_000;

  private static final Usage NO_USAGE = new Usage(0, 0, 0, 0, 0);
  private static final int SCAN_CHUNKS = 1024;

  private final NavigableMap<ChunkHandle, ChunkEntry> active = new TreeMap<>();
  private final PackedChunks packed = new PackedChunks();
  private final SharedReferences shared = new SharedReferences();
  private final StripeTable stripes = new StripeTable();
  private final DetachedChunks detached = new DetachedChunks();
  private final SortedMap<ServerId, Integer> countByServer = new TreeMap<>();
  private final Map<ServerId, Long> bytesByServer = new HashMap<>();
  private final TreeMultimap<SessionId, ChunkHandle> bySession = TreeMultimap.create();
  private final NavigableSet<ChunkHandle> leased = new TreeSet<>();
  private final NavigableSet<ChunkHandle> unsealed = new TreeSet<>();
  private final NavigableSet<ChunkHandle> changing = new TreeSet<>();
  private final NavigableSet<ChunkHandle> learning = new TreeSet<>();
  private final NavigableSet<ChunkHandle> fixed = new TreeSet<>();

  /** By owner, the chunks that are unsealed, leased or changing, or have a fixed length. */
  private final TreeMultimap<FileId, ChunkHandle> inUse = TreeMultimap.create();

  /** The length at which each reopened chunk was last sealed. Its file counts it meanwhile. */
  private final SortedMap<ChunkHandle, Long> reopenedLengths = new TreeMap<>();

  private final EffectsRecorder effects = new EffectsRecorder();

  private UsageListener usageListener = (_, _, _) -> {};
  private ObjLongConsumer<FileId> reservationListener = (file, change) -> {};
  private long size;
  private long members;

  /** Learns by how much a chunk or hole has changed the usage of a file that contains it. */
  public interface UsageListener {
    void changed(ChunkHandle chunk, ChunkReference position, Usage change);
  }

  /** Reports by how much each later change alters the usage of the chunk's file. */
  public void onUsageChange(UsageListener listener) {
    usageListener = listener;
  }

  /** Reports each change of {@link #reservedBytes}, also while a checkpoint is read. */
  public void onReservationChange(ObjLongConsumer<FileId> listener) {
    reservationListener = listener;
  }

  /** This table reports every change of a chunk there. */
  public EffectsRecorder effects() {
    return effects;
  }

  public @Nullable ChunkEntry find(ChunkHandle handle) {
    ChunkEntry entry = active.get(handle);
    if (entry != null) {
      return entry;
    }
    entry = packed.find(handle.value());
    return entry != null && isDetached(handle) ? entry.at(Stripe.NO_FILE).asSealedForEver() : entry;
  }

  /** Like {@link #find}, but rejects the operation if there is no such chunk. */
  public ChunkEntry require(ChunkHandle handle) {
    ChunkEntry chunk = find(handle);
    if (chunk == null) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, "chunk " + handle + ": no such chunk");
    }
    return chunk;
  }

  /** Unlike {@link #find}, also describes a hole, which no file owns. */
  public ChunkEntry get(ChunkHandle handle) {
    if (handle.isHole()) {
      return ChunkEntry.hole(
          new ChunkSpec(handle, new FileId(0), ChunkSpec.MAX_CAPACITY, Durability.REPLICATED), 0);
    }
    return Objects.requireNonNull(find(handle), handle::toString);
  }

  /** Adds or replaces. The chunk's file must exist. */
  public void put(ChunkEntry entry) {
    effects.changed(entry.handle());
    store(entry);
  }

  /** Adds the sealed chunk of a small file. */
  public void addSmall(ChunkEntry entry) {
    effects.routine(entry.handle());
    store(entry);
  }

  /** Changes every chunk without reporting it, because a new generation gets a new leader state. */
  public void enterGeneration(int generation) {
    forEach(chunk -> store(chunk.inGeneration(generation)));
  }

  private void store(ChunkEntry changed) {
    ChunkEntry entry = changed.normalized();
    ChunkEntry old = find(entry.handle());
    Usage before = old == null ? NO_USAGE : usage(old);
    if (old != null) {
      count(old, -1);
      index(old, /* add= */ false);
    }
    if (entry.loggedLength().isPresent() || before.lengthBytes() == 0) {
      reopenedLengths.remove(entry.handle());
    } else {
      reopenedLengths.put(entry.handle(), before.lengthBytes());
    }
    if (PackedChunks.accepts(entry)) {
      active.remove(entry.handle());
      packed.put(entry);
    } else {
      if (active.put(entry.handle(), entry) == null && old != null) {
        packed.remove(entry.handle().value());
      }
      index(entry, /* add= */ true);
    }
    count(entry, 1);
    reportUsage(entry, before, usage(entry));
  }

  public void remove(ChunkHandle handle) {
    ChunkEntry old = get(handle);
    effects.changed(handle);
    if (active.remove(handle) == null) {
      packed.remove(handle.value());
    }
    count(old, -1);
    index(old, /* add= */ false);
    reportUsage(old, usage(old), NO_USAGE);
    reopenedLengths.remove(handle);
  }

  private void reportUsage(ChunkEntry entry, Usage before, Usage after) {
    if (!before.equals(after) && entry.hasOwner()) {
      usageListener.changed(entry.handle(), entry.owner(), sum(after, before, -1));
    }
  }

  private void count(ChunkEntry entry, int sign) {
    size += sign;
    for (Member member : entry.active().members()) {
      members += sign;
      count(member.server(), entry, sign);
    }
    for (Learner learner : entry.learners()) {
      if (entry.active().memberAt(learner.member().server()).isEmpty()) {
        count(learner.member().server(), entry, sign);
      }
    }
  }

  private void count(ServerId server, ChunkEntry entry, int sign) {
    addBytes(server, sign * entry.seal().map(ChunkSeal::lengthBytes).orElse(0L));
    countByServer.merge(server, sign, (a, b) -> a + b == 0 ? null : a + b);
  }

  private void addBytes(ServerId server, long bytes) {
    if (bytes != 0) {
      bytesByServer.merge(server, bytes, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  private void index(ChunkEntry entry, boolean add) {
    ChunkHandle handle = entry.handle();
    entry.lease().ifPresent(lease -> change(bySession.get(lease.session()), handle, add));
    change(leased, handle, add && entry.lease().isPresent());
    change(unsealed, handle, add && !entry.isSealed());
    change(changing, handle, add && entry.pending().isPresent());
    change(fixed, handle, add && entry.hasFixedLength());
    change(learning, handle, add && !entry.learners().isEmpty());
    if (!entry.isShareable() || entry.lease().isPresent()) {
      change(inUse.get(entry.spec().file()), handle, add);
    }
    long reserved = reservedBytes(entry);
    if (reserved != 0) {
      reservationListener.accept(entry.spec().file(), add ? reserved : -reserved);
    }
  }

  private static void change(NavigableSet<ChunkHandle> set, ChunkHandle handle, boolean in) {
    if (in) {
      set.add(handle);
    } else {
      set.remove(handle);
    }
  }

  // ---------------------------------------------------------------- sharing

  /** Adds a reference besides that of the chunk's owner, the file that its entry names. */
  public void share(ChunkHandle handle, ChunkReference reference) {
    effects.routine(handle);
    if (!handle.isHole()) {
      shared.add(handle, reference);
    }
    usageListener.changed(handle, reference, sharedUsage(handle));
  }

  /**
   * Removes a reference, and the chunk with its last one unless a stripe needs it. If the reference
   * is the owner's, the newest of the other files becomes the owner.
   */
  public void release(ChunkHandle handle, ChunkReference reference) {
    effects.changed(handle);
    if (!isOwner(handle, reference)) {
      if (!handle.isHole()) {
        shared.remove(handle, reference);
      }
      usageListener.changed(handle, reference, sum(NO_USAGE, sharedUsage(handle), -1));
      return;
    }
    Optional<ChunkReference> next = shared.newest(handle);
    if (next.isEmpty() && stripes.of(handle).isEmpty()) {
      remove(handle);
      effects.freed(handle);
      return;
    }
    ChunkEntry entry = get(handle);
    next.ifPresent(heir -> release(handle, heir));
    remove(handle);
    // The former owner's writers may still name this handle, so it is never written again.
    put(entry.at(next.orElse(Stripe.NO_FILE)).asSealedForEver());
  }

  public boolean isShared(ChunkHandle handle) {
    return shared.size() > 0 && shared.newest(handle).isPresent();
  }

  /** Whether a file that contains the chunk at this position is its owner. */
  public boolean isOwner(ChunkHandle handle, ChunkReference reference) {
    return !handle.isHole() && (shared.size() == 0 || !shared.contains(handle, reference));
  }

  /** Whether a file needs its own copy of the chunk in order to change it. */
  public boolean isImmutable(ChunkEntry entry) {
    return entry.sealedForEver() || isShared(entry.handle());
  }

  /** The references other than the owner's. */
  public List<ChunkReference> sharers(ChunkHandle handle) {
    return shared.of(handle);
  }

  public int sharerCount(ChunkHandle handle) {
    return shared.count(handle);
  }

  /** The number of references to all chunks, including those of their owners. */
  public long referenceCount() {
    return size + shared.size();
  }

  /** What the chunk adds to the usage of a file. Its replicas count only towards its owner. */
  public Usage usage(ChunkHandle handle, ChunkReference reference) {
    return isOwner(handle, reference) ? usage(handle) : sharedUsage(handle);
  }

  private Usage sharedUsage(ChunkHandle handle) {
    return usage(usage(handle).lengthBytes(), 0);
  }

  // ---------------------------------------------------------------- detached chunks

  /** Whether the chunk is packed, and only one file refers to it. */
  public boolean canDetach(ChunkHandle handle) {
    return !active.containsKey(handle) && !isShared(handle);
  }

  /**
   * Leaves these chunks without an owner, much faster than {@link #release}. It reads no record, so
   * it cannot report the change of their file's usage.
   */
  public void detach(long[] handles) {
    detached.add(handles);
    for (long handle : handles) {
      effects.changed(new ChunkHandle(handle));
    }
  }

  public boolean hasDetached() {
    return !detached.isEmpty();
  }

  public boolean isDetached(ChunkHandle handle) {
    return hasDetached() && detached.contains(handle);
  }

  /** Frees some detached chunks, or leaves them to their stripes; returns how many. */
  public int releaseDetached(int limit) {
    return detached.remove(
        limit,
        handle -> {
          if (find(handle) != null) { // It may have been freed with its stripe.
            release(handle, Stripe.NO_FILE);
          }
        });
  }

  public void captureDetached(StateSnapshot snapshot) {
    detached.capture(snapshot);
  }

  public void readDetached(StateSource source) {
    detached.read(source);
  }

  // ---------------------------------------------------------------- stripes

  public StripeTable stripes() {
    return stripes;
  }

  /** Adds or replaces. Its members must be in the table. */
  public void put(Stripe stripe) {
    changeParityShares(stripe, () -> stripes.put(stripe));
  }

  /** Also frees the members that no file has. */
  public void remove(Stripe stripe) {
    changeParityShares(stripe, () -> stripes.remove(stripe));
    for (ChunkHandle member : stripe.members()) {
      if (!get(member).hasOwner()) {
        release(member, Stripe.NO_FILE);
      }
    }
  }

  private void changeParityShares(Stripe stripe, Runnable change) {
    List<Usage> before = stripe.data().stream().map(this::usage).toList();
    change.run();
    stripe.members().forEach(effects::changed);
    for (int i = 0; i < before.size(); i++) {
      ChunkEntry entry = get(stripe.data().get(i));
      reportUsage(entry, before.get(i), usage(entry));
    }
  }

  private Usage withParity(ChunkHandle handle, Usage replicas) {
    long share = stripes.parityShare(handle, replicas.lengthBytes());
    return share == 0 ? replicas : sum(replicas, new Usage(0, 0, 0, share, 0), 1);
  }

  // ---------------------------------------------------------------- reads

  public long size() {
    return size;
  }

  /** The number of chunks with a member or learner at the server. */
  public int countAt(ServerId server) {
    return countByServer.getOrDefault(server, 0);
  }

  /** The total length of the sealed chunks with a member or learner at the server. */
  public long bytesAt(ServerId server) {
    return bytesByServer.getOrDefault(server, 0L);
  }

  /** Like {@link #find}, but null for a packed chunk, which has no lease and no pending change. */
  public @Nullable ChunkEntry findActive(ChunkHandle handle) {
    return active.get(handle);
  }

  /**
   * The chunks that a file owns and that are unsealed, leased or changing, or have a fixed length.
   * Of these conditions, a chunk that the file shares with its owner can only have a revoked lease.
   */
  public NavigableSet<ChunkHandle> inUse(FileId owner) {
    return inUse.get(owner);
  }

  /** The files that have chunks {@link #inUse}. */
  public Set<FileId> filesInUse() {
    return inUse.keySet();
  }

  /** What the chunk adds to its file's usage; nothing if it is not in the table. */
  public Usage usage(ChunkHandle handle) {
    if (handle.isHole()) {
      return usage(handle.holeBytes(), 0);
    }
    ChunkEntry entry = active.get(handle);
    return entry != null
        ? usage(entry)
        : withParity(handle, Objects.requireNonNullElse(packed.usage(handle.value()), NO_USAGE));
  }

  private Usage usage(ChunkEntry entry) {
    return withParity(entry.handle(), usage(knownLength(entry), entry.active().members().size()));
  }

  public static Usage usage(long lengthBytes, long replicas) {
    return new Usage(0, 0, lengthBytes, lengthBytes * replicas, 1);
  }

  /** The logged length, or else a lower bound: an open chunk only grows. */
  private long knownLength(ChunkEntry entry) {
    return entry.loggedLength().orElseGet(() -> reopenedLengths.getOrDefault(entry.handle(), 0L));
  }

  /** How far writers can extend the chunk beyond its known length without asking the master. */
  public long reservedBytes(ChunkHandle handle) {
    ChunkEntry entry = active.get(handle);
    return entry == null ? 0 : reservedBytes(entry);
  }

  /** Whether only the chunk's replicas know its length. Packed chunks are all sealed. */
  public boolean lacksLength(ChunkHandle handle) {
    ChunkEntry entry = active.get(handle);
    return entry != null && entry.loggedLength().isEmpty();
  }

  private long reservedBytes(ChunkEntry entry) {
    return entry.hasFinalLength() ? 0 : entry.spec().capacityBytes() - knownLength(entry);
  }

  public NavigableSet<ChunkHandle> leasesOf(SessionId session) {
    return bySession.get(session);
  }

  public NavigableSet<ChunkHandle> leased() {
    return leased;
  }

  public NavigableSet<ChunkHandle> unsealed() {
    return unsealed;
  }

  public NavigableSet<ChunkHandle> changing() {
    return changing;
  }

  public NavigableSet<ChunkHandle> fixed() {
    return fixed;
  }

  public NavigableSet<ChunkHandle> learning() {
    return learning;
  }

  public long memberCount() {
    return members;
  }

  public List<ChunkEntry> after(ChunkHandle handle, int limit) {
    return handlesAfter(handle, limit).stream().map(this::get).toList();
  }

  public List<ChunkHandle> handlesAfter(ChunkHandle handle, int limit) {
    List<ChunkHandle> found = packed.handlesAfter(handle.value(), limit);
    Iterables.limit(active.tailMap(handle, false).keySet(), limit).forEach(found::add);
    Collections.sort(found);
    return found.size() > limit ? found.subList(0, limit) : found;
  }

  /** Visits all chunks in order. The visitor may replace the chunk it is given. */
  public void forEach(Consumer<ChunkEntry> visitor) {
    List<ChunkEntry> page = after(new ChunkHandle(0), SCAN_CHUNKS);
    while (!page.isEmpty()) {
      page.forEach(visitor);
      page = after(page.getLast().handle(), SCAN_CHUNKS);
    }
  }

  // ---------------------------------------------------------------- checkpoint and check

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(new TreeMap<>(reopenedLengths).entrySet()),
        (sink, reopened) -> {
          sink.number(reopened.getKey().value());
          sink.number(reopened.getValue());
        });
    snapshot.addList(new ArrayList<>(active.values()), ChunkEntryCodec::write);
    packed.capture(snapshot);
    shared.capture(snapshot);
    stripes.capture(snapshot);
    snapshot.add(sink -> {
      sink.number(size);
      sink.number(members);
      sink.number(countByServer.size());
      countByServer.forEach((server, count) -> {
        sink.text(server.name());
        sink.number(count);
        sink.number(bytesAt(server));
      });
    });
  }

  /** Fills an empty table. The namespace must have been read. */
  public void read(StateSource source) {
    if (source.format() < 3) {
      source.repeat(() -> put(ChunkEntryCodec.read(source)));
      return;
    }
    source.repeatSince(
        6, () -> reopenedLengths.put(new ChunkHandle(source.number()), source.number()));
    for (ChunkEntry entry : source.list(() -> ChunkEntryCodec.read(source))) {
      active.put(entry.handle(), entry);
      index(entry, /* add= */ true);
    }
    packed.read(source);
    if (source.format() >= 6) {
      shared.read(source);
    }
    stripes.read(source);
    size = source.number();
    members = source.number();
    for (long left = source.number(); left > 0; left--) {
      ServerId server = new ServerId(source.text());
      countByServer.put(server, (int) source.number());
      addBytes(server, source.format() >= 4 ? source.number() : 0);
    }
    if (source.format() == 3) {
      ChunkTable recounted = new ChunkTable();
      forEach(entry -> recounted.count(entry, 1));
      bytesByServer.putAll(recounted.bytesByServer);
    }
  }

  /** Checks each entry, and compares the indexes with rebuilt ones. */
  public void invariant() {
    ChunkTable fresh = new ChunkTable();
    forEach(entry -> {
      ChunkInvariants.check(entry);
      fresh.count(entry, 1);
      fresh.index(entry, /* add= */ true);
    });
    stripes.forEach(stripe -> ChunkInvariants.check(stripe, this));
    boolean equal =
        fresh.countByServer.equals(countByServer)
            && fresh.bytesByServer.equals(bytesByServer)
            && fresh.size == size
            && fresh.bySession.equals(bySession)
            && fresh.leased.equals(leased)
            && fresh.unsealed.equals(unsealed)
            && fresh.changing.equals(changing)
            && fresh.learning.equals(learning)
            && fresh.fixed.equals(fixed)
            && fresh.inUse.equals(inUse)
            && unsealed.containsAll(reopenedLengths.keySet())
            && fresh.members == members;
    if (!equal) {
      throw new IllegalStateException("an index of the chunks differs from the chunks");
    }
  }

  /** Returns {@code a + sign * b}. */
  public static Usage sum(Usage a, Usage b, int sign) {
    return new Usage(
        a.files() + sign * b.files(),
        a.folders() + sign * b.folders(),
        a.lengthBytes() + sign * b.lengthBytes(),
        a.storedBytes() + sign * b.storedBytes(),
        a.chunks() + sign * b.chunks());
  }
}
