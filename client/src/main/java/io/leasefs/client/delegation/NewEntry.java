package io.leasefs.client.delegation;

import io.leasefs.common.api.PathChange;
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
    boolean open) {}
