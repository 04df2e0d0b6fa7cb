package io.leasefs.common.api;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Messages of the cache lease protocol. A client opens a session, obtains leases with its lookups,
 * and keeps one renewal pending, whose reply carries revocations. A change waits until every
 * conflicting lease has been given up or its session has expired.
 */
public final class Caching {
  /** The longest name of a holder. */
  public static final int MAX_NAME_CHARS = 128;

  private static final long MAX_POLL_NANOS = 1_000_000_000L;

  private Caching() {}

  /**
   * A cache session, valid only at the leader that opened it.
   *
   * @param ttlNanos counted from when the request that opened or renewed the session was sent
   */
  public record Session(SessionId id, ClientId client, long ttlNanos) {
    /** The longest that the master delays the reply to a renewal. */
    public long pollNanos() {
      return Math.min(ttlNanos / 3, MAX_POLL_NANOS);
    }
  }

  /**
   * The reply to a renewal.
   *
   * @param ended the client must discard everything, then close the session
   * @param renewed whether the session is valid for another TTL
   * @param revoked the revocations that follow the acknowledged ones
   */
  public record Renewal(boolean ended, boolean renewed, List<FilePath> revoked) {
    public static final Renewal ENDED = new Renewal(true, false, List.of());

    public Renewal {
      revoked = List.copyOf(revoked);
    }
  }

  /**
   * The reply to a lookup.
   *
   * @param found empty if the path does not exist; a directory has no chunks
   * @param leased whether the reply may be cached. In a delegation session, this also means that no
   *     writer, fencing token, quota, snapshot or hidden entry can make a change fail.
   * @param revocations the session's count at the time; a later one may have overtaken this reply
   */
  public record Lookup(Optional<FileLayout> found, boolean leased, long revocations) {}

  /**
   * One page of a directory. The directory's lease covers the names of its entries. An entry that
   * is not leased may be out of date, except for its name, id and type.
   *
   * @param entries a file has its chunk if it has only one, and the caller may read it
   */
  public record Listing(Lookup directory, List<Lookup> entries) {
    /** The most entries in one page. */
    public static final int MAX_ENTRIES = 1_000;

    public Listing {
      entries = List.copyOf(entries);
    }

    /** The statuses of the entries. */
    public List<FileStatus> statuses() {
      return entries.stream().map(entry -> entry.found().orElseThrow().status()).toList();
    }
  }

  /**
   * A client that a change of some path may have to wait for.
   *
   * @param leases its leases at, above or below the path
   * @param revoked those whose revocation it has not acknowledged
   * @param inherited its session is from an earlier leader, so it may cover any path
   * @param remainingNanos until its session expires, unless renewed
   */
  public record Holder(
      ClientId client,
      String name,
      int leases,
      int revoked,
      boolean inherited,
      long remainingNanos) {}

  static <T> CompletableFuture<T> unsupported() {
    return CompletableFuture.failedFuture(
        new LeaseFsException(
            ErrorCode.INVALID_ARGUMENT,
            "this master does not support cache leases",
            "upgrade the master"));
  }
}
