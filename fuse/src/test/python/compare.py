"""Applies the same random system calls to a mount and a local directory, and compares the results.

usage: compare.py MOUNTED_DIRECTORY LOCAL_DIRECTORY SEED STEPS
"""

import ctypes
import errno
import fcntl
import mmap
import os
import random
import stat
import sys

NAMES = ["a", "b", "c", "é"]
MAX_OPEN = 6
AT_FDCWD = -100
RENAME_EXCHANGE = 2
LIBC = ctypes.CDLL(None, use_errno=True)


class Side:
    """One of the two directories, with its open descriptors."""

    def __init__(self, root):
        self.root = root
        self.files = {}

    def path(self, relative):
        return os.path.join(self.root, relative)

    def open(self, slot, relative, flags, mode):
        descriptor = os.open(self.path(relative), flags | os.O_NONBLOCK, mode)
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):
            os.close(descriptor)
            return "not a regular file"
        self.close(slot)
        self.files[slot] = descriptor
        return "opened"

    def close(self, slot):
        if slot in self.files:
            os.close(self.files.pop(slot))

    def file(self, slot):
        if slot not in self.files:
            raise OSError(errno.EBADF, "not open")
        return self.files[slot]

    def map_and_write(self, slot, offset, data):
        length = os.fstat(self.file(slot)).st_size
        if length == 0 or fcntl.fcntl(self.file(slot), fcntl.F_GETFL) & os.O_APPEND:
            return None
        with mmap.mmap(self.file(slot), length) as mapping:
            start = offset % length
            part = data[: length - start]
            mapping[start : start + len(part)] = part
            mapping.flush()
            return mapping[:]

    def copy(self, slot, relative):
        with open(self.path(relative), "xb") as target:
            return os.copy_file_range(self.file(slot), target.fileno(), 1 << 40, 0)

    def set_time(self, relative, seconds):
        os.utime(self.path(relative), ns=(seconds * 1_000_000_007, seconds * 1_000_000_001))
        status = os.stat(self.path(relative))
        return status.st_atime_ns, status.st_mtime_ns

    def exchange(self, one, other):
        first, second = os.fsencode(self.path(one)), os.fsencode(self.path(other))
        if LIBC.renameat2(AT_FDCWD, first, AT_FDCWD, second, RENAME_EXCHANGE) != 0:
            raise OSError(ctypes.get_errno(), "exchange")

    def tree(self):
        found = {}
        for directory, subdirectories, files in os.walk(self.root):
            for name in subdirectories + files:
                path = os.path.join(directory, name)
                found[os.path.relpath(path, self.root)] = describe(os.lstat(path)), content(path)
        return found


def describe(status):
    length = None if stat.S_ISDIR(status.st_mode) else status.st_size
    # Not every local file system counts subdirectories.
    links = None if stat.S_ISDIR(status.st_mode) else status.st_nlink
    return oct(status.st_mode), length, status.st_uid, status.st_gid, links


def content(path):
    if os.path.islink(path):
        return os.readlink(path)
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as file:
        return file.read(), {name: os.getxattr(path, name) for name in os.listxattr(path)}


def punch_hole(descriptor, offset, length):
    keep_size_and_punch = 3
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.fallocate(descriptor, keep_size_and_punch, ctypes.c_long(offset), ctypes.c_long(length)):
        raise OSError(ctypes.get_errno(), "fallocate")


