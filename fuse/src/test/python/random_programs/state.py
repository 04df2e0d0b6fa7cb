"""What a program has open, and which bytes the manual's "What other clients see" promises to each descriptor."""

import os
from dataclasses import dataclass, field

from .steps import REMOTE, REMOTE_USER


def mount_of(process: str) -> str:
    return "second" if process in (REMOTE, REMOTE_USER) else "first"


@dataclass(eq=False)
class File:
    """A regular file, whatever its names."""

    # Keeps the local file, so that its attributes can be read and its inode number is not used again.
    local_fd: int
    # Its length after the last change.
    length: int
    # The mount that has written to it since its last close, fsync or unlock there.
    unflushed_in: str | None = None
    # The mount that knows the time of the last write, while the master may not. A writer's close on that mount sends
    # the time, and setting a time replaces it.
    unsent_time_in: str | None = None
    # The mounts that have written to it since a writer's last close there.
    writing_in: set[str] = field(default_factory=set)
    # The mounts that have given up an open file description with a lock.
    closed_locks_in: set[str] = field(default_factory=set)
    # Whether it has been changed in a way that may or may not set its modification time.
    time_is_open: bool = False

    def status(self) -> os.stat_result:
        return os.fstat(self.local_fd)

    def is_settled_for(self, process: str) -> bool:
        """Whether all writes of the other mount are in the cluster."""
        return self.unflushed_in in (None, mount_of(process))


@dataclass(eq=False)
class Opening:
    """An open file description."""

    process: str
    file: File
    flags_at_open: frozenset[str]
    flags: set[str]
    # Whether the other mount has changed the file since this was opened or last took a lock.
    stale: bool
    # Whether the other mount has made the file shorter since this mount's kernel last asked for the length.
    shortened: bool = False
    has_locked: bool = False
    removed_by_other_mount: bool = False

    def can_read(self) -> bool:
        return not self.flags & {"WRONLY", "PATH"}

    def can_write(self) -> bool:
        return bool(self.flags & {"WRONLY", "RDWR"}) and "PATH" not in self.flags

    def sees_all_writes(self) -> bool:
        return self.file.is_settled_for(self.process) and (not self.stale or "DIRECT" in self.flags)


@dataclass(eq=False)
class Mapping:
    opening: Opening
    length: int
    shared: bool
    writable: bool
    # The kernel drops the copied pages of a private mapping only when it learns of a truncation.
    outdated: bool = False


class State:
    """Follows the local directory, so it does not depend on what the mounts answer."""

    def __init__(self, local: str) -> None:
        self.local = local
        self.fds: dict[int, Opening] = {}
        self.mappings: dict[int, Mapping] = {}
        self._files: dict[int, File] = {}

    def file_at(self, path: str, follow: bool = True) -> File | None:
        """Returns None unless the path leads to a regular file."""
        path = os.path.join(self.local, path)
        if not os.path.isfile(path) or (not follow and os.path.islink(path)):
            return None
        inode = os.stat(path).st_ino
        if inode not in self._files:
            self._files[inode] = File(os.open(path, os.O_PATH), os.path.getsize(path))
        return self._files[inode]

    def openings_of(self, file: File) -> list[Opening]:
        openings = [*self.fds.values(), *(mapping.opening for mapping in self.mappings.values())]
        return [opening for opening in openings if opening.file is file]

    def opened(self, fd: int, process: str, file: File, flags: set[str]) -> None:
        self.fds[fd] = Opening(process, file, frozenset(flags), flags, stale=not file.is_settled_for(process))

    def changed(self, process: str, file: File, buffered: bool) -> None:
        if buffered:
            file.unflushed_in = file.unsent_time_in = mount_of(process)
            file.writing_in.add(mount_of(process))
        old_length, file.length = file.length, file.status().st_size
        # A mount adds a few zeros as it adds other bytes, so the master does not learn of them at once.
        if file.length > old_length and mount_of(process) in file.writing_in:
            file.unsent_time_in = mount_of(process)
        for opening in self._in_other_mount(process, file):
            opening.stale = True
            opening.shortened |= file.length < old_length
        for mapping in self.mappings.values():
            if not mapping.shared and mapping.opening in self._in_other_mount(process, file):
                mapping.outdated = True

    def written(self, opening: Opening) -> None:
        self.changed(opening.process, opening.file, buffered=not opening.flags & {"DIRECT", "SYNC", "DSYNC"})
        opening.file.unsent_time_in = mount_of(opening.process)
        opening.file.writing_in.add(mount_of(opening.process))

    def flushed(self, opening: Opening) -> None:
        if "PATH" not in opening.flags and opening.file.is_settled_for(opening.process):
            opening.file.unflushed_in = None

    def closed(self, opening: Opening) -> None:
        if opening.can_write() and opening.file.unsent_time_in == mount_of(opening.process):
            opening.file.unsent_time_in = None
        if opening.can_write():
            opening.file.writing_in.discard(mount_of(opening.process))
        self.released(opening)

    def locked(self, opening: Opening, kind: str) -> None:
        opening.has_locked |= kind != "posix"
        opening.stale = not opening.file.is_settled_for(opening.process)

    def asked_for_length(self, process: str, file: File) -> None:
        for opening in self.openings_of(file):
            if mount_of(opening.process) == mount_of(process):
                opening.shortened = False

    def released(self, opening: Opening) -> None:
        if opening.has_locked:
            opening.file.closed_locks_in.add(mount_of(opening.process))

    def unlinked(self, process: str, file: File) -> None:
        if file.status().st_nlink == 0:
            for opening in self._in_other_mount(process, file):
                opening.removed_by_other_mount = True

    def close(self) -> None:
        for file in self._files.values():
            os.close(file.local_fd)

    def _in_other_mount(self, process: str, file: File) -> list[Opening]:
        return [opening for opening in self.openings_of(file) if mount_of(opening.process) != mount_of(process)]
