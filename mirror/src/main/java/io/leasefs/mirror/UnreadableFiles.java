package io.leasefs.mirror;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.mirror.tree.TreeTransfer;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files of a tree that its cluster cannot read, as far as the leader knows. Paths are relative
 * to the tree.
 *
 * @param lost those that are not expected to come back
 * @param waiting those on a server that has not been down for long, or has not reported yet
 */
public record UnreadableFiles(List<String> lost, List<String> waiting) {
  public static final UnreadableFiles NONE = new UnreadableFiles(List.of(), List.of());

  /** A search ends at this many, which one round can send again together with its gaps. */
  static final int MAX_FILES = TreeTransfer.MAX_AGAIN - MirrorApi.MAX_GAPS;

  public UnreadableFiles {
    lost = List.copyOf(lost);
    waiting = List.copyOf(waiting);
  }

  public List<String> all() {
    return Stream.concat(lost.stream(), waiting.stream()).toList();
  }

  /** Whether the tree may have more than these. */
  public boolean isPartial() {
    return lost.size() + waiting.size() >= MAX_FILES;
  }
}
