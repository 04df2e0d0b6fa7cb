package io.leasefs.master.cluster;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/**
 * Decides when the feature level may rise. Each method takes the releases of the servers other than
 * the leader; that of an unreachable server is empty.
 */
public final class UpgradePolicy {
  private static final int MAX_NAMES = 10;

  private UpgradePolicy() {}

  /**
   * The level that a new cluster logs with its id: the wanted one, unless that would stop a running
   * master of the previous release.
   */
  public static FeatureLevel initialLevel(
      FeatureLevel wanted, Map<ServerId, Optional<Release>> masters) {
    return tooOld(wanted, masters).isEmpty() ? wanted : FeatureLevel.OLDEST;
  }

  /**
   * Why a leader may not yet raise the level to {@link FeatureLevel#OLDEST}. An older master stops
   * at that entry, so a majority must be known to support it.
   */
  public static Optional<String> startObstacle(Map<ServerId, Optional<Release>> masters) {
    List<ServerId> tooOld = tooOld(FeatureLevel.OLDEST, masters);
    List<ServerId> unreachable = unreachable(masters);
    if (2 * (tooOld.size() + unreachable.size()) < masters.size() + 1) {
      return Optional.empty();
    }
    StringJoiner obstacles = new StringJoiner("; ");
    describe(obstacles, "masters too old", tooOld);
    describe(obstacles, "masters unreachable", unreachable);
    return Optional.of(
        "the cluster cannot start until most of its masters run LeaseFS 0.7 or later ("
            + obstacles
            + "): upgrade and start them");
  }

  /** Why the upgrade cannot be finalized; empty if every server is known to support the level. */
  public static Optional<LeaseFsException> refusal(
      FeatureLevel level,
      Map<ServerId, Optional<Release>> masters,
      Map<ServerId, Optional<Release>> chunkservers) {
    StringJoiner obstacles = new StringJoiner("; ");
    describe(obstacles, "masters too old", tooOld(level, masters));
    describe(obstacles, "masters unreachable", unreachable(masters));
    describe(obstacles, "chunkservers too old", tooOld(level, chunkservers));
    describe(obstacles, "chunkservers unreachable", unreachable(chunkservers));
    return obstacles.length() == 0
        ? Optional.empty()
        : Optional.of(
            invalid(
                "cannot raise the feature level to " + level + " (" + obstacles + ")",
                "upgrade and start them, or remove them with 'leasefs masters rm' or 'leasefs node rm'"));
  }

  private static List<ServerId> tooOld(
      FeatureLevel level, Map<ServerId, Optional<Release>> servers) {
    return servers.entrySet().stream()
        .filter(server -> server.getValue().filter(release -> !release.supports(level)).isPresent())
        .map(Map.Entry::getKey)
        .toList();
  }

  private static List<ServerId> unreachable(Map<ServerId, Optional<Release>> servers) {
    return servers.entrySet().stream()
        .filter(server -> server.getValue().isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  private static void describe(StringJoiner to, String what, List<ServerId> servers) {
    if (!servers.isEmpty()) {
      String names =
          servers.stream()
              .sorted()
              .limit(MAX_NAMES)
              .map(ServerId::name)
              .collect(Collectors.joining(", "));
      int more = servers.size() - MAX_NAMES;
      to.add(what + ": " + names + (more > 0 ? " and " + more + " more" : ""));
    }
  }
}
