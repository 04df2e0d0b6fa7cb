package io.leasefs.cli.transfer;

/** What a recursive copy does with local symbolic links. */
enum LinkPolicy {
  /** Copies the link itself. */
  KEEP,
  /** Copies what the link points to. */
  FOLLOW,
  /** Treats link NAME as a file NAME.leasefs-link that holds the link's target. */
  TRANSLATE;

  static final String SUFFIX = ".leasefs-link";
}
