"""Kills a mount that delays changes, and checks that the cluster has a prefix of them.

usage: write_back.py DIRECTORY_IN_WRITE_BACK_MOUNT SAME_DIRECTORY_IN_OTHER_MOUNT WRITE_BACK_MOUNT_PID
"""

import os
import signal
import sys
from pathlib import Path

SYNCED = 50
FILES = 600


def content(number):
    return f"file {number}\n".encode() * (1 + number % 7)


def save(directory, number):
    """Saves as an editor does, so that a name without its data would show."""
    (directory / "new").write_bytes(content(number))
    (directory / "new").rename(directory / str(number))


def main(delaying, other, pid):
    for number in range(SYNCED):
        save(delaying, number)
    descriptor = os.open(delaying, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)
    for number in range(SYNCED, FILES):
        save(delaying, number)
    os.kill(pid, signal.SIGKILL)

    numbers = sorted(int(name) for name in os.listdir(other) if name != "new")
    assert numbers == list(range(len(numbers))), f"not a prefix: {numbers}"
    assert len(numbers) >= SYNCED, f"only {len(numbers)} of {SYNCED} synced files exist"
    for number in numbers:
        assert (other / str(number)).read_bytes() == content(number), f"{number} has other content"
    print(f"{len(numbers)} of {FILES} files were sent before the kill")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]))
