package io.leasefs.client.nio;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;

/** A {@link FileStatus} as basic and POSIX attributes. */
record StatusAttributes(String authority, FileStatus status) implements PosixFileAttributes {
  private record FileKey(String authority, FileId id) {}

  @Override
  public FileTime lastModifiedTime() {
    return FileTime.from(status.modifiedTime());
  }

  @Override
  public FileTime lastAccessTime() {
    return FileTime.from(status.accessedTime());
  }

  @Override
  public FileTime creationTime() {
    return FileTime.fromMillis(status.createdMillis());
  }

  @Override
  public boolean isRegularFile() {
    return !isDirectory() && !isSymbolicLink();
  }

  @Override
  public boolean isDirectory() {
    return status.isDirectory();
  }

  @Override
  public boolean isSymbolicLink() {
    return status.isSymlink();
  }

  @Override
  public boolean isOther() {
    return false;
  }

  @Override
  public long size() {
    return status.lengthBytes();
  }

  @Override
  public Object fileKey() {
    return new FileKey(authority, status.id());
  }

  @Override
  public UserPrincipal owner() {
    return Principals.user(status.owner());
  }

  @Override
  public GroupPrincipal group() {
    return Principals.group(status.group());
  }

  @Override
  public Set<PosixFilePermission> permissions() {
    return Modes.permissions(status.mode());
  }
}
