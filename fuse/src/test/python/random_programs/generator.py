"""Chooses the steps of a program from a seed.

It looks at the local directory after each step, so that most calls succeed and most offsets lie near the end of a
file or a page. A seed gives the same program wherever the local file system gives the same results.
"""

import itertools
import os
import random
from typing import Any, Callable, Iterator

from .calls import CREATORS
from .libc import FALLOCATE_MODES
from .state import Opening, State, mount_of
from .steps import LOCAL_PROCESSES, REMOTE, USER_GROUP, USER_ID, USER_SECOND_GROUP, Step, step

Steps = Iterator[Step]
PAGE = 4096
NAMES = ["a", "b", "c", "é"]
CHANGES_OF_PATHS = {"mkdir", "rmdir", "unlink", "rename", "link", "symlink", "mkfifo", "chmod", "chown", "truncate"}
CHANGES_OF_PATHS |= {"set_acl"}
MAX_DESCRIPTORS = 7
MAX_MAPPINGS = 3
WHITEOUT_FLAGS = ["WHITEOUT", "WHITEOUT|NOREPLACE"]
LOCK_KINDS = ["flock", "posix", "ofd"]
RARE_FLAGS = {"SYNC": 0.04, "DSYNC": 0.03, "EXCL": 0.04, "NOFOLLOW": 0.1, "NOATIME": 0.03, "NOCTTY": 0.03}
RARE_FLAGS |= {"TRUNC": 0.1, "PATH": 0.03, "DIRECTORY": 0.01}


