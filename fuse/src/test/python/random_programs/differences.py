"""Every way in which a mount may differ from the local directory, apart from what state.py says about two mounts.

Each function restates a rule of docs/reference/mount.md. Do not add one for behaviour that the manual
does not describe.

Programs never meet the other documented differences: they use few links, short UTF-8 names and small extended
attributes, and do not look at st_blocks, at the exact bounds of holes, or at times that come from a clock.
"""

import os
import re
import stat

from .libc import FALLOCATE_MODES, KEEP_SIZE
from .state import File, Opening, mount_of
from .steps import Step

KERNEL = tuple(int(number) for number in re.findall(r"\d+", os.uname().release)[:2])


def refuses_shared_mapping(opening: Opening) -> bool:
    """Before Linux 6.6, a shared mapping of a descriptor that writes with O_APPEND is ENODEV."""
    return KERNEL < (6, 6) and "APPEND" in opening.flags_at_open and opening.can_write()


def may_keep_time(call: Step, opening: Opening) -> bool:
    """A fallocate "that changes neither the length nor any byte leaves the modification time"."""
    if call.name != "fallocate":
        return False
    mode, offset, length = (call.arguments[key] for key in ("mode", "offset", "length"))
    size = opening.file.status().st_size
    bits = FALLOCATE_MODES[mode]
    grows = not bits & KEEP_SIZE and offset + length > size
    zeroes = bits & ~KEEP_SIZE and offset < size
    return not grows and not zeroes


def must_see_mode_first(file: File) -> bool:
    """A write removes setuid and setgid bits "only if its mount has seen them", so other mounts call fstat."""
    return bool(file.status().st_mode & (stat.S_ISUID | stat.S_ISGID))


def may_take_chown_for_write(call: Step, openings: list[Opening]) -> bool:
    """Without /proc/PID/syscall, the mount "cannot tell chown(path, -1, -1) from the start of a write"."""
    arguments = [call.arguments.get(key) for key in ("process", "uid", "gid")]
    return arguments == ["user", -1, -1] and bool(openings) and not os.path.exists("/proc/self/syscall")


def may_link_by_old_mode(call: Step, opening: Opening) -> bool:
    """For a link to another user's open file, the kernel "goes by the owner and mode that it last saw"."""
    return call.name == "link_descriptor" and opening.process == "user"


def may_show_old_acl(call: Step) -> bool:
    """Without a lookup, getxattr "can return the ACL as the kernel last saw it"."""
    return call.name == "xattrs" and call.arguments["path"] == "."


def may_miss_position(opening: Opening) -> bool:
    """After an append, "the kernel computes the descriptor's position from the last length that it knew".

    A lock "can raise that length, but cannot lower it".
    """
    return "APPEND" in opening.flags and (opening.stale or opening.shortened)


def may_be_estale(call: Step, opening: Opening) -> bool:
    """If "another client removes the file before it is held", only reads are sure to work."""
    return opening.removed_by_other_mount and call.name not in ("read", "pread", "close", "unmap")


def may_see_closed_lock(opening: Opening) -> bool:
    """After the last close of an open file description, "other mounts may see its locks for a moment longer"."""
    return bool(opening.file.closed_locks_in - {mount_of(opening.process)})


def unknown_attributes(process: str, file: File | None) -> set[str]:
    """Writes that are not flushed "reach the cluster after about a second".

    "The length and the modification time of a file that another mount is writing can lag."

    POSIX itself leaves open when a store through a mapping sets the modification time.
    """
    if file and not file.is_settled_for(process):
        return {"size", "mtime"}
    if file and (file.time_is_open or file.unsent_time_in not in (None, mount_of(process))):
        return {"mtime"}
    return set()
