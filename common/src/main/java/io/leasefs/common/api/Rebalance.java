package io.leasefs.common.api;

import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;

/** Messages of {@link AdminApi#rebalance}. */
public final class Rebalance {
  private Rebalance() {}

  /** What to do. Every action is safe to repeat. */
  public enum Action {
    /** Reports on the current or last run. */
    STATUS,
    /** Starts a run that chooses moves without making them. */
    DRY_RUN,
    /** Starts a run, or changes the settings of the current one. */
    START,
    /** Ends the run. Copies in progress still finish. */
    STOP
  }

  /** The state of a run. */
  public enum State {
    /** There has been no run under this leader. */
    IDLE,
    RUNNING,
    /** Waiting for repairs or for the reports of chunkservers. */
    PAUSED,
    /** Finished with every server within the threshold. */
    BALANCED,
    /** Finished outside the threshold, because no permitted move improves the balance. */
    LIMITED,
    STOPPED;

    public boolean isActive() {
      return this == RUNNING || this == PAUSED;
    }
  }

  /**
   * A request. STATUS and STOP ignore the settings.
   *
   * @param thresholdPercent how far a server may be from its share, in percent of that share
   * @param bytesPerSecond the copy rate of the whole cluster
   */
  public record Request(Action action, int thresholdPercent, long bytesPerSecond) {
    public static final Request STATUS = new Request(Action.STATUS, 0, 0);
    public static final Request STOP = new Request(Action.STOP, 0, 0);
  }

  /** The threshold and rate of a run, as in {@link Request}. */
  public record Settings(int thresholdPercent, long bytesPerSecond) {}

  /**
   * The progress of a run.
   *
   * @param remainingBytes an estimate
   * @param running the settings, while a run that is not a dry run is active; a master of release
   *     0.5 or earlier does not report them
   */
  public record Report(
      State state,
      boolean dryRun,
      long movedReplicas,
      long movedBytes,
      long remainingBytes,
      List<ServerBalance> servers,
      Optional<Settings> running) {
    public Report {
      servers = List.copyOf(servers);
    }
  }

  /**
   * The replica bytes of one server.
   *
   * @param initialBytes when the run began
   * @param bytes once the moves chosen so far are complete
   * @param shareBytes its part of all replica bytes, which leaves all disks equally full
   */
  public record ServerBalance(
      ServerId server, String rack, long initialBytes, long bytes, long shareBytes) {}
}
