package io.leasefs.common.model;

/** What a rename does if its target exists. These are the rules of HDFS's two renames. */
public enum RenameMode {
  /** If the target is a directory, the source moves into it. Nothing is replaced. */
  INTO_DIRECTORY,
  /** A file replaces a file, and a directory an empty directory. The target skips the trash. */
  OVERWRITE
}
