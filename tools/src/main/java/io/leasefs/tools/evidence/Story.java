package io.leasefs.tools.evidence;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.EventText;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Narrates the master's events about some chunks, on a separate thread. */
public final class Story implements AutoCloseable {
  private static final Set<EventKind> NARRATED =
      Set.of(
          EventKind.SERVER_SILENT,
          EventKind.LEASE_GRANTED,
          EventKind.LEASE_RELEASED,
          EventKind.LEASE_REVOKED,
          EventKind.LEASE_EXPIRED,
          EventKind.CHANGE_BEGUN,
          EventKind.CHUNK_SEALED,
          EventKind.CHUNK_UNAVAILABLE);

  private final Consumer<String> lines;
  private final Thread follower;
  private volatile boolean ended;

  public Story(LeaseFs client, Set<String> chunks, Consumer<String> lines) {
    this.lines = lines;
    this.follower = new Thread(() -> follow(client, chunks), "story");
    follower.setDaemon(true);
    follower.start();
  }

  private void follow(LeaseFs client, Set<String> chunks) {
    long after = 0;
    boolean first = true;
    while (!ended) {
      try {
        List<ClusterEvent> page =
            LeaseFs.join(client.admin().events(after, 1000, first ? 0 : 500_000_000L));
        for (ClusterEvent event : page) {
          after = Math.max(after, event.number());
          if (!first && !ended && isNarrated(event, chunks)) {
            lines.accept("  master: " + EventText.describe(event));
          }
        }
        first &= !page.isEmpty();
      } catch (LeaseFsException e) {
        return; // the demo reports the failure
      }
    }
  }

  private static boolean isNarrated(ClusterEvent event, Set<String> chunks) {
    return NARRATED.contains(event.kind())
        && (event.chunk().isEmpty()
            || event.chunk().filter(c -> chunks.contains(c.toString())).isPresent());
  }

  @Override
  public void close() {
    ended = true;
  }
}
