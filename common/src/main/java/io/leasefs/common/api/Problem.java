package io.leasefs.common.api;

import java.util.Locale;

/**
 * Something that is wrong with a cluster.
 *
 * @param subject the name of the server, or the id of the directory or mirror; empty for the whole
 *     cluster
 * @param cause what is wrong, in words that include the subject
 * @param command resolves the problem or, if no command can, shows its details; may be empty
 */
public record Problem(Kind kind, String subject, String cause, String command) {
  /** The kinds of problems, the most serious first. Those that leave it healthy are warnings. */
  public enum Kind {
    CHUNKS_WAIT_FOR_SERVER(ClusterHealth.State.DAMAGED, "chunks wait for a dead node"),
    CHUNKS_UNAVAILABLE(ClusterHealth.State.DAMAGED, "unavailable chunks"),
    REPLICAS_CORRUPT(ClusterHealth.State.DAMAGED, "corrupt replicas"),
    REPORTS_MISSING(ClusterHealth.State.STARTING, "waiting for replica reports"),
    SERVER_DOWN(ClusterHealth.State.DEGRADED, "nodes down"),
    SERVER_UNREACHABLE(ClusterHealth.State.DEGRADED, "nodes unreachable"),
    TOO_FEW_SERVERS(ClusterHealth.State.DEGRADED, "too few nodes for writes"),
    NO_SPACE(ClusterHealth.State.DEGRADED, "the disks are full"),
    HEAP_FULL(ClusterHealth.State.DEGRADED, "the master's heap is full"),
    DISKS_UNRESPONSIVE(ClusterHealth.State.DEGRADED, "unresponsive disks"),
    UNDER_REPLICATED(ClusterHealth.State.DEGRADED, "under-replicated chunks"),
    MASTER_STUCK(ClusterHealth.State.DEGRADED, "masters stuck"),
    MASTER_DOWN(ClusterHealth.State.DEGRADED, "masters down"),
    MASTER_DISK_FULL(ClusterHealth.State.DEGRADED, "a master's disk is almost full"),
    FREQUENT_ELECTIONS(ClusterHealth.State.DEGRADED, "frequent elections"),
    LEADER_CLOCK_WRONG(ClusterHealth.State.DEGRADED, "clocks disagree"),
    BACKUPS_FAILING(ClusterHealth.State.DEGRADED, "scheduled backups fail"),
    EVENTS_FAILING(ClusterHealth.State.DEGRADED, "events are not saved"),
    /** A kind that only a newer release knows. */
    OTHER(ClusterHealth.State.DEGRADED, "other problems"),
    /** These three are only warnings, because their cause is usually outside this cluster. */
    MIRROR_READ_ONLY(ClusterHealth.State.HEALTHY, "mirrored directories are read-only"),
    MIRROR_FAILING(ClusterHealth.State.HEALTHY, "mirrors fail"),
    MIRROR_BEHIND(ClusterHealth.State.HEALTHY, "mirrors are behind"),
    CLOCK_WRONG(ClusterHealth.State.HEALTHY, "wrong clocks"),
    DISKS_FAILED(ClusterHealth.State.HEALTHY, "failed disks"),
    DISK_FORGOTTEN(ClusterHealth.State.HEALTHY, "forgotten disks"),
    /** Only a warning, because any user can cause it. */
    SNAPSHOTS_FAILING(ClusterHealth.State.HEALTHY, "scheduled snapshots fail"),
    /** Only a warning, because the fault may be the client's. */
    CLIENT_WRITES_FAILING(ClusterHealth.State.HEALTHY, "clients report failed writes"),
    DATA_MISPLACED(ClusterHealth.State.HEALTHY, "misplaced data"),
    NO_SERVERS(ClusterHealth.State.HEALTHY, "no nodes yet"),
    SINGLE_SERVER(ClusterHealth.State.HEALTHY, "only one node"),
    TRASH_EVICTED(ClusterHealth.State.HEALTHY, "trash entries were evicted");

    private final ClusterHealth.State state;
    private final String summary;

    Kind(ClusterHealth.State state, String summary) {
      this.state = state;
      this.summary = summary;
    }

    /** The state of a cluster that has nothing worse than this. */
    public ClusterHealth.State state() {
      return state;
    }

    public boolean isWarning() {
      return state == ClusterHealth.State.HEALTHY;
    }

    /** A few words for all problems of this kind. */
    public String summary() {
      return summary;
    }

    /** Its name in JSON, in metrics and on the wire. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** The inverse of {@link #text}; {@link #OTHER} for an unknown name. */
    public static Kind parse(String text) {
      for (Kind kind : values()) {
        if (kind.text().equals(text)) {
          return kind;
        }
      }
      return OTHER;
    }
  }
}
