package io.leasefs.common.api;

import java.util.List;

/**
 * Changes in a batch that take effect together or not at all. Each sees the effects of those before
 * it, and has its own outcome. If one fails, all report that failure.
 *
 * <p>The last member may be any change. The master must be able to undo the others, which limits
 * them to preconditions, changes of attributes, owners and extended attributes, and the creation of
 * a directory, symbolic link or empty file that needs no new parent and replaces nothing. Any other
 * group fails with INVALID_ARGUMENT.
 */
public record ChangeGroup(List<SmallFiles.Change> members) implements SmallFiles.Change {
  public ChangeGroup {
    members = List.copyOf(members);
    if (members.isEmpty()
        || members.stream()
            .anyMatch(one -> one instanceof ChangeGroup || one instanceof Delegating.Changes)) {
      throw new IllegalArgumentException("a group needs a change, and cannot contain a group");
    }
  }

  @Override
  public int pathChars() {
    return members.stream().mapToInt(SmallFiles.Change::pathChars).sum();
  }
}
