package io.leasefs.common.api;

import io.leasefs.common.model.FilePath;
import java.util.Map;

/**
 * What a client says that it has done since its previous report. The master cannot verify it. An
 * empty report says that the client has become idle, and is the last until it works again.
 *
 * @param number grows with each report, so that a repeated request counts once
 * @param closing whether the client is closing, and so will send no empty report
 * @param total everything since the client began, which a lost report does not affect
 * @param directories the work of this period; see {@link DirectoryLoads}
 * @param accessKeys the same work by S3 access key, if the client is a gateway
 */
@Internal
public record ActivityReport(
    long number,
    long spanNanos,
    boolean closing,
    Load total,
    Map<FilePath, Load> directories,
    Map<String, Load> accessKeys,
    ClientWaits waits) {
  /** How often an active client reports. */
  public static final long INTERVAL_NANOS = 2_000_000_000L;

  public static final int MAX_DIRECTORIES = 16;
  public static final int MAX_ACCESS_KEYS = 128;
  public static final int MAX_ACCESS_KEY_CHARS = 128;

  public ActivityReport {
    directories =
        Ranking.largest(
            DirectoryLoads.fold(directories, MAX_DIRECTORIES, Load::weight),
            MAX_DIRECTORIES,
            Load::weight);
    accessKeys = Ranking.largest(accessKeys, MAX_ACCESS_KEYS, Load::weight);
  }

  /** All the work of this period. */
  public Load load() {
    return directories.values().stream().reduce(Load.NONE, Load::plus);
  }

  public boolean isEmpty() {
    return directories.isEmpty() && waits.isEmpty();
  }
}
