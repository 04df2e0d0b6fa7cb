"""The system calls that each step makes. Paths are relative to the working directory."""

import ctypes
import errno
import fcntl
import mmap
import os
import random
import stat
import struct
from typing import Any

from . import libc

# Programs set only times before this one (the year 2017), so any later time comes from a clock.
CLOCK_NANOS = 1_500_000_000 * 10**9
FLOCK_STRUCT = "hhqqi4x"
# The tag of a named user or group is twice that of the owner or the owning group.
ACL_TAGS = {"u": 1, "g": 4, "m": 16, "o": 32}
ACL_PREFIX = "system.posix_acl_"
WITHOUT_NUL = bytes([1, *range(1, 256)])
CREATORS = {
    "file": lambda path: os.close(os.open(path, os.O_RDWR | os.O_CREAT, 0o600)),
    "directory": lambda path: os.mkdir(path, 0o700),
    "link": lambda path: os.symlink("target", path),
    "fifo": lambda path: os.mkfifo(path, 0o600),
    "socket": lambda path: os.mknod(path, stat.S_IFSOCK | 0o600),
}


def data_of(fill: int, length: int) -> bytes:
    """Only fill 0 has NUL bytes, so that a wrongly cached end of a page never looks right."""
    return random.Random(fill).randbytes(length).translate(WITHOUT_NUL) if fill else bytes(length)


def bits_of(flags: str) -> int:
    bits = 0
    for name in filter(None, flags.split("|")):
        bits |= getattr(os, "O_" + name)
    return bits


def acl_value(entries: str) -> bytes:
    """Encodes entries such as "u::6,u:1234:4,g::0,m::4,o::0" for the kernel."""
    value = struct.pack("<I", 2)
    for entry in entries.split(","):
        kind, number, bits = entry.split(":")
        value += struct.pack("<HHi", ACL_TAGS[kind] * (2 if number else 1), int(bits), int(number or -1))
    return value


def describe(status: os.stat_result) -> dict[str, Any]:
    found = {"mode": stat.filemode(status.st_mode), "uid": status.st_uid, "gid": status.st_gid}
    # Local file systems do not agree on the size and the link count of a directory.
    if not stat.S_ISDIR(status.st_mode):
        found.update(size=status.st_size, links=status.st_nlink)
    if stat.S_ISREG(status.st_mode):
        found["mtime"] = status.st_mtime_ns if status.st_mtime_ns < CLOCK_NANOS else "recent"
    return found