class Generator:
    def __init__(self, seed: int, state: State) -> None:
        self.rng = rng = random.Random(seed)
        self.looks = random.Random(f"looks {seed}")
        self.state = state
        self.numbers = itertools.count(1)
        self.processes = [*LOCAL_PROCESSES]
        # The second mount's calls recall delegations, so most programs use it only for the final check.
        if rng.random() < 0.4:
            self.processes += [REMOTE, REMOTE]
        self.scale = rng.choices([200, 3 * PAGE, 140_000, 1_500_000], [25, 58, 12, 5])[0]
        self.files = NAMES[: rng.choice([1, 2, 2, 3])]
        self.flag_chances = RARE_FLAGS | {"APPEND": rng.choice([0.1, 0.3, 0.5]), "DIRECT": rng.choice([0, 0.15, 0.5])}
        # A program that leaves out some kinds of steps goes deeper into the others.
        weights = {self._open: 5, self._close: 2, self._read: 7, self._write: 7, self._read_around_write: 5}
        optional = {self._resize: 3, self._copy: 1.5, self._mapping: 6, self._lock: 5, self._descriptor: 4}
        optional |= {self._race: 3, self._attributes: 6, self._names: 8, self._reopen: 2, self._acl: 6}
        optional |= {self._mapped_appender: 2}
        self.weights = weights | {move: weight * rng.choice([0, 1, 1, 2]) for move, weight in optional.items()}

    def program(self) -> Steps:
        """The caller must run each step before it takes the next."""
        for call in itertools.islice(self._moves(), self.rng.randint(40, 60)):
            looks = call.name in CHANGES_OF_PATHS and self.looks.random() < 0.5
            yield from self._look_around(call) if looks else [call]
        yield step("close_all")
        for process in self.rng.sample(["root1", REMOTE], 2):
            yield step("check_tree", process=process)

    def _moves(self) -> Steps:
        while True:
            move = self.rng.choices(list(self.weights), list(self.weights.values()))[0]
            yield from move() if len(self.state.fds) >= 2 else self._open()

    # --- moves ---

    def _open(self) -> Steps:
        if len(self.state.fds) >= MAX_DESCRIPTORS:
            yield from self._close()
        rng = self.rng
        flags = [rng.choice(["RDONLY", "WRONLY", "RDWR", "RDWR", "RDWR"])]
        flags += [flag for flag, chance in self.flag_chances.items() if rng.random() < chance]
        path = rng.choice(self.files) if rng.random() < 0.85 else self._path()
        if rng.random() < 0.04:
            path, flags = os.path.dirname(path) or ".", flags + ["TMPFILE"]
        elif rng.random() < 0.85 and "DIRECTORY" not in flags:  # Kernels do not agree on O_CREAT with O_DIRECTORY.
            flags.append("CREAT")
        mode = "666" if rng.random() < 0.7 else self._mode()
        yield step("open", process=self._process(), fd=next(self.numbers), path=path, flags="|".join(flags), mode=mode)

    def _close(self) -> Steps:
        yield step("close", fd=self._fd())

    def _reopen(self) -> Steps:
        fd, path = next(self.numbers), self.rng.choice(self.files)
        yield step("open", process=self._process(), fd=fd, path=path, flags="RDONLY")
        yield step("pread", fd=fd, offset=0, length=2 * self.scale)
        yield step("close", fd=fd)

    def _read(self) -> Steps:
        fd = self._fd(Opening.can_read)
        yield from self._catch_up(fd)
        yield self.rng.choices(
            [
                step("pread", fd=fd, offset=self._offset(fd), length=self._length()),
                step("pread", fd=fd, offset=0, length=2 * self.scale),
                step("read", fd=fd, length=self._length()),
                step("read_sparse", fd=fd),
            ],
            [4, 3, 3, 1],
        )[0]

    def _write(self) -> Steps:
        fd = self._fd(Opening.can_write)
        yield from self._flush_other_mount(fd)
        if self.rng.random() < 0.5:
            yield step("pwrite", fd=fd, offset=self._offset(fd), **self._data())
        else:
            yield step(self.rng.choice(["write", "write", "writev"]), fd=fd, **self._data())

    def _read_around_write(self) -> Steps:
        """The first read fills the caches that the write must update."""
        writer = self._fd(Opening.can_write)
        reader = self._partner(writer, Opening.can_read)
        offset, data = self._offset(writer), self._data()
        read = step("pread", fd=reader, offset=max(0, offset - PAGE), length=data["length"] + 3 * PAGE)
        yield from self._flush_other_mount(writer)
        yield read
        yield step("pwrite", fd=writer, offset=offset, **data)
        yield from self._catch_up(reader)
        yield read

    def _resize(self) -> Steps:
        fd = self._fd(Opening.can_write)
        yield from self._flush_other_mount(fd)
        mode = self.rng.choice([*FALLOCATE_MODES, "punch"])
        fallocate = step("fallocate", fd=fd, mode=mode, offset=self._offset(fd), length=self._length())
        truncate = step("truncate", process=self._process(), path=self._path(), length=self._offset(fd))
        yield self.rng.choices([step("ftruncate", fd=fd, length=self._offset(fd)), fallocate, truncate], [2, 3, 1])[0]

    def _copy(self) -> Steps:
        source = self._fd(Opening.can_read)
        process = self.state.fds[source].process
        if self.rng.random() < 0.4:
            fd = next(self.numbers)
            yield step("open", process=process, fd=fd, path=self.rng.choice(NAMES), flags="RDWR|CREAT|TRUNC")
            yield step("copy", source=source, fd=fd, start=0, offset=0, length=1 << 40)
        else:
            fd = self._fd(lambda opening: opening.process == process and opening.can_write())
            offsets = {"start": self._offset(source), "offset": self._offset(fd)}
            yield step("copy", source=source, fd=fd, **offsets, length=self._length())

    def _mapping(self) -> Steps:
        rng, mappings = self.rng, self.state.mappings
        if not mappings or (len(mappings) < MAX_MAPPINGS and rng.random() < 0.25):
            kind = {"shared": rng.random() < 0.7, "writable": rng.random() < 0.8}
            yield step("map", fd=self._fd(Opening.can_read), mapping=next(self.numbers), length=2 * self.scale, **kind)
        if mappings:
            number = rng.choice(list(mappings))
            offset = rng.randrange(mappings[number].opening.file.status().st_size + 1)
            load = step("load", mapping=number, offset=0, length=2 * self.scale)
            store = step("store", mapping=number, offset=offset, **self._data())
            others = [step("msync", mapping=number), step("unmap", mapping=number)]
            yield rng.choices([load, store, *others], [5, 5, 1, 1])[0]

    def _mapped_appender(self) -> Steps:
        """Keeps a log mapped while it and a partner append to it, as a mail server does with its index."""
        rng, state, path = self.rng, self.state, self.rng.choice(self.files)
        own, partner, number = next(self.numbers), next(self.numbers), next(self.numbers)
        for fd in own, partner:
            yield step("open", process=self._process(), fd=fd, path=path, flags="RDWR|CREAT|APPEND")
        if own in state.fds and partner in state.fds:
            length = state.fds[own].file.status().st_size + 2 * self.scale
            load = step("load", mapping=number, offset=0, length=length)
            yield step("map", fd=own, mapping=number, length=length, shared=rng.random() < 0.8, writable=True)
            for _ in range(rng.randint(2, 3)):
                writer = rng.choice([own, partner])
                yield load
                if rng.random() < 0.3:
                    yield step("store", mapping=number, offset=self._offset(own), **self._data())
                yield from self._flush_other_mount(writer)
                if writer in state.fds:
                    yield step("write", fd=writer, **self._data())
                yield from self._catch_up(own)
            yield load
        while len(state.mappings) > MAX_MAPPINGS:
            yield step("unmap", mapping=next(iter(state.mappings)))
        while len(state.fds) > MAX_DESCRIPTORS:
            yield from self._close()

    def _lock(self) -> Steps:
        rng, kind = self.rng, self.rng.choice(LOCK_KINDS)
        span = {} if kind == "flock" else {"start": rng.choice([0, 0, 5, 10]), "length": rng.choice([0, 5, 10])}
        first = self._fd()
        for fd in first, self._partner(first):
            if span and rng.random() < 0.25:
                yield step("test_lock", fd=fd, kind=kind, mode=rng.choice(["read", "write"]), **span)
            else:
                yield step("lock", fd=fd, kind=kind, mode=rng.choice(["read", "write", "unlock"]), **span)

    def _descriptor(self) -> Steps:
        rng, fd = self.rng, self._fd()
        yield rng.choice(
            [
                step("set_flags", fd=fd, flags=rng.choice(["", "APPEND", "DIRECT", "APPEND|DIRECT"])),
                step("seek", fd=fd, offset=self._offset(fd), whence="SET"),
                step("seek", fd=fd, offset=0, whence=rng.choice(["CUR", "END"])),
                step("fsync", fd=fd, data_only=rng.random() < 0.5),
                step("dup", fd=fd, new=next(self.numbers)),
                step("drop_pages", fd=fd),
                step("fstat", fd=fd),
                step("fstat", fd=fd),
            ]
        )

    def _race(self) -> Steps:
        rng = self.rng
        if REMOTE in self.processes and rng.random() < 0.3:
            yield step("create_together", kind=rng.choice(["file", *CREATORS]), count=4)
            return
        processes = rng.sample(sorted(set(self.processes)), 2)
        race = rng.choice(["follow", "follow", "append_together", "write_together", "read_beside_write", "count"])
        if race == "count":
            yield step("count_together", processes=processes, kind=rng.choice(LOCK_KINDS), times=2)
            return
        path, fds = rng.choice(self.files), [next(self.numbers), next(self.numbers)]
        appends = {"follow": (True, False), "append_together": (True, True)}.get(race, (False, False))
        for process, fd, append in zip(processes, fds, appends):
            flags = "RDWR|CREAT" + "|APPEND" * append + "|DIRECT" * (rng.random() < self.flag_chances["DIRECT"])
            yield step("open", process=process, fd=fd, path=path, flags=flags)
        data = {"length": min(self._length(), 2 * PAGE), "fill": rng.randrange(1, 1000)}
        if race == "follow":
            yield step(race, writer=fds[0], reader=fds[1], records=rng.randint(2, 5), **data)
        elif race == "append_together":
            yield step(race, one=fds[0], other=fds[1], **data)
        elif race == "write_together":
            yield step(race, one=fds[0], other=fds[1], offset=self._offset(fds[0]), **data)
        else:
            yield step(race, writer=fds[0], reader=fds[1], offset=self._offset(fds[0]), **data)
        while len(self.state.fds) > MAX_DESCRIPTORS:
            yield from self._close()

    def _attributes(self) -> Steps:
        rng = self.rng
        at = {"process": self._process(), "path": self._path()}
        name = rng.choice(["user.", "user.", "trusted."]) + rng.choice(NAMES[2:])
        owner = {"uid": rng.choice([-1, 0, USER_ID]), "gid": rng.choice([-1, 0, USER_GROUP, USER_SECOND_GROUP])}
        value = {"length": rng.randrange(20), "fill": rng.randrange(9)}
        yield rng.choice(
            [
                step("stat", **at, follow=True),
                step("stat", **at, follow=False),
                step("access", **at),
                step("chmod", **at, mode=self._mode()),
                step("chmod", process="root1", path=".", mode=rng.choice(["777", "1777", "2777", "3777"])),
                step("fchmod", fd=self._fd(), mode=self._mode()),
                step("chown", **at, **owner),
                step("set_times", **at, seconds=rng.randrange(10**9)),
                step("setxattr", **at, name=name, **value, flag=""),
                step("setxattr", **at, name=name, **value, flag=rng.choice(["CREATE", "REPLACE"])),
                step(rng.choice(["getxattr", "removexattr"]), **at, name=name),
                step("xattrs", **at),
            ]
        )

    def _acl(self) -> Steps:
        """The user's kernel caches the old ACL first. A default ACL shows in what is created afterwards."""
        rng, process = self.rng, self._process()
        if rng.random() < 0.3:
            path = rng.choice([".", *sorted(path for path, is_directory in self._entries() if is_directory)])
            yield step("set_acl", process=process, path=path, kind="default", entries=self._acl_entries())
            return
        path, kind = self._path(), "access" if rng.random() < 0.95 else "default"
        if rng.random() < 0.3:
            yield step("chown", process="root1", path=path, uid=rng.choice([0, USER_ID]), gid=-1)
        yield step("access", process="user", path=path)
        yield step("set_acl", process=process, path=path, kind=kind, entries=self._acl_entries())
        if rng.random() < 0.3:
            # The kernel keeps a cached ACL when it looks up a new name of the inode.
            source, path = path, self._new_path()
            yield step("rename", process=process, source=source, path=path, flag="NOREPLACE")
        yield step("access", process="user", path=path)
        yield step("xattrs", process=self._process(), path=path)

    def _names(self) -> Steps:
        rng, process = self.rng, self._process()
        old, new = ({"process": process, "path": path} for path in (self._path(), self._new_path()))
        choices = [
            (3, step("mkdir", **new, mode=rng.choice(["777", self._mode()]))),
            (2, step("rmdir", **old)),
            (3, step("unlink", **old)),
            (4, step("rename", source=old["path"], **new, flag=rng.choice(["", "", "NOREPLACE"]))),
            (2, step("rename", source=self._path(), **old, flag=rng.choice(["", "EXCHANGE"]))),
            (1, step("rename_with_whiteout", source=old["path"], **new, flag=rng.choice(WHITEOUT_FLAGS))),
            (4, step("link", source=old["path"], **new)),
            (2, step("link_descriptor", fd=self._fd(lambda opening: "TMPFILE" in opening.flags), path=new["path"])),
            (1.5, step("symlink", target=rng.choice(NAMES), **new)),
            (1, step("readlink", **old)),
            (0.3, step("mkfifo", **new, mode=self._mode())),
            (2, step("listdir", process=process, path=os.path.dirname(old["path"]) or ".")),
        ]
        yield rng.choices([call for _, call in choices], [weight for weight, _ in choices])[0]

    def _look_around(self, change: Step) -> Steps:
        """Fills the kernel's caches of names, listed attributes and link targets before a change."""
        process = self.looks.choice(self.processes)
        paths = [change.arguments[key] for key in ("source", "path") if key in change.arguments]
        for path in paths:
            if self.looks.random() < 0.5:
                yield step("listdir", process=process, path=os.path.dirname(path) or ".")
            yield step("use_often", process=process, path=path)
        yield change
        for path in paths:
            yield step("stat", process=process, path=path, follow=self.looks.random() < 0.5)

    def _flush_other_mount(self, fd: int) -> Steps:
        opening = self.state.fds.get(fd)
        if opening and not opening.file.is_settled_for(opening.process):
            writer = self._partner(fd, lambda other: mount_of(other.process) != mount_of(opening.process))
            if writer != fd:
                unlock = step("lock", fd=writer, kind="flock", mode="unlock")
                yield self.rng.choice([step("fsync", fd=writer), step("close", fd=writer), unlock])

    def _catch_up(self, fd: int) -> Steps:
        """Usually does what entitles a descriptor to the other mount's writes."""
        if self.rng.random() < 0.8:
            yield from self._flush_other_mount(fd)
            if fd in self.state.fds and not self.state.fds[fd].sees_all_writes():
                yield step("lock", fd=fd, kind=self.rng.choice(LOCK_KINDS), mode="read")

    # --- arguments ---

    def _process(self) -> str:
        return self.rng.choice(self.processes)

    def _fd(self, suits: Callable[[Opening], bool] = lambda opening: True) -> int:
        suitable = [fd for fd, opening in self.state.fds.items() if suits(opening)]
        return self.rng.choice(suitable if suitable and self.rng.random() < 0.96 else list(self.state.fds))

    def _partner(self, fd: int, suits: Callable[[Opening], bool] = lambda opening: True) -> int:
        """Returns another descriptor of the same file if there is one."""
        fds = self.state.fds
        others = [other for other in fds if other != fd and fds[other].file is fds[fd].file and suits(fds[other])]
        return self.rng.choice(others or [fd])

    def _offset(self, fd: int) -> int:
        rng = self.rng
        size = self.state.fds[fd].file.status().st_size if fd in self.state.fds else 0
        near_page = rng.randrange(size // PAGE + 2) * PAGE + rng.choice([-1, 0, 0, 1])
        near_end = size + rng.randint(-50, 50)
        return max(0, rng.choice([0, size, near_end, near_page, rng.randrange(size + 1), rng.randrange(self.scale)]))

    def _length(self) -> int:
        rng = self.rng
        return rng.choice([rng.randint(1, 20), rng.randint(1, 300), PAGE, rng.randint(1, min(self.scale, 400_000))])

    def _data(self) -> dict[str, Any]:
        return {"length": self._length(), "fill": 0 if self.rng.random() < 0.04 else self.rng.randrange(1, 1000)}

    def _mode(self) -> str:
        rng = self.rng
        special = rng.choice([0, 0, 0o4000, 0o2000, 0o6000, 0o1000])
        return f"{special | rng.choice([0o777, 0o666, 0o755, 0o644, rng.randrange(0o1000)]):o}"

    def _acl_entries(self) -> str:
        rng = self.rng
        if rng.random() < 0.15:
            return ""
        users = [f"u:{uid}" for uid in (0, USER_ID, USER_ID + 1) if rng.random() < 0.4]
        groups = [f"g:{gid}" for gid in (0, USER_GROUP, USER_SECOND_GROUP) if rng.random() < 0.3]
        mask = ["m:"] if users or groups or rng.random() < 0.3 else []
        return ",".join(f"{who}:{rng.choice([7, 6, rng.randrange(8)])}" for who in ["u:", *users, "g:", *groups, *mask, "o:"])

    def _path(self) -> str:
        """Usually exists."""
        existing = sorted(path for path, _ in self._entries() if path != "counter")
        return self.rng.choice(existing) if existing and self.rng.random() < 0.9 else self._new_path()

    def _new_path(self) -> str:
        """Usually has a parent."""
        parents = ["", *sorted(path for path, is_directory in self._entries() if is_directory)]
        return os.path.join(self.rng.choice(parents if self.rng.random() < 0.9 else NAMES), self.rng.choice(NAMES))

    def _entries(self, directory: str = "") -> Iterator[tuple[str, bool]]:
        for entry in list(os.scandir(os.path.join(self.state.local, directory))):
            path, is_directory = os.path.join(directory, entry.name), entry.is_dir(follow_symlinks=False)
            yield path, is_directory
            if is_directory:
                yield from self._entries(path)
