package io.leasefs.cli.mirror;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.FilePath;
import io.leasefs.mirror.Site;
import java.util.Optional;

/**
 * One side of a switch, with a client for reading what its cluster has set up.
 *
 * @param credentials empty without secure mode
 */
record SwitchSide(Site site, LeaseFs fs, Optional<Credentials> credentials)
    implements AutoCloseable {
  FilePath directory() {
    return site.directory();
  }

  /** The path on this side that corresponds to a path in the other side's directory. */
  FilePath counterpart(SwitchSide other, FilePath path) {
    FilePath result = directory();
    for (String name :
        path.names().subList(other.directory().names().size(), path.names().size())) {
      result = result.child(name);
    }
    return result;
  }

  /** A path of this cluster as the user writes it, such as {@code dr:/data/a}. */
  String label(FilePath path) {
    return site.label().substring(0, site.label().indexOf('/')) + path;
  }

  @Override
  public void close() {
    fs.close();
  }
}
