package io.leasefs.cli.transfer;

import io.leasefs.client.CreateOptions;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SpecialFile;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link FileTree}.
 *
 * @param name the name that the entry has, or would have, in the cluster
 * @param linkTarget the target of a {@code LINK}; otherwise empty
 * @param special the type of a {@code SPECIAL} entry
 * @param problem why an {@code UNSUPPORTED} entry cannot be copied
 * @param fileKey equal for the names of one file; null if it has only one
 * @param status that of an entry of the cluster
 */
record TreeEntry<P>(
    P path,
    String name,
    Kind kind,
    long lengthBytes,
    long modifiedMillis,
    EntryAttributes attributes,
    String linkTarget,
    @Nullable SpecialFile special,
    @Nullable LeaseFsException problem,
    @Nullable Object fileKey,
    @Nullable FileStatus status) {
  enum Kind {
    FILE("a file"),
    DIRECTORY("a directory"),
    LINK("a symbolic link"),
    SPECIAL("a pipe, socket or device"),
    UNSUPPORTED("an entry that cannot be read");

    final String noun;

    Kind(String noun) {
      this.noun = noun;
    }
  }

  static <P> TreeEntry<P> unsupported(P path, String name, LeaseFsException problem) {
    return new TreeEntry<>(
        path, name, Kind.UNSUPPORTED, 0, 0, EntryAttributes.NONE, "", null, problem, null, null);
  }

  TreeEntry<P> with(EntryAttributes other) {
    return new TreeEntry<>(
        path,
        name,
        kind,
        lengthBytes,
        modifiedMillis,
        other,
        linkTarget,
        special,
        problem,
        fileKey,
        status);
  }

  boolean isDirectory() {
    return kind == Kind.DIRECTORY;
  }

  boolean isLink() {
    return kind == Kind.LINK;
  }

  /** Whether its content can change without a change of its size or time. */
  boolean isOpenForWriting() {
    return status != null && status.openWriters() > 0;
  }

  /** Whether the master has yet to learn of its last writes, which may still change its time. */
  boolean isUnsettled() {
    return status != null && status.details().contentVersion() == FileDetails.UNSETTLED;
  }

  /** Java drops repeated and trailing slashes when it creates a local link. */
  boolean hasLinkTargetOf(TreeEntry<?> other) {
    return Path.of(linkTarget).equals(Path.of(other.linkTarget));
  }

  /** The storage settings of an entry of the cluster, or else the default ones. */
  CreateOptions options() {
    return status == null
        ? CreateOptions.DEFAULT
        : new CreateOptions(
            /* parents= */ false,
            status.replication(),
            status.chunkBytes(),
            status.durability(),
            status.mode());
  }

  /** The settings of a file, or the file defaults of a directory. */
  FileDefaults storage() {
    CreateOptions options = options();
    return new FileDefaults(options.replication(), options.chunkBytes(), options.durability());
  }

  int mode() {
    return attributes.mode();
  }

  Acl acl() {
    return attributes.acl();
  }

  void checkSupported() {
    if (problem != null) {
      throw problem;
    }
  }
}
