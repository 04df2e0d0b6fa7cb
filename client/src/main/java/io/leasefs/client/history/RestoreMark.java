package io.leasefs.client.history;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;

/**
 * An extended attribute on a directory whose removal is not completely undone yet, so that the
 * restore can be repeated.
 */
final class RestoreMark {
  private RestoreMark() {}

  static boolean isOn(Version existing) {
    return existing.isDirectory()
        && existing.status().details().xattrs().get(Changes.RESTORE_MARK).isPresent();
  }

  static Step setOn(FilePath directory) {
    Xattrs mark = Xattrs.NONE.with(Changes.RESTORE_MARK, new byte[0]);
    return new Step(Kind.OPTIONAL, directory, PathChange.SetXattr.createOrReplace(mark));
  }

  static Step removeFrom(FilePath directory) {
    return new Step(Kind.OPTIONAL, directory, new PathChange.RemoveXattr(Changes.RESTORE_MARK));
  }
}
