package io.leasefs.common.lease;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Derives each chunk's primaries, and the outages between them, from the master's events. Keeps the
 * most recent tenures only. Times are the master's wall clock. Not thread-safe.
 *
 * <p>An outage starts when the primary's connection broke, at its last heartbeat if it went silent,
 * or when a hand-over began. It ends when writers have a primary again. The time after a normal
 * seal or the release of an idle lease is not an outage.
 */
public final class LeaseHistory {
  /** {@link Tenure#how} of a tenure that was followed directly by another grant. */
  public static final String NEXT_VERSION = "NEXT_VERSION";

  static final int MAX_TENURES = 20_000;

  /** A chunk that is added later than this after a seal was not added by a waiting writer. */
  private static final long CONTINUATION_MILLIS = 2_000;

  /**
   * One primary of one chunk at one version.
   *
   * @param endMillis when the master ended the lease; empty while it is held
   * @param how EXPIRED, RELEASED, REVOKED, SEALED or NEXT_VERSION; empty while it is held
   * @param lostMillis when the primary failed, if it did
   * @param heardMillis its last heartbeat, if it failed and the master missed it
   * @param handOverMillis when a hand-over began, if one did
   * @param sealedMillis when the chunk was sealed, if that happened before its next grant
   */
  public record Tenure(
      ChunkHandle chunk,
      ServerId holder,
      long version,
      long fromMillis,
      Optional<Long> endMillis,
      String how,
      Optional<Long> lostMillis,
      Optional<Long> heardMillis,
      Optional<Long> handOverMillis,
      Optional<Long> sealedMillis) {}

  /** A period after the tenure {@code before} in which writers had no primary. */
  public record Outage(Tenure before, long fromMillis, long toMillis) {
    public long millis() {
      return Math.max(0, toMillis - fromMillis);
    }
  }

  /** A tenure that later events may still change. */
  private static final class Draft {
    final ChunkHandle chunk;
    final ServerId holder;
    final long version;
    final long from;
    String how = "";
    Optional<Long> end = Optional.empty();
    Optional<Long> lost = Optional.empty();
    Optional<Long> heard = Optional.empty();
    Optional<Long> changing = Optional.empty();
    Optional<Long> handOver = Optional.empty();
    Optional<Long> sealed = Optional.empty();

    Draft(ClusterEvent event, long from) {
      this.chunk = event.chunk().orElseThrow();
      this.holder = event.subject().orElseThrow();
      this.version = event.version();
      this.from = from;
    }

    void end(long millis, String reason) {
      if (end.isEmpty()) {
        end = Optional.of(millis);
        how = reason;
      }
    }

    Tenure tenure() {
      return new Tenure(chunk, holder, version, from, end, how, lost, heard, handOver, sealed);
    }
  }

  private record Silence(long noticedMillis, long heardMillis, long failedMillis) {
    static Silence of(ClusterEvent event) {
      String silent = event.fields().getOrDefault("silentNanos", "0");
      String down = event.fields().getOrDefault("downNanos", silent);
      return new Silence(
          event.wallMillis(),
          event.wallMillis() - Long.parseLong(silent) / 1_000_000,
          event.wallMillis() - Long.parseLong(down) / 1_000_000);
    }
  }

  /** Ordered by each chunk's latest grant. */
  private final Map<ChunkHandle, ArrayDeque<Draft>> byChunk = new LinkedHashMap<>();

  private final Map<ServerId, Silence> silences = new HashMap<>();
  private int size;
  private long startMillis = Long.MAX_VALUE;

  /** Adds the next event. Returns the outage that it ends, by a grant or by sealing the chunk. */
  public Optional<Outage> add(ClusterEvent event) {
    long now = event.wallMillis();
    startMillis = event.kind() == EventKind.MASTER_READY ? now : Math.min(startMillis, now);
    if (event.kind() == EventKind.SERVER_SILENT) {
      event.subject().ifPresent(server -> silences.put(server, Silence.of(event)));
    }
    Draft last = event.chunk().map(byChunk::get).map(ArrayDeque::peekLast).orElse(null);
    if (event.kind() == EventKind.LEASE_GRANTED) {
      silences.remove(begin(event, now).holder);
    } else if (last == null
        && (event.kind() == EventKind.LEASE_EXPIRED || event.kind() == EventKind.LEASE_REVOKED)) {
      last = begin(event, startMillis); // granted before the history begins
    }
    return last == null || last.sealed.isPresent() ? Optional.empty() : update(last, event);
  }

