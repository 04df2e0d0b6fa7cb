package io.leasefs.client.meta;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.ServerAddress;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * The masters that the user has listed, and the other members of their group. The others are asked
 * only when all listed masters have failed, because this client may be unable to reach the
 * addresses that they advertise.
 *
 * <p>Thread-safe.
 */
final class KnownMasters {
  private static final int MAX_UNLISTED = 8;

  private final List<ServerAddress> listed;
  private volatile List<ServerAddress> unlisted = List.of();

  KnownMasters(List<ServerAddress> listed) {
    if (listed.isEmpty()) {
      throw invalid("no master address", "give one as HOST:PORT");
    }
    this.listed = List.copyOf(listed);
  }

  List<ServerAddress> listed() {
    return listed;
  }

  /** Replaces the unlisted masters. A group of one has only the master that has just answered. */
  void learn(List<ServerAddress> group) {
    unlisted =
        group.size() < 2
            ? List.of()
            : group.stream().filter(one -> !listed.contains(one)).limit(MAX_UNLISTED).toList();
  }

  Rotation rotationFrom(ServerAddress first) {
    return new Rotation(listed.indexOf(first));
  }

  /** The order in which one request tries the masters. Not thread-safe. */
  final class Rotation {
    private int cursor;

    /** The number of consecutive attempts at listed masters that found none of them serving. */
    private int down;

    private Iterator<ServerAddress> others = Collections.emptyIterator();
    private boolean atOther;

    private Rotation(int cursor) {
      this.cursor = cursor;
    }

    /** Records a failed attempt, and whether that master answered as a leader or a follower. */
    void failed(ServerAddress asked, boolean serving) {
      atOther = false;
      if (listed.contains(asked)) {
        down = serving ? 0 : down + 1;
      }
    }

    ServerAddress next() {
      if (down >= listed.size()) {
        down = 0;
        others = unlisted.iterator();
      }
      atOther = others.hasNext();
      if (atOther) {
        return others.next();
      }
      cursor = (cursor + 1) % listed.size();
      return listed.get(cursor);
    }

    /** Whether the present attempt goes to an unlisted master, without a hint that it leads. */
    boolean isGuessing() {
      return atOther;
    }
  }
}
