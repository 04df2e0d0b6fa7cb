"""Checks sparse files on two mounts of one directory: holes.py FIRST SECOND CLUSTER_DATA"""

import errno
import mmap
import os
import subprocess
import sys

KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30
BLOCK = 64 * KIB
first, second, cluster_data = sys.argv[1:]


def expect(actual, expected):
    assert actual == expected, f"{actual!r:.200} instead of {expected!r:.200}"


def ranges(descriptor):
    found, end = [], 0
    while True:
        try:
            start = os.lseek(descriptor, end, os.SEEK_DATA)
        except OSError as error:
            expect(error.errno, errno.ENXIO)
            return found
        end = os.lseek(descriptor, start, os.SEEK_HOLE)
        found.append((start, end))


def seen(name):
    """Returns the length, the space and the ranges of data that the second mount shows."""
    with open(f"{second}/{name}", "rb") as file:
        status = os.fstat(file.fileno())
        return status.st_size, status.st_blocks * 512, ranges(file.fileno())


def space_of_replicas():
    """Maps each data file to the bytes that it takes on disk."""
    space = {}
    for directory, _, names in os.walk(cluster_data):
        for name in (name for name in names if name.endswith(".data")):
            try:
                space[directory, name] = os.stat(f"{directory}/{name}").st_blocks * 512
            except FileNotFoundError:
                pass
    return space


def image():
    with open(f"{first}/image", "wb") as file:
        file.truncate(100 * GIB)
    expect(seen("image"), (100 * GIB, 0, []))
    before = space_of_replicas()
    at = 50 * GIB + MIB
    with open(f"{first}/image", "r+b") as file:
        os.pwrite(file.fileno(), b"x" * 4096, at)
        os.fsync(file.fileno())
    expect(seen("image"), (100 * GIB, BLOCK, [(at, at + BLOCK)]))
    added = [space for name, space in space_of_replicas().items() if name not in before]
    assert added and max(added) <= BLOCK, f"the replicas of a small write take {added}"
    subprocess.run(["cp", f"{second}/image", f"{first}/copy"], check=True)
    with open(f"{second}/copy", "rb") as file:
        expect(os.pread(file.fileno(), 4098, at - 1), b"\0" + b"x" * 4096 + b"\0")


def mapped_pages_are_data():
    with open(f"{first}/mapped", "w+b") as file:
        file.truncate(2 * MIB)
        with mmap.mmap(file.fileno(), 0) as pages:
            pages[MIB] = 1
            expect(ranges(file.fileno()), [(MIB, MIB + BLOCK)])


def punch():
    content = os.urandom(10 * MIB)
    with open(f"{first}/punched", "wb") as file:
        file.write(content)
    subprocess.run(["fallocate", "-p", "-o", "3M", "-l", "6M", f"{first}/punched"], check=True)
    expect(seen("punched"), (10 * MIB, 4 * MIB, [(0, 3 * MIB), (9 * MIB, 10 * MIB)]))
    with open(f"{second}/punched", "rb") as file:
        expect(file.read(), content[: 3 * MIB] + bytes(6 * MIB) + content[9 * MIB :])


def write_beyond_the_limit_fails_at_once():
    with open(f"{first}/limit", "wb") as file:
        for offset in 1 << 50, (1 << 63) - 2:
            try:
                os.pwrite(file.fileno(), b"x", offset)
            except OSError as error:
                expect(error.errno, errno.EFBIG)
            else:
                raise AssertionError(f"a write at {offset} was accepted")
    expect(seen("limit"), (0, 0, []))


for check in image, mapped_pages_are_data, punch, write_beyond_the_limit_fails_at_once:
    check()
