package io.leasefs.tools.evidence;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.model.ClusterEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The servers' and clients' records from which a verdict is computed. All times are nanoseconds of
 * the machine's CLOCK_MONOTONIC.
 *
 * @param facts the injected fault and the lease terms
 * @param acknowledged the acknowledged records
 * @param refused the records that were definitely not applied
 * @param found the records read back, in file order
 * @param copies every replica of the files' chunks, read from its server
 * @param events the events of all servers
 */
public record Evidence(
    Facts facts,
    List<Acknowledged> acknowledged,
    List<Refused> refused,
    List<Found> found,
    List<Copy> copies,
    List<ClusterEvent> events) {
  /**
   * Path suffix of the file whose appends may continue in a new chunk if the primary is
   * unresponsive.
   */
  public static final String APPENDS = "/appends";

  /** Path suffix of the file whose appends stay in their chunk and wait for its next primary. */
  public static final String STAYING = "/staying";

  /**
   * The injected fault and the lease terms.
   *
   * @param demo failover, pause, partition, drain or secondary
   * @param chunk the chunk whose primary or secondary got the fault
   * @param victim the server that got the fault
   * @param hitAtNanos the time of the fault
   * @param ttlNanos T, the lease TTL
   * @param heartbeatNanos h, the heartbeat interval
   * @param grantorNanos T_G, how long the master considers a lease valid
   * @param gapLimitNanos the limit on the time without an acknowledgement in the chunk;
   *     informational, because the verdict computes its own {@code Bounds}
   * @param appendGapLimitNanos the same limit for appends to the other file
   * @param newPrimary whether this chunk must get a new primary
   */
  public record Facts(
      String demo,
      String chunk,
      String victim,
      long hitAtNanos,
      long ttlNanos,
      long heartbeatNanos,
      long grantorNanos,
      long gapLimitNanos,
      long appendGapLimitNanos,
      boolean newPrimary) {
    public Facts {
      requireNonNull(demo, "demo");
      requireNonNull(chunk, "chunk");
      requireNonNull(victim, "victim");
      if (hitAtNanos <= 0) {
        throw new IllegalArgumentException("hitAtNanos is " + hitAtNanos);
      }
    }
  }

  /**
   * An acknowledged record.
   *
   * @param file its file
   * @param client its client, counted from 0
   * @param number counted from 1 per client; each is sent after the previous one is answered
   * @param submittedNanos when it was first sent
   * @param offset its offset in the file
   * @param chunk the chunk that holds it
   * @param version the chunk version in which it was acknowledged
   * @param serial its position in the chunk's order
   * @param atNanos when the client received the acknowledgement
   */
  public record Acknowledged(
      String file,
      int client,
      long number,
      long submittedNanos,
      long offset,
      String chunk,
      long version,
      long serial,
      long atNanos) {
    public Acknowledged {
      requireNonNull(file, "file");
      requireNonNull(chunk, "chunk");
    }
  }

  /** A record whose outcome its client never learned. */
  public record Unanswered(String file, int client, long number, long submittedNanos) {
    public Unanswered {
      requireNonNull(file, "file");
    }
  }

  /** A record that was definitely not applied. */
  public record Refused(String file, int client, long number) {
    public Refused {
      requireNonNull(file, "file");
    }
  }

  /** A record found in a file. */
  public record Found(String file, int client, long number, long offset) {
    public Found {
      requireNonNull(file, "file");
    }
  }

  /** One replica as read at the end of the run. */
  public record Copy(String chunk, String server, long lengthBytes, String checksum) {
    public Copy {
      requireNonNull(chunk, "chunk");
      requireNonNull(server, "server");
      requireNonNull(checksum, "checksum");
    }
  }

  public Evidence {
    acknowledged = List.copyOf(acknowledged);
    refused = List.copyOf(refused);
    found = List.copyOf(found);
    copies = List.copyOf(copies);
    List<ClusterEvent> sorted = new ArrayList<>(events);
    sorted.sort(
        Comparator.comparingLong(ClusterEvent::monotonicNanos)
            .thenComparing(ClusterEvent::recorder)
            .thenComparingLong(ClusterEvent::number));
    events = List.copyOf(sorted);
  }
}
