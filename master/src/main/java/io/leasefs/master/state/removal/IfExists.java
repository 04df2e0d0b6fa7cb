package io.leasefs.master.state.removal;

/** What happens to a deleted entry, or to the existing target of a rename or put. */
public enum IfExists {
  FAIL,
  TRASH,
  /** Like TRASH, but the entry may be evicted. */
  TRASH_EXPENDABLE,
  DELETE;

  public static IfExists removal(boolean skipTrash, boolean expendable) {
    return skipTrash ? DELETE : expendable ? TRASH_EXPENDABLE : TRASH;
  }
}
