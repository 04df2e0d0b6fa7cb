package io.leasefs.chunkserver.session;

import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * This server's copy of the master's list of live sessions (protocol, section 2).
 *
 * <p>Changes are taken only if the result has the master's digest. It has not if the master has
 * forgotten some ends, or was restored. The server then keeps its list and asks for a whole one.
 */
final class LiveSessions {
  private final Consumer<SessionAction> actions;
  private long watermark;

  /** Ascending. */
  private List<SessionId> living = List.of();

  private long digest;
  private boolean needsWholeList;

  LiveSessions(Consumer<SessionAction> actions) {
    this.actions = actions;
  }

  /** The watermark to report to the master. */
  long known() {
    return needsWholeList ? 0 : watermark;
  }

  void apply(SessionChanges changes) {
    if (changes.watermark() <= watermark) {
      return;
    }
    int found = Collections.binarySearch(living, new SessionId(changes.since()));
    List<SessionId> older = living.subList(0, found < 0 ? -found - 1 : found);
    long sum = digest - digestOf(living.subList(older.size(), living.size()));
    List<SessionId> next = new ArrayList<>(older.size() + changes.begun().size());
    int from = 0;
    for (SessionId ended : changes.ended().stream().sorted().toList()) {
      int at = Collections.binarySearch(older, ended);
      if (at >= from) {
        next.addAll(older.subList(from, at));
        from = at + 1;
        sum -= SessionChanges.digestOf(ended);
      }
    }
    next.addAll(older.subList(from, older.size()));
    next.addAll(changes.begun());
    if (sum + digestOf(changes.begun()) == changes.digest()) {
      take(changes.watermark(), next, changes.digest());
    } else {
      needsWholeList = true;
    }
  }

  private void take(long newWatermark, List<SessionId> all, long newDigest) {
    watermark = newWatermark;
    living = List.copyOf(all);
    digest = newDigest;
    needsWholeList = false;
    actions.accept(new SessionAction.SessionsDead(watermark, living));
  }

  private static long digestOf(List<SessionId> sessions) {
    return sessions.stream().mapToLong(SessionChanges::digestOf).sum();
  }
}
