package io.leasefs.common.api;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/** The messages that tell who uses the cluster, and what each client holds. */
@Internal
public final class Clients {
  /** A client announces itself once it is this old, so that a short command never does. */
  public static final long FIRST_ANNOUNCEMENT_NANOS = 2_000_000_000L;

  private Clients() {}

  /**
   * A client's sign of life. It is needed because a client that only reads has no session.
   *
   * @param closing whether this is its last request
   */
  public record Announcement(ClientKey client, ClientDescription description, boolean closing) {}

  /**
   * The answer to an announcement.
   *
   * @param intervalNanos when to announce again
   * @param masters the addresses at which the group's members serve clients
   */
  public record Announced(long intervalNanos, List<ServerAddress> masters) {}

  /** Whether a client is in contact with the leader. */
  public enum State {
    ACTIVE,
    /** It is overdue, or this leader has not heard from it yet. */
    SILENT,
    /** It has said that it closes. */
    CLOSED,
    /** Its eviction has begun. */
    EVICTING,
    /** Its eviction has finished, though it may still be running. */
    EVICTED
  }

  /**
   * What the leader knows of a client. An unknown text is empty.
   *
   * @param description what the client says, with its age as of now
   * @param sessionName the name that the client gave its sessions, which is not verified either
   * @param identity the name in its certificate
   * @param address the host from which its requests arrive
   * @param silentMillis since its last sign of life, or else since this leader began
   * @param openFiles those open for writing
   * @param heldFiles see {@link Kind#REPORTED_OPEN}
   */
  public record Status(
      ClientKey client,
      State state,
      ClientDescription description,
      String sessionName,
      String identity,
      String address,
      long silentMillis,
      int openFiles,
      int locks,
      int delegations,
      int cacheLeases,
      int heldFiles) {

    /** The number of holdings that its {@link Details} would have without their limit. */
    public int holdingCount() {
      return openFiles + locks + delegations + heldFiles;
    }
  }

  /**
   * Asks for a page of clients, in the order of their keys.
   *
   * @param prefix hexadecimal digits with which the keys must begin
   * @param all whether to include clients that are not active and hold nothing
   * @param from the {@link Page#next} of the previous page
   */
  public record Query(String prefix, boolean all, Optional<ClientKey> from) {}

  /** Some clients, or none. Only the last page has no {@code next}. */
  public record Page(List<Status> clients, Optional<ClientKey> next) {}

  /** The ways to hold something. */
  public enum Kind {
    WRITER,
    EXCLUSIVE_WRITER,
    DELEGATION,
    /** A lock of {@code flock} or {@code fcntl}. */
    FILE_LOCK,
    LOCK,
    /** The writer of a hidden file, which is named by the path that it will get. */
    PUT,
    /**
     * The client has asked the master to keep the file even if it is deleted. A mount does so for
     * each file that has been open for a second.
     */
    REPORTED_OPEN
  }

  /**
   * Something that a client holds.
   *
   * @param name a lock's name or a path, which begins with an id if the caller may not list it
   */
  public record Holding(Kind kind, String name) {}

  /**
   * A client, with at most {@link #MAX_HOLDINGS} each of its written files, delegations, locks and
   * held files.
   */
  public record Details(Status status, List<Holding> holdings) {
    public static final int MAX_HOLDINGS = 500;
  }

  /**
   * One holder of a file.
   *
   * @param client empty if it is another user's, or unknown
   */
  public record Holder(Holding held, SessionId session, Optional<Status> client) {}

  /** At most {@link #MAX} holders of a file, and the number of the others. */
  public record Holders(List<Holder> holders, int omitted) {
    public static final int MAX = 100;
  }
}
