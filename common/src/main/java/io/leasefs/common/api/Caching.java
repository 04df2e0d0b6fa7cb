package io.leasefs.common.api;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * Messages of the cache lease protocol. A client opens a session, obtains leases with its lookups,
 * and keeps one renewal pending, whose reply carries revocations. A change waits until every
 * conflicting lease has been given up or its session has expired.
 */
public final class Caching {
  /** The longest name of a holder. */
  public static final int MAX_NAME_CHARS = 128;

  private static final long MAX_POLL_NANOS = 1_000_000_000L;

  /** In place of a number of chunks, says that the path is a result of {@link #settingsOf}. */
  public static final int SETTINGS = -1;

  private Caching() {}

  /**
   * The path under which the settings of a top-level directory are leased: its status, except for
   * the times and counts that change with its entries. The path is below the directory, so its
   * lease ends when the directory is removed, but not when an entry is. A master of release 0.7
   * answers that it does not exist.
   */
  @Internal
  public static FilePath settingsOf(FilePath directory) {
    return directory.child(FilePath.HIDDEN_PREFIX + "settings");
  }

  /**
   * A cache session, valid only at the leader that opened it.
   *
   * @param ttlNanos counted from when the request that opened or renewed the session was sent
   * @param releases the number of the client's latest {@link Release}. After a request with this
   *     number, the master ignores releases up to it. It begins at 1, and is 0 if the master does
   *     not accept releases.
   * @param cooperative in a delegation session, whether both sides know demands, conditions and
   *     allowances. The master sets it, and only a client before 0.7 may not send it back.
   * @param knowsAcls likewise, whether both sides know ACLs and file defaults. Otherwise nothing
   *     that has either is delegated, because the holder would give wrong modes or settings to the
   *     entries that it creates.
   */
  public record Session(
      SessionId id,
      ClientId client,
      long ttlNanos,
      long releases,
      boolean cooperative,
      boolean knowsAcls) {

    /** Whether the holder of a delegation knows what this entry passes on to new ones. */
    @Internal
    public boolean understands(FileStatus entry) {
      return knowsAcls || (entry.acl().isEmpty() && entry.fileDefaults().isEmpty());
    }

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
   * @param demands one for each revocation of a delegation
   */
  public record Renewal(
      boolean ended,
      boolean renewed,
      List<FilePath> revoked,
      List<Delegating.Demand> demands,
      Delegating.LeaderTime time) {
    public static final Renewal ENDED =
        new Renewal(true, false, List.of(), List.of(), Delegating.LeaderTime.UNKNOWN);

    public Renewal {
      revoked = List.copyOf(revoked);
      demands = List.copyOf(demands);
    }
  }

  /**
   * The reply to a lookup.
   *
   * @param found empty if the path does not exist; a directory has no chunks
   * @param leased whether the reply may be cached. In a delegation session, this also means that no
   *     writer, fencing token, quota, snapshot or hidden entry can make a change fail, except as
   *     the conditions say.
   * @param revocations the session's count at the time; a later one may have overtaken this reply
   * @param readToken in secure mode, for the first chunk of {@code found}
   */
  public record Lookup(
      Optional<FileLayout> found,
      boolean leased,
      long revocations,
      List<Delegating.Condition> conditions,
      Optional<ChunkTokens.Token> readToken) {
    public Lookup {
      conditions = List.copyOf(conditions);
    }

    public Lookup(
        Optional<FileLayout> found,
        boolean leased,
        long revocations,
        List<Delegating.Condition> conditions) {
      this(found, leased, revocations, conditions, Optional.empty());
    }

    public Lookup(Optional<FileLayout> found, boolean leased, long revocations) {
      this(found, leased, revocations, List.of());
    }

    public Lookup with(Optional<FileLayout> layout, Optional<ChunkTokens.Token> token) {
      return new Lookup(layout, leased, revocations, conditions, token);
    }
  }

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
   * Accompanies a change, so that the master need not revoke its author's leases. The author must
   * not cache the reply to any request that it sent with a lower number.
   *
   * @param released the paths that the author has dropped
   * @param wanted the paths to look up after the change
   */
  public record Release(Session session, List<FilePath> released, List<FilePath> wanted) {
    /** The master ignores further paths in each list. */
    public static final int MAX_PATHS = 64;

    public Release {
      released = released.stream().limit(MAX_PATHS).toList();
      wanted = wanted.stream().limit(MAX_PATHS).toList();
    }
  }

  /**
   * The reply to a batch with a release.
   *
   * @param lookups one for each wanted path, or none. Only leased ones are sure to be current.
   */
  public record FilesWritten(SmallFiles.BatchResult result, List<Lookup> lookups) {
    public FilesWritten {
      lookups = List.copyOf(lookups);
    }
  }

  /**
   * A client that a change of some path may have to wait for.
   *
   * @param leases its leases at, above or below the path
   * @param revoked those whose revocation it has not acknowledged
   * @param inherited its session is from an earlier leader, so it may cover any path
   * @param remainingNanos until its session expires, unless renewed
   * @param delegates its leases are delegations, for which lookups wait too
   * @param directory its delegation that contains the path, if any
   */
  public record Holder(
      ClientId client,
      String name,
      int leases,
      int revoked,
      boolean inherited,
      long remainingNanos,
      boolean delegates,
      Optional<FilePath> directory) {}
}
