package io.leasefs.client.write.append;

import io.leasefs.common.api.MutationKind;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The chunk a file is being appended to: its layout, the server to send to, and how full it is. */
final class ChunkCursor<T> {
  private static final Backoff LAYOUT_WAITS = new Backoff(50_000_000L, 1_000_000_000L);

  /** A spare is requested when the room left is at most this many times the bytes in flight. */
  private static final int SPARE_LEAD = 3;

  private final WriteWindow<T> window;
  private final List<WriteAction<T>> actions;
  private final AppendShare share = new AppendShare();
  final UnsyncedAppends unsynced = new UnsyncedAppends();

  @Nullable ChunkLayout chunk;
  Optional<ChunkSeal> seal = Optional.empty();

  /** The newest version in which the chunk is known to be sealed; 0 if none. */
  long sealedIn;

  /** Sent with frames until the new chunk has acknowledged one. */
  Optional<LeaseGrant> initialGrant = Optional.empty();

  @Nullable ServerAddress target;
  private int memberTurn;

  /** The chunk offset after the latest acknowledged append. */
  private long tailKnown;

  /** The value of {@link #sentCumulative} when that append was placed. */
  private long tailCumulative;

  /** The bytes this process has placed in the chunk. */
  private long sentCumulative;

  /** A write was answered NOT_APPLIED and the reason is not known yet. */
  boolean notAppliedUnexplained;

  /** The chunk of the latest layout request. */
  @Nullable ChunkHandle layoutAskedFor;

  boolean layoutAsked;
  boolean layoutWanted;
  int layoutTries;

  /** The latest refusal for lack of space or servers; reported if a write times out. */
  @Nullable LeaseFsException resourceFailure;

  @Nullable SpareChunk<T> spare;
  private boolean spareAsked;

  ChunkCursor(WriteWindow<T> window, List<WriteAction<T>> actions) {
    this.window = window;
    this.actions = actions;
  }

  /** Moves to a chunk that holds none of the writes in the window. */
  void enter(ChunkLayout layout, Optional<LeaseGrant> newGrant) {
    leave();
    spareAsked = false;
    resourceFailure = null;
    chunk = layout;
    seal = layout.seal();
    sealedIn = seal.isPresent() ? layout.configuration().version() : 0;
    initialGrant = newGrant;
    window.boundary = 0;
    tailKnown = 0;
    tailCumulative = 0;
    sentCumulative = 0;
    layoutWanted = false;
    notAppliedUnexplained = false;
    layoutTries = 0;
    memberTurn = 0;
    for (PendingWrite<T> write : window.numbered.values()) {
      write.displace();
      write.cumulative = 0;
      write.sealsHere = false;
    }
    target = layout.primary().map(Location::address).orElse(null);
    if (seal.isPresent()) {
      nextMember();
    } else if (target == null) {
      layoutWanted = true;
    }
  }

  /**
   * Moves to the spare, which is now in the file. The writes that were sent ahead become
   * outstanding.
   */
  void enterSpare(SpareChunk<T> attached, ChunkLayout layout) {
    spare = null;
    boolean unchanged = layout.configuration().equals(attached.layout.configuration());
    enter(layout, unchanged ? attached.grant : Optional.empty());
    boolean resend = attached.failed || !unchanged || seal.isPresent() || target == null;
    for (PendingWrite<T> write : attached.unfinished(window)) {
      write.sent(attached.primary);
      if (resend) {
        write.resend();
      }
      sentCumulative += write.length();
      write.cumulative = sentCumulative;
      askSpareNearEnd(sentCumulative);
    }
  }

  /** Leaves the chunk, from which no answer is awaited. */
  void leave() {
    dropSpare();
    if (chunk != null) {
      actions.add(new WriteAction.Forget<>(chunk.handle()));
    }
    chunk = null;
    seal = Optional.empty();
    target = null;
  }

  void dropSpare() {
    if (spare != null) {
      actions.add(new WriteAction.Forget<>(spare.layout.handle()));
      spare = null;
    }
  }

  boolean hasClaimedSpare() {
    return spare != null && spare.isClaimed();
  }

  ChunkLayout layout() {
    if (chunk == null) {
      throw new IllegalStateException("no chunk");
    }
    return chunk;
  }

  void sealed(ChunkSeal by, long version) {
    if (seal.isEmpty()) {
      seal = Optional.of(by);
    }
    sealedIn = Math.max(sealedIn, version);
  }

  /** Any member can answer for a sealed chunk; this selects the next one. */
  void nextMember() {
    List<Location> locations = layout().locations();
    if (locations.isEmpty()) {
      target = null;
      layoutWanted = true;
    } else {
      target = locations.get(Math.floorMod(memberTurn++, locations.size())).address();
    }
  }

  /** An append was acknowledged at this offset. */
  void appended(PendingWrite<T> write, long offset) {
    if (write.cumulative <= tailCumulative) {
      return;
    }
    long end = offset + write.length();
    if (tailCumulative > 0 && end > tailKnown) {
      share.grew(
          write.cumulative - tailCumulative, end - tailKnown, layout().spec().capacityBytes());
    }
    tailCumulative = write.cumulative;
    tailKnown = end;
  }

  /** Whether other appenders will probably fill the chunk before this new record arrives. */
  boolean exceedsShare(PendingWrite<T> write) {
    return write.stream == null
        && write.cumulative == 0
        && !share.allows(
            sentCumulative - tailCumulative + write.length(),
            layout().spec().capacityBytes() - tailKnown);
  }

  /** Assigns the write to this chunk. It carries the seal if the following write would not fit. */
  void place(PendingWrite<T> write, @Nullable PendingWrite<T> following) {
    long capacity = layout().spec().capacityBytes();
    long tail = tailKnown + (sentCumulative - tailCumulative);
    long end = tail + write.length();
    boolean full =
        end == capacity
            || (following != null && end < capacity && end + following.length() > capacity);
    write.sealsHere = write.kind == MutationKind.APPEND && (write.endsChunk || full);
    sentCumulative += write.length();
    write.cumulative = sentCumulative;
    if (write.sealsHere || write.kind == MutationKind.SEAL || end > capacity) {
      window.boundary = write.sequence;
    } else if (write.isWithinStream()) {
      askSpareNearEnd(end);
    }
  }

  private void askSpareNearEnd(long filledBytes) {
    long room = layout().spec().capacityBytes() - filledBytes;
    if (!spareAsked && room <= SPARE_LEAD * window.inFlightBytes) {
      spareAsked = true;
      actions.add(new WriteAction.AllocateSpare<>(layout().handle()));
    }
  }

  void noteRefusal(LeaseFsException failure) {
    if (failure.code() == ErrorCode.NO_SPACE || failure.code() == ErrorCode.TOO_FEW_SERVERS) {
      resourceFailure = failure;
    }
  }

  void askLayout() {
    if (!layoutWanted || layoutAsked || chunk == null) {
      return;
    }
    layoutWanted = false;
    layoutAsked = true;
    layoutAskedFor = chunk.handle();
    long wait = LAYOUT_WAITS.pauseNanos(layoutTries);
    layoutTries++;
    actions.add(
        new WriteAction.FetchLayout<>(chunk.handle(), chunk.configuration().version(), wait));
  }
}
