package io.leasefs.cli.transfer;

import static io.leasefs.common.error.LeaseFsException.invalid;

/** What a recursive copy does with local symbolic links. */
enum LinkPolicy {
  /** Copies the link itself. */
  KEEP,
  /** Copies what the link points to. */
  FOLLOW,
  /** Treats link NAME as a file NAME.leasefs-link that holds the link's target. */
  TRANSLATE;

  static final String SUFFIX = ".leasefs-link";

  static LinkPolicy of(boolean links, boolean followLinks) {
    if (links && followLinks) {
      throw invalid("--links, --follow-links: only one of these can be given");
    }
    if (links) {
      return TRANSLATE;
    }
    return followLinks ? FOLLOW : KEEP;
  }
}