def random_call(rng):
    """Returns the name of a call, its arguments for the report, and a function of a Side."""

    def relative():
        return "/".join(rng.choices(NAMES, k=rng.choice([1, 1, 1, 1, 2, 2, 3])))

    p, q, target = relative(), relative(), rng.choice(NAMES)
    slot, other = rng.randrange(MAX_OPEN), rng.randrange(MAX_OPEN)
    offset = rng.randrange(rng.choice([1, 100, 10_000, 1_500_000]))
    length = rng.randrange(1, rng.choice([10, 5_000, 400_000]))
    data = rng.randbytes(length)
    mode = 0o700 | rng.randrange(0o100)
    flags = rng.choice([os.O_RDONLY, os.O_WRONLY, os.O_RDWR, os.O_RDWR, os.O_RDWR])
    for flag, chance in (os.O_CREAT, 0.7), (os.O_EXCL, 0.1), (os.O_TRUNC, 0.2), (os.O_APPEND, 0.2):
        flags |= flag if rng.random() < chance else 0
    xattr = "user." + target
    xattr_flags = rng.choice([0, os.XATTR_CREATE, os.XATTR_REPLACE])
    lock = rng.choice([fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN]) | fcntl.LOCK_NB
    calls = {
        "open": (8, lambda s: s.open(slot, p, flags, mode)),
        "close": (1, lambda s: s.close(slot)),
        "write": (5, lambda s: os.write(s.file(slot), data)),
        "pwrite": (5, lambda s: os.pwrite(s.file(slot), data, offset)),
        "read": (2, lambda s: os.read(s.file(slot), length)),
        "pread": (5, lambda s: os.pread(s.file(slot), length, offset)),
        "seek to end": (1, lambda s: os.lseek(s.file(slot), 0, os.SEEK_END)),
        "drop pages": (3, lambda s: os.posix_fadvise(s.file(slot), 0, 0, os.POSIX_FADV_DONTNEED)),
        "mmap": (1, lambda s: s.map_and_write(slot, offset, data)),
        "copy": (2, lambda s: os.copy_file_range(s.file(slot), s.file(other), length, 0, offset)),
        "copy all": (1, lambda s: s.copy(slot, p)),
        "ftruncate": (2, lambda s: os.ftruncate(s.file(slot), offset)),
        "fallocate": (1, lambda s: os.posix_fallocate(s.file(slot), offset, length)),
        "punch": (1, lambda s: punch_hole(s.file(slot), offset, length)),
        "fsync": (1, lambda s: os.fsync(s.file(slot))),
        "fstat": (3, lambda s: describe(os.fstat(s.file(slot)))),
        "fchmod": (1, lambda s: os.fchmod(s.file(slot), mode)),
        "flock": (1, lambda s: fcntl.flock(s.file(slot), lock)),
        "truncate": (1, lambda s: os.truncate(s.path(p), offset)),
        "stat": (2, lambda s: describe(os.stat(s.path(p)))),
        "lstat": (2, lambda s: describe(os.lstat(s.path(p)))),
        "chmod": (1, lambda s: os.chmod(s.path(p), mode)),
        "utime": (1, lambda s: s.set_time(p, offset)),
        "mkdir": (3, lambda s: os.mkdir(s.path(p), mode)),
        "rmdir": (3, lambda s: os.rmdir(s.path(p))),
        "unlink": (4, lambda s: os.unlink(s.path(p))),
        "rename": (5, lambda s: os.rename(s.path(p), s.path(q))),
        "exchange": (1, lambda s: s.exchange(p, q)),
        "link": (6, lambda s: os.link(s.path(p), s.path(q), follow_symlinks=False)),
        "symlink": (1, lambda s: os.symlink(target, s.path(p))),
        "readlink": (1, lambda s: os.readlink(s.path(p))),
        "mkfifo": (0.3, lambda s: os.mkfifo(s.path(p), mode)),
        "listdir": (2, lambda s: sorted(os.listdir(s.path(p)))),
        "setxattr": (2, lambda s: os.setxattr(s.path(p), xattr, data[:20], xattr_flags)),
        "getxattr": (1, lambda s: os.getxattr(s.path(p), xattr)),
        "removexattr": (1, lambda s: os.removexattr(s.path(p), xattr)),
    }
    name = rng.choices(list(calls), [weight for weight, _ in calls.values()])[0]
    arguments = f"{p=} {q=} {slot=} {other=} {offset=} {length=} {flags=:#o}"
    return name, arguments, calls[name][1]


def outcome(call, side):
    try:
        return "returned", call(side)
    except OSError as error:
        return "failed", errno.errorcode[error.errno]


def main(mounted, local, seed, steps):
    rng = random.Random(int(seed))
    sides = Side(mounted), Side(local)
    history = []
    succeeded = 0
    for step in range(int(steps)):
        name, arguments, call = random_call(rng)
        actual, expected = (outcome(call, side) for side in sides)
        history.append(f"{step}: {name} {arguments}: {actual!r:.80}")
        if actual != expected:
            sys.exit("\n".join(history[-40:] + [f"seed {seed}: expected {expected!r:.80}"]))
        succeeded += actual[0] == "returned"
    for side in sides:
        for slot in range(MAX_OPEN):
            side.close(slot)
    if sides[0].tree() != sides[1].tree():
        sys.exit(f"seed {seed}: the trees differ at the end")
    print(f"seed {seed}: {steps} calls agree, of which {succeeded} succeeded")


if __name__ == "__main__":
    main(*sys.argv[1:])
