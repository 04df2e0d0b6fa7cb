package io.leasefs.cli.output;

import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Map;

/** Formats a file's status. */
public final class FileRows {
  private FileRows() {}

  public static Map<String, Object> json(FileStatus status) {
    Map<String, Object> object = common(status);
    object.put(status.folder() ? "entries" : "chunks", status.chunkCount());
    object.put("links", status.details().links());
    status.details().linkTarget().ifPresent(target -> object.put("linkTarget", target));
    if (!status.details().xattrs().isEmpty()) {
      object.put("xattrs", List.copyOf(status.details().xattrs().names()));
    }
    if (status.details().beingWritten()) {
      object.put("beingWritten", true);
    }
    if (!status.acl().isEmpty()) {
      object.put("acl", List.of(status.acl().toString().split(",", -1)));
    }
    object.putAll(VersionFields.of(status));
    return object;
  }

  private static Map<String, Object> common(FileStatus status) {
    return Json.object(
        "path", status.path().text(),
        "id", status.id().toString(),
        "folder", status.folder(),
        "lengthBytes", status.folder() ? null : status.lengthBytes(),
        "lengthIncomplete", status.folder() ? null : status.lengthIncomplete(),
        "replication", status.folder() ? null : status.replication(),
        "chunkBytes", status.folder() ? null : status.chunkBytes(),
        "durability", status.folder() ? null : status.durability().text(),
        "mode", String.format("%04o", status.mode()),
        "owner", FileStatus.displayName(status.owner()),
        "group", FileStatus.displayName(status.group()),
        "modified", Quantities.instant(status.modifiedMillis()),
        "created", Quantities.instant(status.createdMillis()),
        "openWriters", status.folder() ? null : status.openWriters());
  }

  /** {@code -rw-r--r--}. */
  public static String mode(FileStatus status) {
    return (status.folder() ? "d" : status.isSymlink() ? "l" : "-")
        + FileMode.format(status.mode());
  }

  /** What follows the mode in a listing. */
  public static String aclSuffix(FileStatus status) {
    return status.acl().isEmpty() ? "" : "+";
  }

  /** What follows the name of a symbolic link; empty for other entries. */
  public static String linkSuffix(FileStatus status) {
    return status.details().linkTarget().map(target -> " -> " + target).orElse("");
  }

  /** Whether the entry has content, unlike a directory or a symbolic link. */
  public static boolean isRegular(FileStatus status) {
    return !status.folder() && !status.isSymlink();
  }

  public static String size(FileStatus status, SizeOption sizes) {
    return isRegular(status) ? sizes.format(status.lengthBytes()) : "-";
  }
}
