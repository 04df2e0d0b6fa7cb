package io.leasefs.master.state.inode;

/**
 * The positions of the last evicted records of changes that concern one directory; 0 for none.
 *
 * @param below of any record below the directory, or one that counts for {@code tree}
 * @param entries of a record of one of its entries
 * @param tree of its arrival at a name or a change of its permissions, after which a reader may
 *     know nothing that is below it
 * @param attributes of a change of its other attributes
 */
public record LostPositions(long below, long entries, long tree, long attributes) {
  public static final LostPositions NONE = new LostPositions(0, 0, 0, 0);

  public LostPositions max(LostPositions other) {
    return new LostPositions(
        Math.max(below, other.below),
        Math.max(entries, other.entries),
        Math.max(tree, other.tree),
        Math.max(attributes, other.attributes));
  }
}
