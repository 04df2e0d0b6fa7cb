package io.leasefs.master.replication;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Table;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the source of each copy: the nearest replica, then the one with the fewest copies to
 * send.
 */
final class CopySources {
  /** Where a server runs. A slow one counts as the farthest. */
  record Site(String host, String rack, boolean slow) {}

  private final Function<ServerId, Site> sites;
  private final Table<ChunkHandle, ServerId, ServerId> sourceByTarget = HashBasedTable.create();
  private final Multiset<ServerId> sending = HashMultiset.create();

  CopySources(Function<ServerId, Site> sites) {
    this.sites = sites;
  }

  /**
   * Returns the members, best first. The order stays the same while they do, so each gets its turn.
   */
  List<Member> order(ChunkHandle chunk, ServerId target, List<Member> members) {
    Site site = sites.apply(target);
    Comparator<Member> nearest =
        Comparator.comparing((Member one) -> sites.apply(one.server()).slow())
            .thenComparing(one -> !sites.apply(one.server()).host().equals(site.host()))
            .thenComparing(one -> !sites.apply(one.server()).rack().equals(site.rack()));
    ServerId before = release(chunk, target);
    List<Member> ordered = new ArrayList<>(members);
    ordered.sort(nearest);
    if (!ordered.isEmpty()) {
      Member best =
          Collections.min(
              ordered,
              Comparator.comparing((Member one) -> !one.server().equals(before))
                  .thenComparing(nearest)
                  .thenComparingInt(one -> sending.count(one.server())));
      sourceByTarget.put(chunk, target, best.server());
      sending.add(best.server());
      ordered.remove(best);
      ordered.addFirst(best);
    }
    return ordered;
  }

  /** Forgets the chunk's copies to all other targets. */
  void retain(ChunkHandle chunk, Set<ServerId> targets) {
    for (ServerId target : List.copyOf(sourceByTarget.row(chunk).keySet())) {
      if (!targets.contains(target)) {
        release(chunk, target);
      }
    }
  }

  private @Nullable ServerId release(ChunkHandle chunk, ServerId target) {
    ServerId source = sourceByTarget.remove(chunk, target);
    if (source != null) {
      sending.remove(source);
    }
    return source;
  }
}
