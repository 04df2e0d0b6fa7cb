package io.leasefs.client.delegation;

import io.leasefs.common.api.Choices;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A file, directory or symbolic link to create.
 *
 * @param creation a Mkdir or a CreateSymlink; empty for a file
 * @param assignment where it differs from the client's identity and the directory's group
 * @param open whether a file may wait for its content
 */
public record NewEntry(
    Optional<PathChange> creation,
    int mode,
    Optional<PathChange.SetOwner> assignment,
    Xattrs xattrs,
    boolean open,
    Durability durability) {
  public static NewEntry of(PathChange creation) {
    int mode = creation instanceof PathChange.Mkdir mkdir ? mkdir.mode() : 0;
    return new NewEntry(
        Optional.of(creation), mode, Optional.empty(), Xattrs.NONE, false, Durability.ON_CLOSE);
  }

  public static NewEntry openFile(int mode, Durability durability) {
    return new NewEntry(Optional.empty(), mode, Optional.empty(), Xattrs.NONE, true, durability);
  }

  public static NewEntry emptyFile(int mode, Xattrs xattrs) {
    return new NewEntry(
        Optional.empty(), mode, Optional.empty(), xattrs, false, Durability.ON_CLOSE);
  }

  public NewEntry with(Optional<PathChange.SetOwner> owner) {
    return new NewEntry(creation, mode, owner, xattrs, open, durability);
  }

  /** The changes that must take effect together with the creation. */
  public List<PathChange> settings() {
    List<PathChange> settings = new ArrayList<>();
    for (String name : xattrs.names()) {
      Xattrs one = xattrs.filter(name::equals);
      settings.add(PathChange.SetXattr.createOrReplace(one));
    }
    assignment.ifPresent(settings::add);
    return settings;
  }

  public SmallFiles.Create fileAt(FilePath path) {
    return new SmallFiles.Create(path, false, 0, 0, durability, mode)
        .withChoices(Optional.of(Choices.of(0, 0, durability)));
  }
}
