"""Steps that consist of many calls. Most run two processes at once, in a way that still has only one right result."""

import os
import pathlib

from .execution import Execution
from .state import Opening, mount_of
from .steps import REMOTE_USER, Step, step
from .workers import Reply

FOLLOWER_TRIES = 6


def follow(run: Execution, writer: int, reader: int, records: int, length: int, fill: int) -> None:
    """A reader beside an appender sees only a prefix of the final bytes, even through the other mount."""
    appender, follower = _pair(run, writer, reader)
    if not (appender and appender.can_write() and "APPEND" in appender.flags):
        return
    if not (follower.can_read() and follower.sees_all_writes()):
        return
    start = max(0, appender.file.status().st_size - 100)
    seen = b""
    for record in range(records):
        append = step("write", fd=writer, length=length, fill=fill + record)
        read = step("read_on", fd=reader, offset=start + len(seen), tries=FOLLOWER_TRIES)
        appended, found = _together(run, append, read)
        run.compare(append, appended.expected, appended.actual)
        if not isinstance(found.actual, bytes):
            run.compare(read, found.expected, found.actual)
        seen += found.actual
    run.state.written(appender)
    run.rewind(writer)
    final = run.ask(follower.process, step("pread", fd=reader, offset=start, length=len(seen))).expected
    run.compare(step("read_on", fd=reader, offset=start), final, seen)


def append_together(run: Execution, one: int, other: int, length: int, fill: int) -> None:
    """Both append the same record, so their order does not matter."""
    openings = _pair(run, one, other)
    if all(opening and opening.can_write() and "APPEND" in opening.flags for opening in openings):
        _write_together(run, *(step("write", fd=fd, length=length, fill=fill) for fd in (one, other)))
        run.rewind(one)
        run.rewind(other)


def write_together(run: Execution, one: int, other: int, offset: int, length: int, fill: int) -> None:
    """They write neighbouring ranges, which usually share a page."""
    if all(opening and opening.can_write() and "APPEND" not in opening.flags for opening in _pair(run, one, other)):
        _write_together(
            run,
            step("pwrite", fd=one, offset=offset, length=length, fill=fill),
            step("pwrite", fd=other, offset=offset + length, length=length, fill=fill + 1),
        )


def read_beside_write(run: Execution, writer: int, reader: int, offset: int, length: int, fill: int) -> None:
    """The read may return anything, but it must not leave old bytes in a cache for the read after it."""
    writing, reading = _pair(run, writer, reader)
    if writing and writing.can_write() and reading.can_read():
        write = step("pwrite", fd=writer, offset=offset, length=length, fill=fill)
        read = step("pread", fd=reader, offset=offset, length=length)
        run.run(step("drop_pages", fd=reader))
        written, _ = _together(run, write, read)
        run.compare(write, written.expected, written.actual)
        run.state.written(writing)
        run.run(read)


def count_together(run: Execution, processes: list[str], kind: str, times: int) -> None:
    """The processes wait for each other's locks. No other step uses their file, so no other lock is in the way."""
    fds = [-1 - index for index in range(len(processes))]
    for fd, process in zip(fds, processes):
        run.run(step("open", process=process, fd=fd, path="counter", flags="RDWR|CREAT"))
    calls = [step("count", fd=fd, kind=kind, times=times) for fd in fds if fd in run.state.fds]
    for call, reply in zip(calls, _together(run, *calls)):
        run.compare(call, reply.expected, reply.actual)
    for fd in fds:
        run.run(step("close", fd=fd))
    run.run(step("read_file", process=processes[0], path="counter"))


def create_together(run: Execution, kind: str, count: int) -> None:
    """One user creates the same entries on both mounts. Whoever comes second must find each with its final owner."""
    if not run.crew.second_admits_users:
        return
    call = step("create_all", path="race", kind=kind, count=count)
    for process in "user", REMOTE_USER:
        run.crew.send(process, run.directory, call)
    for reply in [run.crew.receive(process) for process in ("user", REMOTE_USER)]:
        run.compare(call, reply.expected, reply.actual)
    for number in range(count):
        run.run(step("rmdir" if kind == "directory" else "unlink", process="root1", path=f"race{number}"))


def rename_with_whiteout(run: Execution, process: str, source: str, path: str, flag: str) -> None:
    """The whiteout is removed again, because opening a device fails differently on a nodev mount."""
    run.run(step("rename", process=process, source=source, path=path, flag=flag))
    run.run(step("stat", process=process, path=source, follow=False))
    for device in [one for one in pathlib.Path(run.state.local).rglob("*") if one.is_char_device()]:
        if not device.is_symlink():
            run.run(step("unlink", process="root1", path=str(device.relative_to(run.state.local))))


def close_all(run: Execution) -> None:
    for number, mapping in list(run.state.mappings.items()):
        if mapping.opening.file.unflushed_in:
            run.run(step("msync", mapping=number))
        run.run(step("unmap", mapping=number))
    for fd in list(run.state.fds):
        run.run(step("close", fd=fd))


def check_tree(run: Execution, process: str, path: str = ".") -> None:
    """Compares all names, attributes and bytes."""
    local = os.path.join(run.state.local, path)
    run.run(step("stat", process=process, path=path, follow=False))
    if os.path.islink(local):
        run.run(step("readlink", process=process, path=path))
        return
    run.run(step("xattrs", process=process, path=path))
    if os.path.isfile(local):
        run.run(step("read_file", process=process, path=path))
    elif os.path.isdir(local):
        run.run(step("listdir", process=process, path=path))
        for name in sorted(os.listdir(local)):
            check_tree(run, process, os.path.normpath(os.path.join(path, name)))


def _pair(run: Execution, one: int, other: int) -> tuple[Opening, Opening] | tuple[None, None]:
    """Returns the openings if they belong to two processes, and the first may write to their common file."""
    first, second = run.state.fds.get(one), run.state.fds.get(other)
    if not first or not second or first.file is not second.file or first.process == second.process:
        return None, None
    if first.removed_by_other_mount or second.removed_by_other_mount or not first.file.is_settled_for(first.process):
        return None, None
    return first, second


def _together(run: Execution, *calls: Step) -> list[Reply]:
    processes = [run.state.fds[call.arguments["fd"]].process for call in calls]
    for process, call in zip(processes, calls):
        run.crew.send(process, run.directory, call)
    return [run.crew.receive(process) for process in processes]


def _write_together(run: Execution, one: Step, other: Step) -> None:
    first, second = (run.state.fds[call.arguments["fd"]] for call in (one, other))
    if not second.file.is_settled_for(second.process):
        return
    for call, reply in zip((one, other), _together(run, one, other)):
        run.compare(call, reply.expected, reply.actual)
    run.state.written(first)
    if mount_of(first.process) != mount_of(second.process):
        # The state knows of unflushed writes in only one mount at a time.
        run.run(step("fsync", fd=one.arguments["fd"]))
    run.state.written(second)


STEPS = {
    function.__name__: function
    for function in (
        *(follow, append_together, write_together, read_beside_write, count_together, create_together),
        *(rename_with_whiteout, close_all, check_tree),
    )
}
