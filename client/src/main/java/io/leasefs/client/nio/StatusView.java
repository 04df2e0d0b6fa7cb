package io.leasefs.client.nio;

import io.leasefs.client.InternalAccess;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The basic, owner and POSIX attribute views, which differ only in their name. */
record StatusView(String name, ClusterPath path, boolean followsLinks)
    implements PosixFileAttributeView {
  @Override
  public PosixFileAttributes readAttributes() throws IOException {
    FileStatus status = status();
    // Callers take the size for exact, so a lower bound must not be reported.
    FileStatus exact = Failures.call(path, () -> path.client().withFlushedLength(status));
    return new StatusAttributes(path.getFileSystem().authority(), exact);
  }

  /** Ignores the creation time. */
  @Override
  public void setTimes(
      @Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
      throws IOException {
    FileStatus status = status();
    FilePath file = status.path();
    ExactTimes times = new ExactTimes(storable(accessed), storable(modified));
    if (modified != null) {
      Failures.run(path, () -> InternalAccess.finishWrites(path.client(), status));
    }
    if (!times.isEmpty()) {
      Failures.run(
          path, () -> path.client().apply(List.of(new PathChange.SetTimes(times).at(file))));
    }
  }

  @Override
  public void setPermissions(Set<PosixFilePermission> permissions) throws IOException {
    FileStatus status = status();
    int mode = Modes.with(status.mode(), permissions);
    Failures.run(path, () -> path.client().setMode(status.path().text(), mode));
  }

  @Override
  public UserPrincipal getOwner() throws IOException {
    return Principals.user(status().owner());
  }

  @Override
  public void setOwner(UserPrincipal owner) throws IOException {
    if (owner instanceof GroupPrincipal) {
      throw Failures.of(path, "a group cannot be the owner");
    }
    FileStatus status = status();
    if (!owner.getName().equals(FileStatus.displayName(status.owner()))) {
      Failures.run(path, () -> path.client().setOwner(status.path().text(), owner.getName(), null));
    }
  }

  @Override
  public void setGroup(GroupPrincipal group) throws IOException {
    FileStatus status = status();
    if (!group.getName().equals(FileStatus.displayName(status.group()))) {
      Failures.run(path, () -> path.client().setOwner(status.path().text(), null, group.getName()));
    }
  }

  private static Optional<Instant> storable(@Nullable FileTime time) {
    return Optional.ofNullable(time)
        .map(FileTime::toInstant)
        .map(exact -> ExactTimes.clamped(exact.getEpochSecond(), exact.getNano()));
  }

  private FileStatus status() throws IOException {
    FileStatus status = Lookup.existing(path, followsLinks);
    InternalAccess.timeShown(path.client(), status);
    return status;
  }
}
