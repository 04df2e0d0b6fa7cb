package io.leasefs.cli.transfer;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileStatus;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A file, directory or symbolic link of a {@link FileTree}.
 *
 * @param name the name that the entry has, or would have, in the cluster
 * @param options the mode and, for an entry of the cluster, its storage settings
 * @param acl known only for entries of the cluster
 * @param linkTarget the target of a {@code LINK}; otherwise empty
 * @param problem why an {@code UNSUPPORTED} entry cannot be copied
 * @param fileKey equal for the names of one file; null if it has only one
 */
record TreeEntry<P>(
    P path,
    String name,
    Kind kind,
    long lengthBytes,
    long modifiedMillis,
    CreateOptions options,
    Acl acl,
    String linkTarget,
    @Nullable LeaseFsException problem,
    @Nullable Object fileKey,
    @Nullable Owner owner) {
  /** Known only for entries of the cluster. */
  record Owner(String user, String group) {
    static Owner of(FileStatus status) {
      return new Owner(status.owner(), status.group());
    }
  }

  enum Kind {
    FILE("a file"),
    DIRECTORY("a directory"),
    LINK("a symbolic link"),
    UNSUPPORTED("a special file");

    final String noun;

    Kind(String noun) {
      this.noun = noun;
    }
  }

  static <P> TreeEntry<P> of(
      P path, String name, boolean directory, long length, long modified, CreateOptions options) {
    Kind kind = directory ? Kind.DIRECTORY : Kind.FILE;
    return new TreeEntry<>(
        path, name, kind, length, modified, options, Acl.NONE, "", null, null, null);
  }

  static <P> TreeEntry<P> link(P path, String name, long modifiedMillis, String target) {
    return new TreeEntry<>(
        path,
        name,
        Kind.LINK,
        0,
        modifiedMillis,
        CreateOptions.DEFAULT,
        Acl.NONE,
        target,
        null,
        null,
        null);
  }

  static <P> TreeEntry<P> unsupported(P path, String name, LeaseFsException problem) {
    return new TreeEntry<>(
        path,
        name,
        Kind.UNSUPPORTED,
        0,
        0,
        CreateOptions.DEFAULT,
        Acl.NONE,
        "",
        problem,
        null,
        null);
  }

  TreeEntry<P> withFileKey(@Nullable Object key) {
    return new TreeEntry<>(
        path,
        name,
        kind,
        lengthBytes,
        modifiedMillis,
        options,
        acl,
        linkTarget,
        problem,
        key,
        owner);
  }

  TreeEntry<P> withOwner(Owner known) {
    return new TreeEntry<>(
        path,
        name,
        kind,
        lengthBytes,
        modifiedMillis,
        options,
        acl,
        linkTarget,
        problem,
        fileKey,
        known);
  }

  TreeEntry<P> withPermissions(int mode, Acl other) {
    return new TreeEntry<>(
        path,
        name,
        kind,
        lengthBytes,
        modifiedMillis,
        options.withMode(mode),
        other,
        linkTarget,
        problem,
        fileKey,
        owner);
  }

  boolean isDirectory() {
    return kind == Kind.DIRECTORY;
  }

  boolean isLink() {
    return kind == Kind.LINK;
  }

  /** Java drops repeated and trailing slashes when it creates a local link. */
  boolean hasLinkTargetOf(TreeEntry<?> other) {
    return Path.of(linkTarget).equals(Path.of(other.linkTarget));
  }

  /** The settings of a file, or the file defaults of a directory. */
  FileDefaults storage() {
    return new FileDefaults(options.replication(), options.chunkBytes(), options.durability());
  }

  int mode() {
    return options.mode();
  }

  boolean hasModeOf(TreeEntry<?> other) {
    return (mode() & 0777) == (other.mode() & 0777);
  }

  void checkSupported() {
    if (problem != null) {
      throw problem;
    }
  }
}