class Calls:
    """One process's descriptors and mappings on one file system, with a method for each kind of step."""

    def __init__(self, is_reference: bool) -> None:
        self.is_reference = is_reference
        self.fds: dict[int, int] = {}
        self.mappings: dict[int, tuple[int, int]] = {}

    # --- descriptors ---

    def open(self, fd: int, path: str, flags: str, mode: str = "666") -> str:
        self.fds[fd] = os.open(path, bits_of(flags) | os.O_NONBLOCK, int(mode, 8))
        if self.is_reference and "DIRECT" in flags.split("|") and "PATH" not in flags.split("|"):
            self.set_flags(fd, "APPEND" if "APPEND" in flags else "")
        return "opened"

    def set_flags(self, fd: int, flags: str) -> None:
        # Without O_DIRECT, the reference accepts any alignment, as the mount and NFS do.
        fcntl.fcntl(self.fds[fd], fcntl.F_SETFL, bits_of(flags) & ~(os.O_DIRECT if self.is_reference else 0))

    def dup(self, fd: int, new: int) -> None:
        self.fds[new] = os.dup(self.fds[fd])

    def close(self, fd: int) -> None:
        os.close(self.fds.pop(fd))

    def seek(self, fd: int, offset: int, whence: str) -> int:
        return os.lseek(self.fds[fd], offset, getattr(os, "SEEK_" + whence))

    def fsync(self, fd: int, data_only: bool = False) -> None:
        (os.fdatasync if data_only else os.fsync)(self.fds[fd])

    def drop_pages(self, fd: int) -> None:
        os.posix_fadvise(self.fds[fd], 0, 0, os.POSIX_FADV_DONTNEED)

    # --- reading ---

    def read(self, fd: int, length: int) -> bytes:
        return os.read(self.fds[fd], length)

    def pread(self, fd: int, offset: int, length: int) -> bytes:
        return os.pread(self.fds[fd], length, offset)

    def read_on(self, fd: int, offset: int, tries: int) -> bytes:
        """Reads as tail -f does, which goes on after the end of the file."""
        found = b""
        for _ in range(tries):
            found += os.pread(self.fds[fd], 1 << 16, offset + len(found))
            os.sched_yield()
        return found

    def read_sparse(self, fd: int) -> bytes:
        """Reads as cp does, which skips holes. Any answer of SEEK_DATA and SEEK_HOLE that loses no data is right."""
        descriptor, found = self.fds[fd], b""
        size = os.lseek(descriptor, 0, os.SEEK_END)
        while len(found) < size:
            try:
                start = os.lseek(descriptor, len(found), os.SEEK_DATA)
            except OSError as error:
                if error.errno != errno.ENXIO:
                    raise
                break
            end = os.lseek(descriptor, start, os.SEEK_HOLE)
            data = os.pread(descriptor, end - start, start)
            if not data:
                break
            found = found.ljust(start, b"\0") + data
        os.lseek(descriptor, 0, os.SEEK_SET)
        return found.ljust(size, b"\0")

    def read_file(self, path: str) -> bytes:
        with open(path, "rb", buffering=0) as file:
            return file.read()

    # --- writing ---

    def write(self, fd: int, length: int, fill: int) -> int:
        return os.write(self.fds[fd], data_of(fill, length))

    def pwrite(self, fd: int, offset: int, length: int, fill: int) -> int:
        return os.pwrite(self.fds[fd], data_of(fill, length), offset)

    def writev(self, fd: int, length: int, fill: int) -> int:
        data, third = data_of(fill, length), length // 3
        return os.writev(self.fds[fd], [data[:third], data[third : 2 * third], data[2 * third :]])

    def ftruncate(self, fd: int, length: int) -> None:
        os.ftruncate(self.fds[fd], length)

    def truncate(self, path: str, length: int) -> None:
        os.truncate(path, length)

    def fallocate(self, fd: int, mode: str, offset: int, length: int) -> None:
        libc.fallocate(self.fds[fd], libc.FALLOCATE_MODES[mode], offset, length)
        if self.is_reference and mode == "punch" and offset >= os.fstat(self.fds[fd]).st_size:
            # In Linux 6.1, ext4 ignores a hole beyond the end of the file, and so keeps the setuid and setgid bits.
            # Later versions remove them, as tmpfs and the mount do. Reserving a byte does that in every version.
            libc.fallocate(self.fds[fd], libc.KEEP_SIZE, 0, 1)

    def copy(self, source: int, fd: int, start: int, offset: int, length: int) -> int:
        return os.copy_file_range(self.fds[source], self.fds[fd], length, start, offset)

    # --- mappings ---

    def map(self, fd: int, mapping: int, length: int, shared: bool, writable: bool) -> None:
        protection = mmap.PROT_READ | (mmap.PROT_WRITE if writable else 0)
        kind = mmap.MAP_SHARED if shared else mmap.MAP_PRIVATE
        self.mappings[mapping] = libc.mmap(None, length, protection, kind, self.fds[fd], 0), length

    def load(self, mapping: int, offset: int, length: int) -> bytes:
        return ctypes.string_at(self.mappings[mapping][0] + offset, length)

    def store(self, mapping: int, offset: int, length: int, fill: int) -> None:
        ctypes.memmove(self.mappings[mapping][0] + offset, data_of(fill, length), length)

    def msync(self, mapping: int) -> None:
        libc.msync(*self.mappings[mapping], libc.MS_SYNC)

    def unmap(self, mapping: int) -> None:
        if mapping in self.mappings:
            libc.munmap(*self.mappings.pop(mapping))

    # --- locks ---

    def lock(self, fd: int, kind: str, mode: str, start: int = 0, length: int = 0, wait: bool = False) -> None:
        if kind == "flock":
            operation = {"read": fcntl.LOCK_SH, "write": fcntl.LOCK_EX, "unlock": fcntl.LOCK_UN}[mode]
            fcntl.flock(self.fds[fd], operation | (0 if wait else fcntl.LOCK_NB))
        else:
            self._range_lock(fd, kind, "SETLKW" if wait else "SETLK", mode, start, length)

    def test_lock(self, fd: int, kind: str, mode: str, start: int, length: int) -> str:
        """POSIX leaves open which of several conflicting locks is reported."""
        return "free" if self._range_lock(fd, kind, "GETLK", mode, start, length) == fcntl.F_UNLCK else "held"

    def _range_lock(self, fd: int, kind: str, command: str, mode: str, start: int, length: int) -> int:
        lock_type = {"read": fcntl.F_RDLCK, "write": fcntl.F_WRLCK, "unlock": fcntl.F_UNLCK}[mode]
        request = struct.pack(FLOCK_STRUCT, lock_type, os.SEEK_SET, start, length, 0)
        number = getattr(fcntl, {"posix": "F_", "ofd": "F_OFD_"}[kind] + command)
        return struct.unpack(FLOCK_STRUCT, fcntl.fcntl(self.fds[fd], number, request))[0]

    def count(self, fd: int, kind: str, times: int) -> None:
        """Reads a file and writes one more byte at its end, each time under a lock."""
        for _ in range(times):
            self.lock(fd, kind, "write", wait=True)
            found = self.pread(fd, 0, 4096)
            os.pwrite(self.fds[fd], bytes([sum(found) % 255 + 1]), len(found))
            self.lock(fd, kind, "unlock")

    # --- attributes ---

    def fstat(self, fd: int) -> dict[str, Any]:
        return describe(os.fstat(self.fds[fd]))

    def stat(self, path: str, follow: bool) -> dict[str, Any]:
        return describe(os.stat(path, follow_symlinks=follow))

    def use_often(self, path: str) -> set[bool]:
        """Lets the kernel cache the path's names, or their absence."""
        return {os.path.exists(path) for _ in range(20)}

    def fchmod(self, fd: int, mode: str) -> None:
        os.fchmod(self.fds[fd], int(mode, 8))

    def chmod(self, path: str, mode: str) -> None:
        os.chmod(path, int(mode, 8))

    def chown(self, path: str, uid: int, gid: int) -> None:
        os.chown(path, uid, gid, follow_symlinks=False)

    def access(self, path: str) -> list[bool]:
        return [os.access(path, right) for right in (os.R_OK, os.W_OK, os.X_OK)]

    def set_times(self, path: str, seconds: int) -> tuple[int, int]:
        os.utime(path, ns=(seconds * 1_000_000_007, seconds * 1_000_000_001))
        status = os.stat(path)
        return status.st_atime_ns, status.st_mtime_ns

    def setxattr(self, path: str, name: str, length: int, fill: int, flag: str) -> None:
        os.setxattr(path, name, data_of(fill, length), getattr(os, "XATTR_" + flag) if flag else 0)

    def getxattr(self, path: str, name: str) -> bytes:
        return os.getxattr(path, name)

    def removexattr(self, path: str, name: str) -> None:
        os.removexattr(path, name)

    def xattrs(self, path: str) -> dict[str, bytes]:
        """A security module may add its own attributes to local files."""
        names = [name for name in sorted(os.listxattr(path)) if not name.startswith("security.")]
        return {name: os.getxattr(path, name) for name in names}

    def set_acl(self, path: str, kind: str, entries: str) -> None:
        """Without entries, it removes the ACL."""
        if entries:
            os.setxattr(path, ACL_PREFIX + kind, acl_value(entries))
        else:
            os.removexattr(path, ACL_PREFIX + kind)

    # --- names ---

    def mkdir(self, path: str, mode: str) -> None:
        os.mkdir(path, int(mode, 8))

    def mkfifo(self, path: str, mode: str) -> None:
        os.mkfifo(path, int(mode, 8))

    def create_all(self, path: str, kind: str, count: int) -> list[dict[str, Any]]:
        """Creates entries unless they exist, and describes each at once."""
        found = []
        for name in (f"{path}{number}" for number in range(count)):
            try:
                CREATORS[kind](name)
            except FileExistsError:
                pass
            except PermissionError:
                # A default ACL may take rights from the owner.
                if os.lstat(name).st_mode & 0o600 == 0o600:
                    raise
            found.append(describe(os.lstat(name)))
        return found

    def rmdir(self, path: str) -> None:
        os.rmdir(path)

    def unlink(self, path: str) -> None:
        os.unlink(path)

    def rename(self, source: str, path: str, flag: str) -> None:
        libc.renameat2(libc.AT_FDCWD, source.encode(), libc.AT_FDCWD, path.encode(), libc.RENAME_FLAGS[flag])

    def link(self, source: str, path: str) -> None:
        os.link(source, path, follow_symlinks=False)

    def link_descriptor(self, fd: int, path: str) -> None:
        source = b"/proc/self/fd/%d" % self.fds[fd]
        libc.linkat(libc.AT_FDCWD, source, libc.AT_FDCWD, path.encode(), libc.AT_SYMLINK_FOLLOW)

    def symlink(self, target: str, path: str) -> None:
        os.symlink(target, path)

    def readlink(self, path: str) -> str:
        return os.readlink(path)

    def listdir(self, path: str) -> list[tuple[str, bool]]:
        with os.scandir(path) as entries:
            return sorted((entry.name, entry.is_dir(follow_symlinks=False)) for entry in entries)
