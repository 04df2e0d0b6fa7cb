package io.leasefs.cli.namespace;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An argument of the form {@code OWNER}, {@code OWNER:GROUP} or {@code :GROUP}. */
record OwnerText(@Nullable String owner, @Nullable String group) {
  static OwnerText parse(String text) {
    int colon = text.indexOf(':');
    return colon < 0
        ? new OwnerText(Identity.checkName(text), null)
        : new OwnerText(
            colon == 0 ? null : Identity.checkName(text.substring(0, colon)),
            Identity.checkName(text.substring(colon + 1)));
  }

  PathChange change() {
    return new PathChange.SetOwner(Optional.ofNullable(owner), Optional.ofNullable(group));
  }

  FileStatus applyTo(LeaseFs client, FileStatus entry) {
    return client.setOwner(entry.path().text(), owner, group);
  }
}
