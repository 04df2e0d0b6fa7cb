package io.leasefs.cli.admin;

import io.leasefs.common.model.Release;
import org.jspecify.annotations.Nullable;

/** Shows a server's release. What it has not reported is null in JSON. */
final class ReleaseFields {
  private ReleaseFields() {}

  static @Nullable String version(Release release) {
    return release.version().isEmpty() ? null : release.version();
  }

  static @Nullable Integer maxLevel(Release release) {
    return release.equals(Release.UNKNOWN) ? null : release.maxLevel().number();
  }

  static String text(Release release) {
    String version = release.version().isEmpty() ? "unknown" : release.version();
    return release.equals(Release.UNKNOWN)
        ? version
        : version + " (up to level " + release.maxLevel() + ")";
  }
}