  private Optional<Outage> update(Draft last, ClusterEvent event) {
    long now = event.wallMillis();
    switch (event.kind()) {
      case CHANGE_BEGUN -> changeBegun(last, event);
      case LEASE_RELEASED -> last.end(now, "RELEASED");
      case LEASE_REVOKED -> {
        // Writes stopped when the change began, even if it was meant to keep the primary.
        last.handOver = Optional.of(last.changing.orElse(now));
        last.end(now, "REVOKED");
      }
      case LEASE_EXPIRED -> {
        markLost(last, now);
        last.end(now, "EXPIRED");
      }
      case LEASE_GRANTED -> {
        last.end(now, NEXT_VERSION);
        return until(last.tenure(), now);
      }
      case CHUNK_SEALED -> {
        last.end(now, "SEALED");
        last.sealed = Optional.of(now);
        return until(last.tenure(), now);
      }
      default -> {}
    }
    return Optional.empty();
  }

  private void changeBegun(Draft last, ClusterEvent event) {
    last.changing = Optional.of(last.changing.orElse(event.wallMillis()));
    if ("true".equals(event.fields().get("primaryReachable"))) {
      silences.remove(last.holder); // it has recovered from any earlier silence
    } else if (event.fields().containsKey("silentNanos")) {
      // A server that went silent and disconnected later failed at the earlier time.
      silences.merge(
          last.holder,
          Silence.of(event),
          (known, latest) -> known.noticedMillis >= latest.heardMillis ? known : latest);
    }
    switch (event.fields().getOrDefault("reason", "")) {
      case "PRIMARY_LOST", "EARLY_SEAL" -> markLost(last, event.wallMillis());
      case "HAND_OVER" -> last.handOver = last.handOver.or(() -> last.changing);
      default -> {}
    }
  }

  private void markLost(Draft last, long now) {
    if (last.end.isEmpty() && last.lost.isEmpty()) {
      Optional<Silence> silence = Optional.ofNullable(silences.get(last.holder));
      last.heard = silence.map(Silence::heardMillis);
      last.lost = Optional.of(Math.max(last.from, silence.map(Silence::failedMillis).orElse(now)));
    }
  }

  private Draft begin(ClusterEvent event, long fromMillis) {
    Draft draft = new Draft(event, fromMillis);
    ArrayDeque<Draft> drafts =
        Objects.requireNonNullElseGet(byChunk.remove(draft.chunk), () -> new ArrayDeque<>(1));
    drafts.add(draft);
    byChunk.put(draft.chunk, drafts);
    if (++size > MAX_TENURES) {
      ArrayDeque<Draft> oldest = byChunk.values().iterator().next();
      ChunkHandle chunk = oldest.remove().chunk;
      size--;
      if (oldest.isEmpty()) {
        byChunk.remove(chunk);
      }
    }
    return draft;
  }

  /** The chunks that have a tenure, the most recently granted last. */
  public List<ChunkHandle> chunks() {
    return List.copyOf(byChunk.keySet());
  }

  /** The chunk's tenures, oldest first. */
  public List<Tenure> tenures(ChunkHandle chunk) {
    ArrayDeque<Draft> drafts = byChunk.get(chunk);
    return drafts == null ? List.of() : drafts.stream().map(Draft::tenure).toList();
  }

  /** The chunk's last primary before this version. */
  public Optional<ServerId> holderBefore(ChunkHandle chunk, long version) {
    Iterator<Draft> drafts = byChunk.getOrDefault(chunk, new ArrayDeque<>(0)).descendingIterator();
    while (drafts.hasNext()) {
      Draft draft = drafts.next();
      if (draft.version < version) {
        return Optional.of(draft.holder);
      }
    }
    return Optional.empty();
  }

  /** The outage between consecutive tenures of one chunk, or of consecutive chunks of a file. */
  public static Optional<Outage> outage(Tenure before, Tenure after) {
    long sealed = before.sealedMillis().orElse(after.fromMillis());
    boolean continued = after.fromMillis() - sealed <= CONTINUATION_MILLIS;
    return until(before, continued ? Math.max(sealed, after.fromMillis()) : sealed);
  }

  /** The start of the outage in progress, if the master has noticed one after this last tenure. */
  public static Optional<Long> interruptedSince(Tenure last) {
    return last.sealedMillis().isPresent() ? Optional.empty() : interruption(last);
  }

  private static Optional<Outage> until(Tenure before, long millis) {
    return interruption(before).map(from -> new Outage(before, from, millis));
  }

  private static Optional<Long> interruption(Tenure tenure) {
    return Stream.of(tenure.lostMillis(), tenure.handOverMillis())
        .flatMap(Optional::stream)
        .min(Long::compare);
  }
}
