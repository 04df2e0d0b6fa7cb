package io.leasefs.master.clients;

import io.leasefs.common.api.ClientKey;
import io.leasefs.master.clients.ClientRegistry.Origin;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the mount that opens a lock session without naming its client, as releases before 0.7 do.
 * The connection does not tell if it is new. But such a mount calls its other sessions {@code mount
 * PID}, and the owner of its locks {@code PID@HOST}. Not thread-safe.
 */
final class OlderMounts {
  private static final Pattern SESSION_NAME = Pattern.compile("mount (\\d{1,10})");
  private static final Pattern LOCK_OWNER = Pattern.compile("(\\d{1,10})@(.*)");

  /** What such a mount calls a host whose name it cannot resolve. */
  private static final String UNRESOLVED = "unknown";

  private record MountProcess(Origin origin, String pid) {}

  private record Mount(ClientKey client, String host) {}

  /** Empty for a process with several mounts. The one that was named longest ago comes first. */
  private final SequencedMap<MountProcess, Optional<Mount>> mounts = new LinkedHashMap<>();

  /** The host is empty if the mount has not greeted this leader. */
  void named(ClientKey client, String sessionName, String host, Origin origin) {
    Matcher name = SESSION_NAME.matcher(sessionName);
    if (!name.matches()) {
      return;
    }
    MountProcess process = new MountProcess(origin, name.group(1));
    Optional<Mount> heard = Optional.of(new Mount(client, host));
    mounts.putLast(
        process,
        mounts
            .getOrDefault(process, heard)
            .filter(known -> known.client.equals(client))
            .flatMap(known -> host.isEmpty() ? Optional.of(known) : heard));
    if (mounts.size() > ClientRegistry.MAX_LASTING) {
      mounts.pollFirstEntry();
    }
  }

  Optional<ClientKey> ofLockOwner(String lockOwner, Origin origin) {
    Matcher owner = LOCK_OWNER.matcher(lockOwner);
    if (!owner.matches()) {
      return Optional.empty();
    }
    return mounts
        .getOrDefault(new MountProcess(origin, owner.group(1)), Optional.empty())
        .filter(mount -> mayBeSame(mount.host, owner.group(2)))
        .map(Mount::client);
  }

  /** Containers can share an address and a process id. */
  private static boolean mayBeSame(String greeted, String owners) {
    return greeted.isEmpty()
        || owners.equals(UNRESOLVED)
        || withoutDomain(greeted).equals(withoutDomain(owners));
  }

  private static String withoutDomain(String host) {
    return host.split("\\.", 2)[0].toLowerCase(Locale.ROOT);
  }
}
