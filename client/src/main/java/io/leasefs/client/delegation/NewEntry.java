package io.leasefs.client.delegation;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Xattrs;
import java.util.Optional;

/**
 * A file, directory or symbolic link to create.
 *
 * @param creation a Mkdir or a CreateSymlink; empty for a file
 * @param open whether a file may wait for its content
 */
public record NewEntry(
    Optional<PathChange> creation,
    int mode,
    String owner,
    String group,
    Xattrs xattrs,
    boolean open,
    Durability durability) {
  /** An entry with the default durability. */
  public NewEntry(
      Optional<PathChange> creation,
      int mode,
      String owner,
      String group,
      Xattrs xattrs,
      boolean open) {
    this(creation, mode, owner, group, xattrs, open, Durability.REPLICATED);
  }
}
